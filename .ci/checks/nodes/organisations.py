"""Organisations on one machine. Each is a Unix user with a private folder and its own network namespace. Needs root."""
import contextlib
import ctypes
import fcntl
import heapq
import os
import random
import re
import select
import shutil
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path

TOP = Path(__file__).resolve().parents[3]
TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454CA, 0x0001, 0x1000

# Starts and stops a unit's command, without systemd.
SYSTEMCTL = """#!/bin/bash
if [[ $1 != start && -e pid ]]; then
  kill "$(<pid)" 2>/dev/null
  while kill -0 "$(<pid)" 2>/dev/null; do sleep 0.05; done
fi
[[ $1 == stop ]] || { %s </dev/null >>log 2>&1 & echo $! >pid; }
"""


def isolate():
    """Runs this script again in namespaces of its own, so that all its processes and devices end with it."""
    if os.getppid() == 1 and "WITAN_ISOLATED" in os.environ:
        return
    if os.getuid() != 0:
        sys.exit("this check creates namespaces, and needs root")
    os.environ["WITAN_ISOLATED"] = "1"
    # The shell is the first process, and collects the nodes that have ended.
    os.execvp("unshare", ["unshare", "--net", "--pid", "--fork", "--kill-child", "--mount-proc",
                          "bash", "-c", '"$@"; exit', "bash", sys.executable, "-uB", *sys.argv])


class Internet:
    """Carries packets between the sites 10.0.N.0/24, late, unless `is_cut` holds for their numbers.

    It can also lose a share of them, keep clients from leaving their site, and accept no connections for the sites behind a NAT."""

    def __init__(self, folder, program, start_command, round_trip):
        self.folder = folder
        self.delay = lambda sender, receiver: round_trip / 2
        self.is_cut = lambda sender, receiver: False
        self.loss, self.blocks_clients, self.behind_nat = 0, False, set()
        self.devices = []
        # The sites whose link sends only this many bytes a second. Its queue has no limit.
        self.bandwidth = {}
        self.connections, self.forgotten = set(), set()
        folder.chmod(0o755)
        self.programs = folder / "bin"
        self.programs.mkdir()
        shutil.copy(program, self.programs / "witan")
        (self.programs / "systemctl").write_text(SYSTEMCTL % start_command)
        (self.programs / "systemctl").chmod(0o755)
        subprocess.run(["clang", "-shared", "-fPIC", "-o", self.programs / "clock.so", TOP / "Tests/Integration/Faults/clock.c"], check=True)
        threading.Thread(target=self.carry, daemon=True).start()

    def forget(self, site):
        """Drops the packets of a site's present connections from now on, as a NAT does that has restarted."""
        self.forgotten |= {ends for ends in list(self.connections) if site in dict(ends)}

    def carry(self):
        waiting, busy = [], {}
        while True:
            timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else 0.1
            for device in select.select(self.devices, [], [], timeout)[0]:
                packet = os.read(device, 1 << 16)
                version, sender, receiver = packet[0] >> 4, self.devices.index(device), packet[18]
                ends = frozenset([(sender, packet[20:22]), (receiver, packet[22:24])])
                if version != 4 or len(packet) < 40 or receiver >= len(self.devices) or self.is_cut(sender, receiver) or ends in self.forgotten:
                    continue
                opens = packet[33] & 0x12 == 0x02
                # The name of the protocol is readable in a TLS handshake.
                if random.random() < self.loss or opens and receiver in self.behind_nat or self.blocks_clients and b"witan/1 client" in packet:
                    continue
                self.connections.add(ends)
                busy[sender] = max(time.monotonic(), busy.get(sender, 0)) + len(packet) / self.bandwidth.get(sender, 1e12)
                heapq.heappush(waiting, (busy[sender] + self.delay(sender, receiver), self.devices[receiver], packet))
            while waiting and waiting[0][0] <= time.monotonic():
                with contextlib.suppress(OSError):
                    os.write(*heapq.heappop(waiting)[1:])


class Organisation:
    def __init__(self, internet):
        self.internet = internet
        self.number = len(internet.devices)
        self.user = 61_000 + self.number
        self.folder = internet.folder / f"r{self.number}"
        self.folder.mkdir(0o700)
        os.chown(self.folder, self.user, self.user)
        self.prelude = ""

        self.machine = subprocess.Popen(
            ["unshare", "--net", "--mount", "sh", "-c", "mount -t tmpfs none /dev/shm && echo && exec sleep infinity"], stdout=subprocess.PIPE)
        assert self.machine.stdout.readline()
        self.enter = ["nsenter", f"--target={self.machine.pid}", "--net", "--mount"]
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"wan", IFF_TUN | IFF_NO_PI))
        subprocess.run(["ip", "link", "set", "wan", "netns", str(self.machine.pid)], check=True)
        self.move_to(1)
        internet.devices.append(device)

    def move_to(self, host):
        """Gives the machine another address. Packets for the old one are lost."""
        self.address = f"10.0.{self.number}.{host}:7600"
        commands = f"link set lo up\naddr flush dev wan\naddr add 10.0.{self.number}.{host}/16 dev wan\nlink set wan txqueuelen 10000 up\n"
        subprocess.run([*self.enter, "ip", "-batch", "-"], input=commands, text=True, check=True)

    def move_thread_here(self):
        """Puts the calling thread into this machine's network."""
        with open(f"/proc/{self.machine.pid}/ns/net") as network:
            assert ctypes.CDLL(None).setns(network.fileno(), 0) == 0

    def attempt(self, script, **variables):
        """Runs commands in the operator's shell. Returns the exit code and all output."""
        variables |= {"PATH": f"{self.internet.programs}:/usr/bin:/bin", "number": self.number, "address": self.address}
        done = subprocess.run(
            [*self.enter, f"--setuid={self.user}", f"--setgid={self.user}", "timeout", "--foreground", "180",
             "bash", "-eo", "pipefail", "-c", f"cd {self.folder}\n{self.prelude}\n{script}"],
            env={name: str(value) for name, value in variables.items()},
            input="yes\n", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        with open(self.internet.folder / "transcript", "a") as transcript:
            transcript.write(f"r{self.number}$ {script.strip()}\n{done.stdout}\n")
        return done.returncode, done.stdout

    def run(self, script, **variables):
        code, output = self.attempt(script, **variables)
        assert code == 0, f"r{self.number} ran {script}\nwhich exited with {code}:\n{output}"
        return output

    def is_refused(self, script, reason):
        code, output = self.attempt(script)
        assert code != 0 and re.search(reason, output), f"r{self.number} ran {script}\nwhich wasn't refused for '{reason}':\n{output}"

    def wait_for(self, script, pattern, seconds=90):
        deadline = time.monotonic() + seconds
        while not re.search(pattern, output := self.attempt(script)[1]):
            assert time.monotonic() < deadline, f"r{self.number} ran {script}\nwhich never printed '{pattern}':\n{output}"
            time.sleep(0.25)

    def send(self, name, receivers, to=None):
        """Gives others a copy of a file or folder, as by mail."""
        for other in receivers:
            if other is not self:
                target = other.folder / (to or name)
                subprocess.run(["cp", "--recursive", "--no-target-directory", self.folder / name, target], check=True)
                subprocess.run(["chown", "--recursive", f"{other.user}:{other.user}", target], check=True)

    def wrong_clock(self, seconds):
        """The variables with which commands see another time of day."""
        (self.folder / "offset").write_bytes(struct.pack("q", seconds))
        return {"LD_PRELOAD": self.internet.programs / "clock.so", "CLOCK_OFFSET": self.folder / "offset"}
