"""The schedules that refuted earlier designs of the handover proposal. See docs/handover.md."""

import re

import pytest

KEY = "k1{41432}"  # the initial key of slot 7
OPEN = "B> CLUSTER SETSLOT 7 IMPORTING A; A> CLUSTER SETSLOT 7 MIGRATING B"
MOVE_KEY = f'{OPEN}; A> MIGRATE B "" 0 5000 KEYS {KEY}; settle'
MASTERS = {
    "A": "slots: [7, 6, anchor], keys: {7: 1}",
    "B": "slots: [anchor]",
    "C": "slots: [anchor]",
}


@pytest.fixture
def play(slotlab, tmp_path):
    """Runs commands, requires that nothing is lost, and returns the output of the last one."""

    def run(commands, **nodes):
        cluster = "".join(f"  {name}: {{{node}}}\n" for name, node in (MASTERS | nodes).items())
        path = tmp_path / "scenario.yaml"
        path.write_text(
            f"title: handover\ndialect: handover\ncluster:\n{cluster}check:\n"
            "  eventually-always: [no-key-loss, no-lost-writes, slot-has-owner, views-agree]\n"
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


@pytest.mark.parametrize("forget", ["A> CLUSTER FORGET B", "C> CLUSTER FORGET A"])
def test_a_running_owner_or_destination_cannot_be_forgotten(play, forget):
    assert "Can't forget" in play(f"{MOVE_KEY}; {forget}", B="slots: []")


def test_a_reset_node_cannot_take_a_slot(play):
    play("N> CLUSTER RESET SOFT; N> CLUSTER ADDSLOTS 7; N> CLUSTER MEET B", N="replica-of: B")


@pytest.mark.parametrize("ending", ["A> CLUSTER SETSLOT 6 NODE B", "settle"])
def test_an_empty_slot_follows_a_destination_that_leaves(play, ending):
    commands = f"A> CLUSTER SETSLOT 6 MIGRATING B; B> CLUSTER REPLICATE C; {ending}; settle"
    assert "I'm already the owner" in play(
        f"{commands}; C> CLUSTER SETSLOT 6 IMPORTING A", B="slots: []"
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
        f"{MOVE_KEY}; crash A; advance 25s; B> CLUSTER FORGET A; advance 200s; B> CLUSTER FORGET A;"
        "B> CLUSTER ADDSLOTS 7; settle; B> CLUSTER MIGRATESLOTS SLOTSRANGE 7 7 NODE C; settle;"
        f"C> GET {KEY}",
        A="slots: [7], keys: {7: 1}",
    )


def test_imported_keys_stay_readable_if_another_source_is_named(play):
    commands = "B> CLUSTER SETSLOT 7 IMPORTING D; B> CLUSTER FORGET D; crash D"
    play(f"{MOVE_KEY}; {commands}", D="slots: []")
