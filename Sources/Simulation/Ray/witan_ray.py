#!/usr/bin/env python3
"""Runs a campaign or an experiment of witan on a Ray cluster.

    witan_ray.py --shards 64 --out night campaign --count 100000 --profile byzantine
    witan_ray.py --shards 64 --out sweep experiment sweep.json

Each shard is a task that runs `witan ... --shard i/n` and returns its journal, so the machines
need no shared disk. Ray repeats the tasks of a lost worker. The same call resumes: it runs only
the shards that --out lacks. The report and the exit code are those of `witan ... merge`.
"""

import argparse
import ctypes
import json
import os
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

import ray

# The exit codes of a shard that ran to its end; all but 0 report a finding.
FINISHED = (0, 1, 3, 4)
USAGE, ENVIRONMENT = 2, 5
PR_SET_PDEATHSIG = 1


def version_of(witan):
    return subprocess.run([witan, "--version"], capture_output=True, text=True).stdout.strip()


@ray.remote(num_cpus=1)
def run_shard(witan, plan, index):
    """Returns the exit code, and the journal or else the error message."""
    try:
        version = version_of(witan)
    except OSError as error:
        return ENVIRONMENT, f"can't run {witan}: {error.strerror}; install it on every machine"
    if version != plan["version"]:
        return ENVIRONMENT, f"a worker has {version}; install {plan['version']} on every machine"
    with tempfile.TemporaryDirectory() as folder:
        folder = Path(folder)
        if plan["command"] == "experiment":
            (folder / plan["name"]).write_text(plan["experiment"], encoding="utf-8")
            arguments, out, journal = [f"./{plan['name']}"], "part", "part/runs.jsonl"
        else:
            arguments, out, journal = plan["arguments"], "part.jsonl", "part.jsonl"
        shard = ["--shard", f"{index}/{plan['shards']}", "--jobs", "1", "--out", out]
        prctl = ctypes.CDLL(None).prctl
        done = subprocess.run(
            [witan, plan["command"], *arguments, *shard],
            cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True,
            # witan must not outlive a worker that is killed.
            preexec_fn=lambda: prctl(PR_SET_PDEATHSIG, signal.SIGKILL))
        if done.returncode < 0:
            raise ChildProcessError(f"witan was killed by signal {-done.returncode}")
        if done.returncode not in FINISHED:
            return done.returncode, done.stderr.strip()
        return done.returncode, (folder / journal).read_bytes()


def note(text):
    print(f"witan_ray: {text}", file=sys.stderr, flush=True)


def fail(code, text):
    note(text)
    sys.exit(code)


def save(path, content):
    """Writes a file completely or not at all."""
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_name(path.name + ".draft")
    with open(draft, "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(path)


def parse_options():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shards", type=int, required=True, help="number of tasks")
    parser.add_argument("--out", type=Path, required=True, help="folder for the results")
    parser.add_argument("--witan", default="witan", help="the command on every machine")
    parser.add_argument("--address", help="of the cluster; default: RAY_ADDRESS, or this machine")
    parser.add_argument("--retries", type=int, default=5, help="of each shard; default: 5")
    parser.add_argument("--json", action="store_true", help="print the report as JSON")
    parser.add_argument("command", choices=["campaign", "experiment"])
    parser.add_argument("arguments", nargs=argparse.REMAINDER, help="its options, or its file")
    options = parser.parse_args()
    if not 1 <= options.shards <= 10_000:
        parser.error("--shards is out of range; give 1 to 10000")
    if options.command == "experiment" and len(options.arguments) != 1:
        parser.error("experiment takes its file and nothing else")
    for word in options.arguments:
        if word.split("=")[0] in ("--shard", "--jobs", "--out", "--save", "--json", "--dry-run"):
            parser.error(f"{word} doesn't go after {options.command}; leave it out")
    if os.sep in options.witan:
        options.witan = os.path.abspath(options.witan)
    return options


def make_plan(options):
    """Everything that determines the results. A folder keeps the shards of one plan."""
    plan = {"version": version_of(options.witan), "command": options.command,
            "shards": options.shards}
    if options.command == "experiment":
        file = Path(options.arguments[0])
        plan.update(name=file.name, experiment=file.read_text(encoding="utf-8"))
    else:
        plan.update(arguments=options.arguments)
    path, text = options.out / "plan.json", json.dumps(plan, indent=2).encode()
    if any(options.out.glob("shards/*")) and path.read_bytes() != text:
        fail(USAGE, f"{options.out} has the shards of another call; give --out another folder")
    save(path, text)
    return plan


def run_missing(options, plan, journals):
    missing = [index for index, path in journals.items() if not path.exists()]
    if len(missing) < len(journals):
        note(f"resuming after {len(journals) - len(missing)} of {len(journals)} shards")
    if not missing:
        return
    ray.init(address=options.address, logging_level="error", log_to_driver=False)
    task = run_shard.options(max_retries=options.retries, retry_exceptions=[ChildProcessError])
    running = {task.remote(options.witan, plan, index): index for index in missing}
    while running:
        (finished,), _ = ray.wait(list(running))
        index = running.pop(finished)
        try:
            code, result = ray.get(finished)
        except ray.exceptions.RayError as error:
            fail(ENVIRONMENT, f"shard {index} failed; the same call resumes\n{error}")
        if code not in FINISHED:
            fail(code, f"shard {index}: {result}")
        save(journals[index], result)
        note(f"{len(journals) - len(running)} of {len(journals)} shards are done")
    ray.shutdown()


def main():
    options = parse_options()
    # Ray prints its warnings to standard output, which is for the report of witan alone.
    sys.stdout = sys.stderr
    plan = make_plan(options)
    parts = {index: options.out / "shards" / str(index) for index in range(1, options.shards + 1)}
    if options.command == "experiment":
        run_missing(options, plan, {index: part / "runs.jsonl" for index, part in parts.items()})
        # A merge refuses a folder with a journal, and makes the same one again.
        for name in ("runs.jsonl", "experiment.json", "runs.csv", "results.sqlite", "report.html"):
            (options.out / "merged" / name).unlink(missing_ok=True)
        flags = ["--out", options.out / "merged"]
    else:
        parts = {index: part.with_suffix(".jsonl") for index, part in parts.items()}
        run_missing(options, plan, parts)
        flags = []
    flags += ["--json"] * options.json
    return subprocess.run(
        [options.witan, options.command, "merge", *parts.values(), *flags]).returncode


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        fail(130, "interrupted; the same call resumes")
    except (OSError, UnicodeError) as error:
        fail(ENVIRONMENT, str(error))
