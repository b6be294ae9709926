#!/usr/bin/env python3
"""Runs each example of the help in a fresh folder, after the preparation that its page lists.

usage: .ci/checks/documents/examples.py WITAN [TEXT…]     only the examples that contain a TEXT
"""
import json
import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
# These serve, or calculate for minutes. They pass if they haven't failed after some seconds.
LONG = r"^witan (dashboard|cluster|node run|prove-protocol(?! --without)|campaign (?!merge)|experiment absence|rollup (stress|fernet|validator|prover)|client .*(watch|load))"
# The examples that show a fork, and its exit code.
FORKS, FORK = r"--faulty 2|--twins 2|campaign shrink", 3


def pages(command):
    return [command, *(page for part in command["commands"] for page in pages(part))]


def checked(line):
    if line.endswith("&"):
        return f"{line}\nuntil witan client --cluster net status 2>&1 | grep tolerates; do sleep 0.2; done; sleep 1"
    if "report evidence" in line:
        # The nodes that give out evidence have also reported it.
        return f"{{ {line} 2>&1 || true; }} | grep 'already punished'"
    if "history rehearse" in line:
        # The store has only one revision.
        return f"{{ {line} 2>&1 || true; }} | grep 'no revision after'"
    if "prove-protocol --without" in line:
        # The proof is meant to fail without the rule.
        return f"{{ {line} || true; }} | grep 'breaks the invariant'"
    return f"{line} || [[ $? -eq {FORK} ]]" if re.search(FORKS, line) else line


def run(preparation, line):
    last = f"timeout --signal KILL 3 {line} || [[ $? -eq 137 ]]" if re.search(LONG, line) and not re.search(FORKS, line) else checked(line)
    script = "\n".join(["ip link set lo up", *map(checked, preparation), last])
    with tempfile.TemporaryDirectory() as home:
        (clone := Path(home, "witan")).mkdir()
        for name in ["Package.swift", "Sources", "Tests", ".ci"]:
            (clone / name).symlink_to(TOP / name)
        # In namespaces of their own, all examples can use the default ports, and their processes end with them.
        done = subprocess.run(
            ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc", "timeout", "300", "bash", "-exo", "pipefail", "-c", script],
            cwd=clone, env=os.environ | {"HOME": home}, input="yes\n", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode:
        print(f"FAILED with {done.returncode}: {line}\n{done.stdout[-400:]}", flush=True)
    return done.returncode == 0


if len(sys.argv) < 2:
    sys.exit(__doc__)
os.environ["PATH"] = f"{Path(sys.argv[1]).resolve().parent}:{os.environ['PATH']}"
cases = []
for page in pages(json.loads(subprocess.check_output(["witan", "help", "--json"]))):
    cases += [(page["preparation"], example["line"]) for example in page["examples"] if any(text in example["line"] for text in sys.argv[2:] or [""])]
with ThreadPoolExecutor(2 * os.cpu_count()) as pool:
    results = list(pool.map(run, *zip(*cases)))
print(f"examples: {sum(results)} of {len(results)} work")
sys.exit(not all(results))
