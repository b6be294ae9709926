#!/usr/bin/env bash
# Causes incidents on four real nodes, and runs the runbook's commands for each. Afterwards the network must be
# healthy and have all earlier writes. The nodes start by the unit's ExecStart, without systemd.
#
# usage: Tests/SystemTests/runbook.sh WITAN
set -eEuo pipefail
page=$(realpath "$(dirname "$0")/../../Sources/WitanNode/WitanNode.docc/Runbook.md")
PATH=$(dirname "$(realpath "$1")"):$PATH
cd "$(mktemp --directory)"
trap 'kill $(jobs -p) 2>/dev/null || true' EXIT
trap 'echo "runbook: failed at $BASH_COMMAND; see $PWD" >&2' ERR
declare -A process
writes=0 followed=0

systemctl() {
  local node=${2#witan@}
  if [[ $1 != start ]]; then kill "${process[$node]}" && wait "${process[$node]}"; fi
  [[ $1 != stop ]] || return 0
  $(sed --quiet "s/%i/$node/; s,^ExecStart=/usr/local/bin/,,p" "$page") >>"$node/log" 2>&1 &
  process[$node]=$!
}
each() { for node in "${@:2}"; do systemctl "$1" "witan@$node"; done; }
# The page's loops wait without a limit.
sleep() { ((SECONDS < 60)) && command sleep "$1"; }

check() {
  healthy
  [[ $(witan client $net list written | wc --lines) -eq $writes ]]
  witan client $net submit "written $((writes += 1))" yes
  echo "$SECONDS s: $1" >&2
  SECONDS=0
}
section() { sed --quiet "/^## $1/,/^## /p" "$page"; }
commands() { section "$1" | sed --quiet '/^```sh/,/^```/{/^```/!p}'; }
follow() {
  eval "$(commands "$1")"
  followed=$((followed + $(section "$1" | grep --count '^```sh')))
  check "$1"
}
has_no_quorum() { until witan client $net status | grep 'no quorum'; do sleep 1; done; }
exec >output

timeout 2 witan cluster --data . || true
[[ $(witan node backup r0/data backup 2>&1 || true) == *'no certified state'* && ! -e backup ]]
rm --recursive r?/data
each start r0 r1 r2 r3
eval "$(commands 'Look first')"
has_no_quorum
follow "A new network doesn't start"
witan client $net submit colour blue --receipt receipt
witan client $net load --keys 100000 --fill --bundle 256
for section in 'Look first' 'Back up' 'Install another program' 'Change a parameter' 'States have split' 'A key is lost'; do
  follow "$section"
done

each stop r3
rm --recursive r3/data
witan node init --data r3/again
(witan node run --config r3/config --data r3/again 2>&1 || true) | grep 'has run in this network'
follow 'A disk is lost'

each stop r0 r1
for node in r0 r1; do mv $node/data $node/unmounted; done
each start r0 r1
has_no_quorum
each stop r0 r1
for node in r0 r1; do rm --recursive $node/data && mv $node/unmounted $node/data; done
follow 'Nodes started without their data'

each stop r0 r1
rm r0/data/state r1/data/state
each start r0 r1
check 'two states are lost'

each stop r2 r3
rm --recursive r2/data r3/data
each start r2 r3
has_no_quorum
# An operator's shell continues after an error. If a source is missing, all data must stay in place.
mv backup misplaced
eval "$(commands 'The quorum is lost')" 2>&1 || true
[[ ! -e r0/data.old ]]
mv misplaced backup
each start r0 r1 r2 r3
has_no_quorum
follow 'The quorum is lost'
[[ $(witan client --genesis genesis verify receipt || true) == *"earlier network"* ]]
witan client --genesis genesis.~1~ verify receipt

# All nodes return to older copies, and only a backup has the last write.
each stop r0 r1 r2 r3
for node in r0 r1 r2 r3; do cp --archive $node/data $node/copy; done
each start r0 r1 r2 r3
check 'all nodes restarted'
# The other three may have acknowledged it.
last_block() { witan node inspect "$1/data" | sed --quiet 's/^last block *//p'; }
for node in r1 r2; do until (($(last_block r0) >= $(last_block $node))); do sleep 1; done; done
rm --recursive backup
eval "$(commands 'Back up')"
{ witan node run --config r0/config --data backup --listen 127.0.0.1:0 2>&1 || true; } | grep 'it is a backup'
each stop r0 r1 r2 r3
for node in r0 r1 r2 r3; do rm --recursive $node/data && mv $node/copy $node/data; done
each start r0 r1 r2 r3
has_no_quorum
eval "$(commands 'The quorum is lost')"
check 'older copies were restored'

follow 'Replace a member'
doctor() { witan node doctor --config r0/config "$@" || true; }
doctor | grep '^r4  *fine'
doctor --key r1/key --replica 1 | grep '^journal  *problem'
doctor --key admin.key --replica 0 | grep '^key  *problem'
[[ $followed -eq $(grep --count '^```sh' "$page") && -z $(grep 'proven to be faulty' r?/log || true) ]]
each stop r0 r1 r2 r4
rm --recursive "$PWD"
