"""The size that a question leaves open, and the reduction of large clusters."""

import itertools
import json

import pytest

from harness import SEED, list_reasons
from questions import generate_question

pytestmark = pytest.mark.check_options("--no-frequency")

# Valkey 9.1.0 confirms a loss on five masters; see tests/live/field_test.py.
SOURCE_CRASH = ("--dialect", "valkey-9", "--crash", "A", "--between", "4,5", "--delays", 1)
HARMLESS = ("--crash", "C", "--between", "1,2", "--delays", 0)


def check(slotlab, *args):
    return json.loads(slotlab.run("check", *args, "--json").stdout)


@pytest.mark.long
def test_failure_on_five_masters_is_found_and_saved(slotlab, tmp_path):
    scenario, trace = tmp_path / "a.yaml", tmp_path / "a.trace"
    files = ("--out", scenario, "--trace", trace)
    report = slotlab.json("check", *SOURCE_CRASH, *files, status=1)
    assert (report["masters"][0], len(report["pruned_nodes"])) == (5, 2)
    assert slotlab.json("check", scenario, status=1)["masters"] == [5]
    assert "A1" in slotlab.run("show", trace).stdout


def test_all_clear_names_its_sizes_and_saves_the_smaller(slotlab, tmp_path):
    report = slotlab.json("check", *HARMLESS, "--out", tmp_path / "a.yaml")
    assert (report["answer"], report["masters"]) == ("NO FAILURE FOUND", [3, 5])
    report = slotlab.json("check", tmp_path / "a.yaml")
    assert (report["answer"], report["masters"]) == ("NO FAILURE FOUND", [3])


@pytest.mark.long
def test_larger_cluster_moves_the_same_slots(slotlab):
    """Of five equal shares, slot 5000 would be in that of B."""
    report = slotlab.json("check", *SOURCE_CRASH, "--slots", 5000, status=1)
    assert report["masters"][0] == 5
    assert "operator -> B: CLUSTER SETSLOT 5000 IMPORTING A" in report["trace"]


@pytest.mark.long
def test_timed_runs_have_all_nodes(timed):
    small, large = (check(timed, *HARMLESS, "--masters", n, "--runs", 1) for n in (8, 30))
    assert small["states"] == large["states"]
    # Step 6 goes to one master after the other.
    windows = [
        check(timed, "--abort", "--masters", n, "--delays", 0, "--runs", 1)["timed_runs"]
        for n in (8, 30)
    ]
    assert windows[1]["window_us"] > 2 * windows[0]["window_us"]


@pytest.mark.long
def test_control_with_too_few_shards_misses_the_failure(slotlab):
    """With one shard less than the reduction keeps, the bystanders are no majority."""
    reduced = check(slotlab, *SOURCE_CRASH, "--masters", 6)
    assert "F" in reduced["pruned_nodes"] and "E" not in reduced["pruned_nodes"]
    whole = check(slotlab, *SOURCE_CRASH, "--masters", 6, "--no-reduction")
    control = check(slotlab, *SOURCE_CRASH, "--masters", 4)
    assert whole["pruned_nodes"] == []
    assert [each["status"] for each in (reduced, whole, control)] == ["failed", "failed", "passed"]


@pytest.mark.parametrize("node", ("K", "K1", "AX"))
def test_target_of_a_fault_is_kept(slotlab, node):
    report = slotlab.json("check", "--masters", 50, "--crash", node, *HARMLESS[2:])
    assert node not in report["pruned_nodes"] and len(report["pruned_nodes"]) > 85


def test_fault_can_occur_at_the_step_of_any_bystander(slotlab):
    slotlab.output("crash-points", "--masters", 8, "--process", "operator", "--delays", 0)


@pytest.mark.long
def test_sources_of_a_rebalance_have_representatives(slotlab, write_file):
    path = write_file(
        "title: t\ncluster: {masters: 12, replicas: 1}\n"
        "operator: {tool: rebalance 7.0, weights: {D: 3}}\n"
    )
    report = slotlab.json("check", path, "--crash", "H", status=1)
    assert "omits the moves from 9 of the sources" in report["assumptions"]["pruned-nodes"]
    assert ("H", "fault") in list_reasons(report)


MIDDLE_SOURCE = """title: B is the second of three sources
dialect: redis-8
cluster:
  A: {slots: [0-9], keys: {9: 1}}
  B: {slots: [10, 9000], keys: {10: 1}}
  C: {slots: [11-99], keys: {11: 1}}
  D: {slots: [100]}
  E: {slots: [101]}
  F: {slots: [102]}
operator: {migrate: 9-11, to: D}
"""


@pytest.mark.parametrize(
    "old, new",
    [
        ("B: {", "B: {dialect: redis-7.2, "),
        ("B: {", "B: {epoch: 9, "),
        ("[10, 9000]", "[10]"),  # It loses its last slot.
        ("operator", "  B1: {replica-of: B}\noperator"),
        ("operator", "views: {D: {epochs: {B: 0}}}\noperator"),
    ],
)
def test_source_that_differs_from_the_others_keeps_its_moves(slotlab, write_file, old, new):
    def moves_slot_10(text):
        args = ("--delays", 0, "--property", "procedure-terminates")
        checks = "check: {sometimes: [procedure-terminates]}\n"
        (witness,) = check(slotlab, write_file(text + checks), *args)["properties"]
        return any("SETSLOT 10 " in event for event in witness["trace"])

    assert not moves_slot_10(MIDDLE_SOURCE)
    assert moves_slot_10(MIDDLE_SOURCE.replace(old, new))


def test_destination_with_an_older_release_gets_a_key(slotlab, write_file):
    path = write_file(
        "title: t\ndialect: redis-8\noperator: {tool: rebalance 7.0, weights: {D: 0}}\ncluster:\n"
        "  A: {slots: [0-999]}\n  B: {slots: [1000-1999], dialect: redis-7.2}\n"
        "  C: {slots: [2000-2999]}\n  D: {slots: [3000-3299], keys: {3000-3299: 1}}\n"
    )
    assert "DUMP payload" in check(slotlab, path, "--delays", 0)["procedure_stop"]["reply"]


def test_generated_questions_have_the_verdict_of_all_shards(slotlab, tmp_path, pytestconfig):
    wanted, statuses = pytestconfig.getoption("scenarios") or 2, []
    for seed in itertools.count(SEED):
        dialect, args = generate_question(seed, tmp_path, masters=(6, 7, 8), replicas=[1])
        args += ["--dialect", dialect, "--delays", 1, "--max-states", "1M"]
        reduced = check(slotlab, *args)
        has_lost_shard = any(name.isalpha() for name in reduced["pruned_nodes"])
        if not has_lost_shard or 2 * statuses.count(reduced["status"]) >= wanted:
            continue  # Half of the questions are to be all-clears.
        whole = check(slotlab, *args, "--no-reduction")
        if whole["status"] == "inconclusive":
            continue
        assert reduced["status"] != "inconclusive", args
        assert reduced["answer"] == whole["answer"], args
        statuses.append(reduced["status"])
        if len(statuses) == wanted:
            break
