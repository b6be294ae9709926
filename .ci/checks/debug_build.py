"""Compiles single modules of the debug build again, and links tests with them. The other modules' objects stay as they are."""
import json
import re
import subprocess
from pathlib import Path

BUILD = Path(".build/debug")


def objects_of_tests():
    return (BUILD / "WitanPackageTests.product/Objects.LinkFileList").read_text().replace("'", "").splitlines()


def module_of(object_file):
    return Path(object_file).parent.stem


def linked_modules():
    """Those in the program of the tests. Without WITAN_TESTS=all, it lacks some, such as those of the command."""
    return set(map(module_of, objects_of_tests()))


class Module:
    def __init__(self, target, plan):
        self.name = target["name"]
        self.is_test = target["type"] == "test"
        # The manifest also names the indirect ones.
        self.dependencies = {dependency["byName"][0] for dependency in target["dependencies"]}
        self.files = sorted(map(str, Path(target["path"]).rglob("*.swift")))
        command = re.search(rf'args: (\["[^"]*swiftc","-module-name","{self.name}",.*)', plan)
        self.arguments = json.loads(command[1]) if command else []
        self.is_optimised = "-O" in self.arguments

    def compile(self, folder, *arguments):
        """Writes folder/NAME.o. Uses the package's own flags, but compiles the module as a whole."""
        pairs = zip(self.arguments, self.arguments[1:])
        flags = [word for pair in pairs if pair[0] in ["-Xcc", "-package-name"] and pair[1] != "-g" for word in pair]
        flags += [word for word in self.arguments if word.startswith("-D")] + ["-O", "-assert-config", "Debug"] * self.is_optimised
        return subprocess.run(
            ["swiftc", "-module-name", self.name, "-parse-as-library", "-wmo", "-enable-testing", "-swift-version", "6",
             "-suppress-warnings", "-diagnostic-style", "llvm", "-module-cache-path", folder / "cache", "-I", folder, "-I", BUILD / "Modules",
             "-c", "-o", folder / f"{self.name}.o", *flags, *arguments],
            capture_output=True, text=True)


def modules():
    """The libraries and tests in the program of the tests, each after its dependencies."""
    plan, linked = Path(".build/debug.yaml").read_text(), linked_modules()
    targets = json.loads(subprocess.check_output(["swift", "package", "dump-package"]))["targets"]
    return [Module(target, plan) for target in targets if target["type"] in ["regular", "test"] and target["name"] in linked]


def link(folder, names, left_out, *flags):
    """Links folder/tests with folder/NAME.o for each name. Those come first, so the linker takes their copies of shared functions."""
    objects = [f"{folder}/{name}.o" for name in names]
    objects += [path for path in objects_of_tests() if module_of(path) not in {*names, *left_out}]
    (folder / "objects").write_text("\n".join(objects))
    subprocess.run(["swiftc", f"@{folder}/objects", "-o", folder / "tests", *flags], check=True)
    return folder / "tests"
