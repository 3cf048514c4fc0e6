"""Checks the table in docs/reference/protocol.md; --accept updates it.

For each scenario and client policy, a linear search finds the smallest bound for which
bounded-redirects holds. A policy that can exceed MAX_REDIRECTS counts as unbounded.
"""

import concurrent.futures
import json
import pathlib
import re
import subprocess

import pytest

from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

DOCUMENT = ROOT / "docs/reference/protocol.md"
DIRECTORY = ROOT / "scenarios" / "redirections"
SCENARIOS = [
    "right-order",
    "wrong-map",
    "operator-stops",
    "two-keys",
    "two-new-keys",
    "source-first",
    "migrating-first",
]
POLICIES = [
    "careful",
    "no-asking",
    "unpipelined-asking",
    "map-on-ask",
    "known-nodes-only",
    "refreshing",
    "resending",
    "redisc",
    "redis-cli",
]
MAX_REDIRECTS = 20
MARKERS = ("<!-- table -->\n", "<!-- end of table -->\n")


def check_bound(program, scenario, policy, bound, directory):
    text = (DIRECTORY / f"{scenario}.yaml").read_text(encoding="utf-8")
    text, policies = re.subn(r"\{extends: [a-z-]+,", f"{{extends: {policy},", text)
    text, bounds = re.subn(r"max-redirects: \d+", f"max-redirects: {bound}", text)
    assert (policies, bounds) == (1, 1), scenario
    if policy == "known-nodes-only":  # starts without a slot map
        text = re.sub(r" *map: .*\n", "", text)
    path = pathlib.Path(directory) / f"{scenario}-{policy}-{bound}.yaml"
    path.write_text(text, encoding="utf-8")
    result = subprocess.run(
        [program, "check", str(path), "--json", "--threads", "1"],
        text=True,
        stdout=subprocess.PIPE,
        check=False,
    )
    result = json.loads(result.stdout)
    return {item["name"]: item["verdict"] for item in result["properties"]}


def format_cell(program, scenario, policy, directory):
    """Formats the bound, and whether there is a fair run in which the client never finishes."""
    for bound in [MAX_REDIRECTS, *range(MAX_REDIRECTS)]:
        found = check_bound(program, scenario, policy, bound, directory)
        terminates = found["clients-terminate"] == "holds"
        if found["bounded-redirects"] != "holds":
            if bound == MAX_REDIRECTS:
                return "unbounded" if terminates else "livelock"
        elif bound < MAX_REDIRECTS:
            return str(bound) if terminates else f"{bound}, then blocks"
    return str(MAX_REDIRECTS)


def format_table(program, directory):
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        cells = {
            (scenario, policy): pool.submit(format_cell, program, scenario, policy, directory)
            for scenario in SCENARIOS
            for policy in POLICIES
        }
        lines = ["| policy | " + " | ".join(SCENARIOS) + " |", "|---" * (len(SCENARIOS) + 1) + "|"]
        for policy in POLICIES:
            row = [cells[scenario, policy].result() for scenario in SCENARIOS]
            lines.append(f"| `{policy}` | " + " | ".join(row) + " |")
    return "\n".join(lines) + "\n"


def test_documented_bounds(slotlab, tmp_path, pytestconfig):
    # That scenario has no client; it shows the three replies.
    listed = {path.stem for path in DIRECTORY.glob("*.yaml")} - {"moved-ask-tryagain"}
    assert listed == set(SCENARIOS), listed ^ set(SCENARIOS)
    assert "bounded-redirects" in slotlab.output("list", "properties")
    generated = format_table(slotlab.path, tmp_path)
    text = DOCUMENT.read_text(encoding="utf-8")
    before, rest = text.split(MARKERS[0])
    documented, after = rest.split(MARKERS[1])
    if pytestconfig.getoption("accept"):
        DOCUMENT.write_text(before + MARKERS[0] + generated + MARKERS[1] + after, encoding="utf-8")
    else:
        assert documented == generated, "the table is out of date; rerun with --accept"
