"""What `check` says if its search has only some slots or keys, or the question cannot be asked.

tests/properties/slot_reduction_test.cc compares the verdicts with those of the whole scenario.
"""

import pytest

from harness import ROOT, SMALL_MODEL, is_unchecked

pytestmark = pytest.mark.check_options("--no-frequency")

DATA = ROOT / "tests/data/reduction"
TWO_MASTERS = "title: t\ncluster: {A: {slots: [0-999], keys: {%s}}, B: {slots: [1000-1999]}}\n"
SAFE = TWO_MASTERS + "operator: {migrate: %s, to: B}\ncheck: {always: [no-key-loss]}\n"
SIZED = "title: t\ncluster: {masters: 3}\n"
LISTED = """title: t
cluster: {A: {slots: [0-5460]}, B: {slots: [5461-10922]}, C: {slots: [10923-16383]}}
"""


@pytest.mark.parametrize("name, lost", [("keys-in-the-middle", 15), ("counted-keys", 20)])
def test_search_finds_the_loss_of_the_timed_runs(timed, name, lost):
    report = timed.json("check", DATA / f"{name}.yaml", status=1)
    assert report["properties"][0]["verdict"] == "violated"
    assert report["timed_runs"]["extent"]["keys_lost"]["worst"] == lost


def test_source_of_two_reshards_stays_a_master(slotlab):
    args = ("check", DATA / "two-from-one-source.yaml", "--delays", 0, "--goal")
    slotlab.output(*args, "A.role = replica", status=3)
    slotlab.output(*args, "owner(9) = B and owner(19) = C")


def test_condition_keeps_its_slot(slotlab):
    slotlab.output("check", DATA / "check-before-reshard.yaml", "--delays", 0)


@pytest.mark.parametrize("keys, slots", [("0-2: 1", "0-2"), ("0-0: 4", "0")])
def test_the_whole_scenario_is_tried_if_it_may_fit(timed, write_file, keys, slots):
    for options in ([], ["--no-reduction"]):
        whole = timed.json("check", write_file(SAFE % (keys, slots)), *options)
        assert whole["answer"] == "PASS" and "reduced-slots" not in whole["assumptions"]


@pytest.mark.parametrize("keys, slots", [("0-69: 1", "0-69"), ("0-0: 2100", "0")])
@pytest.mark.long
def test_only_the_whole_scenario_passes(timed, write_file, keys, slots):
    path = write_file(SAFE % (keys, slots))
    report = timed.json("check", path)
    assert report["complete"] and report["timed_runs"]["runs"] > 0
    assert (report["answer"], report["properties"][0]["verdict"]) == ("NO FAILURE FOUND", "bounded")
    assert report["title"] == "t" and "reduced-slots" in report["assumptions"]
    assert timed.json("check", path, "--no-frequency")["answer"] == "NO FAILURE FOUND"


def test_scenario_that_is_too_large_stays_reduced(slotlab, write_file):
    report = slotlab.json("check", write_file(SAFE % ("0-499: 1", "0-499")), "--no-reduction")
    assert report["answer"] == "NO FAILURE FOUND" and "reduced-slots" in report["assumptions"]


def test_goal_keeps_what_it_names_and_is_never_proved_unreachable(slotlab, write_file):
    args = ("check", write_file(SAFE % ("0-99: 8", "0-99")), "--goal")
    slotlab.output(*args, "B.importing(50) = A")
    slotlab.output(*args, "B.key(k8{41432})")  # in slot 7
    slotlab.output(*args, "B.role = replica", status=3)
    slotlab.expect_error("counts all slots", *args, "slots(B) = 1100")


@pytest.mark.long
@pytest.mark.parametrize(
    "query, condition, status",
    [
        ("DBSIZE", "is 50000", 3),
        ("DBSIZE", "is not 0", 0),
        ("CLUSTER COUNTKEYSINSLOT 50", "is 500", 0),
        ("CLUSTER NODES", "contains 0-999", 3),
        ("CLUSTER INFO", "contains cluster_slots_assigned:2000", 3),
        ("CLUSTER INFO", "contains cluster_known_nodes:2", 0),
    ],
)
def test_true_condition_is_never_false(slotlab, write_file, query, condition, status):
    path = write_file(
        TWO_MASTERS % "0-99: 500"
        + f"""operators:
  look: {{steps: [{{step: n, to: A, send: {query}, expect: "{condition}"}}]}}
  move: {{migrate: 0-99, to: B, batch: 1000, wait-for: look}}
check: {{always: [slot-has-owner]}}
"""
    )
    report = slotlab.json("check", path, "--delays", 0, status=status)
    assert (report["states"] == 0) == (status == 3)


def test_fault_between_repeated_steps_occurs_once_at_any_slot(slotlab):
    args = ("check", "--slots", "0-99", "--crash", "C,C1", "--between", "1,2", "--delays", 0)
    slotlab.output(*args, "--goal", "C.state = permanently-down and C.owner(0) = B")
    slotlab.output(
        *args, "--goal", "C.state = permanently-down and C1.state = permanently-down", status=3
    )


def test_slot_that_is_moved_by_hand_takes_no_others_with_it(slotlab, write_file):
    """A then has 5,460 slots."""
    for count, status in ((5459, 3), (5460, 0)):
        path = write_file(
            SIZED + "max-delays: 0\noperators:\n  one: {migrate: 3000, to: B}\n"
            f"  two: {{tool: reshard 7.0, from: A, to: C, slots: {count}, wait-for: one}}\n"
        )
        slotlab.output("check", path, "--goal", "A.role = replica", status=status)


def test_reshard_from_a_promoted_replica_has_its_slots(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 2, replicas: 1}
operators:
  one: {steps: [{step: 1, to: A1, send: CLUSTER FAILOVER TAKEOVER}]}
  two: {tool: reshard 7.0, from: A1, to: B, slots: 100, wait-for: 1}
""")
    report = slotlab.json("check", path, "--delays", 0)
    assert "2 of 100 moving slots and 6 of 300 keys" in report["assumptions"]["reduced-slots"]


def test_count_of_a_single_slot_is_reduced_like_that_of_a_range(slotlab, write_file):
    path = write_file(SAFE % ("4: 500", "0-9"))
    report = slotlab.json("check", path, "--delays", 0)
    assert "3 of 500 keys" in report["assumptions"]["reduced-slots"]


@pytest.mark.long
def test_trace_of_a_reduced_tool_replays(slotlab, write_file, tmp_path):
    path = write_file(
        "title: t\ncluster: {masters: 6, replicas: 1}\n"
        "operator: {tool: rebalance 7.0, weights: {D: 2}}\n"
    )
    slotlab.output("check", path, "--crash", "D", "--trace", tmp_path / "a.trace", status=1)
    slotlab.expect(1, "moving slots", "show", tmp_path / "a.trace")


@pytest.mark.parametrize(
    "text, reason",
    [
        ((DATA / "no-move.yaml").read_text(), "use-empty-masters"),
        (SIZED + "operator: {tool: rebalance 7.0}\n", "threshold"),
        (SIZED + "operator: {tool: reshard 7.0, slot: 7, from: B, to: A}\n", "already owns"),
        (
            SIZED + "views: {A: {migrating: {7: B}}}\noperators:\n"
            "  one: {tool: reshard 7.0, from: A, to: B, slots: 9}\n"
            "  two: {tool: reshard 7.0, from: A, to: C, slots: 9}\n",
            "Please fix your cluster",
        ),
        (
            SIZED + "operators:\n  one: {tool: rebalance 7.0, weights: {A: 2}}\n"
            "  two: {tool: rebalance 7.0, weights: {A: 2}, wait-for: one}\n",
            "'two' would move no slot",
        ),
    ],
)
def test_tool_that_moves_nothing_is_inconclusive(slotlab, write_file, text, reason):
    text += "max-delays: 0\ncheck: {always: [slot-has-owner]}\n"
    report = slotlab.json("check", write_file(text), status=3)
    assert report["answer"] == "INCONCLUSIVE" and is_unchecked(report, reason)
    slotlab.output("check", write_file(text + "expect: {slot-has-owner: holds}\n"))


@pytest.mark.long
def test_second_attempt_has_work_if_the_first_can_fail(slotlab, write_file):
    tool = "tool: rebalance 7.0, weights: {A: 2}"
    path = write_file(SIZED + f"operators: {{one: {{{tool}}}, two: {{{tool}, wait-for: one}}}}\n")
    slotlab.output("check", path, "--abort", "--delays", 0)


def test_tool_plans_after_the_steps_that_it_waits_for(slotlab, write_file):
    path = write_file(
        "title: t\ncluster: {masters: 2}\nmax-delays: 0\noperators:\n"
        "  one: {migrate: 0-999, to: B}\n  two: {tool: rebalance 7.0, wait-for: one}\n"
    )
    slotlab.expect(0, "1,000 slots move from B to A", "check", path)


@pytest.mark.parametrize(
    "args, option",
    [
        (("--crash", "none", "--crash", "B"), "--crash"),
        (("--crash", "none", "--pause", "B"), "--crash"),
        (("--no-frequency", "--runs", 5), "--runs"),
        (("--no-frequency", "--traffic", 5), "--traffic"),
        (("--goal", "unowned", "--seed", 5), "--seed"),
        (("--goal", "unowned", "--fail-on", "transient"), "--fail-on"),
        ((SMALL_MODEL, "--no-reduction"), "--no-reduction"),
    ],
)
def test_option_without_effect_is_refused(timed, args, option):
    timed.expect_error(option + ":", "check", *args)


@pytest.mark.parametrize("option", ("--keys", "--traffic"))
def test_load_needs_slots(timed, write_file, option):
    timed.expect_error(option + ":", "check", write_file(SIZED), option, 5)


@pytest.mark.parametrize("operator", ("migrate: 0-9", "tool: reshard 7.0, slots: 10, from: A"))
def test_both_forms_of_a_cluster_have_the_same_defaults(slotlab, write_file, tmp_path, operator):
    for name, cluster in (("sized", SIZED), ("listed", LISTED)):
        path = write_file(cluster + f"operator: {{{operator}, to: B}}\n")
        report = slotlab.json("check", path, "--delays", 0, "--out", tmp_path / name)
        assert "of 30 keys" in report["assumptions"]["reduced-slots"]
    assert (tmp_path / "sized").read_text() == (tmp_path / "listed").read_text()


def test_saved_scenario_stays_without_keys(slotlab, write_file, tmp_path):
    path = write_file(TWO_MASTERS % "" + "operator: {migrate: 7, to: B}\nmax-delays: 0\n")
    slotlab.output("check", path, "--out", tmp_path / "saved.yaml")
    assert "no-keys" in slotlab.json("check", tmp_path / "saved.yaml")["assumptions"]
