name: Checks

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  debian:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run

  linux:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - { name: ubuntu, runner: ubuntu-24.04, image: "swift:6.3-noble" }
          - { name: arm, runner: ubuntu-24.04-arm, image: "swift:6.3-bookworm" }
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.image }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: .ci/setup && .ci/test && WITAN_TESTS=all .ci/test --skip '^Witan'

  macos:
    runs-on: macos-26
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - run: .ci/setup && .ci/test --build-system swiftbuild

  # One job, so that the checks share their builds.
  nightly:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # For network namespaces.
      options: --privileged
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
      - name: Keep the fuzzer's new inputs
        uses: actions/cache@v4
        with:
          path: Fuzz/.build/corpus
          key: corpus-${{ github.run_id }}
          restore-keys: corpus-
      - run: git config --global --add safe.directory "$PWD" && .ci/nightly
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: nightly
          path: |
            .build/nightly
            Fuzz/Findings
          include-hidden-files: true
