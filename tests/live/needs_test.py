"""Checks on server binaries what a report says that a failure of the search needs.

Each case turns the reported needs into steps of a script, which runs in virtual time with the
servers' own timers. The damage must occur with these steps. It must not occur with a tenth of each
delay, or without the loss of packets.
"""

import json
from string import Template
from typing import NamedTuple

import pytest

from harness import install_server

RUNS = 8  # They differ in their latencies, and in the phases of the servers' timers.
RACE_US = 50_000  # A report calls any shorter delay a race.
OTHERS = "A,C,A1,B1,C1"


def make_cluster(epochs="A B C", ids="A B C A1 B1 C1"):
    """Returns masters and replicas with the given orders of config epochs and node IDs."""
    nodes = {name: {"id": f"{rank:040x}"} for rank, name in enumerate(ids.split(), 1)}
    for name, slots in zip("ABC", ("0-5460", "5461-10922", "10923-16383")):
        rank = epochs.split().index(name)
        nodes[name] |= {"epoch": 4 + rank, "slots": [slots]}
        if name + "1" in nodes:  # With a greater epoch, it would make every master bump its own.
            nodes[name + "1"] |= {"epoch": 1 + rank, "replica-of": name}
    nodes["A"]["keys"] = {3300: ["{b}1", "{b}2", "{b}3"]}
    return nodes


class Case(NamedTuple):
    question: str
    needs: list  # each as "kind subject sender receivers"
    damage: str  # the property that the binary violates
    script: str  # steps, separated by ";" or lines; $need0 stands for those of the first need
    cluster: dict = make_cluster()
    release: str = "redis-8.8.0"


STEPS = {
    "steps1to3": "{migrate: 3300, to: B, last-step: 3}; {sleep: 1ms}",
    "step4": "{to: B, send: CLUSTER SETSLOT 3300 NODE B, on-error: continue}",
    "step5": "{to: A, send: CLUSTER SETSLOT 3300 NODE B, on-error: continue}",
    "step6": "{to: C, send: CLUSTER SETSLOT 3300 NODE B}",
    "election": "assert: contains Start of election delayed, within: 40s",
}

CASES = {
    "stall": Case(
        "--pause B --between 6,end",
        [f"late-message gossip B {OTHERS}"],
        "no-undone-failover",
        "$steps1to3; $need0; $step4; $step5; $step6; {pause: B, for: 25s}; {sleep: 10s}",
    ),
    "slow-operator": Case(
        "--crash A",
        ["slow-operator command operator"],
        "no-lost-writes",
        """$steps1to3; {crash: A}; $need0
        {to: A1, send: "SET {b}new 1", on-error: continue}; $step4; {sleep: 25s}""",
    ),
    "step-4-in-election": Case(
        "findings/step-4-undoes-failover",
        ["late-message gossip B A,C,B1"],
        "no-undone-failover",
        """$steps1to3; {pause: B}; {log: B1, $election}
        $need0; {resume: B}; $step4; $step5; {sleep: 10s}""",
        make_cluster(ids="A B C B1"),
    ),
    # A delay also affects MIGRATE, so $held0 delays only what B sends within a millisecond.
    "drain": Case(
        "findings/drained-master-loses-last-slot",
        ["late-message gossip B A", "late-message replication B B1", "race gossip B B1"],
        "slot-has-owner",
        """{migrate: 3299, to: B, last-step: 3}
        $held0; {to: B, send: CLUSTER SETSLOT 3299 NODE B}
        {to: A, send: CLUSTER SETSLOT 3299 NODE B}; {sleep: 1ms}
        $steps1to3; $need0; $need1; $step4; {sleep: 15s}""",
        {
            "A": {"epoch": 2, "slots": ["3299-3300"], "keys": {3300: 1}},
            "B": {"epoch": 1, "slots": ["0-3298", "3301-16383"]},
            "B1": {"replica-of": "B"},
        },
        "valkey-9.1.0",
    ),
    "crash-after-step-6": Case(
        "--crash B --between 6,end",
        [f"lost-packets gossip B {OTHERS}"],
        "slot-has-owner",
        "$steps1to3; $need0; $step4; $step5; $step6; {crash: B}; {sleep: 25s}",
    ),
    "crash-after-step-5": Case(
        "--crash B --between 5,6",
        [f"lost-packets gossip B {OTHERS}"],
        "slot-has-owner",
        "$steps1to3; $need0; $step4; $step5; {crash: B}; $step6; {sleep: 25s}",
    ),
    "restart": Case(
        "--restart B --between 6,end",
        [f"lost-packets gossip B {OTHERS}"],
        "no-undone-failover",
        "$steps1to3; $need0; $step4; $step5; $step6; {crash: B, for: 25s}; {sleep: 10s}",
    ),
    "atomic": Case(
        "--atomic --crash B --between 2,end",
        ["lost-packets gossip B B1"],
        "slot-has-owner",
        """$need0; {migrate: 3300, to: B, atomic: true}
        {to: B, send: CLUSTER NODES, assert: contains 3300 5461, within: 5s}
        {crash: B}; {sleep: 25s}""",
        make_cluster(epochs="A C B"),
    ),
    "partition": Case(
        "--partition B --between 6,end",
        [f"race gossip B {OTHERS}"],
        "no-undone-failover",
        "$steps1to3; $need0; $step4; $step5; $step6; {partition: B, for: 25s}; {sleep: 10s}",
    ),
    "failover": Case(
        "--failover A --between 4,5",
        [f"race gossip B {OTHERS}"],
        "no-key-loss",
        """$steps1to3; $need0; $step4; {to: A1, send: CLUSTER FAILOVER}; $step5; $step6
        {sleep: 5s}""",
        make_cluster(ids="A1 A B C B1 C1"),
    ),
}


def make_delays(need, by_us, for_us):
    """Returns steps that delay what is sent on the links of `need` in the next `for_us`."""
    options = f"by: {by_us}us, for: {for_us}us, symmetric: false, background: true"
    return [f"{{delay: [{need['from']}, {to}], {options}}}" for to in need["to"]]


def make_steps(need, is_control):
    """Returns the steps that provide `need`, or for the control only a tenth of it, or no loss."""
    if need["kind"] == "lost-packets":
        # Gossip queues behind a PUBLISH that never arrives. Replication has another connection.
        publish = [f"{{to: {need['from']}, send: PUBLISH channel text}}", "{sleep: 100ms}"]
        return ([] if is_control else make_delays(need, 3600 * 10**6, 100_000)) + publish
    time_us = RACE_US if need["kind"] == "race" else need["enough_us"] // (10 if is_control else 1)
    if need["kind"] == "slow-operator":
        return [f"{{sleep: {time_us}us}}"]
    return make_delays(need, time_us, time_us)


def run_script(slotlab, write_file, case, needs, is_control):
    values = dict(STEPS)
    for i, need in enumerate(needs):
        values[f"need{i}"] = ";".join(make_steps(need, is_control))
        by_us = need["enough_us"] // (10 if is_control else 1)
        values[f"held{i}"] = ";".join(make_delays(need, by_us, 1000))
    steps = Template(case.script).substitute(values).replace("\n", ";").split(";")
    path = write_file(
        f"title: What {case.question} needs\ncluster: {json.dumps(case.cluster)}\n"
        "servers: {options: {repl-diskless-sync-delay: 5}}\n"  # the default of the servers
        "skip-checks: [topology-replies-agree]\nscript:\n"
        + "".join(f"  - {step.strip()}\n" for step in steps)
    )
    server = install_server(case.release)
    result = slotlab.run("check", path, "--server", server, "--runs", RUNS, "--json")
    assert result.returncode in (0, 1), result.stderr + result.stdout
    return json.loads(result.stdout)


@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_needs_cause_the_damage(slotlab, write_file, case):
    dialect = ["--dialect", "redis-8"] if case.release.startswith("redis") else []
    args = ["check", *case.question.split(), *dialect, "--runs", 200, "--json"]
    report = json.loads(slotlab.run(*args).stdout)
    *_, ending = [each for each in report["endings"] if each["failure"]]  # the worst
    assert (ending["runs"], report["timed_runs"]["runs"]) == (0, 200)  # Only the search finds it.
    needs = ending["example"]["needs"]
    links = [f"{n['kind']} {n['subject']} {n['from']} {','.join(n['to'])}".strip() for n in needs]
    assert links == case.needs

    trigger = run_script(slotlab, write_file, case, needs, is_control=False)
    assert case.damage in [each["property"] for each in trigger["findings"]]

    if needs[0]["kind"] != "race":  # Random timing alone can have the same race.
        control = run_script(slotlab, write_file, case, needs, is_control=True)
        assert [each["outcome"] for each in control["findings"]] == []
        assert control["server"]["runs"]["statistics"]["runs"] == RUNS
