"""`diagnose` on saved text. It reads CLUSTER NODES output and nodes.conf, and rejects all else.

The files in data/dumps/field were recorded from broken clusters or rebuilt from public threads.
Their expected diagnoses come from the way in which each cluster was broken and restored.
"""

import json
import re

import pytest

from harness import ROOT, assert_rejected
from views import HALF, LINES, A, B, C, R, X, diagnose, edit_line, format_view, format_views

FIELD = ROOT / "tests/data/dumps/field"

# The first line of each file that is not CLUSTER NODES output.
REJECTED = {
    "check-half-moved": 1,
    "info-only": 1,
    "json-log": 1,
    "line-breaks-removed": 1,
    "lone-node-claims-all": 9,
    "open-slots-without-keys": 9,
    "output-of-fix": 1,
    "reshard-refuses": 6,
    "server-log": 1,
    "shards-dead-master": 1,
    "shell-characters-in-address": 2,
}
# For the node tables of the other files: the status, and a finding or an unmet condition.
ANSWERS = {
    "all-addresses-changed": ("failed", "not-flagged"),
    "dead-replica": ("failed", "not-flagged"),
    "importing-one-text": ("failed", "slot-state"),
    "master-forgotten": ("failed", "not-flagged"),
    "node-never-joined": ("failed", "slot-state"),
    "one-of-two-masters-dead": ("failed", "not-flagged"),
    "pod-with-new-id": ("failed", "known-to-all"),
    "replica-not-promoted": ("failed", "not-flagged"),
    "replica-with-slots": ("failed", "in-sync"),
    "server-without-epochs": ("inconclusive", "converged"),
    "split-brain": ("failed", "no-split-brain"),
    "split-brain-one-view-each": ("failed", "no-split-brain"),
    "stuck-handshake": ("passed", None),
    "tls-shard-id-mismatch": ("inconclusive", "replies"),
}


@pytest.mark.parametrize("path", sorted(FIELD.glob("*.txt")), ids=lambda path: path.stem)
def test_field_reports(slotlab, path):
    if path.stem in REJECTED:
        location = f"{path.name}:{REJECTED[path.stem]}:"
        assert_rejected(slotlab.run("diagnose", path), location, "--from", "CLUSTER NODES")
        return
    status, kind = ANSWERS[path.stem]
    report = diagnose(slotlab, re.sub(r"(?m)^(.*cluster info|cluster_.*)\n", "", path.read_text()))
    assert report["status"] == status
    assert kind in report["kinds"] if kind else "handshake" in str(report["unchecked"])


@pytest.mark.parametrize(
    "extra",
    [
        "cluster_state:fail",
        "(error) CLUSTERDOWN The cluster is down",
        "Could not connect to Redis at 10.0.0.1:6379",
        "Error: cannot run redis-cli cluster nodes",
        "10.0.0.2:6379> cluster countkeysinslot 7\n1",
        "$ redis-cli cluster nodes",
        "$ redis-cli cluster nodes | head -2",
        "redis-cli -a secret get x",
        "...",
        "12",
        "vars currentEpoch many",
        f"{X} 10.0.0.5:6379@16379 master - 0",
        f"{X} 10.0.0.5:6379@16379 master - 0 0 0 connected SLOTS",
        f"{X} $(id):6379@16379 master - 0 0 0 connected",
    ],
)
def test_other_text_is_never_ignored(slotlab, extra):
    for command in ["diagnose"], ["route", "b", "--nodes"]:
        result = slotlab.run(*command, "-", input=format_views() + extra + "\n")
        assert_rejected(result, "-:16:", "--from HOST:PORT")
        assert "secret" not in result.stderr


@pytest.mark.parametrize(
    "line",
    [
        f"{'f' * 40} :0@0 master,fail - 0 0 9 disconnected root@h:~# redis-cli cluster nodes",
        "(error) CLUSTERDOWN The cluster is down 10.0.0.1:7000> cluster nodes",
        "Warning: Using a password ... Could not connect to Redis: Connection refused",
    ],
)
def test_output_without_its_newline_is_not_skipped(slotlab, line):
    text = format_views([A, B]) + line + "\n" + format_view(C)
    assert_rejected(slotlab.run("diagnose", "-", input=text), "-:11:")


def test_open_slot_of_a_replica_is_named(slotlab):
    text = format_views([A, B, C, R], open_slots={R: f" [7->-{B}]"})
    assert any("open slots of the replica" in item for item in diagnose(slotlab, text)["unchecked"])


def test_incomplete_and_repeated_output_is_rejected(slotlab):
    for text, message in [
        ("\n", "is empty"),
        (format_view(A).replace("myself,", ""), "lacks its 'myself' line"),
        (format_view(B, {id: LINES[id] for id in (B, R)}), "a node that it refers to"),
        (format_views() + format_view(A), "same node as -:2"),
    ]:
        assert_rejected(slotlab.run("diagnose", "-", input=text), message)


def test_forms_of_saved_output(slotlab, tmp_path):
    plain = [format_view(id) for id in (A, B, C)]
    prompts = format_views().replace("$ redis-cli", "10.0.0.1:6379>")
    for text in "".join(plain), "\n".join(plain), format_views(), prompts:
        assert diagnose(slotlab, text)["status"] == "passed"
    (tmp_path / "views.txt").write_text(format_views(), encoding="utf-16", newline="\r\n")
    slotlab.expect(0, "Keys were not checked", "diagnose", tmp_path / "views.txt")
    assert slotlab.run("route", "b", "--nodes", "-", input=format_views()).returncode == 0


def with_node(line):
    return format_views(lines={**LINES, X: line})


def seen_by_replica(*change):
    return format_views() + format_view(R, edit_line(*change))


ALONE = format_view(X, {X: "10.0.0.5:6379@16379 master - 0 0 9 connected 0-16383"})
SPLIT_BRAIN = (FIELD / "split-brain.txt").read_text()


@pytest.mark.parametrize(
    "text, status, kind",
    [
        (format_views((A, B)), "inconclusive", "replies"),
        (format_views() + "vars currentEpoch 3 lastVoteEpoch 0\n", "inconclusive", None),
        (format_views(lines=edit_line(B, " 2 ", " 1 ")), "inconclusive", "converged"),
        (seen_by_replica(A, "connected", "disconnected"), "inconclusive", "converged"),
        (seen_by_replica(A, "0-5460", "1-5460"), "inconclusive", "converged"),
        (seen_by_replica(B, " 2 ", " 0 "), "inconclusive", "converged"),
        (seen_by_replica(A, "master", "master,fail?"), "failed", "not-flagged"),
        (seen_by_replica(A, "master", "master,noaddr"), "failed", "not-flagged"),
        (seen_by_replica(A, "10.0.0.1", "10.9.9.9"), "failed", "addressable"),
        (format_views().replace("10.0.0.2", "10.0.0.1"), "failed", "addressable"),
        (with_node(":0@0 master,fail,noaddr - 0 0 0 disconnected"), "failed", "not-flagged"),
        (with_node(f"10.0.0.5:6379@16379 slave {R} 0 0 1 connected"), "failed", "in-sync"),
        (with_node(f"10.0.0.5:1@2 slave {A} 0 0 1 disconnected"), "inconclusive", "replies"),
        (format_views((A, B)) + format_view(C, edit_line(R, " conn", " disconn")), "inconclusive",
         "replies"),
        (with_node("10.0.0.5:6379@16379 slave - 0 0 1 connected"), "failed", "in-sync"),
        (format_views(lines=edit_line(A, "0-5460", "9-5460")), "failed", "slot-state"),
        (format_views() + "\n" + ALONE, "failed", "known-to-all"),
        (SPLIT_BRAIN.replace(",fail", "").replace("disc", "c"), "failed", "no-split-brain"),
        ("".join(SPLIT_BRAIN.splitlines(True)[:3]), "failed", "not-flagged"),
        ("".join(SPLIT_BRAIN.splitlines(True)[3:]), "failed", "not-flagged"),
    ],
    ids=lambda value: "views" if "\n" in str(value) else None,
)
def test_unhealthy_views_are_never_ok(slotlab, text, status, kind):
    report = diagnose(slotlab, text)
    assert report["status"] == status and (kind in report["kinds"] or kind is None)


@pytest.mark.parametrize("link", ("connected", "disconnected"))
def test_split_brain_needs_two_running_masters(slotlab, link):
    """B lists A as the owner, C lists its successor R, and each flags the other claimant."""
    text = ""
    for viewer, owner, failed in (B, A, R), (C, R, A):
        lines = dict(LINES)
        lines[owner] = f"{LINES[owner].split()[0]} master - 0 0 4 {link} 0-5460"
        lines[failed] = f"{LINES[failed].split()[0]} master,fail - 0 0 1 disconnected"
        text += format_views([viewer], lines)
    report = diagnose(slotlab, text)
    assert report["status"] == "failed"
    assert ("no-split-brain" in report["kinds"]) == (link == "connected")


def test_split_brain_is_the_first_line(slotlab):
    result = slotlab.run("diagnose", FIELD / "split-brain.txt")
    assert result.stdout.startswith("PROBLEM: split brain: 192.0.2.11:6379 and 192.0.2.12:6379")


def test_route_is_unconfirmed_if_an_owner_is_unhealthy(slotlab):
    for text, status in [
        (format_views((A, B)), 3),
        (seen_by_replica(A, "master", "master,fail?"), 3),
        (format_views(open_slots={A: f" [3300->-{B}]"}), 3),  # a redirection loop
        (format_views(lines=edit_line(R, "slave", "slave,fail")), 0),
    ]:
        assert slotlab.run("route", "b", "--nodes", "-", input=text).returncode == status


def test_scenario_has_an_unowned_slot(slotlab, tmp_path):
    gap = format_views(lines=edit_line(A, "0-5460", "0-5459"))
    slotlab.run("diagnose", "-", "--scenario", tmp_path / "gap.yaml", input=gap)
    assert re.search("dialect: .*redis-8", (tmp_path / "gap.yaml").read_text())
    report = json.loads(slotlab.run("check", tmp_path / "gap.yaml", "--json").stdout)
    assert "slot-has-owner" in [finding["property"] for finding in report["findings"]]


def test_text_that_resembles_a_model_name_is_kept(slotlab):
    text = format_views(open_slots=HALF).replace("10.0.0.1", "B").replace("10.0.0.2", "A")
    (finding,) = diagnose(slotlab, text)["findings"]
    assert finding["problem"] == "half migrated from B:6379 to A:6379"
