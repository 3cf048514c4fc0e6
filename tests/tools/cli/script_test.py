"""Tests of the script steps for the life of a pod and for logs, and of the causes of failures."""

import pytest

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
cluster:
  A: {slots: [0-5460], keys: {3300: [b]}}
  B: {slots: [5461-10922]}
  C: {slots: [10923-16383]}
  A1: {replica-of: A}
"""
EMPTY = "title: t\ncluster:\n" + "".join(f"  {name}: {{joined: false}}\n" for name in "ABCX")
AOF = "persist-keys: true"
SYNCED = "{to: A1, send: INFO replication, assert: 'contains link_status:up', within: 20s}"


@pytest.fixture
def run(slotlab, live_options, write_file):
    """A function that runs a script once, and returns the report."""

    def run(*steps, status=0, cluster=CLUSTER, servers="", options=()):
        text = f"{cluster}servers: {{node-timeout-ms: 1000, {servers}}}\nscript:\n"
        path = write_file(text + "".join(f"  - {step}\n" for step in steps))
        args = ["--server", live_options.server, "--runs", 1, "--threads", 1, *options]
        return slotlab.check_runs(path, *args, status=status)

    return run


def test_sigterm_follows_the_shutdown_options(run):
    steps = ["{to: B, send: SET c new}", "{terminate: B, for: 10ms}"]
    read = "{to: B, send: GET c, assert: is %s, within: 5s}"
    volatile = "persist-keys: false, options: {shutdown-on-sigterm: %s}"
    run(*steps, read % "new", servers=volatile % "save")
    run(*steps, read % "nil", servers=volatile % "nosave")


def test_server_that_ignores_sigterm_is_killed(run):
    steps = ["{pause: A1}", "{terminate: A1}", "{log: A1, assert: lacks SIGTERM}", "{restart: A1}"]
    assert "A1, which was killed 30 s after SIGTERM" in run(*steps)["unchecked"][0]


def test_new_address(run):
    report = run(
        "{terminate: A, for: 100ms, address: new}",
        "{log: [B, A1], assert: 'contains Address updated for node A*<A.host>', within: 5s}",
        "{to: B, send: GET b, assert: 'is MOVED 3300 127.1.0.1:7001', within: 5s}",
        SYNCED,
    )
    assert report["unchecked"] == []
    (tolerated,) = report["tolerated"]
    assert "A runs at 127.1.0.1, but tells clients that it is at 127.0.0.1" in str(tolerated)


def test_announced_address_is_not_stale(run):
    announce = "{to: A, send: CONFIG SET cluster-announce-ip <A.host>, after: 100ms}"
    assert run("{terminate: A, for: 100ms, address: new}", announce)["tolerated"] == []


@pytest.mark.parametrize("last, status", [("PING", 0), ("FLUSHALL", 1)])
def test_cluster_is_formed_again_from_its_data(run, last, status):
    run(
        *(f"{{crash: {node}}}" for node in ("A1", "A", "B", "C")),
        *(f"{{restart: {node}, delete: nodes.conf}}" for node in "AB"),
        "{to: A, send: CLUSTER MEET B, after: 100ms}",
        "{to: A, send: CLUSTER ADDSLOTSRANGE 0 3299 3301 16383}",
        f"{{to: A, send: {last}}}",
        status=status,
    )


def test_cause_is_the_deletion_and_not_the_later_reset(run):
    steps = ["{to: A, send: DEL b}", "{to: A, send: CLUSTER RESET}"]
    cluster = CLUSTER + "check: {always: [no-key-loss]}\nexpect: {no-key-loss: holds}\n"
    (finding,) = run(*steps, cluster=cluster, status=1)["findings"]
    assert finding["cause"] == "A deletes the key b on DEL."


def test_two_nodes_swap_addresses(run):
    run(
        "{crash: B}",
        "{crash: A1}",
        "{restart: B, address: A1, after: 3s}",
        "{restart: A1, address: B}",
        "{to: B, send: CONFIG GET port, assert: is port 7004}",
        "{to: A1, send: CONFIG GET port, assert: is port 7002}",
        "{to: [B, A1], send: CLUSTER MEET A}",
        "{to: C, send: PING}",
        cluster=CLUSTER + "check: {always: [no-key-loss]}\nexpect: {no-key-loss: holds}\n"
        "skip-checks: [failures-detected, topology-replies-agree]\n",
    )


def test_address_of_a_running_node_is_refused(run):
    report = run("{crash: A1}", "{restart: A1, address: B}", status=3)
    assert "a running node has the address of B" in report["unchecked"][-1]


@pytest.mark.parametrize("files", ["all", "nodes.conf"])
def test_replica_returns_with_a_new_id(run, files):
    assert run(f"{{crash: A1, for: 3s, delete: {files}}}")["tolerated"] == []


def test_replica_is_replaced(run):
    run(
        "{terminate: A1, for: 3s, delete: all, address: new}",
        "{to: A1, send: CLUSTER MYID, assert: is not <A1.old.id>, within: 1s}",
        "{to: [A, B, C], send: CLUSTER FORGET <A1.old.id>}",
        "{cli: add-node A1 A --cluster-slave --cluster-master-id <A.id>}",
        SYNCED,
    )


def test_loss_of_the_only_disk_is_documented(run):
    tolerated = run("{crash: B, for: 3s, delete: all}")["tolerated"]
    severities = {each["property"]: each["severity"] for each in tolerated}
    # On Redis 8.8.0, CLUSTER SHARDS also omits the slots of the old ID.
    assert severities.pop("topology-replies-agree", "documented") == "documented"
    assert severities == {"slot-has-owner": "documented"}


def test_cluster_formed_by_commands_is_checked(run):
    steps = ["{cli: create A B C}", "{to: X, send: CLUSTER ADDSLOTS 7}"]
    started = "{to: A, send: CLUSTER MYID, assert: lacks 01010101}"  # the ID of a prepared node
    (unchecked,) = run(*steps, started, cluster=EMPTY)["unchecked"]
    assert unchecked.startswith("X, which belongs to another cluster, in 1 run")
    lose_slot = "{to: A, send: CLUSTER SETSLOT 7 NODE B}"
    (finding,) = run(*steps, lose_slot, cluster=EMPTY, status=1)["findings"]
    assert finding["cause"] == "A gives slot 7 to B on SETSLOT NODE, although B has not taken it."


def test_largest_cluster_is_checked(run):
    steps = ["{cli: create B C X}", "{to: A, send: CLUSTER ADDSLOTS 7}"]
    run(*steps, "{to: [B, C, X], send: CLUSTER DELSLOTS 8, after: 3s}", cluster=EMPTY, status=1)


def test_merge_is_not_the_cause_of_a_later_loss(run):
    (finding,) = run(
        "{to: X, send: CLUSTER ADDSLOTS 100}",
        "{to: A, send: CLUSTER MEET X}",
        "{to: [A, B, C, A1, X], send: CLUSTER DELSLOTS 16000, after: 10s}",
        cluster=CLUSTER + "  X: {joined: false}\n",
        status=1,
    )["findings"]
    assert "16000" in finding["cause"]


@pytest.mark.parametrize(
    "step, cause",
    [
        ("{to: A, send: CLUSTER SETSLOT 3300 STABLE}", "A stops migrating slot 3300"),
        ("{crash: A, power-loss: true, for: 100ms}", "forgets the migrating state of slot"),
    ],
)
def test_cause_of_keys_that_the_source_no_longer_redirects_to(run, step, cause):
    cluster = CLUSTER.replace("  A1: {replica-of: A}\n", "")
    moved = "{migrate: 3300, to: B, last-step: 3}"
    (finding,) = run(moved, step, cluster=cluster, servers=AOF, status=1)["findings"]
    assert cause in finding["cause"]


@pytest.mark.parametrize(
    "step, owner, cause",
    [
        ("{to: A1, send: CONFIG SET cluster-replica-no-failover yes}", "A1", "A crashes"),
        ("{crash: B}", "A1", "A crashes"),
        (SYNCED, "B", "A1 is promoted in place of A, inherits slots 0-5460"),
    ],
)
def test_cause_of_a_failed_assertion(run, step, owner, cause):
    check = f"{{to: C, send: CLUSTER NODES, assert: owner 0 {owner}, within: 10s}}"
    (finding,) = run(step, "{crash: A}", check, status=1)["findings"]
    assert cause in finding["cause"]


def test_assertion_in_an_undisturbed_cluster_blames_no_change(run):
    (finding,) = run("{to: A, send: GET b, assert: is 7}", status=1)["findings"]
    assert not finding["cause"]


def test_edit(run):
    edit = "{edit: C, replace: 'currentEpoch %d', with: currentEpoch 77}"
    check = "{to: A, send: CLUSTER INFO, assert: 'contains current_epoch:77', within: 5s}"
    run("{crash: C}", edit % 4, "{restart: C}", check)
    assert "lacks" in run("{crash: C}", edit % 9, status=3)["unchecked"][-1]
    assert "is running" in run(edit % 4, status=3)["unchecked"][-1]


FAILOVER = ["{to: A1, send: CLUSTER FAILOVER}", "{log: A1, assert: contains won, within: 5s}"]


@pytest.mark.parametrize(
    "step, outcome",
    [
        ("{log: A1, assert: lacks election*won}", "Failover election won"),
        ("{log: A, assert: lacks Connecting to * A1, since: 1, after: 2s}", "Connecting to"),
        ("{log: A1, assert: contains won, since: 2, within: 1s}", "A1 logged no such line"),
        ("{log: B, assert: contains granted to A1*epoch 9}", "most similar is"),
        ("{to: B, send: INFO, assert: 'contains cluster_enabled:0'}", "replied cluster_enabled:1"),
        ("{to: A1, send: CLUSTER NODES, assert: replica C}", "replied C C@17003 master"),
        ("{to: A1, send: CLUSTER NODES, assert: owner 6000 C}", "replied B B@17002 master"),
    ],
)
def test_failed_assertion_shows_the_relevant_line(run, step, outcome):
    (finding,) = run(*FAILOVER, step, status=1)["findings"]
    assert outcome in finding["outcome"]


def test_assertion_that_cannot_fail_is_an_error(run):
    run("{to: A, send: CLUSTER NODES, assert: lacks A.old}", status=3)


def test_busy_server_sees_time_pass(run):
    run(
        "{to: A1, send: EVAL 'while true do end' 0, background: true, on-error: continue}",
        "{to: A1, send: PING, assert: begins with BUSY, after: 10ms}",
        "{to: A1, send: SCRIPT KILL}",
    )


def test_trace_shows_the_failover_and_the_lost_write(slotlab, run, tmp_path):
    steps = ["{after: 2s, partition: A}", "{workload: hash, tags: f, for: 10ms}", "{sleep: 6s}"]
    options = ["--fail-on", "documented", "--trace", tmp_path / "run.trace"]
    (finding,) = run(*steps, status=1, options=options)["findings"]
    assert "A1 is promoted in place of A" in finding["cause"]
    assert "A acknowledges a write of the key {f}hash1" in finding["cause"]
    text = slotlab.output("show", tmp_path / "run.trace")
    for event in (
        "B logs: Failover auth granted to A1",
        "A1 inherits slots 0-5460",
        "A1 gets config epoch 5",
        "A gives up slots 0-5460 to A1",
        "A discards the key {f}hash1",
        "which A acknowledged at",
        "Cause:      A acknowledges a write",
    ):
        assert event in text


@pytest.mark.parametrize(
    "step, message",
    [
        ("{crash: A, address: new}", "applies to a restart"),
        ("{restart: A, address: Z}", "'Z'"),
        ("{log: A, assert: is x}", "'contains TEXT' or 'lacks TEXT'"),
        ("{log: A, assert: lacks x, within: 1s}", "use 'after'"),
        ("{log: A, assert: lacks x, since: 1}", "an earlier step"),
    ],
)
def test_invalid_step(slotlab, live_options, write_file, step, message):
    path = write_file(f"{CLUSTER}script: [{step}]\n")
    slotlab.expect_error(message, "check", path, "--server", live_options.server)


IMPORT = "{migrate: 3300, to: B, last-step: 3}"
STRAND = "{to: [A, B], send: CLUSTER SETSLOT 3300 STABLE, after: 3s}"


@pytest.mark.parametrize(
    "step", ["{terminate: B, for: 100ms}", "{to: B, send: SHUTDOWN x, assert: contains syntax}"]
)
def test_shutdown_that_loses_nothing_excuses_nothing(run, step):
    servers = "persist-keys: false, options: {shutdown-on-sigterm: save}"
    run(IMPORT, step, STRAND, servers=servers, status=1)


def test_dead_master_does_not_excuse_a_later_loss_of_its_slots(run):
    steps = [
        "{crash: C}",
        "{to: B, send: CLUSTER DELSLOTSRANGE 10923 16383}",
        "{to: B, send: CLUSTER ADDSLOTSRANGE 10923 16383}",
        "{to: B, send: CLUSTER BUMPEPOCH}",
        "{to: [A, A1], send: CLUSTER NODES, assert: owner 16000 B, within: 20s}",
    ]
    run(*steps)
    run(*steps, "{to: B, send: CLUSTER SETSLOT 16000 NODE A}", status=1)


def test_formed_cluster_must_not_split(run):
    forget = ["{to: [B, C], send: CLUSTER FORGET A, after: 3s}"]
    forget += [f"{{to: A, send: CLUSTER FORGET {node}}}" for node in "BC"]
    run("{cli: create A B C}", *forget, cluster=EMPTY, status=1)


@pytest.mark.parametrize("node, status", [("A1", 0), ("<A1.id>", 0), ("A", 1), ("<A.id>", 1)])
def test_name_does_not_match_a_longer_one(run, node, status):
    line = f"{{log: B, assert: 'contains Clear FAIL state for node {node}', within: 3s}}"
    run("{crash: A1, for: 4s}", line, status=status)


def test_lacks_is_never_vacuous(run, slotlab, live_options, write_file):
    run("{log: B, assert: lacks FAIL}", servers="options: {loglevel: warning}", status=3)
    levels = [f"{{to: B, send: CONFIG SET loglevel {level}}}" for level in ("warning", "notice")]
    run(*levels, "{log: B, assert: lacks FAIL}", status=3)
    run(levels[0], "{crash: B}", "{log: B, assert: lacks FAIL}", "{restart: B}", status=3)
    run("{log: B, assert: lacks <A.old.id>}", status=3)
    for text in ("<A.ID>", "<Z.id>"):
        path = write_file(f"{CLUSTER}script: [{{log: B, assert: lacks {text}}}]\n")
        slotlab.expect(2, "unknown placeholder", "check", path, "--server", live_options.server)


def test_checks_that_read_the_log_cannot_pass_without_it(run):
    quiet = {"servers": "options: {loglevel: warning}"}
    report = run("{to: A, send: PING}", **quiet, status=3)
    assert "valid-elections: the log level is too high" in str(report["unchecked"])
    skipped = CLUSTER + "skip-checks: [valid-elections, no-undone-failover]\n"
    assert run("{to: A, send: PING}", **quiet, cluster=skipped)["unchecked"] == []


def test_binary_without_the_expected_violation_passes(run):
    run("{to: A, send: PING}", cluster=CLUSTER + "expect: {no-key-loss: violated}\n")


def test_command_that_deletes_nothing_is_no_cause(run):
    steal = [f"{{to: B, send: CLUSTER SETSLOT 3300 {rest}}}" for rest in ("IMPORTING A", "NODE B")]
    report = run(*steal, "{to: A, send: DEL f, after: 1s}", status=1)
    assert "DEL" not in str(report["findings"][0]["cause"])


def test_refused_removal_leaves_the_node_a_member(run):
    cluster = "title: t\ncluster:\n  A: {slots: [0-16383], keys: {3300: [b]}}\n  X: {epoch: 0}\n"
    refused = "{cli: del-node A <A.id>, on-error: continue}"
    run("{cli: del-node A <X.id>}", refused, "{to: X, send: CLUSTER ADDSLOTS 0}", cluster=cluster)


def test_keys_that_were_migrated_are_not_missing_writes_of_a_replica(run):
    """The failover comes last, so that it would be blamed if A still counted as having the key."""
    steps = ["{migrate: 3300, to: B, last-step: 3}", "{to: B, send: ASKING, after: 1s}"]
    steps.append("{to: B, send: DEL b}")
    report = run(*steps, "{to: A1, send: CLUSTER FAILOVER, after: 1s}", status=1)
    assert report["findings"][0]["cause"].endswith("B deletes the key b on DEL.")


@pytest.mark.parametrize("command, status", [("PING", 0), ("DEBUG RELOAD NOSAVE", 1)])
def test_lost_write_is_found_although_the_cluster_is_down(run, command, status):
    """The dump from before the write replaces the keys. Then another master is lost."""
    client = "clients: {sessions: {c: {program: [SET b new]}}}\n"
    steps = ["{to: A, send: SAVE}", f"{{to: A, send: {command}, after: 1s}}", "{crash: C}"]
    report = run(*steps, cluster=CLUSTER + client, status=status)
    assert "no-lost-writes" not in str(report["unchecked"])
    assert [each["property"] for each in report["findings"]] == ["no-lost-writes"] * status


@pytest.mark.parametrize("command, status", [("PING", 0), ("DEBUG RELOAD NOSAVE", 1)])
def test_lost_write_of_a_workload_is_found_although_the_cluster_is_down(run, command, status):
    steps = ["{to: A, send: SAVE}", "{workload: string, tags: b, for: 10ms}"]
    steps += [f"{{to: A, send: {command}, after: 1s}}", "{crash: C}"]
    assert "workload-values" not in str(run(*steps, status=status)["unchecked"])


OPEN = [
    "{to: B, send: CLUSTER SETSLOT 3300 IMPORTING A}",
    "{to: A, send: CLUSTER SETSLOT 3300 MIGRATING B}",
]


@pytest.mark.parametrize("write", ["SET f x", "SET b x", "APPEND f x", "TTL b", "MSET b x"])
@pytest.mark.parametrize("end, status", [("NODE B", 0), ("STABLE", 1)])
def test_write_of_the_script_does_not_hide_a_stranded_key(run, write, end, status):
    steps = [f"{{to: A, send: {write}}}", *OPEN, "{to: A, send: MIGRATE B b 0 1000}"]
    report = run(*steps, f"{{to: [B, A], send: CLUSTER SETSLOT 3300 {end}}}", status=status)
    assert [each["property"] for each in report["findings"]] == ["no-lost-writes"] * status


def assert_lost_write(run, is_lost, *steps):
    """B takes the slot after the steps. A has no replica, which would keep its keys on Redis 7."""
    take = "{to: B, send: CLUSTER SETSLOT 3300 NODE B}"
    cluster = CLUSTER.replace("  A1: {replica-of: A}\n", "")
    report = run(OPEN[0], *steps, take, cluster=cluster, status=int(is_lost))
    assert [each["property"] for each in report["findings"]] == ["no-lost-writes"] * is_lost


@pytest.mark.parametrize("key", ["b", "{b}new"])
@pytest.mark.parametrize("is_copied_later", [True, False])
def test_write_of_the_script_must_survive(run, key, is_copied_later):
    write = f"{{to: A, send: 'SET {key} x'}}"
    copy = "{to: A, send: 'MIGRATE B \"\" 0 1000 COPY KEYS b {b}new'}"
    steps = [write, copy] if is_copied_later else [copy, write]
    assert_lost_write(run, not is_copied_later, *steps)


@pytest.mark.parametrize(
    "commands, status",
    [
        (["A MULTI", "A INCR f", "A EXEC", "A SET b x"], 1),
        (["A MULTI", "A DISCARD", "A SET b x"], 1),
        (["A SELECT 0", "A SET b x"], 1),
        (["A SET {b}2 x", "A MIGRATE B {b}2 0 1000 COPY", "B ASKING", "B DEL {b}2"], 1),
        (["A SET {b}2 x", "A MIGRATE B {b}2 0 1000 COPY", "A DEL {b}2"], 1),
    ],
)
def test_write_after_the_copy_is_lost(run, commands, status):
    steps = [f"{{to: {each[0]}, send: '{each[2:]}'}}" for each in commands]
    assert_lost_write(run, status == 1, "{to: A, send: MIGRATE B b 0 1000 COPY}", *steps)


def send(node, *commands):
    return [f"{{to: {node}, send: '{each}'}}" for each in commands]


@pytest.mark.parametrize(
    "commands, keys",
    [
        (["SET f x", "PEXPIRE f 10"], "'f' after PEXPIRE"),
        (["APPEND b x", "SET b y"], "'b' after APPEND"),
        (["SET f 1", "SET f b PX 10"], "'f' after SET with options"),
        (["SET f x", "RENAME f {f}2"], "'f' after RENAME, '{f}2' after RENAME"),
        (["MULTI", "SET b x", "DISCARD"], "'b' after SET in a transaction"),
        (["SET f x", "EVAL redis.call([[set]],[[f]],1) 1 {f}2"], "every key after EVAL"),
    ],
)
def test_key_of_another_write_is_unchecked(run, commands, keys):
    report = run(*send("A", *commands), "{sleep: 1s}")
    assert (report["tolerated"], report["unchecked"]) == ([], [f"keys: {keys}"])


def test_harmless_commands_leave_a_key_checked(run):
    reads = ["GET b", "TTL b", "STRLEN b", "DUMP b", "CLUSTER KEYSLOT b", "INFO", "WAIT 0 1"]
    assert run(*send("A", *reads, "MSET f 1 {f}2 2", "DEL f"))["unchecked"] == []


def test_write_by_a_tool_is_unchecked(run):
    report = run(*send("A", "SET f 1"), "{cli: call A SET f 2}")
    assert report["unchecked"] == ["keys: 'f' after SET by --cluster call"]


@pytest.mark.parametrize("command", ["FLUSHALL", "GETDEL b"])
def test_unchecked_key_of_the_scenario_that_is_gone_is_not_a_pass(run, command):
    assert run(*send("A", command), status=3)["findings"] == []


def test_write_in_a_transaction_of_the_clients_is_checked(run):
    clients = "clients: {sessions: {c: {program: [{transaction: [SET b new]}]}}}\n"
    assert run("{sleep: 1s}", cluster=CLUSTER + clients)["unchecked"] == []


NO_KEYS = "title: t\ncluster: {masters: 3}\n"
STABLE = "CLUSTER SETSLOT 3300 STABLE"
CLOSE = [*send("B", "CLUSTER SETSLOT 3300 NODE B"), "{sleep: 2s}"]
CLOSE += send("A", "CLUSTER SETSLOT 3300 NODE B")


@pytest.mark.parametrize("later", ["SET b 2", "DEL b"])
@pytest.mark.parametrize("move, status", [("MIGRATE B b 0 1000", 0), ("PING", 1)])
def test_later_write_does_not_hide_a_loss(run, later, move, status):
    steps = [*send("A", "SET b 1"), *OPEN, *send("A", move), *CLOSE, *send("B", later)]
    report = run(*steps, cluster=NO_KEYS, status=status)
    assert [each["property"] for each in report["findings"]] == ["no-lost-writes"] * status


def test_write_of_a_key_of_the_clients_is_not_a_pass(run, slotlab, live_options, write_file):
    cluster = NO_KEYS + "clients: {sessions: {c: {program: [GET b]}}}\n"
    steps = ["{to: A, send: SET b 1, after: 3s}", *OPEN, *CLOSE]
    report = run(*steps, cluster=cluster + "check: {always: [no-lost-writes]}\n", status=3)
    assert "key b" in str(report["unchecked"])
    path = write_file(f"{cluster}script: [{steps[0]}]\n")
    slotlab.expect_error("a key of the clients", "check", path, "--server", live_options.server)


def test_deletion_before_a_write_is_not_the_cause_of_its_loss(run):
    steps = [*send("A", "SET b 1", "DEL b", "SET b 2"), *OPEN, *CLOSE]
    (finding,) = run(*steps, cluster=NO_KEYS, status=1)["findings"]
    assert "DEL" not in finding["cause"] and "slot 3300" in finding["cause"]


def test_loss_before_a_write_keeps_its_excuse(run):
    steps = [*send("B", "SET c 1"), "{crash: B, for: 10ms}", "{sleep: 5s}", *send("B", "SET c 2")]
    (loss,) = run(*steps, servers="persist-keys: false")["tolerated"]
    assert "GET c returned nil" in str(loss)


@pytest.mark.parametrize("end, status", [(CLOSE, 0), (send("[B, A]", STABLE), 1)])
def test_key_that_is_copied_and_deleted_must_survive(run, end, status):
    move = send("A", "MIGRATE B b 0 1000 COPY", "DEL b")
    run(*send("A", "SET b 1"), *OPEN, *move, *end, cluster=NO_KEYS, status=status)


def test_write_that_races_with_a_migration_raises_no_alarm(slotlab, live_options, write_file):
    steps = [*send("A", "SET b 1"), "{migrate: 3300, to: B, background: true}"]
    for value in range(8):
        for write in f"SET b {value}", "DEL b", f"MSET b {value}":
            steps.append(f"{{to: [A, B], send: {write}, on-error: continue}}")
    path = write_file(f"{NO_KEYS}script: [{', '.join(steps)}]\n")
    slotlab.output("check", path, "--server", live_options.server, "--runs", 100, "--threads", 1)


def test_unanswered_write_may_or_may_not_take_effect(run):
    steps = [*send("B", "SET c 1"), "{crash: B}", "{to: B, send: DEL c, on-error: continue}"]
    report = run(*steps, "{restart: B}")
    assert report["tolerated"] == [] and "keys:" not in str(report["unchecked"])


def test_saved_key_is_not_volatile(run):
    """The server looks for its dump under another name."""
    rename = "{to: A, send: CONFIG SET dbfilename other.rdb}"
    steps = ["{to: A, send: SET f x}", "{crash: A, for: 10ms}"]
    servers = "persist-keys: false, options: {enable-protected-configs: 'yes'}"
    run(steps[0], steps[1], servers=servers)
    run(steps[0], "{to: A, send: SAVE}", steps[1], servers=servers)
    run(steps[0], rename, "{to: A, send: SAVE}", steps[1], servers=servers, status=1)


@pytest.mark.parametrize("setting", ["partial-resync: false", "password: secret"])
def test_setting_that_binaries_ignore_is_inconclusive(run, setting):
    assert setting.split(":")[0] in str(run("{to: A, send: PING}", servers=setting, status=3))


def test_takeover_that_waits_for_a_paused_node_is_still_forced(run):
    steps = [SYNCED, "{pause: A1, for: 300ms, background: true}", "{partition: [A, A1]}"]
    for command in "FAILOVER TAKEOVER", "FAILOVER":
        steps.append(f"{{to: A1, send: CLUSTER {command}, background: true, on-error: continue}}")
    (loss,) = run(*steps, "{to: A, send: SET b x}", "{sleep: 1s}")["tolerated"]
    assert "forced failover" in str(loss)


def test_open_slot_has_a_cause(run):
    cluster = CLUSTER + "check: {eventually-always: [no-open-slots]}\n"
    options = ["--fail-on", "documented"]
    report = run("{migrate: 3300, to: B, last-step: 2}", cluster=cluster, options=options, status=1)
    assert "to B, and nothing clears that state" in report["findings"][0]["cause"]


def test_master_without_a_replica_may_be_lost(run):
    """Redis 8.8.0 then omits its slots from CLUSTER SHARDS."""
    run("{crash: B}")


FORGET = [f"{{to: B, send: CLUSTER FORGET {name}}}" for name in ("A", "C", "A1")]
NO_AOF = ["{to: B, send: CONFIG SET appendonly no}", "{to: B, send: SET c 1}"]


@pytest.mark.parametrize(
    "steps, cause",
    [
        ([*FORGET, "{to: [A, C, A1], send: CLUSTER FORGET B}"], "A forgets B"),
        ([*NO_AOF, "{terminate: B, for: 100ms}"], "B restarts, and loses the key c"),
        ([NO_AOF[1], "{terminate: B, for: 100ms, delete: nodes.conf}"], "B has a new ID"),
    ],
)
def test_mistake_of_an_operator_has_a_cause(run, steps, cause):
    report = run(*steps, servers=AOF + ", options: {shutdown-on-sigterm: save}", status=1)
    assert cause in report["findings"][0]["cause"]


def test_script_without_slots_says_so(run):
    report = run("{to: A, send: CLUSTER MEET B}", cluster=EMPTY)
    assert "none was assigned" in report["unchecked"][0]


def test_slots_of_a_master_that_left_a_formed_cluster_are_checked(run):
    steps = ["{cli: create A B C}", "{to: A, send: CLUSTER RESET SOFT, after: 3s}"]
    report = run(*steps, "{to: [B, C], send: CLUSTER FORGET A}", cluster=EMPTY, status=1)
    assert report["findings"][0]["property"] == "slot-has-owner"


def test_command_with_an_old_id_needs_one(run):
    assert "no previous ID" in str(run("{to: B, send: CLUSTER FORGET <A.old.id>}", status=3))


SECOND = CLUSTER + "  X: {joined: false}\n"
STEAL = [f"{{to: B, send: CLUSTER SETSLOT 3300 {each}}}" for each in ("IMPORTING A", "NODE B")]


def test_keys_of_a_cluster_that_merges_are_not_passed(run):
    steps = ["{to: X, send: CLUSTER ADDSLOTSRANGE 0 16383}"]
    steps.append("{to: X, send: SET x 1, assert: is OK, within: 5s}")
    run(*steps, cluster=SECOND)
    report = run(*steps, "{to: A, send: CLUSTER MEET X}", cluster=SECOND, status=3)
    assert "before it joined" in str(report["unchecked"])


def test_tool_can_send_meet(run):
    run("{cli: call X CLUSTER MEET <A.host> <A.port>}", "{sleep: 3s}", cluster=SECOND)


def test_merge_is_not_the_cause_of_damage_to_other_slots(run):
    steps = ["{to: X, send: CLUSTER ADDSLOTS 16000}", "{to: A, send: CLUSTER MEET X}"]
    steps += ["{sleep: 5s}", *STEAL, "{to: B, send: GET b, assert: is not nil, after: 3s}"]
    cause = run(*steps, cluster=SECOND, status=1)["findings"][0]["cause"]
    assert "B takes slot 3300" in cause and "X" not in cause


def test_key_can_have_the_name_of_a_word(run):
    steps = ["{to: C, send: SET key 1}", *STEAL]
    assert "B takes slot 3300" in run(*steps, status=1)["findings"][0]["cause"]


@pytest.mark.parametrize("read", ["GET", "MGET"])
def test_unreplicated_value_does_not_excuse_a_missing_key(run, read):
    """A1 has the key, but not its last value. The client waits at B until A1 has lost the key."""
    client = "clients: {sessions: {c: {program: [GET b, SET b new, SET c x, %s b]}}}\n" % read
    checks = "check: {always: [linearizable]}\nexpect: {linearizable: holds}\n"
    steps = ["{partition: [A, A1]}", "{to: B, send: CLIENT PAUSE 6000 WRITE}"]
    steps += ["{to: A1, send: CLUSTER FAILOVER TAKEOVER, after: 3s}", "{heal: [A, A1]}"]
    steps += ["{to: A1, send: DEL b, after: 1s}", "{to: A1, send: SET b new, after: 9s}"]
    report = run(*steps, cluster=CLUSTER + client + checks, status=1)
    assert [each["property"] for each in report["findings"]] == ["linearizable"]


def test_saved_key_is_not_volatile_after_a_migration(run):
    steps = [*OPEN, "{to: A, send: MIGRATE B b 0 1000}"]
    steps += ["{to: [B, A], send: CLUSTER SETSLOT 3300 NODE B}"]
    steps += ["{to: B, send: CONFIG SET dbfilename other.rdb}", "{to: B, send: SAVE}"]
    servers = "persist-keys: false, options: {enable-protected-configs: 'yes'}"
    run(*steps, "{crash: B, for: 10ms}", servers=servers, status=1)


@pytest.mark.parametrize("command, status", [("PING", 0), ("DEBUG RELOAD NOSAVE", 1)])
def test_empty_value_is_checked(run, command, status):
    steps = ["{to: B, send: SET c old}", "{to: B, send: SAVE}", """{to: B, send: 'SET c ""'}"""]
    run(*steps, f"{{to: B, send: {command}}}", status=status)
