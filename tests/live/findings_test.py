"""Checks the claims of docs/findings.md on each release of the server matrix.

--exhaustive repeats each command 20 times with different seeds. --accept updates the page.
"""

import json
import os
import re
import subprocess

import pytest

import catalog
from harness import ROOT, install_server

pytestmark = pytest.mark.check_options("--no-frequency")

CURRENT = (catalog.REDIS[-1], catalog.VALKEY[-1])
# These need a MIGRATE that blocks a node, which a server does not log.
UNNAMED_ON_BINARIES = ("reshard-during-atomic-migration", "moves-both-ways")
MEASURED_DIALECTS = {}  # by release; the probes take longer than a check


def parametrize(pairs, label=lambda finding: finding.name):
    """Runs a test for each (finding, release)."""
    cases = [pytest.param(f, release, id=f"{label(f)}-{release}") for f, release in pairs]
    return pytest.mark.parametrize("finding, release", cases)


def make_server_options(finding, release):
    old = ["--server", "old=" + install_server(catalog.OLDER[release])] if finding.is_mixed else []
    return ["--server", install_server(release), *old]


def run_to_verdict(slotlab, *args, statuses=(0, 1)):
    result = slotlab.run(*args, "--threads", 1, "--json")
    assert result.returncode in statuses, result.stderr + result.stdout[-3000:]
    return json.loads(result.stdout)


def reproduces(slotlab, finding, release, repetition):
    """Runs the page's command. Repetitions after the first use other seeds."""
    seed = ["--seed", 1000 * repetition] if repetition else []
    servers = make_server_options(finding, release)
    args = [finding.script("trigger"), *servers, "--runs", finding.runs, *seed]
    failures = run_to_verdict(slotlab, "check", *args)["findings"]
    outcomes = [each["outcome"] for each in failures]
    assert not outcomes or re.search(finding.symptom, "\n".join(outcomes)), outcomes
    entry = f"docs/findings.md, finding {catalog.FINDINGS.index(finding) + 1}"
    assert {each["entry"] for each in failures} <= {entry, None}, failures[0]["cause"]
    is_named = finding.name not in UNNAMED_ON_BINARIES and release in CURRENT
    if is_named and failures and repetition == 0:
        assert entry in [each["entry"] for each in failures], failures[0]["cause"]
    return bool(outcomes)


def assert_harmless(slotlab, path, servers, runs, expected_details=()):
    """Allows no documented violation either, except for a slot that the script leaves open."""
    report = run_to_verdict(slotlab, "check", path, *servers, "--runs", runs)
    random_runs = report["server"]["runs"]
    others = report["findings"] + [
        each
        for each in random_runs["tolerated"]
        if each["severity"] == "documented"
        and each["property"] != "no-open-slots"
        and each["detail"] not in expected_details
    ]
    assert [each["outcome"] for each in others] == []
    assert random_runs["statistics"]["runs"] == runs


def is_violated_in_model(slotlab, write_file, finding, release):
    """Also requires that the binary takes the events of the model's counterexample."""
    text = (ROOT / finding.scenario).read_text(encoding="utf-8")
    if finding.is_mixed:
        old = f"dialect: {catalog.OLDER[release]}, binary: old}}"
        text = re.sub(r"dialect: [\w.-]+}", old, text)
    servers = make_server_options(finding, release)
    dialect = ["--dialect", MEASURED_DIALECTS[release]] if release in MEASURED_DIALECTS else []
    args = ["check", write_file(text), *servers, *dialect]
    report = run_to_verdict(slotlab, *args)
    MEASURED_DIALECTS[release] = report["dialect"]
    (result,) = [each for each in report["properties"] if each["name"] == finding.model_property]
    if result["verdict"] in ("holds", "bounded"):
        return False
    replays = {each["property"]: each["status"] for each in report["server"]["replays"]}
    assert replays[finding.model_property] == "confirmed"
    assert result["severity"] == finding.model_severity
    return True


@parametrize((finding, release) for finding in catalog.FINDINGS for release in finding.releases)
def test_affected(slotlab, pytestconfig, write_file, finding, release):
    is_exhaustive = pytestconfig.getoption("exhaustive")
    servers = make_server_options(finding, release)
    repetitions, failures = 20 if is_exhaustive else 2, 0
    while failures < repetitions and reproduces(slotlab, finding, release, failures):
        failures += 1
    if failures > 0:
        control_runs = finding.runs if is_exhaustive else 2
        assert_harmless(slotlab, finding.script("control"), servers, control_runs)
    is_possible = failures > 0
    if finding.model_property:
        is_possible = is_violated_in_model(slotlab, write_file, finding, release)
        assert is_possible or failures == 0, "the model misses the failure"
    result = "yes" if failures == repetitions else "possible" if is_possible else "no"
    if pytestconfig.getoption("accept"):
        catalog.save_result(finding, release, result)
    assert result == catalog.read_results()[finding.name][release]


def list_modelled_findings():
    """Pairs each with the newest release on which its trigger fails reliably."""
    results = catalog.read_results()
    for finding in catalog.FINDINGS:
        releases = [each for each in finding.releases if results[finding.name][each] == "yes"]
        if finding.model_property and finding.name not in UNNAMED_ON_BINARIES:
            yield finding, releases[-1]


@parametrize(list_modelled_findings())
def test_model_and_binary_name_the_same_finding(slotlab, finding, release):
    number = catalog.FINDINGS.index(finding) + 1
    args = [finding.script("trigger"), *make_server_options(finding, release)]
    failures = run_to_verdict(slotlab, "check", *args, "--runs", finding.runs)["findings"]
    assert f"docs/findings.md, finding {number}" in [each["entry"] for each in failures], failures
    report = run_to_verdict(slotlab, "check", finding.scenario, "--dialect", release)
    (result,) = [each for each in report["properties"] if each["name"] == finding.model_property]
    assert result["finding"] == number, result["mechanism"]


@pytest.mark.parametrize("name", ["two-reshards-at-once", "moves-both-ways"])
def test_campaign_trigger_passes_with_the_atomic_option(slotlab, write_file, name):
    text = (ROOT / catalog.DIRECTORY / name / "trigger.scenario").read_text(encoding="utf-8")
    text = re.sub(r"--cluster-slots \d+", r"\g<0> --cluster-use-atomic-slot-migration", text)
    assert_harmless(slotlab, write_file(text), ["--server", install_server(CURRENT[1])], 1)


ATOMIC_RESHARD = """title: t
cluster:
  A: {slots: [7, anchor]}
  B: {slots: [12182, anchor], keys: {12182: [foo]}}
  C: {slots: [anchor]}
%s
  first: {tool: reshard 9.1 atomic, slot: 7, from: A, to: B}
%s
max-delays: 1
"""


@pytest.mark.parametrize(
    "parts, symptom",
    [
        (("operators:", "  next: {tool: reshard 9.1 atomic, slot: 12182, from: B, to: C}"), "lost"),
        (("  B1: {replica-of: B}\noperators:", "faults: [{pause: B}]"), "undone"),
    ],
    ids=["6", "7"],
)
def test_finding_applies_to_an_atomic_reshard(slotlab, write_file, parts, symptom):
    path = write_file(ATOMIC_RESHARD % parts)
    servers = ["--server", install_server(CURRENT[1]), "--dialect", CURRENT[1]]
    report = run_to_verdict(slotlab, "check", path, *servers)
    (failed, *_) = [each for each in report["properties"] if each["severity"] == "permanent"]
    replays = {each["property"]: each["status"] for each in report["server"]["replays"]}
    assert symptom in failed["outcome"] and replays[failed["name"]] == "confirmed"
    slotlab.expect(3, "only Valkey 9", "check", path, "--dialect", "redis-8", "--delays", 0)


def list_workarounds():
    findings = {finding.workaround: finding for finding in catalog.FINDINGS if finding.workaround}
    return [(f, release) for f in findings.values() for release in CURRENT if release in f.releases]


@pytest.mark.parametrize("fault", ["crash", "pause"])
@parametrize(list_workarounds(), lambda finding: (ROOT / finding.workaround).stem)
def test_workaround(slotlab, write_file, finding, release, fault):
    text = (ROOT / finding.workaround).read_text(encoding="utf-8")
    if finding.workaround == catalog.GUARDED:
        text = catalog.read_guarded("guarded")
    assert "{crash:" in text and "promoted: reached" in text
    text = text.replace("{crash:", f"{{{fault}:")
    # The model has no such option: it can delay a sync for any time.
    for_model = text.replace("servers: {options: {repl-diskless-sync-delay: 5}}", "")
    args = ("check", write_file(for_model), "--dialect", release)
    report = run_to_verdict(slotlab, *args, statuses=(0, 1, 3))
    # A node can restart between a poll and the failover. The model cannot judge the offsets then
    # (docs/internals/conformance.md), so that is left to the binary.
    is_omitted = any("offsets happen to be equal" in each for each in report["unchecked"])
    assert report["status"] != "inconclusive" or is_omitted
    verdicts = ["holds", "bounded"] + ["inconclusive"] * is_omitted
    failed = [each for each in report["properties"] if each["verdict"] not in verdicts]
    assert [(each["name"], each["outcome"]) for each in failed] == []
    # A crash seldom leads to a promotion while failover is disabled, and some run must have one.
    runs = 5 * catalog.RUNS
    assert_harmless(slotlab, write_file(text), make_server_options(finding, release), runs)


def test_workaround_needs_the_final_poll(slotlab, write_file):
    """The poll in step 6 of docs/howto/migrate-under-failover.md."""
    path = ROOT / catalog.DIRECTORY / "workarounds/old-election.scenario"
    text = path.read_text(encoding="utf-8")
    servers = ["--server", install_server(CURRENT[0])]
    report = run_to_verdict(slotlab, "check", write_file(text), *servers, "--runs", 1)
    (finding,) = report["findings"]
    assert "GET c returned" in finding["outcome"] and "expected 'new'" in finding["outcome"]
    assert finding["entry"].endswith("finding 7")
    poll = "- {to: B1, send: CLUSTER NODES, assert: healthy B, within: 30s}"
    assert_harmless(slotlab, write_file(text.replace("# poll", poll)), servers, 1)


@pytest.mark.parametrize("databases", [[0], [0, 1]], ids=["trigger", "control"])
def test_workaround_moves_each_database(slotlab, write_file, databases):
    """Why docs/howto/interrupted-reshard.md moves the keys of each database."""
    moves = "".join(f"""
  - {{to: S, send: SELECT {db}}}
  - {{to: S, send: CLUSTER GETKEYSINSLOT 3300 100, assert: is b}}
  - {{to: S, send: 'MIGRATE D "" {db} 60000 KEYS b'}}
  - {{to: S, send: CLUSTER COUNTKEYSINSLOT 3300, assert: is 0}}""" for db in databases)
    path = write_file("""
title: A slot with keys in two databases
cluster:
  S: {slots: [0-8000]}
  D: {slots: [8001-16383]}
servers: {options: {cluster-databases: 2}}
script:
  - {to: S, send: SET b 0}
  - {to: S, send: SELECT 1}
  - {to: S, send: SET b 1}
  - {migrate: 3300, to: D, last-step: 2}%s
  - {to: D, send: CLUSTER SETSLOT 3300 NODE D}
  - {to: S, send: CLUSTER SETSLOT 3300 NODE D, after: 100ms}
  - {to: [D, S], send: SELECT 1, after: 2s}
  - {to: S, send: DBSIZE, assert: is 0}
  - {to: D, send: DBSIZE, assert: is 1}
""" % moves)
    args = ["check", path, "--server", install_server(catalog.VALKEY[-1]), "--runs", 1]
    if 1 in databases:
        slotlab.expect(0, "'b' after SET outside database 0", *args)  # the assertions hold
    else:
        slotlab.expect(1, "'DBSIZE: is 1', but D replied 0", *args)


# The scripts of the rarer failures: the symptom, and a replacement that yields a control.
CAMPAIGN = {
    "address-reuse-merges-clusters": ("no command joined", "address: B1", "address: new"),
    "foreign-epoch": (catalog.LOST_SLOT, "address: A}", "address: new}"),
    "late-votes": ("with (0 votes|1 vote)", ", since: 5", ""),
    "masters-swap-addresses": ("flags it as noaddr", "address: [AB]", "delete: none"),
    "new-id-blocks-failover": (catalog.LOST_SLOT, "for: 200ms", "for: 10s"),
    "removed-node-returns": ("'v0', expected 'new'", "for: 100ms", "for: 100ms, delete: all"),
    "replica-reset": ("but D replied D .*myself,slave", "of: D}", "of: D, epoch: 0}"),
    "cancel-after-grant": (catalog.LOST_WRITE, "to: B, send", "to: A, send"),
    "crash-after-failback": ("B get CLUSTERDOWN", "crash: A, after: 2s", "crash: A, after: 60s"),
    "fix-during-failover": (catalog.LOST_SLOT, "after: 100ms", "after: 1s"),
    "heartbeat-ends-import": ("no node lists the key foo", "after: 100ms", "after: 2s"),
    "last-slot-leaves-during-import": (catalog.LOST_SLOT, "migration: true", "migration: false"),
    "power-loss-after-import": (catalog.LOST_SLOT, "epoch: 1", "epoch: 3"),
}
# The mechanisms that only one of the servers has.
ONLY_ON = {
    "address-reuse-merges-clusters": catalog.VALKEY,
    "crash-after-failback": catalog.REDIS,
    "heartbeat-ends-import": catalog.VALKEY,
    "masters-swap-addresses": catalog.REDIS,
    "new-id-blocks-failover": catalog.REDIS,
    "replica-reset": catalog.VALKEY,
}
# The script of late-votes waits for log lines that only Redis writes.
CAMPAIGN_CASES = [
    (name, release)
    for name in CAMPAIGN
    for release in CURRENT
    if name != "late-votes" or release in catalog.REDIS
]


@pytest.mark.parametrize("name, release", CAMPAIGN_CASES)
def test_campaign(slotlab, write_file, name, release):
    symptom, *replacement = CAMPAIGN[name]
    text = (ROOT / catalog.DIRECTORY / "campaign" / f"{name}.scenario").read_text(encoding="utf-8")
    if release in catalog.REDIS:
        text = text.replace("CANCELSLOTMIGRATIONS", "MIGRATION CANCEL ALL")
    servers = ["--server", install_server(release)]
    if release in ONLY_ON.get(name, CURRENT):
        report = run_to_verdict(slotlab, "check", write_file(text), *servers, "--runs", 1)
        assert any(re.search(symptom, each["outcome"]) for each in report["findings"])
        assert all(each["cause"] for each in report["findings"])
        text = re.sub(*replacement, text)
    has_moved = re.search("restart: .*address:", text)
    expected = ["own address"] if has_moved else []
    assert_harmless(slotlab, write_file(text), servers, 1, expected)


# fix covers only slot 0, so its random order of slots does not matter. C and D own the next slots
# alternately, which makes each nodes.conf long.
FIX_WITH_LONG_CONFIG = f"""title: t
cluster:
  A: {{replica-of: B}}
  B: {{slots: [0], keys: {{0: 1}}}}
  C: {{slots: {list(range(1, 2000, 2))}}}
  D: {{slots: {[*range(2, 2000, 2), "2000-16383"]}}}
servers: {{node-timeout-ms: 2000}}
script:
  - {{pause: C, for: 500ms, background: true}}
  - {{cli: fix A, background: true, on-error: continue}}
  - {{to: A, send: CLUSTER FAILOVER, after: 100ms}}
"""


@pytest.mark.parametrize("seed", [1, 2, 3])
def test_campaign_cause_of_a_long_fix(slotlab, write_file, seed):
    """A long nodes.conf is read at intervals. A gives up slot 0 before its new owner is read."""
    args = ["--server", install_server(CURRENT[0]), "--runs", 1, "--seed", seed]
    report = run_to_verdict(slotlab, "check", write_file(FIX_WITH_LONG_CONFIG), *args)
    order = r"(\w) takes slot 0, .* on BUMPEPOCH\. A gives up its slots to \1"
    assert re.search(order, report["findings"][0]["cause"])


def run_standalone(name, *args):
    """Returns whether the script lost keys."""
    script = ROOT / catalog.DIRECTORY / "standalone" / f"{name}.sh"
    environment = os.environ | {"PORT": str(21000 + os.getpid() % 250 * 4)}
    status = subprocess.run([script, *args], env=environment, timeout=600, check=False).returncode
    assert status in (0, 1)
    return status == 1


def test_standalone_fix():
    server = install_server("redis-8.8.0")
    assert any(run_standalone("fix-deletes-keys", server) for _ in range(30))  # a race
    assert not run_standalone("fix-deletes-keys", server, "50")


@pytest.mark.parametrize("name", ["reshard-with-old-replica", "atomic-import-to-old-master"])
def test_standalone_upgrade(name):
    new, old = install_server("redis-8.8.0"), install_server("redis-8.6.2")
    assert run_standalone(name, new, old)
    assert not run_standalone(name, new, new)


def test_page_is_current(pytestconfig):
    """Needs no server. Runs last, so that --accept uses the new results."""
    expected = catalog.render_page(catalog.PAGE.read_text(encoding="utf-8"))
    if pytestconfig.getoption("accept"):
        catalog.PAGE.write_text(expected, encoding="utf-8")
    assert catalog.PAGE.read_text(encoding="utf-8") == expected
    triggers = (ROOT / catalog.DIRECTORY).glob("*/trigger.scenario")
    assert {path.parent.name for path in triggers} == {each.name for each in catalog.FINDINGS}
    for name, results in catalog.read_results().items():
        assert "yes" in results.values(), name
