"""Compares a sample of the cells of the default grid with `check`, at the default budget."""

import json
import random

import pytest

from harness import SEED

FLAGS = {"crashes": "--crash", "restarts": "--restart"}
STATUSES = {"passed": 0, "failed": 1, "inconclusive": 3}


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
def test_cells_equal_check(slotlab, dialect):
    generator = random.Random(f"{SEED}/{dialect}")
    node = generator.choice(["A", "B", "C", "A1", "B1", "C1"])
    grid = slotlab.run("crash-points", "--process", node, "--dialect", dialect, "--json")
    for cell in generator.sample(json.loads(grid.stdout)["cells"], 6):
        args = [FLAGS[cell["failure"]], node, "--between", cell["between"], "--dialect", dialect]
        text = slotlab.output("check", *args, status=STATUSES[cell["status"]])
        assert text.startswith(cell["answer"]), cell
        if cell["delays"]:
            assert f"{cell['delays']} delay" in " ".join(text.split()), cell
