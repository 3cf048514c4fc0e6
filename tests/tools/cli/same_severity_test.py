"""All commands give the same run the same property and severity, on the model and on binaries.

--scenarios sets the size of the generated samples, and SLOTLAB_SEED their seed.
"""

import json
import random
import re
import sys

import pytest

from catalog import read_guarded
from harness import ROOT, SEED, SIX_NODES, THREE_NODES, is_unchecked, list_random_findings

pytestmark = pytest.mark.check_options("--no-frequency")

DATA = ROOT / "tests/data/agreement"
ORDER = [None, "transient", "documented", "permanent"]


def report_of(slotlab, *args):
    result = slotlab.run(*args, "--threads", 1, "--json")
    assert result.returncode in (0, 1), result.stderr + result.stdout[-2000:]
    return json.loads(result.stdout)


def worst(violations, name=None):
    severities = [each["severity"] for each in violations if name in (None, each["property"])]
    return max(severities, key=ORDER.index, default=None)


def rate_by_check(slotlab, path, name, *options):
    properties = report_of(slotlab, "check", path, *options)["properties"]
    return next(each["severity"] for each in properties if each["name"] == name)


@pytest.fixture
def on_server(slotlab, live_options):
    """A function that returns the violations of the random runs on a binary."""

    def run(path, *options, runs=1):
        args = ["check", path, "--server", live_options.server, "--runs", runs, *options]
        report = report_of(slotlab, *args)
        return list_random_findings(report) + report["server"]["runs"]["tolerated"]

    return run


def run_tool(slotlab, scenario, script, *options):
    """Returns the violations of the last run of a shell script."""
    options = options or ("--faults", 0)
    args = [scenario, "--json", "--seeds", 1, "--timeout", "500s", *options]
    report = json.loads(slotlab.run("test", *args, "--", "sh", "-c", script).stdout)
    return (report["baselines"] + report["runs"])[-1]["violations"]


def setslot(*steps):
    """Each step is a node and the arguments of CLUSTER SETSLOT 3300."""
    template = "redis-cli -e -u redis://{%s} cluster setslot 3300 %s"
    return " && ".join(template % tuple(step.split(" ", 1)) for step in steps)


@pytest.mark.parametrize(
    "file, name, severity",
    [
        ("hidden-orphan", "no-orphaned-keys", "permanent"),
        ("copy-on-replica", "no-key-loss", "permanent"),
        ("no-replica", "slot-has-owner", "documented"),
        ("open-slot", "no-open-slots", "documented"),
        ("excuse-and-lost-slot", "no-key-loss", "permanent"),
        ("key-lost-before-its-owner", "slot-has-owner", "permanent"),
    ],
)
def test_model_and_binary_agree(slotlab, on_server, file, name, severity):
    path = DATA / f"{file}.yaml"
    bound = ["--delays", 1] if file == "copy-on-replica" else []
    assert rate_by_check(slotlab, path, name, *bound) == severity
    assert worst(on_server(path, runs=16), name) == severity


def test_tool_gets_the_same_severities(slotlab):
    steal = setslot("B importing {A.id}", "B node {B.id}")
    assert worst(run_tool(slotlab, DATA / "copy-on-replica.yaml", steal), "no-key-loss") == ORDER[3]
    (violation,) = run_tool(slotlab, DATA / "open-slot.yaml", steal, "--inject", "2 abort")
    assert (violation["property"], violation["severity"]) == ("no-open-slots", "documented")
    assert "interrupted" in violation["excuse"]


@pytest.mark.parametrize("file", ["earlier-restart", "documented-fix"])
def test_restart_of_a_replica_excuses_nothing(on_server, file):
    violations = on_server(DATA / f"{file}.yaml", runs=4)
    assert "documented" not in [each["severity"] for each in violations]
    assert file == "documented-fix" or worst(violations, "no-key-loss") == "permanent"


@pytest.mark.parametrize(
    "file, name",
    [
        ("unrelated-partition", "no-key-loss"),
        ("stray-copy", "no-key-loss"),
        ("stale-read-then-loss-script", "no-lost-writes"),
    ],
)
def test_earlier_excuse_does_not_cover_a_later_loss(on_server, file, name):
    assert worst(on_server(DATA / f"{file}.yaml"), name) == "permanent"


@pytest.mark.parametrize(
    "file", ["stranded-after-failover", "stale-read-then-loss", "slot-lost-after-reassignment"]
)
def test_earlier_excuse_does_not_cover_a_later_loss_in_the_model(slotlab, file):
    report = slotlab.json("check", DATA / f"{file}.yaml", status=1)
    assert "permanent" in [each["severity"] for each in report["findings"]]


def test_anchor_slots_do_not_hide_a_dead_cluster(slotlab, write_file):
    text = (DATA / "no-majority.yaml").read_text()
    assert rate_by_check(slotlab, write_file(text), "slots-served") == "permanent"
    one_crash = write_file(text.replace("max: 2", "max: 1"))
    assert slotlab.json("check", one_crash)["answer"] == "NO FAILURE FOUND"
    no_replica = text.replace("[B, C], max: 2", "A") + "check: {eventually-always: [state-ok]}\n"
    assert rate_by_check(slotlab, write_file(no_replica), "state-ok") == "documented"


def test_key_deleted_at_startup_is_not_excused_by_the_crash(slotlab, write_file):
    text = read_guarded("guarded", "crash: B, power-loss: true")
    path = write_file("".join(line for line in text.splitlines(True) if "SAVECONFIG" not in line))
    assert rate_by_check(slotlab, path, "no-key-loss", "--delays", 0) == "permanent"


def test_quiescence_scales_with_the_node_timeout(slotlab, write_file):
    lines = (ROOT / SIX_NODES).read_text().splitlines(keepends=True)
    path = write_file("".join(line for line in lines if "node-timeout-ms" not in line))
    move = setslot("B importing {A.id}", "A migrating {B.id}", "B node {B.id}", "A node {B.id}")
    violations = run_tool(slotlab, path, move, "--inject", "4 crash B")
    assert "B1 was promoted without it" in violations[0]["text"]
    output = slotlab.run("serve", path, "--manual-clock", input="crash B\nsettle\nstate\n").stdout
    assert json.loads(output.splitlines()[-1])["nodes"]["B1"]["role"] == "master"


def test_other_cluster_is_not_a_disagreement(on_server):
    assert on_server(DATA / "two-clusters.yaml") == []


TWO_CLUSTERS = """title: t
cluster:
  A: {slots: [7, anchor], keys: {}}
  B: {slots: [anchor]}
  X: {joined: false, epoch: 9}
operator:
  fair: true
  steps:
    - {step: claim, to: X, send: CLUSTER ADDSLOTS 7}
"""


@pytest.mark.parametrize(
    "steps, severity",
    [("", None), ("    - {step: lose, to: A, send: CLUSTER SETSLOT 7 NODE B}\n", "permanent")],
)
def test_other_cluster_neither_causes_nor_hides_a_failure(
    slotlab, on_server, write_file, steps, severity
):
    path = write_file(TWO_CLUSTERS + steps)
    assert worst(on_server(path)) == severity
    assert rate_by_check(slotlab, path, "slot-has-owner") == severity
    assert slotlab.run("check", path).returncode == (1 if severity else 0)


def test_script_without_a_successful_step(slotlab, live_options):
    args = ["check", DATA / "no-step-succeeds.yaml", "--server", live_options.server, "--runs", 1]
    assert is_unchecked(slotlab.json(*args, status=3), "no run completed any step")


CLUSTER = """title: t
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  A1: {replica-of: A, options: {replica-read-only: "no"}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
servers: {node-timeout-ms: 1000, persist-keys: %s}
skip-checks: [topology-replies-agree]
script:
"""


def make_script(steps, persists=True):
    return CLUSTER % str(persists).lower() + "".join(f"  - {step}\n" for step in steps)


WRITES = "{workload: list, tags: f, for: 10ms}"
PROMOTED = "{to: B, send: CLUSTER NODES, assert: master A1, within: 20s}"
# A has a greater epoch than the one that A1 takes without an election.
UNDONE = [
    "{partition: A}",
    "{to: A, send: CLUSTER BUMPEPOCH}",
    "{to: A1, send: CLUSTER FAILOVER TAKEOVER}",
    "{heal: A, after: 100ms}",
]


@pytest.mark.parametrize(
    "steps, name",
    [
        (["{to: A1, send: FLUSHALL}"], "replicas-agree"),
        (UNDONE, "no-undone-failover"),
    ],
)
def test_built_in_checks_can_fail(on_server, write_file, steps, name):
    assert worst(on_server(write_file(make_script(steps)), runs=4), name) == "permanent"


def test_name_of_a_key_does_not_change_the_cause(on_server, write_file):
    steal = [f"{{{STEPS[0]}}}", f"{{{STEPS[3]}}}"]
    results = set()
    for key in "{b}1", "{b} slot 9":
        (finding,) = on_server(write_file(make_script(steal).replace("[b]", f'["{key}"]')))
        results.add((finding["severity"], finding["detail"], finding["cause"].replace(key, "KEY")))
    assert len(results) == 1 and "KEY" in results.pop()[2]


def test_election_without_votes(on_server):
    violations = on_server(DATA / "election-without-votes.yaml", runs=16)
    assert worst(violations, "valid-elections") == "permanent"


def test_outage_is_transient(on_server, write_file):
    steps = [
        "{pause: A, for: 900ms, background: true}",
        "{to: B, send: CLUSTER DELSLOTS 7}",
        '{to: B, send: CLUSTER INFO, assert: "contains cluster_state:fail", after: 300ms}',
    ]
    violations = on_server(write_file(make_script(steps)), "--fail-on", "transient")
    assert worst(violations, "state-ok") == "transient"


@pytest.mark.parametrize(
    "steps, persists, excuse",
    [
        (["{after: 2s, partition: A}", WRITES, PROMOTED], True, "did not reach A1"),
        (["{crash: A, for: 10ms}"], False, "A crashed and does not persist b"),
        (["{crash: C}"], True, "C crashed permanently"),
    ],
)
def test_documented_loss_names_its_excuse(on_server, write_file, steps, persists, excuse):
    (violation,) = on_server(write_file(make_script(steps, persists)))
    assert violation["severity"] == "documented" and excuse in violation["outcome"]


@pytest.mark.parametrize("traffic", [[], ["--traffic"]])
def test_tool_needs_keys_in_the_slots_that_move(slotlab, traffic):
    script = setslot("B importing {A.id}", "B node {B.id}").replace("3300", "1")
    options = [*traffic, "--seeds", 1, "--faults", 0, "--timeout", "500s"]
    slotlab.expect(3, "no slot with keys", "test", THREE_NODES, *options, "--", "sh", "-c", script)


def test_endless_loop_fails(slotlab):
    script = "exec 3<>/dev/tcp/{A.host}/{A.port}; echo PING >&3; until read -r x <&3; do :; done"
    options = ["--goal", "unchanged", "--inject", "1 close", "--timeout", "500ms"]
    slotlab.expect(1, "loops endlessly", "test", THREE_NODES, *options, "--", "bash", "-c", script)


# Its error path loses a slot, but only with some orders of CLUSTER NODES.
ORDER_DEPENDENT_TOOL = r"""
import socket
def send(address, line):
    with socket.create_connection(address.split(":")) as s:
        s.sendall(line.encode() + b"\r\n")
        return s.recv(65536).decode()
nodes = send("{A}", "CLUSTER NODES")
try:
    assert send("{B}", "PING")
except (OSError, AssertionError):
    if nodes.find("{C}") < nodes.find("{B}"):
        send("{A}", "CLUSTER SETSLOT 7 NODE {B.id}")
"""


def test_faults_are_injected_under_each_order_of_nodes(slotlab):
    program = [sys.executable, "-S", "-E", "-c", ORDER_DEPENDENT_TOOL]
    args = [THREE_NODES, "--json", "--goal", "unchanged", "--seeds", 2, "--", *program]
    report = json.loads(slotlab.output("test", *args, status=1))
    assert {run["seed"] for run in report["runs"] if run["status"] == "failed"} == {2}
    assert (report["coverage"]["points_run"], report["coverage"]["points"]) == (42, 56)


def count_samples(pytestconfig, default):
    return pytestconfig.getoption("scenarios") or default


STEPS = [
    "to: B, send: CLUSTER SETSLOT 3300 IMPORTING A",
    "to: A, send: CLUSTER SETSLOT 3300 MIGRATING B",
    "migrate-keys: 3300, from: A, to: B",
    "to: B, send: CLUSTER SETSLOT 3300 NODE B",
    "to: A, send: CLUSTER SETSLOT 3300 NODE B",
]
PROPERTIES = {
    "slot-has-owner": "always",
    "no-key-loss": "always",
    "no-open-slots": "eventually-always",
    "no-orphaned-keys": "eventually-always",
}


def generate_procedure(generator, dialect):
    """Returns a property and a migration with omitted steps, followed by at most one fault."""
    steps = [step for step in STEPS if generator.random() < 0.75] or STEPS
    name = generator.choice(list(PROPERTIES))
    crash = f"crash: {generator.choice('AB')}, after-step: {len(steps)}"
    fault = generator.choice(["", f"{{{crash}}}", f"{{{crash}, restart: never}}"])
    persists = generator.choice(["true", "false"])
    lines = [f"    - {{step: {i}, {step}, on-error: continue}}" for i, step in enumerate(steps, 1)]
    return name, "\n".join(
        [
            f"title: Generated\ndialect: {dialect}\ncluster:",
            "  A: {epoch: 1, slots: [3300, anchor], keys: {3300: [b]}}",
            "  B: {epoch: 2, slots: [anchor]}\n  C: {epoch: 3, slots: [anchor]}",
            f"servers: {{node-timeout-ms: 1000, persist-keys: {persists},",
            "          failure-detection: false}",
            "operator:\n  fair: true\n  steps:",
            *lines,
            f"faults: [{fault}]",
            f"check: {{{PROPERTIES[name]}: [{name}]}}\nexpect: {{{name}: holds}}\n",
        ]
    )


def test_generated_procedures(slotlab, on_server, live_options, write_file, pytestconfig):
    """`check` is exhaustive, so no run is worse. The binary finds what needs no delay."""
    for index in range(count_samples(pytestconfig, 4)):
        name, text = generate_procedure(random.Random(f"{SEED}/{index}"), live_options.dialect)
        path = write_file(text)
        server = ["--server", live_options.server, "--dialect", live_options.dialect]
        report = report_of(slotlab, "check", path, *server)  # confirmed, or 3
        (result,) = report["properties"]
        model = ORDER.index(result["severity"])
        # Only the replay has a refused MIGRATE, since the scenario does not list that fault.
        is_likely = model > 1 and not result["needs"] and not report["needs_refusal"]
        # The search may leave out the crash, but every random run has it.
        no_fault = write_file(re.sub("faults: .*", "", text), "no-fault.yaml")
        for runs in (8, 64, 512):
            found = on_server(path, runs=runs) + on_server(no_fault, runs=runs)
            binary = ORDER.index(worst(found, name))
            if binary >= model or not is_likely:
                break
        assert binary <= model, text
        assert binary == model or not is_likely, text


LOSSES = [
    ["{to: A, send: DEL b}"],
    [WRITES, '{to: A, send: "DEL {f}list1"}'],
    [f"{{{STEPS[0]}}}", f"{{{STEPS[3]}}}"],
]
SYNCED = '{to: A1, send: INFO replication, assert: "contains link_status:up", within: 20s}'
FAULTS_BEFORE = [
    ["{crash: A1, for: 100ms}", SYNCED],
    ["{crash: C, for: 100ms}"],
    ["{pause: A, for: 300ms}"],
    ["{partition: [A, C], for: 500ms}"],
]
FAULTS_AFTER = [
    ["{crash: A1, for: 100ms}"],
    ["{crash: C, for: 3s}"],
    ["{crash: A, for: 100ms}"],
    ["{crash: A, for: 5s}"],
    ["{pause: A, for: 5s}"],
    ["{to: A1, send: CLUSTER FAILOVER TAKEOVER}"],
]


def test_unrelated_fault_never_lowers_the_severity(on_server, write_file, pytestconfig):
    """Each of the losses is permanent. The faults precede the data or follow its loss."""
    for index in range(count_samples(pytestconfig, 4)):
        generator = random.Random(f"{SEED}/{index}")
        loss = generator.choice(LOSSES)
        # Before Redis 7.2, the keys of a stolen slot stay in A's AOF and on A1, and can return.
        later = FAULTS_AFTER[:2] if loss is LOSSES[-1] else FAULTS_AFTER
        before, after = generator.choice(FAULTS_BEFORE), generator.choice(later)
        steps = [*before, "{sleep: 3s}", *loss, "{sleep: 1s}", *after]
        text = make_script(steps, persists=generator.random() < 0.5)
        assert worst(on_server(write_file(text))) == "permanent", text
