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

import debug_build

TOOL = Path(__file__).resolve().parent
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


def write_copy(module, mutants):
    """Returns the first and the last line of each mutant in the copy."""
    lines = {}
    for file in module.files:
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


def compile_copy(module, mutants):
    """Returns the mutants that compile."""
    while True:
        lines = write_copy(module, mutants)
        result = module.compile(WORK, "-emit-module", "-emit-module-path", WORK / f"{module.name}.swiftmodule",
                                "-no-emit-module-separately-wmo", TOOL / "Switches.swift", *(WORK / file for file in module.files))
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
            sys.exit(f"sample: {module.name} doesn't compile:\n{result.stderr[:3000]}")
        mutants = [mutant for mutant in mutants if mutant not in invalid]


def plant(mutants):
    """Links WORK/tests with the test modules that depend on a mutated one, and returns the mutants that compile."""
    planted, replaced, inlinable, modules = [], set(), set(), debug_build.modules()
    for module in (module for module in modules if not module.is_test):
        own = [mutant for mutant in mutants if mutant.file in module.files]
        # An optimised module may contain copies of the functions that it imports.
        if own or module.is_optimised and module.dependencies & inlinable:
            print(f"sample: compiling {module.name} with {len(own)} mutants", file=sys.stderr)
            planted += compile_copy(module, own)
            replaced.add(module.name)
            inlinable |= {module.name} if module.is_optimised else set()
    subprocess.run(["clang", "-O2", "-fPIC", "-c", TOOL / "switches.c", "-o", WORK / "switches.o"], check=True)
    unaffected = [module.name for module in modules if module.is_test and not module.dependencies & replaced]
    debug_build.link(WORK, [*sorted(replaced), "switches"], unaffected, "-Xlinker", "--strip-debug")
    return planted
