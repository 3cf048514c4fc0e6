"""The schedules that refuted earlier designs of the handover proposal. See docs/handover.md."""

import re

import pytest

KEY = "k1{41432}"  # the initial key of slot 7
KEY_OF_6 = "k{4384}"  # slot 6 is empty
OPEN = "B> CLUSTER SETSLOT 7 IMPORTING A; A> CLUSTER SETSLOT 7 MIGRATING B"
MOVE_KEY = f'{OPEN}; A> MIGRATE B "" 0 5000 KEYS {KEY}; settle'
MASTERS = {
    "A": "slots: [7, 6, anchor], keys: {7: 1}",
    "B": "slots: [anchor]",
    "C": "slots: [anchor]",
}


def forget(node, receivers):
    return "; ".join(f"{each}> CLUSTER FORGET {node}" for each in receivers.split())


@pytest.fixture
def play(slotlab, tmp_path):
    """Runs commands, requires that nothing is lost, and returns the output of the last one."""

    def run(commands, heartbeats="merged", servers="", **nodes):
        cluster = "".join(f"  {name}: {{{node}}}\n" for name, node in (MASTERS | nodes).items())
        path = tmp_path / "scenario.yaml"
        path.write_text(
            f"title: handover\ndialect: handover\ncluster:\n{cluster}check:\n"
            "  eventually-always: [no-key-loss, no-lost-writes, slot-has-owner, views-agree]\n"
            f"network: {{heartbeats: {heartbeats}, max-messages-in-flight: 64}}\n{servers}"
        )
        result = slotlab.run("step", path, "--do", f"{commands}; settle; check")
        assert result.returncode == 0, result.stderr
        *_, last, _, verdicts = result.stdout.split("\n> ")
        assert len(re.findall(r" true$", verdicts, re.M)) == 4, verdicts
        return last

    return run


def test_the_wait_of_a_cancelled_job_does_not_complete_the_next(play):
    play(
        "hold B1 B; A> CLUSTER MIGRATESLOTS SLOTSRANGE 6 6 NODE B; advance 20ms; hold B B1;"
        "A> CLUSTER CANCELSLOTMIGRATIONS; advance 5ms; B> CLUSTER SETSLOT 6 STABLE;"
        "A> CLUSTER MIGRATESLOTS SLOTSRANGE 6 7 NODE B; advance 20ms; release B1 B; advance 20ms;"
        "crash B; settle; release B B1; restart B",
        B1="replica-of: B",
    )


def test_a_shard_with_new_members_is_not_gone(play):
    play(
        f"{MOVE_KEY}; hold N A; N> CLUSTER REPLICATE B; advance 3s; N> CLUSTER FAILOVER TAKEOVER;"
        "advance 2s; B> CLUSTER REPLICATE C; advance 1s; A> CLUSTER SETSLOT 7 STABLE; release N A;"
        "settle; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C",
        N="replica-of: C",
    )


@pytest.mark.parametrize("command", ["A> CLUSTER FORGET B", "C> CLUSTER FORGET A"])
def test_a_running_owner_or_destination_cannot_be_forgotten(play, command):
    assert "Can't forget" in play(f"{MOVE_KEY}; {command}", B="slots: []")


def test_a_reset_node_cannot_take_a_slot(play):
    play("N> CLUSTER RESET SOFT; N> CLUSTER ADDSLOTS 7; N> CLUSTER MEET B", N="replica-of: B")


@pytest.mark.parametrize("step_5", ["A> CLUSTER SETSLOT 6 NODE B", "advance 1ms"])
@pytest.mark.parametrize(
    "departure",
    [
        "B> CLUSTER REPLICATE C",
        "B> CLUSTER REPLICATE C; advance 5ms; crash B",
        "B> CLUSTER REPLICATE D; D> CLUSTER REPLICATE B",
        "B> CLUSTER RESET HARD; B> CLUSTER MEET C",
    ],
)
def test_an_empty_slot_stays_if_the_destination_leaves(play, step_5, departure):
    assert "(nil)" in play(
        f"hold A B; hold C B; hold D B; A> CLUSTER SETSLOT 6 MIGRATING B; {step_5}; {departure};"
        f"release A B; release C B; release D B; settle; advance 60s; A> GET {KEY_OF_6}",
        B="slots: []",
        D="slots: []",
    )


@pytest.mark.parametrize("other_slots", ["slots: [anchor]", "slots: []"])
def test_a_slot_gets_an_owner_if_source_and_destination_both_leave(play, other_slots):
    assert "cluster_state:ok" in play(
        "partition B1 A; partition B1 B; partition B1 C; A> CLUSTER SETSLOT 6 MIGRATING B;"
        "A> CLUSTER SETSLOT 6 NODE B; advance 2s; A> CLUSTER REPLICATE C; crash B;"
        "B1> CLUSTER FAILOVER TAKEOVER; advance 25s; B1> CLUSTER FORGET B; B1> CLUSTER REPLICATE C;"
        "heal B1 A; heal B1 C; advance 60s; C> CLUSTER INFO",
        A="slots: [6]",
        B="slots: []",
        B1="replica-of: B",
        C=other_slots,
    )


@pytest.mark.parametrize("departure", ["RESET HARD", "RESET SOFT", "REPLICATE C"])
def test_a_source_stays_until_the_destination_has_the_record(play, departure):
    assert '"v0"' in play(
        f"{MOVE_KEY}; partition A B; partition A C; A> CLUSTER SETSLOT 7 NODE B;"
        f"A> CLUSTER {departure}; heal A B; heal A C; advance 60s; B> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
    )


def test_the_only_slot_stays_on_a_source_that_tried_to_leave(play):
    assert "(nil)" in play(
        "partition A B; partition B C; A> CLUSTER SETSLOT 6 MIGRATING B; B> CLUSTER REPLICATE C;"
        "A> CLUSTER SETSLOT 6 NODE B; A> CLUSTER RESET HARD; A> CLUSTER MEET C; advance 3s;"
        f"heal A B; heal B C; advance 100s; A> GET {KEY_OF_6}",
        A="slots: [6]",
        B="slots: []",
        C="slots: []",
    )


def test_a_source_with_a_failed_member_serves_a_slot_whose_destination_left(play):
    assert "(nil)" in play(
        "A> CLUSTER SETSLOT 6 MIGRATING B; settle; crash A1; B> CLUSTER REPLICATE C; advance 60s;"
        f"A> GET {KEY_OF_6}",
        A1="replica-of: A",
        B="slots: []",
    )


def test_a_replica_follows_a_master_that_left_before_admitting_it(play):
    assert "connected_slaves:2" in play(
        "D> CLUSTER REPLICATE B; B> CLUSTER REPLICATE C; settle; advance 60s; C> INFO replication",
        B="slots: []",
        D="slots: []",
    )


def test_a_reset_node_does_not_rejoin_the_shard_that_it_created(play):
    assert "(error)" not in play(
        "A1> CLUSTER FAILOVER; settle; A> CLUSTER RESET; A> CLUSTER MYSHARDID; A> CLUSTER MEET B;"
        "settle; advance 60s; A1> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE A; settle;"
        f"A> GET {KEY}",
        A1="replica-of: A",
    )


def test_a_reassigned_slot_moves_to_the_only_copy_of_its_keys(play):
    assert '"v0"' in play(
        f"{MOVE_KEY}; crash A; advance 25s; {forget('A', 'B C D')};"
        "hold B C; C> CLUSTER ADDSLOTS 7; advance 20ms; hold C B; hold D B; release B C;"
        "advance 3s; C> CLUSTER SETSLOT 7 MIGRATING D;"
        "C> CLUSTER SETSLOT 7 NODE D; advance 20ms; release C B; release D B;"
        f"settle; B> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
        D="slots: [anchor]",
    )


def test_a_forgotten_shard_that_returns_keeps_its_keys(play):
    assert '"v0"' in play(
        f"crash A; advance 25s; {forget('A', 'B C')}; C> CLUSTER ADDSLOTS 7; advance 3s;"
        "C> CLUSTER SETSLOT 7 MIGRATING B; C> CLUSTER SETSLOT 7 NODE B; advance 200s; restart A;"
        f"B> CLUSTER MEET A; advance 60s; settle; A> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
    )


def test_a_slot_with_keys_stays_if_the_destination_leaves(play):
    commands = "A> CLUSTER SETSLOT 7 MIGRATING B; B> CLUSTER REPLICATE C; settle"
    assert "(nil)" in play(f"{commands}; A> GET new{KEY}", B="slots: []")


def test_a_master_replaces_the_forgotten_member_that_deposed_it(play):
    assert "(error)" not in play(
        "partition A A1; hold B A; hold C A; A1> CLUSTER FAILOVER TAKEOVER; advance 1s; crash A1;"
        "advance 25s; A> CLUSTER FORGET A1; release B A; release C A; settle; advance 100s;"
        f"A> GET {KEY}",
        A1="replica-of: A",
    )


def test_the_destination_takes_a_slot_long_after_its_source_was_forgotten(play):
    assert "(error)" not in play(
        f"{MOVE_KEY}; crash A; advance 25s; {forget('A', 'B C')}; advance 200s;"
        "B> CLUSTER ADDSLOTS 7; settle; B> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C; settle;"
        f"C> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
    )


def test_imported_keys_stay_readable_if_another_source_is_named(play):
    commands = "B> CLUSTER SETSLOT 7 IMPORTING D; B> CLUSTER FORGET D; crash D"
    play(f"{MOVE_KEY}; {commands}", D="slots: []")


@pytest.mark.parametrize("newcomer", ["epoch: 0, slots: []", "replica-of: C"])
@pytest.mark.parametrize(
    "promotion",
    [
        "crash A; N> CLUSTER FAILOVER TAKEOVER",
        "N> CLUSTER FAILOVER; advance 2s; A> CLUSTER REPLICATE B",
    ],
)
def test_a_replica_replaces_a_master_that_it_knows_second_hand(play, newcomer, promotion):
    assert '"v0"' in play(
        f"partition N A1; N> CLUSTER REPLICATE A; advance 5s; {promotion}; advance 3s; crash N;"
        f"heal N A1; advance 100s; A1> GET {KEY}",
        N=newcomer,
        A1="replica-of: A",
    )


def test_a_replica_keeps_a_key_that_arrives_after_an_unrelated_record(play):
    assert '"v0"' in play(
        f'{OPEN}; settle; hold B B1; A> MIGRATE B "" 0 5000 KEYS {KEY}; advance 20ms; crash A;'
        f"advance 25s; {forget('A', 'B B1 C')}; advance 3s; hold B C; C> CLUSTER ADDSLOTS 7;"
        "advance 20ms; hold C B; hold B1 B; release B C;"
        "advance 3s; release B B1; advance 100ms; crash B; release C B; release B1 B;"
        f"B1> CLUSTER FAILOVER TAKEOVER; advance 5s; restart B; advance 200s; B1> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
        B1="replica-of: B",
    )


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


@pytest.mark.parametrize(
    ("mode", "then", "waits"),
    [
        ("SOFT", "settle", False),
        ("HARD", "settle", True),
        ("HARD", "A> CLUSTER FORGET " + "1" * 40, False),
    ],
)
def test_a_shard_waits_for_a_former_id_until_it_is_forgotten(play, mode, then, waits):
    reply = play(
        f"A1> CLUSTER RESET {mode}; A1> CLUSTER MEET A; advance 100s; {then}; {OPEN}",
        A1=f"replica-of: A, id: '{'1' * 40}'",
    )
    assert ("(error)" in reply) == waits


def test_a_forgotten_running_owner_and_its_heir_both_keep_their_writes(play):
    assert "(integer) 3" in play(
        "A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 2s; partition B C; partition B A;"
        f"B> SET y{KEY} 2; advance 25s; {forget('B', 'A C')}; C> CLUSTER ADDSLOTS 7; advance 9s;"
        f"C> SET x{KEY} 1; heal B C; heal B A; advance 200s; C> CLUSTER MEET B; advance 200s;"
        f'C> MIGRATE B "" 0 5000 KEYS x{KEY}; settle; C> CLUSTER SETSLOT 7 NODE B; settle;'
        "B> DBSIZE",
        B="slots: []",
    )


@pytest.mark.parametrize("failed", ["B", "C"])
def test_a_source_without_slots_breaks_the_tie_in_an_election(play, failed):
    assert "role:master" in play(
        f"{MOVE_KEY}; crash {failed}; A> CLUSTER SETSLOT 7 NODE B; advance 100s;"
        "R> INFO replication",
        A="slots: [7], keys: {7: 1}",
        R=f"replica-of: {failed}",
    )


@pytest.mark.parametrize(
    ("minority", "majority", "c_slots"), [("CDR", "ABE", "[anchor]"), ("CDER", "AB", "[]")]
)
def test_masters_without_slots_do_not_outvote_the_owners(play, minority, majority, c_slots):
    links = [f"{one} {other}" for one in minority for other in majority]
    cut, heal = ("; ".join(f"{step} {link}" for link in links) for step in ("partition", "heal"))
    assert "role:slave" in play(
        f"{cut}; advance 60s; {heal}; R> INFO replication",
        C=f"slots: {c_slots}",
        D="slots: []",
        E="slots: []",
        R="replica-of: A",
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


@pytest.mark.parametrize("heartbeats", ["merged", "ping-pong"])
def test_a_master_is_replaced_after_a_hard_reset(play, heartbeats):
    links = [f"{one} {other}" for one in ("A", "A1") for other in ("A2", "B", "C")]
    cut, heal = ("; ".join(f"{step} {link}" for link in links) for step in ("partition", "heal"))
    assert '"v0"' in play(
        f"{cut}; A1> CLUSTER FAILOVER TAKEOVER; advance 1ms; A> CLUSTER RESET HARD; crash A1;"
        f"{heal}; advance 100s; A> CLUSTER MEET B; A2> GET {KEY}",
        heartbeats,
        A1="replica-of: A",
        A2="replica-of: A",
    )


@pytest.mark.parametrize(
    ("then", "command", "reply"),
    [
        ("advance 1ms", f"GET {KEY}", "ASK"),
        ("A> CLUSTER FORGET " + "1" * 40, "CLUSTER SETSLOT 7 NODE B", "OK"),
    ],
)
def test_a_former_id_counts_as_failed(play, then, command, reply):
    assert reply in play(
        f"{MOVE_KEY}; A1> CLUSTER RESET HARD; advance 10s; {then}; A1> CLUSTER MEET A; advance 10s;"
        f"A> {command}",
        A1=f"replica-of: A, id: '{'1' * 40}'",
    )


@pytest.mark.parametrize("node", ["slots: []", "replica-of: D"])
def test_forget_does_not_cover_a_slot_that_the_node_receives_later(play, node):
    assert "(error)" in play(
        "hold C A; hold C D; B> CLUSTER RESET SOFT; C> CLUSTER FORGET B; B> CLUSTER MEET A;"
        "advance 5s; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 2s; release C A;"
        "release C D; C> CLUSTER ADDSLOTS 7",
        B=node,
        D="slots: [anchor]",
    )


def test_a_master_that_missed_an_admission_does_not_revoke_it(play):
    assert '"v0"' in play(
        "hold A1 A; N> CLUSTER REPLICATE A; advance 3s; hold A A1; release A1 A; advance 1s;"
        f"crash A; A1> CLUSTER FAILOVER TAKEOVER; advance 5s; crash A1; advance 60s; N> GET {KEY}",
        A1="replica-of: A",
        N="slots: []",
    )


def test_a_deposed_master_that_restarted_can_be_promoted_by_force(play):
    assert '"v0"' in play(
        "A1> CLUSTER FAILOVER TAKEOVER; advance 10ms; crash A1; crash A; restart A; advance 100s;"
        f"A> CLUSTER FAILOVER FORCE; advance 10s; A> GET {KEY}",
        A1="replica-of: A",
    )


def test_a_later_member_of_the_source_waits_for_the_destination_too(play):
    assert "(error)" in play(
        "hold B A; hold B N; A> CLUSTER SETSLOT 6 MIGRATING B; A> CLUSTER SETSLOT 6 NODE B;"
        "N> CLUSTER REPLICATE A; advance 4s; N> CLUSTER FAILOVER TAKEOVER; advance 2s;"
        "A> CLUSTER REPLICATE C; advance 2s; partition B N; release B A; release B N; heal B N;"
        "N> CLUSTER REPLICATE C",
        A="slots: [6]",
        N="slots: []",
    )


def test_clients_wait_for_a_member_that_only_its_master_cannot_reach(play):
    assert "TRYAGAIN" in play(
        f'{OPEN}; advance 1s; partition A A1; A> MIGRATE B "" 0 5000 KEYS {KEY}; advance 200s;'
        f"heal A A1; A> GET {KEY}",
        A1="replica-of: A",
    )


def test_an_export_ends_if_a_destination_that_was_reset_restarts(play):
    assert "(error)" not in play(
        "B> CLUSTER RESET; hold A B; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; crash B;"
        f"restart B; release A B; advance 200s; {OPEN}",
        B="slots: []",
    )


MIGRATE = f'A> MIGRATE B "" 0 5000 KEYS {KEY}'
WRITES = "; ".join(f"B> SET {KEY_OF_6} {value}" for value in range(4))
B_WITH_SLOT_6 = {"A": "slots: [7, anchor], keys: {7: 1}", "B": "slots: [6, anchor]"}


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


@pytest.mark.parametrize("departure", ["REPLICATE B", "RESET HARD; A> CLUSTER MEET B"])
def test_addslots_does_not_act_on_a_stale_view(play, departure):
    assert "(error)" in play(
        f"partition A C; advance 17s; hold B C; hold D C; {OPEN}; {MIGRATE}; advance 20ms;"
        f"A> CLUSTER SETSLOT 7 NODE B; advance 1s; A> CLUSTER {departure}; advance 3s; crash A;"
        f"C> CLUSTER FORGET {'1' * 40}; C> CLUSTER ADDSLOTS 7; advance 3s; release B C;"
        f"release D C; C> SET x{KEY} 1",
        A=f"slots: [7], keys: {{7: 1}}, id: '{'1' * 40}'",
        D="slots: [anchor]",
    )


def test_stable_does_not_act_on_a_stale_view(play):
    assert "(error)" in play(
        f"partition A1 B; advance 17s; {MOVE_KEY}; hold C A1; hold D A1; hold A1 A;"
        "A> CLUSTER SETSLOT 7 NODE B; advance 20ms; hold A A1; release A1 A; advance 3s;"
        "B> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C; advance 2s; B> CLUSTER REPLICATE C;"
        "advance 1s; crash B; A1> CLUSTER FAILOVER TAKEOVER; A1> CLUSTER FORGET B;"
        "A1> CLUSTER SETSLOT 7 STABLE; release A A1; release C A1; release D A1;"
        f"A1> SET x{KEY} 1",
        A1="replica-of: A",
        B="slots: []",
        D="slots: [anchor]",
    )


@pytest.mark.parametrize(
    ("other", "then"), [("slots: []", "N> CLUSTER REPLICATE A"), ("replica-of: C", "crash N")]
)
def test_the_last_copy_does_not_migrate_to_an_orphaned_master(play, other, then):
    join = "advance 1ms" if "REPLICATE" in then else "N> CLUSTER REPLICATE A; advance 3s"
    assert '"v0"' in play(
        f"crash C1; advance 30s; {join}; crash A; {then}; advance 200s; A1> GET {KEY}",
        A1="replica-of: A",
        C1="replica-of: C",
        N=other,
    )


@pytest.mark.parametrize("heartbeats", ["merged", "ping-pong"])
@pytest.mark.parametrize("removal", ["RESET SOFT", "RESET HARD"])
def test_a_source_keeps_a_slot_that_a_member_of_the_destination_has_not_promised(
    play, removal, heartbeats
):
    assert "(nil)" in play(
        "partition B1 A; partition B1 B; partition B1 C; A> CLUSTER SETSLOT 6 MIGRATING B;"
        f"A> CLUSTER SETSLOT 6 NODE B; advance 3s; A> CLUSTER {removal}; crash B;"
        "B1> CLUSTER FAILOVER TAKEOVER; advance 25s; B1> CLUSTER FORGET B; B1> CLUSTER REPLICATE C;"
        f"heal B1 C; heal B1 A; advance 200s; A> GET {KEY_OF_6}",
        heartbeats,
        A="slots: [6]",
        B="slots: []",
        B1="replica-of: B",
    )


@pytest.mark.parametrize("failover", ["advance 1ms", "B1> CLUSTER FAILOVER TAKEOVER"])
def test_a_destination_cannot_withdraw_its_promise(play, failover):
    master = "B1" if "B1" in failover else "B"
    assert "handing the slot over" in play(
        "A> CLUSTER SETSLOT 6 MIGRATING B; hold B A; A> CLUSTER SETSLOT 6 NODE B; advance 20ms;"
        f"{failover}; release B A; {master}> CLUSTER SETSLOT 6 STABLE",
        B="slots: []",
        B1="replica-of: B",
    )


def test_an_atomic_migration_that_times_out_is_judged(slotlab):
    args = ["--dialect", "handover", "--atomic", "--crash", "C", "--delays", "1"]
    text = slotlab.output("check", *args)
    assert text.startswith("NO FAILURE FOUND") and "can stop at step 2" in " ".join(text.split())


@pytest.mark.parametrize("heartbeats", ["merged", "ping-pong"])
def test_a_shard_whose_only_known_member_has_left_keeps_a_returned_slot(play, heartbeats):
    cut = "".join(f"partition {a} {b}; " for a in "AN" for b in "BCD")
    rejoin = "".join(f"heal A {each}; A> CLUSTER MEET {each}; " for each in "BCD")
    assert '"v0"' in play(
        f"A> CLUSTER SETSLOT 7 MIGRATING D; D> CLUSTER REPLICATE C; settle; advance 5s; {cut}"
        "N> CLUSTER MEET A; advance 3s; N> CLUSTER REPLICATE A; advance 3s;"
        "N> CLUSTER FAILOVER TAKEOVER; advance 100ms; partition A N; A> CLUSTER RESET SOFT;"
        f"{rejoin} advance 6s; C> SET {KEY} other NX; heal N A; heal N B; heal N C; heal N D;"
        f"advance 100s; N> GET {KEY}",
        heartbeats,
        A="slots: [7], keys: {7: 1}",
        C="slots: [6, anchor]",
        D="slots: []",
        N="joined: false",
    )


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


def test_two_reset_nodes_do_not_take_a_returned_slot(play):
    assert "(error)" in play(
        "A> CLUSTER SETSLOT 7 MIGRATING D; D> CLUSTER REPLICATE A; settle; partition A B;"
        "partition B C; partition B D; A> CLUSTER SETSLOT 6 MIGRATING B; advance 10ms;"
        "A> CLUSTER SETSLOT 6 NODE B; advance 10ms; B> CLUSTER RESET; D> CLUSTER RESET;"
        "partition A D; partition C D; heal B D; D> CLUSTER MEET B; advance 10s;"
        f"B> SET {KEY} other NX; heal A B; heal A D; heal B C; heal C D; B> CLUSTER MEET A;"
        f"advance 100s; B> GET {KEY}",
        A="slots: [6, 7], keys: {7: 1}",
        B="slots: []",
        C="slots: []",
        D="slots: []",
    )


def test_a_forgotten_destination_that_rejoins_gets_no_key_of_the_old_migration(play):
    assert '"v0"' in play(
        "A> CLUSTER SETSLOT 7 MIGRATING B; settle; partition B A; partition B A1; partition B C;"
        f"partition B D; B> CLUSTER RESET SOFT; advance 25s; {forget('B', 'A A1 C D')}; advance 3s;"
        "hold C A; A> CLUSTER SETSLOT 7 STABLE; advance 20ms; hold A A1; hold A C; hold A D;"
        "release C A; advance 3s; crash A;"
        "partition A A1; partition A C; partition A D; release A A1; release A C; release A D;"
        "advance 100s; heal B A1; heal B C; heal B D; B> CLUSTER MEET A1; advance 10s;"
        f'B> CLUSTER SETSLOT 7 IMPORTING A1; A1> MIGRATE B "" 0 5000 KEYS {KEY}; advance 1s;'
        "hold A1 B; hold A1 C; hold A1 D; heal A A1; restart A; advance 3s; release A1 B;"
        f"release A1 C; release A1 D; heal A B; heal A C; heal A D; A1> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
        A1="replica-of: A",
        B="slots: []",
        D="slots: [anchor]",
    )


@pytest.mark.parametrize("command", ["ADDSLOTS 6", "SETSLOT 6 STABLE"])
def test_a_forgotten_destination_that_rejoins_is_no_second_owner(play, command):
    assert "(error)" in play(
        "partition B A; partition B C; partition B D; B> CLUSTER RESET SOFT;"
        "A> CLUSTER SETSLOT 6 MIGRATING B; A> CLUSTER SETSLOT 6 NODE B; advance 25s;"
        f"{forget('B', 'A C D')}; advance 3s; hold C A; A> CLUSTER {command}; advance 20ms;"
        "hold A C; hold A D; release C A; advance 3s;"
        "heal B C; heal B D; B> CLUSTER MEET C; B> CLUSTER MEET D; advance 7s;"
        f"A> SET {KEY_OF_6} a; release A C; release A D; heal A B; B> SET {KEY_OF_6} b",
        A="slots: [6]",
        B="slots: []",
        D="slots: [anchor]",
    )


@pytest.mark.parametrize("question", ["--crash B --between 4,5", "--order 1,2,3,5,4,6"])
def test_the_failures_of_the_readme_are_gone(slotlab, question):
    text = slotlab.output("check", "--dialect", "handover", *question.split(), "--delays", 1)
    assert text.startswith("NO FAILURE FOUND")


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


def test_the_restart_of_a_reset_destination_ends_migrate(play):
    assert '"v0"' in play(
        "A> CLUSTER SETSLOT 7 MIGRATING B; B> CLUSTER RESET; hold A B;"
        f'A> MIGRATE B "" 0 5000 KEYS {KEY}; crash B; restart B; release A B; B> CLUSTER MEET A;'
        f"advance 300s; A> GET {KEY}",
        B="slots: []",
    )


def test_a_manual_failover_times_out_after_its_replica_is_reset(play):
    assert "OK" in play(
        "A1> CLUSTER FAILOVER; A1> CLUSTER RESET HARD; A1> CLUSTER MEET B; advance 60s;"
        f"A> SET x{KEY} 1",
        A1="replica-of: A",
    )


@pytest.mark.parametrize(
    "departure",
    ["CLUSTER RESET HARD", "MULTI; B> CLUSTER REPLICATE A; B> CLUSTER RESET SOFT; B> EXEC"],
)
@pytest.mark.parametrize("slot", [6, 7])
def test_a_destination_does_not_leave_during_an_atomic_import(play, departure, slot):
    assert "can't leave its shard" in play(
        f"hold B A; A> CLUSTER MIGRATESLOTS SLOTSRANGE {slot} {slot} NODE B; advance 5ms;"
        f"release B A; B> {departure}",
        B="slots: []",
    )


def test_a_heartbeat_from_before_addslots_does_not_confirm_it(play):
    assert "(error)" in play(
        "partition A B; hold B C; A> CLUSTER RESET SOFT; B> CLUSTER FORGET A; A> CLUSTER MEET C;"
        "advance 3s; C> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE A; advance 3s; release B C;"
        "advance 1s; partition A C; hold B C; advance 70s; heal A B; advance 10s;"
        "A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 1s; A> CLUSTER REPLICATE B;"
        "advance 1s; crash A; C> CLUSTER FORGET A; C> CLUSTER ADDSLOTS 7; deliver B C; advance 6s;"
        f"release B C; C> SET {KEY} other NX",
        "ping-pong",
        A="slots: []",
        B="slots: []",
        C="slots: [7], keys: {7: 1}",
    )


@pytest.mark.parametrize(("then", "reply"), [("B> PING", "TRYAGAIN"), ("advance 10s", "ASK 7")])
def test_no_client_is_sent_to_a_destination_that_lacks_the_record(play, then, reply):
    assert reply in play(
        f"hold A C; hold B C; {OPEN}; {MIGRATE}; advance 20ms; A> CLUSTER SETSLOT 7 NODE B;"
        "advance 20ms; C> CLUSTER SETSLOT 7 IMPORTING B; B> CLUSTER SETSLOT 7 MIGRATING C;"
        f"release A C; release B C; {then}; B> SET x{KEY} 1"
    )


def test_forget_of_a_reset_node_does_not_cover_its_new_shard(play):
    assert "forget all of its nodes first" in play(
        "B> CLUSTER RESET SOFT; advance 3s; partition C A; partition C B; C> CLUSTER FORGET B;"
        "B> CLUSTER MEET A; advance 9s; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 1s;"
        "heal C A; advance 5s; heal C B; C> CLUSTER ADDSLOTS 7",
        B="slots: []",
    )


def test_no_migration_starts_to_a_node_that_has_not_rejoined(play):
    commands = "B> CLUSTER RESET SOFT; advance 3s; A> CLUSTER SETSLOT 7 MIGRATING B"
    assert "shard is not known yet" in play(commands, "ping-pong", B="slots: []")


def test_two_nodes_that_rejoin_do_not_forget_each_other(play):
    assert '"v0"' in play(
        "B> CLUSTER RESET SOFT; C> CLUSTER RESET SOFT; A> CLUSTER FORGET B; A> CLUSTER FORGET C;"
        f"B> CLUSTER MEET A; advance 4s; {OPEN}; hold B A; C> CLUSTER MEET A; advance 4s;"
        f"A> CLUSTER SETSLOT 6 MIGRATING C; release B A; advance 5s; {MIGRATE}; advance 1s;"
        "A> CLUSTER SETSLOT 7 NODE B; A> CLUSTER SETSLOT 6 NODE C; advance 3s;"
        f"A> CLUSTER RESET SOFT; advance 3s; crash A; advance 100s; B> GET {KEY}",
        A="slots: [6, 7], keys: {7: 1}",
        B="slots: []",
        C="slots: []",
    )


LOSE_D = f"crash D; advance 25s; {forget('D', 'A B C')};"
D_WITH_SLOT_6 = {"A": "slots: [7, anchor], keys: {7: 1}", "D": "slots: [6]"}


def test_a_shard_stays_while_its_addslots_may_have_succeeded(play):
    assert "(nil)" in play(
        f"{LOSE_D} B1> CLUSTER FORGET D; hold C B; B> CLUSTER ADDSLOTS 6; advance 20ms;"
        "partition B1 A; partition B1 B; partition B1 C; release C B; advance 1s; crash B;"
        "B1> CLUSTER FAILOVER TAKEOVER; advance 25s; B1> CLUSTER FORGET B; B1> CLUSTER REPLICATE A;"
        f"heal B1 A; heal B1 C; advance 30s; B1> GET {KEY_OF_6}",
        **D_WITH_SLOT_6,
        B="slots: []",
        B1="replica-of: B",
    )


def test_two_concurrent_addslots_both_fail(play):
    assert "(nil)" in play(
        f"{LOSE_D} hold A B; hold A C; A> CLUSTER ADDSLOTS 6; C> CLUSTER ADDSLOTS 6; release A B;"
        "release A C; advance 20s;"
        f"B> CLUSTER ADDSLOTS 6; advance 9s; B> GET {KEY_OF_6}",
        **D_WITH_SLOT_6,
    )


def test_a_reset_node_must_meet_the_others_before_addslots(play):
    assert "(nil)" in play(
        f"{LOSE_D} B> CLUSTER RESET SOFT; B> CLUSTER FORGET D; B> CLUSTER ADDSLOTS 6;"
        f"B> CLUSTER MEET A; advance 9s; C> CLUSTER ADDSLOTS 6; advance 9s; C> GET {KEY_OF_6}",
        **D_WITH_SLOT_6,
        B="slots: []",
    )


def test_stable_and_a_departure_close_a_migration_by_the_same_record(play):
    reply = play(
        "A> CLUSTER SETSLOT 7 MIGRATING B; advance 1s; partition B A; partition B A1;"
        "partition B A2; partition B C; partition B D; B> CLUSTER RESET SOFT; advance 25s;"
        "A> CLUSTER FORGET B; A1> CLUSTER FORGET B; A2> CLUSTER FORGET B; C> CLUSTER FORGET B;"
        "D> CLUSTER FORGET B; advance 3s; hold C A; A> CLUSTER SETSLOT 7 STABLE; advance 2s;"
        "partition A A1; partition A A2; partition A D; partition C A1; partition C A2;"
        "partition C D; release C A; advance 2s; crash A; A1> CLUSTER FAILOVER TAKEOVER;"
        "advance 70s; A1> CLUSTER FORGET A; A2> CLUSTER FORGET A; D> CLUSTER FORGET A;"
        "advance 1s; hold A2 A1; heal B D; B> CLUSTER MEET D; advance 5s; hold A1 A2;"
        "partition A2 D; release A2 A1; advance 2s; crash A1; partition A1 A2;"
        "A2> CLUSTER FAILOVER TAKEOVER; heal C A2; advance 25s; A2> CLUSTER FORGET A1;"
        "advance 7s; C> CLUSTER SETSLOT 7 IMPORTING A2; A2> CLUSTER SETSLOT 7 MIGRATING C;"
        'A2> MIGRATE C "" 0 5000 REPLACE KEYS k1{41432}; advance 1s; hold C A2; heal A2 D;'
        "advance 3s; release C A2; heal C D; heal B A2; heal B C; A2> GET k1{41432}",
        servers="servers: {require-full-coverage: false}",
        A="slots: [7, 6], keys: {7: 1}",
        A1="replica-of: A",
        A2="replica-of: A",
        B="slots: []",
        D="slots: [anchor]",
    )
    assert "ASK 7" in reply or '"v0"' in reply


def test_the_offer_of_a_successor_is_answered_at_once(play):
    assert "(nil)" in play(
        "hold A A1; A> CLUSTER SETSLOT 6 MIGRATING B; A> CLUSTER SETSLOT 6 NODE B; advance 20ms;"
        "A1> CLUSTER FAILOVER TAKEOVER; release A A1; advance 60s;"
        "A1> CLUSTER SETSLOT 6 MIGRATING B; advance 100ms; A1> CLUSTER SETSLOT 6 NODE B;"
        f"advance 50ms; B> GET {KEY_OF_6}",
        "ping-pong",
        A1="replica-of: A",
    )


def test_a_former_source_does_not_offer_the_owner_its_own_slot(play):
    assert "(nil)" in play(
        "partition B A1; A> CLUSTER SETSLOT 6 MIGRATING B; A> CLUSTER SETSLOT 6 NODE B; advance 1s;"
        "hold A1 A; B> CLUSTER MIGRATESLOTS SLOTSRANGE 6 6 NODE A; advance 20ms; hold A B;"
        "B> CLUSTER CANCELSLOTMIGRATIONS; B> CLUSTER SETSLOT 6 MIGRATING D; hold B A1; heal B A1;"
        "A1> CLUSTER FAILOVER TAKEOVER; release A1 A; release A B; advance 3s; release B A1;"
        "advance 3s; D> CLUSTER REPLICATE C; B> CLUSTER SETSLOT 6 NODE D; advance 100s;"
        f"B> GET {KEY_OF_6}",
        A1="replica-of: A",
        D="slots: []",
    )


def test_a_former_source_does_not_serve_the_copy_of_a_cancelled_import(play):
    assert "MOVED 7" in play(
        "partition B A1; A> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE B; advance 1s; hold A1 A;"
        "B> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE A; advance 20ms;"
        "B> CLUSTER CANCELSLOTMIGRATIONS; A1> CLUSTER FAILOVER TAKEOVER; partition A B;"
        f"release A1 A; advance 3s; heal A B; heal B A1; A1> SET {KEY} a",
        A1="replica-of: A",
    )
