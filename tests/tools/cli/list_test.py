"""Tests `slotlab list`."""

import json


def test_lists_every_category(slotlab):
    short = slotlab.output("list").splitlines()
    assert sum(not line.startswith("   ") for line in short) <= 23 and max(map(len, short)) <= 80
    text = slotlab.output("list", "--all")
    for token in (
        "  manual/right-order ",
        "slot-has-owner",
        "drop-reply",
        "redis-7.0",
        "textbook:two-phase-commit",
    ):
        assert token in text


def test_long_descriptions_wrap(slotlab):
    for args in (["--all"], ["dialects"]):
        assert max(map(len, slotlab.output("list", *args).splitlines())) <= 100


def test_version_rule_matrix(slotlab):
    matrix = json.loads(slotlab.run("list", "dialects", "--json").stdout)["dialects"]
    assert len(matrix) > 10
    for row in matrix:
        assert "redis-7.0" in row["dialects"]
        assert row["description"]
