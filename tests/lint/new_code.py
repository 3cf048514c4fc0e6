"""Runs clang-tidy and mypy on the files that were added after they became part of CI.

clang-tidy also checks tests, and mypy does not. A file that was only moved is not new.

usage: new_code.py [ROOT COMMIT]
"""

import collections
import concurrent.futures
import os
import pathlib
import re
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
LAST_UNCHECKED_COMMIT = "822612aa"
FLAGS = ["-std=c++20", "-w", "-I.", "-Itools/api", '-DSLOTLAB_VERSION=""']
# Older modules have no annotations, and are not reported.
MYPY = ["mypy", "--strict", "--allow-untyped-calls", "--no-warn-return-any",
        "--follow-imports=silent", "--ignore-missing-imports", "--explicit-package-bases",
        "--cache-dir=/dev/null"]


def list_new_files(commit):
    added = ["diff", "--name-only", "--find-renames", "--diff-filter=A", "-z", commit]
    untracked = ["ls-files", "--others", "--exclude-standard", "-z"]
    outputs = [subprocess.check_output(["git", *each], text=True) for each in (added, untracked)]
    return sorted("".join(outputs).split("\0"))


def group_by_library(names):
    """Tests are grouped like the code that they test."""
    groups = collections.defaultdict(list)
    for name in names:
        groups[re.match(r"(tests/)?(tools/)?(cli/commands|[^/]*)", name)[0]].append(name)
    return groups.values()


def run_clang_tidy(names):
    """Checks the files as one unit, since most of the time goes into the headers of others."""
    only_these = "(^|/)(" + "|".join(map(re.escape, names)) + ")$"
    with tempfile.NamedTemporaryFile("w", suffix=".cc") as unit:
        print(*(f'#include "{name}"' for name in names), sep="\n", file=unit, flush=True)
        return subprocess.call(["clang-tidy-19", "--quiet", f"--config-file={ROOT}/.clang-tidy",
                                f"--header-filter={only_these}", unit.name, "--", *FLAGS])


def main(root=ROOT, commit=LAST_UNCHECKED_COMMIT):
    os.chdir(root)
    try:
        names = list_new_files(commit)
    except subprocess.CalledProcessError:
        print(f"error: this needs a Git clone with commit {commit}; try 'git fetch --unshallow'")
        return 2
    cpp = [name for name in names if name.endswith((".h", ".cc"))]
    python = [name for name in names if name.endswith(".py") and not name.startswith("tests/")]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        statuses = list(pool.map(run_clang_tidy, group_by_library(cpp)))
    if python:
        statuses.append(subprocess.call([*MYPY, *python]))
    print(f"clang-tidy has checked {len(cpp)} new files, and mypy {len(python)}")
    return 1 if any(statuses) else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
