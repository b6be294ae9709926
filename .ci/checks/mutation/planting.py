"""Draws mutants, plants them in a copy of their modules, and links the tests of the debug build with that copy.

A mutant changes only the body of a function, so the tests and most other modules needn't be compiled again.
"""
import dataclasses
import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

TOOL = Path(__file__).resolve().parent
BUILD = Path(".build/debug")
WORK = Path(".build/mutation")


@dataclasses.dataclass
class Mutant:
    number: int
    file: str
    line: int
    start: int
    end: int
    text: str
    change: str
    before: str
    after: str

    def __str__(self):
        return " ".join(f"{self.file}:{self.line}: `{self.text}` {self.change}".split())


def objects_of_tests():
    return (BUILD / "WitanPackageTests.product/Objects.LinkFileList").read_text().replace("'", "").splitlines()


def linked_modules():
    """Only the integration tests run the others, such as those of the command."""
    return {Path(path).parent.stem for path in objects_of_tests()}


def draw(files, count, random):
    """Each place is equally likely, and gets one of its variants."""
    libraries = Path(shutil.which("swiftc")).resolve().parents[1] / "lib/swift/host"
    subprocess.run(["swiftc", TOOL / "Sites.swift", "-o", WORK / "sites", "-I", libraries, "-L", libraries,
                    "-Xlinker", "-rpath", "-Xlinker", libraries], check=True)
    sites = [json.loads(line) for line in subprocess.check_output([WORK / "sites", *files]).splitlines()]
    mutants = []
    for number, site in enumerate(random.sample(sites, min(count, len(sites))), 1):
        variant = random.choice(site.pop("variants"))
        mutants.append(Mutant(number, **site, **variant))
    return mutants, len(sites)


class Module:
    def __init__(self, target, plan):
        self.name = target["name"]
        self.dependencies = {dependency["byName"][0] for dependency in target["dependencies"]}
        self.files = sorted(map(str, Path(target["path"]).rglob("*.swift")))
        command = re.search(rf'args: (\["[^"]*swiftc","-module-name","{self.name}",.*)', plan)
        self.arguments = json.loads(command[1]) if command else []
        self.is_optimised = "-O" in self.arguments

    def write_copy(self, mutants):
        """Returns the first and the last line of each mutant in the copy."""
        lines = {}
        for file in self.files:
            inserts = []
            for mutant in (mutant for mutant in mutants if mutant.file == file):
                # Places may be nested, so an outer one opens first and closes last.
                inserts.append((mutant.start, 1, -mutant.end, mutant.number, mutant.before.replace("(#", f"({mutant.number}")))
                inserts.append((mutant.end, 0, -mutant.start, -mutant.number, mutant.after))
            text, copy, done = Path(file).read_bytes(), b"", 0
            for offset, _, _, number, insert in sorted(inserts):
                copy += text[done:offset]
                lines.setdefault(abs(number), []).append(copy.count(b"\n") + 1 + (insert.count("\n") if number < 0 else 0))
                copy, done = copy + insert.encode(), offset
            (WORK / file).parent.mkdir(parents=True, exist_ok=True)
            (WORK / file).write_bytes(copy + text[done:])
        return lines

    def compile_copy(self):
        """Uses the package's own flags, but compiles the module as a whole."""
        pairs = zip(self.arguments, self.arguments[1:])
        flags = [word for pair in pairs if pair[0] in ["-Xcc", "-package-name"] and pair[1] != "-g" for word in pair]
        flags += [word for word in self.arguments if word.startswith("-D")] + ["-O", "-assert-config", "Debug"] * self.is_optimised
        return subprocess.run(
            ["swiftc", "-module-name", self.name, "-parse-as-library", "-wmo", "-enable-testing", "-swift-version", "6",
             "-suppress-warnings", "-diagnostic-style", "llvm", "-module-cache-path", WORK / "cache", "-I", WORK, "-I", BUILD / "Modules",
             "-emit-module", "-emit-module-path", WORK / f"{self.name}.swiftmodule", "-no-emit-module-separately-wmo",
             "-c", "-o", WORK / f"{self.name}.o", *flags, TOOL / "Switches.swift", *(WORK / file for file in self.files)],
            capture_output=True, text=True)

    def plant(self, mutants):
        """Returns the mutants that compile."""
        while True:
            lines = self.write_copy(mutants)
            result = self.compile_copy()
            if result.returncode == 0:
                return mutants
            errors = re.findall(rf"^{WORK}/(\S+):(\d+):\d+: error: (.*)", result.stderr, re.M)

            def is_blamed(mutant, is_exact):
                first, last = lines[mutant.number]
                return any(file == mutant.file and (first <= int(line) <= last or not is_exact) for file, line, _ in errors)

            # A deleted assignment causes its error in a later line.
            invalid = [mutant for mutant in mutants if is_blamed(mutant, True)] or \
                [mutant for mutant in mutants if is_blamed(mutant, False) and mutant.change == "is deleted"] or \
                [mutant for mutant in mutants if is_blamed(mutant, False)]
            if not invalid:
                sys.exit(f"sample: {self.name} doesn't compile:\n{result.stderr[:3000]}")
            mutants = [mutant for mutant in mutants if mutant not in invalid]


def plant(mutants):
    """Links WORK/tests, and returns the mutants that compile."""
    plan = Path(".build/debug.yaml").read_text()
    # The manifest lists each target after its dependencies, and also names the indirect ones.
    targets = json.loads(subprocess.check_output(["swift", "package", "dump-package"]))["targets"]
    planted, replaced, inlinable, linked = [], set(), set(), linked_modules()
    for module in (Module(target, plan) for target in targets if target["type"] == "regular" and target["name"] in linked):
        own = [mutant for mutant in mutants if mutant.file in module.files]
        # An optimised module may contain copies of the functions that it imports.
        if own or module.is_optimised and module.dependencies & inlinable:
            print(f"sample: compiling {module.name} with {len(own)} mutants", file=sys.stderr)
            planted += module.plant(own)
            replaced.add(module.name)
            inlinable |= {module.name} if module.is_optimised else set()
    subprocess.run(["clang", "-O2", "-fPIC", "-c", TOOL / "switches.c", "-o", WORK / "switches.o"], check=True)
    objects = [path for path in objects_of_tests() if not any(f"/{name}.build/" in path for name in replaced)]
    (WORK / "objects").write_text("\n".join(objects + [f"{WORK}/{name}.o" for name in [*sorted(replaced), "switches"]]))
    subprocess.run(["swiftc", f"@{WORK}/objects", "-o", WORK / "tests", "-Xlinker", "--strip-debug"], check=True)
    return planted
