"""Scripts that need atomic migration or Valkey's automatic MEET, and must not pass."""

import pytest

from harness import install_server

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
cluster:
  A: {slots: [0-8191], keys: {3300: [b]}}
  B: {slots: [8192-16383]}
  B1: {replica-of: B}
  X: {joined: false, epoch: 9}
servers: {node-timeout-ms: 2000}
script:
"""


@pytest.fixture
def run(slotlab, write_file):
    def run(*steps, status, release="valkey-9.1.0"):
        path = write_file(CLUSTER + "".join(f"  - {step}\n" for step in steps))
        args = ("--server", install_server(release), "--runs", 1, "--threads", 1)
        return slotlab.check_runs(path, *args, status=status)

    return run


def list_violations(report):
    return {each["property"] for each in report["findings"]}


def test_cancelled_atomic_reshard_is_an_error(run):
    report = run(
        "{to: A, send: CONFIG SET rdb-key-save-delay 2000000}",
        "{to: A, send: CLUSTER CANCELSLOTMIGRATIONS, assert: is OK, within: 5s, background: true}",
        "{cli: reshard A --cluster-from <A.id> --cluster-to <B.id> --cluster-slots 3400"
        " --cluster-use-atomic-slot-migration}",
        status=3,
    )
    assert "the script stopped at step 3" in "".join(report["unchecked"])


@pytest.mark.parametrize("seconds, status", [(20, 0), (200, 3)])
@pytest.mark.parametrize(
    "release, step",
    [
        ("valkey-9.1.0", "{to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}"),
        ("redis-8.8.0", "{to: B, send: CLUSTER MIGRATION IMPORT 3300 3300}"),
    ],
)
def test_run_waits_for_an_atomic_migration(run, release, step, seconds, status):
    slow = f"{{to: A, send: CONFIG SET rdb-key-save-delay {seconds}000000}}"
    patient = "{to: [A, B], send: CONFIG SET repl-timeout 1000}"
    run(slow, patient, step, status=status, release=release)


@pytest.mark.parametrize(
    "refused", ["cli: add-node X A", "to: A, send: CLUSTER MEET <X.host> <X.port> 99999"]
)
def test_refused_meeting_does_not_excuse_a_merge(run, refused):
    report = run(
        "{to: X, send: CLUSTER ADDSLOTSRANGE 0 16383}",
        "{to: X, send: SET x 1, assert: is OK, within: 5s}",
        f"{{{refused}, on-error: continue}}",
        "{crash: B1, after: 3s}",
        "{partition: B1, after: 10ms}",
        "{crash: X, after: 5s}",
        "{restart: X, address: B1}",
        "{sleep: 10s}",
        status=1,
    )
    assert "no-accidental-merge" in list_violations(report)


def test_node_with_a_new_id_can_be_another_cluster(run):
    report = run(
        "{crash: B1, after: 3s, for: 5s, address: new, delete: all}",
        "{to: B1, send: CLUSTER SET-CONFIG-EPOCH 9, after: 1s}",
        "{to: B1, send: CLUSTER ADDSLOTSRANGE 0 16383}",
        "{crash: B1, for: 100ms, address: B1}",
        "{sleep: 10s}",
        status=1,
    )
    assert "no-accidental-merge" in list_violations(report)


def test_meeting_that_timed_out_does_not_excuse_a_merge(run):
    report = run(
        "{to: X, send: CLUSTER ADDSLOTSRANGE 0 16383}",
        "{partition: X}",
        "{to: A, send: CLUSTER MEET X}",
        "{heal: X, after: 20s}",
        "{crash: B1, after: 23s}",
        "{partition: B1, after: 10ms}",
        "{crash: X, after: 5s}",
        "{restart: X, address: B1}",
        "{sleep: 10s}",
        status=1,
    )
    assert "no-accidental-merge" in list_violations(report)


def test_name_stands_for_the_new_id_at_once(run):
    restart = "{terminate: B1, for: 100ms, delete: all, address: new}"
    run(restart, "{to: A, send: CLUSTER NODES, assert: contains B1}", status=1)
    run(restart, "{to: A, send: CLUSTER FORGET <B1.old.id>}", status=0)


def test_run_waits_for_a_migration_that_a_tool_has_requested(run):
    run(
        "{to: A, send: CONFIG SET rdb-key-save-delay 200000000}",
        "{to: [A, B], send: CONFIG SET repl-timeout 1000}",
        "{cli: call A CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE <B.id>}",
        status=3,
    )


def test_failed_atomic_migration_is_reported(run):
    start = "{to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE B}"
    limit = "{to: B, send: CONFIG SET maxmemory %d, after: 1s}"
    report = run(limit % 1, start, limit % 0, status=3)
    assert "step 2: the migration was accepted, but did not complete" in str(report["unchecked"])
