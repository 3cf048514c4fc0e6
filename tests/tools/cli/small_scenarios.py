"""Generates scenarios that use every key that the search honours, and that are mostly small enough
for an exhaustive search. A scenario is a dictionary, to be written as JSON.

Slot 7 belongs to A. Each scenario has a procedure, and a few of the features below.
"""

import math

KEY = "k1{41432}"  # in slot 7
OTHER_KEY = "k2{41432}"


def pick_some(rng, options, chance=0.5):
    """Returns a part of `options`, with one value from each list."""
    return {key: rng.choice(values) for key, values in options.items() if rng.random() < chance}


def send(node, command):
    return {"to": node, "send": "CLUSTER " + command}


def list_migration_steps(rng, source, destination):
    steps = [send(destination, f"SETSLOT 7 IMPORTING {source}"),
             send(source, f"SETSLOT 7 MIGRATING {destination}"),
             {"migrate-keys": 7, "from": source, "to": destination},
             send(destination, f"SETSLOT 7 NODE {destination}"),
             send(source, f"SETSLOT 7 NODE {destination}")]
    steps[2] |= pick_some(rng, {"batch": [1], "replace": [True], "ignore-errors": ["IOERR"]}, 0.1)
    if rng.random() < 0.15:
        steps[3], steps[4] = steps[4], steps[3]
    if rng.random() < 0.1:
        del steps[rng.randrange(len(steps))]
    return steps


def make_operator(steps, prefix="s"):
    return {"steps": [{"step": f"{prefix}{i}", **step} for i, step in enumerate(steps)]}


# The procedures. Each returns the keys that it adds to a scenario with the masters A and B.


def migrate(rng, cluster):
    if rng.random() < 0.3:
        return {"operator": {"migrate": "7", "from": "A", "to": "B"}}
    return {"operator": make_operator(list_migration_steps(rng, "A", "B"))}


def migrate_twice(rng, cluster):
    wait = [{"to": "A", "send": "CLUSTER NODES", "until": "greatest-epoch B"}]
    return {"operator": make_operator(
        list_migration_steps(rng, "A", "B") + wait * (rng.random() < 0.3)
        + list_migration_steps(rng, "B", "A"))}


def migrate_or_roll_back(rng, cluster):
    first, second, *rest = list_migration_steps(rng, "A", "B")
    second["on-no-reply"] = rng.choice(("skip", "skip", "retry", "stop"))
    undo = [send(node, "SETSLOT 7 STABLE") | {"if": "s1 failed"}
            for node in rng.choice(("B", "B", "AB"))]
    steps = [first, second, *undo, *(step | {"if": "s1 succeeded"} for step in rest)]
    fault = rng.choice(({"pause": "A"}, {"pause": "A"}, {"crash": "A"}, {"drop-reply": "operator"},
                        {"partition": ["operator", "A"], "heals": "never"}))
    return {"operator": make_operator(steps), "faults": [fault | {"between-steps": ["s0", "s1"]}]}


def migrate_with_checks(rng, cluster):
    steps = list_migration_steps(rng, "A", "B")
    steps.insert(2, {"to": "B", "send": "CLUSTER NODES", "expect": "importing 7 A"})
    steps.append({"to": "A", "send": "CLUSTER NODES", "until": "owner 7 B",
                  "retries": rng.choice((2, "unlimited"))})
    return {"operator": make_operator(steps)}


def give_slot_to_empty_master(rng, cluster):
    cluster["D"] = pick_some(rng, {"epoch": [0, 6]}, 0.3)
    steps = [send(node, "SETSLOT 7 NODE D") for node in rng.choice(("DAB", "DA", "ADB"))]
    if rng.random() < 0.4:
        steps = list_migration_steps(rng, "A", "D")
    else:
        cluster["A"]["keys"] = {7: 0}
    return {"operator": make_operator(steps)}


def join(rng, cluster):
    cluster["X"] = {"joined": False}
    commands = rng.choice(([], ["BUMPEPOCH"], ["ADDSLOTS 7"], ["ADDSLOTS 7", "BUMPEPOCH"]))
    return {"operator": make_operator([*(send("X", each) for each in commands),
                                       send("B", "MEET X")])}


def fail_over(rng, cluster):
    cluster["A1"] = {"replica-of": "A"}
    if rng.random() < 0.4:
        return {"faults": [{"failover": "A"}]}
    stale = {"A1": {"epochs": {"A": 1}, "current-epoch": 2}} if rng.random() < 0.5 else {}
    if stale:
        cluster["A"]["epoch"], cluster["B"]["epoch"] = 5, 2
    command = "FAILOVER " + rng.choice(("TAKEOVER", "TAKEOVER", "FORCE"))
    return {"operator": make_operator([send("A1", command)]), "views": stale}


def repair(rng, cluster):
    views = rng.choice(({"B": {"importing": {7: "A"}}}, {"A": {"migrating": {7: "B"}}},
                        {"A": {"migrating": {7: "B"}}, "B": {"importing": {7: "A"}}},
                        {"A": {"owners": {7: "B"}}, "B": {"importing": {7: "A"}}},
                        {"A": {"owners": {7: "none"}}}))
    if "B" in views and rng.random() < 0.6:
        cluster["B"]["keys"] = {7: [OTHER_KEY]}
    if rng.random() < 0.25:
        return {"views": views, "operator": {"tool": "resume", "slot": 7, "from": "A", "to": "B"}}
    options = {"slot": [7], "search-multiple-owners": [True], "with-unreachable-masters": [True]}
    tool = {"tool": "fix " + rng.choice(("7.0", "8.0"))} | pick_some(rng, options, 0.2)
    return {"views": views, "operator": tool if rng.random() < 0.8 else {"tool": "fix 3.0"}}


def run_tool(rng, cluster):
    if rng.random() < 0.6:
        tool = {"tool": "reshard " + rng.choice(("3.0", "7.0", "8.0")), "from": "A", "to": "B"}
        return {"operator": tool | rng.choice(({"slot": 7}, {"slots": 1}))
                | pick_some(rng, {"batch": [1], "replace": [True]}, 0.3)}
    cluster["A"]["slots"], cluster["B"]["slots"] = ["7-8199"], ["0-6", "8200-16383"]
    options = {"weights": [{"A": 1}], "use-empty-masters": [True]}
    return {"operator": {"tool": "rebalance 7.0", "threshold": 0} | pick_some(rng, options)}


def run_two_operators(rng, cluster):
    first = make_operator(list_migration_steps(rng, "A", "B"))
    command = rng.choice(("BUMPEPOCH", "SETSLOT 7 STABLE"))
    second = make_operator([send(rng.choice("AB"), command)], "t")
    rng.choice((second, second["steps"][0], {}))["wait-for"] = "operator"
    return {"operators": {"operator": first, "second": second}}


PROCEDURES = {migrate: 8, migrate_twice: 3, migrate_or_roll_back: 3, migrate_with_checks: 1,
              give_slot_to_empty_master: 2, join: 1, fail_over: 2, repair: 3, run_tool: 2,
              run_two_operators: 1}


# The features. Each changes the scenario, and does nothing if it does not fit its procedure.


def add_error_policy(rng, scenario):
    if "steps" not in scenario.get("operator", {}):
        return
    policy = {"on-error": ["continue", "retry", "stop"], "retries": [1, 2],
              "on-no-reply": ["retry", "skip", "stop", "wait"]}
    rng.choice((scenario["operator"], rng.choice(scenario["operator"]["steps"]))).update(
        pick_some(rng, policy, 0.7))
    add_fault(rng, scenario)


def add_fault(rng, scenario):
    node = rng.choice("AB")
    faults = [{"crash": node} | pick_some(rng, {"restart": ["never"], "power-loss": [True]}, 0.2),
              {"pause": node}, {"pause": node}, {"out-of-memory": "B"},
              {"partition": ["A", "B"]}
              | pick_some(rng, {"heals": ["never"], "symmetric": [False]}, 0.3)]
    if "operator" in scenario:
        faults += [{"abort": "operator"}, {"drop-reply": "operator"},
                   {"partition": ["operator", node]} | pick_some(rng, {"heals": ["never"]}, 0.3)]
    fault = rng.choice(faults) | pick_some(rng, {"max": [2]}, 0.05)
    labels = [step["step"] for step in scenario.get("operator", {}).get("steps", ())]
    if len(labels) > 1:
        i = rng.randrange(len(labels) - 1)
        window = {"between-steps": labels[i:i + 2]}
        two_windows = window | {"other-windows": [{"after-step": labels[-1]}]}
        fault |= rng.choice((window, window, two_windows, {"after-step": labels[i]},
                             {"before-step": labels[i + 1]}, {}))
    scenario.setdefault("faults", [fault])


def add_abort(rng, scenario):
    if "operator" in scenario:
        scenario["operator"]["may-abort"] = True


def add_client(rng, scenario):
    program = rng.choice(([f"GET {KEY}"], [f"SET {KEY} new"], [f"SET {OTHER_KEY} new"],
                          [f"DEL {KEY}"], [f"SET {KEY} new", f"GET {KEY}"],
                          [{"transaction": [f"SET {KEY} new"]}]))
    flags = ("asking", "follows-unknown", "map-on-ask", "map-on-moved", "pipeline-asking",
             "refresh-on-moved", "resends", "sticky")
    policy = {"extends": "careful"} | pick_some(
        rng, {flag: [False, True] for flag in flags} | {"attempts": [2]}, 0.3)
    session = {"program": program} | pick_some(
        rng, {"map": [{7: "A"}, {7: "B"}], "seed-nodes": [["A"]], "policy": ["redis-cli", policy]})
    if "A1" in scenario["cluster"] and rng.random() < 0.5:
        session["reads-from"] = "A1"
    limits = {"max-moved": [3], "max-redirects": [3], "shared-connection": [True]}
    scenario["clients"] = {"sessions": {"app": session}} | pick_some(rng, limits, 0.2)


def add_replica(rng, scenario):
    master = rng.choice("AB")
    scenario["cluster"].setdefault(
        master + "1", {"replica-of": master} | pick_some(rng, {"no-failover": [True]}, 0.3))
    views = ({}, {}, {"masters": [master + "1"]}, {"replicas": {master + "1": master}},
             {"unknown": [master + "1"]})
    add_view(scenario, "B" if master == "A" else "A", rng.choice(views))


def add_view(scenario, node, view):
    if view:
        scenario.setdefault("views", {}).setdefault(node, {}).update(view)


def add_stated_view(rng, scenario):
    node, peer = rng.sample("AB", 2)
    add_view(scenario, node, rng.choice((
        {"epochs": {peer: 0}}, {"current-epoch": 9}, {"last-vote-epoch": 1}, {"failed": [peer]},
        {"suspects": [peer]})))


def add_stated_epochs(rng, scenario):
    for name, epoch in zip("AB", rng.choice(((1, 2), (2, 1), (3, 3), (1, 4)))):
        scenario["cluster"][name].setdefault("epoch", epoch)
    if rng.random() < 0.3:
        scenario["current-epoch"] = 7
    if rng.random() < 0.5:
        for node, digit in zip(scenario["cluster"].values(), rng.sample("123456789", 9)):
            node["id"] = digit * 39 + "f"


def add_server_settings(rng, scenario):
    scenario["servers"] |= pick_some(rng, {
        "allow-reads-when-down": [True], "allow-replica-migration": [False],
        "blacklist-ttl-ms": [1000], "failure-detection": [True], "max-elections": [1],
        "max-false-suspicions": [1], "max-migrate-timeouts": [1], "node-timeout-ms": [5000],
        "partial-resync": [False], "persist-keys": [False, True], "replica-validity-factor": [0],
        "require-full-coverage": [False]}, 0.2)
    if {"max-false-suspicions", "max-elections"} & set(scenario["servers"]):
        scenario["servers"]["failure-detection"] = True


def add_network(rng, scenario):
    scenario["network"] = pick_some(rng, {
        "max-heartbeats-in-flight": [2], "streams": [1, 1, 2], "max-messages-in-flight": [16]}, 0.3)
    scenario["network"] |= rng.choice(({}, {"heartbeats": "ping-pong"},
                                       {"suppress-heartbeats": ["B"]}))


def add_other_version(rng, scenario):
    if rng.random() < 0.4:
        scenario["rules"] = {"bump-on-import": False}
    else:
        scenario["dialect"] = "redis-7.2"
        scenario["cluster"][rng.choice("AB")] |= {"dialect": "redis-7.0", "upgrade": True}


def use_short_form(rng, scenario):
    if list(scenario["cluster"]) == ["A", "B"] and "tool" not in scenario.get("operator", {}):
        scenario["cluster"] = {"masters": 2, "replicas": 0, "keys": {7: [KEY]}}


FEATURES = {add_error_policy: 0.25, add_fault: 0.25, add_abort: 0.05, add_replica: 0.05,
            add_client: 0.12, add_stated_view: 0.1, add_stated_epochs: 0.25,
            add_server_settings: 0.15, add_network: 0.1, add_other_version: 0.06,
            use_short_form: 0.1}
CHECKS = (
    {"always": ["no-key-loss"]}, {"always": ["slot-has-owner"]},
    {"always": ["no-key-loss", "slot-has-owner"], "sometimes": ["procedure-done"]},
    {"eventually-always": ["slots-served"]}, {"eventually-always": ["views-agree"]},
    {"always": ["no-key-loss"], "eventually-always": ["slot-has-owner", "slots-served"]},
    {"leads-to": [{"procedure-done": "no-open-slots"}]})


def generate_scenario(rng):
    cluster = {"A": {"slots": ["0-8191"], "keys": {7: [KEY]}}, "B": {"slots": ["8192-16383"]}}
    [procedure] = rng.choices(list(PROCEDURES), list(PROCEDURES.values()))
    scenario = {"title": procedure.__name__, "cluster": cluster,
                "dialect": rng.choice(("redis-8", "redis-8", "valkey-9", "valkey-9", "redis-7.0")),
                "servers": {"failure-detection": False}} | procedure(rng, cluster)
    for add_feature, chance in FEATURES.items():
        if rng.random() < chance:
            add_feature(rng, scenario)
    if rng.random() < 0.6:
        scenario["check"] = rng.choice(CHECKS)
        for operator in scenario.get("operators", {"": scenario.get("operator", {})}).values():
            operator["fair"] = True
    return {key: value for key, value in scenario.items() if value}


def state_open_inputs(rng, scenario, assumptions):
    """Returns one of the clusters that a proof of the scenario with these assumptions covers."""
    if "masters" in scenario["cluster"] or {"epoch-values", "tool-order"} & set(assumptions):
        return scenario
    nodes = {name: dict(node) for name, node in scenario["cluster"].items()}
    unused = sorted(set(range(1, 7)) - {node.get("epoch") for node in nodes.values()})
    for node, epoch in zip(nodes.values(), rng.sample(unused, len(nodes))):
        if not {"replica-of", "joined"} & set(node):  # A new master starts with epoch 0.
            node.setdefault("epoch", epoch if "slots" in node else rng.choice((0, epoch)))
    return scenario | {"cluster": dict(rng.sample(list(nodes.items()), len(nodes)))}


def generate_timing(rng):
    """Returns a `timed-runs` section. Some kinds of work take up to a time between 100 us and a
    minute, which is equally likely to be in each order of magnitude."""
    def draw_range():
        return f"100us-{round(math.exp(rng.uniform(math.log(100), math.log(60e6))))}us"
    stalls = rng.sample(("latency", "command", "config-write", "config-fsync", "socket-write"), 2)
    faults = ("pause", "partition", "restart")
    return {"traffic": 0} | {kind: draw_range() for kind in (*stalls, *faults)}
