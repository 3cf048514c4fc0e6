"""Tests random search, scenario generation, goals and shrinking."""

import pytest

from harness import RIGHT_ORDER, UNREACHABLE_FAULT, WRONG_ORDER, save_counterexample


@pytest.mark.no_sanitize
def test_result_is_reproducible_at_any_thread_count(slotlab):
    one = slotlab.json("find", WRONG_ORDER, "--threads", "1", status=1)
    assert one == slotlab.json("find", WRONG_ORDER, "--threads", "3", status=1)
    again = slotlab.json(*one["seeds"]["again"].split()[1:], status=1)
    assert again["events"] == one["events"]
    assert [item["name"] for item in one["seeds"]["faults"]] == [
        "stop of operator",
        "crash of B for good between steps 5 and 4",
    ]


@pytest.mark.no_sanitize
def test_reports_faults_that_never_fired(slotlab):
    report = slotlab.output(
        "find", WRONG_ORDER, "--property", "owned", "--steps", "1", "--seeds", "64", status=3
    )
    assert "crash of B for good between steps 5 and 4" in report
    assert "NEVER FIRED" in report


# Covers an idle operator, a liveness property, and faults in a quiescent cluster.
@pytest.mark.parametrize(
    "name, dialect, violated",
    (
        ("no-collision-resolution", "redis-7.0-epoch-collision-resolved", "unique-epochs"),
        ("update-to-replicas", "redis-7.0-update-to-replicas", "procedure-done leads to agreed"),
    ),
)
@pytest.mark.no_sanitize
def test_finds_seeded_bugs(slotlab, name, dialect, violated):
    file = f"scenarios/rules/{name}.yaml"
    args = ("find", file, "--property", violated, "--seeds", "256")
    slotlab.output(*args, "--dialect", dialect, status=1)
    slotlab.output(*args, status=3)  # with the rule on


# A deadlock is a liveness violation without a cycle.
@pytest.mark.no_sanitize
def test_finds_deadlock(slotlab):
    report = slotlab.json("find", "scenarios/findings/moves-both-ways.yaml", status=1)
    assert report["property"] == "procedure-ends"


# For redis-7.0, seed 2 generates two migrations in which one node is both source and target.
@pytest.mark.no_sanitize
def test_known_finding_is_rediscovered_and_can_be_suppressed(slotlab, tmp_path):
    args = ("survey", "--seed", "2", "--situations", "1")
    report = slotlab.json(*args, "--threads", "1", "--out", tmp_path, status=1)
    assert report == slotlab.json(*args, "--threads", "2", status=1)
    assert {cause["property"] for cause in report["causes"]} == {"keys-kept"}
    assert "epoch kept: already the greatest" in report["causes"][0]["reasons"]
    shown = slotlab.output("show", tmp_path / "cause-1.trace", status=1)
    assert "CLUSTER SETSLOT" in shown
    finding = "scenarios/findings/two-reshards-at-once.yaml"
    known = slotlab.json(*args, "--known", finding)
    assert [cause["known"] for cause in known["causes"]] == [finding]
    for dialect in ("redis-3.0", "redis-8", "valkey-9"):  # all generated scenarios must load
        report = slotlab.json(
            "survey",
            "--dialect",
            dialect,
            "--situations",
            "200",
            "--runs",
            "1",
            "--steps",
            "1",
            status=1,
        )
        assert report["situations"] == 200
    slotlab.expect_error("there is no 'redis-1'", "survey", "--dialect", "redis-1")
    slotlab.expect_error("survey: there is no 'nowhere'", "survey", "--known", "nowhere")


def save_passing_trace(slotlab, tmp_path):
    path = tmp_path / "quiet.trace"
    slotlab.output("show", RIGHT_ORDER, "--seed", "1", "--trace", path)
    return path


@pytest.mark.no_sanitize
def test_shrinks_a_trace(slotlab, tmp_path):
    big = save_counterexample(slotlab, tmp_path)
    small = tmp_path / "small.trace"
    report = slotlab.json("find", big, "--trace", small)
    assert report["smallest"]
    assert report["after"] == {"faults": 0, "events": 4, "switches": 0}
    slotlab.output("show", small, status=1)
    first = small.read_bytes()
    slotlab.output("find", big, "--trace", small)
    assert small.read_bytes() == first
    slotlab.expect_error("violates nothing", "find", save_passing_trace(slotlab, tmp_path))
    slotlab.expect_error("is made smaller", "find", big, "--goal", "unowned")


@pytest.mark.no_sanitize
def test_goal_is_reached_or_proved_unreachable(slotlab, tmp_path):
    goal = "A.owner(7) = B and B.state = gone"
    saved = tmp_path / "goal.trace"
    report = slotlab.json("find", WRONG_ORDER, "--goal", goal, "--trace", saved)
    assert (report["answer"], len(report["events"])) == ("found", 5)
    assert slotlab.json("find", saved)["goal"] == goal
    random_report = slotlab.json("find", WRONG_ORDER, "--goal", goal, "--seeds", "1000")
    assert (random_report["answer"], len(random_report["events"])) == ("found", 5)
    assert slotlab.json("find", RIGHT_ORDER, "--goal", "unowned")["answer"] == "there is none"
    slotlab.output("find", RIGHT_ORDER, "--goal", "unowned", "--max-depth", "2", status=3)
    slotlab.output("find", RIGHT_ORDER, "--goal", "unowned", "--seeds", "10", status=3)
    slotlab.expect_error("--goal:1:3", "find", RIGHT_ORDER, "--goal", "A.ower(7) = B")
    slotlab.expect_error("--goal:1:14", "find", RIGHT_ORDER, "--goal", "A.owner(7) = D")
    slotlab.expect_error("--goal:1:9", "find", RIGHT_ORDER, "--goal", "A.owner(99) = B")
    slotlab.expect_error("the end", "find", RIGHT_ORDER, "--goal", "not (unowned")
    slotlab.expect_error(
        "longer than 4096 bytes", "find", RIGHT_ORDER, "--goal", "not " * 22000 + "owned"
    )
    slotlab.expect_error("control character 0x0a", "find", RIGHT_ORDER, "--goal", "A.owner(7)\n= B")


def test_unreachable_fault(slotlab, write_file):
    slotlab.expect(3, "NOT FOUND", "find", write_file(UNREACHABLE_FAULT), "--goal", "unowned")


def test_shrinking_times_out(slotlab, tmp_path):
    trace = tmp_path / "run.trace"
    slotlab.run("show", WRONG_ORDER, "--seed", 32, "--trace", trace)
    slotlab.expect(3, "shrinking stopped early", "find", trace, "--time", "1ms")


def test_scenario_generation_times_out(slotlab):
    slotlab.expect(3, "INCONCLUSIVE", "survey", "--time", "1ms")
