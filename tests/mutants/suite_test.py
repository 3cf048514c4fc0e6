"""Tests that the generated runs of `slotlab compare` belong to the present model.

`./dev mutants --branches` checks each branch, but needs an instrumented build.
"""

import collections
import json

import suite


def test_no_branch_is_newer_than_the_suite():
    recorded = json.loads(suite.GENERATED.read_text(encoding="utf-8"))["sources"]
    present = suite.summarize_sources()
    changed = [name for name in {*recorded, *present} if recorded.get(name) != present.get(name)]
    assert not changed, "these have other branches than before; run ./dev mutants --generate"


def test_reasons_name_existing_functions():
    for at in suite.read_reasons():
        file, function = at.split(": ")
        assert function in (suite.ROOT / "models/node" / file).read_text(encoding="utf-8"), at


def test_a_new_condition_is_counted():
    before = 'void f(T&& a) {\n  if (a.x) note("if a || b");  // if a && b\n}'
    assert suite.count_decisions(before) == 1
    for condition in ("a.x &&\n      a.y", "a.x || a.y", "a.x ? a.y : a.z", "a.x < 2"):
        assert suite.count_decisions(before.replace("a.x", condition)) == 2


def test_a_branch_needs_a_run_or_a_reason():
    branch = {"file": "models/node/a.cc", "function": "f", "line": 3, "change": "x is true"}
    allowed = collections.Counter({"a.cc: f": 1})
    assert suite.list_problems([branch], allowed) == []
    assert "line 3: x is true" in suite.list_problems([branch, branch], allowed)[0]
    assert len(suite.list_problems([{**branch, "function": "g"}], allowed)) == 2
