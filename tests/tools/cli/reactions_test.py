"""Outcomes of the end state, timers that decide them, and procedures that wait for a fault.

The outcomes follow their definition in docs/reference/results.md. Where a time was measured on
Redis 8.8.0 or Valkey 9.1.0, a comment gives it.
"""

import json

import pytest

SIX_NODES = "title: t\ncluster: {masters: 3, replicas: 1}\n"
FULL = SIX_NODES + """operator: {migrate: 7, from: A, to: B}
faults: [{out-of-memory: B}]
"""
RESUMED = SIX_NODES + """operators:
  move: {migrate: 7, from: A, to: B}
  again: {tool: resume, wait-for: move}
faults: [{abort: move, after-step: 2}]
"""
TAKEOVER = """title: t
dialect: valkey-9
servers: {node-timeout-ms: 2000}
cluster: {masters: 3, replicas: 1, keys: {7: 3, 6000: 3}}
operator:
  retries: unlimited
  steps:
    - {step: see-A, to: C, send: CLUSTER NODES, until: failing A}
    - {step: see-B, to: C, send: CLUSTER NODES, until: failing B}
    - {step: take-A, to: A1, send: CLUSTER FAILOVER TAKEOVER}
    - {step: take-B, to: B1, send: CLUSTER FAILOVER TAKEOVER}
faults: [{crash: A+B, restart: never, before-step: see-A}]
"""
FORGET = """title: t
cluster: {masters: 3, replicas: 1, keys: {7: 3}}
operators:
  forget:
    on-error: continue
    steps:
      - {step: see, to: A, send: CLUSTER NODES, until: failing B, retries: unlimited}
      - {step: a, to: A, send: CLUSTER FORGET B}
      - {step: c, to: C, send: CLUSTER FORGET B}
"""
CRASH_OF_B = "faults: [{crash: B, restart: never}]\n"
NEW_SHARD = """title: t
dialect: valkey-9
servers: {node-timeout-ms: 2000, allow-replica-migration: false}
cluster:
  A: {slots: [0-16383]}
  B: {joined: false}
operator:
  retries: unlimited
  steps:
    - {step: meet, to: B, send: CLUSTER MEET A}
    - {step: known, to: A, send: CLUSTER NODES, until: master B}
    - {step: move, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 0 9 NODE B}
    - {step: wait, to: A, send: CLUSTER GETSLOTMIGRATIONS, until: migration 0 success}
"""
NEW_REPLICA = """title: t
cluster:
  A: {slots: [0-16383], keys: {7: 3}}
  B: {}
operator:
  steps:
    - {step: follow, to: B, send: CLUSTER REPLICATE A}
    - {step: sync, to: B, send: INFO replication, until: "contains master_link_status:up",
       retries: unlimited}
"""
IMPORT = """title: t
cluster: {masters: 3}
operator:
  steps:
    - {step: move, to: B, send: CLUSTER MIGRATION IMPORT 7 7}
    - {step: wait, to: B, send: CLUSTER MIGRATION STATUS ALL, retries: unlimited,
       until: migration 7 completed}
"""


def check(slotlab, *args, status=0):
    """Returns the report on one line."""
    return " ".join(slotlab.output("check", *args, "--delays", 0, status=status).split())


def time_runs(slotlab, *args, runs=10, status=0):
    return slotlab.json("check", *args, "--delays", 0, "--runs", runs, status=status)["timed_runs"]


def count(timed, outcome):
    return timed["outcomes"][outcome]["runs"]


def test_full_node_is_an_outage(slotlab, write_file):
    report = check(slotlab, write_file(FULL), "--runs", 10)
    assert report.startswith("DOCUMENTED OUTAGE") and "Outage in 10 of only 10 runs" in report
    assert count(time_runs(slotlab, write_file(FULL)), "outage") == 10
    assert "writes to B fail with OOM" in report and "ends by itself" not in report
    assert check(slotlab, write_file(FULL), "--no-frequency").startswith("DOCUMENTED OUTAGE")


def test_lost_shard_has_lost_its_data(slotlab):
    args = ("--crash", "C+C1", "--masters", 3)
    timed = time_runs(slotlab, *args)
    assert count(timed, "data loss") == 10
    assert timed["extent"]["unavailable_us"]["median"] == "forever"
    report = check(slotlab, *args, "--runs", 10)
    assert report.startswith("DOCUMENTED LOSS") and "Data loss in 10 of only 10 runs" in report
    assert "all clients of A and B get CLUSTERDOWN" in report
    assert "loses" not in report.split("--cluster fix")[1]


def test_deleted_keys_are_lost(slotlab, write_file):
    text = "title: t\ncluster: {masters: 3, keys: {7: 3}}\n"
    path = write_file(text + "operator: {steps: [{step: 1, to: A, send: FLUSHALL}]}\n")
    assert count(time_runs(slotlab, path, status=1), "data loss") == 10


def test_operator_may_delete_its_own_key(slotlab, write_file):
    steps = "[{step: 1, to: A, send: SET b 1}, {step: 2, to: A, send: DEL b}]"
    path = write_file(SIX_NODES + f"operator: {{steps: {steps}}}\n")
    assert "could be lost unnoticed" in check(slotlab, path, "--runs", 3, status=3)


@pytest.mark.parametrize("keys, steps", [
    ("", "{step: 1, to: D, send: CLUSTER REPLICATE A}, SEE, "
         "{step: 2, to: D, send: CLUSTER FAILOVER TAKEOVER}"),
    (", keys: {7000: 1}", "{step: 1, to: D, send: PING}, SEE, "
                          "{step: 2, to: B, send: CLUSTER SETSLOT 7 NODE B}"),
])
def test_successor_without_the_data_does_not_save_it(slotlab, write_file, keys, steps):
    steps = steps.replace("SEE", "{step: see, to: D, send: CLUSTER NODES, until: failing A}")
    path = write_file(f"""title: t
cluster: {{A: {{slots: [7]}}, B: {{slots: [7000]{keys}}}, C: {{slots: [9000]}}, D: {{}}}}
operator: {{retries: unlimited, steps: [{steps}]}}
faults: [{{crash: A, restart: never, after-step: 1}}]
""")
    args = ("check", path, "--delays", 0, "--traffic", 0, "--runs", 3)
    assert count(json.loads(slotlab.run(*args, "--json").stdout)["timed_runs"], "data loss") == 3


def test_move_that_has_arrived_is_done(slotlab, write_file):
    assert count(time_runs(slotlab, write_file(RESUMED)), "done") == 10
    stop = ("--abort", "--masters", 3, "--between")
    assert count(time_runs(slotlab, *stop, "5,6"), "done") == 10
    assert count(time_runs(slotlab, *stop, "start,1"), "unfinished") == 10


def test_abort_falls_into_its_own_operator(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3}
operators:
  one: {steps: [{step: 1, to: A, send: CLUSTER BUMPEPOCH}]}
  two: {migrate: 0-19, from: A, to: B, wait-for: one}
faults: [{abort: one}]
""")
    timed = time_runs(slotlab, path)
    assert timed["runs"] == count(timed, "unfinished") == 10


def test_move_to_two_destinations_is_done(slotlab, write_file):
    path = write_file("""title: t
dialect: valkey-9
cluster: {masters: 3}
operator:
  steps:
    - {step: 1, to: A, send: CLUSTER MIGRATESLOTS SLOTSRANGE 0 1 NODE B SLOTSRANGE 2 3 NODE C}
    - {step: 2, to: A, send: CLUSTER NODES, until: owner 3 C, retries: unlimited}
faults: [{abort: operator, between-steps: [1, 2]}]
""")
    assert count(time_runs(slotlab, path), "done") == 10


def test_all_clear_names_dropped_writes(slotlab, write_file):
    text = "title: t\ncluster: {masters: 3, replicas: 1, keys: {7: 3}}\n"
    path = write_file(text + "faults: [{partition: [A, [B, C, A1, B1, C1]]}]\n"
                             "timed-runs: {partition: 40s}\n")
    banner = check(slotlab, path, "--runs", 5).split(" Searched ")[0]
    assert "failover drops up to" in banner and "acknowledged writes" in banner


def test_failing_command_of_a_client_is_named(slotlab, write_file):
    path = write_file("""title: t
cluster: {masters: 3, keys: {3300: ["{b}1", "{b}2"]}}
operator: {migrate: 3300, from: A, to: B, batch: 1}
clients: {sessions: {app: {program: ["MGET {b}1 {b}2"], policy: {attempts: 1}}}}
""")
    assert 'client app can fail with "TRYAGAIN' in check(slotlab, path, "--no-frequency")


def test_own_properties_do_not_hide_a_loss(slotlab, write_file):
    text = "title: t\ncluster: {masters: 3}\ncheck: {always: [one-owner]}\n"
    path = write_file(text + CRASH_OF_B)
    assert check(slotlab, path, "--runs", 3).startswith("NO FAILURE FOUND Data loss in 3 of only 3")
    assert "properties permit" in " ".join(slotlab.output("show", path, "--seed", 1).split())


@pytest.mark.long
def test_write_pause_of_a_stalled_source_expires(slotlab, write_file):
    path = write_file(IMPORT + "faults: [{pause: A}]\n")
    report = slotlab.output("check", path, "--no-frequency", status=1)
    assert "A stalls" in report and "gives up the atomic migration" in report


def test_timed_source_can_stall_before_it_hands_over(slotlab, write_file):
    # The source is in that state for about 13 % of the window, so a false alarm is below 1e-9.
    # When it wakes, it first writes its overdue pings. The destination's save must outlast them.
    timing = "timed-runs: {pause: 11s, socket-write: 10ms, config-write: 50ms}\n"
    timed = time_runs(slotlab, write_file(IMPORT + "faults: [{pause: A}]\n" + timing), runs=200,
                      status=1)
    assert count(timed, "outage") + count(timed, "data loss") > 0


def test_handshake_waits_for_the_timer(slotlab, write_file):
    timed = time_runs(slotlab, write_file(NEW_SHARD), runs=30)
    assert count(timed, "done") == 30
    assert 1e6 < timed["extent"]["error_time_us"]["median"] < 2.5e6  # Valkey took 1.8 s.


@pytest.mark.parametrize("option, low, high", [(None, 4, 6.1), (0, 0, 1.2), (20, 19, 21.1)])
def test_first_sync_is_delayed(slotlab, write_file, option, low, high):
    servers = f"servers: {{options: {{repl-diskless-sync-delay: {option}}}}}\n"
    timed = time_runs(slotlab, write_file(NEW_REPLICA + ("" if option is None else servers)))
    duration = timed["extent"]["duration_us"]
    assert low * 1e6 <= duration["median"] <= duration["worst"] <= high * 1e6


def test_procedure_reacts_to_a_fault(slotlab, write_file):
    timed = time_runs(slotlab, write_file(TAKEOVER))
    assert count(timed, "done") == 10 and timed["stopped_runs"] == 0
    assert timed["extent"]["duration_us"]["worst"] < 4e6  # Valkey took 3 s.
    assert "waits for a fault at step 'see-A'" in check(slotlab, write_file(TAKEOVER), "--runs", 1)


def test_replica_reports_the_crash_of_its_master(slotlab, write_file):
    timed = time_runs(slotlab, write_file(SIX_NODES + CRASH_OF_B + """operator:
  retries: unlimited
  steps:
    - {step: see, to: B1, send: INFO replication, until: "contains master_link_status:down"}
    - {step: take, to: B1, send: CLUSTER FAILOVER TAKEOVER}
"""))
    assert count(timed, "done") == 10 and timed["extent"]["duration_us"]["worst"] < 1e6


def test_step_that_fails_after_the_fault_is_named(slotlab, write_file):
    text = FORGET.replace("FORGET B", "FAILOVER").replace("continue", "stop")
    path = write_file(text + CRASH_OF_B)
    assert "stops at step 'a' with \"ERR" in check(slotlab, path, "--no-frequency", status=3)


def test_wait_for_one_fault_opens_the_window_of_another(slotlab, write_file):
    faults = ("faults: [{crash: A, restart: never, before-step: see-A},\n"
              "         {crash: B, restart: never, after-step: see-A, before-step: see-B}]\n")
    result = slotlab.run("check", write_file(TAKEOVER.split("faults:")[0] + faults), "--delays", 0,
                         "--runs", 5, "--json")
    assert '"runs_without_fault": 0' in result.stdout


@pytest.mark.long
def test_forget_blocks_the_election_until_its_ban_ends(slotlab, write_file):
    path = write_file(FORGET + CRASH_OF_B)
    timed = time_runs(slotlab, path)
    # Gossip has added B again, so it is not removed, but all keys are served.
    assert timed["stopped_runs"] == 0 and count(timed, "unfinished") == 10
    assert 60e6 < timed["extent"]["error_time_us"]["median"] < 150e6  # Redis took 81 to 143 s.
    assert check(slotlab, path, "--no-frequency").startswith("NO FAILURE FOUND")
    path = write_file(FORGET.replace("FORGET B", "FORGET B1") + CRASH_OF_B)
    report = check(slotlab, path, "--no-frequency", status=1)
    assert "forgets B1, and so cannot vote for it" in report


@pytest.mark.long
def test_fix_after_forget_destroys_the_shard(slotlab, write_file):
    path = write_file(FORGET + "  repair: {tool: fix 7.0, wait-for: forget}\n" + CRASH_OF_B)
    assert time_runs(slotlab, path, runs=3, status=1)["outcomes"]["data loss"]["failed"] == 3


def test_endless_poll_shows_its_last_reply(slotlab, write_file):
    path = write_file(IMPORT.replace("7 completed", "7 failed"))
    assert "B keeps replying: state completed" in check(slotlab, path, "--runs", 1, status=3)


def test_cause_says_why_a_master_is_not_replaced(slotlab, write_file):
    report = check(slotlab, "--crash", "A+B", "--no-frequency", status=1)
    assert "needs a majority" in report and "FAILOVER TAKEOVER can promote A1 and B1" in report
    path = write_file("""title: t
cluster: {A: {slots: [0-5460]}, B: {slots: [5461-10922]}, C: {slots: [10923-16383]}, D: {},
          D1: {replica-of: D}}
operator: {migrate: 7, from: A, to: D}
faults: [{crash: D, restart: never, between-steps: [3, 4]}]
""")
    report = check(slotlab, path, "--no-frequency", status=1)
    assert "D1 starts no election: the master owns no slots" in report


@pytest.mark.long
def test_sizes_are_those_of_the_keys(slotlab, write_file, tmp_path):
    drain = "operator: {tool: rebalance 7.0, weights: {C: 0}}\n"
    saved = []
    for text, options in ((SIX_NODES, ["--masters", 6, "--replicas", 2]),
                          (SIX_NODES.replace("3, replicas: 1", "6, replicas: 2"), [])):
        out = tmp_path / f"{len(saved)}-saved.yaml"
        slotlab.run("check", write_file(text + drain), *options, "--crash", "A", "--out", out,
                    "--no-frequency", "--max-states", 1)
        saved.append(out.read_text())
    assert saved[0] == saved[1]


def test_other_dialects_are_named(slotlab, write_file):
    path = write_file(SIX_NODES + "dialect: [redis-8, redis-7.2, valkey-8]\n")
    assert "use --dialect redis-7.2,valkey-8" in check(slotlab, path, "--no-frequency")
    options = ("--no-frequency", "--dialect", "valkey-9")
    assert "also lists" not in check(slotlab, write_file(SIX_NODES), *options)


@pytest.mark.parametrize("text, options, message", [
    (IMPORT.replace("completed", "success"), [], "never reports the state 'success'"),
    (IMPORT.replace("CLUSTER MIGRATION IMPORT 7 7", "SHUTDOWN"), [], "crash: NODE"),
    (NEW_SHARD, ["--masters", 3], "the file lists its nodes"),
    (NEW_SHARD, ["--replicas", 1], "the file lists its nodes"),
    (FULL, ["--keys", 5_000_000, "--max-memory", "200M"], "--max-memory: a timed run"),
])
def test_refused_input(slotlab, write_file, text, options, message):
    slotlab.expect_error(message, "check", write_file(text), *options)
