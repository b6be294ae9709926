"""Nodes and dashboards as real processes, for the tests of the HTTP service. `.ci/checks/service` runs them."""
import contextlib
import http.client
import json
import os
import random
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path

WITAN = os.path.abspath(os.environ["WITAN"])
PORTS = iter(random.sample(range(10_000, 30_000), 20_000))
CLAIMS = sorted((Path(__file__).parents[3] / "Tests/Examples/Claims").glob("0*.smt2"))


def witan(*arguments, code=0, folder=None):
    """Runs a command, and returns its JSON."""
    done = subprocess.run([WITAN, *map(str, arguments), "--json"], cwd=folder, capture_output=True, text=True, timeout=120)
    assert done.returncode == code, done.stderr
    return json.loads(done.stdout.splitlines()[0]) if done.stdout else done.stderr


def wait_for(condition, seconds=60):
    deadline = time.monotonic() + seconds
    while True:
        try:
            if result := condition():
                return result
        except ConnectionError:
            pass
        assert time.monotonic() < deadline, "the condition was never met"
        time.sleep(0.05)


def free_port():
    """A new port below the range from which the system takes those of outgoing connections."""
    for port in PORTS:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) != 0:
                return port


class Server:
    """A process that serves HTTP. `cleanup` receives the function that ends it."""

    def __init__(self, cleanup, *arguments, program=WITAN, **variables):
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.process = subprocess.Popen(
            [program, *map(str, arguments), "--http", str(self.port)], env=os.environ | variables,
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        cleanup(self.stop)
        self.token = self.process.stdout.readline().split("token=")[1][:32] if arguments[0] == "dashboard" else None
        wait_for(lambda: self.request("GET", "/").status == 200)

    def stop(self):
        self.process.terminate()
        assert self.process.wait(20) == 0
        self.process.stdout.close()

    def request(self, method, path, body=None, **headers):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        with contextlib.closing(connection):
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            response.text = response.read().decode()
        return response

    def answer(self, method, *parameters, token=None):
        call = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        return json.loads(self.request("POST", "/", json.dumps(call), **headers).text)

    def call(self, method, *parameters, token=None):
        answer = self.answer(method, *parameters, token=token or self.token or Network.token)
        assert "error" not in answer, answer
        return answer["result"]

    def settled(self):
        """Waits for the empty block that certifies the last write, and returns its number."""
        return wait_for(lambda: (status := self.call("node_getStatus"))["stable"] == status["executed"] and status["stable"])

    def firing(self):
        return {alert["name"] for alert in self.call("node_getAlerts") if alert["firing"]} - {"low_disk_space"}

    def memory(self):
        """Resident memory in MiB."""
        return int(Path(f"/proc/{self.process.pid}/statm").read_text().split()[1]) / 256


def folder(cleanup):
    path = Path(tempfile.mkdtemp(prefix="witan-"))
    cleanup(shutil.rmtree, path)
    return path


class Network:
    """Nodes that are set up as an operator would. `options` has further options by replica."""

    token = "0123456789abcdef0123456789abcdef"

    def __init__(self, cleanup, application, name="test", replicas=4, options={}):
        self.folder = folder(cleanup)
        self.genesis, self.owner, self.token_file = (self.folder / file for file in ["genesis", "owner.key", "token"])
        self.token_file.touch(0o600)
        self.token_file.write_text(self.token + "\n")
        keys = [self.folder / f"{index}.key" for index in range(replicas)]
        for key in [*keys, self.owner]:
            witan("keygen", "--out", key)
        owner = [] if application == "store" else ["--owner", self.owner]
        owner += ["--validators", ",".join(map(str, keys))] if application == "rollup" else []
        witan("network", "create", "--keys", ",".join(map(str, keys)), "--name", name, "--application", application, *owner, "--out", self.genesis)
        addresses = [f"127.0.0.1:{free_port()}" for _ in keys]
        self.known = ["--genesis", self.genesis, "--peers", ",".join(f"{index}={address}" for index, address in enumerate(addresses))]
        for index in range(replicas):
            witan("node", "init", "--data", self.folder / f"r{index}")
        self.nodes = [
            Server(cleanup, "node", "run", *self.known, "--key", key, "--data", self.folder / f"r{index}", "--listen",
                   addresses[index], "--token-file", self.token_file, *options.get(index, []))
            for index, key in enumerate(keys)]
        wait_for(lambda: all(len(node.call("node_getStatus")["connected"]) == replicas - 1 for node in self.nodes))

    def client(self, *words):
        return witan("client", *self.known, *words)

    def prove(self, claim):
        return witan("ledger", *self.known, "--key", self.owner, "prove", shutil.copy(claim, self.folder), folder=self.folder)
