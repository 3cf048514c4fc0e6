"""Compares a sample of the cells of the default grid with `check`, at the default budget."""

import json
import random

import pytest

from harness import SEED

FLAGS = {"crashes": "--crash", "restarts": "--restart", "fails over": "--failover"}
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
def test_cells_equal_check(slotlab, dialect):
    generator = random.Random(f"{SEED}/{dialect}")
    node = generator.choice(["A", "B", "C", "A1", "B1", "C1"])
    grid = slotlab.run("crash-points", "--process", node, "--dialect", dialect, "--json")
    rows = {}
    for cell in json.loads(grid.stdout)["cells"]:
        rows.setdefault(cell["failure"], []).append(cell)
    assert rows
    for cell in [cell for row in rows.values() for cell in generator.sample(row, 6 // len(rows))]:
        args = [FLAGS[cell["failure"]], node, "--between", cell["between"], "--dialect", dialect]
        report = slotlab.json("check", *args, status=STATUSES[cell["status"]])
        assert report["answer"] == cell["answer"], cell
        if cell["answer"] == "FAIL":
            violated = [each for each in report["properties"] if each["verdict"] == "violated"]
            assert cell["delays"] in [each["min_delays"] for each in violated], cell
        elif cell["delays"] is not None:
            assert cell["delays"] == report["bounded"]["completed_delays"], cell
