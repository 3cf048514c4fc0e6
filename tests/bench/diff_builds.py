"""Compares the exit statuses and the output of two builds, on the commands of diff_commands.py.

A refactoring must not change them. Equal results do not show that either build is correct. Exits
with status 0 if all are equal, 1 if one differs, and 2 if a build fails or rejects a command.
"""

import argparse
import concurrent.futures
import difflib
import json
import os
import pathlib
import shlex
import subprocess
import sys
import tempfile

from diff_commands import list_commands
from harness import Slotlab, make_workspace, mask_json, mask_text

# --counts compares these keys of the JSON, wherever they occur, and all integers.
STATUSES = {"answer", "status", "verdict", "outcome", "severity"}
SHOWN_LINES = 20  # of one difference


class BrokenCommand(Exception):
    pass


def list_counts(value, path=""):
    if isinstance(value, (dict, list)):
        for key, each in value.items() if isinstance(value, dict) else enumerate(value):
            yield from list_counts(each, f"{path}/{key}")
    elif isinstance(value, int) or path.rpartition("/")[2] in STATUSES:
        yield f"{path}: {value}"


def observe(program, command, directory, only_counts):
    """Returns the lines to compare, which have no measurements."""
    threads = [] if command[0] == "show" else ["--threads", "1"]
    run = program.run(command[0], *threads, *command[1:], cwd=directory)
    if run.returncode not in (0, 1, 3):
        raise BrokenCommand(f"{program.path} {shlex.join(command)}: "
                            f"exit status {run.returncode}\n{run.stderr}")
    status = f"exit status {run.returncode}"
    if only_counts:
        return [status, *list_counts(json.loads(mask_json(run.stdout)))]
    # The mask of a text would also hide the durations of a simulated run.
    has_measurements = "--verbose" in command or command[0] not in ("check", "show")
    mask = mask_json if "--json" in command else mask_text if has_measurements else str
    return [status, *mask(run.stdout).splitlines(), *mask_text(run.stderr).splitlines()]


def compare(options, directory):
    """Prints the differences. Returns their number, and that of the commands."""
    commands = [command for command in list_commands(directory, options.quick)
                if "--json" in command or not options.counts]

    def find_difference(command):
        old, new = (observe(each, command, directory, options.counts) for each in options.programs)
        return list(difflib.unified_diff(old, new, lineterm="", n=1))[2:]

    differences = 0
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for command, lines in zip(commands, pool.map(find_difference, commands)):
            if lines:
                differences += 1
                more = [f"and {len(lines) - SHOWN_LINES} more lines"] * (len(lines) > SHOWN_LINES)
                print(f"slotlab {shlex.join(command)}", *lines[:SHOWN_LINES], *more,
                      sep="\n  ", flush=True)
    return differences, len(commands)


def main():
    parser = argparse.ArgumentParser(prog="./dev diff", description=__doc__)
    parser.add_argument("programs", nargs=2, type=lambda path: Slotlab(os.path.abspath(path)))
    parser.add_argument("--quick", action="store_true", help="run only a part of the commands")
    parser.add_argument("--counts", action="store_true", help="compare only statuses and counts")
    options = parser.parse_args()
    try:
        if os.path.samefile(*(each.path for each in options.programs)):
            parser.error("the other program is this build; copy it before you change the source")
        with tempfile.TemporaryDirectory() as directory:
            differences, commands = compare(options, make_workspace(pathlib.Path(directory)))
    except (BrokenCommand, OSError, json.JSONDecodeError, subprocess.TimeoutExpired) as error:
        print(f"./dev diff: error: {error}", file=sys.stderr)
        return 2
    print(f"{differences} of {commands} commands differ")
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
