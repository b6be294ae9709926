#!/usr/bin/env python3
"""Measures how four ledger nodes handle claims. Exits with 1 if a goal is missed.

usage: claims.py WITAN LIBRARY,LIBRARY [PART…]

Each LIBRARY is the libz3.so of a version other than the installed one. The parts are stall, strangers, rate, mixed and
registry; each has a new network. SCALE=0.1 shrinks the sizes, and PORT is the first of eight ports. Needs libsodium, and
an idle machine, because solvers run with a low priority.
"""
import contextlib, ctypes, ctypes.util, itertools, json, os, re, select, socket, ssl, statistics, struct, subprocess
import sys, tempfile, threading, time, urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[3] / "Tests/Examples/PythonClient"))
import client
from client import Reader, Record, cbor, listed, require, sha256, text

SCALE, PORT = float(os.environ.get("SCALE", 1)), int(os.environ.get("PORT", 21000))
NODES, QUORUM, TOKEN, PATIENCE = range(4), 3, 10**6, 120
PEERS = ",".join(f"{node}=127.0.0.1:{PORT + node}" for node in NODES)
AS_OWNER = "--genesis", "genesis", "--peers", PEERS, "--key", "owner.key"
sodium, salts, missed = ctypes.CDLL(ctypes.util.find_library("sodium") or "libsodium.so"), itertools.count(1000), []


def sign(seed, message):
    public, secret, signature = (ctypes.create_string_buffer(size) for size in (32, 64, 64))
    sodium.crypto_sign_seed_keypair(public, secret, seed)
    sodium.crypto_sign_detached(signature, None, message, ctypes.c_ulonglong(len(message)), secret)
    return public.raw, signature.raw

def seed_in(file):
    words = Path(file).read_text().split()
    return bytes.fromhex(words[words.index("seed") + 1])

def scaled(count):
    return max(1, round(count * SCALE))

def goal(is_met, description):
    print("  ok    " if is_met else "  MISSED", description, flush=True)
    missed.extend([] if is_met else [description])

def wait_for(subject, attempt):
    deadline = time.monotonic() + PATIENCE
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            if result := attempt():
                return result
        time.sleep(0.2)
    raise TimeoutError(f"waited in vain for {subject}")

def together(action, items):
    with ThreadPoolExecutor(len(items)) as pool:
        return list(pool.map(action, items))

@contextlib.contextmanager
def repeating(action):
    """Repeats an action in the background, with pauses of 0.2 s. Yields the growing list of its durations."""
    def repeat():
        while not durations or not stop.wait(0.2):
            start = time.monotonic()
            action()
            durations.append(time.monotonic() - start)
    durations, stop = [], threading.Event()
    job = ThreadPoolExecutor(1).submit(repeat)
    try:
        yield durations
    finally:
        stop.set()
        job.result()

def slow(squarings=13):
    """A new true claim. Squaring is one step for Z3, however large the number."""
    return f"(assert (let ((a {next(salts)}{'7' * 36})) {'(let ((a (* a a))) ' * squarings}(< a 0){')' * (squarings + 2)}"

def typical(bits=16):
    return (f"(declare-const left (_ BitVec {bits})) (declare-const right (_ BitVec {bits}))"
            f"(assert (bvugt left (_ bv{next(salts)} {bits})))"
            "(assert (distinct (bvadd left right) (bvadd (bvand left right) (bvor left right))))")

def saved(script):
    Path(name := f"{next(salts)}.smt2").write_text(script)
    return name

def witan(*arguments, check=True):
    result = subprocess.run([WITAN, *arguments], capture_output=True, text=True)
    require(not (check and result.returncode), f"witan {arguments[0]} failed: {result.stderr or result.stdout}")
    return result

def fetch(node, path, body=None):
    request = urllib.request.Request(f"http://127.0.0.1:{PORT + 4 + node}{path}", body, {"Content-Type": "application/json"})
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
        return answer.read().decode()

def rpc(node, method, **parameters):
    body = json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}).encode()
    return json.loads(fetch(node, "/", body))["result"]

def suspicions():
    """The leaders that each node has suspected. The view can't show that, because it also changes when a turn ends."""
    return [int(re.search(r'witan_rounds_total{result="failure"} (\d+)', fetch(node, "/metrics"))[1]) for node in NODES]


class User(client.Client):
    """Keeps its connections and trusts the replies, to leave the processors to the nodes."""

    def __init__(self, seed, address="127.0.0.1"):
        super().__init__(Path("genesis").read_bytes(), seed, [], "ledger")
        self.address = address
        self.links, self.nonces, self.tls = {}, itertools.count(), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.tls.check_hostname, self.tls.verify_mode = False, ssl.CERT_NONE
        self.tls.set_alpn_protocols(["witan/1 client " + self.network.hex()])

    def exchange(self, frame, nodes):
        """Sends a frame, and yields the frames that arrive until the nodes are silent for two seconds."""
        for node in nodes:
            with contextlib.suppress(OSError):
                link = self.links.pop(node, None) or self.tls.wrap_socket(socket.create_connection(("127.0.0.1", PORT + node), 5, (self.address, 0)))
                link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                link.sendall(text(frame))
                self.links[node] = link
        while ready := [link for link in self.links.values() if link.pending()] or select.select(self.links.values(), [], [], 2)[0]:
            node, data = next(node for node in self.links if self.links[node] is ready[0]), b""
            try:
                while missing := (4 if len(data) < 4 else 4 + Reader(data).number(4)) - len(data):
                    require(more := ready[0].recv(missing), "closed")
                    data += more
                yield node, data[4:]
            except (OSError, ValueError):
                self.links.pop(node).close()

    def signed(self, operations):
        return self.request(next(self.numbers), self.parameters.horizon, operations)

    def send(self, request, nodes=NODES):
        """Repeats a request until it is executed. Returns the code of the ledger's refusal, or 0."""
        def attempt():
            for node, frame in self.exchange(request, nodes):
                if frame[125:165] == request[2:42] and frame[197] == 0:
                    results[node] = Reader(frame[198:]).text()
                    if len(results) >= min(QUORUM, len(nodes)):
                        return results[node]
                elif frame[125:165] == request[2:42] and frame[197] == client.DECLINED:
                    body = Reader(frame[198:])
                    reason, verb = body.text().decode(), "refuted" if body.bytes(1)[0] else "declined"
                    decliners.update([node] if reason else [])
                    require(len(decliners) < min(QUORUM, len(nodes)), f"node {node} {verb} a request: {reason}")
        results, decliners = {}, set()
        result = wait_for("the execution of a request", attempt)
        return result[0] and result[-1]

    def run(self, *operations):
        refusal = self.send(self.signed(operations))
        require(not refusal, f"the ledger refused a request with code {refusal}")

    def transfer(self, receiver=None, units=1):
        self.run(cbor({"transfer": {"to": receiver or self.key, "amount": struct.pack("<Q", units), "nonce": next(self.nonces)}}))

    def claim(self, script, budget=400_000):
        claim = text(b"claim") + text(script.encode()) + struct.pack("<BI", 0, budget) + text(b"")
        signature = sign(self.seed, text(b"witan/1C") + self.network + self.key + claim)[1]
        prove = cbor({"prove": {"_0": claim + self.key + signature + listed([])}})
        deposit = {"commitment": sha256(b"witan/1D", self.key, prove), "amount": struct.pack("<Q", 5 * (500_000 + budget + len(script)))}
        return Record(prove=prove, deposit=cbor({"deposit": deposit}), digest=sha256(claim))

    def prepare(self, scripts, size, budget=400_000):
        """Pays the deposits, and returns signed requests with this many claims each."""
        claims = [self.claim(script, budget) for script in scripts]
        self.run(*(claim.deposit for claim in claims))
        return [self.signed([claim.prove for claim in claims[start:start + size]]) for start in range(0, len(claims), size)]


class Network:
    """Four nodes in the working folder."""

    def __init__(self, cleanup):
        self.nodes, self.cleanup = {}, cleanup
        for name in ["owner", *NODES]:
            witan("keygen", "--out", f"{name}.key")
        witan("network", "create", "--keys", ",".join(f"{node}.key" for node in NODES), "--application", "ledger",
              "--owner", "owner.key", "--administrators", "owner.key", "--out", "genesis")
        for node in NODES:
            witan("node", "init", "--data", f"data{node}")
            self.start(node)
        self.owner = User(seed_in("owner.key"))

    def start(self, node, *options):
        if node in self.nodes:
            self.nodes[node].terminate()
            self.nodes[node].wait()
        self.nodes[node] = self.cleanup.enter_context(subprocess.Popen(
            [WITAN, "node", "run", "--genesis", "genesis", "--key", f"{node}.key", "--data", f"data{node}", "--peers", PEERS,
             "--listen", f"127.0.0.1:{PORT + node}", "--http", str(PORT + 4 + node), "--log", "error", *options]))
        self.cleanup.callback(self.nodes[node].kill)
        wait_for(f"node {node}", lambda: rpc(node, "ledger_getRewards"))

    def user(self, address="127.0.0.1"):
        user = User(os.urandom(32), address)
        self.owner.transfer(user.key, 2_000 * TOKEN)
        return user


def stall(network):
    """Transfers don't wait for solvers that are busy with slow claims."""
    honest, attackers = network.user(), [network.user() for _ in NODES]
    requests = [user.prepare([slow() for _ in range(scaled(10))], scaled(10), 1_000)[0] for user in attackers]
    solving = json.loads(witan("prove-claims", "--json", saved(slow())).stdout)["wallMillis"] / 1e3
    honest.transfer()
    suspected = suspicions()
    with repeating(honest.transfer) as waits:
        together(lambda node: attackers[node].send(requests[node], [node]), NODES)
    print(f"  {len(waits)} transfers, with a median wait of {statistics.median(waits):.3f} s")
    # Any busy processes cause short delays. A transfer that waited for a solver would take longer.
    goal(max(waits) <= solving / 3, f"the longest wait is {max(waits):.3f} s, and one slow claim takes {solving:.3f} s")
    goal(suspicions() == suspected, "no leader is suspected")

def strangers(network):
    """Beside eight addresses that keep sending endless claims, light claims end soon, and a slow one ends too."""
    def attack(user, requests):
        for request in requests:
            if is_over.wait(4):
                return
            list(user.exchange(request, NODES))
    light, patient, is_over = network.user(), network.user("127.0.0.2"), threading.Event()
    attackers = [network.user(f"127.0.1.{number + 1}") for number in range(8)]
    endless = [user.prepare([slow(40) for _ in range(30)], 1, 1_000) for user in attackers]
    requests = iter(light.prepare([typical(4) for _ in range(400)], 1, 10_000))
    steps = json.loads(witan("prove-claims", "--json", saved(script := typical(512)), "--budget", "10000000").stdout)["resources"]
    [demanding] = patient.prepare([script], 1, steps * 21 // 20)
    light.send(next(requests))
    with ThreadPoolExecutor(len(attackers)) as pool:
        pool.map(attack, attackers, endless)
        try:
            time.sleep(4)
            with repeating(lambda: light.send(next(requests))) as waits:
                time.sleep(16)
                start = time.monotonic()
                goal(not patient.send(demanding), f"a claim that needs 95% of its budget is proved after {time.monotonic() - start:.1f} s")
        finally:
            is_over.set()
    # The promise is for a node with two processors of its own.
    limit = 2 * max(1, 2 * len(NODES) / os.cpu_count())
    print(f"  {len(waits)} light claims, with a median wait of {statistics.median(waits):.3f} s")
    goal(max(waits) <= limit, f"the longest wait is {max(waits):.3f} s, of {limit:.0f} s that this machine's {os.cpu_count()} processors allow")

def rate(network):
    """The nodes keep their solvers busy. Small claims are only measured, because a node's other work for a claim weighs more there."""
    def turn(bits, count):
        """The seconds per claim of the solver alone, for all nodes, and of the network."""
        scripts = {user: [typical(bits) for _ in range(scaled(count))] for user in users}
        requests = {user: user.prepare(own, 5) for user, own in scripts.items()}
        files = [saved(script) for own in scripts.values() for script in own]
        # One node may still be checking what the quorum has decided.
        time.sleep(2 * SCALE)
        start = time.monotonic()
        witan("prove-claims", *files)
        alone, start = (time.monotonic() - start) * len(NODES), time.monotonic()
        require(not any(together(lambda user: any(map(user.send, requests[user])), users)), "a claim was refused")
        return alone / len(files), (time.monotonic() - start) / len(files)
    users = [network.user() for _ in range(max(8, os.cpu_count()))]
    # This starts the workers.
    together(lambda user: user.send(user.prepare([typical()], 1)[0]), users)
    for bits, count in (16, 60), (32, 30):
        allowed, decided = (1 / statistics.mean(times) for times in zip(*(turn(bits, count) for _ in range(3))))
        print(f"  claims of {1e3 * os.cpu_count() / len(NODES) / allowed:.0f} ms, five in a request: "
              f"{decided:.1f} claims/s are {decided / allowed:.0%} of the solver's {allowed:.1f}")
    goal(decided >= 0.8 * allowed, "the larger claims reach 80% of the solver's rate")

def stakes():
    return [float(validator["stake"]) for validator in rpc(0, "ledger_getRewards")["validators"]]

def mixed(network):
    """Three versions of Z3 check claims whose budgets are enough for all, some or none of them."""
    def ruling(file, library, budget):
        done = subprocess.run([WITAN, "prove-claims", "--json", "--budget", str(budget), file], env={"LD_PRELOAD": library}, capture_output=True)
        return json.loads(done.stdout)
    def attempt(case):
        user, script, budget, provers = case
        user.run((claim := user.claim(script, budget)).deposit)
        start = time.monotonic()
        try:
            user.send(user.signed([claim.prove]))
        except ValueError as error:
            print(f"  {provers} provers, after {time.monotonic() - start:.1f} s: {error}")
            # A node that has proved the claim waits two time limits for the others, whose solvers may be busy.
            patience = 20 + (2 * 21 if provers else 0)
            return provers < QUORUM and "declined a request" in str(error) and time.monotonic() - start < patience
        return provers >= QUORUM and wait_for("a settlement", lambda: (rpc(0, "ledger_getClaim", digest="0x" + claim.digest.hex()) or {}).get("settlement"))
    libraries, before, cases = [*SOLVERS, "", ""], stakes(), []
    for node, library in enumerate(SOLVERS):
        network.start(node, "--solver", library)
    for bits in 11, 12, 14, 16:
        file = saved(script := typical(bits))
        steps = sorted({ruling(file, library, 10**6)["resources"] for library in set(libraries)})
        for budget in [steps[0] // 2, *(count + 2 for count in steps)]:
            provers = sum(ruling(file, library, budget)["verdict"] == "proved" for library in libraries)
            cases.append((network.user(), script, budget, provers))
    suspected = suspicions()
    answers, counts = together(attempt, cases), sorted(case[3] for case in cases)
    goal(all(answers) and {0, 3, 4} < set(counts), f"each claim is settled or declined; the numbers of nodes that prove them are {counts}")
    goal(suspicions() == suspected, "no leader is suspected")
    time.sleep(20)
    roots = {rpc(node, "ledger_getValue", key="0x06")["proof"]["root"] for node in NODES}
    goal(stakes() == before and len(roots) == 1, "no stake is lost, and the states agree")

def registry(network):
    def balance():
        time.sleep(0.5)
        return float(rpc(0, "ledger_getAccount", address="0x" + network.owner.key.hex())["balance"])
    def prove(file):
        before, result = balance(), witan("ledger", "prove", file, *AS_OWNER, check=False)
        return result, before - balance()
    # A proof needs all of this claim, so it is sent whole, and its receipt doesn't depend on its names.
    file = saved(script := f"(declare-const left Int) (assert (< left {next(salts)} left))")
    (first, cost), (second, again) = prove(file), prove(file)
    goal(first.returncode == second.returncode == again == 0 < cost, f"a claim costs {cost:.3f} tokens, and {again:.3f} if repeated")
    budget = "(set-info :witan-budget {})".format
    for name, unfit, reason in [
            ("is too large", "(assert false)".ljust(1 << 18), "request-byte-limit"), ("is too slow", budget(1_000) + slow(15), ""),
            ("exceeds its budget", budget(100) + typical(), ""), ("has too high a budget", budget(10**9) + typical(), "claim-budget")]:
        result, cost = prove(saved(unfit))
        goal(result.returncode == 1 and reason in result.stdout and cost == 0, f"a claim that {name} costs {cost:.3f}")
    for name, statement, status in [("accepts the claim", script, 0), ("accepts other names", script.replace("left", "first"), 0),
                                    ("refuses another statement", typical(), 1)]:
        result = witan("client", "--genesis", "genesis", "verify", first.stdout.split()[-1], saved(statement), check=False)
        goal(result.returncode == status, f"verify {name}")


if __name__ == "__main__":
    parts = {part.__name__: part for part in (stall, strangers, rate, mixed, registry)}
    if len(sys.argv) < 3 or sys.argv[2].count(",") != 1 or not set(sys.argv[3:]) <= set(parts) or sodium.sodium_init() < 0:
        sys.exit(__doc__)
    WITAN, SOLVERS, client.sign = os.path.abspath(sys.argv[1]), list(map(os.path.abspath, sys.argv[2].split(","))), sign
    for name in sys.argv[3:] or parts:
        print(name, flush=True)
        with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder), contextlib.ExitStack() as cleanup:
            try:
                parts[name](Network(cleanup))
            except (OSError, ValueError) as error:
                goal(False, str(error))
    sys.exit(bool(missed))
