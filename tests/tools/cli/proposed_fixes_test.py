"""Checks all scenarios with and without each fix of docs/campaign.md.

--accept updates the page's tables.
"""

import collections
import functools
import json
import re
import textwrap

import pytest

from catalog import format_table, replace_block
from harness import ROOT

PAGE = ROOT / "docs/campaign.md"
MAX_STATES = 120_000
SWITCHES = [
    "+import-outranks-source",
    "+election-outranks-bump",
    "-votes-survive-reparenting",
    "+failover-moves-listed-slots",
]


def select_dialect(path):
    """Returns the current release of Redis, or of Valkey if the scenario is only about Valkey."""
    line = re.search("^dialect:[^#\n]*", path.read_text(encoding="utf-8"), re.M)
    return "valkey-9" if line and "redis" not in line[0] else "redis-8"


@functools.cache
def check(slotlab, path, dialect):
    """Returns the outcome of each property, or None if the search does not decide it."""
    args = [path, "--dialect", dialect, "--max-states", MAX_STATES, "--threads", 1, "--json"]
    if "\nmax-delays:" not in path.read_text(encoding="utf-8"):
        args += ["--delays", 1]
    result = slotlab.run("check", *args)
    assert result.returncode in (0, 1, 3), result.stderr
    report = json.loads(result.stdout)
    return {each["name"]: summarize(each, report["stopped_by"]) for each in report["properties"]}


def summarize(result, stopped_by):
    is_goal = result["modality"] == "sometimes"
    if result["verdict"] == "inconclusive":
        return "not reached" if is_goal and stopped_by == "delays" else None
    if is_goal:
        return "reached" if result["verdict"] == "holds" else "not reached"
    return "violated" if result["verdict"] == "violated" else "no violation"


@pytest.mark.parametrize("switch", SWITCHES)
def test_table_is_current(slotlab, pytestconfig, switch):
    changes, undecided = collections.defaultdict(list), set()
    for path in sorted(ROOT.glob("scenarios/*/*.yaml")):
        name, dialect = f"`{path.parent.name}/{path.stem}`", select_dialect(path)
        if path.parent.name in ("large", "serve"):
            continue
        if (dialect, switch) == ("valkey-9", "-votes-survive-reparenting"):
            continue  # Valkey has this fix
        before, after = check(slotlab, path, dialect), check(slotlab, path, dialect + switch)
        for key in before:
            if None in (before[key], after[key]):
                undecided.add(name)
            elif before[key] != after[key]:
                changes[after[key], before[key], name].append(f"`{key}`")
    rows = [[name, ", ".join(keys), old, new] for (new, old, name), keys in sorted(changes.items())]
    text = format_table(["Scenario", "Properties", "Without the fix", "With it"], rows)
    note = f"Undecided: {', '.join(sorted(undecided)) or 'none'}."
    text += f"\n{textwrap.fill(note, 100, break_on_hyphens=False)}\n"
    expected = replace_block(PAGE.read_text(encoding="utf-8"), switch[1:], text)
    if pytestconfig.getoption("accept"):
        PAGE.write_text(expected, encoding="utf-8")
    assert PAGE.read_text(encoding="utf-8") == expected
