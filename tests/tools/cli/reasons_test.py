"""A cause and a narration say only what the nodes have done.

--scenarios sets the number of generated failures, and of sessions for each dialect.
"""

import itertools
import json
import random
import re

import pytest

import catalog
from harness import ROOT, SEED
from learn_test import LEVELS
from renaming_test import generate_violations

pytestmark = pytest.mark.check_options("--no-frequency")

# These reasons come from the scheduler or the scenario. Any other is a note of a handler.
NOT_NOTES = r"(fault|crash|restart|partition|refuse)\b.*|.*/start"


def assert_chain_is_in_run(slotlab, path, trace):
    """Returns whether a reason is known."""
    trace.unlink(missing_ok=True)
    report = slotlab.run("check", path, "--threads", 1, "--trace", trace)
    if not trace.exists():  # `fuzz` can find a run with more delays than `check` tries.
        assert report.returncode in (0, 3), report.stderr
        return False
    name = re.search(r"(?m)^property:? +(.*)$", trace.read_text())[1].strip('"')
    results = slotlab.json("check", path, "--threads", 1, status=report.returncode)["properties"]
    (result,) = [each for each in results if each["name"] == name]
    events = json.loads(slotlab.run("show", trace, "--json").stdout)["events"]
    chain = result["chain"]
    assert len(chain) <= 6
    assert [link["event"] for link in chain] == sorted(link["event"] for link in chain)
    for link in chain:
        # The chain continues the trace until the cluster is quiescent.
        if link["event"] <= len(events) and not re.fullmatch(NOT_NOTES, link["reason"]):
            notes = [note.replace(": ", " ", 1) for note in events[link["event"] - 1]["notes"]]
            text = re.sub("^In .*?, ", "", link["text"])
            first_words = " ".join(text.split()[:3]).rstrip(",.")
            assert any(note.startswith(first_words) for note in notes), (link, notes)
    return bool(result["mechanism"])


@pytest.mark.long
def test_generated_failures(slotlab, pytestconfig, write_file, tmp_path):
    count = pytestconfig.getoption("scenarios") or 8
    violations = itertools.islice(generate_violations(slotlab, tmp_path, "--count", 1), count)
    unexplained = [
        scenario
        for scenario, _ in violations
        if not assert_chain_is_in_run(slotlab, write_file(scenario), tmp_path / "run.trace")
    ]
    assert len(unexplained) <= -(-count // 40), unexplained


@pytest.mark.parametrize("finding", catalog.FINDINGS, ids=lambda finding: finding.name)
def test_scenario_of_a_finding_names_it(slotlab, finding):
    if finding.model_property:
        results = json.loads(slotlab.run("check", finding.scenario, "--json").stdout)["properties"]
        (result,) = [each for each in results if each["name"] == finding.model_property]
        assert result["finding"] == catalog.FINDINGS.index(finding) + 1, result["mechanism"]


@pytest.mark.parametrize("allowed, severity", [("true", "permanent"), ("false", "transient")])
def test_workaround_of_a_drained_master(slotlab, write_file, allowed, severity):
    """Finding 19. The slot has no owner only until the source's next heartbeat."""
    text = (ROOT / "scenarios/findings/drained-master-loses-last-slot.yaml").read_text("utf-8")
    setting = f"servers: {{allow-replica-migration: {allowed}}}\n"  # A search has no CONFIG SET.
    path = write_file(text[: text.index("expect:")] + setting)
    results = {each["name"]: each for each in slotlab.json("check", path, status=1)["properties"]}
    assert results["slot-has-owner"]["severity"] == severity
    assert results["views-agree"]["verdict"] == ("violated" if allowed == "true" else "bounded")


def test_releases_of_the_findings_are_those_of_the_page():
    source = (ROOT / "tools/cluster/cause/findings.cc").read_text(encoding="utf-8")
    table = {int(number): marks for number, marks in re.findall(r'\{(\d+),\s+"([+-]+)"', source)}
    for number, finding in enumerate(catalog.FINDINGS, 1):
        results = catalog.read_results()[finding.name]
        marks = "".join("-+"[results.get(each, "no") != "no"] for each in catalog.RELEASES)
        assert table[number] + table[number][-1] == marks  # Valkey has one column there.


def test_finding_is_not_named_for_a_similar_failure(slotlab):
    """Redis never replicates the importing state, so that is not finding 11."""
    finding = slotlab.json("check", "--crash", "B", "--between", "3,4", status=1)["findings"][0]
    assert "without the importing state" in finding["cause"] and "finding" not in finding["cause"]


# SOURCE: redis/redis#11312 and valkey-io/valkey#495.
@pytest.mark.long
def test_nil_read_is_blamed_on_a_missing_redirection(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, replicas: 1, keys: {3300: ["{b}1"]}}
operator: {migrate: 3300, from: A, to: B}
clients: {sessions: {reader: {program: ["GET {b}1"], reads-from: A1}}}
""")
    slotlab.output("check", path, "--dialect", "valkey-9", "--delays", 1)
    for dialect, delays in ("redis-8", 1), ("valkey-9", 2):
        report = slotlab.json("check", path, "--dialect", dialect, "--delays", delays, status=1)
        (finding,) = report["findings"]
        assert "returns nil" in finding["outcome"] and "does not reply ASK" in finding["cause"]


def look_up(ranges, slot):
    return next((node for first, last, node in ranges if first <= slot <= last), None)


def describe_state(node):
    """Returns the part of a node's card that each effect changes."""
    claims = [each[:2] for each in node["owners"] if each[2] == node["name"]]
    parts = {
        "take-slot give-up-slot": claims,
        "list-owner": node["owners"],
        "start-import end-import": node["importing"],
        "start-migration end-migration": node["migrating"],
        "new-epoch": node["epoch"],
        "remove-key": node["keys"],
        "promote follow detach": node["master"],
        "suspect mark-failed clear-failure": (node["suspects"], node["failed"]),
        "start-serving stop-serving": node["ok"],
    }
    return {effect: value for effects, value in parts.items() for effect in effects.split()}


def assert_narration_is_true(before, frame):
    """Returns the number of changes that the frame reports."""
    count = 0
    for sentence in frame["narration"]:
        name = sentence["text"].split("**")[1]
        was, now = (
            next(node for node in cluster["nodes"] if node["name"] == name)
            for cluster in (before, frame["cluster"])
        )
        for effect in {reason.split("/")[0] for reason in sentence["reasons"]}:
            if effect in describe_state(now):
                assert describe_state(was)[effect] != describe_state(now)[effect], sentence
                count += 1
        for slot in re.findall(r"(?:takes|inherits) slots? (\d+)", sentence["text"]):
            assert look_up(now["owners"], int(slot)) == name, sentence
        for slot in re.findall(r"(?:gives(?: up)?|drops) slots? (\d+)", sentence["text"]):
            assert look_up(now["owners"], int(slot)) != name, sentence
    return count


def count_true_changes(entries):
    count, before = 0, entries[0]["cluster"]
    for entry in entries[1:]:
        for frame in entry["frames"][:99]:  # After that many, frames are omitted.
            count += assert_narration_is_true(before, frame)
            before = frame["cluster"]
        before = entry.get("cluster", before)
    return count


@pytest.mark.parametrize("number", range(1, len(LEVELS)))
def test_narration_of_a_level(server, number):
    level = server.call("open", level=LEVELS[number])["info"]["level"]
    lines = level["solution"] or [line for _, line in level["steps"]]
    count_true_changes(server.call("open", level=LEVELS[number], lines=lines)["entries"])


def make_session_line(rng, nodes):
    node, peer = rng.sample(nodes, 2)
    action = rng.choice([f"IMPORTING {peer}", f"MIGRATING {peer}", f"NODE {peer}", f"NODE {node}"])
    commands = [f"CLUSTER SETSLOT 749 {action}"] * 5 + [
        "CLUSTER SETSLOT 749 STABLE", "CLUSTER BUMPEPOCH", "CLUSTER FAILOVER", "SET alice 1",
        "CLUSTER FAILOVER TAKEOVER", "DEL alice", f"MIGRATE {peer} alice 0 1000",
    ]  # fmt: skip
    faults = [f"{fault} {node}" for fault in ("crash", "restart", "pause", "resume")]
    return rng.choice([*(f"{node}> {each}" for each in commands), *faults, *["next", "settle"] * 2])


@pytest.mark.parametrize("dialect", ["redis-8", "valkey-9", "handover"])
def test_narration_of_random_sessions(server, pytestconfig, dialect):
    rng, count = random.Random(SEED), 0
    session = {"level": LEVELS[0], "dialect": dialect}
    start = server.call("open", **session)["entries"][0]
    nodes = [node["name"] for node in start["cluster"]["nodes"]]
    for _ in range(pytestconfig.getoption("scenarios") or 10):
        lines, entries = [], [start]
        for _ in range(20):
            entry = server.call("run", lines=lines, input=make_session_line(rng, nodes), **session)
            if "line" in entry:
                lines.append(entry["line"])
                entries.append(entry)
        count += count_true_changes(entries)
    assert count > 0  # 3 of 120 sessions change nothing. False alarm: below 0.2 ** 10, or 1e-7.


def test_scripts_of_the_page_import_only_earlier_ones():
    cmake = (ROOT / "tools/cli/web/embed_page.cmake").read_text(encoding="utf-8")
    order = re.search(r"set\(scripts ([^)]*)\)", re.sub("#.*", "", cmake))[1].split()
    for position, name in enumerate(order):
        text = (ROOT / f"tools/learn/page/{name}.js").read_text(encoding="utf-8")
        assert set(re.findall(r'from "\./(\w+)\.js"', text)) <= set(order[:position]), name
