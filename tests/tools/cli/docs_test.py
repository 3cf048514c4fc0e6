"""Checks the documentation against the program. Select a page with -k, such as `-k reference/cli`.

The commands of a page run in order, in one directory. A ```yaml block that starts with `# NAME`
is a file in it. In a ```console block, the output is compared, with times, rates and memory
masked; a line "..." matches any number of lines. Any other command must reach a verdict.

--accept updates those outputs, and the tables that are generated from --help and from the schema.
"""

import dataclasses
import difflib
import itertools
import json
import os
import re
import subprocess

import pytest

from catalog import format_table, replace_block
from harness import HANG_SECONDS, ROOT, make_workspace, mask_text

pytestmark = pytest.mark.check_options("--no-frequency")

# These need the source of a server, or are only syntax. findings_test.py runs those with $SERVER.
NOT_RUN = re.compile(r"src/|\$SERVER|COMMAND")
# These take minutes, so they get a smaller search and no timed runs.
SLOW = re.compile(r"slotlab crash-points( mine.yaml)?$|.* check operations/.*")
USES_FILE = re.compile(r"\.(yaml|trace)\b|--out")


def list_documents():
    return [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]


def find_code_blocks(document, language):
    """Returns the contents of the code blocks in the given language."""
    text = document.read_text(encoding="utf-8")
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", text)


@dataclasses.dataclass
class Example:
    """A command in a ```console block. `start` is the index of the first line of its output."""

    command: str
    start: int
    output: list = dataclasses.field(default_factory=list)


def find_examples(document):
    examples, is_console = [], False
    for number, line in enumerate(document.read_text(encoding="utf-8").splitlines(), 1):
        if line.startswith("```"):
            is_console = line == "```console"
        elif is_console and line.startswith("$ "):
            examples.append(Example(line[2:], number))
        elif is_console and examples[-1].command.endswith("\\"):
            examples[-1] = Example(examples[-1].command[:-1] + line, number)
        elif is_console:
            examples[-1].output.append(line)
    return examples


def find_other_commands(document):
    """Returns the Slotlab commands in ```sh blocks and in the text."""
    text = document.read_text(encoding="utf-8").replace("\\\n", " ")
    commands = []
    for language, block, inline in re.findall(r"(?ms)^```(\w*)\n(.*?)^```$|`([^`]+)`", text):
        lines = block.splitlines() if language == "sh" else [" ".join(inline.split())]
        commands += [line.strip() for line in lines if line.strip().startswith("slotlab ")]
    return [command for command in dict.fromkeys(commands) if not NOT_RUN.search(command)]


def select_backend(command):
    """The pages show Redis 7.0.15 and its redis-cli, so commands that use them are live tests."""
    if command == "slotlab crash-points --methods":
        return "for_minutes"  # runs nightly
    return "on_server" if re.search("redis-(server|cli)", command) else "on_model"


def for_each_page(find_commands):
    cases = [
        pytest.param(path, backend, id=f"{path.relative_to(ROOT)}-{backend}")
        for path in list_documents()
        for backend in sorted(set(map(select_backend, find_commands(path))))
    ]
    return pytest.mark.parametrize("document, backend", cases)


@pytest.fixture
def start_shell(slotlab, tmp_path, document):
    """Starts a command in the directory of the page, with the program on PATH and no browser."""
    directory = make_workspace(tmp_path)
    for block in find_code_blocks(document, "yaml"):
        if name := re.match(r"# ([\w.-]+)\n", block):
            (directory / name[1]).write_text(block, encoding="utf-8")
    (directory / "bin").mkdir()
    (directory / "bin/slotlab").symlink_to(slotlab.path)
    (directory / "bin/slotlab-resume").symlink_to(slotlab.resume_path)
    (directory / "bin/xdg-open").symlink_to("/bin/true")
    path = f"{directory / 'bin'}{os.pathsep}{os.environ['PATH']}"
    return lambda command: subprocess.Popen(
        ["bash", "-c", command],
        cwd=directory,
        env=os.environ | {"PATH": path, "TMPDIR": str(directory)},
        text=True,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
    )


def matches(example, actual):
    """Compares output lines. An expected line "..." matches any number of lines."""
    pattern = "".join(
        r"(?:[^\n]*\n)*?" if line.strip() == "..." else re.escape(mask_text(line.rstrip())) + r"\n"
        for line in example
    )
    text = "".join(mask_text(line.rstrip()) + "\n" for line in actual)
    return re.fullmatch(pattern, text) is not None


def update_gap(example, actual):
    """Returns the excerpts of `actual` that stand for those of `example`, all of which differ.

    An excerpt starts at the line that is most like its first. It keeps its length, but ends
    neither within an indented paragraph nor beyond an empty line.
    """
    lines, position = [], 0
    parts = [list(part) for _, part in itertools.groupby(example, lambda line: line == "...")]
    for index, part in enumerate(parts):
        if part[0] == "...":
            lines += part
            continue
        ratios = [
            difflib.SequenceMatcher(None, part[0].split(), line.split()).ratio()
            for line in actual[position:]
        ]
        start = position + (ratios.index(max(ratios)) if index > 0 and ratios else 0)
        position = len(actual) if index == len(parts) - 1 else start + len(part)
        if index < len(parts) - 1 and "" not in part and "" in actual[start:position]:
            position = actual.index("", start)
        while position < len(actual) and actual[position].startswith(" "):
            position += 1
        lines += actual[start:position]
    return lines


def update_output(example, actual):
    """Returns the actual lines, except where the example has "..." in their place."""
    lines = []
    matcher = difflib.SequenceMatcher(None, example, actual, autojunk=False)
    for _, start, end, actual_start, actual_end in matcher.get_opcodes():
        old, new = example[start:end], actual[actual_start:actual_end]
        lines += update_gap(old, new) if "..." in old else new
    return lines


def test_output_matching():
    assert matches(["took 1.5 s"], ["took 0.003 s"])
    assert matches(["took 1.5 s"], ["took 2 min 1 s"])
    assert matches(["a", "...", "z"], ["a", "b", "c", "z"])
    assert not matches(["309 states"], ["310 states"])
    assert not matches(["a"], ["a", "b"])
    assert update_output(["a", "b", "c", "...", "z"], list("axycdez")) == [*"axyc", "...", "z"]
    actual = ["FAIL x", "  y", "", "Also z", "Repair in 3 runs", "Avoid it"]
    updated = ["FAIL x", "  y", "...", "Repair in 3 runs", "..."]
    assert update_output(["FAIL a", "...", "Repair in 2 runs", "..."], actual) == updated


@pytest.mark.long
@for_each_page(lambda path: [example.command for example in find_examples(path)])
def test_example_output(start_shell, pytestconfig, document, backend):
    mismatches = []
    for example in find_examples(document):
        if select_backend(example.command) == backend:
            output = start_shell(example.command).communicate(timeout=600)[0]
            actual = [line.rstrip() for line in output.rstrip("\n").splitlines()]
            if not matches(example.output, actual):
                mismatches.append((example, actual))
    failures = []
    for example, actual in reversed(mismatches):  # updates must not shift later line numbers
        updated = update_output(example.output, actual)
        if pytestconfig.getoption("accept") and matches(updated, actual):
            lines = document.read_text(encoding="utf-8").splitlines()
            lines[example.start : example.start + len(example.output)] = updated
            document.write_text("\n".join(lines) + "\n", encoding="utf-8")
        else:
            failures += [f"{document}:{example.start}: {example.command}"]
            failures += ["expected:", *example.output, "actual:", *actual]
    assert not failures, "\n".join(failures)


@for_each_page(find_other_commands)
def test_other_commands(start_shell, document, backend):
    examples = {example.command for path in list_documents() for example in find_examples(path)}
    for command in find_other_commands(document):
        if select_backend(command) != backend:
            continue
        # A fixed port may be in use, and `serve` ends only at the end of a pipe.
        adapted = re.sub(r" --port \d+| <.*", "", command)
        if adapted in examples and not USES_FILE.search(adapted):
            continue  # test_example_output() runs it.
        if SLOW.search(adapted):
            adapted = re.sub(r" --traffic \d+", "", adapted)
            adapted = SLOW.sub(r"\g<0> --delays 0 --no-frequency", adapted)
        process = start_shell(f"exec {adapted}")
        if command.startswith("slotlab learn"):
            assert "http://127.0.0.1" in process.stdout.readline(), command
            process.terminate()
        output = process.communicate(timeout=600)[0]
        assert process.returncode in (0, 1), f"{command}\n{output}"


def test_commands_are_found():
    assert sum(len(find_examples(path)) for path in list_documents()) >= 20
    assert sum(len(find_other_commands(path)) for path in list_documents()) >= 30


def test_tables_hold_no_paragraphs():
    for page in [*list_documents(), ROOT / "CONTRIBUTING.md"]:
        for row in re.findall(r"(?m)^\|.*", page.read_text(encoding="utf-8")):
            for cell in row.split(" | "):
                assert len(re.findall(r"[.?] +[A-Z`\[]", cell)) < 2, f"three sentences: {cell}"


def test_every_manual_statement_names_a_test():
    text = (ROOT / "tests/data/setslot-statements.txt").read_text(encoding="utf-8")
    statements = text.split("\n\n")[1:]
    assert len(statements) >= 38
    for statement in statements:
        paths = [line.strip() for line in statement.splitlines()[1:]]
        assert paths, statement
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
        pattern = r"(?:`|^|^\$ |release/)slotlab ([a-z][a-z-]*)\b([^`\n|;]*)"
        for command, rest in re.findall(pattern, text, re.MULTILINE):
            count += 1
            assert command in known, page
            assert set(re.findall(r"--[a-z-]+", rest)) <= known[command], (page, command)
    assert count > 50


def test_dev_commands_and_presets_exist():
    usage = subprocess.run(
        [ROOT / "dev", "help"], text=True, capture_output=True, check=False, timeout=HANG_SECONDS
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


def update_page(pytestconfig, name, blocks):
    """Requires that the generated blocks of a page are up to date."""
    page = ROOT / name
    text = page.read_text(encoding="utf-8")
    for block, table in blocks.items():
        text = replace_block(text, block, table)
    if pytestconfig.getoption("accept"):
        page.write_text(text, encoding="utf-8")
    assert page.read_text(encoding="utf-8") == text, "rerun with --accept"


def format_code(text):
    return "`" + text.replace("|", "or") + "`"


def format_options(help_text):
    """Returns a table of the arguments and options in the help of a command."""
    rows = []
    for entry in re.findall(r"(?m)^  \S.*(?:\n {23}.*)*", help_text.split("\nExamples:")[0]):
        name, text = entry[:23].strip(), " ".join(entry[23:].split())
        assert entry[22] == " ", entry  # The descriptions start in one column.
        code = r"(?<!\w)'([^']+)'|(\{\S*\})"
        text = re.sub(code, lambda match: format_code(match[1] or match[2]), text)
        if name != "-h,--help":
            rows.append([format_code(name.replace(",", ", ")), text])
    return format_table(["Option", "Description"], rows)


def list_documented_steps(place):
    """Returns the words that the table "Steps" marks as available in the column `place`."""
    text = (ROOT / "docs/reference/cli.md").read_text(encoding="utf-8")
    section = text.split("\n## Steps\n")[1].split("\n## ")[0]
    header, _, *rows = [row.split("|") for row in re.findall(r"(?m)^\|(.*)\|$", section)]
    column = [cell.strip() for cell in header].index(place)
    cells = [row[0] for row in rows if row[column].strip() == "yes"]
    return {word for cell in cells for word in re.findall(r" `([a-z-]+)", cell)}


def test_table_of_steps_matches_the_help(slotlab):
    help_text = slotlab.output("step", "--do", "help").split("> help\n")[1]
    words = re.findall(r"(?m)^  ([a-z-]+) ", help_text)
    # The commands that act on the session begin with `state`.
    assert list_documented_steps("`step`, `learn`") == set(words[: words.index("state")])


def test_reference_of_the_commands(slotlab, pytestconfig):
    helps = {name: slotlab.output(name, "--help") for name in slotlab.list_commands()}
    blocks = {f"options {name}": format_options(text) for name, text in helps.items()}
    rows = [[f"[`{name}`](#{name})", text.splitlines()[0]] for name, text in helps.items()]
    blocks["commands"] = format_table(["Command", "Purpose"], rows)
    with slotlab.serve("serve/three-nodes") as cluster:
        lines = [line.split(": ", 1) for line in cluster.help()["help"].splitlines()]
    steps = list_documented_steps("`serve`")
    assert steps <= {syntax.split()[0] for syntax, _ in lines}
    rows = [[format_code(text), effect] for text, effect in lines if text.split()[0] not in steps]
    blocks["control-commands"] = format_table(["Command", "Effect"], rows)
    update_page(pytestconfig, "docs/reference/cli.md", blocks)
    manual = (ROOT / "tools/cli/man/slotlab.1.in").read_text(encoding="utf-8")
    assert set(re.findall(r"(?m)^\.SS (\S+)$", manual)) >= set(helps)


def find_maps(schema):
    """Returns the keys of each map that a value of the schema can be or directly contain."""
    parts = [*schema.get("anyOf", []), schema.get("items"), schema.get("additionalProperties")]
    inner = [keys for part in parts if isinstance(part, dict) for keys in find_maps(part)]
    return [schema["properties"]] if "properties" in schema else inner


def describe_value(schema):
    kinds = schema.get("anyOf", [schema])
    is_free_text = any(isinstance(kind.get("type"), list) for kind in kinds)
    names = []
    for kind in kinds:
        if "enum" in kind:  # With free text, the choices are only suggestions.
            names += [] if is_free_text else [f"`{choice}`" for choice in kind["enum"]]
        elif kind["type"] == "integer":
            names.append(f"{kind['minimum']} to {kind['maximum']}")
        else:
            words = {"boolean": "boolean", "array": "list", "object": "map"}
            names.append(words.get(str(kind["type"]), "text"))
    return ", ".join(dict.fromkeys(names))


def test_reference_of_the_scenario_keys(pytestconfig):
    schema = json.loads((ROOT / "docs/reference/scenario.schema.json").read_text(encoding="utf-8"))
    top = schema["properties"]
    maps = {name: keys for name, value in top.items() for keys in find_maps(value)}
    del maps["cluster"]
    maps["node"], maps["size"] = find_maps(top["cluster"])
    maps["scenario"] = top
    for name, parent in [("steps", "operator"), ("sessions", "clients"), ("policy", "sessions")]:
        (maps[name],) = find_maps(maps[parent][name])
    blocks = {
        f"keys {name}": format_table(
            ["Key", "Value", "Description"],
            [[f"`{key}`", describe_value(each), each["description"]] for key, each in keys.items()],
        )
        for name, keys in maps.items()
    }
    update_page(pytestconfig, "docs/reference/scenario-format.md", blocks)


def test_exit_statuses(slotlab, tmp_path):
    wrong = "scenarios/manual/wrong-order.yaml"
    trace = tmp_path / "a.trace"
    for args, status in [
        (("show", "manual/right-order-without-faults", "--seed", 1), 0),
        (("show", wrong, "--trace", trace), 1),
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


def test_scenario_snippets_load(slotlab, tmp_path):
    """Each snippet replaces the same keys in the long example at the top of the page."""
    page = ROOT / "docs/reference/scenario-format.md"
    short, complete, *snippets = find_code_blocks(page, "yaml")
    snippets += [short]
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
