#!/usr/bin/env python3
"""The ledger and the rollup as real processes, used as their documents describe. Needs curl and jq.

usage: applications.py WITAN [TEST…]    a TEST is a name like Ledger, or Rollup.test_slashing
"""
import itertools, json, os, shutil, signal, subprocess, sys, tempfile, time, unittest, urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

PORTS, TOKEN = iter([22_000 + 2_000 * (index // 8) + 12 * (index % 8) for index in range(32)]), 10**6


def wait_for(condition, seconds=90):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            if result := condition():
                return result
        except (OSError, KeyError):
            pass
        time.sleep(0.2)
    raise TimeoutError


class Cluster:
    def __init__(self, test, options, processes):
        self.test, self.folder, self.port = test, Path(tempfile.mkdtemp()), next(PORTS)
        test.addCleanup(shutil.rmtree, self.folder)
        self.process = self.start(f"cluster --data net --port {self.port} --json {options}")
        self.processes = {line["name"]: line for line in map(json.loads, itertools.islice(self.process.stdout, processes))}

    def start(self, line):
        process = subprocess.Popen([WITAN, *line.split()], cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        self.test.addCleanup(lambda: (process.terminate(), process.communicate()))
        return process

    def run(self, line, code=0, network="--cluster net"):
        done = subprocess.run([WITAN, *f"{line} {network} --json".split()], cwd=self.folder, capture_output=True, text=True)
        self.test.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else json.loads(done.stdout.splitlines()[-1])

    def call(self, name, method):
        request = urllib.request.Request(self.processes[name]["http"], json.dumps({"method": method}).encode())
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)

    def kill(self, *names):
        for name in names:
            os.kill(self.processes[name]["process"], signal.SIGKILL)


class Ledger(unittest.TestCase):
    def test_a_byzantine_node_loses_its_stake_and_its_seat(self):
        net = Cluster(self, "--application ledger --adversary double-voter", 4)
        (net.folder / "claim.smt2").write_text("(assert false)")
        net.run("ledger prove claim.smt2")
        # An idle network gives no occasion for further offences.
        wait_for(lambda: net.run("ledger transfer net/r0/key 1") and net.run("ledger show")["members"] == [0, 1, 2], 240)
        for shown in net.run("ledger show"), net.run("ledger show net/r0/data", network=""):
            *correct, culprit = shown["validators"]
            self.assertTrue(all(each["stake"] == 10_000 * TOKEN and each["earned"] > 0 for each in correct))
            self.assertLess(culprit["stake"], 1_000 * TOKEN)
        (net.folder / "evidence").write_text(net.call("r1", "node_getEvidence")[0]["proof"])
        self.assertIn("already punished", net.run("ledger report evidence", code=2))

    def test_staking_makes_a_member(self):
        net = Cluster(self, "--application ledger", 4)
        for name in "ada", "node":
            net.run(f"keygen --out {name}.key", network="")
        self.assertIn("has no tokens", net.run("ledger stake 1 --key ada.key", code=2))
        net.run("ledger transfer ada.key 50000.5")
        self.assertEqual(net.run("ledger balance ada.key")["balance"], 50_000.5 * TOKEN)
        own = "--key ada.key --validator node.key"
        self.assertIn("no quorum", net.run(f"ledger stake 20000 {own}", code=2))
        self.assertTrue(net.run(f"ledger stake 12000 {own}")["member"])
        net.run("node init --data data", network="")
        net.start(f"node run --config net/r0/config --key node.key --data data --replica 4 --listen 127.0.0.1:{net.port + 4}")
        # The others have no quorum without the new member.
        net.kill("r0")
        (net.folder / "claim.smt2").write_text("(assert false)")
        net.run("ledger prove claim.smt2 --key ada.key")
        left = net.run(f"ledger unstake {own}")
        self.assertTrue(left["earned"] > 0 and not left["member"])
        self.assertIn("can't be withdrawn yet", net.run(f"ledger unstake {own}", code=2))


class Rollup(unittest.TestCase):
    def cluster(self):
        net = Cluster(self, "--application rollup --validators 8 --provers 2", 14)
        net.status = lambda name="v0": net.call(name, "rollup_getStatus")
        wait_for(lambda: net.status()["pending"])
        return net

    def join(self, net, name, key, options=""):
        number = int(name[1:])
        net.processes[name] = {"http": f"http://127.0.0.1:{net.port + 1_100 + number}"}
        net.start(f"rollup validator --genesis net/genesis --peers 1=127.0.0.1:{net.port + 1} --key {key} {options} "
                  f"--listen 127.0.0.1:{net.port + 100 + number} --validators 0=127.0.0.1:{net.port + 100} "
                  f"--http {net.port + 1_100 + number} --prover {net.processes['p1']['http']} --token-file net/token")

    def test_end_to_end(self):
        """D46 to D51: a payment is pending, proven and finalised, also without a sequencer or a prover, and with invalid blocks."""
        net = self.cluster()
        net.run("keygen --out ada.key", network="")
        self.assertIn("insufficient funds", net.run("rollup send --key ada.key", code=2))
        for victims in [], ["v7"], ["p0"], ["v6"]:
            net.kill(*victims)
            if victims == ["v6"]:
                self.join(net, "v6", "net/v6/key", "--adversary invalid-blocks")
                wait_for(lambda: net.status("v6")["steps"]["prepare"]["count"])
            self.assertEqual(net.run("rollup send ada.key 5")["chain"], "finalised")
        self.assertEqual(net.run("rollup status ada.key")["balance"], "20")
        self.assertEqual(net.status("v6")["steps"]["collect"]["count"], 0)

    def test_governance(self):
        net = self.cluster()
        net.run("keygen --out v8.key", network="")
        net.run("rollup send v8.key")
        self.assertIn("no stake", net.run("rollup add v8.key", code=2))
        self.assertIn("only an owner", net.run("rollup grant v8.key --key net/v3/key", code=2))
        self.assertIn("refuses the request", net.run("rollup grant v8.key --key v8.key", code=2))
        added = [net.run(f"rollup {step} v8.key") for step in ("grant", "stake", "add")][-1]
        self.join(net, "v8", "v8.key")
        removed = net.run("rollup remove net/v3/key")
        wait_for(lambda: net.status("v8")["steps"]["submit"]["count"], 150)
        self.assertEqual(net.status("v8")["stateRoot"], net.status()["stateRoot"])
        self.assertEqual([each["address"] in net.status()["committee"] for each in (added, removed)], [True, False])
        self.assertEqual(net.run("rollup unstake net/v3/key")["state"], "not staked")

    def test_slashing(self):
        def survive(count):
            net = self.cluster()
            # Validators that started late have missed duties, too.
            wait_for(lambda: (listed := net.call("v0", "node_getSlashable"))["synchedTo"]["l2Block"] and not listed["validators"])
            net.kill(*(f"v{index}" for index in range(count, 8)))
            start, output = time.monotonic(), ""
            pipeline = (f"""curl -s --noproxy '*' {net.processes["v0"]["http"]} -d '{{"method": "node_getSlashable"}}' """
                        f"| jq -r '.validators[].address' | xargs -r {WITAN} slash --cluster net")
            while "removed" not in output or len(net.status()["committee"]) > count:
                self.assertLess(time.monotonic() - start, 120)
                output += subprocess.check_output(pipeline, shell=True, cwd=net.folder, text=True)
                time.sleep(1)
            before = net.status()["pending"]
            wait_for(lambda: net.status()["pending"] > before)
            print(f"\n{count} of 8: {output.count('removed')} slashed, a block of the rest after {time.monotonic() - start:.0f} s", end="")
            self.assertEqual(net.run("rollup send")["chain"], "finalised")
            self.assertEqual(len(net.status()["committee"]), count)
            net.process.terminate()
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(survive, range(1, 8)))


if __name__ == "__main__":
    WITAN = os.path.abspath(sys.argv.pop(1)) if sys.argv[1:] else sys.exit(__doc__)
    unittest.main(verbosity=2)
