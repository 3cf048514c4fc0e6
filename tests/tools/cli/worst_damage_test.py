"""A result names the worst damage of its run, and gives the cause in order."""

import pytest

from harness import SEED, find_told, find_violation, list_reasons

pytestmark = pytest.mark.check_options("--no-frequency")

FIRST_EXAMPLE = ("--crash", "B", "--between", "4,5")


@pytest.mark.long
def test_first_example(timed):
    for options in (["--no-frequency"], ["--seed", SEED], ["--seed", SEED, "--runs", 1]):
        report = timed.json("check", *FIRST_EXAMPLE, *options, status=1)
        assert report["outcome"] == "outage" and report["extent"]["slots_without_owner"] == 1
        assert "lot 7 " in find_told(report)["text"]


@pytest.mark.parametrize(
    "question, answer, outcome",
    [
        # Step 1 would end the loop of redirections, unless B has been replaced.
        ("--order 2,1,3,4,5 --abort --between 2,1", "DOCUMENTED OUTAGE", "outage"),
        ("--order 2,1,3,4,5 --abort --crash B --between 2,1", "FAIL", "outage"),
        ("--abort --crash A --between 1,2", "FAIL", "outage"),
        ("--abort --between 2,3", "NO FAILURE FOUND", "unfinished"),
        ("--crash B --between 1,2", "FAIL", "outage"),
        ("--crash B --between 2,3 --dialect valkey-9", "NO FAILURE FOUND", "unfinished"),
        ("--crash C --replicas 0", "DOCUMENTED LOSS", "data loss"),
        ("--crash A --replicas 0 --between start,1", "DOCUMENTED LOSS", "data loss"),
        ("--order 1,2,4,5 --crash none", "FAIL", "data loss"),
        ("--atomic --crash none --dialect handover", "NO FAILURE FOUND", "done"),
    ],
)
@pytest.mark.long
def test_search_and_timed_runs_have_the_answer(timed, question, answer, outcome):
    args, status = ("check", *question.split(), "--masters", 3, "--delays", 0), answer == "FAIL"
    assert timed.json(*args, "--no-frequency", status=status)["answer"] == answer
    report = timed.json(*args, "--runs", 5, "--seed", SEED, status=status)
    runs = report["timed_runs"]
    assert (report["answer"], report["outcome"]) == (answer, outcome)
    assert runs["outcomes"][outcome]["runs"] == runs["runs"] > 0
    assert runs["failed"]["runs"] == status * runs["runs"]


def test_search_says_if_it_cannot_look_for_data_loss(slotlab):
    args = ("check", "--crash", "B", "--between", "3,4")
    assert slotlab.json(*args, status=1)["unsearched"] is None
    assert "incomplete" in slotlab.json(*args, "--max-states", 300, status=1)["unsearched"]


def test_client_reloads_its_map_after_a_master_is_removed(timed):
    args = ("tests/data/field/drain-then-remove.yaml", "--delays", 0, "--runs", 3, "--traffic", 100)
    extent = timed.json("check", *args)["timed_runs"]["extent"]
    assert extent["slots_down"]["worst"] == 0 and extent["unavailable_us"]["worst"] < 1e6


def test_two_masters_of_a_shard_have_a_cause(slotlab, write_file):
    """A keeps slot 7 in the failover, so it loses its last slot to another shard."""
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 1}
servers: {allow-replica-migration: false}
operator: {steps: [{step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}]}
check: {eventually-always: [one-master-per-shard]}
""")
    report = slotlab.json("check", path, "--failover", "A", status=1)
    assert list_reasons(report)[-2:] == [("A1", "promote/manual"), ("A", "give-up-slot/claim")]
    last = find_violation(report)["chain"][-1]["text"]
    assert "slot 7" in last and "stays an empty master" in last


def test_shrinking_adds_no_delay(slotlab):
    """The loss does not need A1, but with 0 delays it gets both batches before the crash."""
    trace = slotlab.json("check", "--crash", "B", "--between", "3,4", status=1)["trace"]
    assert sum(event.startswith("A -> A1: replicated DEL") for event in trace) == 2


@pytest.mark.long
def test_safer_alternative_is_what_its_option_gives(timed):
    question = ("check", "--crash", "A", "--masters", 3, "--keys", 100, "--delays", 0)
    own = timed.json(*question, "--runs", 40, status=1)
    low = own["timed_runs"]["failed"]["low"]
    assert [each["runs"] for each in own["alternatives"]] == [20, 20]
    for each in own["alternatives"]:
        other = timed.json(*question, *each["option"].split(), "--runs", 20)["timed_runs"]
        assert each["safer"] and other["failed"]["high"] < low
        assert each["outcomes"] == other["outcomes"]


def test_later_reshard_has_the_next_slots(timed, write_file):
    """redis-cli takes the lowest slots that the source still has, here 100-199."""
    path = write_file("""title: t
cluster: {masters: 3}
operators:
  x: {tool: reshard 8.0, from: A, to: B, slots: 100}
  y: {tool: reshard 8.0, from: A, to: C, slots: 100, wait-for: x}
""")
    runs = timed.json("check", path, "--keys", 5, "--runs", 1, "--delays", 0)["timed_runs"]
    assert (runs["slots"], runs["keys"], runs["worst_run"]["slots_moved"]) == (200, 1000, 200)
    timed.output("check", path, "--goal", "A.owner(199) = C and procedure-done", "--delays", 0)
    timed.output("check", path, "--goal", "demoted", "--delays", 0, status=3)


@pytest.mark.long
def test_rebalance_after_a_crash_drains_no_other_master(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1}
operator: {tool: rebalance 7.0, weights: {A: 0}}
""")
    reasons = list_reasons(slotlab.json("check", path, "--crash", "A", status=1))
    assert reasons and "B" not in [node for node, reason in reasons if "give-up-slot" in reason]


@pytest.mark.parametrize("question", [("--crash", "A"), ("--goal", "A.owner(99) = B")])
def test_trace_of_a_range_replays_on_the_page(slotlab, tmp_path, question):
    slotlab.run("check", "--slots", "0-99", *question, "--delays", 0, "--trace", tmp_path / "t")
    slotlab.output("show", tmp_path / "t", "--format", "html")
