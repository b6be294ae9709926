"""Finds out which planted mutants the tests notice.

A run without mutants records which of them would change a step of each test. Each mutant is then tried alone on a few cheap
tests. The survivors run together on the other tests that they affect, cheapest first, and a failure is bisected. A mutant
counts as found only if a test fails twice with it alone, and passes without it in between. A test that loops or waits for ever fails.
"""
import contextlib
import dataclasses
import mmap
import os
import queue
import re
import select
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

MUTANT_LIMIT = 16384  # as in switches.c
MEMORY_LIMIT = 3 << 30


@dataclasses.dataclass
class Result:
    title: str
    has_passed: bool
    processor_time: float
    wall_time: float
    reached: set
    changed: set


class Server:
    """A process of the tests, which runs one of them at a time."""

    def __init__(self, program):
        # The flags must exist when the program starts, but are named after its session.
        start = f"head --bytes {3 * MUTANT_LIMIT} /dev/zero >/dev/shm/witan-mutants.$$ && WITAN_SERVES_TESTS=1 exec \"$@\""
        self.process = subprocess.Popen(
            ["sh", "-c", start, "sh", program.resolve(), "--testing-library", "swift-testing"], start_new_session=True, bufsize=0,
            env=os.environ | {"NO_COLOR": "1", "SWIFT_BACKTRACE": "enable=no"}, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.tests = self.process.stdout.readline().decode().split()
        self.path = Path(f"/dev/shm/witan-mutants.{self.process.pid}")
        with self.path.open("r+b") as file:
            self.flags = mmap.mmap(file.fileno(), 0)

    def close(self):
        self.process.kill()
        self.path.unlink()

    def flagged(self, row):
        return {match.start() for match in re.finditer(b"\1", self.flags[row * MUTANT_LIMIT:(row + 1) * MUTANT_LIMIT])}

    def run(self, test, mutants, processor_limit, wall_limit):
        self.flags[:] = bytes(3 * MUTANT_LIMIT)
        for number in mutants:
            self.flags[number] = 1
        self.process.stdin.write(f"{test}\n".encode())
        text, start = "", time.monotonic()
        while not (done := re.search(r"@@done (\d+) (\S+)\n", text)):
            if select.select([self.process.stdout], [], [], 0.05)[0]:
                text += os.read(self.process.stdout.fileno(), 1 << 16).decode(errors="replace")
            child = re.search(r"@@process (\d+)\n", text)
            if child and ("recorded an issue" in text or time.monotonic() - start > wall_limit or exceeds(child[1], processor_limit)):
                kill_group(child[1])
        kill_group(child[1])
        title = "".join(re.findall(r"^◇ Test (?!run |case )(.*) started", text, re.M)[:1])
        changed = self.flagged(2)
        return Result(title, done[1] == "0", float(done[2]), time.monotonic() - start, self.flagged(1) | changed, changed)


def kill_group(process):
    with contextlib.suppress(OSError):
        os.killpg(int(process), signal.SIGKILL)


def exceeds(process, seconds):
    try:
        fields = Path(f"/proc/{process}/stat").read_text().rsplit(")", 1)[1].split()
    except OSError:
        return False
    return sum(map(int, fields[11:15])) > seconds * os.sysconf("SC_CLK_TCK") or int(fields[21]) * mmap.PAGESIZE > MEMORY_LIMIT


class Sieve:
    def __init__(self, program, numbers, jobs):
        self.servers = [Server(program) for _ in range(jobs)]
        self.idle = queue.Queue()
        for server in self.servers:
            self.idle.put(server)
        self.survivors = set(numbers)
        self.controls = {}

    def close(self):
        for server in self.servers:
            server.close()

    def in_parallel(self, work, items):
        with ThreadPoolExecutor(len(self.servers)) as pool:
            return list(pool.map(work, items))

    def run(self, test, mutants):
        control = self.controls.get(test)
        limits = (3 * control.processor_time + 2, 3 * control.wall_time + 10) if control else (300, 600)
        server = self.idle.get()
        try:
            return server.run(test, mutants, *limits)
        finally:
            self.idle.put(server)

    def try_alone(self, test, number):
        # A busy machine can make one run fail, most often by a timeout. It is unlikely to fail just the two with the mutant.
        runs = [([number], False), ([], True), ([number], False)]
        if number in self.survivors and all(self.run(test, mutants).has_passed == passes for mutants, passes in runs):
            self.survivors.discard(number)
            print(f"sample: {len(self.survivors)} are left; {number} fails {self.controls[test].title}", file=sys.stderr)

    def try_together(self, test, numbers):
        numbers = [number for number in numbers if number in self.survivors]
        if len(numbers) <= 1:
            return [self.try_alone(test, number) for number in numbers]
        result = self.run(test, numbers)
        active = [number for number in numbers if number in result.changed]
        if not result.has_passed:
            self.try_together(test, numbers[::2])
            self.try_together(test, numbers[1::2])
        elif active:
            # One mutant may have kept the test away from another.
            self.try_together(test, [number for number in numbers if number not in active])

    def sift(self):
        tests = self.servers[0].tests
        print(f"sample: running {len(tests)} tests without mutants", file=sys.stderr)
        for test, result in zip(tests, self.in_parallel(lambda test: self.run(test, []), tests)):
            if result.has_passed:
                self.controls[test] = result
            else:
                print(f"sample: left out, because it fails without mutants: {result.title}", file=sys.stderr)
        by_time = sorted(self.controls, key=lambda test: self.controls[test].wall_time)

        def try_cheap_tests(number):
            affected = [test for test in by_time if number in self.controls[test].changed and self.controls[test].wall_time < 0.5]
            for test in sorted(affected, key=lambda test: len(self.controls[test].changed))[:4]:
                self.try_alone(test, number)

        self.in_parallel(try_cheap_tests, sorted(self.survivors))
        self.in_parallel(lambda test: self.try_together(test, sorted(self.controls[test].changed)), by_time)

    def describe(self, number):
        """How near the tests came to a survivor."""
        if count := sum(number in control.changed for control in self.controls.values()):
            return f"it changes a step of {count} tests"
        is_reached = any(number in control.reached for control in self.controls.values())
        return "tests reach it, but never with values for which it matters" if is_reached else "no test reaches it"
