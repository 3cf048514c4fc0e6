"""The limits of the handover proposal, and the schedules that refuted earlier designs of it.

See docs/handover.md.
"""

import re

import pytest

from harness import ROOT, is_unchecked

pytestmark = pytest.mark.check_options("--no-frequency")

KEY = "k1{41432}"  # the initial key of slot 7
KEY_OF_6 = "k{4384}"  # slot 6 is empty
OPEN = "B> CLUSTER SETSLOT 7 IMPORTING A; A> CLUSTER SETSLOT 7 MIGRATING B"
MOVE_KEY = f'{OPEN}; A> MIGRATE B "" 0 5000 KEYS {KEY}; settle'
MASTERS = {
    "A": "slots: [7, 6, anchor], keys: {7: 1}",
    "B": "slots: [anchor]",
    "C": "slots: [anchor]",
}
MIGRATE = f'A> MIGRATE B "" 0 5000 KEYS {KEY}'
WRITES = "; ".join(f"B> SET {KEY_OF_6} {value}" for value in range(4))
B_WITH_SLOT_6 = {"A": "slots: [7, anchor], keys: {7: 1}", "B": "slots: [6, anchor]"}


@pytest.fixture
def write_scenario(write_file):
    """Returns the path of a scenario with MASTERS, other nodes and further top-level keys."""

    def write(rest="", **nodes):
        cluster = "".join(f"  {name}: {{{node}}}\n" for name, node in (MASTERS | nodes).items())
        return write_file(
            f"title: handover\ndialect: handover\ncluster:\n{cluster}check:\n"
            "  eventually-always: [no-key-loss, no-lost-writes, slot-has-owner, views-agree]\n"
            f"network: {{max-messages-in-flight: 64}}\n{rest}"
        )

    return write


@pytest.fixture
def play(slotlab, write_scenario):
    """Runs commands, requires that nothing is lost, and returns the output of the last one."""

    def run(commands, **nodes):
        path = write_scenario("servers: {allow-replica-migration: false}\n", **nodes)
        result = slotlab.run("step", path, "--do", f"{commands}; settle; check")
        assert result.returncode == 0, result.stdout + result.stderr
        *_, last, _, verdicts = result.stdout.split("\n> ")
        assert len(re.findall(r" true$", verdicts, re.M)) == 4, verdicts
        return last

    return run


def test_the_claim_has_the_same_words_on_its_page():
    source = (ROOT / "tests/properties/handover_test.cc").read_text()
    claim = " ".join(re.search(r'kClaim = R"\((.*?)\)"', source, re.S)[1].split())
    assert claim.count(".") == 3
    assert claim in " ".join((ROOT / "docs/handover.md").read_text().split())


@pytest.mark.parametrize(
    "commands",
    [
        "A> CLUSTER MEET B",
        "A1> CLUSTER REPLICATE B",
        "A1> CLUSTER RESET",
        "A1> MULTI; A1> CLUSTER RESET; A1> EXEC",
        "A> CLUSTER FORGET A1",
        "crash B; advance 25s; A> CLUSTER FORGET B",
        "crash A; crash A1; advance 25s; B> CLUSTER DELSLOTS 7",
        "partition A A1; advance 25s; A> CLUSTER FORGET A1",
        "crash A1; advance 25s; A> CLUSTER FORGET A1; restart A1",
    ],
)
def test_step_names_a_change_of_members_as_not_modelled(slotlab, write_scenario, commands):
    path = write_scenario(A1="replica-of: A")
    slotlab.expect(3, "is not modelled in the dialect handover", "step", path, "--do", commands)


@pytest.mark.parametrize("on_error", ["stop", "continue"])
@pytest.mark.parametrize("command", ["MEET B", "REPLICATE B", "RESET", "FORGET B", "ADDSLOTS 8"])
def test_check_is_inconclusive_after_a_change_of_members(
    slotlab, write_scenario, command, on_error
):
    step = f"{{step: 1, to: A1, send: CLUSTER {command}, on-error: {on_error}}}"
    path = write_scenario(f"operator: {{fair: true, steps: [{step}]}}\n", A1="replica-of: A")
    report = slotlab.json("check", path, "--delays", 0, status=3)
    assert is_unchecked(report, "in the dialect handover")


def write_forget_scenario(write_scenario, fault):
    rest = f"""
operator:
  fair: true
  steps:
    - {{step: down, to: B, send: CLUSTER NODES, until: failing B1, retries: unlimited}}
    - {{step: forget, to: B, send: CLUSTER FORGET B1}}
faults: [{{{fault}}}]
"""
    return write_scenario(rest, B1="replica-of: B")


@pytest.mark.parametrize(
    "fault, status",
    [
        ("crash: B1, restart: never", 0),
        ("crash: B1", 3),
        ("pause: any", 3),
        ("partition: [B, B1], heals: never", 3),
    ],
)
def test_only_a_node_that_has_stopped_permanently_may_be_forgotten(
    slotlab, write_scenario, fault, status
):
    path = write_forget_scenario(write_scenario, fault)
    slotlab.output("check", path, "--delays", 0, status=status)


@pytest.mark.parametrize("views, status", [("", 0), ("views: {B: {unknown: [A1]}}\n", 3)])
@pytest.mark.long
def test_single_runs_need_fixed_members(slotlab, write_scenario, views, status):
    path = write_scenario(views, A1="replica-of: A")
    slotlab.output("show", path, "--seed", 1, status=status)
    program = ["--", "redis-cli", "-u", "redis://{A}", "PING"]
    slotlab.output("test", path, "--faults", 0, "--goal", "owner(7) = A", *program, status=status)


def test_check_is_inconclusive_if_a_lost_shard_is_forgotten(slotlab, write_scenario):
    rest = """
operator:
  fair: true
  steps:
    - {step: down, to: C, send: CLUSTER NODES, until: failing A, retries: unlimited}
    - {step: forget, to: C, send: CLUSTER FORGET A}
    - {step: assign, to: C, send: CLUSTER ADDSLOTS 7}
faults: [{crash: A, restart: never}]
"""
    report = slotlab.json("check", write_scenario(rest), "--delays", 0, status=3)
    assert is_unchecked(report, "has not been replaced")


@pytest.mark.parametrize("name", ["failover-before-first-sync", "unsynced-replica-is-promoted"])
def test_findings_4_and_9_are_not_modelled(slotlab, name):
    args = ["check", f"findings/{name}", "--dialect", "handover"]
    assert is_unchecked(slotlab.json(*args, status=3), "in the dialect handover")


@pytest.mark.parametrize("command", ["DELSLOTS 7", "FLUSHSLOTS", "SETSLOT 7 STABLE"])
@pytest.mark.parametrize("node", ["A", "B"])
def test_the_commands_of_fix_are_refused(play, node, command):
    assert "(error)" in play(f"{MOVE_KEY}; {node}> CLUSTER {command}")


def test_a_migration_finishes_after_a_replaced_master_is_forgotten(play):
    assert '"v0"' in play(
        f"{MOVE_KEY}; crash A; advance 60s; A1> CLUSTER FORGET A; A1> CLUSTER SETSLOT 7 NODE B;"
        f"settle; B> GET {KEY}",
        A1="replica-of: A",
    )


def test_the_wait_of_a_cancelled_job_does_not_complete_the_next(play):
    play(
        "hold B1 B; A> CLUSTER MIGRATESLOTS SLOTSRANGE 6 6 NODE B; advance 20ms; hold B B1;"
        "A> CLUSTER CANCELSLOTMIGRATIONS; advance 5ms; B> CLUSTER SETSLOT 6 STABLE;"
        "A> CLUSTER MIGRATESLOTS SLOTSRANGE 6 7 NODE B; advance 20ms; release B1 B; advance 20ms;"
        "crash B; settle; release B B1; restart B",
        B1="replica-of: B",
    )


def test_a_master_replaces_the_forgotten_member_that_deposed_it(play):
    assert "(error)" not in play(
        "partition A A1; hold B A; hold C A; A1> CLUSTER FAILOVER TAKEOVER; advance 1s; crash A1;"
        "advance 25s; A> CLUSTER FORGET A1; release B A; release C A; settle; advance 100s;"
        f"A> GET {KEY}",
        A1="replica-of: A",
    )


def test_imported_keys_stay_readable_if_another_source_is_named(play):
    commands = "B> CLUSTER SETSLOT 7 IMPORTING D; crash D"
    play(f"{MOVE_KEY}; {commands}", D="slots: []")


@pytest.mark.parametrize("node", ["A1", "A2"])
def test_a_takeover_after_a_tie_is_not_undone(play, node):
    assert '"v0"' in play(
        "A1> CLUSTER FAILOVER TAKEOVER; A2> CLUSTER FAILOVER TAKEOVER; advance 5s;"
        f"{node}> CLUSTER FAILOVER TAKEOVER; advance 60s; {node}> GET {KEY}",
        A1="replica-of: A",
        A2="replica-of: A",
    )


def test_a_master_replaces_a_successor_that_fails_at_once(play):
    assert '"v0"' in play(
        f"A1> CLUSTER FAILOVER TAKEOVER; advance 5ms; crash A1; advance 60s; A> GET {KEY}",
        A1="replica-of: A",
    )


def test_the_only_owner_is_replaced_by_a_takeover(play):
    assert '"v0"' in play(
        f"{MOVE_KEY}; crash B; A> CLUSTER SETSLOT 7 NODE B; advance 100s;"
        f"B1> CLUSTER FAILOVER TAKEOVER; advance 10s; B1> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
        B="slots: []",
        C="slots: []",
        B1="replica-of: B",
    )


def test_a_deposed_master_that_restarted_can_be_promoted_by_force(play):
    assert '"v0"' in play(
        "A1> CLUSTER FAILOVER TAKEOVER; advance 10ms; crash A1; crash A; restart A; advance 100s;"
        f"A> CLUSTER FAILOVER FORCE; advance 10s; A> GET {KEY}",
        A1="replica-of: A",
    )


def test_clients_wait_for_a_member_that_only_its_master_cannot_reach(play):
    assert "TRYAGAIN" in play(
        f'{OPEN}; advance 1s; partition A A1; A> MIGRATE B "" 0 5000 KEYS {KEY}; advance 200s;'
        f"heal A A1; A> GET {KEY}",
        A1="replica-of: A",
    )


def test_forget_does_not_complete_a_wait_with_earlier_acknowledgements(play):
    assert '"v0"' in play(
        f"{OPEN}; settle; partition B B2; advance 17s; {MIGRATE}; advance 20ms; hold B1 B;"
        "hold C B; B2> CLUSTER FAILOVER TAKEOVER; advance 500ms; crash B2; B> CLUSTER FORGET B2;"
        "advance 20ms; crash B; release B1 B; release C B; advance 100s; restart B; advance 30s;"
        f"A> GET {KEY}",
        B1="replica-of: B",
        B2="replica-of: B",
    )


def test_an_acknowledgement_of_an_earlier_term_is_ignored(play):
    assert '"v0"' in play(
        f"{OPEN}; settle; hold B1 B; partition B B2; {WRITES}; advance 100ms;"
        "B2> CLUSTER FAILOVER TAKEOVER; heal B B2; advance 3s; B> CLUSTER FAILOVER TAKEOVER;"
        f"advance 3s; hold B B1; {MIGRATE}; advance 20ms; release B1 B; advance 500ms;"
        f"B1> CLUSTER FAILOVER TAKEOVER; release B B1; advance 10s; A> GET {KEY}",
        **B_WITH_SLOT_6,
        B1="replica-of: B",
        B2="replica-of: B",
    )


@pytest.mark.parametrize(
    "new_stream",
    [
        "B1> CLUSTER FAILOVER TAKEOVER; advance 2s; B> CLUSTER FAILOVER TAKEOVER",
        "crash B; restart B; advance 3s; B> CLUSTER SETSLOT 7 IMPORTING A",
    ],
)
def test_the_entries_of_an_earlier_stream_are_ignored(play, new_stream):
    assert '"v0"' in play(
        f"{OPEN}; settle; hold B B1; {WRITES}; {new_stream}; advance 3s; {MIGRATE}; advance 10ms;"
        "release B B1; advance 1s; B1> CLUSTER FAILOVER TAKEOVER; advance 10s;"
        f"A> CLUSTER SETSLOT 7 NODE B1; settle; B1> GET {KEY}",
        **B_WITH_SLOT_6,
        B1="replica-of: B",
    )


@pytest.mark.long
def test_an_atomic_migration_that_times_out_is_judged(slotlab):
    args = ["--dialect", "handover", "--atomic", "--crash", "C", "--delays", "1"]
    report = slotlab.json("check", *args)
    assert (report["answer"], report["procedure_stop"]["step"]) == ("NO FAILURE FOUND", "2")


def test_a_reply_from_before_a_restart_acknowledges_no_other_key(play):
    play(
        f'{OPEN}; settle; hold B1 B; A> MIGRATE B "" 0 5000 KEYS {KEY}; advance 20ms; crash A;'
        "restart A; advance 20ms; hold B A; release B1 B; advance 5s; hold A B;"
        'A> MIGRATE B "" 0 5000 KEYS k2{41432}; advance 20ms; release B A; advance 20ms; crash B;'
        "restart B; release A B; advance 60s",
        A="slots: [7, anchor], keys: {7: 2}",
        B1="replica-of: B",
    )


@pytest.mark.parametrize("flush", ["CLUSTER FLUSHSLOT 7", "FLUSHALL"])
@pytest.mark.parametrize(
    "start", [f"{MOVE_KEY}; hold B A", "hold B A; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B"]
)
def test_a_destination_does_not_flush_imported_keys(play, start, flush):
    play(f"{start}; advance 20ms; B> {flush}; release B A")


@pytest.mark.long
@pytest.mark.parametrize("question", ["--crash B --between 4,5", "--order 1,2,3,5,4,6"])
def test_the_failures_of_the_readme_are_gone(slotlab, question):
    report = slotlab.json("check", "--dialect", "handover", *question.split(), "--delays", 1)
    assert report["answer"] == "NO FAILURE FOUND"


def test_a_member_whose_removal_is_undone_is_listed_again(play):
    assert "cluster_known_nodes:5" in play(
        "A> CLUSTER SETSLOT 6 MIGRATING B; settle; crash A2; advance 25s; A1> CLUSTER FORGET A2;"
        "A> CLUSTER SETSLOT 6 NODE B; advance 3s; partition A A1; A> CLUSTER FORGET A2;"
        "A1> CLUSTER FAILOVER TAKEOVER; heal A A1; advance 30s; A1> CLUSTER INFO",
        A1="replica-of: A",
        A2="replica-of: A",
    )


def test_a_reply_from_before_many_timeouts_acknowledges_no_other_key(play):
    migrate = 'A> MIGRATE B "" 0 100 KEYS k2{41432}; '
    play(
        f'{OPEN}; hold B A; A> MIGRATE B "" 0 100 KEYS {KEY}; advance 200ms; pause B;'
        f"advance 200ms; {(migrate + 'advance 200ms; ') * 7} {migrate} advance 5ms; release B A;"
        "advance 5ms; crash B; restart B; advance 60s",
        A="slots: [7, anchor], keys: {7: 2}",
    )


@pytest.mark.parametrize(("then", "reply"), [("B> PING", "TRYAGAIN"), ("advance 10s", "ASK 7")])
def test_no_client_is_sent_to_a_destination_that_lacks_the_record(play, then, reply):
    assert reply in play(
        f"hold A C; hold B C; {OPEN}; {MIGRATE}; advance 20ms; A> CLUSTER SETSLOT 7 NODE B;"
        "advance 20ms; C> CLUSTER SETSLOT 7 IMPORTING B; B> CLUSTER SETSLOT 7 MIGRATING C;"
        f"release A C; release B C; {then}; B> SET x{KEY} 1"
    )


def test_a_former_source_does_not_serve_the_copy_of_a_cancelled_import(play):
    assert "MOVED 7" in play(
        "partition B A1; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 1s; hold A1 A;"
        "B> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE A; advance 20ms;"
        "B> CLUSTER CANCELSLOTMIGRATIONS; A1> CLUSTER FAILOVER TAKEOVER; partition A B;"
        f"release A1 A; advance 3s; heal A B; heal B A1; A1> SET {KEY} a",
        A1="replica-of: A",
    )


def test_write_that_the_last_promoted_replica_lacks_is_a_documented_loss(slotlab):
    report = slotlab.json("check", "tests/data/field/two-replicas-win.yaml")
    assert report["answer"] == "DOCUMENTED LOSS"
