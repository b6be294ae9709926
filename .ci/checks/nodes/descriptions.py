"""Validates the OpenRPC documents of real nodes, and calls the registry with types that are generated from its document.

usage: WITAN=PROGRAM descriptions.py REGISTRY     `.ci/nightly openrpc` installs the libraries, and runs this
"""
import contextlib
import json
import re
import shlex
import subprocess
import sys
import types
from pathlib import Path

import jsonschema
import openrpc
import pydantic
from processes import WITAN, Network, Server, folder, free_port, wait_for

GUIDE = (Path(__file__).parents[3] / "Sources/Documentation/Build/Door.md").read_text()


def start(cleanup, program, *options):
    """A network of one node, with a door."""
    place = folder(cleanup)

    def run(line):
        subprocess.run([program, *line.split()], cwd=place, check=True, stdout=subprocess.DEVNULL)

    (place / "door").mkdir()
    (place / "door/app.token").touch(0o600)
    (place / "door/app.token").write_text(Network.token)
    for line in ["keygen --out key", "keygen --out door/app.key", "node init --data data",
                 f"network create --keys key --administrators door/app.key --out genesis {' '.join(options)}"]:
        run(line)
    return Server(cleanup, "node", "run", "--genesis", place / "genesis", "--key", place / "key", "--data", place / "data",
                  "--listen", f"127.0.0.1:{free_port()}", "--door", place / "door", program=program)


def validate(document):
    """One library checks the schemas. The other has OpenRPC's own objects, and refuses any member that they lack."""
    def checked(schema):
        jsonschema.Draft7Validator.check_schema(schema)
        return True

    def method(members):
        # Only methods have extensions.
        own = {name: value for name, value in members.items() if not name.startswith("x-")}
        *parameters, result = ({**part, "schema": checked(part["schema"])} for part in [*own["params"], own["result"]])
        return {**own, "params": parameters, "result": result}

    components = {name: checked(schema) for name, schema in document["components"]["schemas"].items()}
    openrpc.OpenRPC.model_validate(
        {**document, "methods": [method(each) for each in document["methods"]], "components": {"schemas": components}}, extra="forbid")
    assert all(re.fullmatch(r"[a-zA-Z0-9._-]+", name) for name in components), components.keys()
    assert set(re.findall(r'"\$ref": "#/components/schemas/(.*?)"', json.dumps(document))) <= set(components)


def generate(cleanup, text):
    """Runs the guide's command, and returns the module that it writes."""
    place = folder(cleanup)
    (place / "registry.json").write_text(text)
    program, *arguments = shlex.split(re.search(r"datamodel-codegen .*", GUIDE)[0])
    subprocess.run([Path(sys.executable).parent / program, *arguments], cwd=place, check=True)
    sys.modules["registry"] = module = types.ModuleType("registry")
    exec((place / "registry.py").read_text(), module.__dict__)
    return module


def call_registry(node, document, registry):
    def rpc(method, **parameters):
        call = {"jsonrpc": "2.0", "id": 1, "method": method, "params": parameters}
        answer = json.loads(node.request("POST", "/", json.dumps(call), Authorization=f"Bearer {Network.token}").text)
        if "error" in answer:
            return answer["error"]["data"]
        [described] = [each for each in document["methods"] if each["name"] == method]
        jsonschema.validate(answer["result"], {**described["result"]["schema"], "components": document["components"]})
        return answer["result"]

    def submit(kind, **fields):
        return rpc("app_call", command=kind.model_validate(fields).model_dump(mode="json", by_alias=True, exclude_unset=True))

    exec(re.search(r"^command = registry.*\n.*", GUIDE, re.M)[0], {"registry": registry, "rpc": rpc})
    refusal = submit(registry.CommandClaim, claim={"namespace": "go"})["refused"]
    assert registry.Failure.model_validate(refusal).root is registry.CommandError.taken
    release = {"namespace": "go", "version": "1.0"}
    submit(registry.CommandSetThreshold, setThreshold={"namespace": "go", "threshold": 1})
    submit(registry.CommandPropose, propose={**release, "digest": "ab" * 32})
    assert registry.Reply.model_validate(submit(registry.CommandApprove, approve=release)["reply"]).root is registry.Status.published
    row = rpc("app_read", table="releases", key={"first": "go", "second": "1.0"})["value"]
    assert registry.Release.model_validate(row).status is registry.Status.published
    assert registry.RowOfNamespaces.model_validate(rpc("app_list", table="namespaces")["rows"][0]).key == "go"
    [entry] = wait_for(lambda: rpc("app_getEvents", after="0@0", wait=5)["events"])
    assert registry.Event.model_validate(entry["event"]).root.published.version == "1.0"
    try:
        submit(registry.CommandClaim, claim={"name": "go"})
        sys.exit("the generated type accepts a wrong field")
    except pydantic.ValidationError:
        print("registry: the generated types call the node")


if len(sys.argv) != 2:
    sys.exit(__doc__)
for name, program, options in [
        ("store", WITAN, []), ("ledger", WITAN, ["--application ledger --owner key"]),
        ("rollup", WITAN, ["--application rollup --owner key --validators key"]), ("registry", Path(sys.argv[1]).resolve(), [])]:
    with contextlib.ExitStack() as stack:
        node = start(stack.callback, program, *options)
        texts = [node.request("GET", "/openrpc.json", **headers).text for headers in [{}, {"Authorization": f"Bearer {Network.token}"}]]
        for text in texts:
            validate(json.loads(text))
        module = generate(stack.callback, texts[1])
        print(f"{name}: the documents of the node and of the door are valid, and the door's yields types")
        if name == "registry":
            call_registry(node, json.loads(texts[1]), module)
