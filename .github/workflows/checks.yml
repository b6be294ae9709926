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
  run:
    runs-on: ubuntu-latest
    container: swift:6.3-bookworm
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
      - run: .ci/run

  # Together, the long checks take more time than one job has.
  list:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    outputs:
      checks: ${{ steps.list.outputs.checks }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        run: echo "checks=$(.ci/nightly --list | jq -Rnc '[inputs | split(" ")[0]]')" >>"$GITHUB_OUTPUT"

  nightly:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        check: ${{ fromJSON(needs.list.outputs.checks) }}
    runs-on: ubuntu-latest
    container:
      image: swift:6.3-bookworm
      # For network namespaces and a clean root.
      options: --privileged
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$PWD" && .ci/nightly ${{ matrix.check }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.check }}
          path: .build/nightly
          include-hidden-files: true
