"""Compares the model of mixed versions with Redis 7.2.11 beside the server under test."""

import json

import pytest

from harness import ROOT, install_server, record_trace

pytestmark = pytest.mark.check_options("--no-frequency")

SCENARIOS = sorted(ROOT.glob("scenarios/upgrade/*.yaml"))
SCENARIOS.append(ROOT / "scenarios/findings/reshard-with-old-replica.yaml")
# These start with an old replica of a new master, which only Valkey 9.1 can synchronize.
OLD_REPLICA = ("old-to-new", "old-replica-misses-setslot")
NEEDS_FULL_SYNC = ("old-replica-needs-full-sync", "old-master-is-replaced")


@pytest.fixture
def servers(live_options):
    old = install_server("redis-7.2.11")
    return ["--server", live_options.server, "--server", f"redis-7.2.11={old}"]


@pytest.mark.parametrize("path", SCENARIOS, ids=lambda path: path.stem)
def test_counterexamples_and_witnesses_replay(slotlab, live_options, servers, tmp_path, path):
    """If the binaries agree with the model in every event, they also reach the same outcome."""
    dialect = ["--dialect", live_options.dialect]
    report = json.loads(slotlab.run("check", path, *dialect, "--json").stdout)
    names = [each["name"] for each in report["properties"] if each.get("trace")]
    # Valkey 9.1 can synchronize an old replica, so these scenarios have no run to replay.
    can_sync = live_options.dialect.startswith("valkey-9.1")
    assert bool(names) != (can_sync and path.stem in NEEDS_FULL_SYNC)
    for name in names:
        trace = tmp_path / f"{name}.trace"
        slotlab.run("check", path, *dialect, "--property", name, "--trace", trace)
        result = slotlab.run("check", trace, *servers)
        can_start = can_sync or path.stem not in OLD_REPLICA
        expected = " confirmed " if can_start else "B1 cannot load the initial snapshot"
        assert expected in " ".join(result.stdout.split()), result.stdout + result.stderr


def test_upgrade_at_a_restart(slotlab, live_options, servers, write_file):
    """Only the upgraded node can load the payload."""
    text = (ROOT / "scenarios/upgrade/new-to-old.yaml").read_text(encoding="utf-8")
    text = text.replace("redis-7.2.11}", "redis-7.2.11, upgrade: true}") + "faults: [{crash: B}]\n"
    path = write_file(text)
    migrate = "step 1; step 2; step 3; operator; connects; RESTORE-ASKING;"
    for events in (migrate + "-ERR", "B crashes; B restarts;" + migrate + "+OK"):
        trace = record_trace(slotlab, path, live_options.dialect, events)
        output = slotlab.output("check", trace, *servers)
        assert " confirmed " in output and " and redis 7.2.11:" in output


# The usual rolling upgrade, with a write while the old master is a replica of the new one.
UPGRADE_WITH_A_WRITE = """
title: HINCRBYFLOAT during a rolling upgrade
cluster:
  A: {slots: [0-5460], binary: old}
  B: {slots: [5461-10922], binary: old}
  C: {slots: [10923-16383], binary: old}
  A1: {replica-of: A, binary: old}
servers: {persist-keys: false}
skip-checks: [topology-replies-agree]
script:
  - {to: A, send: HINCRBYFLOAT b f 1}
  - {crash: A1}
  - {restart: A1, binary: default}
  - {to: A1, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {to: A1, send: CLUSTER FAILOVER, after: 3s}
  - {to: A, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {to: A1, send: HINCRBYFLOAT b f 1, assert: is 2, after: 3s}
  - {to: A, send: INFO stats, assert: "contains unexpected_error_replies:%(errors)d", after: 2s}
  - {to: [A, A1], send: DBSIZE, assert: is 1}
  - {to: A, send: %(last_command)s}
  - {crash: A}
  - {restart: A, binary: default}
  - {to: A, send: INFO replication, assert: "contains link_status:up", within: 20s}
  - {to: A1, send: INFO stats, assert: "contains sync_full:%(full_syncs)d"}
  - {to: A, send: CLUSTER FAILOVER, after: 15s}
  - {to: A1, send: CLUSTER NODES, assert: replica A1, within: 20s}
  - {to: A, send: HGET b f, assert: is 2, after: 1s}
"""


@pytest.mark.parametrize("keeps_dump", [True, False], ids=["trigger", "control"])
def test_old_replica_rejects_a_command(slotlab, live_options, write_file, keeps_dump):
    """Redis replicates HINCRBYFLOAT as HSETEX. Only a full sync repairs the old replica."""
    is_rejected = live_options.dialect.startswith("redis")
    values = {
        "errors": is_rejected,
        "last_command": "SAVE" if keeps_dump else "PING",  # a clean shutdown saves dump.rdb
        "full_syncs": not keeps_dump,
    }
    servers = ["--server", live_options.server, "--server", "old=" + install_server("redis-7.2.11")]
    args = ["check", write_file(UPGRADE_WITH_A_WRITE % values), *servers, "--runs", 1]
    if is_rejected and keeps_dump:
        slotlab.expect(1, "'HGET b f: is 2', but A replied 1", *args)
    else:
        slotlab.expect(0, "NO FAILURE FOUND", *args)


def test_each_node_runs_on_its_binary(slotlab, servers):
    report = slotlab.json("check", SCENARIOS[-1], *servers, "--runs", 4, status=1)
    assert {each["property"] for each in report["findings"]} == {"no-lost-writes"}


def test_binary_must_match_the_dialect(slotlab, live_options, write_file):
    args = ["check", SCENARIOS[-1], "--server", live_options.server]
    slotlab.expect_error("add --server redis-7.2.11=PATH", *args)
    wrong = f"redis-7.2.11={live_options.server}"
    slotlab.expect_error("but its binary is", *args, "--server", wrong)
    text = SCENARIOS[-1].read_text(encoding="utf-8").replace("7.2.11}", "7.2.11, binary: old}")
    args[1] = write_file(text)
    slotlab.expect_error("but its binary is", *args, "--server", f"old={live_options.server}")


def test_restart_reads_files_that_the_first_binary_wrote(slotlab, live_options, write_file):
    """The initial keys come from a file in an old format, which every release can read."""
    path = write_file("""
title: A downgrade
cluster:
  A: {slots: [7, anchor], keys: {7: 1}}
  B: {slots: [anchor]}
script:
  - {crash: A}
  - {restart: A, binary: old}
  - {sleep: 3s}
  - {send: DBSIZE, to: A, assert: is 1}
""")
    old = "old=" + install_server("redis-7.2.11")
    args = ("--server", live_options.server, "--server", old, "--runs", 1)
    slotlab.expect(1, "no-server-crash", "check", path, *args)


def test_atomic_migration_that_never_completes(slotlab, servers, write_file):
    """The servers accept the command, but the old node cannot take part."""
    path = write_file("""title: t
cluster:
  A: {slots: [0-8000], dialect: redis-7.2.11}
  B: {slots: [8001-16383]}
script:
  - {migrate: %s, atomic: true}
""" % ("9000, to: A" if "valkey" in servers[1] else "7, to: B"))
    report = slotlab.json("check", path, *servers, "--runs", 1, status=3)
    assert report["unchecked"][0] == "no run completed step 1"
