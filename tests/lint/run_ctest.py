#!/usr/bin/env python3
"""Runs CTest and fails unless every selected test, and every case inside it, ran and passed.

CTest alone exits 0 for skipped tests and does not see cases skipped by GoogleTest. For pytest,
tests/conftest.py turns a skip into a failure. Also prints the slowest tests.

usage: run_ctest.py BUILD_DIRECTORY [CTEST OPTION...]
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import xml.etree.ElementTree

SKIPPED_CASES = re.compile(
    r"^\[  SKIPPED \].*|^ *YOU HAVE \d+ DISABLED.*|^\[  PASSED  \] 0 tests", re.MULTILINE
)
SLOWEST_TESTS = 10


def print_slowest(tests):
    print("\nThe slowest tests:")
    for test in sorted(tests, key=lambda test: -float(test.get("time")))[:SLOWEST_TESTS]:
        print(f"{float(test.get('time')):7.1f} s  {test.get('name')}")


def main(directory, *options):
    with tempfile.TemporaryDirectory() as temporary:
        report = pathlib.Path(temporary) / "report.xml"
        # GoogleTest prints its totals last, so long output is truncated at its head.
        result = subprocess.run(
            [
                "ctest",
                "--test-dir",
                directory,
                "--output-on-failure",
                "--no-tests=error",
                "--test-output-truncation",
                "head",
                "--test-output-size-passed",
                "65536",
                "--output-junit",
                report,
                *options,
            ],
            check=False,
        )
        if not report.exists():  # No test was selected.
            return 1
        tests = list(xml.etree.ElementTree.parse(report).iter("testcase"))
    print_slowest(tests)
    if result.returncode != 0:
        return 1
    status = 0
    for test in tests:
        skipped = SKIPPED_CASES.search(test.findtext("system-out", ""))
        if skipped or test.get("status") != "run":
            print(f"error: {test.get('name')} was skipped{': ' + skipped[0] if skipped else ''}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
