"""`check` covers the orders of epochs and node IDs. The oracle is a separate check of each."""

import itertools
import json

import pytest

from harness import RIGHT_ORDER, find_violation

pytestmark = pytest.mark.check_options("--no-frequency")

# B and A1 collide unless B starts with the greater epoch. The smaller ID then takes epoch 4.
COLLISION = """operator:
  steps:
    - {step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: 4, to: B, send: CLUSTER NODES, expect: epoch 4 B}
network: {suppress-heartbeats: [A, B, A1]}
check: {always: [one-owner], sometimes: [procedure-done]}
"""

# A voter that lists another owner refuses A1's claim, unless that owner has the smaller epoch.
CRASH_AFTER_STEP_1 = "faults: [{crash: A, after-step: 1, before-step: 2, restart: never}]\n"
VOTES_DEPEND_ON_EPOCHS = {
    "invariant": (
        (None, None, None),
        """operator:
  fair: true
  steps:
    - {step: 1, to: C, send: PING}
    - {step: 2, to: C, send: CLUSTER SETSLOT 7 NODE B}
    - {step: 3, to: C, send: CLUSTER SETSLOT 7 NODE A}
check: {always: [failover-possible]}
""",
    ),
    "premise": (
        (None, 1, None),
        """operator:
  fair: true
  steps:
    - {step: 1, to: B, send: PING}
    - {step: 2, to: B, send: CLUSTER SETSLOT 7 NODE C}
    - {step: 3, to: B, send: CLUSTER SETSLOT 7 NODE A}
    - {step: 4, to: C, send: CLUSTER NODES, until: greatest-epoch C}
servers: {failure-detection: false}
check: {leads-to: [{failover-impossible: procedure-done}]}
""",
    ),
}


def format_cluster(masters, replicas, epochs=(), ids=()):
    """States the given epochs and ID digits, which are in the order of the nodes; None is open."""
    text = "title: t\ncluster:\n"
    for name, epoch, digit in itertools.zip_longest([*masters, *replicas], epochs, ids):
        slots = "slots: [7, anchor], keys: {7: 1}" if name == "A" else "slots: [anchor]"
        fields = [slots if name in masters else f"replica-of: {name[0]}"]
        fields += [f"epoch: {epoch}"] if epoch else []
        fields += [f"id: {digit * 40}"] if digit else []
        text += f"  {name}: {{{', '.join(fields)}}}\n"
    return text


def check(slotlab, *args):
    return json.loads(slotlab.run("check", "--json", "--threads", 1, *args).stdout)


def test_run_in_any_order_decides_a_property(slotlab, write_file):
    def has_runs(*order, current_epoch=None):
        text = format_cluster("AB", ["A1"], *order) + COLLISION
        text += f"current-epoch: {current_epoch}\n" if current_epoch else ""
        report = check(slotlab, write_file(text))
        return tuple(item["trace"] is not None for item in report["properties"])

    orders = itertools.product(itertools.permutations((1, 2)), itertools.permutations("abc"))
    each = {order: has_runs(*order) for order in orders}
    assert each[(1, 2), ("a", "b", "c")] == (False, False)
    assert each[(2, 1), ("a", "b", "c")] == (True, True)
    assert each[(2, 1), ("a", "c", "b")] == (True, False)
    assert has_runs() == has_runs((2, 1)) == has_runs((2, None), (None, "b", None)) == (True, True)
    assert has_runs((1, 2)) == (False, False)
    assert has_runs((), (None, "b", "a"), current_epoch=2) == (True, False)
    # With a greater current epoch, B bumps to 4 without a collision.
    assert has_runs((1, 2), ("c", "b", "a"), current_epoch=3)[1]
    assert has_runs((), (None, "b", "a")) == (True, True)


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
@pytest.mark.parametrize("fault", ("{crash: A, restart: never}", "{pause: B, after-step: 3}"))
def test_every_distinct_order_of_epochs_is_searched(slotlab, write_file, dialect, fault):
    def search(epochs, extra=""):
        text = format_cluster("ABCD", ["A1", "B1"], epochs, "abcdef") + extra
        text += f"operator: {{migrate: 7, to: B}}\nfaults: [{fault}]\n"
        path = write_file(text + "check: {sometimes: [partitioned]}\n")  # never ends the search
        return check(slotlab, path, "--dialect", dialect, "--delays", 0)

    classes = {}
    for a, b, c, d in itertools.permutations((1, 2, 3, 4)):
        classes.setdefault((a < b, b == 4), set()).add(search((a, b, c, d))["states"])
    assert all(len(counts) == 1 for counts in classes.values())
    sizes, report = [counts.pop() for counts in classes.values()], search(())
    assert report["jobs"][0]["orders"] == len(classes)
    assert max(sizes) < report["states"] < sum(sizes)  # The orders share some states.
    assert search((), "current-epoch: 4\n")["states"] == sum(sizes)  # With this, they share none.


@pytest.mark.parametrize("procedure", VOTES_DEPEND_ON_EPOCHS)
def test_property_that_reads_the_order_is_evaluated_in_each(slotlab, write_file, procedure):
    epochs, text = VOTES_DEPEND_ON_EPOCHS[procedure]

    def is_violated(order):
        path = write_file(format_cluster("ABC", ["A1"], order) + text + CRASH_AFTER_STEP_1)
        report = check(slotlab, path, "--dialect", "redis-7.0", "--delays", 0)
        return report["properties"][0]["trace"] is not None

    orders = [
        order
        for order in itertools.permutations((1, 2, 3))
        if all(stated in (None, epoch) for stated, epoch in zip(epochs, order))
    ]
    assert is_violated(epochs) == any(is_violated(order) for order in orders)


def test_trace_has_the_order_of_its_run(slotlab, write_file, tmp_path):
    path, trace = write_file(format_cluster("AB", ["A1"]) + COLLISION), tmp_path / "run.trace"
    report = slotlab.json("check", path, "--trace", trace, status=1)
    assert "config epochs B 1, A 2" in find_violation(report)["order"]
    slotlab.expect(1, "one-owner VIOLATED", "show", trace)
    slotlab.expect(1, "one-owner VIOLATED", "show", path)


def test_saved_scenario_leaves_the_order_and_the_bound_open(slotlab, tmp_path):
    path = tmp_path / "saved.yaml"
    args = ("--crash", "B", "--between", "4,5", "--dialect", "valkey-9", "--out", path)
    slotlab.output("check", *args, status=1)
    assert not any(key in path.read_text() for key in ("epoch:", "id:", "max-delays:"))


def test_pass_needs_a_complete_search(slotlab):
    assert slotlab.json("check", RIGHT_ORDER)["answer"] == "PASS"
    assert slotlab.json("check", RIGHT_ORDER, "--delays", 2)["answer"] == "NO FAILURE FOUND"
    assert slotlab.json("check", RIGHT_ORDER, "--max-states", 100)["answer"] == "NO FAILURE FOUND"
    for limit in (("--max-states", 2), ("--max-depth", 2)):
        assert slotlab.json("check", RIGHT_ORDER, *limit, status=3)["answer"] == "INCONCLUSIVE"
