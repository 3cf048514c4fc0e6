"""Checks the documentation against the program.

Runs each ```console block that invokes build/release/slotlab and compares the output, with times,
rates and memory masked. A line "..." matches any number of lines. --accept updates the outputs that
differ and contain no "...". Select a page with -k, for example `-k reference/cli`.

Also checks inline commands, scenario snippets and the completeness of the reference pages.
"""

import json
import re
import shlex
import subprocess

import pytest

from harness import ROOT, make_workspace, mask_text

PROMPT = "$ build/release/slotlab "


def list_documents():
    return [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]


class Example:
    """A command in a document, with the output that the document shows for it."""

    def __init__(self, document, line, command):
        self.document, self.line, self.command = document, line, command
        self.output = []


def find_examples(document):
    """Returns the examples in a document, grouped by code block."""
    blocks, block = [], None
    for number, line in enumerate(document.read_text(encoding="utf-8").splitlines(), 1):
        if line == "```console":
            block = []
        elif line == "```" and block is not None:
            blocks.append(block)
            block = None
        elif block is not None and line.startswith("$ "):
            block.append(Example(document, number, line))
        elif block:
            block[-1].output.append(line)
    return [b for b in blocks if any(example.command.startswith(PROMPT) for example in b)]


def find_code_blocks(document, language):
    """Returns the contents of the code blocks in the given language."""
    return re.findall(
        rf"^```{language}\n(.*?)^```$",
        document.read_text(encoding="utf-8"),
        re.DOTALL | re.MULTILINE,
    )


def run_example(slotlab, example, directory):
    """Runs an example and returns its output lines."""
    command = example.command[2:].replace("build/release/slotlab", shlex.quote(slotlab.path))
    result = subprocess.run(
        ["bash", "-c", command],
        cwd=directory,
        text=True,
        timeout=600,
        check=False,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )
    return result.stdout.rstrip("\n").split("\n") if result.stdout else []


def matches(example, actual):
    """Compares output lines. An expected line "..." matches any number of lines."""
    pattern = "".join(
        r"(?:[^\n]*\n)*?" if line.strip() == "..." else re.escape(mask_text(line.rstrip())) + r"\n"
        for line in example
    )
    return re.fullmatch(pattern, "".join(mask_text(l.rstrip()) + "\n" for l in actual)) is not None


def test_output_matching():
    assert matches(["took 1.5 s"], ["took 0.003 s"])
    assert matches(["took 1.5 s"], ["took 2 min 1 s"])
    assert matches(["a", "...", "z"], ["a", "b", "c", "z"])
    assert not matches(["309 states"], ["310 states"])
    assert not matches(["a"], ["a", "b"])


def find_blocks(document, backend):
    """The output of the examples on a server is that of Redis 7.0.15, so they are live tests."""
    return [
        block
        for block in find_examples(document)
        if any("--server" in example.command for example in block) == (backend == "on_server")
    ]


@pytest.mark.parametrize(
    "document, backend",
    [
        pytest.param(path, backend, id=f"{path.relative_to(ROOT)}-{backend}")
        for path in list_documents()
        for backend in ("on_model", "on_server")
        if find_blocks(path, backend)
    ],
)
def test_example_output(slotlab, tmp_path_factory, pytestconfig, document, backend):
    mismatches = []
    for block in find_blocks(document, backend):
        directory = make_workspace(tmp_path_factory.mktemp("example"))
        for example in block:
            actual = run_example(slotlab, example, directory)
            if not matches(example.output, actual):
                mismatches.append((example, actual))
    failures = []
    for example, actual in reversed(mismatches):  # updates must not shift later line numbers
        if pytestconfig.getoption("accept") and "..." not in map(str.strip, example.output):
            lines = document.read_text(encoding="utf-8").splitlines()
            lines[example.line : example.line + len(example.output)] = map(str.rstrip, actual)
            document.write_text("\n".join(lines) + "\n", encoding="utf-8")
        else:
            failures += [f"{document}:{example.line}: {example.command}"]
            failures += ["expected:", *example.output, "actual:", *actual]
    assert not failures, "\n".join(failures)


def test_examples_are_found():
    assert sum(len(block) for path in list_documents() for block in find_examples(path)) >= 3


def test_every_manual_statement_names_a_test():
    page = (ROOT / "docs/internals/conformance.md").read_text(encoding="utf-8")
    rows = [
        l
        for l in page.split("\n## The SETSLOT documentation\n")[1].splitlines()
        if l.startswith("| ") and not l.startswith(("| Statement", "|---"))
    ]
    assert len(rows) >= 38
    for row in rows:
        paths = re.findall(r"`([^`]*/[^`]*)`", row.split(" | ")[1])
        assert paths, row
        for path in paths:
            assert (ROOT / path).is_file(), path
            assert path.startswith(("tests/", "scenarios/")), path


def test_inline_commands_and_options_exist(slotlab):
    known = slotlab.list_commands()
    assert "--seed" in known["show"]
    pages = [*list_documents(), *sorted((ROOT / "docs").rglob("*.yml"))]
    count = 0
    for page in pages:
        text = re.sub(
            r"^```console\n.*?^```$",
            "",
            page.read_text(encoding="utf-8"),
            flags=re.DOTALL | re.MULTILINE,
        ).replace("\\\n", " ")
        # Matches in backticks, at the start of a line, or after the program's directory.
        pattern = r"(?:`|^|release/)slotlab ([a-z][a-z-]*)\b([^`\n|;]*)"
        for command, rest in re.findall(pattern, text, re.MULTILINE):
            count += 1
            assert command in known, page
            assert set(re.findall(r"--[a-z-]+", rest)) <= known[command], (page, command)
    assert count > 50


def test_dev_commands_and_presets_exist():
    usage = subprocess.run(
        [ROOT / "dev", "help"], text=True, capture_output=True, check=False, timeout=60
    )
    commands = set(re.findall(r"^  ([a-z]+) ", usage.stdout, re.MULTILINE))
    presets = json.loads((ROOT / "CMakePresets.json").read_text(encoding="utf-8"))
    names = {item["name"] for kind in presets.values() if isinstance(kind, list) for item in kind}
    assert {"demo", "test", "nightly"} <= commands
    for page in [*list_documents(), *sorted((ROOT / "docs").rglob("*.yml"))]:
        text = page.read_text(encoding="utf-8")
        for command in re.findall(r"\./dev ([a-z]+)", text):
            assert command in commands | {"help"}, page.name
        for name in re.findall(r"--preset[ =]([a-z-]+)", text):
            assert name in names, page.name


def test_every_command_is_documented(slotlab):
    page = (ROOT / "docs/reference/cli.md").read_text(encoding="utf-8")
    manual = (ROOT / "tools/cli/man/slotlab.1.in").read_text(encoding="utf-8")
    for command in slotlab.list_commands():
        assert re.search(rf"(?m)^\| \[`{command} ?[^`]*`", page)
        assert re.search(rf"(?m)^\.SS {command}$", manual)


def test_documented_exit_statuses(slotlab, tmp_path):
    page = (ROOT / "docs/reference/cli.md").read_text(encoding="utf-8")
    wrong = "scenarios/manual/wrong-order.yaml"
    trace = tmp_path / "a.trace"
    for args, status in [
        (("show", wrong, "--seed", "2"), 0),
        (("show", wrong, "--seed", "32", "--trace", trace), 1),
        (("show", trace), 1),
        (("step", trace, "--do", "check"), 0),
        (("fuzz", "--dialect", "redis-7.0", "--seed", "2", "--count", "1"), 1),
        (("check", wrong, "--goal", "unowned"), 0),
        (("crash-points", wrong, "--permute-steps", "--keep", "1<2<3<4<6"), 1),
        (("show", trace, "--format", "mermaid"), 0),
        (("check", wrong), 0),
        (("list",), 0),
    ]:
        assert slotlab.run(*args).returncode == status
        row = re.search(rf"^\| \[`{args[0]}.*$", page, re.MULTILINE)[0]
        assert str(status) in row.split("|")[3]


def test_documented_properties_and_faults_match_the_program(slotlab):
    page = (ROOT / "docs/reference/scenario-format.md").read_text(encoding="utf-8")
    listed = json.loads(slotlab.run("list", "--json").stdout)
    tables = {"properties": ("property", "reachability goal"), "faults": ("fault",)}
    for kind, heads in tables.items():
        documented = []
        for head in heads:
            rows = page.split(f"\n| {head} |")[1].split("\n\n")[0].splitlines()[2:]
            documented += [re.match(r"\| `([^`]+)`", row)[1] for row in rows]
        names = {item["name"] for item in listed[kind]}
        # `slotlab list` is the reference for properties, so the page need not have a new one.
        assert set(documented) <= names if kind == "properties" else set(documented) == names


def test_scenario_snippets_load(slotlab, tmp_path):
    """Each snippet replaces the same keys in the long example at the top of the page."""
    page = ROOT / "docs/reference/scenario-format.md"
    short, complete, *snippets = find_code_blocks(page, "yaml")
    snippets += [short] + find_code_blocks(ROOT / "docs/howto/own-rule.md", "yaml")
    assert len(snippets) >= 6
    for snippet in [complete, *snippets]:
        sections = dict(
            re.findall(r"^([a-z-]+):(.*?)(?=^[a-z#]|\Z)", complete, re.DOTALL | re.MULTILINE)
        )
        sections |= dict(
            re.findall(r"^([a-z-]+):(.*?)(?=^[a-z#]|\Z)", snippet, re.DOTALL | re.MULTILINE)
        )
        path = tmp_path / "snippet.yaml"
        path.write_text("".join(f"{key}:{text}" for key, text in sections.items()))
        # A snippet may change the verdicts.
        result = slotlab.run("check", str(path), "--quiet", "--max-states", "100000")
        if "script" in sections:  # The model refuses a script once it has loaded.
            assert "runs only on server binaries" in result.stderr
            continue
        assert result.returncode in ((0,) if snippet is complete else (0, 1, 3)), result.stderr


def test_howto_model_matches_its_source():
    """tests/install/install_test.py builds and runs the model."""
    (code,) = find_code_blocks(ROOT / "docs/howto/own-model.md", "cpp")
    assert code == (ROOT / "tests/install/consumer/lost_update.cc").read_text()
