"""No command passes a scenario of which it has ignored a part."""

import pytest

from harness import THREE_NODES, find_violation, is_unchecked

pytestmark = pytest.mark.check_options("--no-frequency")

CLUSTER = """title: t
dialect: redis-8.8
cluster:
  A: {slots: [12182, anchor], keys: {12182: [foo]}}
  B: {slots: [anchor]}
"""
STEPS = """operator:
  on-error: continue
  steps:
    - {step: 1, to: A, send: PING}
    - {step: 2, to: B, send: PING}
"""
CHECK = "check: {always: [no-key-loss]}\nexpect: {no-key-loss: holds}\n"
PLAIN = CLUSTER + STEPS + CHECK
SEARCHES = [
    ["check"],
    ["check", "--delays", 1],
    ["check", "--goal", "procedure-done"],
    ["show"],
    ["show", "--seed", 1],
    ["show", "--format", "mermaid"],
    ["crash-points", "--process", "operator"],
    ["crash-points", "--permute-steps"],
]
UNHONOURED = {
    "option appendonly": PLAIN + 'servers: {options: {appendonly: "no"}}\n',
    "option maxmemory": PLAIN.replace("B: {", "B: {options: {maxmemory: 1}, "),
    "binary old": PLAIN.replace("B: {", "B: {binary: old, "),
    "password": PLAIN + "servers: {password: x}\n",
    "delay": PLAIN + "faults: [{delay: [A, B]}]\n",
    "reset": PLAIN + "faults: [{reset: [A, B]}]\n",
    "CONFIG SET maxmemory 1mb": PLAIN.replace("A, send: PING", "A, send: CONFIG SET maxmemory 1mb"),
}


@pytest.mark.parametrize("command", SEARCHES, ids=lambda command: " ".join(map(str, command)))
def test_every_search_reports_what_the_model_ignores(slotlab, write_file, command):
    slotlab.output(*command, write_file(PLAIN))
    for part, text in UNHONOURED.items():
        slotlab.expect(3, part, *command, write_file(text))


def test_expected_violation_does_not_hide_an_ignored_option(slotlab, write_file):
    text = CLUSTER + "faults: [{crash: A, restart: never}]\n" + CHECK.replace("holds", "violated")
    slotlab.output("check", write_file(text))
    path = write_file(text + "servers: {options: {hz: 1}}\n")
    assert is_unchecked(slotlab.json("check", path, status=3), "option hz")
    assert slotlab.json("check", path, path, status=3)["totals"]["inconclusive"] == 2


@pytest.mark.parametrize(
    "part, message",
    [
        ("faults: [{partition: [A, B]}]", "partition"),
        ("faults: [{crash: A, power-loss: true}]", "power loss"),
    ],
)
def test_crash_points_reports_what_it_does_not_run(slotlab, write_file, part, message):
    path = write_file(PLAIN + part)
    report = slotlab.json("crash-points", path, "--process", "operator", status=3)
    assert message in report["unchecked"][0]


@pytest.mark.parametrize("options", ([], ["--delays", 0]))
def test_crash_points_reports_a_refused_last_step(slotlab, write_file, options):
    text = PLAIN.replace("  on-error: continue\n", "")
    command = ("crash-points", "--process", "operator", *options)
    slotlab.output(*command, write_file(text))
    text = text.replace("B, send: PING", "B, send: CLUSTER SETSLOT 12182 MIGRATING A")
    report = slotlab.json(*command, write_file(text), status=3)
    assert is_unchecked(report, "step 2") and "unreached-steps" in report["assumptions"]


@pytest.mark.parametrize(
    "fault", ("crash: [B, C], max: 2, restart: never", "partition: [A, [B, C]], heals: never")
)
def test_masters_without_replicas_detect_failures(slotlab, write_file, fault):
    text = f"""{CLUSTER}  C: {{slots: [anchor]}}
faults: [{{{fault}}}]
check: {{eventually-always: [state-ok]}}
expect: {{state-ok: holds}}
"""
    assert find_violation(slotlab.json("check", write_file(text), status=1))["name"] == "state-ok"
    text += "servers: {failure-detection: false}\n"
    assert "no-failure-detection" in slotlab.json("check", write_file(text))["assumptions"]


def test_manual_failover_before_the_first_sync_is_inconclusive(slotlab, write_file):
    """Redis 8.8.0 promotes B1 without the key, unless the operator waits for the sync."""
    text = f"""{CLUSTER}  A1: {{replica-of: A}}
  B1: {{replica-of: B}}
operator:
  retries: unlimited
  steps:
    - {{step: 1, to: B1, send: CLUSTER REPLICATE A}}
    # wait
    - {{step: 3, to: B1, send: CLUSTER FAILOVER}}
max-delays: 1
{CHECK}"""
    for command in (["check"], ["show"]):
        slotlab.expect(3, "reaches B1 before its first sync", *command, write_file(text))
    wait = "- {step: 2, to: B1, send: INFO replication, until: contains master_link_status:up}"
    slotlab.output("check", write_file(text.replace("# wait", wait)))


@pytest.mark.parametrize(
    "replica, fault, reason",
    [
        ("", "", None),
        (", no-failover: true", "", "failover is disabled on this replica"),
        ("", ", {partition: [A1, B], heals: never}", "too few masters are reachable"),
    ],
)
def test_failover_possible_follows_the_nodes(slotlab, write_file, replica, fault, reason):
    path = write_file(f"""{CLUSTER}  C: {{slots: [anchor]}}
  A1: {{replica-of: A{replica}}}
faults: [{{crash: A, restart: never}}{fault}]
max-delays: 0
check: {{eventually-always: [failover-possible]}}
expect: {{failover-possible: holds}}
""")
    (result,) = slotlab.json("check", path, status=1 if reason else 0)["properties"]
    assert result["verdict"] == ("violated" if reason else "bounded")
    assert not reason or reason in result["explanation"]


@pytest.mark.parametrize("options", ([], ["--junit", "report.xml"]))
def test_expect_names_a_severity(slotlab, write_file, tmp_path, options):
    text = CLUSTER + """operator:
  fair: true
  steps: [{step: 1, to: B, send: CLUSTER SETSLOT 12182 NODE B}, {step: 2, to: A, send: FLUSHALL}]
check: {always: [no-key-loss]}
"""
    for severity, status in (("violated", 0), ("permanent", 0), ("transient", 1)):
        path = write_file(f"{text}expect: {{no-key-loss: {severity}}}\n")
        message = "expected: transient" if status else ""
        result = slotlab.run("check", path, *options, cwd=tmp_path)
        assert result.returncode == status and message in result.stdout.lower(), result.stdout


@pytest.mark.parametrize(
    "commands, status, message",
    [
        ("crash B", 0, ""),
        ("crsh B\nstate", 2, "crsh"),
        ("restart B", 2, "control command on standard input failed"),
        ("block A GET", 3, "never fired"),
    ],
)
def test_serve_reports_commands_without_effect(slotlab, commands, status, message):
    slotlab.expect(status, message, "serve", THREE_NODES, input=commands)


def test_served_nodes_report_what_they_ignore(slotlab, write_file):
    path = write_file(CLUSTER + "faults: [{delay: [A, B]}]\n")
    slotlab.expect(3, "serve ignores the scenario's delay", "serve", path, input="")
    test = ("test", "--goal", "unchanged", "--faults", 0, "--seeds", 1)
    slotlab.output(*test, write_file(CLUSTER), "--", "redis-cli", "-p", "{A.port}", "PING")
    path = write_file(CLUSTER + "servers: {options: {hz: 1}}\n")
    message = "ignores the scenario's option hz"
    slotlab.expect(3, message, *test, path, "--", "redis-cli", "-p", "{A.port}", "PING")


@pytest.mark.parametrize("dialects", ("redis-8.8", "redis-8.8,redis-8"))
def test_missing_expected_violation_is_no_pass(slotlab, write_file, dialects):
    path = write_file(CLUSTER + CHECK.replace("holds", "violated"))
    report = slotlab.json("check", path, "--dialect", dialects, status=1)
    assert {each["answer"] for each in report.get("dialects", [report])} == {"FAIL"}
    slotlab.output("show", path, status=1)


STOPPED = """title: t
cluster: {masters: 2}
operator: {migrate: 7, from: A, to: B}
faults: [{abort: operator, between-steps: [2, 3]}]
expect: done
"""
SHORT = ("--delays", 0, "--runs", 2)


@pytest.mark.parametrize(
    "options",
    ("--keys 3", "--masters 2 --traffic 0", "--slots 7", "--order 1,2,3,4,5 --abort --between 2,3"),
)
def test_options_that_restate_the_file_keep_its_expect(timed, write_file, options):
    timed.expect(1, "expects the outcome 'done'", "check", write_file(STOPPED), *SHORT,
                 *options.split())


@pytest.mark.parametrize("options", ("--keys 2", "--masters 3 --quiet", "--crash none"))
def test_report_says_that_options_drop_the_expect(timed, write_file, options):
    timed.expect(0, "'expect' is dropped", "check", write_file(STOPPED), *SHORT, *options.split())
