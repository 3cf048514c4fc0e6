"""Tests `slotlab test` with shell scripts, a correct controller and its buggy variants.

Needs redis-cli on PATH. --exhaustive injects every fault at every command, which takes minutes.
"""

import json
import sys
import xml.etree.ElementTree as xml

import pytest

from harness import HANG_SECONDS, ROOT, SIX_NODES, THREE_NODES, flatten

pytestmark = pytest.mark.check_options("--no-frequency")

CONTROLLER = [
    "--",
    sys.executable,
    "-S",
    "-E",
    ROOT / "tests/tools/cli/controller.py",
    "{A},{B},{C}",
    3300,
    "{B.id}",
]
CLI = "redis-cli -u redis://{A}"
RESHARD = (
    "redis-cli --cluster reshard {A} --cluster-from {A.id} --cluster-to {B.id} "
    "--cluster-yes --cluster-slots 1"
)


@pytest.fixture(autouse=True)
def patient_controller(monkeypatch, pytestconfig):
    """Only --exhaustive injects faults that leave a connection open without a reply."""
    if not pytestconfig.getoption("exhaustive"):
        monkeypatch.setenv("CONTROLLER_TIMEOUT", str(HANG_SECONDS))


def run_controller(slotlab, *options, bug=()):
    """Tests the controller and returns the exit status and the JSON report."""
    result = slotlab.run("test", THREE_NODES, "--json", *options, *CONTROLLER, *bug)
    assert result.stdout, result.stderr
    return result.returncode, json.loads(result.stdout)


def run_with_faults(slotlab, *faults, bug=()):
    """Returns the exit status and the single run with these faults."""
    options = [token for item in faults for token in ("--inject", item)] or ["--faults", 0]
    status, report = run_controller(slotlab, "--rerun", "--seeds", 1, *options, bug=bug)
    (run,) = report["runs"] if faults else report["baselines"]
    return status, run


@pytest.mark.no_sanitize
def test_no_row_denies_a_loss_that_was_not_checked(slotlab):
    args = ("serve/six-nodes", "--goal", "owner(0) = B", "--seeds", 1, "--budget", 1500)
    text = flatten(slotlab.output("test", *args, "--", *RESHARD.split(), status=3)).lower()
    assert "key loss is not checked" in text and "nothing is lost" not in text


@pytest.mark.no_sanitize
def test_correct_controller_tolerates_faults(slotlab, pytestconfig):
    if pytestconfig.getoption("exhaustive"):
        status, report = run_controller(slotlab, "--rerun")
        bad = [run for run in report["runs"] if run["violations"]]
        assert (status, bad) == (0, [])
        assert len(report["runs"]) > 150
        return
    for faults in (
        [],
        ["7 abort after"],
        ["10 abort"],
        ["10 drop-reply"],
        ["11 crash B"],
        ["5 pace 0ms"],
        ["7 crash B", "7 restart B"],
    ):
        status, run = run_with_faults(slotlab, *faults)
        assert (status, run["violations"]) == (0, [])


@pytest.mark.no_sanitize
def test_restarted_node_is_reachable(slotlab):
    status, report = run_controller(slotlab, "--inject", "10 crash B", "--inject", "10 restart B")
    (run,) = report["runs"]
    assert (status, run["termination"], run["violations"]) == (0, "status 0", [])


@pytest.mark.no_sanitize
def test_cause_can_precede_a_restart(slotlab):
    _, run = run_with_faults(
        slotlab, "7 midway crash B", "7 midway restart B", bug=["without-replace"]
    )
    assert (
        'A: MIGRATE B "" 0 5000 KEYS {b}1 {b}2 was executed, but '
        "B: CLUSTER SETSLOT 3300 NODE B did not follow" in run["causes"]
    )


def assert_detected(slotlab, bug, *faults, violation, cause):
    """Asserts that the faults expose the bug and that the report gives its cause."""
    status, run = run_with_faults(slotlab, *faults, bug=bug)
    assert status == 1, run
    assert violation in "; ".join(each["text"] for each in run["violations"])
    assert cause in "; ".join(run["causes"])


@pytest.mark.no_sanitize
def test_source_updated_first(slotlab):
    assert_detected(
        slotlab,
        ["source-first"],
        "10 abort after",
        violation="slot 3300 has no owner",
        cause="A: CLUSTER SETSLOT 3300 NODE B was executed before B: CLUSTER SETSLOT 3300 NODE B",
    )


@pytest.mark.no_sanitize
def test_missing_reply_treated_as_success(slotlab):
    assert_detected(
        slotlab,
        ["ignores-missing-reply"],
        "10 close",
        violation="slot 3300 has no owner",
        cause="B: CLUSTER SETSLOT 3300 NODE B was never executed",
    )


@pytest.mark.no_sanitize
def test_keys_moved_without_replace(slotlab):
    assert_detected(
        slotlab,
        ["without-replace"],
        "7 midway crash A",
        "7 midway restart A",
        violation="still open",
        cause="BUSYKEY",
    )


@pytest.mark.no_sanitize
def test_stale_cache_after_restart(slotlab):
    assert_detected(
        slotlab,
        ["stale-cache", "{directory}"],
        "10 abort after",
        violation="still open",
        cause="already the owner",
    )


@pytest.mark.no_sanitize
def test_concurrent_migrations(slotlab):
    assert_detected(slotlab, ["concurrent"], violation="still open", cause="not the owner")


@pytest.mark.no_sanitize
@pytest.mark.parametrize("bug, status", [([], 0), (["source-first"], 1)])
def test_recorded_scenario_can_be_checked(slotlab, tmp_path, bug, status):
    file = tmp_path / "recorded.yaml"
    run_controller(slotlab, "--faults", 0, "--record", file, bug=bug)
    result = slotlab.run("check", file, "--max-states", 100_000)
    assert result.returncode in (status, 3), result.stdout + result.stderr


@pytest.mark.no_sanitize
def test_recorded_scenario_keeps_a_copy_and_an_ignored_error(slotlab, tmp_path):
    file = tmp_path / "recorded.yaml"
    migrate = f"{CLI} MIGRATE {{B.host}} {{B.port}}"
    script = (
        f"{CLI} SET b 1; redis-cli -u redis://{{B}} CLUSTER SETSLOT 3300 IMPORTING {{A.id}};"
        f"{CLI} CLUSTER SETSLOT 3300 MIGRATING {{B.id}}; {migrate} b 0 5000 COPY;"
        f"{migrate} '{{b}}none' 0 5000; {migrate} b 0 5000; {CLI} PING"
    )
    slotlab.run("test", THREE_NODES, "--faults", 0, "--record", file, "--", "sh", "-c", script)
    _, after_copy = file.read_text().split("COPY")[-2:]
    assert after_copy.count("migrate-keys") == 1 and "on-error: continue" in after_copy


@pytest.mark.no_sanitize
def test_recorded_scenario_keeps_the_dialect(slotlab, tmp_path):
    file = tmp_path / "recorded.yaml"
    run_controller(slotlab, "--faults", 0, "--record", file, "--dialect", "valkey-9")
    assert "dialect: [valkey-9]\n" in file.read_text()


@pytest.mark.no_sanitize
def test_output_is_independent_of_thread_count(slotlab):
    script = (
        "import socket; at = socket.create_connection('{A}'.split(':'));"
        "at.send(b'PING\\r\\n'); at.recv(9)"
    )
    outputs = {
        slotlab.run(
            "test",
            THREE_NODES,
            "--goal=unchanged",
            "--threads",
            threads,
            "--",
            sys.executable,
            "-S",
            "-E",
            "-c",
            script,
        ).stdout
        for threads in (1, 4)
    }
    assert len(outputs) == 1
    assert "and 14 with faults" in outputs.pop()


@pytest.mark.no_sanitize
def test_sleep_advances_virtual_time(slotlab):
    """A real sleep would reach the timeout."""
    result = slotlab.run("test", THREE_NODES, "--faults", 0, "--", "sleep", 600)
    assert "0 commands, status 0" in result.stdout


@pytest.mark.no_sanitize
def test_watchdog_does_not_overtake_the_program(slotlab):
    script = f"(sleep {HANG_SECONDS}; kill $$) & {CLI} ping; sleep 0.1; {RESHARD}"
    expect_script(slotlab, 0, "not deterministic", script)


@pytest.mark.no_sanitize
def test_long_commands_count_as_progress(slotlab):
    # The commands differ only after the logged arguments, and each round takes real time.
    command = f"{CLI} cluster addslots $(seq 20) $n; timeout 0.1 tail -f /dev/null"
    script = f"for n in $(seq 21 35); do {command}; done; {RESHARD}"
    options = ["--faults=0", "--seeds=1", "--timeout=1s"]
    slotlab.expect(0, "NO FAILURE FOUND", "test", THREE_NODES, *options, "--", "sh", "-c", script)


@pytest.mark.no_sanitize
def test_output_is_deterministic(slotlab, pytestconfig):
    outputs = {
        slotlab.run("test", THREE_NODES, "--inject", "10 drop-reply", *CONTROLLER).stdout
        for _ in range(10 if pytestconfig.getoption("exhaustive") else 3)
    }
    assert len(outputs) == 1


@pytest.mark.no_sanitize
def test_timeout_and_start_failure_are_reported(slotlab):
    result = slotlab.run(
        "test", THREE_NODES, "--faults", 0, "--timeout", "200ms", "--", "tail", "-f", "/dev/null"
    )
    assert result.returncode == 3, result.stderr
    assert "TIMEOUT" in result.stdout
    result = slotlab.run("test", THREE_NODES, "--", "no-such-program")
    assert result.returncode == 2
    assert "no-such-program: cannot be started" in result.stderr


def assert_verdict(slotlab, tmp_path, status, message, script, *options, scenario=THREE_NODES):
    """Tests a shell script. Text, JSON and JUnit must agree with the exit status."""
    junit = tmp_path / "junit.xml"
    options = ["--timeout", "500s", "--seeds", 1, *(options or ("--faults", 0))]
    args = [scenario, *options, "--", "sh", "-c", script]
    text = slotlab.expect(status, message, "test", "--junit", junit, *args)
    name = {0: "passed", 1: "failed", 3: "inconclusive"}[status]
    assert text.startswith({0: "NO FAILURE FOUND", 1: "FAIL", 3: "INCONCLUSIVE"}[status]), text
    report = json.loads(slotlab.run("test", "--json", *args).stdout)
    assert (report["status"], bool(report["findings"])) == (name, status == 1)
    tags = {element.tag for element in xml.parse(junit).iter()}
    assert (1 if "failure" in tags else 3 if "error" in tags else 0) == status
    return text


def expect_script(slotlab, status, message, script, *options, scenario=THREE_NODES):
    """Tests a shell script with one seed, by default without faults."""
    faults = [] if {"--inject", "--budget"} & set(options) else ["--faults", 0]
    args = [scenario, "--timeout=500s", "--seeds=1", *faults, *options, "--", "sh", "-c", script]
    return slotlab.expect(status, message, "test", *args)


def test_migrate_is_replicated_before_the_next_command(slotlab, write_file):
    """As on Redis 8.8.0, the promoted replica of the source does not keep the moved key."""
    path = write_file("title: t\ncluster: {masters: 3, replicas: 1, keys: {3300: [b]}}\n")
    commands = ["{B} CLUSTER SETSLOT 3300 IMPORTING {A.id}",
                "{A} CLUSTER SETSLOT 3300 MIGRATING {B.id}",
                "{A} MIGRATE {B.host} {B.port} b 0 5000",
                "{B} CLUSTER SETSLOT 3300 NODE {B.id}",
                "{A} CLUSTER SETSLOT 3300 NODE {B.id}"]
    script = " && ".join("redis-cli -e -u redis://" + command for command in commands)
    expect_script(slotlab, 0, "NO FAILURE FOUND", script, "--inject", "4 crash A", scenario=path)


def test_run_without_key_transfer_is_flagged(slotlab, tmp_path):
    assert_verdict(
        slotlab,
        tmp_path,
        0,
        "MIGRATE (none was sent)",
        CLI + " ping",
        "--faults",
        0,
        "--goal",
        "A.owner(0) = A",
    )


def test_pass_states_its_scope(slotlab, tmp_path):
    text = assert_verdict(slotlab, tmp_path, 0, "Unchecked concurrent client writes", RESHARD)
    assert "--json has every run and the assumptions" in text
    report = slotlab.run("test", THREE_NODES, "--json", "--faults", 0, "--", "true").stdout
    assert "one message schedule" in report


def test_replay_command_repeats_the_options(slotlab):
    options = ["--timeout", "90s", "--seeds", "1", "--faults", "0"]
    result = slotlab.run("test", THREE_NODES, "--json", *options, "--", "true")
    assert " ".join(options) in json.loads(result.stdout)["baselines"][0]["replay"]


def test_invalid_option_is_named(slotlab):
    slotlab.expect(2, "--faults", "test", THREE_NODES, "--faults", 7, "--", "true")


def test_no_command(slotlab, tmp_path):
    assert_verdict(slotlab, tmp_path, 1, "sent no command", "true")
    assert_verdict(slotlab, tmp_path, 1, "sent no command", "false", "--inject", "1 drop-reply")


def test_failure_shows_both_streams(slotlab, tmp_path):
    assert_verdict(
        slotlab, tmp_path, 1, "| out | err", RESHARD + "; echo out; echo err >&2; exit 4"
    )
    assert_verdict(slotlab, tmp_path, 1, "not found", "no-such-tool")


def test_output_is_bounded_and_escaped(slotlab, tmp_path):
    text = assert_verdict(slotlab, tmp_path, 1, r"\x1b[2J\xff", r"seq 200000; printf '\033[2J\377'")
    assert len(text) < 10_000


def test_open_slot(slotlab, tmp_path):
    assert_verdict(
        slotlab, tmp_path, 1, "0 is still open", CLI + " cluster setslot 0 migrating {B.id}"
    )


def test_stopped_owner(slotlab, tmp_path):
    assert_verdict(slotlab, tmp_path, 1, "is not served", CLI + " shutdown; true")


def test_removed_node_is_not_an_open_slot(slotlab):
    result = slotlab.run(
        "test",
        SIX_NODES,
        "--json",
        "--faults",
        0,
        "--timeout",
        "500s",
        "--",
        "redis-cli",
        "--cluster",
        "del-node",
        "{A}",
        "{A1.id}",
    )
    assert json.loads(result.stdout)["baselines"][0]["violations"] == []
    assert result.returncode == 0


def test_no_change(slotlab, tmp_path):
    assert_verdict(slotlab, tmp_path, 1, "sent no command that changes", CLI + " cluster nodes")
    assert_verdict(slotlab, tmp_path, 1, "goal is not met", RESHARD, "--goal", "unchanged")
    script = CLI + " cluster setslot 0 bogus"
    assert_verdict(slotlab, tmp_path, 1, "changed no slot", script, "--inject", "1 drop-reply")


def test_goal(slotlab, tmp_path):
    assert_verdict(slotlab, tmp_path, 0, "", RESHARD, "--faults", 0, "--goal", "B.owner(0) = B")
    assert_verdict(slotlab, tmp_path, 1, "goal is not met", RESHARD, "--goal", "B.owner(1) = B")
    slotlab.expect(2, "--goal", "test", THREE_NODES, "--goal", "D.owner(0) = B", "--", "true")


def test_slot_stays_with_a_replaced_master(slotlab, tmp_path):
    assert_verdict(
        slotlab,
        tmp_path,
        1,
        "B1 was promoted without it",
        RESHARD,
        "--dialect",
        "redis-8",
        "--inject",
        "18 crash B",
        scenario=SIX_NODES,
    )


def test_placeholders(slotlab, tmp_path):
    for name in ("{A.address}", "{D}", "{D.id}", "{seed}"):
        slotlab.expect(2, f"unknown placeholder '{name}'", "test", THREE_NODES, "--", "echo", name)
    script = "x=1; echo {b} {{user}} ${x} {} {A.host}:{A.port}"
    assert_verdict(slotlab, tmp_path, 1, "| {b} {user} 1 {} A", script)


@pytest.mark.parametrize(
    "fault",
    (
        "1 crash NOSUCH",
        "1 partition A",
        "1 pause A B",
        "1 advance soon",
        "1 midway drop-reply",
        "1 state",
        "1 crash A bogus",
        "1 crash 'A",
    ),
)
def test_invalid_faults(slotlab, fault):
    slotlab.expect(2, "--inject", "test", THREE_NODES, "--inject", fault, "--", "true")


@pytest.mark.parametrize(
    "fault", ("99 crash A", "1 restart A", "1 midway crash A")
)
def test_faults_that_never_fire(slotlab, tmp_path, fault):
    assert_verdict(slotlab, tmp_path, 3, f"never fired: at {fault}", RESHARD, "--inject", fault)


def test_program_that_stops_sending_commands(slotlab, tmp_path):
    log = tmp_path / "starts"
    slotlab.expect(
        3,
        "command 1 was never sent",
        "test",
        THREE_NODES,
        "--goal=unchanged",
        "--seeds=1",
        "--",
        "sh",
        "-c",
        f"echo >>{log}; [ $(wc -l <{log}) -gt 1 ] || {CLI} ping",
    )


def test_truncated_search(slotlab, tmp_path):
    options = ["--inject", "1 pace 0ms", "--max-states", 1]
    assert_verdict(slotlab, tmp_path, 3, "stopped at 1 state", RESHARD, *options)


@pytest.mark.no_sanitize
def test_cause_precedes_the_last_10000_commands(slotlab):
    script = f"{CLI} cluster setslot 0 bogus; seq -f 'echo x%g' 10001 | {CLI}"
    text = expect_script(slotlab, 1, "setslot 0 bogus failed", script)
    assert "10,00" in text and len(text) < 20_000


def test_interrupt(slotlab, tmp_path):
    # The program signals Slotlab in the first run in which its command fails.
    for name in ("INT", "TERM"):
        script = f"{CLI} ping || kill -{name} $PPID"
        options = ["--threads", 1, "--goal", "unchanged"]
        assert_verdict(slotlab, tmp_path, 3, "of 14 runs", script, *options)
    assert_verdict(slotlab, tmp_path, 3, "interrupted", f"{RESHARD} || kill $PPID", "--threads", 1)


def setslot(node, action):
    return f"redis-cli -e -u redis://{{{node}}} cluster setslot 0 {action}"


OPEN_SLOT = setslot("B", "importing {A.id}") + " && " + setslot("A", "migrating {B.id}")
MOVE_KEYS = CLI + " -e migrate {B.host} {B.port} '' 0 5000 keys {06S}1 {06S}2"
CLOSE_SLOT = setslot("B", "node {B.id}") + " && " + setslot("A", "node {B.id}")


@pytest.mark.parametrize(
    "goal, status",
    [
        ("owner(0) = B, owner(1-5000) = A, slots(B) = 5462, joined(C), B.key({06S}1)", 0),
        ("owner(0-1) = B or slots(B) > 5462 or left(C) or A.key({06S}1)", 1),
        ("owner(9-1) = B", 2),
        ("procedure-done", 2),
    ],
)
def test_goals_about_the_whole_cluster(slotlab, goal, status):
    expect_script(slotlab, status, "", RESHARD, "--goal", goal)


def test_node_has_left_only_if_all_have_forgotten_it(slotlab):
    for status, script in [
        (0, "redis-cli --cluster del-node {A} {A1.id}"),
        (1, "redis-cli -u redis://{A1} cluster reset hard"),
    ]:
        expect_script(slotlab, status, "", script, "--goal", "left(A1)", scenario=SIX_NODES)


def test_new_cluster_needs_all_slots(slotlab):
    scenario = "scenarios/serve/empty-nodes.yaml"
    create = "redis-cli --cluster create {A} {B} {C} {D} {E} {F} --cluster-replicas 1 --cluster-yes"
    expect_script(slotlab, 0, "NO FAILURE FOUND", create, scenario=scenario)
    expect_script(slotlab, 1, "have no owner", CLI + " cluster addslots 0", scenario=scenario)


def test_values_are_checked(slotlab):
    expect_script(slotlab, 1, "returned 'garbage'", f"{CLI} set {{06S}}1 garbage; {RESHARD}")
    script = f"{OPEN_SLOT}; {CLI} del {{06S}}1; {CLOSE_SLOT}"  # It does not move the other key.
    expect_script(slotlab, 1, "2 keys are lost, such as {06S}1", script)


def test_traffic_exposes_a_stale_copy(slotlab):
    script = " && ".join(
        [OPEN_SLOT, MOVE_KEYS.replace("keys", "copy keys"), CLI + " del {06S}1 {06S}2", CLOSE_SLOT]
    )
    expect_script(slotlab, 0, "NO FAILURE FOUND", script)
    expect_script(slotlab, 1, "PERMANENT GET {06S}1 returned", script, "--traffic")
    expect_script(slotlab, 0, "client writes in the first run", RESHARD, "--traffic")


def test_severities(slotlab):
    script = " && ".join([OPEN_SLOT, MOVE_KEYS, *reversed(CLOSE_SLOT.split(" && "))])
    expect_script(slotlab, 0, "TRANSIENT slot 0 has no owner", script)
    expect_script(slotlab, 1, "TRANSIENT", script, "--fail-on", "transient")
    expect_script(slotlab, 0, "DOCUMENTED slot 0 is still open", script, "--inject", "3 abort")
    expect_script(slotlab, 1, "PERMANENT slot 0 has no owner", script, "--inject", "5 abort")


def test_success_after_an_ignored_failure(slotlab):
    script = f"{OPEN_SLOT} && {MOVE_KEYS} && {CLOSE_SLOT}"
    options = ["--goal", "owner(0) = B", "--inject", "1 close"]
    expect_script(slotlab, 0, "NO FAILURE FOUND", script, *options)
    expect_script(slotlab, 1, "no reply, but the goal is not met", script + "; true", *options)


@pytest.mark.parametrize("goal", [[], ["--goal", "owner(0) = B"]])
@pytest.mark.parametrize(
    "fault, reason", [("1 close", "got no reply"), ("1 crash A", "never sent cluster setslot 0")]
)
def test_success_after_giving_up(slotlab, goal, fault, reason):
    script = f"{OPEN_SLOT} && {MOVE_KEYS} && {CLOSE_SLOT}; true"
    expect_script(slotlab, 1, reason, script, *goal, "--inject", fault)


@pytest.mark.parametrize("traffic", [[], ["--traffic"]])
def test_failover_does_not_excuse_a_deleted_key(slotlab, write_file, traffic):
    text = (ROOT / THREE_NODES).read_text(encoding="utf-8")
    scenario = write_file(text.replace("\n\noperator:", "\n  A1: {replica-of: A}\n\noperator:"))
    # If A does not reply, the script takes the slot without its keys.
    script = f"{OPEN_SLOT}; {MOVE_KEYS} || sleep 10; {CLOSE_SLOT}"
    options = ["--inject", "3 crash A", "--json", *traffic]
    (run,) = json.loads(expect_script(slotlab, 1, "", script, *options, scenario=scenario))["runs"]
    (text,) = [each["text"] for each in run["violations"] if each["severity"] == "permanent"]
    # The scenario has two keys in the slot, and the traffic can create more.
    count, rest = text.split(" ", 1)
    assert rest == "keys are lost, such as {06S}1"
    assert int(count) >= 2 if traffic else int(count) == 2


@pytest.mark.parametrize("end, status", [("DISCARD", 0), ("EXEC", 1)])
def test_a_transaction_must_not_delete_a_key_of_the_scenario(slotlab, end, status):
    script = f"printf 'MULTI\\nDEL {{b}}1\\n{end}\\n' | {CLI}; {RESHARD}"
    expect_script(slotlab, status, "{b}1" if status else "NO FAILURE FOUND", script)


@pytest.mark.parametrize("command, status", [("ping", 0), ("set {b}1 other", 1)])
def test_values_are_read_although_the_cluster_is_down(slotlab, command, status):
    script = f"{CLI} ping; redis-cli -u redis://{{C}} ping || {CLI} {command}; {RESHARD}"
    message = "GET {b}1 returned" if status else "NO FAILURE FOUND"
    expect_script(slotlab, status, message, script, "--inject", "1 crash C")


def test_omitted_command_is_harmless_if_the_goal_was_reached(slotlab):
    # The script cannot reset A1, which rejoins when it restarts.
    names = ("A", "B", "C", "B1", "C1")
    forget = [f"redis-cli -u redis://{{{name}}} cluster forget {{A1.id}}" for name in names]
    script = "; ".join([*forget, "redis-cli -u redis://{A1} cluster reset", "true"])
    options = ["--goal", "left(A1)", "--inject", "1 crash A1", "--dialect", "valkey-9"]
    expect_script(slotlab, 0, "DOCUMENTED the program exited", script, *options, scenario=SIX_NODES)


def test_missed_goal_shows_the_final_state(slotlab):
    state = "final state: A 1-5461; B 0 5462-10922; C 10923-16383"
    expect_script(slotlab, 1, state, RESHARD, "--goal", "owner(1) = B")


def test_tool_that_moves_one_batch_fails_on_the_scenario_of_the_guide(slotlab):
    args = ["--goal", "owner(0) = B", "--seeds", 1, "--faults", 0, "--"]
    args += ["sh", "tests/data/field/one-batch-only.sh", "{A.port}", "{B.port}"]
    slotlab.expect(1, "20 keys are lost", "test", "serve/three-nodes", *args)
    assert "keys per slot" in slotlab.output("test", THREE_NODES, *args).splitlines()[0]


def test_changed_key_of_the_scenario_is_not_a_pass(slotlab):
    line = "Unchecked keys: '{06S}1' after EXPIRE"
    expect_script(slotlab, 3, line, f"{CLI} expire {{06S}}1 86400; {RESHARD}")


@pytest.mark.parametrize("ttl, status, message", [(0, 0, ""), (86400000, 1, "given a TTL")])
def test_restored_key_of_the_scenario_is_checked(slotlab, ttl, status, message):
    restore = f"{CLI} dump {{06S}}1 | head -c -1 | {CLI} -X v restore {{06S}}1 {ttl} v replace"
    assert "Unchecked keys" not in expect_script(slotlab, status, message, f"{restore}; {RESHARD}")


@pytest.mark.parametrize(
    "command, status, message",
    [
        ("hset {b}3 f v", 3, "do not implement the program's HSET"),
        ("config set min-replicas-to-write 3", 3, "do not implement the program's CONFIG"),
        ("cluster links", 0, "the effect of CLUSTER (not modelled; use --server)"),
    ],
)
def test_unmodelled_command(slotlab, command, status, message):
    expect_script(slotlab, status, message, f"{CLI} {command}; {RESHARD}")


def test_followed_redirection_is_not_a_cause(slotlab):
    assert "MOVED" not in expect_script(slotlab, 1, "changed no slot", CLI + " -c set foo 1")


@pytest.mark.no_sanitize
def test_small_budget_starts_at_a_transient_violation(slotlab):
    reads = f"for name in info nodes slots myid; do {CLI} cluster $name; done"
    script = " && ".join([reads, OPEN_SLOT, MOVE_KEYS, *reversed(CLOSE_SLOT.split(" && "))])
    report = json.loads(expect_script(slotlab, 1, "", script, "--json", "--budget", 2000))
    assert {run["faults"][0]["command"] for run in report["runs"]} == {8, 9}
    expect_script(slotlab, 0, "Only a sample: --budget covers 2 of", RESHARD, "--budget", 200)


def test_tool_that_fails_at_the_first_key(slotlab):
    script = f"{OPEN_SLOT} && {MOVE_KEYS.replace('keys', 'bogus')}"
    assert "still open" in expect_script(slotlab, 1, "failed: ERR syntax error", script)


def test_seeds_vary_the_order_of_nodes(slotlab, tmp_path):
    script = f"{CLI} cluster nodes | cut -c1-40 | xargs >>{tmp_path}/orders"
    slotlab.output("test", SIX_NODES, "--faults=0", "--goal=unchanged", "--", "sh", "-c", script)
    # Eight seeds choose among 720 orders. False alarm: below 1e-14.
    assert len(set((tmp_path / "orders").read_text().splitlines())) > 2


@pytest.mark.no_sanitize
def test_controller_must_keep_the_goal(slotlab):
    options = ["--controller", "--goal", "owner(0) = B"]
    script = RESHARD + "; while sleep 5; do %s; done"
    expect_script(slotlab, 0, "stopped at the goal", script % f"{CLI} ping", *options)
    flap = setslot("B", "migrating {A.id}") + "; " + setslot("B", "stable")
    expect_script(slotlab, 1, "does not reach a stable", script % flap, *options)


@pytest.mark.no_sanitize
def test_long_runs_are_sampled(slotlab):
    reports = [
        json.loads(expect_script(slotlab, 0, "", RESHARD + zeros, "--json", "--budget", 2000))
        for zeros in ("0", "80")
    ]
    short, long = (report["coverage"] for report in reports)
    assert long["points"] - short["points"] == 170 * 6 * 14  # slots, commands and faults
    assert long["groups"] == short["groups"]
    assert 0 < long["groups_run"] == len(reports[1]["runs"]) < 20


def test_client_kill_is_a_change(slotlab):
    script = f"{CLI} client kill type replica; {RESHARD}"
    expect_script(slotlab, 3, "do not implement the program's CLIENT", script)


def test_refused_command_closes_no_slot(slotlab):
    script = (
        f"{CLI} -e ping || {CLI} cluster setslot 5 migrating {{B.id}}; "
        f"{CLI} cluster setslot 5 node unknown; {OPEN_SLOT} && {MOVE_KEYS} && {CLOSE_SLOT}"
    )
    expect_script(slotlab, 1, "never undid", script, "--inject", "1 close")


def test_two_faults_of_one_command(slotlab):
    faults = ["--inject", "1 drop-reply", "--inject", "1 close"]
    expect_script(slotlab, 3, "never fired: at 1 close", f"{CLI} ping; {RESHARD}", *faults)


def test_key_that_the_program_wrote_must_remain(slotlab):
    def run(status, *commands):
        script = "; ".join(f"redis-cli -u redis://{each}" for each in commands)
        args = (THREE_NODES, "--faults", 0, "--seeds", 1, "--goal", "owner(3300) = A")
        text = slotlab.output("test", *args, "--json", "--", "sh", "-c", script, status=status)
        return [each for each in json.loads(text)["unchecked"] if each.startswith("keys: ")]

    assert run(0, "{A} SET f 1", "{A} TTL f") == []  # in slot 3168
    assert run(0, "{A} SET f 1", "{A} DEL f") == []
    move = ("{B} CLUSTER SETSLOT 3168 IMPORTING {A.id}", "{A} MIGRATE 127.0.0.1 {B.port} f 0 1000")
    close = "{B} CLUSTER SETSLOT 3168 STABLE"
    for write in "{A} SET f 1", "{A} MSET " + "{{f}}2 1 " * 20 + "f 1":
        run(1, write, *move, close)
    for other in "{A} DEL f", "{B} SET c f":  # Neither deletes the key.
        run(1, "{A} SET f 1", *move, close, other)
    # A deletes its keys in the slot that B takes. A later write must not hide that.
    take = [move[0], "{B} CLUSTER SETSLOT 3168 NODE {B.id}"]
    for later in "{B} DEL f", "{B} SET f 2":
        run(1, "{A} SET f 1", *take, "{A} PING; sleep 2", later)
    assert run(0, "{A} SET f 1", "{A} UNLINK f") == []
    assert run(0, "{A} SET f 1", "{A} PEXPIRE f 100") == ["keys: 'f' after PEXPIRE"]
    assert run(0, "{A} SET f 1", "{A} INCR f") == ["keys: 'f' after INCR"]


def test_recorded_migrate_without_keys_moves_none(slotlab, tmp_path):
    path = tmp_path / "recorded.yaml"
    script = f"{CLI} migrate {{C.host}} {{C.port}} '' 0 5000 keys; {RESHARD}"
    expect_script(slotlab, 0, "", script, "--record", path)
    assert path.read_text(encoding="utf-8").count("migrate-keys") == 1
