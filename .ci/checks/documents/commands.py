#!/usr/bin/env python3
"""Runs the shell commands of each page in order, in an empty folder.

usage: .ci/checks/documents/commands.py WITAN [PAGE…]     a PAGE is a name like Nodes
"""
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

top = Path(__file__).resolve().parents[3]
# These build or install something, and have checks of their own in .ci/run and .ci/nightly.
ELSEWHERE = r"^((\w+=\w+ )*\.ci/|Fuzz/run|.*swift test|.*witan new|pip install|witan_ray\.py).*"
# .ci/checks/nodes/runbook.py causes the incidents for its page, and .ci/checks/external builds the examples' programs first.
OWN_CHECK = ["Applications", "Embedding", "Runbook", "Tutorial"]

OF_EXAMPLE = {"^swift build.*": "", "^(.*)# refused": r"if \1; then false; fi", r"^\w+ cluster .*": r"\g<0> & sleep 3"}

# Each page's preparation, and replacements for its placeholders and long runs.
PAGES = {
    "Applications": ("", OF_EXAMPLE),
    "Claims": ("", {"^(.*)# exits with 1": r"if \1; then false; fi"}),
    "Door": (f"sed -n '/^```python/,/^```$/{{/^```/!p}}' '{top}/Sources/Documentation/Build/Door.md' >follow.py", {
        **OF_EXAMPLE, r"^(rpc app_.*?) *# fails": r"\1 | grep '\"error\"'", r"^rpc app_[^|\n]*'$": r"\g<0> | grep '\"result\"'",
        "^python3 follow.py.*": r"\g<0> >rows & timeout 30 sh -c 'until grep published rows; do sleep 0.2; done'"}),
    "Embedding": ("", OF_EXAMPLE),
    "History": ("", {r"^witan client .* (delete colour|size small)": r"\g<0>; sleep 1"}),
    "Ledger": ("", {"^(.*)# exits with 1": r"if \1; then false; fi", "# exits with 6": "&& exit 1 || [ $? = 6 ]",
                    "witan node backup": r"sleep 2; \g<0>", "witan cluster --data (bad|lazy)": r"stop; \g<0>"}),
    "Fuzzing": (f"ln -s '{top}/Tests' .; mkdir parts", {
        "^git .*": "", "--count (20|60)\\b": "--count 3", "10m": "2s --shrink 10", r"(witan campaign --count) 100000(.*) #.*": r"for INDEX in {1..64}; do \1 64\2; done"}),
    "Nodes": ("", {".* submit colour blue": r"\g<0>; sleep 1"}),
    "Protocol": ("witan cluster --data net; witan client --cluster net submit colour blue", {}),
    "QuickStart": (f"ln -s '{top}/Tests' .", {
        "^swift build.*": "", "^witan cluster .*": r"\g<0> >table", "PROCESS": "$(awk '/^r0/ { print $4 }' table)", "kill %1": "stop",
        ".*lost-fee.*": r"if \g<0>; then false; fi"}),
    "README": (f"ln -s '{top}/Tests' .", {}),
    "Simulator": ("", {"# exits with 3": "&& exit 1 || [ $? = 3 ]"}),
    "Tutorial": ("", OF_EXAMPLE),
    "Rollup": ("for key in R{0..3} V{0..3} OWNER; do witan keygen --out $key; done; cp V1 v1.key", {
        r"10\.0\.0\.": "127.0.1.", "--http 8700": "--http 8900", ".*stress --cluster.*": "", "witan rollup --validators": r"stop; \g<0>",
        "campaign rollup": r"\g<0> --count 5"}),
}

# A command that serves is for another terminal. It must still run after it has had time to start.
PRELUDE = """
stop() { kill $(jobs -p) 2>/dev/null || true; wait; }
trap stop EXIT
curl() { command curl --fail "$@"; }
witan() {
  case "$*" in
    cluster* | dashboard* | "node run"* | "rollup prover"* | "rollup validator"*) env witan "$@" & sleep 3; kill -0 $! ;;
    *) command witan "$@" ;;
  esac
}
"""

if len(sys.argv) < 2:
    sys.exit(__doc__)
os.environ["PATH"] = f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"
failures = 0
for page in [top / "README.md", *sorted([*top.glob("Sources/**/*.md"), *top.glob("Tests/Kit/**/*.md")])]:
    script = "".join(re.findall(r"^```sh\n(.*?)^```", page.read_text(), re.S | re.M))
    preparation, replacements = PAGES.get(page.stem, ("", {}))
    for pattern, new in {ELSEWHERE: "", "swift run (-c release )?": "", " &$": "", **replacements}.items():
        script = re.sub(pattern, new, script, flags=re.M)
    if not script.strip() or (page.stem not in sys.argv[2:] if sys.argv[2:] else page.stem in OWN_CHECK):
        continue
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(["timeout", "600", "bash", "-exo", "pipefail", "-c", f"{PRELUDE}{preparation}\n{script}"], cwd=folder,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    print(f"{page.name}: FAILED\n{done.stdout[-1500:]}" if done.returncode else f"{page.name}: passed", flush=True)
    failures += done.returncode != 0
sys.exit(failures)
