"""JSON-RPC, metrics and health checks of real nodes."""
import http.client
import json
import os
import random
import re
import socket
import subprocess
import sys
import unittest
import unittest.mock
from pathlib import Path

import jsonschema
from processes import CLAIMS, Network, Server, folder, free_port, wait_for, witan
from prometheus_client.parser import text_string_to_metric_families

sys.path.append(str(Path(__file__).parents[3] / "Tests/Examples/PythonClient"))
import client


def check_description(test, server, arguments):
    """Calls each described method, and compares its result with the description."""
    methods = json.loads(server.request("GET", "/openrpc.json").text)["methods"]
    served = server.answer("none")["error"]["data"].split("but ")[1].split(", ")
    test.assertEqual([method["name"] for method in methods] + ["rpc.discover"], served)
    for method in methods:
        name = method["name"]
        if arguments.get(name, []) is None:
            continue
        with test.subTest(name):
            given = arguments.get(name, [])
            for value, parameter in zip(given, method["params"]):
                jsonschema.validate(value, parameter["schema"])
            result = server.call(name, *given, token=server.token or Network.token)
            test.assertIsNotNone(result)
            jsonschema.validate(result, method["result"]["schema"])
            needs_token = server.answer(name, *given).get("error", {}).get("code") == -32001
            test.assertEqual(needs_token, method["x-needs-token"])


class Ledger(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        options = {1: ["--cors", "https://example.org"], 2: ["--http-rate", 100], 3: ["--http-rate", 10**9]}
        # Each arena of glibc keeps its own freed memory. While new threads visit further arenas, that looks like a leak.
        with unittest.mock.patch.dict(os.environ, MALLOC_ARENA_MAX="1"):
            cls.network = Network(cls.addClassCleanup, "ledger", options=options)
        cls.node = cls.network.nodes[0]
        cls.claim = cls.network.prove(CLAIMS[0])
        cls.block = wait_for(lambda: cls.node.call("node_getBlock", cls.claim["settled"]))
        cls.transaction = cls.block["transactions"][0]
        cls.last = cls.node.settled()

    def test_handlers_match_their_description(self):
        digest = [self.transaction["digest"]]
        check_description(self, self.node, {
            "node_getTransaction": digest, "node_query": ["0x06"], "ledger_getValue": ["0x06"],
            "ledger_getAccount": [self.transaction["client"]], "ledger_getClaim": [self.claim["claim"]],
            # Slashing sends a real one.
            "node_sendTransaction": None})

    def test_blocks_and_proofs_can_be_verified_offline(self):
        file = self.network.folder / "proof"
        file.write_bytes(bytes.fromhex(self.node.call("node_getCertificate")["certifiedBlock"][2:]))
        self.assertTrue(witan("client", "audit", file, "--genesis", self.network.genesis)["valid"])
        proof = self.node.call("ledger_getAccount", self.transaction["client"])["proof"]
        file.write_bytes(bytes.fromhex(proof["proof"][2:]))
        for root, code in (proof["root"][2:], 0), ("1" * 64, 1):
            witan("client", "verify", file, "--genesis", self.network.genesis, "--root", root, code=code)

    def test_validators_are_paid(self):
        paid = [validator for validator in self.node.call("ledger_getRewards")["validators"] if float(validator["earned"]) > 0]
        self.assertGreaterEqual(len(paid), 3)

    def test_a_cursor_returns_each_event_once(self):
        cursor, blocks = 0, []
        while (page := self.node.call("node_getEvents", cursor, 1, ["decided"]))["events"]:
            cursor, blocks = page["cursor"], blocks + [page["events"][0]["slot"]]
        self.assertEqual(blocks, list(range(1, self.last + 1)))

    def test_prometheus_reads_the_metrics_that_grafana_and_the_rules_use(self):
        families = text_string_to_metric_families(self.node.request("GET", "/metrics").text)
        samples = [sample for family in families for sample in family.samples]
        self.assertEqual(len(samples), len({(sample.name, str(sample.labels)) for sample in samples}))
        self.assertEqual([sample.value for sample in samples if sample.name == "witan_last_block"], [self.last])
        panels, rules = (self.node.request("GET", path).text for path in ["/grafana.json", "/alerts.yml"])
        json.loads(panels)
        self.assertEqual(set(re.findall(r"witan_\w+", panels + rules)) - {sample.name for sample in samples}, set())
        named = "|".join(re.findall(r'name[=!]~"(.+?)"', rules))
        self.assertLess(set(named.split("|")), {alert["name"] for alert in self.node.call("node_getAlerts")})

    def test_other_sites_and_hosts_are_refused_unless_listed(self):
        body, listing = '{"method": "node_getStatus"}', self.network.nodes[1]
        self.assertEqual(self.node.request("POST", "/", body, Origin="https://example.org").status, 403)
        self.assertEqual(self.node.request("POST", "/", body, Host="evil.example").status, 403)
        self.assertEqual(listing.request("POST", "/", body, Origin="https://example.net").status, 403)
        allowed = listing.request("POST", "/", body, Origin="https://example.org")
        self.assertEqual((allowed.status, allowed.getheader("Access-Control-Allow-Origin")), (200, "https://example.org"))

    def test_sizes_rates_and_connections_are_limited(self):
        self.assertEqual(self.node.request("POST", "/", **{"Content-Length": str(2**20 + 1)}).status, 413)
        with self.assertRaises(ConnectionError):
            self.node.request("POST", "/", (b" " * 2**16 for _ in range(64)))
        self.assertIn(429, [self.network.nodes[2].request("GET", "/metrics").status for _ in range(20)])
        self.assertEqual(self.network.nodes[2].request("GET", "/healthz").status, 200)
        crowded = self.network.nodes[1]
        connections = [socket.create_connection(("127.0.0.1", crowded.port), 10) for _ in range(260)]
        self.assertEqual(connections[0].recv(1), b"")
        self.assertEqual(crowded.request("GET", "/healthz").status, 200)
        for connection in connections:
            connection.close()

    def test_malformed_bodies_cause_no_failure_and_no_growth(self):
        node, draw, count = self.network.nodes[3], random.Random(1), 100_000
        names = [method["name"] for method in node.call("rpc.discover")["methods"]]
        values = [None, True, -1, 0, 1, 2**63, 2**64 - 1, 2**64, 1e308, "", "0x", "0x0", "ff" * 32, "\u0000", "é" * 99, [], {}, [[]], ["x"], {"a": 1}]

        def body():
            call = {"jsonrpc": "2.0", "id": draw.choice(values), "method": draw.choice(names), "params": draw.choices(values, k=draw.randrange(1, 4))}
            text = bytearray(json.dumps(draw.choice([call, [call, call], {"method": call["method"], "params": draw.choice(values)}])).encode())
            place = draw.randrange(len(text))
            return draw.choice([
                text, text[:place], text[:place] + draw.randbytes(3) + text[place:], text[:place] + text[place + 1:],
                b"[" * draw.randrange(2_000), b'{"a":' * 70, draw.randbytes(64), b"[" + b"1," * 101 + b"1]"])

        connection = http.client.HTTPConnection("127.0.0.1", node.port)
        for number in range(count):
            if number == count // 10:
                before = node.memory()
            sent = bytes(body())
            connection.request("POST", "/", sent, {"Authorization": f"Bearer {Network.token}"})
            response = connection.getresponse()
            answer = response.read()
            self.assertIn(response.status, [200, 204], sent)
            self.assertNotIn(b"-32603", answer, sent)
        connection.close()
        print(f"\n{count:,} bodies: {before:.1f} MiB after a tenth, {node.memory():.1f} MiB at the end")
        self.assertLess(node.memory() - before, 4)
        self.assertEqual(node.request("GET", "/readyz").status, 200)


class Slashing(unittest.TestCase):
    def test_l1_and_a_validator_answer_as_described(self):
        network = Network(self.addCleanup, "rollup")
        node, absent = network.nodes[1], network.nodes[0].call("node_getValidators")[3]["address"]
        slash = ["slash", *network.known, "--private-key"]
        network.nodes[3].stop()
        self.assertIn("only the slasher", witan(*slash, network.folder / "0.key", absent, code=2))
        done = witan(*slash, network.owner, absent, stranger := "0x" + "11" * 32)
        self.assertEqual([(entry["outcome"], entry["stakeAfter"]) for entry in done["validators"]], [("slashed and removed", "13500"), ("no stake", None)])
        again = witan(*slash, network.owner, absent)
        self.assertEqual((again["block"], again["validators"][0]["stakeAfter"]), (None, "13500"))
        self.assertEqual(node.call("rollup_getContracts")["validators"], 3)
        check_description(self, node, {
            "rollup_getStakes": [[absent, stranger]], "node_getTransaction": None, "node_query": ["0x"], "node_sendTransaction": None})
        validator = Server(self.addCleanup, "rollup", "validator", *network.known, "--key", network.folder / "0.key", "--listen", f"127.0.0.1:{free_port()}")
        wait_for(lambda: validator.call("node_getSlashable")["validators"])
        check_description(self, validator, {"rollup_getAccount": [absent], "rollup_sendTransactions": [["00" * 144]], "rollup_getTransaction": None})
        validator.stop()

        # Without a quorum, a transaction stays in the mempool.
        network.nodes[2].stop()
        words = network.owner.read_text().split()
        user = client.Client(network.genesis.read_bytes(), bytes.fromhex(words[words.index("seed") + 1]), [], "rollup")
        sent = node.call("node_sendTransaction", user.request(next(user.numbers), user.parameters.horizon, [b"0"])[2:].hex(), token=network.token)
        wait_for(lambda: node.firing() == {"no_quorum", "no_progress", "silent_member"})
        self.assertEqual([node.request("GET", path).status for path in ["/healthz", "/readyz"]], [200, 503])
        self.assertIn(sent, [each["digest"] for each in node.call("node_getMempool")["transactions"]])
        self.assertEqual(node.call("node_getTransaction", sent)["status"], "pending")

    def test_a_recording_answers_as_the_command_does(self):
        file = folder(self.addCleanup) / "run.sqlite"
        witan("rollup", "--validators", 16, "--offline-sequencers", 2, "--epochs", 4, "--events", file)
        answer = Server(self.addCleanup, "dashboard", file).call("node_getSlashable")
        self.assertEqual(answer, witan("events", "inactivity", file))
        self.assertGreaterEqual(len(answer["validators"]), 2)


class Simulations(unittest.TestCase):
    def test_methods_of_the_dashboard_match_their_description(self):
        server = Server(self.addCleanup, "dashboard")
        runs = [server.call("lab_startRun", model, settings, token=server.token) for model, settings in
                [("simulate", {"blocks": 3, "application": "store"}), ("rollup", {"validators": 8, "epochs": 2})]]
        wait_for(lambda: [run["state"] for run in server.call("lab_getRuns", token=server.token)] == ["done", "done"])
        check_description(self, server, {
            "lab_checkScenario": ["1s..2s crash 0"], "lab_startRun": ["scenario", {}, "blocks 1"], "lab_getRun": runs[:1],
            "lab_cancelRun": runs[:1], "lab_deleteRun": [runs[1] + 1], "lab_getEvents": runs[:1], "lab_getView": [runs[1], 1, 100],
            "lab_getSlashing": [runs[1], 0, {"streak": 2}], "lab_getSlashable": runs[1:]})
        for settings in [{"events": "/tmp/a.sqlite"}, {"scenario": "/etc/passwd"}, {"loss": "--events"}]:
            self.assertEqual(server.answer("lab_startRun", "simulate", settings, token=server.token)["error"]["code"], -32602)

    def test_a_simulation_ends_with_its_service(self):
        server = Server(lambda stop: None, "dashboard", TMPDIR=folder(self.addCleanup))
        self.assertEqual(server.request("GET", "/lab/events?run=1").status, 401)
        self.assertEqual(server.answer("lab_getRuns")["error"]["code"], -32001)
        server.call("lab_startRun", "rollup", {"epochs": 100_000})
        wait_for(lambda: server.call("lab_getRuns")[0]["progress"])
        child = subprocess.check_output(["pgrep", "--parent", str(server.process.pid)], text=True).strip()
        command = Path(f"/proc/{child}/cmdline")
        server.process.kill()
        server.process.wait()

        def has_ended():
            try:
                return not command.read_text()
            except (FileNotFoundError, ProcessLookupError):
                return True

        wait_for(has_ended, 10)


@unittest.skipUnless(os.environ.get("WITAN_SPEED"), "needs an optimised build and an idle machine")
class Speed(unittest.TestCase):
    def test_status_is_served_20_000_times_per_second(self):
        network = Network(self.addCleanup, "store")
        script = network.folder / "status.lua"
        script.write_text("""wrk.method = "POST"
            wrk.body = '{"jsonrpc": "2.0", "id": 1, "method": "node_getStatus"}'
            function done(summary, latency)
              print(summary.requests / summary.duration * 1e6, latency:percentile(99) / 1e3, summary.errors.status)
            end""")
        report = subprocess.check_output(["wrk", "-t1", "-c16", "-d5s", "-s", script, network.nodes[0].url], text=True)
        rate, latency, errors = map(float, report.splitlines()[-1].split())
        print(f"\n{rate:,.0f} calls per second, p99 {latency:.2f} ms")
        self.assertTrue(rate >= 20_000 and latency < 10 and errors == 0, report)
