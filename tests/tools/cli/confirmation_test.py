"""`check --server` gives one answer, from the model and the binary, and the two agree.

--scenarios sets the size of the generated sample, and SLOTLAB_SEED its seed.
"""

import collections
import json
import random

import pytest

from harness import ROOT, SEED, bound_count, install_server, list_replays

pytestmark = pytest.mark.check_options("--no-frequency")

DATA = ROOT / "tests/data/one-answer"
REDIS, VALKEY = "redis-8.8.0", "valkey-9.1.0"


def ask(slotlab, name, release, *options, status):
    args = ["check", DATA / f"{name}.yaml", "--server", install_server(release), *options]
    return " ".join(slotlab.output(*args, status=status).split())


@pytest.mark.parametrize(
    "name, release, damage",
    [
        ("crash-after-step-3", REDIS, "key is unreadable"),
        ("crash-after-step-4", REDIS, "has no owner"),
        ("two-lost-elections", VALKEY, "loses its 2 keys"),
        ("new-replica-keeps-the-mark", VALKEY, "open on N"),
        ("reshard-then-fix", REDIS, "slot 0 loses"),
        ("counterexample-overflows", REDIS, "slot 0 loses"),
    ],
)
def test_model_finds_the_damage_and_binary_confirms_it(slotlab, name, release, damage):
    text = ask(slotlab, name, release, status=1)
    assert text.startswith("FAIL") and damage in text.split(" 1. ")[0]
    assert "confirmed on" in text and "4096" not in text.split("(permanent")[0]


def test_random_runs_alone_find_an_unreadable_key(slotlab):
    args = ["--server", install_server(REDIS), "--seed", 1]
    report = slotlab.check_runs(DATA / "crash-after-step-3.yaml", *args, status=1)
    assert [each["severity"] for each in report["findings"] if "events" in each] == ["permanent"]


def test_replica_applies_the_deletions_of_one_migrate_together(slotlab):
    args = ["--crash", "A", "--between", "3,4", "--delays", 2, "--server", install_server(REDIS)]
    assert list_replays(slotlab.json("check", *args, status=1)) == ["confirmed"]


def test_every_run_has_the_fault(slotlab):
    args = ["--crash", "C1", "--between", "4,5", "--delays", 0, "--runs", 10]
    statistics = slotlab.check_runs(*args, "--server", install_server(REDIS))["statistics"]
    assert statistics["operations"]["crash"] == statistics["runs"] == 10


def test_shard_with_two_masters_is_damage(slotlab):
    assert "one-master-per-shard" in ask(slotlab, "two-masters-in-one-shard", VALKEY, status=1)


def test_step_must_succeed_in_every_run(slotlab):
    assert "NOREPLICAS" in ask(slotlab, "last-step-often-fails", VALKEY, "--runs", 10, status=3)


def test_damage_that_binaries_repair_is_not_confirmed(slotlab):
    """Only the model suppresses the heartbeats that repair it."""
    args = [DATA / "silent-owner.yaml", "--server", install_server(REDIS), "--runs", 1]
    assert list_replays(slotlab.json("check", *args, status=3)) == ["recovered"]


def test_failure_that_the_model_misses_is_named(slotlab):
    """The race needs a delay, which --delays 0 forbids in the model."""
    args = ["check", "findings/two-reshards-at-once", "--server", install_server(REDIS)]
    slotlab.expect(1, "it has missed this failure", *args, "--delays", 0, "--runs", 5000)


def generate_second_operator(choose, slot, replicas):
    """Returns an operator that runs REPLICATE, FAILOVER, fix or another migration."""
    kinds = ["fix", "migration", "replicate"] + ["failover"] * replicas
    wait = choose(["", ", wait-for: move"])
    kind = choose(kinds)
    if kind == "fix":
        return f"{{tool: fix 7.0, slot: {slot}, wait-for: move}}"
    if kind == "migration":
        other, source, target = choose([(9, "A", "C"), (6000, "B", "C"), (12000, "C", "A")])
        return f"{{tool: reshard 7.0, slot: {other}, from: {source}, to: {target}{wait}}}"
    if kind == "replicate":
        step = f"to: N, send: CLUSTER REPLICATE {choose('ABC')}"
    else:
        mode = choose(["", "", " FORCE", " TAKEOVER"])
        step = f"to: {choose('ABC')}1, send: CLUSTER FAILOVER{mode}"
    return f"{{steps: [{{step: x, {step}}}]{wait}}}"


def generate_scenario(index):
    """Returns a release and a migration, with a fault or a second operator or both."""
    choose = random.Random(f"{SEED}/{index}").choice
    release, replicas, slot = choose([REDIS, VALKEY]), choose([0, 1, 1]), choose([0, 7, 3300])
    second = generate_second_operator(choose, slot, replicas) if index % 2 else ""
    nodes = [f"A: {{slots: [0-5460], keys: {{{slot}: {choose([1, 3])}}}}}"]
    nodes += ["B: {slots: [5461-10922]}", "C: {slots: [10923-16383]}"]
    nodes += [f"{name}1: {{replica-of: {name}}}" for name in "ABC" if replicas]
    nodes += ["N: {}"] * ("REPLICATE" in second)
    aborts = ", may-abort: true" * ("fix" in second)
    text = f"title: Generated\ncluster: {{{', '.join(nodes)}}}\n"
    text += "servers: {node-timeout-ms: 1000}\n"
    text += f"operators:\n  move: {{migrate: {slot}, to: B, batch: 2{aborts}}}\n"
    if second:
        text += f"  other: {second}\n"
    if not second or choose([True, False, False]):
        node = choose(["A", "B", "C", "A", "B"] + ["A1", "B1"] * replicas)
        step = choose(range(1, 6))
        fault = choose(
            [f"crash: {node}, restart: never", f"crash: {node}", f"pause: {node}"]
            + [f"partition: [{node}, {'B' if node == 'C' else 'C'}]"]
        )
        text += f"faults: [{{{fault}, between-steps: [{step}, {step + 1}]}}]\n"
    return release, text


def test_generated_scenarios(slotlab, write_file, pytestconfig):
    """The binary seldom fails where the model passes, and confirms the failures of the model."""
    cases = collections.defaultdict(list)
    count = pytestconfig.getoption("scenarios") or 20
    for index in range(count):
        release, text = generate_scenario(index)
        args = ["check", write_file(text), "--server", install_server(release), "--json"]
        result = slotlab.run(*args, "--dialect", release)
        assert result.returncode in (0, 1, 3), result.stderr + text
        report = json.loads(result.stdout)
        severities = [each["severity"] for each in report["properties"]]
        if "permanent" in severities:
            is_confirmed = report["server"]["replays"][0]["status"] == "confirmed"
            cases["confirmed" if is_confirmed else "unconfirmed"].append(text)
        else:
            cases["missed" if report["status"] == "failed" else "no failure"].append(text)
    print({kind: len(texts) for kind, texts in cases.items()})
    assert len(cases["missed"]) <= bound_count(count, 0.002), cases["missed"]
    failures = len(cases["confirmed"]) + len(cases["unconfirmed"])
    assert len(cases["unconfirmed"]) <= bound_count(failures, 0.005), cases["unconfirmed"]
