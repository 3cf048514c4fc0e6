"""Tests `test --accept`, with a script that moves a slot in a cluster with replicas."""

import re
import xml.etree.ElementTree as xml

import pytest

from harness import ROOT

MOVE = (ROOT / "tests/data/scripts/move.sh").read_text()
STEP_4 = 'r "$2" CLUSTER SETSLOT "$3" NODE'
# A failed query gives no keys, so this script takes the slot as empty.
IGNORES_ERROR = MOVE.replace('"$3" 100)', '"$3" 100 || true)')
WITH_PING = MOVE.replace("source=$(", 'r "$1" PING\nsource=$(').replace(
    STEP_4, f'r "$1" PING\n{STEP_4}'
)
CLUSTER = "title: CI\ncluster: {masters: 3, replicas: 1, keys: {0: 120}}\n"


@pytest.fixture
def run(slotlab, write_file):
    """Tests a script, checks the exit status, and returns the report."""

    def run_script(script, *options, status):
        test = ("test", write_file(CLUSTER), "--goal", "owner(0) = B", "--seeds", 1, *options)
        program = ("bash", write_file(script, "move.sh"), "{A}", "{B}", 0)
        return slotlab.output(*test, "--", *program, status=status)

    return run_script


def read_option(report):
    (names,) = re.findall(r"(?m)^--accept (\S+)$", report)
    return "--accept", names


def read_own_failures(report):
    return re.findall(r"(?m)^  (program:\S+)$", report.split("look for a bug in it:")[1])


@pytest.mark.long
@pytest.mark.no_sanitize
def test_the_printed_option_accepts_only_the_known_failures(run):
    report = run(MOVE, status=1)
    assert "The documented steps share all these failures" in report
    option = read_option(report)
    count = len(option[1].split(","))
    report = run(WITH_PING, *option, status=0)
    assert report.startswith(f"NO NEW FAILURE  accepted {count} known failures")
    assert "did not occur" not in report
    report = run(IGNORES_ERROR, *option, status=1)
    assert report.startswith("FAIL  Data loss: 120 keys are lost")
    assert "program:no-key-loss/close/A:migrate-B" in read_own_failures(report)
    assert "\n--accept" not in report


def test_a_name_has_the_property_the_fault_its_node_and_the_command(run):
    name = "slots-served/crash-B/A:migrate-B"
    assert read_option(run(MOVE, "--inject", "6 crash B", status=1))[1] == name
    run(WITH_PING, "--inject", "7 crash B", "--accept", name, status=0)
    others = [name.replace(*pair) for pair in [("slots-served", "no-key-loss"), ("crash", "pause")]]
    others += [name.replace("crash-B", "crash-A"), name.replace("migrate", "setslot-node")]
    report = run(MOVE, "--inject", "6 crash B", "--accept", ",".join(others), status=1)
    assert report.split("did not occur")[1].split("\n\n")[0].split("\n  ")[1:] == others


def test_an_accepted_run_passes_in_junit(run, tmp_path):
    fault, path = ("--inject", "6 crash B"), tmp_path / "results.xml"
    run(MOVE, *fault, *read_option(run(MOVE, *fault, status=1)), "--junit", path, status=0)
    assert xml.parse(path).findall(".//failure") == []


def test_a_failure_without_a_fault_cannot_be_accepted(run):
    never_migrates = MOVE.replace('[ -n "$keys" ] || break', "break")
    assert "--accept" not in run(never_migrates, status=1)
    names = "no-key-loss,no-key-loss/,program:no-key-loss/close/A:migrate-B"
    assert "cannot be accepted" in run(never_migrates, "--accept", names, status=1)


@pytest.mark.long
def test_a_bug_of_the_program_is_not_blamed_on_the_protocol(run):
    report = " ".join(run(IGNORES_ERROR, "--inject", "5 close", status=1).split())
    assert report.startswith("FAIL Data loss: 120 keys are lost")
    assert "A lost slot 0, and deleted the keys" in report
    assert "5 A: CLUSTER GETKEYSINSLOT 0 100 <- fault: close 6 B:" in report
    assert "look for a bug in it" in report and "steps share" not in report
    assert "steps share" not in run(MOVE.replace("set -e", ""), "--inject", "3 crash B", status=1)
    assert "steps share" in run(MOVE, "--inject", "4 crash B", status=1)
    asks_for_no_key = MOVE.replace('"$3" 100)', '"$3" 100 || r "$1" CLUSTER GETKEYSINSLOT "$3" 0)')
    assert "steps share" not in run(asks_for_no_key, "--inject", "5 close", status=1)


def test_a_failure_of_the_protocol_does_not_hide_a_bug_after_the_same_fault(run):
    option = read_option(run(MOVE, "--inject", "6 crash B", status=1))
    open_other_slot = 'r "$1" CLUSTER SETSLOT 1 MIGRATING "$destination"'
    script = MOVE.replace("KEYS $keys", f"KEYS $keys || {{ {open_other_slot}; exit 1; }}")
    report = run(script, "--inject", "6 crash B", *option, status=1)
    assert read_own_failures(report) == ["program:" + option[1]]
    records_progress = MOVE.replace("while true", 'r "$1" SET {b}$RANDOM 1\nwhile true')
    run(records_progress, "--inject", "7 crash B", *option, status=0)
    deletes_key = MOVE.replace("KEYS $keys", 'KEYS $keys || { r "$1" DEL k1{3560}; exit 1; }')
    assert "steps share" not in run(deletes_key, "--inject", "6 crash B", status=1)


def test_the_printed_option_leaves_out_the_failures_of_the_program(run):
    claims_success = MOVE.replace("set -e", "trap 'exit 0' EXIT; set -e")
    fault = ("--inject", "6 crash B")
    report = run(claims_success, *fault, status=1)
    (own,) = read_own_failures(report)
    assert own == "program:goal/crash-B/A:migrate-B"
    option = read_option(report)
    assert option == read_option(run(MOVE, *fault, status=1))  # that of a correct program
    assert "\n--accept" not in run(claims_success, *fault, *option, status=1)
    run(claims_success, *fault, *option, "--accept", own, status=0)
    assert "\n--accept" not in run(MOVE, *fault, "--rerun", status=1)
