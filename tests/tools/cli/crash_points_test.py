"""Tests the analysis of crash points and step orders."""

import contextlib
import os
import pty
import subprocess

import pytest

from harness import EQUAL_EPOCHS, RIGHT_ORDER, ROOT, is_unchecked
from harness import UNREACHABLE_FAULT, UNREACHABLE_STEP, WRONG_ORDER

pytestmark = pytest.mark.check_options("--no-frequency")

PERMUTE = "--permute-steps"
# Without fairness, the operator may idle forever between steps 5 and 4, whatever the fault is.
FAIR_WRONG_ORDER = (ROOT / WRONG_ORDER).read_text().replace("may-abort: true", "fair: true")
TINY = ("--max-states", 1)
WITH_KEYS = "scenarios/manual/right-order-with-keys.yaml"
ABORTED_MIGRATION = """title: The operator aborts after step {step}
dialect: redis-7.0
cluster: {{A: {{slots: [7, anchor]}}, B: {{slots: [anchor]}}, C: {{slots: [anchor]}}}}
operator: {{migrate: 7, to: B, fair: true}}
faults: [{{abort: operator, between-steps: [{step}, {next_step}]}}]
check:
  always: [slot-has-owner]
  eventually-always: [views-agree, no-open-slots, procedure-terminates]
  sometimes: [operator-aborted]
expect:
  slot-has-owner: holds
  views-agree: holds
  no-open-slots: {closed}
  procedure-terminates: holds
  operator-aborted: reached
"""


def list_failures(slotlab, *args):
    """Returns the label of each failing cell, by its kind of fault and its steps."""
    cells = slotlab.json("crash-points", *args, status=1)["cells"]
    return {f"{c['failure']} {c['between']}": c["label"] for c in cells if c["answer"] == "FAIL"}


# SOURCE: the documentation of CLUSTER SETSLOT. Only SETSLOT NODE closes the slot on a node.
@pytest.mark.parametrize("step, open_on", [(1, "B"), (2, "AB"), (3, "AB"), (4, "A"), (5, "")])
@pytest.mark.no_sanitize
@pytest.mark.long
def test_abort_leaves_the_slot_open_until_step_5(slotlab, write_file, step, open_on):
    closed = "violated" if open_on else "holds"
    path = write_file(ABORTED_MIGRATION.format(step=step, next_step=step + 1, closed=closed))
    assert slotlab.json("check", path)["as_expected"]
    failures = list_failures(slotlab, path, "--process", "operator")
    assert (f"stops {step},{step + 1}" in failures) == bool(open_on)


@pytest.mark.long
def test_a_finding_names_the_property_as_the_scenario_does(slotlab, write_file):
    path = write_file("""title: An abort leaves the slot open
cluster: {A: {slots: [7, anchor]}, B: {slots: [anchor]}, C: {slots: [anchor]}}
operator: {migrate: 7, to: B, fair: true}
check: {leads-to: [{operator-aborted: no-open-slots}]}
""")
    for command in (
        ("check", path, "--abort"),
        ("check", path, "--abort", "--dialect", "redis-8,valkey-9"),
        ("crash-points", path, "--process", "operator"),
    ):
        names = {each["property"] for each in slotlab.json(*command, status=1)["findings"]}
        assert names == {"operator-aborted leads to no-open-slots"}, command


@pytest.mark.no_sanitize
def test_orders_identifies_critical_steps(slotlab):
    report = slotlab.json("crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2<3<4<6", status=1)
    assert report["sufficient"] == [{"before": "4", "after": "5"}]
    assert report["necessary"] == [{"before": step, "after": "5"} for step in "1234"]
    safe = [" ".join(item["steps"]) for item in report["orders"] if item["answer"] == "PASS"]
    assert safe == ["1 2 3 4 5 6", "1 2 3 4 6 5"]
    slotlab.expect_error(
        "unknown step '9'", "crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<9"
    )
    many = "scenarios/reports/late-rumour-reverts-a-finished-move.yaml"  # eight steps
    line = (ROOT / many).read_text().split("- {")[0].count("\n") + 1  # the first step
    slotlab.expect_error(f"{many}:{line}:", "crash-points", many, PERMUTE)
    slotlab.expect_error(PERMUTE, "crash-points", WRONG_ORDER, "--keep", "1<2")
    slotlab.expect_error(
        f"{PERMUTE} excludes --repair", "crash-points", WRONG_ORDER, PERMUTE, "--repair", "fix"
    )
    slotlab.expect_error(
        "cycle", "crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2", "--keep", "2<1"
    )


@pytest.mark.no_sanitize
def test_covers_every_step_and_process(slotlab):
    cells = slotlab.json("crash-points", WITH_KEYS, "--delays", 0, status=1)["cells"]
    windows = ["start,1", "1,2", "2,3", "3,4", "4,5", "5,6", "6,end"]
    expected = [("operator", "stops", window) for window in windows[:-1]]
    expected += [(n, kind, w) for n in "AB" for kind in ("crashes", "restarts") for w in windows]
    expected += [("C", kind, None) for kind in ("crashes", "restarts")]
    assert [(cell["process"], cell["failure"], cell["between"]) for cell in cells] == expected
    assert "PASS" not in {cell["answer"] for cell in cells}  # a bounded search proves nothing


@pytest.mark.long
@pytest.mark.no_sanitize
def test_builtin_procedures(slotlab):
    for tool in "reshard", "rebalance":
        slotlab.output("crash-points", tool, "--process", "operator")
    # Redis 3.0 updates the source first, so an abort at that point leaves the slot unowned.
    old = list_failures(slotlab, "reshard", "--process", "operator", "--dialect", "redis-3.0")
    assert old == {"stops 4,5": "possibly no owner"}
    # On Redis 7.0.15, the first seven commands of fix left 5 of 21 keys unreachable.
    fix = list_failures(slotlab, "fix", "--process", "operator", "--repair", "fix")
    assert fix["stops 7,8"] == fix["stops 8,9"] == "possibly outage"
    slotlab.expect_error(
        "unknown dialect 'redis-1'", "crash-points", "reshard", "--dialect", "redis-1"
    )


@pytest.mark.no_sanitize
def test_wrong_order_loses_the_slot_before_step_4(slotlab, write_file):
    args = (write_file(FAIR_WRONG_ORDER), "--process", "operator")
    failures = list_failures(slotlab, *args)
    assert [cell for cell in failures if "no owner" in failures[cell]] == ["stops 5,4"]
    one, two = (slotlab.output("crash-points", *args, "--threads", n, status=1) for n in (1, 2))
    assert one == two


def test_a_terminal_gets_progress_and_the_same_report(slotlab):
    args = ["crash-points", WRONG_ORDER, "--process", "operator", "--delays", "1"]
    command = [slotlab.path, *args, "--no-frequency"]
    screen, terminal = pty.openpty()
    with subprocess.Popen(
        command, cwd=ROOT, stdout=subprocess.PIPE, stderr=terminal, text=True
    ) as process:
        os.close(terminal)
        drawn = b""
        with contextlib.suppress(OSError), open(screen, "rb", buffering=0) as file:
            while chunk := file.read(4096):  # Linux reports the end as an error
                drawn += chunk
        assert process.stdout.read() == slotlab.output(*args, status=1)
    assert b"checked 0 of 6 cells" in drawn


@pytest.mark.parametrize("label", ["start", "end", "1 (A, slot 7)"])
def test_any_label_selects_its_cell(slotlab, write_file, label):
    text = FAIR_WRONG_ORDER.replace("step: 5", f'step: "{label}"')
    path = write_file(text.replace("between-steps: [5, 4], ", ""))
    failures = list_failures(slotlab, path, "--process", "operator", "--delays", 0)
    assert [cell for cell in failures if "no owner" in failures[cell]] == [f"stops {label},4"]


@pytest.mark.no_sanitize
def test_invalid_input_and_truncated_search(slotlab):
    slotlab.expect_error("textbook model", "crash-points", EQUAL_EPOCHS)
    slotlab.expect_error("no operator", "crash-points", "scenarios/lessons/04-ask.yaml")
    slotlab.expect_error(
        "unknown node or operator 'D'", "crash-points", WRONG_ORDER, "--process", "D"
    )
    slotlab.expect_error("--repair", "crash-points", WRONG_ORDER, "--repair", "glue")
    slotlab.expect_error("unknown dialect", "crash-points", WRONG_ORDER, "--dialect", "redis-9.9")
    slotlab.expect_error("No such file", "crash-points", "scenarios/none.yaml")
    truncated = slotlab.json("crash-points", "reshard", "--process", "operator", *TINY, status=3)
    assert {cell["label"] for cell in truncated["cells"]} == {"unknown"}


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
@pytest.mark.no_sanitize
@pytest.mark.long
def test_fix_deletes_keys(slotlab, tmp_path, dialect):
    """Observed on Redis 8.6.2 and 8.8.0, Valkey 9.0.3 and 9.1.0: docs/findings.md."""
    path = tmp_path / "mine.yaml"
    args = ("reshard", "--process", "operator", "--dialect", dialect, "--repair", "fix")
    assert "possibly data loss" in list_failures(slotlab, *args, "--out", path)["stops 2,3"]
    report = slotlab.json("check", path, "--abort", "--between", "2,3", status=1)
    assert report["extent"]["keys_lost"] == 1


REASSIGNED_RANGE = """title: A range is deleted and added again
dialect: redis-8
cluster:
  A: {epoch: 1, slots: [5-20]}
operator:
  steps:
    - {step: 1, to: A, send: CLUSTER DELSLOTSRANGE 5 6}
    - {step: 2, to: A, send: CLUSTER ADDSLOTSRANGE 5 6}
"""


def test_fix_repairs_each_slot_of_a_range_after_the_procedure(slotlab, write_file):
    args = ("--process", "operator", "--delays", 1)
    path = write_file(REASSIGNED_RANGE)
    assert list_failures(slotlab, path, *args) == {"stops 1,2": "possibly no owner"}
    slotlab.output("crash-points", path, *args, "--repair", "fix", status=0)
    path = write_file(REASSIGNED_RANGE.replace("5 6", "5 13"))
    slotlab.output("crash-points", path, *args, "--repair", "fix", status=0)


def test_unreached_steps(slotlab, write_file):
    args = ("crash-points", write_file(UNREACHABLE_FAULT), "--process", "operator")
    assert slotlab.json(*args, status=3)["answer"] == "INCONCLUSIVE"


def test_truncated_orders(slotlab):
    args = ("crash-points", RIGHT_ORDER, PERMUTE, "--keep", "1<2<3<4<6,4<5", *TINY)
    report = slotlab.json(*args, status=3)
    assert (report["answer"], report["necessary"]) == ("INCONCLUSIVE", [])


@pytest.mark.parametrize("constraint", ("1", "1<2<", "1<2,3", ""))
def test_malformed_constraint(slotlab, constraint):
    slotlab.expect_error("--keep", "crash-points", WRONG_ORDER, PERMUTE, "--keep", constraint)


def test_orders_with_an_unreachable_fault(slotlab):
    args = ("crash-points", WRONG_ORDER, PERMUTE, "--keep", "1<2<3<4<5<6")
    assert is_unchecked(slotlab.json(*args, status=3), "every order reverses the steps")


def test_blocked_order_is_inconclusive(slotlab, write_file):
    # B accepts step 1 only after step 2 has made it the owner.
    text = UNREACHABLE_STEP.replace("SETSLOT 7 STABLE", "SETSLOT 7 NODE B", 1)
    report = slotlab.json("crash-points", write_file(text), PERMUTE, "--keep", "1<3,2<3", status=3)
    assert [order["answer"] for order in report["orders"]] == ["INCONCLUSIVE", "PASS"]
