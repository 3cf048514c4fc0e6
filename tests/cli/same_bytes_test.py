#!/usr/bin/env python3
"""Determinism across build types: the program of this build and the release build next to it must
print the same JSON (what is measured aside) and write the same traces.

usage: same_bytes_test.py PROGRAM RELEASE_PROGRAM [SCENARIOS [THREADS]]
With SCENARIOS, so many of the tree instead of four, at 1 to THREADS threads.
"""

import filecmp
import pathlib
import random
import subprocess
import sys
import tempfile

from program import ROOT, masked_json

SCENARIOS = ["scenarios/manual/right-order.yaml", "scenarios/manual/wrong-order.yaml",
             "scenarios/crashes/destination-dies-after-step-4.yaml",
             "scenarios/network/dropped-replies.yaml"]


def output_of(executable, *arguments):
    done = subprocess.run([executable, *arguments], cwd=ROOT, text=True, capture_output=True,
                          timeout=600, check=False)
    assert done.returncode in (0, 1, 3), (arguments, done.returncode, done.stderr)
    return done.stdout


def trace_of(executable, folder, verb, *arguments):
    path = pathlib.Path(folder) / "run.trace"
    output_of(executable, verb, *arguments, "--trace", str(path))
    text = path.read_text() if path.exists() else ""
    path.unlink(missing_ok=True)
    return text


def main():
    this, release = (str(pathlib.Path(p).resolve()) for p in sys.argv[1:3])
    if filecmp.cmp(this, release, shallow=False):
        sys.exit("the two programs are identical, so the comparison could not fail")
    scenarios, threads_max = SCENARIOS, 2
    if len(sys.argv) > 3:
        tree = sorted(p for p in ROOT.glob("scenarios/**/*.yaml") if p.parent.name != "large")
        scenarios = [str(path.relative_to(ROOT))
                     for path in random.Random(1).sample(tree, int(sys.argv[3]))]
        threads_max = int((sys.argv[4:] or [2])[0])
    differences = 0

    def expect_same(what, a, b):
        nonlocal differences
        if a != b:
            differences += 1
            print(f"differs: {what}")

    with tempfile.TemporaryDirectory() as folder:
        for scenario in scenarios:
            for threads in range(1, threads_max + 1):
                arguments = ("check", scenario, "--json", "--threads", str(threads))
                expect_same(f"check {scenario} at {threads} threads",
                            masked_json(output_of(this, *arguments)),
                            masked_json(output_of(release, *arguments)))
            expect_same(f"check {scenario} --trace", trace_of(this, folder, "check", scenario),
                        trace_of(release, folder, "check", scenario))
            arguments = ("find", scenario, "--json", "--seeds", "40", "--threads", "2")
            expect_same(f"find {scenario}", masked_json(output_of(this, *arguments)),
                        masked_json(output_of(release, *arguments)))
            arguments = ("show", scenario, "--seed", "7")
            expect_same(f"show {scenario}", trace_of(this, folder, *arguments),
                        trace_of(release, folder, *arguments))
            expect_same(f"show {scenario} --json",
                        masked_json(output_of(this, *arguments, "--json")),
                        masked_json(output_of(release, *arguments, "--json")))
    print(f"{differences} differences")
    return 1 if differences else 0


if __name__ == "__main__":
    sys.exit(main())
