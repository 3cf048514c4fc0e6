"""The wording and layout of reports, the result that all commands share, and `check --goal`.

Tests of behaviour assert the fields of --json, so that they do not depend on the wording.
--scenarios sets the number of generated failures.
"""

import contextlib
import fcntl
import json
import math
import os
import pty
import re
import shutil
import struct
import subprocess
import termios

import pytest

from command_faults_test import IGNORES_ERRORS
from delays_test import FAILOVER, find_ladder
from frequency_test import NO_STEP_2, ONE_SLOT, THIRD
from harness import (
    RIGHT_ORDER,
    ROOT,
    SEED,
    SMALL_MODEL,
    TRANSCRIPT,
    UNREACHABLE_FAULT,
    WRONG_ORDER,
    flatten,
    run_on_terminal,
    split_report,
)
from questions import generate_failing_question

pytestmark = pytest.mark.check_options("--no-frequency")

COMMON_KEYS = ["format", "status", "findings", "unchecked", "assumptions"]
FINDING_KEYS = ["property", "severity", "outcome", "cause", "seed", "reproduce"]
STATUSES = {0: "passed", 1: "failed", 3: "inconclusive"}
ORDERS = ["--permute-steps", "--keep", "1<2<3<4<6,3<5<6"]
OWNER = "slot-has-owner"
BETWEEN = ("--crash", "B", "--between", "4,5")
MODIFIED = "redis-7.0-vote-persisted"
RIGHT_WITH_FAULTS = ROOT / "scenarios/manual/right-order.yaml"


def assert_readable(text, max_lines):
    lines = text.splitlines()
    assert len(lines) <= max_lines, text
    assert max(map(len, lines)) <= 80, text
    assert not re.search(r"no longer true|1638[0-2]|after \d+ events", text), text


def assert_same_run(shown, checked):
    """Compares `show` on a trace with `check`. The trace has the sizes of the search."""
    shown, checked = split_report(shown), split_report(checked)
    damage = re.match(r"FAIL (?:Outage: |Data loss: )?.(.*?)\. ", shown["Answer"])[1]
    assert damage in checked["Table"] and shown["Story"] == checked["Story"]


def count_rows(text, columns=80):
    return sum(max(1, -(-len(line) // columns)) for line in text.splitlines())


@pytest.mark.parametrize(
    "args, status, found",
    [
        (["check", RIGHT_ORDER], 0, None),
        (["check", WRONG_ORDER], 0, OWNER),  # expected
        (["check", WRONG_ORDER, "--crash", "B"], 1, OWNER),
        (["check", RIGHT_ORDER, "--max-depth", 2], 3, None),
        (["check", RIGHT_ORDER, WRONG_ORDER], 0, None),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--dialect", "redis-7.0-bump-on-import"], 1, OWNER),
        (["check", RIGHT_ORDER, WRONG_ORDER, "--max-depth", 2], 3, None),
        (["crash-points", WRONG_ORDER, "--process", "operator"], 1, OWNER),
        (["crash-points", "reshard", "--process", "operator", "--max-states", 2], 3, None),
        (["crash-points", WRONG_ORDER, *ORDERS], 1, OWNER),
        (["crash-points", RIGHT_ORDER, *ORDERS, "--keep", "4<5", "--max-states", 2], 3, None),
        (["compare", TRANSCRIPT], 0, None),
    ],
    ids=lambda value: " ".join(map(str, value)) if isinstance(value, list) else None,
)
def test_common_keys(slotlab, args, status, found):
    report = slotlab.json(*args, status=status)
    assert list(report)[:5] == COMMON_KEYS and report["status"] == STATUSES[status]
    assert all(isinstance(text, str) for text in report["assumptions"].values())
    assert report["unchecked"] or status != 3
    assert all(list(finding)[:6] == FINDING_KEYS for finding in report["findings"])
    properties = [finding["property"] for finding in report["findings"]]
    assert found in properties if found else not properties


def test_goal_that_is_reached_against_the_expectation_is_told(slotlab, write_file):
    path = write_file("title: t\ncluster: {masters: 2}\noperator: {migrate: 7, from: A, to: B}\n"
                      "check: {sometimes: [procedure-done]}\n"
                      "expect: {procedure-done: unreachable}\n")
    parts = split_report(slotlab.output("check", path, status=1))
    assert "A run reaches procedure-done" in parts["Answer"] and "Step 4" in parts["Story"]


def test_missing_violation_is_a_finding(slotlab, write_file):
    text = (ROOT / RIGHT_ORDER).read_text().replace(f"{OWNER}: holds", f"{OWNER}: violated")
    (finding,) = slotlab.json("check", write_file(text), status=1)["findings"]
    assert (finding["property"], finding["severity"], finding["expected"]) == (OWNER, None, False)


@pytest.mark.parametrize(
    "args", [["check", "--delays", 0], ["show"], ["crash-points", "--delays", 0]]
)
@pytest.mark.long
def test_every_search_names_the_bound_on_imports(slotlab, args):
    path = ROOT / "tests/data/assumptions/import-retried-forever.yaml"
    output = slotlab.run(*args, path, "--json").stdout
    assert '"import-bound": "at most 3 attempts of an atomic import"' in output


def decide_goal(slotlab, status, path, goal, *options):
    report = slotlab.json("check", path, "--goal", goal, *options, status=status)
    (result,) = report["properties"]
    assert (result["name"], result["modality"]) == (goal, "sometimes")
    return result["verdict"], result["depth"], report["complete"]


def test_goal_is_reached(slotlab, tmp_path):
    goal = "A.owner(7) = B and B.state = permanently-down"
    saved = tmp_path / "goal.trace"
    assert decide_goal(slotlab, 0, WRONG_ORDER, goal, "--trace", saved)[:2] == ("holds", 5)
    assert "B crashes permanently" in slotlab.output("show", saved, status=1)


def test_goal_is_unreachable_only_after_a_complete_search(slotlab, write_file):
    assert decide_goal(slotlab, 1, RIGHT_ORDER, "unowned") == ("violated", None, True)
    slotlab.expect(1, "unowned is unreachable", "check", RIGHT_ORDER, "--goal", "unowned")
    for limit in (["--max-depth", 2], ["--delays", 1]):
        assert decide_goal(slotlab, 3, RIGHT_ORDER, "unowned", *limit)[0] == "inconclusive"
    slotlab.expect(3, "no run reaches", "check", write_file(UNREACHABLE_FAULT), "--goal", "unowned")


@pytest.mark.parametrize(
    "message, goal",
    [
        ("--goal:1:3", "A.ower(7) = B"),
        ("--goal:1:14", "A.owner(7) = D"),
        ("--goal:1:9", "A.owner(99) = B"),
        ("end of input", "not (unowned"),
        ("longer than 4096 bytes", "not " * 22000 + "crashed"),
        ("control character 0x0a", "A.owner(7)\n= B"),
    ],
)
def test_invalid_goal(slotlab, message, goal):
    slotlab.expect_error(message, "check", RIGHT_ORDER, "--goal", goal)


@pytest.mark.parametrize(
    "message, args",
    [
        ("a node or of an operator", ["findings/fix-under-traffic"]),
        ("textbook model", ["textbook:two-phase-commit/3"]),
        ("require a single scenario", [RIGHT_ORDER, WRONG_ORDER]),
    ],
)
def test_goal_is_never_ignored(slotlab, message, args):
    slotlab.expect_error(message, "check", *args, "--goal", "clients.state = done")


# Layout.


@pytest.mark.long
def test_first_example_without_timed_runs(slotlab):
    text = slotlab.output("check", *BETWEEN, status=1)
    assert_readable(text, 40)
    parts = split_report(text)
    assert parts["Answer"].startswith("FAIL An outage is possible: slot 7 has no owner")
    assert "B crashes between steps 4 and 5 while slot 7 moves" in parts["Answer"]
    assert "its 3 keys are unreadable" in parts["Table"] and "Needs: A race in" in parts["Table"]
    slotlab.expect(1, "Found with 1 delay.", "check", *BETWEEN, "--verbose")


def test_redirections_take_one_command(slotlab):
    text = slotlab.output("check", "redirections/moved-ask-tryagain")
    assert_readable(text, 40)
    assert re.search(r"MOVED 12182 \S+7001.*ASK 12182 \S+7002.*TRYAGAIN.*MOVED 12182 \S+7002",
                     split_report(text)["Story"])


def test_story_has_the_damaged_slot_inside_a_range(slotlab, write_file):
    text = (ROOT / "scenarios/atomic/cancelled-after-the-grant.yaml").read_text()
    text = text.replace("[3300,", "[3299-3301,").replace("3300 3300", "3299 3301")
    report = slotlab.output("check", write_file(text))
    assert re.search(r"End .* slot 3300\b", split_report(report)["Story"])


@pytest.mark.parametrize("columns", (64, 132))
def test_report_has_the_width_of_the_terminal(slotlab, columns):
    reader, terminal = pty.openpty()
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    command = [slotlab.path, "check", "--crash", "A", "--between", "1,2", "--runs", "10"]
    subprocess.run(command, stdout=terminal, env=os.environ | {"NO_COLOR": "1"}, check=False)
    os.close(terminal)
    text = b""
    with contextlib.suppress(OSError):  # end of output
        while part := os.read(reader, 4096):
            text += part
    os.close(reader)
    assert columns - 20 < max(map(len, text.splitlines())) <= columns


@pytest.mark.long
def test_summary_of_fuzz_leads_to_the_details(slotlab):
    text = slotlab.output("fuzz", "--count", 40, status=1)
    assert count_rows(text) <= 65 and text.count("\nHow the ") == 1  # a table and one story
    seed = re.findall(r"Example: --seed (\d+)", text)[-1]
    details = slotlab.output("fuzz", "--seed", seed, "--count", 1, status=1)
    assert " ms " in split_report(details)["Story"]


@pytest.mark.parametrize("target", (WRONG_ORDER, RIGHT_ORDER, SMALL_MODEL))
def test_verbose_adds_sections_to_one_report(slotlab, target):
    plain = slotlab.output("check", target).splitlines()
    full = slotlab.output("check", target, "--verbose").splitlines()
    remaining = iter(full)
    assert all(line in remaining for line in plain if line[:4] not in ("More", "Assu"))
    labels = [line.split()[0] for line in full if re.match("[A-Z][a-z]+:", line)]
    assert len(labels) == len(set(labels))
    assert "Explored:" in labels


def test_quiet_adds_the_verdicts_of_named_properties(slotlab):
    result = slotlab.run("check", WRONG_ORDER, "--quiet")
    count = len(json.loads(slotlab.run("check", WRONG_ORDER, "--json").stdout)["properties"])
    answer, verdicts, assumptions = result.stdout.split("\n\n")
    assert slotlab.output("check", WRONG_ORDER).startswith(answer + "\n\n")
    assert len([line for line in verdicts.splitlines() if not line.startswith(" ")]) == count
    assert max(map(len, result.stdout.splitlines())) <= 100
    assert assumptions.startswith("Assumes: ")


def test_verdicts_are_colored_only_on_a_terminal(slotlab):
    output = run_on_terminal(slotlab, "check", WRONG_ORDER, "--quiet")
    assert b"\x1b[31mVIOLATED" in output
    assert b"\x1b[32mreached" in output
    assert run_on_terminal(slotlab, "check", WRONG_ORDER).startswith(b"\x1b[31mFAIL")
    for plain in (
        run_on_terminal(slotlab, "check", WRONG_ORDER, "--quiet", NO_COLOR="1"),
        run_on_terminal(slotlab, "check", WRONG_ORDER, "--quiet", TERM="dumb"),
        slotlab.run("check", WRONG_ORDER, "--verbose").stdout.encode(),
    ):
        assert b"VIOLATED" in plain
        assert b"\x1b" not in plain


# The first lines.


@pytest.mark.long
def test_pass_does_not_deny_a_documented_loss(slotlab):
    text = slotlab.expect(0, "has no replica that", "check", "--replicas", 0, *BETWEEN)
    assert re.match("DOCUMENTED LOSS Data loss is possible: no .* of B, their 3 keys are lost",
                    flatten(text))
    slotlab.expect(0, "can leave the slot open", "check", "--abort", "--delays", 1)


@pytest.mark.long
def test_changed_procedure_is_compared_with_the_documented_one(slotlab):
    # The CLUSTER SETSLOT manual gives the loop as the reason for the order of steps 1 and 2.
    banner = flatten(slotlab.output("check", "--order", "2,1,3,4,5,6", status=1).split("\n\n")[0])
    assert "The documented steps have this failure too" in banner
    assert re.search("Because step 2 .* in a loop until step 1 .* even without a fault", banner)
    swapped = slotlab.output("check", "--order", "1,2,3,5,4,6", *BETWEEN, "--verbose", status=1)
    assert "this failure too" not in flatten(swapped) and "Found with 0 delays" in swapped


@pytest.mark.long
def test_error_of_the_procedure_is_in_the_first_lines(slotlab, write_file):
    text = slotlab.output("check", "tests/data/field/new-master-not-ready.yaml").split("\n\n")[0]
    assert "can stop at step 3" in text and "CLUSTERDOWN" in text and "slot 7 open" in flatten(text)
    step = "{step: 1, to: B, send: CLUSTER SETSLOT 7 MIGRATING A}"
    path = write_file(f"title: t\ncluster: {{masters: 2}}\noperator: {{steps: [{step}]}}\n")
    slotlab.expect(3, "stops at step 1 with \"ERR I'm not the owner", "check", path)


@pytest.mark.long
def test_list_of_dialects_states_the_severity(slotlab):
    args = ("check", "--crash", "B", "--between", "4,5", "--dialect", "redis-8,redis-7.0")
    assert re.search(r"FAIL +redis-8 +Outage: slot 7", slotlab.output(*args, status=1))


def test_list_of_dialects_starts_with_the_worst(slotlab, write_file):
    # Finding 17, which Redis 7.0.15 does not have.
    path = ROOT / "scenarios/findings/new-masters-epoch-goes-back.yaml"
    path = write_file(path.read_text().split("\nexpect:")[0])
    text = slotlab.output("check", path, "--dialect", "redis-7.0,redis-8", status=1)
    assert re.fullmatch(r"(?s)FAIL +redis-8 .*\n(PASS|NO FAILURE FOUND) +redis-7.0 .*", text)
    args = ("check", "manual/right-order", "--dialect")
    slotlab.output(*args, "redis-7.0,redis-8", "--max-states", 1, status=3)
    slotlab.expect_error("unknown dialect", *args, "redis-8,")
    slotlab.expect_error("name one dialect", *args, "redis-8,valkey-9", "--verbose")


@pytest.mark.parametrize(
    "name, status, phrase",
    [
        ("waits-forever", 3, "can stay forever at step 4, because B does not show"),
        ("gives-up", 0, "can stop at step 4, because B does not show"),
        ("ignored-error", 3, "(CLUSTER REPLICATE A) fails in every run"),
        ("anchor-is-lost", 0, "DOCUMENTED OUTAGE"),
    ],
)
def test_end_of_the_run_is_in_the_first_lines(slotlab, name, status, phrase):
    text = slotlab.output("check", f"tests/data/ends/{name}.yaml", "--delays", 1, status=status)
    assert phrase in flatten(text.split("\n\n")[0])


@pytest.mark.parametrize(
    "question, status, start",
    [
        (RIGHT_ORDER, 0, "PASS"),
        (SMALL_MODEL, 0, "PASS"),
        (f"{RIGHT_ORDER} --max-depth 2", 3, "INCONCLUSIVE"),
    ],
)
def test_report_starts_with_the_answer(slotlab, question, status, start):
    assert slotlab.output("check", *question.split(), status=status).startswith(start)


@pytest.mark.parametrize("options, sizes", [((), "3 and 5"), (("--masters", 3), "3")])
def test_all_clear_names_the_sizes_that_were_searched(slotlab, options, sizes):
    text = slotlab.output("check", "--crash", "C", "--between", "1,2", "--delays", 0, *options)
    assert text.startswith("NO FAILURE FOUND")
    assert f"on {sizes} masters" in split_report(text)["Not proof"]


@pytest.mark.long
def test_trace_of_generated_failures_has_their_headline(slotlab, pytestconfig, tmp_path):
    """tests/properties/outcome_test.cc compares the outcome itself with what a client finds."""
    for seed in range(SEED, SEED + (pytestconfig.getoption("scenarios") or 10)):
        args = generate_failing_question(seed)
        report = slotlab.run("check", *args, "--threads", 1, "--trace", tmp_path / "t")
        assert report.returncode in (0, 1, 3), report.stderr
        if report.returncode == 1:
            assert_same_run(slotlab.output("show", tmp_path / "t", status=1), report.stdout)


def test_expected_violation_exits_0(slotlab):
    assert slotlab.run("check", RIGHT_ORDER).returncode == 0
    result = slotlab.run("check", WRONG_ORDER)
    assert result.returncode == 0, result.stderr
    assert result.stdout.startswith("FAIL") and "so the exit status is 0" in result.stdout


def test_violated_textbook_model_exits_1(slotlab):
    text = slotlab.output("check", "textbook:migrate-core/3-wrong-0-0", status=1)
    assert text.startswith("FAIL  The slot has no owner.\n")
    assert "Shortest counterexample for slot-has-owner (4 events)" in text


@pytest.mark.parametrize(
    "dialect, stand_in",
    [("redis-8.12", "Redis 8.8.0"), ("valkey-9.2", "Valkey 9.1.0"), ("redis-8.8", None)],
)
def test_failure_names_the_release_that_stands_in(slotlab, write_file, dialect, stand_in):
    """A gives the slot to a node that never takes it, so every release fails without a fault."""
    path = write_file("""
title: Only the source is involved
cluster: {A: {slots: [7, anchor], keys: {}}, B: {slots: [anchor]}, C: {slots: [anchor]}}
operator:
  steps:
    - {step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}
    - {step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}
""")
    for command, dialects in [
        ("check", dialect),
        ("check", f"{dialect},redis-8"),
        ("crash-points", dialect),
    ]:
        text = slotlab.output(command, path, "--delays", 0, "--dialect", dialects, status=1)
        answer = " ".join(text.split("\n\n")[0].split())
        assert answer.startswith("FAIL")
        assert re.findall(r"modelled as (\w+ [\d.]*\d)", answer) == [stand_in] * bool(stand_in)


# Causes and advice.


def test_failure_that_depends_on_the_epochs_states_them(slotlab, write_file):
    args = ("check", *BETWEEN, "--dialect", "valkey-9", "--verbose")
    slotlab.expect(1, "Start config epochs B 1, A 2", *args)
    path = write_file("""title: t
dialect: valkey-9
cluster:
  A: {epoch: 3, slots: [7, anchor], keys: {7: 1}}
  B: {epoch: 2, slots: [anchor]}
  C: {epoch: 1, slots: [anchor]}
  B1: {replica-of: B}
operator: {migrate: 7, to: B}
""")
    text = flatten(slotlab.output("check", path, *BETWEEN, status=1))
    assert "B1 lists A instead of B as the owner" in text
    assert "B1 is promoted in place of B, but without slot 7, and deletes the key" in text


@pytest.mark.long
def test_wrong_order_is_named(slotlab):
    text = slotlab.output("check", "--order", "1,2,3,5,4,6", *BETWEEN, "--delays", 0, status=1)
    assert "step 5 (SETSLOT NODE on A) runs before step 4" in flatten(text)
    slotlab.output("check", *BETWEEN, "--delays", 0)


# SOURCE: the comment at the top of each file.
@pytest.mark.parametrize(
    "name, cause",
    [
        ("left-out/without-step-5", "A starts to migrate slot 7 to B, and nothing clears"),
        ("left-out/without-step-4", "although B has not taken it"),
        ("left-out/without-step-1-destination-older", "because it is not importing"),
        ("hazards/h03-stale-migrating-state", "nothing clears that state"),
        ("hazards/h01-import-aborted", "B stops importing slot 7 on SETSLOT STABLE"),
        ("epochs/source-and-destination-equal", "A collides with B on config epoch 1"),
        ("demo/unannounced-claim", "B crashes permanently, before"),
        ("demo/undone-failover", "without a vote"),
        ("lessons/08-failover-does-not-help", "on FAILOVER TAKEOVER, but without slot 7"),
        ("atomic/stale-reads", "it has not heard that B has taken the slot"),
        ("findings/fix-under-traffic", "S stops migrating slot 12182 on SETSLOT STABLE"),
        ("findings/moves-both-ways", "neither can answer the other"),
        ("findings/partial-resync-misses-importing", "but without the importing state"),
        ("reports/source-fails-over-mid-move", "in place of S, but without the migrating state"),
        ("reports/lost-migrate-reply", "D receives the key {b}1 by MIGRATE"),
        ("findings/three-manual-failovers", "with the votes of an earlier election"),
        ("findings/new-masters-epoch-goes-back", "its own config epoch from 6 to 4"),
        ("findings/unsynced-replica-is-promoted", "A1 moves to C by replica migration"),
        ("atomic/third-node-and-an-import", "C takes slot 3300 on SETSLOT NODE"),
        ("reports/late-rumour-reverts-a-finished-move", "O reports that S owns it"),
        ("hazards/h16-restart-deletes-foreign-keys", "it has keys there and A is the owner"),
        ("tools/one-right-after-the-other", "takes slot 7 on SETSLOT NODE, and bumps its config"),
    ],
)
def test_cause(slotlab, name, cause):
    text = slotlab.output("check", name)
    assert cause in flatten(text), text
    assert_readable(text, 55)


def test_modified_server_is_explained(slotlab):
    text = flatten(slotlab.output("check", "rules/vote-persisted", "--dialect", MODIFIED))
    assert "modified Redis 7.0" in text and "A crashes, and forgets its vote" in text
    assert 'Modified without vote-persisted: "A vote is written to disk' in text


def test_harmless_conditions_are_not_named(slotlab, write_file):
    # Every counterexample has the first step and the equal epochs, but neither matters.
    path = write_file("""title: t
cluster: {A: {slots: [7, 8]}, B: {slots: [9]}, C: {epoch: 5, slots: [1]}, D: {epoch: 5, slots: [2]}}
operator:
  steps:
    - {step: harmless, to: C, send: CLUSTER SETSLOT 1 STABLE}
    - {step: drop, to: A, send: CLUSTER DELSLOTS 8}
""")
    cause = slotlab.json("check", path, status=1)["properties"][0]["cause"]
    assert cause == "In step 'drop', A drops slot 8 on DELSLOTS."


@pytest.mark.long
@pytest.mark.parametrize(
    "question, phrases",
    [
        ("--crash B --between 3,4", ["its 3 keys are unreadable"]),
        ("--crash B --between 3,4 --keys 50", ["all its keys are unreadable"]),
        ("--crash B --between 2,3 --keys 50", ["some of its keys"]),
        ("--crash A --between 1,2", ["ignores the claim", "all clients of B get CLUSTERDOWN"]),
        ("--order 1,2,3,5 --crash none --slots 0-99", ["that were searched, slots 0, 99"]),
        ("--failover A --atomic --dialect valkey-9", ["Data loss is possible: an acknowledged"]),
        ("--pause A --atomic --masters 3 --replicas 0", ["only on A"]),
        ("--masters 2 --crash A", ["slots of A", "only 1 of 2 masters"]),
        ("--crash A --between 4,5", ["loses its 3 keys", "two votes of C"]),
        ("--crash B --dialect redis-3.0 --between 6,end", ["before it has sent B1 its claim"]),
        ("--masters 4 --slots 0-99 --pause B --dialect valkey-8.0", ["B stalls", "An outage"]),
        ("--order 1,2,4,5,6", ["loses its 3 keys. B owns slot 7. It needs no fault"]),
        (
            "tests/data/field/open-slot-hides-lost-keys.yaml --restart B --persistence aof",
            ["An outage is possible"],
        ),
    ],
)
def test_report_has_the_point(slotlab, tmp_path, question, phrases):
    text = slotlab.output("check", *question.split(), "--trace", tmp_path / "t", status=1)
    assert all(phrase in flatten(text) for phrase in phrases), text
    assert_same_run(slotlab.output("show", tmp_path / "t", status=1), text)


def test_finding_has_its_workaround(slotlab):
    slotlab.expect(0, "Prevent Run one migration at a time", "check", "findings/moves-both-ways")


def test_list_of_dialects_has_the_other_method(timed):
    question = ("--crash", "B", "--atomic", "--dialect", "redis-8,valkey-9", "--runs", 10)
    text = flatten(timed.output("check", *question, status=1))
    assert text.count("With the six-step migration") == 2 and "repeat this with --dialect" in text


@pytest.mark.long
def test_safer_alternative_has_its_option_and_its_risk(timed):
    args = ("check", "--crash", "A", "--masters", 3, "--keys", 100, "--delays", 0, "--runs", 40)
    timed.expect(1, "Use atomic migration (--atomic)", *args)
    args = ("check", "--slots", "0-99", "--crash", "B", "--runs", 60)
    timed.expect(1, "rarer, but can hit all 100 slots", *args)


def test_demo_shows_the_warning_of_the_manual(slotlab):
    output = slotlab.output("check", "scenarios/demo/wrong-order.yaml", "--verbose")
    expected = [
        r"Step 5: A gives slot 7 to B",
        r"operator -> A +CLUSTER SETSLOT 7 NODE B \(step 5\)",
        r"B crashes permanently",
        r"\(events \d+ to \d+: failure detection, gossip, election\)",
        r"B1: role: master",
        r"In the end: +slot 7 has no owner \(permanent\)",
        r"Delays: +none needed",
    ]
    assert re.search(".*".join(expected), output, re.DOTALL), output
    assert "HEARTBEAT" not in output


def test_the_report_lists_the_commands(timed):
    args = ["check", "--crash", "A", "--between", "1,2", "--runs", 3, "--delays", 0, "--verbose"]
    text = " ".join(timed.output(*args, status=1).split())
    assert re.search("Resume the move with slotlab-resume .* restores service in all 3 ", text)
    assert "--cluster-fix-with-unreachable-masters" in text
    assert re.search("B> CLUSTER SETSLOT 7 NODE A1 .* A1> MIGRATE B .* REPLACE", text)


def test_the_repair_names_the_option_that_the_program_needs(timed):
    args = ["check", "--crash", "B", "--between", "2,3", "--runs", 3, "--delays", 0, "--dialect"]
    for dialect in ("redis-8", "valkey-9"):
        repair = split_report(timed.run(*args, dialect).stdout)["Repair"]
        assert "slotlab-resume" in repair and ("--gone" in repair) == (dialect == "valkey-9")


def test_recoveries_of_some_runs_are_called_a_sample(timed):
    args = ["check", "--crash", "A", "--between", "1,2", "--runs", 40, "--delays", 0]
    repair = split_report(timed.output(*args, status=1))["Repair"]
    assert int(re.search(r"(\d+) interrupted runs that it was tried on", repair)[1]) <= 30


def test_unfinished_runs_have_a_reason(timed):
    args = ["check", "--order", "1,2,3,4", "--crash", "none", "--runs", 3, "--delays", 0]
    assert re.search("3 .*unfinished .* slot 7 is still open on A",
                     split_report(timed.output(*args, status=1))["Table"])


@pytest.mark.long
def test_report_names_the_saved_scenario(slotlab, tmp_path):
    text = slotlab.output("check", "--crash", "B", "--out", tmp_path / "mine.yaml", status=1)
    assert text.endswith(f"To check the file, run: slotlab check {tmp_path}/mine.yaml\n")


def test_a_collision_says_who_takes_which_epoch_and_why(slotlab):
    """SOURCE: "configEpoch conflicts resolution algorithm" in the Redis Cluster specification."""
    text = flatten(slotlab.output("check", "epochs/collision"))
    assert text.startswith("FOUND A collides with B on config epoch 2, and takes epoch 3 because")
    assert "its node ID is smaller" in text


# Timed runs.


@pytest.mark.long
def test_a_failure_that_no_timed_run_has_is_not_counted(timed, write_file):
    """The writes of the broadcast are over in 5 us, but the window is 10 s long."""
    path = write_file(ONE_SLOT + "timed-runs: {socket-write: 1us, config-write: 10s}\n")
    args = ("check", path, "--crash", "B", "--between", "4,5", "--traffic", 0, "--runs", 2)
    parts = split_report(timed.output(*args, status=1))
    assert parts["Answer"].startswith("FAIL An outage is possible. Done in 2 of only 2 ordinary")
    assert re.search("0 outage yes Slot 7 has no .* Needs: A race", parts["Table"])
    assert "--seed" not in parts["Story"]
    assert "timed run" not in flatten(timed.output(*args[:-4], "--no-frequency", status=1))


def test_the_window_names_the_fault(timed, write_file):
    args = ("check", write_file(THIRD), "--runs", 5, "--abort", "--between", "1,2", "--verbose")
    timed.expect(1, "abort of operator at a random instant within 1.0 ms; it leads", *args)


def test_the_time_of_damage_needs_a_single_fault(timed):
    args = ("check", "manual/wrong-order", "--runs", 10)  # It has an abort and a crash.
    assert "data loss during" not in timed.expect(0, "each fault", *args, "--verbose")


def test_failure_that_needs_a_client_gets_no_frequency_without_traffic(timed, write_file):
    args = ("check", write_file(NO_STEP_2), "--delays", 0, "--runs", 5, "--traffic", 0)
    assert "rare" not in timed.expect(1, "It takes a client's command", *args)


@pytest.mark.long
def test_a_large_operation_says_what_its_few_runs_are_worth(timed):
    args = "check --slots 0-999 --keys 100 --crash none --masters 3 --delays 0".split()
    text = flatten(timed.output(*args))
    runs = int(re.search(r"of only (\d+) runs", text)[1])
    assert 3 <= runs < 20 and "100,000 keys" in text
    assert f"with a share of up to {math.ceil(100 - 100 * 0.025 ** (1 / runs))} %" in text


def test_failing_timed_run_replaces_an_inconclusive_search(timed):
    args = ("check", "--crash", "B", "--between", "3,4", "--max-depth", 2, "--runs", 5)
    text = timed.expect(1, "happens (--seed", *args)
    assert text.startswith("FAIL") and "INCONCLUSIVE" not in text


def test_answer_has_the_count_of_its_outcome(timed):
    args = ("check", "--crash", "B", "--delays", 0, "--between")
    timed.expect(0, "Unfinished in 3 of only 3 runs", *args, "start,1", "--runs=3")
    args += ("2,3", "--runs", 10, "--dialect", "redis-8,valkey-9")
    text = timed.expect(1, "Outage in 10 of only 10 runs", *args)
    assert "Unfinished in 10 of only 10 runs" in flatten(text)


def test_runs_are_counted_by_their_faults(timed, write_file):
    fault = "faults: [{crash: A+B, max: 3, restart: never}]\n"
    args = ("check", write_file("title: t\ncluster: {masters: 3, replicas: 1}\n" + fault))
    timed.expect(1, "1 fault in 2 runs (2 failed)", *args, "--delays", 0, "--runs", 2)


# What was checked.


def test_failure_names_an_option_that_the_model_ignores(timed, write_file):
    path = write_file(THIRD + "servers: {options: {hz: 100}}\n")
    timed.expect(1, "ignores the scenario's option hz", "check", path, "--runs", 2)


@pytest.mark.parametrize(
    "args",
    (
        ["check"],
        ["check", "--quiet"],
        ["check", "--verbose"],
        ["check", "--json"],
        ["check", RIGHT_WITH_FAULTS],
    ),
)
def test_every_output_format_lists_assumptions(slotlab, args):
    assert "no automatic failover" in flatten(slotlab.output(*args, RIGHT_WITH_FAULTS))


def test_omitted_builtin_scenario_is_named(slotlab, tmp_path):
    shutil.copy(RIGHT_WITH_FAULTS, tmp_path)
    shutil.copytree(ROOT / "scenarios/large", tmp_path / "large")
    assert "NOT CHECKED" in slotlab.run("check", "--quiet", tmp_path).stdout


def test_report_has_the_size_that_ran(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1}
operator: {migrate: 7, from: A, to: B}
max-delays: 0
""")
    args = ("check", path, "--masters", 9, "--replicas", 2, "--verbose")
    text = slotlab.expect(0, "on 9 masters and 18 replicas", *args)
    assert "3 replicas" not in text and "on 9 masters (reduced" in split_report(text)["Not proof"]


def test_bounded_verdict_is_explained(slotlab, write_file):
    message = (
        "slot-has-owner bounded no violation with up to 2 delays, "
        "with no delay after 1 election (as expected)"
    )
    output = slotlab.expect(0, message, "check", write_file(FAILOVER), "--delays", 2, "--verbose")
    assert "holds" not in output
    assert "A delay" in output


def test_incomplete_level_is_explained(slotlab):
    args = ["check", find_ladder(2), "--delays", 1, "--max-states", 5000]
    slotlab.expect(3, "INCONCLUSIVE No violation with 0 delays, but level 1 is incomplete", *args)
    slotlab.expect(3, "--delays 0 asks for no more", *args)


@pytest.mark.parametrize(
    "question, status, phrase",
    [
        ("--crash B --between 3,4 --max-states 300", 1, "The search is incomplete"),
        ("--crash A --between 4,5 --delays 1 --dialect valkey-9 --verbose", 1, "keeps 8 of 10"),
        ("--crash C --masters 3 --delays 0 --verbose", 0, "(transient)"),
        ("--crash none --slots 0-9 --delays 0", 0, ", 30 keys)"),
        ("--crash none --slots 0-9 --delays 0", 0, "2 of 10 moving slots and 6 of 30 keys"),
    ],
)
@pytest.mark.long
def test_report_says_what_the_search_leaves_out(slotlab, question, status, phrase):
    slotlab.expect(status, phrase, "check", *question.split())


@pytest.mark.parametrize("name", ["one-owner", "views-agree"])
@pytest.mark.long
def test_counterexample_replays_and_is_not_called_shortest(slotlab, tmp_path, name):
    trace = tmp_path / "run.trace"
    args = ["check", find_ladder(4), "--delays", 0, "--property", name, "--trace", trace]
    args.append("--verbose")
    assert "hortest" not in slotlab.expect(0, f"Shrunk counterexample for {name}", *args)
    slotlab.expect(1, f"{name} VIOLATED", "show", trace)


@pytest.mark.parametrize("dialect", ["redis-8.8", "valkey-9.1"])
def test_reports_state_the_limits_of_bounded_liveness(slotlab, write_file, tmp_path, dialect):
    args = ["check", write_file(FAILOVER + f"dialect: {dialect}\n"), "--delays"]
    text = slotlab.expect(0, "sample of the fair continuations", *args, 0, "--verbose")
    assert "no delay after" not in text
    junit = tmp_path / "results.xml"
    slotlab.expect(0, "sample of the fair continuations", *args, 1, "--junit", junit)
    assert "with no delay after 1 election" in " ".join(junit.read_text().split())


def test_reports_say_that_a_failure_needs_a_refusal(slotlab, write_file):
    args = (write_file(IGNORES_ERRORS), "--process", "operator", "--delays", 0)
    slotlab.expect(1, "(if MIGRATE fails)", "crash-points", *args)
    slotlab.expect(1, "the destination refuses MIGRATE while", "check", args[0], "--delays", 0)


@pytest.mark.parametrize(
    "dialect, expected, status, message",
    [
        ("redis-8.8.0", "violated", 0, "(as expected)"),
        ("redis-8.8.0", "holds", 1, "(EXPECTED: holds)"),
        ("redis-7.0+epoch-change-broadcast", "violated", 1, "the file lists other rules"),
    ],
)
def test_unlisted_dialect(slotlab, write_file, dialect, expected, status, message):
    text = (ROOT / WRONG_ORDER).read_text()
    path = write_file(text.replace("slot-has-owner: violated", f"slot-has-owner: {expected}"))
    slotlab.expect(status, message, "check", path, "--dialect", dialect, "--quiet")


def test_unlisted_release_may_lack_the_violation(slotlab):
    args = ("check", "tests/data/ownership/no-broadcast.yaml", "--dialect", "redis-6.2", "--quiet")
    slotlab.expect(0, "(unlike in redis-6.0)", *args)
