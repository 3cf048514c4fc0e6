"""The bounds and the remaining losses that docs/howto/migrate-under-failover.md states."""

import json
import re

import pytest

from catalog import read_guarded
from harness import ROOT

pytestmark = pytest.mark.check_options("--no-frequency")

DIALECTS = ("redis-7.0", "redis-7.2", "redis-8", "valkey-8.0", "valkey-9")
PROCEDURES = [("guarded", dialect) for dialect in DIALECTS] + [
    ("guarded-atomic-redis", "redis-8"),
    ("guarded-atomic-valkey", "valkey-9"),
]


def state_order(text):
    """Gives the nodes ascending IDs and epochs, so that only one order is searched."""
    for number, node in enumerate(["A", "B", "C", "A1", "B1", "C1"], 1):
        epoch = f"epoch: {number}, " * (number <= 3)
        text = text.replace(f"  {node}: {{", f'  {node}: {{id: "{number:040}", {epoch}')
    return text


def load(name, fault="crash: any"):
    return state_order(read_guarded(name, fault))


def remove_steps(text, labels):
    text, count = re.subn(rf"(?s)    - {{step: ({labels})\b.*?}}\n", "", text)
    assert count > 0
    return text


def load_after_disabling(name):
    """Starts with failover disabled, and lets only the source or the destination crash."""
    text = remove_steps(read_guarded(name, "crash: [A, B]"), "disable|check")
    return re.sub("replica-of: [AB]", r"\g<0>, no-failover: true", text)


@pytest.fixture
def find_violations(slotlab, write_file):
    def run(text, dialect, *options):
        args = ("--dialect", dialect, "--max-states", "100M", "--json", *options)
        properties = json.loads(slotlab.run("check", write_file(text), *args).stdout)["properties"]
        assert all(item["verdict"] != "inconclusive" for item in properties)
        return {item["name"] for item in properties if item["verdict"] == "violated"}

    return run


@pytest.mark.parametrize("fault", ("crash: any", "pause: any"))
@pytest.mark.parametrize("name, dialect", PROCEDURES)
def test_one_fault_without_delays(find_violations, name, dialect, fault):
    assert not find_violations(load(name, fault), dialect)


def test_power_loss(find_violations):
    text = load("guarded", "crash: any, power-loss: true")
    assert not find_violations(text, "redis-8")
    assert "no-key-loss" in find_violations(remove_steps(text, "save"), "redis-8")


def test_whole_procedure_with_one_delay(find_violations):
    assert not find_violations(load("guarded"), "redis-8", "--delays", 1)


@pytest.mark.parametrize("name, dialect", PROCEDURES)
def test_one_delay(find_violations, name, dialect):
    assert not find_violations(state_order(load_after_disabling(name)), dialect, "--delays", 1)


@pytest.mark.parametrize("dialect", ("redis-8", "valkey-9"))
def test_all_orders(find_violations, dialect):
    assert not find_violations(load_after_disabling("guarded"), dialect)


@pytest.mark.parametrize("dialect", DIALECTS)
def test_client_write(find_violations, dialect):
    text = remove_steps(state_order(load_after_disabling("guarded")), "enable")
    text = text.replace(", promoted]", "]").replace("promoted: reached", "no-lost-writes: holds")
    text = text.replace("no-key-loss]", "no-key-loss, no-lost-writes]")
    text += "clients: {sessions: {c: {map: {12182: A}, program: [SET foo new]}}}\n"
    assert not find_violations(text, dialect)


def test_destination_fails_after_the_procedure(find_violations):
    text = load("guarded", "crash: B, after-step: wait, restart: never")
    text = remove_steps(text, "disable|check|enable")
    # The slot has no owner only until B1 is promoted.
    assert find_violations(text, "redis-8", "--delays", 1) == {"slot-has-owner"}
    assert "no-key-loss" in find_violations(remove_steps(text, "write"), "redis-8", "--delays", 1)
    assert "views-agree" in find_violations(text, "redis-8", "--delays", 2)


@pytest.mark.parametrize("dialect", DIALECTS)
@pytest.mark.parametrize(
    "name", ("documented", "role-check", "epoch-check", "wait", "copy-and-wait", "no-failover")
)
def test_weaker_precautions_fail(find_violations, name, dialect):
    expected = {"one-owner"} if name == "copy-and-wait" else {"one-owner", "no-key-loss"}
    text = (ROOT / f"scenarios/failover/{name}.yaml").read_text()
    assert find_violations(state_order(text), dialect) == expected


def test_master_that_never_restarts_is_not_replaced(find_violations):
    text = load("guarded", "crash: B, restart: never")
    assert "slot-has-owner" in find_violations(text, "redis-8")


def test_restart_of_a_replica_removes_the_guard(find_violations):
    faults = "crash: B1, between-steps: [check B1, 1]}\n  - {crash: B, between-steps: [save A, 3]"
    assert "no-key-loss" in find_violations(load("guarded", faults), "redis-8")
