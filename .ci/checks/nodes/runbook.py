#!/usr/bin/env python3
"""Seven organisations follow the runbook, 250 ms apart, through the incidents that it is for. One tries to cheat, and one stays down.
The links lose 1 % of their packets, one member is behind a NAT, and firewalls let each client reach only its own node.
After each step, the network must be healthy and have all earlier writes. Needs root.

usage: .ci/checks/nodes/runbook.py WITAN store|ledger [STEP…]
       .ci/checks/nodes/runbook.py REGISTRY registry [STEP…]     with the example's own program in the place of witan
"""
import contextlib
import json
import re
import shutil
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.dont_write_bytecode = True
from organisations import TOP, Internet, Organisation, isolate

if len(sys.argv) < 3 or sys.argv[2] not in ["store", "ledger", "registry"]:
    sys.exit(__doc__)
isolate()
program, application, *chosen = sys.argv[1:]

PAGE = (TOP / "Sources/Documentation/Operate/Runbook.md").read_text()
BLOCKS = {section.split("\n")[0]: re.findall(r"^```sh\n(.*?)^```", section, re.S | re.M) for section in PAGE.split("\n## ")}
STATUS = "witan client $net status"
SHOW = "witan network $net show"
METRICS = "curl --silent http://127.0.0.1:8600/metrics | grep '^witan_alert'"

internet = Internet(Path(tempfile.mkdtemp(prefix="witan-")), program, re.search("ExecStart=/usr/local/bin/(.*)", (TOP / ".ci/deploy/witan.service").read_text())[1], round_trip=0.25)
r0, r1, r2, hostile, r4, r5, absent, newcomer = (Organisation(internet) for _ in range(8))
internet.loss, internet.blocks_clients, internet.behind_nat = 0.01, True, {r5.number}
honest = [r0, r1, r2, r4, r5]
members = [*honest, hostile]
founders = [r0, r1, r2, hostile, r4, r5, absent]
followed, writes = set(), 0


def page(section, index=0):
    followed.add((section, index))
    return BLOCKS[section][index]


def each(organisations, script, **variables):
    with ThreadPoolExecutor(len(organisations)) as pool:
        return list(pool.map(lambda organisation: organisation.run(script, **variables), organisations))


def digests(text):
    return re.findall(r"\b[0-9a-f]{64}\b", text)


def alert(name):
    return f'name="{name}".* 1'


@contextlib.contextmanager
def within(seconds, name):
    start = time.monotonic()
    yield
    taken = time.monotonic() - start
    print(f"       {name} took {taken:.1f} s")
    assert taken < seconds, f"{name} must take less than {seconds} s"


def write_command(name):
    """A write by the holder of owner.key."""
    return {
        "store": f"witan client $net --key owner.key submit {name} yes",
        "ledger": "witan ledger $net --key owner.key transfer admin.key 1",
        "registry": f"witan client $net --key owner.key call '{json.dumps({'claim': {'namespace': name}})}'",
    }[application]


def write():
    global writes
    writes += 1
    r0.run(write_command(f"written-{writes}"))


def check():
    r0.run("healthy")
    if application == "ledger":
        found = json.loads(r0.run("witan ledger $net balance admin.key --json"))["balance"] // 1_000_000
    else:
        found = r0.run(f"witan client $net list {'namespaces --prefix' * (application == 'registry')} written").count("written")
    assert found == writes, f"{found} of {writes} writes are left"
    write()


def set_up(organisations, script):
    each(organisations, script, peers=",".join(f"{member.number}={member.address}" for member in honest))
    for organisation in organisations:
        organisation.prelude = page("Look first")


# Procedures

def founding():
    members = founders
    for member, output in zip(members, each(members, page("Found a network", 0))):
        member.key, member.admin = digests(output)
    r0.is_refused(f"ls {r1.folder}", "Permission denied")
    owner = digests(r0.run("witan keygen --out owner.key"))[0]
    options = {"store": "", "ledger": f"--application ledger --owner {owner}", "registry": f"--owner {owner}"}[application]

    def offer(administrators, further=""):
        hostile.run("rm --force genesis\n" + page("Found a network", 1), node_keys=",".join(member.key for member in members),
                    admin_keys=",".join(member.admin for member in administrators), options=f"{options} {further}")
        hostile.send("genesis", members)
        return each(members, page("Found a network", 2))

    rigged = offer([hostile], "--set storage-quota=1MiB")[0]
    assert "1 of the administrators alone" in rigged and re.search("storage-quota +1MiB, by default", rigged), rigged
    assert len(set(offer(members))) == 1

    set_up(members, re.sub(".*node init.*", "", page("Found a network", 3)))
    r0.wait_for(STATUS, "no quorum")
    r0.is_refused("witan node backup data backup", "no certified state|no journal")
    each(members, page("A new network doesn't start"))
    if application == "store":
        r0.run("healthy; witan client $net load --keys 10000 --fill --bundle 256")


def broken_program():
    """The network still tolerates a failure without this member, which never returns."""
    absent.run("healthy; echo 'unknown setting' >>config; systemctl restart witan")
    r0.run(f"{STATUS} --tolerates 1")
    r0.is_refused(f"{STATUS} --member 6 --tolerates 1", "r6 is missing")
    absent.is_refused('export net; export -f healthy; timeout 10 bash -c healthy', "can't reach r6")
    r0.wait_for(METRICS, alert("silent_member"))
    r0.wait_for("curl --silent http://127.0.0.1:8600/metrics", 'witan_member_silent{member="r6"} 1')


def routine():
    for member in members:
        member.run(page("Install another program"))
    r1.run(page("Back up"))
    r1.send("backup", [r0], to="their-backup")
    r0.run(page("States have split"))
    r1.is_refused("witan node run --config config --data backup --listen 127.0.0.1:0 --http 8601", "it is a backup")
    r0.is_refused("witan node doctor --config config --replica 1", r"journal +problem")
    r0.is_refused("witan node doctor --config config --key admin.key", r"key +problem")


def approvals():
    assert "needs further approvals" in r0.run(page("Change the network", 0))
    words = re.search(r"to approve it +\w+ network (set storage.*)", r1.run(page("Change the network", 1)))[1]
    each([r1, r4], f"witan network $net --key admin.key {words}")
    section = "Keep the administrator's key offline"
    r2.run(page(section, 0))
    internet.is_cut = lambda *sites: r2.number in sites
    assert "set storage-quota=10GiB" in r2.run(page(section, 1))
    internet.is_cut = lambda *sites: False
    assert "adopted" in r2.run(page(section, 2))
    assert re.search("storage-quota +10GiB\n", r0.run(f"{SHOW} --wait"))


def new_key():
    section = "A key is lost or stolen"
    r1.key = digests(r1.run(page(section, 0)))[0]
    each(honest[:4], page(section, 1), member=1, new_key=r1.key)
    with within(30, "a change of key"):
        r0.run(page(section, 2))
        r1.run(page(section, 3))


def lost_disk():
    r2.run("systemctl stop witan; rm --recursive data; witan node init --data again")
    r2.is_refused("witan node run --config config --data again", "has run in this network")
    with within(150, "a rejoining"):
        r2.run(page("A disk is lost"))


def missing_files():
    each([r0, r1], "systemctl stop witan; mv data unmounted")
    each([r0, r1], "systemctl start witan")
    r2.wait_for(STATUS, "no quorum")
    each([r0, r1], "systemctl stop witan; rm --recursive data; mv unmounted data; systemctl start witan")
    check()
    each([r0, r1], "systemctl stop witan; rm --recursive data/state; systemctl start witan")


def lost_pages():
    """The disks of all members fail, in a way that leaves no intact copy of the state."""
    section = "No member has a page"
    each(members, "systemctl stop witan")
    each(members, "rm --recursive --force backup\n" + page("Back up"))
    each(members, 'for file in data/state/*; do tr "\\1" "\\2" <$file >changed; mv changed $file; done')
    r0.is_refused("witan node doctor --config config", "state +problem.*data/state/")
    r0.is_refused("witan node backup data second-backup", "can't be read")
    each(members, "systemctl start witan")
    r0.wait_for(STATUS, "r0 reports that the state is damaged, and no other node sends")
    r0.run(page(section))


def partitions():
    internet.is_cut = lambda *sites: hostile.number in sites
    r0.wait_for(METRICS, alert("no_tolerance"))
    write()
    # An outsider still reaches all members, but none of them reaches another.
    internet.is_cut = lambda *sites: newcomer.number not in sites
    internet.blocks_clients = False
    r0.send("genesis", [newcomer])
    peers = ",".join(f"{member.number}={member.address}" for member in members)
    newcomer.wait_for(f"witan client --genesis genesis --peers {peers} status", "(?s)no quorum.*cut off")
    r0.wait_for(METRICS, alert("no_quorum"))
    internet.is_cut, internet.blocks_clients = lambda *sites: False, True


def door():
    """The member behind the NAT is killed, and loses its connections, while programs call through its door."""
    if application != "store":
        return
    shutil.copy(Path(__file__).parent / "door_calls.py", internet.programs)
    r5.run("mkdir door; witan keygen --out door/app.key; (umask 077; openssl rand -hex 32 >door/app.token)\n"
           "echo 'door door' >>config; systemctl restart witan")
    with ThreadPoolExecutor() as pool:
        calls = pool.submit(r5.run, "door_calls.py $(cat door/app.token)")
        for _ in range(3):
            time.sleep(8)
            internet.forget(r5.number)
            time.sleep(8)
            r5.run("kill -9 $(cat pid); systemctl restart witan")
        time.sleep(8)
        r5.run("touch enough")
        counts = json.loads(calls.result())
    print(f"       {counts}")
    assert all(counts.get(outcome) for outcome in ["executed", "unknown", "broken", "hung up"]), counts


def moves():
    """In the end, no address in any configuration is right."""
    for member in honest:
        member.run("systemctl stop witan")
        member.move_to(2)
        member.run('sed --in-place "s/^advertise.*/advertise $address/" config; systemctl start witan')
        each(members, 'echo "$peers" >peers', peers=",".join(f"{other.number}={other.address}" for other in honest))
        member.run("healthy")
    each(members, "systemctl stop witan")
    each(members, "systemctl start witan")


def new_member():
    key = digests(newcomer.run(page("Found a network", 0)))[0]
    r0.send("genesis", [newcomer])
    set_up([newcomer], page("Found a network", 3))
    newcomer.run(page("Add a follower", 1))
    newcomer.wait_for(METRICS, alert("no_feed"))
    each(honest[:4], page("Add a follower", 0), member=7, new_key=key)
    newcomer.wait_for("witan node backup data backup", "^backup")
    for member in honest[:4]:
        member.run(page("Replace a member"), member=7, new_key=key, old_member=3)
    r0.run(f"{SHOW} --wait")
    hostile.run("systemctl stop witan")
    stake = page("A ledger's members")
    if application == "ledger":
        r0.run(f"witan ledger $net --key owner.key transfer {key} 10000")
        newcomer.run(stake)
    r0.wait_for("witan node doctor --config config", "r7 +fine")


def recover(survivors):
    """The others have only their last backups, if any."""
    section = "The quorum is lost"
    each(members, "rm --recursive --force sources")
    each(survivors, page(section, 0))
    for member in members:
        if member not in survivors:
            member.run("systemctl stop witan; mkdir sources; [[ ! -e backup ]] || mv backup sources/r$number")
    for member in members:
        if (member.folder / f"sources/r{member.number}").exists():
            member.send(f"sources/r{member.number}", members)
    # An operator's shell continues after an error. Without a successor, the data must stay in place.
    r0.is_refused(page(section, 2), "genesis.next")
    successors = {re.search("successor +(.*)", output)[1] for output in each(members, page(section, 1))}
    assert len(successors) == 1, successors
    each(members, page(section, 2))


def lost_quorum():
    if application == "ledger":
        r0.run("echo '(assert false)' >claim; witan ledger $net --key owner.key prove claim; mv block-*.receipt receipt")
    else:
        r0.run(write_command("receipted") + " --receipt receipt")
    each([r1, r2], "systemctl stop witan; rm --recursive data")
    each([r1, r2], "systemctl start witan")
    r0.wait_for(STATUS, "no quorum")
    r0.run("cp genesis genesis.first")
    recover([r0, hostile])
    r0.is_refused("witan client --genesis genesis verify receipt", "earlier network")
    r0.run("witan client --genesis genesis.first verify receipt")


def older_copies():
    """All nodes return to older copies, and only backups have the last write."""
    each(members, "systemctl stop witan; cp --archive data copy; systemctl start witan")
    check()
    each([r0, r1], "rm --recursive --force backup\n" + page("Back up"))
    each(members, "systemctl stop witan; rm --recursive data; mv copy data")
    each(members, "systemctl start witan")
    r0.wait_for(STATUS, "no quorum")
    recover([r2, hostile])


# Tricks

def blind_approval():
    seizure = f"replace all administrators by {hostile.admin}; 1 of them can then make any change without the members"
    hostile.run("witan network $net --key admin.key administrators admin.key")
    assert seizure in r0.run(SHOW)
    r0.is_refused(f"witan network $net --key admin.key approve {hostile.admin}", "approve")
    hostile.run("witan network $net administrators admin.key --prepare larger-quota")
    hostile.send("larger-quota", [r0])
    r0.is_refused("echo no | witan network sign larger-quota --genesis genesis --key admin.key --out signed", seizure)
    assert not (r0.folder / "signed").exists()


def silly_parameters():
    for setting in ["window=1", "block-byte-limit=1", "request-byte-limit=1", "session-limit=0"]:
        hostile.is_refused(f"witan network $net --key admin.key set {setting}", setting.split("=")[0])


def wrong_clocks():
    r0.run("witan network $net --key admin.key --trust-days 999 permit owner.key", **r0.wrong_clock(365 * 86_400))
    r0.run("witan network $net --key admin.key permit admin.key")
    hostile.run("systemctl restart witan", **hostile.wrong_clock(-3_600))
    r0.wait_for(STATUS, "(?s)tolerates 0 .*the clock of r3 is .* behind")
    r0.wait_for(METRICS, alert("wrong_clock"))
    r0.is_refused("witan node doctor --config config", "r3 +problem +the clock")
    hostile.run("systemctl restart witan")


def forged_successor():
    """The hostile operator runs a successor alone, changes it, and makes a successor of that for all others."""
    each(members, "systemctl stop witan")
    hostile.run(f"""
        witan node recover --genesis genesis data --keys key --out alone --data alone.data
        own=$(witan network show --genesis alone | sed --quiet 's/^member r\\([0-9]*\\).*/\\1/p')
        witan node run --genesis alone --data alone.data --key key --listen 127.0.0.1:7700 &
        net="--genesis alone --peers $own=127.0.0.1:7700"
        cp key owner.key
        {write_command('forged') if application != 'ledger' else ''}
        witan network $net --key key administrators admin.key
        kill $! && wait
        witan node recover --genesis alone alone.data --out forged --data forged.data --keys {','.join(member.key for member in founders)}""")
    hostile.send("forged", honest)
    hostile.send("forged.data", [r2])
    assert "1 of the administrators alone" in r0.run("witan network show --genesis forged")
    r0.is_refused("witan node run --config config --genesis forged", "(?s)doesn't follow from this folder.*administrators")
    r1.is_refused("witan node init --data empty; witan node run --config config --genesis forged --data empty", "yourself")
    r2.is_refused("witan node inspect data forged.data", "states differ")
    r2.is_refused("witan node recover --genesis genesis data forged.data", "forged.data")
    each(members, "systemctl start witan")


STEPS = [routine, approvals, blind_approval, silly_parameters, wrong_clocks, partitions, door, new_key, lost_disk, missing_files, lost_pages,
         forged_successor, lost_quorum, older_copies, moves, new_member]
if unknown := set(chosen) - {step.__name__ for step in STEPS}:
    sys.exit(f"runbook: {', '.join(unknown)} isn't one of the steps {', '.join(step.__name__ for step in STEPS)}")
print(f"runbook: the logs and a transcript are in {internet.folder}")
for step in [founding, broken_program, *(step for step in STEPS if step.__name__ in chosen or not chosen)]:
    start = time.monotonic()
    step()
    check()
    print(f"{time.monotonic() - start:4.0f} s {step.__name__}")
unused = {(section, index) for section, blocks in BLOCKS.items() for index in range(len(blocks))} - followed
assert chosen or not unused, f"these commands of the page never ran: {unused}"
assert not any("proven to be faulty" in log.read_text() for log in internet.folder.glob("*/log"))
each([*members, newcomer], "systemctl stop witan")
shutil.rmtree(internet.folder)
