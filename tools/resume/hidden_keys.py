"""Reads the keys that Redis, from 8.4 on, shows only while it imports their slot."""


def query_hidden_slots(cluster, snapshot, master, slots, subcommand, *arguments):
    """Returns the reply to a subcommand of CLUSTER for each slot.

    The transaction leaves no trace, even if this program is killed, except that it closes the
    slots. REQUIRES: --apply, and another running master.
    """
    assert cluster.options.apply
    peer = next(other for other in snapshot.list_masters() if other != master)
    commands = [command for slot in slots for command in [
        ("CLUSTER", "SETSLOT", slot, "IMPORTING", peer),
        ("CLUSTER", subcommand, slot, *arguments),
        ("CLUSTER", "SETSLOT", slot, "STABLE")]]
    return cluster.call_atomically(master, commands)[1::3]
