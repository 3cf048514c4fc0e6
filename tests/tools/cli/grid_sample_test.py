"""Compares a sample of the cells of the default grid with `check`, at the default budget."""

import json
import random

import pytest

from harness import HANG_SECONDS, SEED

pytestmark = pytest.mark.check_options("--no-frequency")

FLAGS = {"crashes": "--crash", "restarts": "--restart", "fails over": "--failover"}
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}
# A node has up to 21 cells, and each cell without a failure spends the whole budget of a `check`.
GRID_HANG_SECONDS = 6 * HANG_SECONDS


def find_one(items, **values):
    (found,) = [each for each in items if values.items() <= each.items()]
    return found


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
def test_cells_equal_check(slotlab, dialect):
    generator = random.Random(f"{SEED}/{dialect}")
    node = generator.choice(["A", "B", "C", "A1", "B1", "C1"])
    command = ["crash-points", "--process", node, "--dialect", dialect, "--json"]
    grid = json.loads(slotlab.run(*command, timeout=GRID_HANG_SECONDS).stdout)
    rows = {}
    for cell in grid["cells"]:
        rows.setdefault(cell["failure"], []).append(cell)
    assert rows
    for cell in [cell for row in rows.values() for cell in generator.sample(row, 6 // len(rows))]:
        args = [FLAGS[cell["failure"]], node, "--between", cell["between"], "--dialect", dialect]
        report = slotlab.json("check", *args, status=STATUSES[cell["status"]])
        assert report["answer"] == cell["answer"], cell
        if cell["answer"] == "FAIL":
            finding = find_one(grid["findings"], failure=cell["failure"], between=cell["between"])
            name = finding["property"]
            assert find_one(report["findings"], property=name)["outcome"] == finding["outcome"]
            assert find_one(report["properties"], name=name)["min_delays"] == cell["delays"], cell
        elif cell["answer"] != "PASS":
            assert cell["delays"] == report["bounded"]["completed_delays"], cell
