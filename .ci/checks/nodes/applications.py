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
        self.log = test.enterContext(open(self.folder / "log", "a"))
        self.process = self.start(f"cluster --data net --port {self.port} --json {options}")
        self.processes = {line["name"]: line for line in map(json.loads, itertools.islice(self.process.stdout, processes))}

    def start(self, line):
        process = subprocess.Popen([WITAN, *line.split()], cwd=self.folder, stdout=subprocess.PIPE, stderr=self.log)
        self.test.addCleanup(lambda: (process.terminate(), process.communicate()))
        return process

    def complete(self, line, code, network="--cluster net"):
        done = subprocess.run([WITAN, *f"{line} {network} --json".split()], cwd=self.folder, capture_output=True, text=True)
        self.test.assertEqual(done.returncode, code, done.stderr)
        return done

    def run(self, line, code=0, network="--cluster net"):
        done = self.complete(line, code, network)
        return done.stderr if code else json.loads(done.stdout.splitlines()[-1])

    def rows(self, line, code=0):
        return list(map(json.loads, self.complete(line, code).stdout.splitlines()))

    def call(self, name, method):
        headers = {"Authorization": "Bearer " + (self.folder / "net/token").read_text().strip()}
        request = urllib.request.Request(self.processes[name]["http"], json.dumps({"method": method}).encode(), headers)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)

    def kill(self, *names, using=signal.SIGKILL):
        for name in names:
            os.kill(self.processes[name]["process"], using)


class Ledger(unittest.TestCase):
    def test_a_byzantine_node_loses_its_stake_and_its_seat(self):
        net = Cluster(self, "--application ledger --term 2s --adversary double-voter", 4)
        (net.folder / "claim.smt2").write_text("(assert false)")
        net.run("ledger prove claim.smt2")
        # An idle network gives no occasion for further offences.
        wait_for(lambda: net.run("ledger transfer net/r0/key 1") and net.run("ledger show")["members"] == [0, 1, 2], 240)
        for shown in net.run("ledger show"), net.run("ledger show net/r0/data", network=""):
            *correct, culprit = shown["validators"]
            self.assertTrue(all(each["stake"] == 10_000 * TOKEN and each["earned"] > 0 for each in correct))
            self.assertLess(culprit["stake"], 1_000 * TOKEN)
        (net.folder / "evidence").write_text(net.call("r1", "node_getEvidence")[0]["evidence"])
        self.assertIn("already punished", net.run("ledger report evidence", code=2))

    def test_a_false_proof(self):
        """P34, P36: the log, the evidence and the alerts name a member that says "proved" without solving."""
        net = Cluster(self, "--application ledger --adversary always-endorses", 4)
        (net.folder / "seven.smt2").write_text("(declare-const x Int)(assert (< 6 x 8))")
        # The others refute the claim without r3, whose statement is lost if it isn't connected yet.
        wait_for(lambda: len(net.call("r3", "node_getStatus")["connected"]) == 3)
        net.rows("ledger prove --unchecked seven.smt2", code=1)
        fault = "said that it had proved the false claim 'seven.smt2': its assertions can all hold: x = 7"
        for node in "r0", "r1", "r2":
            firing = lambda: {alert["name"]: alert["problem"] for alert in net.call(node, "node_getAlerts") if alert["firing"]}
            wait_for(lambda: {"new_evidence", "low_accuracy"} <= firing().keys())
            self.assertEqual(firing()["new_evidence"], f"r3 {fault}")
            self.assertIn(f"r3 {fault}", (net.folder / f"net/{node}/log").read_text())
            [evidence] = net.call(node, "node_getEvidence")
            self.assertEqual((evidence["replica"], evidence["fault"]), (3, fault))
        self.assertEqual([each["stake"] // TOKEN for each in net.run("ledger show")["validators"]], [10_000] * 3 + [9_500])
        (net.folder / "evidence").write_text(evidence["evidence"])
        self.assertIn("already punished", net.run("ledger report evidence", code=2))

    def test_staking_makes_a_member(self):
        net = Cluster(self, "--application ledger --term 10s", 4)
        for name in "ada", "node":
            net.run(f"keygen --out {name}.key", network="")
        self.assertIn("has no tokens", net.run("ledger stake 1 --key ada.key", code=2))
        net.run("ledger transfer ada.key 50000.5")
        self.assertEqual(net.run("ledger balance ada.key")["balance"], 50_000.5 * TOKEN)
        own = "--key ada.key --validator node.key"
        self.assertFalse(net.run(f"ledger stake 12000 {own}")["member"])
        net.run("node init --data data", network="")
        net.start(f"node run --config net/r0/config --key node.key --data data --replica 4 --listen 127.0.0.1:{net.port + 4}")
        wait_for(lambda: 4 in net.run("ledger show")["members"])
        # The others have no quorum without the new member.
        net.kill("r0")
        (net.folder / "claim.smt2").write_text("(assert false)")
        net.run("ledger prove claim.smt2 --key ada.key")
        self.assertGreater(net.run(f"ledger unstake 1 {own}")["earned"], 0)
        # P19: the absent r0 loses its seat and no stake, and the network tolerates a failure again.
        wait_for(lambda: net.run("ledger show")["members"] == [1, 2, 3, 4], 150)
        self.assertEqual(net.run("ledger show")["validators"][0]["stake"], 10_000 * TOKEN)
        net.kill("r1")
        net.run(f"ledger unstake {own}")
        self.assertIn("can't be withdrawn yet", net.run(f"ledger unstake {own}", code=2))

    def test_a_stake_without_a_node_gets_no_power(self):
        net = Cluster(self, "--application ledger --term 5s", 4)
        net.run("keygen --out eve.key", network="")
        net.run("ledger transfer eve.key 20002")
        net.run("ledger stake 1000 --key eve.key")
        wait_for(lambda: net.call("r0", "node_getStatus")["epoch"])
        net.run("ledger stake 19001 --key eve.key")
        def is_dropped():
            shown = net.run("ledger show")
            self.assertEqual(shown["members"], [0, 1, 2, 3])
            return shown["validators"][4]["suspended"] and not net.run("network show")["pending"]
        wait_for(is_dropped, 150)
        net.run("ledger transfer eve.key 1")

    def test_epochs_are_rare_and_receipts_short(self):
        short = "--application ledger --set checkpoint-interval=2 --set window=4 --set epoch-length=2"
        epoch = lambda: net.call("r0", "node_getStatus")["epoch"]
        churn = lambda: net.run("ledger stake 0.000001 --key net/r3/key")
        net = Cluster(self, short, 4)
        for _ in range(30):
            churn()
        self.assertEqual(wait_for(epoch), 1)
        # Short terms stand for an old network. A checkpoint replaces all earlier epochs.
        net = Cluster(self, short + " --term 1s", 4)
        wait_for(lambda: churn() and epoch() >= 12)
        net.run("client checkpoint net/r0/data recent")
        (net.folder / "claim.smt2").write_text("(assert false)")
        sizes = []
        for trust in "", "--trust recent":
            receipt = net.run(f"ledger prove claim.smt2 {trust}")["receipt"]
            net.run(f"client verify {receipt} claim.smt2 {trust}")
            sizes.append((net.folder / receipt).stat().st_size)
        self.assertTrue(sizes[1] < 3_000 < 7_000 < sizes[0], sizes)

    def test_transitions_and_attribution(self):
        net = Cluster(self, "--application ledger", 4)
        is_certified = lambda: (status := net.call("r0", "node_getStatus"))["stable"] == status["executed"] > 0
        (net.folder / "claim.smt2").write_text("(assert false)")
        attribute = "ledger attribute claim.smt2 --member net/r0/key --other net/r1/key --other net/r2/key"
        self.assertIn("isn't recorded as proved", net.run(attribute, code=2))
        net.run("ledger transfer net/r0/key 1")
        wait_for(is_certified)
        net.run("node backup net/r0/data backup", network="")
        net.run("ledger prove claim.smt2")
        self.assertEqual(net.run(attribute)["members"], 3)
        self.assertIn("already attributed", net.run(attribute, code=2))
        wait_for(is_certified)
        made = net.run("ledger transition backup net/r0/data changes")
        self.assertGreater(net.run(f"client verify changes --root {made['root']}")["changes"], 5)
        net.run(f"client verify changes --root {made['before']}", code=1)
        net.run("ledger transition net/r0/data backup changes", code=2)

    def theorems(self, net, count):
        for number in range(count):
            (net.folder / f"{number}.smt2").write_text(f"(declare-const x Int)(assert (> x {number}))(assert (< x 0))")
        return " ".join(f"{number}.smt2" for number in range(count))

    def test_claims_share_a_block_and_failures_cost_the_others_nothing(self):
        net = Cluster(self, "--application ledger", 4)
        balance = lambda: net.run("ledger balance")["balance"]
        files, before = self.theorems(net, 100), balance()
        (net.folder / "false.smt2").write_text("(declare-const x Int)(assert (= x 7))")
        (net.folder / "broken.smt2").write_text("(assert true)\n(assert")
        *proved, false, broken = net.rows(f"ledger prove false.smt2 broken.smt2 {files} 0.smt2", code=1)
        self.assertEqual([row["verdict"] for row in proved], ["proved"] * 100)
        self.assertEqual(false["reason"], "its assertions can all hold: x = 7")
        self.assertIn("line 2", broken["reason"])
        self.assertEqual(before - balance(), sum(row["cost"] for row in proved))
        [receipt] = {row["receipt"] for row in proved}
        shown = net.rows(f"client verify {receipt} {files}")[0]
        self.assertEqual((len(shown["claims"]), shown["block"]), (100, proved[0]["block"]))
        self.assertGreaterEqual(len(shown["signers"]), 3)
        net.rows(f"client verify {receipt} false.smt2", code=6)
        # The members refuse the false claim themselves, and prove its neighbours.
        files, before = self.theorems(net, 104), balance()
        rows = net.rows(f"ledger prove --unchecked false.smt2 {files}", code=1)
        self.assertEqual([row["verdict"] for row in rows], ["refuted"] + ["proved"] * 104)
        self.assertEqual(before - balance(), sum(row["cost"] for row in rows[:1] + rows[-4:]))
        net.rows(f"client verify {rows[1]['receipt']} 0.smt2")
        listed = net.rows("ledger claims")
        self.assertEqual({(row["claim"], row["difficulty"]) for row in listed}, {(row["claim"], row["difficulty"]) for row in rows[1:]})
        self.assertEqual(net.rows("ledger claims net/r0/key"), [])
        earned = net.run("client watch earned --after 0@0 --count 1")["event"]["earned"]
        self.assertEqual(sorted(earned), ["amount", "validator"])
        self.assertRegex(earned["amount"], r"^0\.\d+$")

    def test_a_solution_is_shown_with_its_values(self):
        net = Cluster(self, "--application ledger", 4)
        (net.folder / "seven.smt2").write_text("(set-info :status sat)(declare-const x Int)(assert (< 6 x 8))")
        [row] = net.rows("ledger prove seven.smt2")
        [claim] = net.rows(f"client verify {row['receipt']}")[0]["claims"]
        self.assertEqual({row["reason"], claim["finding"]}, {"its assertions can all hold: x = 7"})

    def test_rewards_come_within_ten_seconds(self):
        net = Cluster(self, "--application ledger", 4)
        (net.folder / "claim.smt2").write_text("(assert false)")
        began = time.monotonic()
        net.run("ledger prove claim.smt2")
        wait_for(lambda: all(each["earned"] for each in net.run("ledger show")["validators"]))
        self.assertLess(time.monotonic() - began, 10)

    def test_interruptions_cost_nothing(self):
        net = Cluster(self, "--application ledger", 4)
        files, before = self.theorems(net, 500), net.run("ledger balance")["balance"]
        for receipts in 1, 4:
            process = net.start(f"ledger prove {files} --cluster net --json")
            while process.poll() is None and len(list(net.folder.glob("*.receipt"))) < receipts:
                time.sleep(0.01)
            process.send_signal(signal.SIGINT)
            verdicts = [json.loads(line)["verdict"] for line in process.stdout]
            self.assertEqual((len(verdicts), verdicts[0], verdicts[-1]), (500, "proved", "open"))
        rows = net.rows(f"ledger prove {files}")
        self.assertEqual(before - net.run("ledger balance")["balance"], sum(row["cost"] for row in rows))
        self.assertEqual(len(net.rows("ledger claims")), 500)

    def test_padding_mints_nothing(self):
        net = Cluster(self, "--application ledger", 4)
        binders = "(forall (" + "".join(f"(x{index:x} S)" for index in range(4_300)) + ") true)"
        (net.folder / "padded.smt2").write_text(
            f"(set-info :witan-budget 1000)(declare-sort T 38)(define-sort S () (T{' (_ BitVec 1)' * 38}))"
            f"(define-fun q () Bool {binders})(assert false)")
        self.assertGreater(net.run("ledger prove padded.smt2")["difficulty"], 800_000)
        shown = net.run("ledger show")["supply"]
        self.assertLessEqual(shown["rewarded"], 2 * shown["burnt"])


class Rollup(unittest.TestCase):
    def cluster(self, validators=8):
        net = Cluster(self, f"--application rollup --validators {validators} --provers 2", validators + 6)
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

    def test_a_faulty_committee(self):
        """One validator becomes the whole committee while the others pause, and signs wrong roots."""
        net = self.cluster(4)
        net.run("rollup send")
        wait_for((net.folder / "net/v3/state").exists)
        net.kill("v3")
        self.join(net, "v3", "net/v3/key", "--adversary invalid-blocks --state net/v3/state")
        wait_for(lambda: "continues from the saved state" in (net.folder / "log").read_text())
        wait_for(lambda: any(each["missedProposalsStreak"] >= 3 for each in net.call("v0", "node_getSlashable")["validators"]), 120)
        net.kill("v0", "v1", "v2", using=signal.SIGSTOP)
        try:
            wait_for(lambda: "is invalid" in (net.folder / "log").read_text(), 120)
            time.sleep(16)
            contracts = net.call("r0", "rollup_getContracts")
            self.assertLess(contracts["proven"], contracts["pending"])
        finally:
            net.kill("v0", "v1", "v2", using=signal.SIGCONT)
        wait_for(lambda: net.call("r0", "rollup_getContracts")["validators"] == 3)
        self.assertEqual(net.run("rollup send --timeout 120s")["chain"], "finalised")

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
