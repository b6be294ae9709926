#!/usr/bin/env python3
"""Times each kind of call to the example registry, and to etcd, over a wide area. Needs root.

Both have seven members, of which one is down. Links take 40 to 150 ms, and lose 1 % of their packets. Each organisation's programs call
its own member: Witan's door with one key, or etcd's JSON gateway. Prints JSON, which `witan-bench peers.wide` turns into tables.

usage: .ci/checks/nodes/wide_area.py REGISTRY [ROUNDS SECONDS]    the calls of each kind alone, and the length of the busy period
"""
import base64
import collections
import contextlib
import http.client
import itertools
import json
import random
import re
import shutil
import statistics
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from organisations import Internet, Organisation, isolate

if len(sys.argv) not in [2, 4] or not all(map(str.isdigit, sys.argv[2:])):
    sys.exit(__doc__)
isolate()
ROUNDS, SECONDS = map(int, sys.argv[2:] or [102, 100])
# The calls a second of each organisation in the busy network. An event is timed from the result of the call that has emitted it.
RATES = {"command": 5, "transaction": 0.3, "receipt": 0.2, "claim": 0.2, "row": 2, "range": 0.5, "event": 0.2}
TOKEN = "0123456789abcdef0123456789abcdef"

internet = Internet(Path(tempfile.mkdtemp(prefix="witan-")), sys.argv[1],
                    "witan node run $net --key key --data data --listen $address --http 8600 --door door", round_trip=0)
*members, absent = founders = [Organisation(internet) for _ in range(7)]
pairs = list(itertools.combinations(range(len(founders)), 2))
random.Random(1).shuffle(pairs)
delays = {frozenset(pair): 0.040 + 0.110 * index / (len(pairs) - 1) for index, pair in enumerate(pairs)}
internet.delay, internet.loss = lambda *sites: delays[frozenset(sites)], 0.01
serials = itertools.count()


class CallError(Exception):
    pass


class System:
    """The calls of the organisations. Each method that is named in RATES makes one call, from a thread in that member's network."""

    def __init__(self):
        self.arrivals = {member: {} for member in members}

    def post(self, path, body):
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=150)
        connection.request("POST", path, json.dumps(body), self.headers)
        return connection

    def call(self, path, body):
        with contextlib.closing(self.post(path, body)) as connection:
            answer = json.load(connection.getresponse())
        if "error" in answer:
            raise CallError(answer["error"])
        return answer

    def seconds_for(self, kind, member):
        name = f"n{next(serials)}"
        began = time.monotonic()
        getattr(self, kind)(name, f"home{member.number}")
        ended = time.monotonic()
        if kind != "event":
            return ended - began
        while name not in self.arrivals[member]:
            if time.monotonic() > ended + 120:
                raise CallError("an event never arrived")
            time.sleep(0.05)
        return max(0, self.arrivals[member][name] - ended)


class Witan(System):
    port, headers, kinds = 8600, {"Authorization": f"Bearer {TOKEN}"}, list(RATES)

    def start(self):
        keys = [re.search("[0-9a-f]{64}", member.run("witan keygen --out key"))[0] for member in founders]
        absent.run(f"witan network create --keys {','.join(keys)} --administrators {keys[0]} --out genesis")
        absent.send("genesis", members)
        for member in members:
            member.prelude = f"export net='--genesis genesis --peers {','.join(f'{other.number}={other.address}' for other in founders)}'"
            member.run(f"umask 077; mkdir door; witan keygen --out door/app.key; echo {TOKEN} >door/app.token\n"
                       "witan node init --data data; systemctl start witan")

    def rpc(self, method, **parameters):
        return self.call("/", {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters})["result"]

    def command(self, name, home):
        self.rpc("app_call", command={"claim": {"namespace": name}})

    def transaction(self, name, home):
        self.rpc("app_callAtomically", commands=[{"claim": {"namespace": name + part}} for part in "abc"])

    def receipt(self, name, home):
        assert self.rpc("app_call", command={"claim": {"namespace": name}}, receipt=True)["receipt"]

    def claim(self, name, home):
        # Each rule is new, so that no solver remembers its claim.
        self.rpc("app_call", command={"setPolicy": {"namespace": home, "rule": f"owners >= 1 || approvals >= {2 + int(name[1:])}"}})

    def row(self, name, home):
        assert self.rpc("app_read", table="namespaces", key=home)

    def range(self, name, home):
        assert self.rpc("app_list", table="namespaces", prefix="home", count=10)["rows"]

    def event(self, name, home):
        release = {"namespace": home, "version": name}
        self.rpc("app_callAtomically", commands=[{"propose": release | {"digest": "00" * 32}}, {"approve": release}])

    def events(self):
        cursor = "0@0"
        while True:
            with contextlib.suppress(CallError):
                batch = self.rpc("app_getEvents", after=cursor, wait=30)
                cursor = batch["cursor"]
                yield from (entry["event"]["published"]["version"] for entry in batch["events"])


def encoded(text):
    return base64.b64encode(text.encode()).decode()


class Etcd(System):
    port, headers, kinds = 2379, {}, [kind for kind in RATES if kind not in ["receipt", "claim"]]

    def start(self):
        urls = {member: "http://" + member.address.replace("7600", "2380") for member in founders}
        cluster = ",".join(f"e{member.number}={url}" for member, url in urls.items())
        for member in members:
            # Its documentation asks for a heartbeat of about a round trip, and an election timeout of at least ten.
            member.run(f"etcd --name e$number --initial-cluster {cluster} --listen-peer-urls {urls[member]} --initial-advertise-peer-urls {urls[member]}"
                       " --heartbeat-interval 200 --election-timeout 3000 </dev/null >etcd.log 2>&1 &")

    def command(self, name, home):
        self.call("/v3/kv/put", {"key": encoded(name), "value": encoded("1")})

    def transaction(self, name, home):
        self.call("/v3/kv/txn", {"success": [{"request_put": {"key": encoded(name + part), "value": encoded("1")}} for part in "abc"]})

    def row(self, name, home):
        assert self.call("/v3/kv/range", {"key": encoded(home)})["kvs"]

    def range(self, name, home):
        assert self.call("/v3/kv/range", {"key": encoded("home"), "range_end": encoded("homf"), "limit": 10})["kvs"]

    def event(self, name, home):
        self.command("v" + name, home)

    def events(self):
        watch = self.post("/v3/watch", {"create_request": {"key": encoded("v"), "range_end": encoded("w")}})
        watch.sock.settimeout(None)
        for line in watch.getresponse():
            yield from (base64.b64decode(event["kv"]["key"]).decode()[1:] for event in json.loads(line)["result"].get("events", []))


class Measurement:
    """The times of one system's calls under one load, by kind."""

    def __init__(self, system):
        self.system, self.seconds, self.failures = system, collections.defaultdict(list), collections.Counter()

    def begin_call(self, kind, member):
        def call():
            member.move_thread_here()
            try:
                self.seconds[kind].append(self.system.seconds_for(kind, member))
            except (CallError, OSError, AssertionError) as error:
                print(f"wide_area: {kind} at r{member.number}: {error!r}", file=sys.stderr)
                self.failures[kind] += 1

        thread = threading.Thread(target=call)
        thread.start()
        return thread

    def alone(self):
        """One call at a time, through each member in turn, because etcd's leader answers sooner than the others."""
        for kind in self.system.kinds:
            for member in itertools.islice(itertools.cycle(members), ROUNDS):
                self.begin_call(kind, member).join()
        return self

    def busy(self):
        """Calls begin at random times, whether or not earlier ones have ended. Both systems get the same ones."""
        draw, calls, due = random.Random(1), [], time.monotonic()
        end = due + SECONDS
        while (due := due + draw.expovariate(sum(RATES.values()) * len(members))) < end:
            [kind], member = draw.choices(list(RATES), RATES.values()), draw.choice(members)
            time.sleep(max(0, due - time.monotonic()))
            if kind in self.system.kinds:
                calls.append(self.begin_call(kind, member))
        for call in calls:
            call.join()
        return self

    def result(self):
        return {kind: {"seconds": self.seconds[kind], "failures": self.failures[kind]} for kind in self.system.kinds}


def serve(system, member, is_ready):
    """Waits for the member, creates its organisation's row, and then follows the events."""
    member.move_thread_here()
    home = f"home{member.number}"
    while True:
        with contextlib.suppress(CallError, OSError):
            system.command(home, home)
        with contextlib.suppress(CallError, OSError, AssertionError, KeyError):
            system.row(home, home)
            break
        time.sleep(0.5)
    is_ready.release()
    for name in system.events():
        system.arrivals[member][name] = time.monotonic()


systems, is_ready = {"witan": Witan(), "etcd": Etcd()}, threading.Semaphore(0)
for system in systems.values():
    system.start()
    for member in members:
        threading.Thread(target=serve, args=(system, member, is_ready), daemon=True).start()
if not all(is_ready.acquire(timeout=120) for _ in range(len(systems) * len(members))):
    sys.exit(f"wide_area: a network hasn't started; the logs are in {internet.folder}")
# Let the members notice which one is down.
time.sleep(10)

results = {"delay": statistics.mean(delay for pair, delay in delays.items() if absent.number not in pair), "rates": RATES}
# Lone calls leave the processors idle, so the systems make them side by side.
with ThreadPoolExecutor() as pool:
    results["alone"] = dict(zip(systems, pool.map(lambda system: Measurement(system).alone().result(), systems.values())))
results["busy"] = {name: Measurement(system).busy().result() for name, system in systems.items()}
print(json.dumps(results))
shutil.rmtree(internet.folder, ignore_errors=True)
