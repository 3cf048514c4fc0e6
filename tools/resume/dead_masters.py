"""Says what the replies show about a shard whose master is down, and what is safe to do.

Replicas copy their master, so a new master that lacks keys makes the other nodes of its shard
delete them too, from memory and from their files. All advice therefore begins with copies, and a
promotion is recommended only if nothing suggests that a node or a file has more.
"""

from dataclasses import dataclass

from redis.crc import key_slot

from .inspection import read_infos
from .text import GUIDE
from .transfer import read_shards
from .views import CHECK_LINKS, Absence, Snapshot, count_keys, get_product, was_promoted

CLOCK_TOLERANCE = 1  # s. A replica reports whole seconds since it lost its link.
SAMPLED_KEYS = 20


@dataclass
class Evidence:
    """The replies that only this advice needs, in addition to a Snapshot."""

    offsets: dict  # ID -> the greatest that the node has announced; Redis 6.2 shows none
    strict: set  # the replicas that refuse SAVE without a link to their master
    sampled_slots: dict  # replica -> the slots of some of its keys, unless it hides them


def get_offset(info):
    return int(info["master_repl_offset"])


def has_synchronized(info):
    """Returns whether a replica has had a link to its master since its start.

    A link to a former master counts too, except on newer versions of Redis. Those count the
    attempts since the link was lost, and the attempts since the replica got this master.
    """
    if info.get("master_link_status") == "up":
        return True
    attempts = info.get("master_total_sync_attempts")
    return (info.get("master_link_down_since_seconds", "-1") != "-1"
            and (attempts is None or attempts != info["master_current_sync_attempts"]))


def continues_history(snapshot, master, replica):
    """Returns whether the keys of a replica come from a running master, or from its predecessor."""
    histories = {snapshot.infos[master].get(name) for name in ("master_replid", "master_replid2")}
    return snapshot.infos[replica].get("master_replid") in histories - {None}


def sample_slots(cluster, snapshot, node):
    keys = [key for database in count_keys(snapshot.infos[node]) for key in cluster.call_all(
        node, [("RANDOMKEY",)] * SAMPLED_KEYS, database, may_fail=True)]
    return {key_slot(key) for key in keys if isinstance(key, bytes)}


def read_evidence(cluster, snapshot):
    offsets = {}
    for viewer in snapshot.views:
        for node in (node for shard in read_shards(cluster, viewer) or [] for node in shard):
            name = node["id"].decode()
            offsets[name] = max(offsets.get(name, 0), node["replication-offset"])
    replicas = [node for node in snapshot.views if not snapshot.own(node).is_master]
    strict = {node for node in replicas
              if cluster.read_setting(node, "replica-serve-stale-data") == b"no"}
    return Evidence(offsets, strict,
                    {node: sample_slots(cluster, snapshot, node) for node in replicas})


def find_seconds_since_reply(snapshot, master):
    """Returns how long ago the master last replied to any node, each time on that node's clock."""
    return min((int(snapshot.infos[viewer]["server_time_usec"]) / 1e6
                - view.nodes[master].pong_received / 1e3
                for viewer, view in snapshot.views.items()
                if master in view.nodes and "server_time_usec" in snapshot.infos[viewer]),
               default=0)


def list_members(snapshot, master):
    """Returns the nodes of a failed master's shard, beginning with that master."""
    roots = {master, *map(snapshot.find_root, snapshot.find_shard(master))}
    members = {node for root in roots for node in [root, *snapshot.list_replicas(root)]}
    return sorted(members, key=lambda node: (node != master, snapshot.name(node)))


def belongs_to_shard(snapshot, slot, members):
    """Returns whether some view shows that a shard owns a slot, or is to get it."""
    named = {view.owners[slot] for view in snapshot.views.values()}
    return bool((named | snapshot.list_marked_destinations(slot)).intersection(members))


def find_doubt(snapshot, evidence, master, replica):
    """Returns why the replica may lack writes that exist elsewhere, as a clause, or None."""
    info, name = snapshot.infos[replica], snapshot.name(replica)
    offsets, members = evidence.offsets, list_members(snapshot, master)
    if not has_synchronized(info):
        return f"{name} has not synchronized with that master since its start"
    if master not in offsets:
        return "no node shows the offset that the master had reached"
    if snapshot.find_root(replica) != master:
        return f"{name} follows an earlier master of the shard"
    for other in snapshot.list_masters():
        if continues_history(snapshot, other, replica):
            return f"{name} has the keys of {snapshot.name(other)}, which it has replicated before"
    slots = evidence.sampled_slots[replica]
    if slots and not any(belongs_to_shard(snapshot, slot, members) for slot in slots):
        return f"the keys of {name} seem to be those of another shard"
    greatest = max(get_offset(snapshot.infos[node]) if node in snapshot.infos
                   else offsets.get(node, 0) for node in members)
    if get_offset(info) < greatest:
        return f"{name} is behind: the shard had reached offset {greatest:,}"
    if (int(info.get("master_link_down_since_seconds", 0))
            > find_seconds_since_reply(snapshot, master) + CLOCK_TOLERANCE):
        return f"{name} had lost its link while the master was still running"
    if snapshot.absent[master] is Absence.SILENT and not snapshot.is_down(master):
        return "the master may still be serving clients on the other side of a partition"
    # A master announces its offset only about once a second, so the last writes are never known.
    # An append-only file has them, and the nodes of a shard usually have the same settings.
    if info.get("aof_enabled") != "0":
        return f"the master's append-only file may have writes that have not reached {name}"
    return None


def find_successor(snapshot, master, replicas):
    """Returns the running master that has replaced a failed one, or None."""
    if snapshot.shards or snapshot.find_master(master):
        return snapshot.find_master(master)
    return next((node for node in snapshot.list_masters() for replica in replicas
                 if was_promoted(snapshot.infos[node])
                 and continues_history(snapshot, node, replica)), None)


def list_unreplaced_masters(snapshot):
    """Returns the failed masters whose shard is not known to have a running one."""
    failed = [node for node in snapshot.list_failed_masters() if not snapshot.find_master(node)]
    if snapshot.shards:
        return failed
    # Without shard IDs, only the number of promoted masters can show that one is missing.
    promoted = sum(was_promoted(snapshot.infos[node]) for node in snapshot.list_masters())
    return failed if len(failed) > promoted else []


def format_table(snapshot, replicas):
    rows = [("node", "keys", "offset", "synchronized since its start")]
    for node in replicas:
        info = snapshot.infos[node]
        synchronized = "yes" if has_synchronized(info) else "no"
        rows.append((snapshot.name(node), f"{sum(count_keys(info).values()):,}",
                     f"{get_offset(info):,}",
                     "(master)" if snapshot.own(node).is_master else synchronized))
    widths = [max(map(len, column)) for column in zip(*rows)]
    return [f"{node:{widths[0]}}  {keys:>{widths[1]}}  {offset:>{widths[2]}}  {synchronized}"
            for node, keys, offset, synchronized in rows]


def advise_copies(snapshot, master, replicas, strict):
    """Returns the first step of all advice. The `strict` replicas refuse SAVE without a link."""
    nodes = ", ".join(map(snapshot.address, list_members(snapshot, master)))
    text = (f"1. Copy the data directory of each node of this shard ({nodes}), and let nothing "
            "start or restart one of them meanwhile.")
    if not replicas:
        return [text]
    commands, setting = [], "CONFIG SET replica-serve-stale-data"
    for node in replicas:
        lines = [f"{setting} yes", "SAVE", f"{setting} no"] if node in strict else ["SAVE"]
        commands += [snapshot.format_command(node, line) for line in lines]
    return [text + " The running nodes may have keys only in memory, so then let them save, and "
            "make a second copy of their directories:", commands]


def advise_following(snapshot, replicas, master):
    return [snapshot.format_command(node, "CLUSTER REPLICATE", master) for node in replicas]


def was_handed_over(snapshot: Snapshot, slot: int, members: list) -> bool:
    """Returns whether a running master has given a slot to this shard, unknown to some nodes."""
    owners = {view.owners[slot] for view in snapshot.views.values()}
    is_given_up = owners.intersection(snapshot.list_masters()) and not snapshot.find_claimant(slot)
    moves_elsewhere = snapshot.list_marked_destinations(slot).difference(members)
    return bool(is_given_up and owners.intersection(members) and not moves_elsewhere)


def list_missing_marks(snapshot, master):
    """Returns the marks that a master's nodes.conf needs for the slots that were moving to it.

    At its start, a master deletes its keys of the slots that it neither owns nor imports. If it was
    a replica when a slot was opened or taken, or has lost power, its own file may show neither.
    """
    members, marks = list_members(snapshot, master), []
    for slot in snapshot.list_interrupted_slots():
        if was_handed_over(snapshot, slot, members) or any(
                view.migrating.get(slot) in members or view.owners[slot] in members[1:]
                for view in snapshot.views.values()):
            peer = snapshot.find_claimant(slot) or min(snapshot.views)  # Any known node will do.
            marks.append(f"[{slot}-<-{peer}]")
    return marks


def advise_start(snapshot, master, condition):
    """Returns the paragraphs of the last step, which begins with the condition."""
    marks = list_missing_marks(snapshot, master)
    text = (f"5. {condition}, start {snapshot.address(master)} with its files, and run this "
            "program again. A master deletes the keys of other slots when it starts. If clients "
            "then miss keys, the guide says how to put them back from the copy.")
    if not marks:
        return [text]
    return [text + " To prevent that, first make sure that the line with 'myself' in its "
            "nodes.conf has this, or append it after a space:", [" ".join(marks)]]


def advise_promotion(snapshot, master, replicas, heir):
    info, others = snapshot.infos[heir], [node for node in replicas if node != heir]
    following = ["Once the others list it as a master, let them follow it:",
                 advise_following(snapshot, others, heir)]
    return [
        f"2. Make sure that the process of {snapshot.address(master)} has ended. If it still runs, "
        "it has all keys. Then make it reachable again, and skip the rest.",
        "3. Look at the copy of its directory. The master has saved later writes if there is an "
        "append-only file, or if this prints, for its snapshot (dbfilename, if that file exists), "
        f"an offset above {get_offset(info)}:",
        [f"$ {get_product(info)}-check-rdb COPY/SNAPSHOT.rdb | grep repl-offset"],
        f"4. If it has saved no later writes, promote {snapshot.name(heir)}, and run this program "
        f"again with --gone {snapshot.address(master)}. Never start that node with its files.",
        [snapshot.format_command(heir, "CLUSTER FAILOVER TAKEOVER")],
        *following * bool(others),
        *advise_start(snapshot, master, "Only if it has saved later writes")]


def advise_comparison(snapshot, master):
    name, product = snapshot.address(master), get_product(next(iter(snapshot.infos.values())))
    cli = f"{product}-cli -p 7777"
    return [
        f"2. If the process of {name} still runs, it has all keys. Make it reachable again, and "
        "skip the rest.",
        "3. Load the latest copy of each node on a server without cluster mode, and list its keys "
        "once it is ready. Omit --appendonly yes if the copy has no append-only file, and add the "
        "node's dbfilename, appendfilename and appenddirname unless they are the defaults. Use "
        "another terminal, without REDISCLI_AUTH or VALKEYCLI_AUTH: this server has no password."
        + " Repeat --scan with -n for each other database." * (product == "valkey"),
        [f'$ {product}-server --port 7777 --bind 127.0.0.1 --save "" --dir COPY --appendonly yes &',
         f"$ {cli} INFO keyspace",
         f"$ {cli} --no-raw --scan | sort | tee COPY.keys | wc -l",
         f"$ {cli} SHUTDOWN NOSAVE"],
        "4. Check that each list has as many keys as you expect from INFO and from the size of the "
        "files. Compare the lists, and the values of some keys that clients write often. If the "
        f'copy of {name} lacks something, see "If a master is down" in {GUIDE}.',
        *advise_start(snapshot, master, "If that copy lacks nothing")]


def advise_forgetting(snapshot, master):
    return [f"If you know that {snapshot.address(master)} has no keys that you need, remove it "
            "from the cluster instead:",
            [snapshot.format_command(node, "CLUSTER FORGET", master) for node in snapshot.views]]


def advise_on_shard(snapshot, evidence, master):
    """Returns paragraphs about one master that does not reply."""
    name = snapshot.address(master)
    replicas = [node for node in list_members(snapshot, master)
                if node in snapshot.views and snapshot.find_root(node) not in snapshot.views]
    successor = find_successor(snapshot, master, replicas)
    if successor and not replicas:
        return []
    facts = [f"No node of the shard of {name} is known to run."]
    if replicas:
        facts = [f"The shard of {name} has these running nodes:",
                 format_table(snapshot, [successor] * bool(successor) + replicas)]
    copies = advise_copies(snapshot, master, replicas, evidence.strict)
    if successor:
        return [*facts, f"{snapshot.name(successor)} has already replaced that master. A node that "
                "follows it deletes the keys that it lacks.", *copies,
                "2. Let the others follow it, and run this program again:",
                advise_following(snapshot, replicas, successor)]
    heir = max(replicas, default=None, key=lambda node: (
        has_synchronized(snapshot.infos[node]), get_offset(snapshot.infos[node])))
    if doubt := find_doubt(snapshot, evidence, master, heir) if heir else "it reads no files":
        return [*facts, f"This program cannot know which node has the latest keys, because "
                f"{doubt}. A master that lacks keys makes its replicas delete them too, so do not "
                "choose one yet.", *copies, *advise_comparison(snapshot, master),
                *advise_forgetting(snapshot, master) * (not is_needed(snapshot, master))]
    return [*facts, f"{snapshot.name(heir)} is current: it has the last offset that its master has "
            "announced to any node. Only the master's files can have later writes.", *copies,
            *advise_promotion(snapshot, master, replicas, heir)]


def is_needed(snapshot, master):
    """Returns whether the views show slots, replicas or a move for a failed master."""
    return bool(snapshot.list_unclaimed_slots(master)) or any(
        snapshot.find_root(view.me) == master or master in view.migrating.values()
        for view in snapshot.views.values())


def list_unaccounted_masters(snapshot):
    """Returns the unreplaced masters about which the search for moves decides nothing."""
    return [node for node in list_unreplaced_masters(snapshot) if not is_needed(snapshot, node)]


def find_last_master(snapshot, master):
    """Returns the latest of the failed masters in the shard of this one."""
    failed = [node for node in list_members(snapshot, master)
              if node in snapshot.list_failed_masters()]
    return max(failed, key=lambda node: max(each.epoch for each in snapshot.list_entries(node)))


def advise_on_dead_masters(cluster):
    """Returns paragraphs about each master that no running node can reach, from fresh replies."""
    snapshot = cluster.read_views()
    read_infos(cluster, snapshot)
    evidence, unreplaced = read_evidence(cluster, snapshot), list_unreplaced_masters(snapshot)
    masters = {find_last_master(snapshot, node) for node in snapshot.list_failed_masters()
               if all(each.is_failed or each.is_suspected for each in snapshot.list_entries(node))
               and (node in unreplaced or is_needed(snapshot, node))}
    return [paragraph for master in sorted(masters, key=snapshot.name)
            for paragraph in advise_on_shard(snapshot, evidence, master)] or [CHECK_LINKS]
