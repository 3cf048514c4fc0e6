"""A report names the worst damage of its run, gives the cause in order, and fits one screen.

--scenarios sets the number of generated failures and questions.
"""

import fcntl
import os
import pty
import random
import re
import struct
import subprocess
import termios

import pytest

from harness import SEED
from questions import generate_question

pytestmark = pytest.mark.check_options("--no-frequency")

FIRST_EXAMPLE = ("--crash", "B", "--between", "4,5")


def flatten(text):
    return " ".join(text.split())


def count_rows(text, columns=80):
    return sum(max(1, -(-len(line) // columns)) for line in text.splitlines())


def generate_failing_question(seed):
    """A fault of the source or the destination, or other steps than the documented ones."""
    rng = random.Random(seed)
    args = ["--dialect", rng.choice(["redis-8", "redis-8", "redis-7.0", "valkey-9"]), "--delays", 1]
    args += ["--masters", rng.choice([2, 3, 3, 3, 4]), "--max-states", "30k"]
    steps = list("12345")
    if rng.random() < 0.5:
        moved = steps.pop(rng.randrange(5))
        steps[(i := rng.randrange(5)) : i] = moved * rng.randrange(2)
        args += ["--order", ",".join(steps)]
    elif "redis-7.0" not in args and rng.random() < 0.3:
        args, steps = [*args, "--atomic"], list("12")
    fault = rng.choice(["--crash", "--crash", "--restart", "--pause", "--partition", "--failover"])
    window = rng.choice(list(zip(["start", *steps], [*steps, "end"])))
    return [*args, fault, rng.choice("AB"), "--between", ",".join(window)]


@pytest.mark.long
def test_trace_of_generated_failures_has_their_headline(slotlab, pytestconfig, tmp_path):
    """tests/properties/outcome_test.cc compares the outcome itself with what a client finds."""
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 10)):
        args = generate_failing_question(seed)
        report = slotlab.run("check", *args, "--threads", 1, "--trace", tmp_path / "t")
        assert report.returncode in (0, 1, 3), report.stderr
        if report.returncode == 1:
            shown = slotlab.output("show", tmp_path / "t", status=1).split("\n\n")[0]
            assert flatten(report.stdout).startswith(flatten(shown)), args


@pytest.mark.long
def test_reports_of_generated_questions_fit_one_screen(timed, pytestconfig, tmp_path):
    reports = {16: [], 32: []}
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 4)):
        dialect, args = generate_question(seed, tmp_path, masters=(None, 3, 4, 12))
        text = timed.run("check", *args, "--dialect", dialect, "--delays", 1, "--runs", 20).stdout
        reports[16 if text.startswith(("NO FAILURE FOUND", "PASS")) else 32].append(text)
    for limit, texts in reports.items():
        long = [text for text in texts if count_rows(text) > limit]
        assert len(long) <= max(3, len(texts) // 10), "\n".join(long)


def test_first_example(timed):
    text = timed.output("check", *FIRST_EXAMPLE, status=1)
    assert count_rows(text) <= 30
    _, causes, table, _ = text.split("\n\n")
    order = "1. .*B takes.* 2. B crashes.* 3. B1 is promoted.* 4. .*A gives"
    assert re.search(order, flatten(causes))
    assert re.findall(r"(?m)^  (\d)\. (\w+)", table) == [*zip("1234", ["B", "B", "B1", "A"])]
    for options in (["--no-frequency"], ["--seed", SEED], ["--seed", SEED, "--runs", 1]):
        report = timed.json("check", *FIRST_EXAMPLE, *options, status=1)
        assert report["outcome"] == "outage" and "slot 7 has no owner" in report["headline"]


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
        ("--crash C --replicas 0", "DOCUMENTED OUTAGE", "outage"),
        ("--crash A --replicas 0 --between start,1", "DOCUMENTED LOSS", "data loss"),
        ("--order 1,2,4,5 --crash none", "FAIL", "data loss"),
        ("--atomic --crash none --dialect handover", "NO FAILURE FOUND", "done"),
    ],
)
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
    slotlab.expect(1, "The search for data loss is incomplete", *args, "--max-states", 300)


def test_client_reloads_its_map_after_a_master_is_removed(timed):
    args = ("tests/data/field/drain-then-remove.yaml", "--delays", 0, "--runs", 3, "--traffic", 100)
    extent = timed.json("check", *args)["timed_runs"]["extent"]
    assert extent["slots_down"]["worst"] == 0 and extent["unavailable_us"]["worst"] < 1e6


@pytest.mark.long
@pytest.mark.parametrize(
    "question, phrases",
    [
        ("--crash B --between 3,4", ["its 3 keys are unreadable"]),
        ("--crash B --between 3,4 --keys 50", ["all its keys are unreadable"]),
        ("--crash B --between 2,3 --keys 50", ["some of its keys"]),
        ("--crash A --between 1,2", ["ignores the claim", "all clients of B get CLUSTERDOWN"]),
        ("--order 1,2,3,5 --crash none --slots 0-99", ["of the slots searched, slots 0, 99"]),
        ("--failover A --atomic --dialect valkey-9", ["Data loss: an acknowledged write"]),
        ("--masters 2 --crash A", ["slots of A", "only 1 of 2 masters"]),
        ("--crash A --between 4,5", ["loses its 3 keys", "two votes of C"]),
        ("--crash B --dialect redis-3.0 --between 6,end", ["before it has sent B1 its claim"]),
        ("--masters 4 --slots 0-99 --pause B --dialect valkey-8.0", ["migrate slot 0", "Outage"]),
        ("--order 1,2,4,5,6", ["Data loss: slot 7 loses its 3 keys", "Fix Add step 3"]),
        ("tests/data/field/open-slot-hides-lost-keys.yaml --restart B", ["FAIL Outage"]),
    ],
)
def test_report_has_the_point(slotlab, tmp_path, question, phrases):
    text = slotlab.output("check", *question.split(), "--trace", tmp_path / "t", status=1)
    assert all(phrase in flatten(text) for phrase in phrases), text
    shown = slotlab.output("show", tmp_path / "t", status=1)
    assert shown.split("\n\n")[:2] == text.split("\n\n")[:2]


def test_two_masters_of_a_shard_have_a_cause(slotlab, write_file):
    """A keeps slot 7 in the failover, so it loses its last slot to another shard."""
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3, replicas: 1}
servers: {allow-replica-migration: false}
operator: {steps: [{step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B}]}
check: {eventually-always: [one-master-per-shard]}
""")
    text = slotlab.output("check", path, "--failover", "A", status=1)
    assert re.search("A1 replaces A.* A gives up slot 7.* stays an empty master", flatten(text))
    assert "No cause" not in text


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
    timed.expect(1, "Safer Use atomic migration (--atomic)", *question, "--runs", 40)
    args = ("check", "--slots", "0-99", "--crash", "B", "--runs", 60)
    timed.expect(1, "rarer, but can hit all 100 slots", *args)


def test_finding_has_its_workaround(slotlab):
    slotlab.expect(0, "Safer Run one migration at a time", "check", "findings/moves-both-ways")


def test_list_of_dialects_has_the_other_method(timed):
    question = ("--crash", "B", "--atomic", "--dialect", "redis-8,valkey-9", "--runs", 10)
    text = flatten(timed.output("check", *question, status=1))
    assert text.count("With the six-step migration") == 2 and "repeat this with --dialect" in text


@pytest.mark.parametrize("columns", (64, 132))
def test_report_has_the_width_of_the_terminal(slotlab, columns):
    reader, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    command = [slotlab.path, "check", "--crash", "A", "--between", "1,2", "--runs", "10"]
    subprocess.run(command, stdout=terminal, env=os.environ | {"NO_COLOR": "1"}, check=False)
    text = b""
    while b"commands/s" not in text:
        text += os.read(reader, 4096)
    os.close(terminal), os.close(reader)
    assert columns - 20 < max(map(len, text.splitlines())) <= columns


def test_summary_of_fuzz_leads_to_the_details(slotlab):
    text = slotlab.output("fuzz", "--count", 40, status=1)
    assert count_rows(text) <= 30
    command = re.search("Details +slotlab (.*)", text)[1].split()
    assert "\n  1. " in slotlab.output(*command, status=1)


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
    assert "B gives up" not in slotlab.output("check", path, "--crash", "A", status=1)


@pytest.mark.parametrize("question", [("--crash", "A"), ("--goal", "A.owner(99) = B")])
def test_trace_of_a_range_replays_on_the_page(slotlab, tmp_path, question):
    slotlab.run("check", "--slots", "0-99", *question, "--delays", 0, "--trace", tmp_path / "t")
    slotlab.output("show", tmp_path / "t", "--format", "html")
