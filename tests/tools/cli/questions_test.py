"""The default search of `check`, on failures that servers confirm and on generated questions."""

import json
import random

import pytest

import operations
from harness import SEED, bound_count
from questions import DEFAULT_BUDGET_STATES, FIVE_TIMES_THE_BUDGET, generate_question

pytestmark = pytest.mark.check_options("--no-frequency")


def check(slotlab, *args):
    return json.loads(slotlab.run("check", *args, "--json").stdout)


# Each is confirmed on Redis 8.8.0 or Valkey 9.1.0, and needs two delays or other config epochs.
@pytest.mark.parametrize(
    "question",
    (
        "--crash A --between 3,4",
        "--crash A --between 4,5",
        "--pause A --between 4,5",
        "--restart A --between 2,3",
        "--masters 4 --partition A --between start,1",
        "--dialect valkey-9 --masters 4 --pause A --between 1,2",
        "--dialect valkey-9 --crash B --between 4,5",
        "tests/data/field/atomic-destination-fails.yaml --delays 1",
    ),
)
def test_rare_failure_is_found(slotlab, question):
    assert slotlab.json("check", *question.split(), status=1)["answer"] == "FAIL"


@pytest.mark.parametrize("extra_states", (1, 2, 3))  # Each budget has other seeds.
def test_rare_failure_is_found_with_other_seeds(slotlab, extra_states):
    budget = ("--max-states", DEFAULT_BUDGET_STATES + extra_states)
    slotlab.output("check", "--pause", "A", "--between", "4,5", *budget, status=1)


def test_failure_that_needs_two_stale_nodes_is_found_with_most_seeds(slotlab):
    """A1 and C must both miss B's claim for two elections. Redis 8.8.0 confirms the loss."""
    question = ("--crash", "A", "--between", "4,5", "--max-states")
    answers = [check(slotlab, *question, DEFAULT_BUDGET_STATES + i)["answer"] for i in range(1, 6)]
    assert answers.count("FAIL") >= 3, answers


def test_reduced_levels_agree_with_the_unreduced_ones(slotlab, tmp_path, pytestconfig):
    def summarize(report):
        return report["answer"], [] if report["answer"] == "FAIL" else report["tolerated"]

    wanted, compared = pytestconfig.getoption("scenarios") or 6, 0
    for seed in range(SEED, SEED + 10 * wanted):
        dialect, args = generate_question(seed, tmp_path)
        args += ["--dialect", dialect, "--delays", 1 + seed % 2, "--max-states", "400k"]
        unreduced = check(slotlab, *args, "--no-reduction")
        if unreduced["status"] == "inconclusive":
            continue
        assert summarize(check(slotlab, *args)) == summarize(unreduced), args
        compared += 1
        if compared == wanted:
            break
    assert compared == wanted


def generate_bystander_question(seed):
    """C or its replica fails. Steps in a wrong order, or a second fault, make failures likely."""
    rng = random.Random(seed)
    fault = rng.choice(("--crash", "--restart", "--pause", "--partition", "--failover"))
    args = [fault, "C" if fault == "--failover" else rng.choice(("C", "C", "C1")), "--keys", 1,
            "--masters", rng.choice((3, 3, 4)), "--dialect", rng.choice(("redis-8", "valkey-9"))]
    second = "--failover" if fault == "--crash" else "--crash"
    return args + rng.choice(([], ["--atomic"], ["--order", ",".join(rng.sample("123456", 6))],
                              ["--order", "1,2,3," + ",".join(rng.sample("456", 2))],
                              [second, rng.choice("AB")]))


def test_bystander_fault_has_the_answer_of_the_unreduced_search(slotlab, pytestconfig):
    wanted, answers = pytestconfig.getoption("scenarios") or 6, []
    for seed in range(SEED, SEED + 3 * wanted):
        args = [*generate_bystander_question(seed), "--delays", 1, "--no-frequency"]
        unreduced = check(slotlab, *args, "--no-reduction", "--max-states", "1M")
        if unreduced["status"] == "inconclusive":
            continue
        reduced = check(slotlab, *args)
        assert reduced["answer"] == unreduced["answer"], args
        assert unreduced["unsearched"] or reduced["outcome"] == unreduced["outcome"], args
        answers.append(reduced["answer"])
        if len(answers) == wanted:
            break
    assert len(answers) == wanted


@pytest.mark.parametrize("question", ("tests/data/speed/bystander-stalls.yaml", "--partition C"))
def test_bystander_fault_has_a_conclusive_answer(timed, question):
    report = check(timed, *question.split())
    assert report["status"] == "passed" and report["timed_runs"]["runs"] >= 100
    assert report["bounded"]["completed_delays"] == 1 or "did not fit" in report["searched"]


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
def test_bystanders_of_a_join_are_omitted_without_changing_the_answer(slotlab, write_file, dialect):
    masters, answers = "ABCDEF", set()
    cluster = operations.make_cluster(masters, 100) | {"New": {"joined": False}}
    operators = operations.make_operators(random.Random(0), "new master", dialect, masters, 1, True)
    for faults in ([], [{"crash": "A", "restart": "never"}], [{"crash": "New", "restart": "never"}],
                   [{"crash": "D", "restart": "never"}], [{"failover": "A"}]):
        scenario = {"title": "t", "cluster": cluster, "operators": operators, "faults": faults}
        args = (write_file(json.dumps(scenario)), "--dialect", dialect, "--delays", 0)
        reduced, unreduced = (check(slotlab, *args, *more) for more in ([], ["--no-reduction"]))
        assert "of 13 nodes" in str(reduced["assumptions"])
        assert reduced["answer"] == unreduced["answer"], faults
        # The runs with a client are a sample, of which a smaller cluster gets a greater one.
        loses_sampled_write = reduced["outcome"] == "data loss" and any(
            job.get("added_command") and job["stopped_by"] == "decided" for job in reduced["jobs"]
        )
        # A smaller cluster introduces a new node sooner, so the same race can take a delay.
        if reduced["outcome"] != unreduced["outcome"] and not loses_sampled_write:
            assert check(slotlab, *args[:-1], 1)["outcome"] == unreduced["outcome"], faults
        answers.add(reduced["answer"])
    assert {"FAIL", "NO FAILURE FOUND"} <= answers


@pytest.mark.parametrize("name", ("two-reads", "two-observers", "health-checks"))
def test_bystander_that_decides_the_outcome_is_searched(slotlab, name):
    args = (f"tests/data/merging/{name}.yaml", "--delays", 1, "--no-frequency")
    assert check(slotlab, *args, "--no-reduction")["answer"] == "FAIL"
    assert check(slotlab, *args)["answer"] == "FAIL"


def test_election_of_a_bystander_matters_if_a_source_takes_an_epoch(slotlab):
    """Only the walks find this run, and with the default budget only two times in three."""
    path = "tests/data/merging/there-and-back.yaml"
    assert check(slotlab, path, *FIVE_TIMES_THE_BUDGET)["answer"] == "FAIL"


def test_greater_budget_seldom_finds_more(slotlab, tmp_path):
    missed = []
    for seed in range(SEED, SEED + 15):
        dialect, args = generate_question(seed, tmp_path)
        args += ["--dialect", dialect]
        if check(slotlab, *args)["status"] != "passed":
            continue
        if check(slotlab, *args, *FIVE_TIMES_THE_BUDGET)["status"] != "passed":
            missed.append(args)
    assert len(missed) <= bound_count(15, 0.02), missed
