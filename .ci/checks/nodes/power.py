#!/usr/bin/env python3
"""Cuts the power of four nodes under load, again and again. Each has a real file system of its own, in a loop device. A cut
shuts all four down at once without a flush of their logs, which leaves what a power failure could leave. Every second cut comes just
after two journals have grown. After each cut, all nodes must vote, none may report damage, and each acknowledged write must be there.
Needs root.

usage: .ci/checks/nodes/power.py WITAN ext4|xfs CUTS
"""
import fcntl
import itertools
import json
import os
import random
import shutil
import struct
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

sys.dont_write_bytecode = True
from organisations import isolate

FS_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2

if len(sys.argv) != 4 or sys.argv[2] not in ["ext4", "xfs"] or not sys.argv[3].isdigit():
    sys.exit(__doc__)
if os.getuid() != 0:
    sys.exit("power: this check mounts file systems, and needs root")
isolate()
os.environ["WITAN"] = sys.argv[1]
from processes import WITAN, wait_for, witan

kind, cuts = sys.argv[2], int(sys.argv[3])
folder = Path(tempfile.mkdtemp(prefix="witan-"))
network = ["--genesis", folder / "genesis", "--peers", ",".join(f"{number}=127.0.0.1:{7600 + number}" for number in range(4))]


def run(*command):
    subprocess.run([*map(str, command)], check=True)


def start(*arguments, **streams):
    return subprocess.Popen([WITAN, *map(str, arguments)], **streams)


class Machine:
    def __init__(self, number):
        self.number = number
        self.image, self.disk, self.key, self.log = (folder / f"r{number}.{name}" for name in ["image", "disk", "key", "log"])
        self.data, self.node = self.disk / "data", None
        witan("keygen", "--out", self.key)
        run("truncate", "--size", "4G", self.image)
        run(f"mkfs.{kind}", "-q", self.image)
        self.disk.mkdir()
        self.mount()
        witan("node", "init", "--data", self.data)

    def mount(self):
        run("mount", "--options", "loop", self.image, self.disk)

    def start(self):
        # The last run's log may report damage, because all reads fail between the cut and the kill.
        with self.log.open("w") as log:
            self.node = start("node", "run", *network, "--key", self.key, "--data", self.data, "--archive-size", "256MiB",
                              "--listen", f"127.0.0.1:{7600 + self.number}", stdout=log, stderr=log)

    def open_own_file_system(self):
        """Shutting down any other file system would lose somebody's data."""
        descriptor = os.open(self.disk, os.O_RDONLY)
        device = os.fstat(descriptor).st_dev
        backing = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file")
        if not backing.exists() or Path(backing.read_text().strip()) != self.image.resolve():
            sys.exit(f"power: {self.disk} isn't on the loop device that this check has created")
        return descriptor


def wait_for_growth():
    """Returns within milliseconds after two journals have grown."""
    sizes, grown = {}, {}
    deadline = time.monotonic() + 60
    while sum(time.monotonic() - moment < 0.003 for moment in grown.values()) < 2:
        assert time.monotonic() < deadline, "the journals don't grow"
        for machine in machines:
            size = (machine.data / "journal").stat().st_size
            if size > sizes.get(machine, size):
                grown[machine] = time.monotonic()
            sizes[machine] = size
        time.sleep(0.0003)
    time.sleep(random.uniform(0, 0.003))


def cut_power(wait):
    def shut_down(descriptor):
        together.wait()
        fcntl.ioctl(descriptor, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(descriptor)

    together = threading.Barrier(len(machines) + 1)
    threads = [threading.Thread(target=shut_down, args=[machine.open_own_file_system()], daemon=True) for machine in machines]
    for thread in threads:
        thread.start()
    wait()
    together.wait()
    for thread in threads:
        thread.join()
    for machine in machines:
        if machine.node:
            machine.node.kill()
            machine.node.wait()
        run("umount", machine.disk)
        machine.mount()
    for memory in Path("/dev/shm").iterdir():
        memory.unlink()


class Writer(threading.Thread):
    """Writes one new key after the other, and records those that were acknowledged."""

    numbers = itertools.count()

    def __init__(self):
        super().__init__(daemon=True)
        self.lock, self.call, self.is_stopped = threading.Lock(), None, False
        self.start()

    def run(self):
        while True:
            key = f"written-{next(self.numbers)}"
            with self.lock:
                if self.is_stopped:
                    return
                self.call = start("client", *network, "submit", key, "yes", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            if self.call.wait() == 0:
                acknowledged.add(key)

    def stop(self):
        with self.lock:
            self.is_stopped = True
            self.call.kill()
        self.join()


def all_vote():
    for machine in machines:
        complaints = [line for line in machine.log.read_text().splitlines() if "damaged" in line]
        assert not complaints, f"r{machine.number}: {complaints[0]}"
    status = subprocess.run([WITAN, "client", *map(str, network), "status", "--json"], capture_output=True, text=True).stdout
    return sum(json.loads(line).get("votes") is True for line in status.splitlines()) == len(machines)


def restart_and_check():
    for machine in machines:
        machine.start()
    wait_for(all_vote)
    # A read sees all that precedes this write.
    witan("client", *network, "submit", "restarted", "yes")
    listed = subprocess.run([WITAN, "client", *map(str, network), "list", "written"], capture_output=True, text=True, check=True).stdout
    lost = acknowledged - set(listed.split())
    assert not lost, f"these writes were acknowledged, and are lost: {sorted(lost)}"


print(f"power: the disks and logs are in {folder}")
run("ip", "link", "set", "lo", "up")
# The nodes remember their journals there, until the power fails.
run("mount", "--types", "tmpfs", "memory", "/dev/shm")
machines = [Machine(number) for number in range(4)]
keys = ",".join(str(machine.key) for machine in machines)
# Each command gets a disk of its own, so that no other sync saves its file.
written = [machines[0].disk / "key", machines[1].disk / "genesis"]
witan("keygen", "--out", written[0])
witan("network", "create", "--keys", keys, "--out", written[1])
contents = [file.read_bytes() for file in written]
cut_power(lambda: None)
if contents != [file.read_bytes() if file.exists() else None for file in written]:
    sys.exit("power: a key or a genesis is lost, although its command had ended")
(folder / "genesis").write_bytes(contents[1])
acknowledged = set()
restart_and_check()
for cut in range(cuts):
    load = start("client", *network, "load", "--clients", 4, "--keys", 500, "--size", "48KiB", "--for", "10m", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    before = len(acknowledged)
    writers = [Writer() for _ in range(2)]
    wait_for(lambda: len(acknowledged) > before + 4)
    cut_power(wait_for_growth if cut % 2 else lambda: time.sleep(random.uniform(0.1, 1)))
    load.kill()
    load.wait()
    for writer in writers:
        writer.stop()
    try:
        restart_and_check()
    except AssertionError as error:
        sys.exit(f"power: after cut {cut + 1}: {error}")
for machine in machines:
    machine.node.terminate()
    machine.node.wait()
    checked = subprocess.run([WITAN, "node", "doctor", "--data", machine.data, "--json"], capture_output=True, text=True).stdout
    findings = {finding["subject"]: finding for finding in map(json.loads, checked.splitlines())}
    assert findings["journal"]["isFine"] and findings["state"]["isFine"], checked
    run("umount", machine.disk)
shutil.rmtree(folder)
print(f"power: {cuts} cuts of {kind} damaged nothing, and lost none of {len(acknowledged)} acknowledged writes")
