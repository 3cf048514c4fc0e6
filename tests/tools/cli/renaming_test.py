"""Renaming the keys and nodes of a violation changes no cause, severity or signature.

Each generated violation runs twice: with names that occur in no message, and with names that are
words of the messages or prefixes of each other. Both lists are sorted, so the runs are the same.
--scenarios sets the number of violations.
"""

import binascii
import itertools
import json
import re

import pytest

pytestmark = pytest.mark.check_options("--no-frequency")

WORDS = "a a1 master owns replica slot slot-7 slots the third to while yields".split()
NEUTRAL = [f"Node{i:02}" for i in range(len(WORDS))]
# What follows the tag of a key. The commands of a scenario cannot have a key with spaces.
NEUTRAL_KEYS, HOSTILE_KEYS = ("Stored", "Used"), (" slot 9", "slot.a")


def find_tag(slot):
    return next(str(n) for n in itertools.count() if binascii.crc_hqx(b"%d" % n, 0) % 16384 == slot)


def name_counted_keys(match):
    """Replaces "7: 2" with the names of two keys of slot 7."""
    keys = [f'"{{{find_tag(int(match[1]))}}}{i + 1}"' for i in range(int(match[2]))]
    return f"{match[1]}: [{', '.join(keys)}]"


def rename(text, names, key_names):
    def rename_key(match):
        is_in_command = f" {match[0]}" in text
        return match[1] + key_names[is_in_command] + match[2]

    cluster = re.search(r"(?m)^cluster:\n((?:  .*\n)+)", text)[1]
    nodes = sorted(re.findall(r"(?m)^  (\w+):", cluster))
    text = re.sub(rf"\b({'|'.join(nodes)})\b", lambda match: names[nodes.index(match[0])], text)
    counted = re.compile(r"(\d+): (\d+)(?=[,}])")
    text = re.sub(r"keys: \{.*", lambda keys: counted.sub(name_counted_keys, keys[0]), text)
    return re.sub(r"(\{\w+\})(\d+)", rename_key, text)


def translate(text):
    """Returns a text about the neutral names as it should be for the hostile ones."""
    text = re.sub(r"Node(\d\d)", lambda match: WORDS[int(match[1])], text)
    for neutral, hostile in zip(NEUTRAL_KEYS, HOSTILE_KEYS):
        text = text.replace(neutral, hostile)
    return text


def generate_violations(slotlab, directory, *options):
    """Yields the scenario of each violation, and its finding."""
    for seed in range(1, 10_000):
        out = directory / str(seed)
        args = ["--seed", seed, "--threads", 1, "--out", out, "--json", *options]
        report = json.loads(slotlab.run("fuzz", *args).stdout)
        for path, finding in zip(sorted(out.glob("*.yaml")), report["findings"]):
            yield path.read_text(encoding="utf-8"), finding
    pytest.fail("too few violations")


def assert_same_results(slotlab, write_file, scenario, keys, *options):
    results = []
    for names, key_names in (NEUTRAL, NEUTRAL_KEYS), (WORDS, HOSTILE_KEYS):
        path = write_file(rename(scenario, names, key_names))
        findings = slotlab.json("check", path, "--threads", 1, *options, status=1)["findings"]
        results.append([[str(finding[key]) for key in keys] for finding in findings])
    assert [list(map(translate, each)) for each in results[0]] == results[1], scenario


def test_model(slotlab, pytestconfig, write_file, tmp_path):
    violations = generate_violations(slotlab, tmp_path, "--count", 1)
    for scenario, _ in itertools.islice(violations, pytestconfig.getoption("scenarios") or 5):
        assert_same_results(slotlab, write_file, scenario, ["property", "severity", "cause"])


def test_binary(slotlab, pytestconfig, live_options, write_file, tmp_path):
    server = ["--server", live_options.server, "--runs", 1, "--fail-on", "documented"]
    violations = generate_violations(slotlab, tmp_path, *server)
    keys = ["property", "severity", "cause", "detail", "entry"]
    for scenario, finding in itertools.islice(violations, pytestconfig.getoption("scenarios") or 2):
        seed = re.search(r"--seed (\d+)", str(finding["reproduce"]))[1]
        assert_same_results(slotlab, write_file, scenario, keys, *server, "--seed", seed)
