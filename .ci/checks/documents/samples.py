#!/usr/bin/env python3
"""Compiles the Swift samples of all pages, and of the comments of public symbols, as a user of the package would.

A sample that is part of a Swift file is compiled there. Any other becomes the body of a function. Run this after `swift test`.
"""
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

# The values that samples take for granted. `name@Place` is for the samples of one page or symbol.
GIVEN = {
    "ada": "PublicKey", "admin": "PublicKey", "bob": "PublicKey", "key": "Ed25519.SecretKey", "genesis": "Genesis",
    "peers": "[ReplicaID: Address]", "ownNode": "Address", "configuration": "NodeConfiguration", "client": "ApplicationClient<Bank>", "command": "Bank.Command",
    "paid": "Executed<Bank.Reply>", "query": "Bank.Query", "stored": "EventCursor?", "cursor": "EventCursor", "database": "Database",
    "operation": "[UInt8]", "paths": "[String]", "hooks": "ServiceHooks<Shop>", "ledgerGenesis": "LedgerGenesis",
    "request": "Request", "header": "BlockHeader", "headers": "[BlockHeader]", "certificate": "CommitCertificate", "manifest": "Manifest",
    "receipt": "Receipt", "verifier": "Verifier", "archives": "[[Journal.Record]]", "now": "Timestamp", "instant": "Micros", "value": "[UInt8]",
    "low": "Term", "high": "Term", "draw": "Draw", "quorum": "(Int) -> Int", "messages": "[Int]",
    "scenario": "Scenario", "log": "EventLog", "events": "[WitanEvents.Event]",
    "node@Gateway": "WitanNode.Node<Shop>", "run@EventWriter": "RollupRun", "key@StateMap": "[UInt8]", "key@Ledger": "PublicKey",
    "from@Dice": "UInt64", "to@Dice": "UInt64", "message@Dice": "UInt64",
    "tx@Applications": "Bank.Transaction", "rule@Applications": "String",
    "admin@Sandbox": "TestClient", "ada@Sandbox": "TestClient", "admin@Attacks": "TestClient", "ada@Attacks": "TestClient",
}
MODULES = """Foundation WitanFuzzTargets Testing WitanEventFiles WitanEvents WitanLedger WitanLedgerNode WitanNodeProofs
    WitanProgram WitanProofs WitanRollupEvents WitanRollupSimulation WitanService WitanTesting""".split()


def samples():
    texts = [(page.stem, page, page.read_text()) for page in [Path("README.md"), *Path("Sources").rglob("*.md"), *Path("Tests/Kit").rglob("*.md")]]
    for file in sorted(Path(".build/symbols").glob("*/*.json")):
        for symbol in json.loads(file.read_text())["symbols"]:
            if "uri" in (comment := symbol.get("docComment", {})):
                texts.append((symbol["pathComponents"][0], comment["uri"], "\n".join(line["text"] for line in comment["lines"])))
    return sorted({(place, str(path), code) for place, path, text in texts for code in re.findall(r"```swift\n(.*?)```", text, re.S)})


def essence(code):
    return " ".join(re.sub(r"///.*", "", code).split())


def wrapped(place, code):
    if re.search(r"^(import|@Test|@_cdecl)", code, re.M):
        return code
    if code.startswith("static "):
        return f"private enum Sample {{\n{code}}}\n"
    given = {name.split("@")[0]: kind for name, kind in GIVEN.items() if "@" not in name or name.endswith(f"@{place}")}
    parameters = [f"{name}: {'inout ' * (name not in ['admin', 'ada'])}{kind}" for name, kind in given.items()]
    return f"private func sample({', '.join(parameters)}) async throws {{\n{code.replace('…', '')}}}\n"


os.chdir(Path(__file__).resolve().parents[3])
subprocess.run([".ci/checks/symbols"], check=True)
files = [file for file in Path("Tests").rglob("*.swift") if ".build" not in file.parts]
compiled = "\n".join(essence(file.read_text()) for file in files)
folder, found = Path(".build/samples"), samples()
shutil.rmtree(folder, ignore_errors=True)
folder.mkdir()
for number, (place, path, code) in enumerate(found):
    if essence(code) not in compiled:
        imports = "".join(f"import {module}\n" for module in MODULES)
        (folder / f"{Path(path).stem}-{number}.swift").write_text(f"// {path}\n{imports}{wrapped(place, code)}")
maps = [*Path("Sources").rglob("module.modulemap"), *Path(".build/debug").glob("*.build/module.modulemap")]
modules = ["-I", ".build/debug/Modules", *[word for file in maps for word in ["-Xcc", f"-fmodule-map-file={file}"]]]

# Samples may also come from these packages, which the tests don't build.
for package, module in [("Examples/Bank", "Bank"), ("Integration/UserPackages/Applications", "User"), ("Integration/UserPackages/Nodes", "Guest")]:
    sources = [file for file in files if file.is_relative_to(Path("Tests", package)) and file.name != "Package.swift"]
    if subprocess.run(["swiftc", "-typecheck", "-wmo", "-swift-version", "6", "-suppress-warnings", "-module-name", module, *modules, *sources]).returncode:
        sys.exit(f"samples: Tests/{package} doesn't compile")

# A misspelled setting doesn't compile, and neither does `claims` once `Obligation` is named. The first case is the control.
application = "import WitanProofs\n" + Path("Sources/Engine/WitanProofs/Claims/ClaimLog.swift").read_text()
for right, wrong in [("", ""), ("claims(for", "claims(of"), ("let settings", "let setting"), ("sharesRequests:", "shareRequests:")]:
    status = subprocess.run(["swiftc", "-typecheck", *modules, "-"], input=application.replace(right, wrong), text=True, capture_output=True)
    if (status.returncode == 0) != (right == wrong):
        sys.exit(status.stderr or f"samples: an application with `{wrong}` compiles")

done = subprocess.run([
    "swiftc", "-emit-sil", "-o", os.devnull, "-wmo", "-swift-version", "6", "-suppress-warnings", "-module-name", "Samples",
    *modules,
    ".ci/checks/documents/Given.swift", "Tests/Examples/Guides/Bank.swift", "Tests/Examples/Guides/Registry.swift",
    "Tests/Examples/Guides/Guestbook.swift", *sorted(folder.iterdir())])
if done.returncode or len(found) < 50:
    sys.exit("samples: correct the sample, or add what it takes for granted to .ci/checks/documents")
print(f"samples: all {len(found)} compile")
