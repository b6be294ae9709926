#!/usr/bin/env python3
"""Measures the longest pause of one client's writes while four members, 50 ms apart, restart or lose their connections. Needs root.

usage: .ci/checks/nodes/pauses.py WITAN [STEP…]
"""
import json
import re
import shutil
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from organisations import Internet, Organisation, isolate

if len(sys.argv) < 2:
    sys.exit(__doc__)
isolate()
program, *chosen = sys.argv[1:]

internet = Internet(Path(tempfile.mkdtemp(prefix="witan-")), program, "witan node run $net --key key --data data --listen $address", round_trip=0.1)
*members, client = organisations = [Organisation(internet) for _ in range(5)]


def found():
    keys = [re.search("[0-9a-f]{64}", member.run("witan keygen --out key"))[0] for member in members]
    client.run(f"witan network create --keys {','.join(keys)} --administrators {keys[0]} --out genesis")
    client.send("genesis", members)
    for organisation in organisations:
        organisation.prelude = f"export net='--genesis genesis --peers {','.join(f'{member.number}={member.address}' for member in members)}'"
    for member in members:
        member.run("witan node init --data data; systemctl start witan")


def healthy():
    client.wait_for("witan client $net status", "tolerates 1")


def leader():
    return members[json.loads(client.run("witan client $net status --json").split("\n")[0])["leader"]]


def losses():
    return sum((member.folder / "log").read_text().count("lost the connection") for member in members)


# Each step has the seconds for which the client writes, and those that its slowest write may take.

def control():
    pass


def leader_restarts():
    leader().run("systemctl restart witan")


def rolling_restart():
    """Each member is down for so long that the others have noticed it, and dial it at their slowest."""
    for member in members:
        member.run("systemctl stop witan; sleep 15; systemctl start witan")
        healthy()


def client_forgotten():
    internet.forget(client.number)


def leader_forgotten():
    site = leader().number
    internet.forget(site)
    time.sleep(8)
    assert "tolerates 1" in client.run("witan client $net status")


def slow_link():
    """A member's link carries less than it sends, so that its packets wait for seconds."""
    before = losses()
    internet.bandwidth[members[3].number] = 8_000
    time.sleep(20)
    internet.bandwidth.clear()
    assert losses() == before, "connections were replaced"


STEPS = {control: (10, 1.5), leader_restarts: (10, 1.5), rolling_restart: (75, 3), client_forgotten: (14, 8), leader_forgotten: (14, 8),
         slow_link: (25, 10)}
found()
failed = False
for step, (seconds, limit) in STEPS.items():
    if chosen and step.__name__ not in chosen:
        continue
    healthy()
    with ThreadPoolExecutor() as pool:
        load = pool.submit(client.run, f"witan client $net load --clients 1 --for {seconds}s --json")
        time.sleep(3)
        step()
        assert not load.done(), "the writes have ended too soon"
    latency = json.loads(load.result())["latencyMillis"]
    failed |= latency["max"] > 1_000 * limit
    print(f"{step.__name__:18} median {latency['p50']:4.0f} ms, longest {latency['max']:5.0f} ms, limit {limit} s")
for member in members:
    member.run("systemctl stop witan")
if failed:
    sys.exit(f"pauses: a write took too long; the logs are in {internet.folder}")
shutil.rmtree(internet.folder)
