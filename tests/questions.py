"""Generates ordinary questions for `slotlab check`: one migration and one fault in a window."""

import random

DEFAULT_BUDGET_STATES = 1_400_000  # The value of --max-states that gives the default budget.
FIVE_TIMES_THE_BUDGET = ("--max-states", str(5 * DEFAULT_BUDGET_STATES))


def generate_question(seed, directory, masters=(3, 4), replicas=(0, 1, 1)):
    """Returns the dialect, and the other arguments of `check`. May write a file to `directory`.

    `masters` and `replicas` are the sizes to choose from, and nothing else depends on `masters`.
    None among the masters leaves their number open, except that a file has three.
    """
    masters = random.Random(f"size {seed}").choice(masters)
    choose = random.Random(seed).choice
    replicas = choose(replicas)
    dialect = choose(["redis-8", "valkey-9"])
    nodes = ["A", "B", "A", "B", "C"] + (["A1", "B1"] if replicas else [])
    node = choose(nodes)
    faults = ["--crash", "--restart", "--pause", "--partition"]
    fault = [choose(faults + ["--failover"] * (node + "1" in nodes)), node]
    kind = choose(["manual", "manual", "atomic", "reshard"])
    if kind == "reshard":  # A tool has no numbered steps, so the fault can occur at any time.
        path = directory / f"reshard-{masters}-{replicas}.yaml"
        path.write_text(
            f"title: reshard\ncluster: {{masters: {masters or 3}, replicas: {replicas}}}\n"
            "operator: {tool: reshard 8.0, slot: 7, from: A, to: B}\n"
        )
        return dialect, [str(path), *fault]
    steps = ["start", *("12" if kind == "atomic" else "123456"), "end"]
    window = ",".join(choose(list(zip(steps, steps[1:]))))
    size = ["--masters", str(masters)] * bool(masters) + ["--replicas", str(replicas)]
    return dialect, [*size, *["--atomic"] * (kind == "atomic"), *fault, "--between", window]


def generate_failing_question(seed):
    """A fault of the source or the destination, or other steps than the documented ones."""
    rng = random.Random(seed)
    args = ["--dialect", rng.choice(["redis-8", "redis-8", "redis-7.0", "valkey-9"]), "--delays", 1]
    args += ["--masters", rng.choice([2, 3, 3, 3, 4]), "--max-states", "30k"]
    steps = list("12345")
    if rng.random() < 0.5:
        moved = steps.pop(rng.randrange(5))
        steps[(i := rng.randrange(5)) : i] = moved * rng.randrange(2)
        args += ["--order", ",".join(steps)]
    elif "redis-7.0" not in args and rng.random() < 0.3:
        args, steps = [*args, "--atomic"], list("12")
    fault = rng.choice(["--crash", "--crash", "--restart", "--pause", "--partition", "--failover"])
    window = rng.choice(list(zip(["start", *steps], [*steps, "end"])))
    return [*args, fault, rng.choice("AB"), "--between", ",".join(window)]
