"""Generates ordinary questions for `slotlab check`: one migration and one fault in a window."""

import random

DEFAULT_BUDGET_STATES = 1_400_000  # The value of --max-states that gives the default budget.
FIVE_TIMES_THE_BUDGET = ("--max-states", str(5 * DEFAULT_BUDGET_STATES))


def generate_question(seed, directory):
    """Returns the dialect, and the other arguments of `check`. May write a file to `directory`."""
    choose = random.Random(seed).choice
    masters, replicas = choose("34"), choose("011")
    dialect = choose(["redis-8", "valkey-9"])
    nodes = ["A", "B", "A", "B", "C"] + (["A1", "B1"] if replicas == "1" else [])
    fault = [choose(["--crash", "--restart", "--pause", "--partition"]), choose(nodes)]
    kind = choose(["manual", "manual", "atomic", "reshard"])
    if kind == "reshard":  # A tool has no numbered steps, so the fault can occur at any time.
        path = directory / f"reshard-{masters}-{replicas}.yaml"
        path.write_text(
            f"title: reshard\ncluster: {{masters: {masters}, replicas: {replicas}}}\n"
            "operator: {tool: reshard 8.0, slot: 7, from: A, to: B}\n"
        )
        return dialect, [str(path), *fault]
    steps = ["start", *("12" if kind == "atomic" else "123456"), "end"]
    window = ",".join(choose(list(zip(steps, steps[1:]))))
    size = ["--masters", masters, "--replicas", replicas]
    return dialect, [*size, *["--atomic"] * (kind == "atomic"), *fault, "--between", window]
