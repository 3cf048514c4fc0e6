"""Generates everyday operations as scenarios.

One has 3 to 8 masters with a replica each, 5 to 40 moving slots of 1, 5 or 30 keys, and up to two
faults. Half also have a latency of up to 2 ms, no persistence or a node timeout of 5 s.
"""

import random

METHODS = ("six steps", "reshard", "atomic", "drain", "new master")
FAULTS = ("crash", "restart", "pause", "failover")


def make_cluster(masters, slots_of_a):
    """A has the first slots, and the other masters share the rest."""
    others = len(masters) - 1
    starts = [0] + [slots_of_a + (16384 - slots_of_a) * i // others for i in range(others + 1)]
    cluster = {}
    for name, first, end in zip(masters, starts, starts[1:]):
        cluster |= {name: {"slots": [f"{first}-{end - 1}"]}, f"{name}1": {"replica-of": name}}
    return cluster


def make_poll(label, node, command, condition):
    return {"step": label, "to": node, "send": command, "until": condition, "retries": "unlimited"}


def make_operators(rng, method, dialect, masters, slots, is_plain):
    is_redis = dialect == "redis-8"
    tool = {"tool": "reshard 7.0" if is_redis else "reshard 8.0", "from": "A", "to": "B",
            "slots": slots}
    if method == "six steps":
        return {"move": {"migrate": f"0-{slots - 1}", "from": "A", "to": "B"}}
    if method == "atomic":
        return {"move": tool | {"tool": "reshard 8.10" if is_redis else "reshard 9.1 atomic"}}
    if method != "new master":
        return {"move": tool}
    steps = [{"step": "meet", "to": "New", "send": "CLUSTER MEET A"}]
    for name in masters:
        steps += [make_poll(f"{a}-knows-{b}", a, "CLUSTER NODES", f"master {b}")
                  for a, b in ((name, "New"), ("New", name))]
    if rng.random() < 0.5 or is_plain:
        steps.append(make_poll("ready", "New", "CLUSTER INFO", "contains cluster_state:ok"))
    return {"join": {"steps": steps}, "move": tool | {"to": "New", "wait-for": "join"}}


def make_faults(rng, is_plain):
    """No node has two faults, since the first could prevent the second."""
    faults, masters, replicas = [], rng.sample("ABC", 3), rng.sample(["A1", "B1", "C1"], 3)
    for _ in range(rng.choice((0, 1, 1, 1, 2))):
        kind, master = rng.choice(FAULTS), masters.pop()
        if kind == "failover":
            if f"{master}1" in replicas:
                replicas.remove(f"{master}1")
                faults.append({"failover": master})
            continue
        replica = replicas.pop()
        group = master if is_plain else f"{master}+{replica}"
        target = rng.choice((master, master, replica, group, group))
        faults.append({"crash": {"crash": target, "restart": "never"}, "restart": {"crash": target},
                       "pause": {"pause": target}}[kind])
    return faults


def generate(seed, is_plain=False):
    """Returns a scenario. Ten consecutive seeds have each method on Redis and on Valkey.

    Unless it `is_plain`, one fault may hit a master and a replica at once, and a reshard may start
    before a new master is ready. That procedure always stops, which is an inconclusive answer.
    """
    rng = random.Random(seed)
    method, dialect = METHODS[seed % len(METHODS)], ("redis-8", "valkey-9")[seed % 2]
    masters, slots = "ABCDEFGH"[: rng.randint(3, 8)], rng.randint(5, 40)
    cluster = make_cluster(masters, slots if method == "drain" else 16384 // len(masters))
    cluster["A"]["keys"] = {f"0-{slots - 1}": rng.choice((1, 5, 30))}
    if method == "new master":
        cluster["New"] = {"joined": False}
    scenario = {"title": f"{method} on {len(masters)} masters", "dialect": dialect,
                "cluster": cluster, "faults": make_faults(rng, is_plain),
                "operators": make_operators(rng, method, dialect, masters, slots, is_plain)}
    return scenario | rng.choice(({}, {}, {}, {"timed-runs": {"latency": "200us-2ms"}},
                                  {"servers": {"persist-keys": False}},
                                  {"servers": {"node-timeout-ms": 5000}}))
