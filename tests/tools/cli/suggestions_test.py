"""An error suggests what the user has meant, and the suggestion is valid."""

import pytest

from harness import assert_rejected

CLUSTER = "title: t\ncluster: {masters: 3, replicas: 1}\n"
MIGRATION = CLUSTER + "operator: {migrate: 7, from: A, to: B}\n"


@pytest.mark.parametrize(
    "args, hint",
    [
        ("check --crash b", "'B'?"),
        ("check --restart A+b", "'B'?"),
        ("check --failover b", "'B'?"),
        ("check --partition b", "'B'?"),
        ("check --partition A,b", "'B'?"),
        ("check --dialect Redis-8", "'redis-8'?"),
        ("check --Server x", "'--server'?"),
        ("check --fail-on Permanent", "'permanent'?"),
        ("check --property Slot-Has-Owner", "'slot-has-owner'?"),
        ("check Epochs/Collision", "name is 'epochs/collision'"),
        ("list Faults", "'faults'?"),
        ("Check", "'check'?"),
    ],
)
def test_case_on_the_command_line(slotlab, args, hint):
    slotlab.expect_error(hint, *args.split())


@pytest.mark.parametrize(
    "text, name",
    [
        ("faults: [{crash: b}]", "B"),
        ("Operator: {migrate: 7, from: A, to: B}", "operator"),
        ("operator: {migrate: 7, from: a, to: B}", "A"),
        ("operator: {steps: [{step: 1, to: A, send: CLUSTER NODES, until: replica b}]}", "B"),
        ("dialect: Redis-8", "redis-8"),
        ("views: {b: {current-epoch: 9}}", "B"),
        ("check: {always: [One-Owner]}", "one-owner"),
        ("script: [{Crash: B}]", "crash"),
        ("script: [{to: A, send: CLUSTER NODES, assert: replica b}]", "B"),
    ],
)
def test_case_in_a_file(slotlab, write_file, text, name):
    slotlab.expect_error(f"did you mean '{name}'?", "check", write_file(CLUSTER + text))


@pytest.mark.parametrize(
    "wrong, right",
    [
        ("{restart: B}", "{crash: B, restart: anytime}"),
        ("{Restart: [A, B], max: 2}", "{crash: [A, B], restart: anytime, max: 2}"),
        ("{restart: A+B1}", "{crash: A+B1, restart: anytime}"),
        ("{restart: never}", "{crash: any, restart: never}"),
        ("{crash: B, restart: B}", "{crash: B, restart: anytime}"),
        ("{crash: B, restart: false}", "{crash: B, restart: never}"),
        ("{power-loss: B}", "{crash: B, power-loss: true}"),
        ("{restart-binary: new}", "{crash: any, restart-binary: new}"),
        ("{heal: [A, B]}", "{partition: [A, B], heals: anytime}"),
        ("{heals: never}", "{partition: any, heals: never}"),
        ("{partition: [A, B], heal: never}", "{partition: [A, B], heals: never}"),
        ("{symmetric: false}", "{partition: any, symmetric: false}"),
        ("{resume: B}", "{pause: B}"),
        ("{pause: B, resume: anytime}", "{pause: B}"),
        ("{end-delay: [A, B]}", "{delay: [A, B]}"),
        ("{max-delay-ms: 5}", "{delay: any, max-delay-ms: 5}"),
        ("{between-steps: [4, 5]}", "{crash: any, between-steps: [4, 5]}"),
        ("{after-step: 4}", "{crash: any, after-step: 4}"),
        ("{abort: true}", "{abort: any}"),
        ("abort", "{abort: any}"),
        ("{failover: 'A,B'}", "{failover: [A, B]}"),
        ("{crash: A,B}", "{crash: [A, B]}"),
        ("{partition: A,B}", "{partition: [A, B]}"),
        ("{partition: B}", "{partition: [B, [A, C, A1, B1, C1]]}"),
        ("{crash: B, between: 4,5}", "{crash: B, between-steps: [4, 5]}"),
        ("{crash: B, between-steps: [start, 1]}", "{crash: B, before-step: 1}"),
        ("--restart B --between 6,end", "{crash: B, restart: anytime, after-step: 6}"),
    ],
)
def test_form_of_a_fault(slotlab, write_file, wrong, right):
    path = write_file(f"{MIGRATION}faults:\n  - {wrong}\n")
    slotlab.expect_error(f":5:5: a fault: unknown form; did you mean '{right}'?", "check", path)
    path = write_file(f"{MIGRATION}faults:\n  - {right}\n")
    slotlab.output("show", path, "--format", "scenario")


@pytest.mark.parametrize(
    "fault, message",
    [
        ("{restart: X}", "'restart' applies only to a fault with the key 'crash'"),
        ("{pause: B, restart: never}", "'restart' applies only to a fault with the key 'crash'"),
        ("{crash: B, symmetric: false}", "with the key 'partition' or 'delay'"),
        ("{crash: A, restart: B}", "expected 'anytime' or 'never', found 'B'"),
        ("{pause: B, resume: never}", "unknown key 'resume'"),
        ("{partition: X}", "expected a pair such as [A, B] or [[A, A1], B], or 'any', found 'X'"),
        ("banana", "a fault: expected a map, found 'banana'"),
        ("{abort: B}", "unknown operator 'B'"),
    ],
)
def test_no_suggestion_without_an_equivalent_form(slotlab, write_file, fault, message):
    result = slotlab.run("check", write_file(f"{MIGRATION}faults: [{fault}]\n"))
    assert_rejected(result, message)
    assert "did you mean" not in result.stderr
