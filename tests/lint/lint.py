#!/usr/bin/env python3
"""Checks the layering, restricted interfaces, function lengths and file format.

Usage: lint.py [ROOT]
Prints one `file:line: error: message` per violation and exits with status 1 if there is any.
Each check is a generator of (line number, message). The tables are in rules.py.
"""

import functools
import pathlib
import re
import sys

import rules

DIRECTORIES = ("sim", "models", "tools", "tests", "docs", "scenarios", "cmake", ".ci", ".github")
# Recorded, generated, or invalid by design.
DATA = ("tests/data/", "scenarios/suite/", "scenarios/transcripts/")
PRODUCT = ("sim/", "models/", "tools/")
ARCHITECTURE = "docs/internals/architecture.md"
MAX_COLUMNS = 100
MAX_PAGES = 24  # 25 with the README
MAX_FUNCTION_LINES = 70

MARKER = re.compile(r"\b(?:TO" r"DO|FIX" r"ME|XX" r"X|HA" r"CK)\b")
MACHINE_PATH = re.compile(r"(?<![\w.:~$}/])/(?:work|tmp|home|root|Users)/\w")
# The first group is kept: include directives, and numbers, which may contain digit separators.
LEXEME = re.compile(r'''(\#\s*include\s+\S+|\b\d[\w']*)|//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\2"'''
                    r'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])+\'''', re.S)
ACCESS = re.compile(r"(?:\s|(?:public|protected|private):)*")
# The text before the brace of a namespace or a type, and before that of `A() : b{1}`.
SCOPE = re.compile(ACCESS.pattern + r"(?:template\s*<[^{(]*>\s*)?(?:inline\s+)?"
                   r"(?:(?:namespace|struct|class|union|enum)\b[^(]*|extern\s*)$")
MEMBER_INITIALIZER = re.compile(r"(?:\)[\w\s]*:(?!:)|[)}]\s*,)\s*[\w:]+(?:<[^{]*>)?\s*$")


def list_files(root):
    """Returns the text files to check, relative to `root`."""
    paths = [path for path in root.iterdir() if path.name != ".git"]
    paths += [path for directory in DIRECTORIES for path in (root / directory).rglob("*")]
    names = [path.relative_to(root).as_posix() for path in paths
             if path.is_file() and path.suffix not in (".pyc", ".png")]
    return sorted(name for name in names if not name.startswith(DATA))


def strip_comments_and_literals(lines):
    """Returns C++ `lines` with only their code. Line numbers are preserved."""
    text = LEXEME.sub(lambda match: match[1] or " " + "\n" * match[0].count("\n"), "\n".join(lines))
    return text.split("\n")


def enumerate_prose(lines):
    """Yields (number, line) for the lines outside Markdown code blocks."""
    fenced = False
    for number, line in enumerate(lines, 1):
        if line.startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def find_layering_error(name, included):
    """Returns why `name` may not include `included`, or None."""
    source, target = (path.split(".")[0].split("/") for path in (name, included))
    if target[0] not in rules.LAYERS[""]:
        return f'"{included}" must be relative to the repository root'
    # The innermost directory that contains both files decides.
    depth = next((i for i, (a, b) in enumerate(zip(source, target)) if a != b), None)
    parent = "/".join(source[:depth])
    if depth is None or parent not in rules.LAYERS:
        return None
    layers = {entry: number for number, entries in enumerate(rules.LAYERS[parent])
              for entry in entries.split()}
    for entry in (source[depth], target[depth]):
        if entry not in layers:
            return f"{parent}/{entry} has no layer; add it to tests/lint/rules.py"
    highest = layers[source[depth]] - (parent in rules.STRICT)
    if layers[target[depth]] > highest:
        return f"{included} is not in a lower layer"
    return None


@functools.cache
def read_property_names(root):
    """Returns the names of the rows of the registry."""
    text = "".join(path.read_text("utf-8") for path in (root / "models/properties").glob("*"))
    names = re.findall(r'(?:\* k\w+ = |\.name = |make_goal\(\s*)"([a-z][a-z-]+)"', text)
    return set(names) - rules.AMBIGUOUS_PROPERTY_NAMES


def check_property_names(root, lines):
    text = "\n".join(lines)
    for match in LEXEME.finditer(text):
        if match[0].startswith('"') and match[0][1:-1] in read_property_names(root):
            yield (text.count("\n", 0, match.start()) + 1,
                   f"{match[0]} is not allowed here; use a constant of models/properties/names.h")


def check_source(root, name, lines, code):
    is_header = name.endswith(".h")
    is_library = name.startswith(PRODUCT) and not name.startswith("tools/cli/")
    for number, line in enumerate(code, 1):
        include = re.match(r'\s*#\s*include\s+"([^"]+)"', line)
        if include and (error := find_layering_error(name, include[1])):
            yield number, error
        if is_header and is_library and "<fmt/" in line:
            yield number, "fmt is not allowed in a library header; include it in the .cc file"
    for bans, text in ((rules.BANS, "\n".join(code)), (rules.LITERAL_BANS, "\n".join(lines))):
        for ban in bans:
            if name.startswith(PRODUCT) and not name.startswith(ban.allowed):
                for match in re.finditer(ban.pattern, text):
                    number = text.count("\n", 0, match.start()) + 1
                    yield number, f"{ban.name} is not allowed here; {ban.advice}"
    if name.startswith(PRODUCT) and not name.startswith(rules.PROPERTY_NAME_FILES):
        yield from check_property_names(root, lines)
    has_header = not is_header and (root / name).with_suffix(".h").is_file()
    if not lines[0].startswith("//") and not has_header:
        yield 1, "missing file comment"
    if is_header and "#pragma once" not in lines:
        yield 1, "missing #pragma once"


def find_types(code):
    """Yields (line number, qualified name) for the types defined directly in named namespaces."""
    scopes = []  # For each open brace, the name of its namespace or None.
    statement = ""
    for number, line in enumerate(code, 1):
        if re.match(r"\s*#", line):
            continue
        for token in re.split(r"([{};])", line + "\n"):
            if token not in ("{", "}", ";"):
                statement += token
                continue
            if token == "{":
                namespace = re.search(r"\bnamespace\s*([\w:]+)\s*$", statement)
                definition = re.search(r"\b(?:struct|class|union|enum)\s+(\w+)(?:\s+final)?\s*"
                                       r"(?::[^:].*)?$", statement, re.S)
                if definition and "(" not in statement and scopes and None not in scopes:
                    yield number, "::".join(scopes + [definition[1]])
                scopes.append(namespace[1] if namespace else None)
            elif token == "}" and scopes:
                scopes.pop()
            statement = ""


def check_one_definition_rule(name, code, defining_files):
    """The linker silently merges the member functions of two types with the same name."""
    for number, type_name in find_types(code):
        first = defining_files.setdefault(type_name, name)
        if first != name:
            yield number, f"{type_name} is already defined in {first}"


def find_functions(code):
    """Yields (first line, length) for each function and method, including its signature.

    Lambdas and local classes count towards the function that contains them.
    """
    text = re.sub(r"(?m)^\s*?#(?:.*\\\n)*.*", lambda match: "\n" * match[0].count("\n"),
                  "\n".join(code))
    start = 0  # of the present declaration
    depth = 0  # of the brackets that are open within it
    has_parameters = is_body = False
    for token in re.finditer(r"[{}();]", text):
        symbol, position = token[0], token.start()
        if symbol == "{" and depth == 0:
            head = text[start:position]
            if SCOPE.match(head):
                start, has_parameters = token.end(), False
                continue
            is_body = has_parameters and not MEMBER_INITIALIZER.search(head)
        depth += (symbol in "({") - (symbol in ")}")
        has_parameters |= symbol == ")" and depth == 0
        ends_body = symbol == "}" and depth == 0 and is_body
        if ends_body:
            signature = ACCESS.match(text, start).end()
            yield text.count("\n", 0, signature) + 1, text.count("\n", signature, position) + 1
        if ends_body or depth < 0 or (symbol == ";" and depth == 0):
            start, depth, has_parameters, is_body = token.end(), 0, False, False


def check_function_lengths(code):
    if len(code) <= MAX_FUNCTION_LINES:
        return
    for number, length in find_functions(code):
        if length > MAX_FUNCTION_LINES:
            yield number, f"a function of {length} lines; the limit is {MAX_FUNCTION_LINES}"


def check_text(root, name, lines):
    for number, line in enumerate_prose(lines):
        # Tables, links and generated files cannot be wrapped.
        is_exempt = name.endswith(".md") and (line.startswith("|") or "](" in line)
        if len(line) > MAX_COLUMNS and not is_exempt and not name.endswith(".schema.json"):
            yield number, f"{len(line)} columns; the limit is {MAX_COLUMNS}"
    for number, line in enumerate(lines, 1):
        if line != line.rstrip():
            yield number, "trailing whitespace"
        if "\t" in line:
            yield number, "tab character"
        if MARKER.search(line):
            yield number, "unfinished work; complete it or document the limit"
        if MACHINE_PATH.search(line):
            yield number, "machine-specific path"
        for page in re.findall(r"(?<![\w/])docs/[\w/-]+\.md", line):
            if not (root / page).is_file() and not name.startswith("tests/lint/"):
                yield number, f"{page} does not exist"
    if lines[-1] != "":
        yield len(lines), "missing final newline"
    elif len(lines) > 1 and lines[-2] == "":
        yield len(lines) - 1, "empty last line"


def list_anchors(lines):
    """Returns the anchor of each heading, as GitHub and the site derive it."""
    headings = [line.lstrip("#").strip() for _, line in enumerate_prose(lines)
                if re.match(r"#+ ", line)]
    return [re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings]


def find_link_error(path, link):
    """Returns why a relative link in the page at `path` has no single target, or None."""
    name, _, anchor = link.partition("#")
    target = path.parent / name if name else path
    if not target.exists():
        return f"dead link to {name}"
    if anchor and target.suffix == ".md":
        count = list_anchors(target.read_text("utf-8", "replace").split("\n")).count(anchor)
        if count != 1:
            return f"{count} headings match {link}; expected one"
    return None


def check_document(path, lines):
    titles = [number for number, line in enumerate_prose(lines) if re.match(r"# \S", line)]
    if len(titles) != 1:
        yield titles[1] if titles else 1, f"{len(titles)} titles; expected one"
    for number, line in enumerate_prose(lines):
        for link in re.findall(r"\]\(([^):\s]+)\)", line):
            if error := find_link_error(path, link):
                yield number, error


def check_page_count(files):
    pages = [name for name in files if name.startswith("docs/") and name.endswith(".md")]
    if len(pages) > MAX_PAGES:
        yield 1, f"docs has {len(pages)} pages; the limit is {MAX_PAGES}, so extend an existing one"


def check_scenario(lines):
    for key in ("title", "description"):
        if not any(re.match(key + r":\s*\S", line) for line in lines):
            yield 1, f"a built-in scenario needs '{key}'"


def check_directory_table(lines, files):
    """The architecture page has one table row for each source directory, and for no other."""
    rows = {match[1].rstrip("/"): number for number, line in enumerate(lines, 1)
            if (match := re.match(r"\| `((?:sim|models|tools)(?:/[\w/]*)?)` \|", line))}
    directories = {str(parent) for name in files if name.startswith(PRODUCT)
                   for parent in list(pathlib.PurePosixPath(name).parents)[:-1]}
    for directory in directories - set(rows):
        yield 1, f"no row for {directory}"
    for directory in set(rows) - directories:
        yield rows[directory], f"{directory} does not exist"


def check_file(root, name, files, defining_files):
    try:
        lines = (root / name).read_text("utf-8").split("\n")
    except UnicodeDecodeError:
        yield 1, "not UTF-8 text; binary files belong in tests/data"
        return
    yield from check_text(root, name, lines)
    if name.endswith((".h", ".cc")):
        code = strip_comments_and_literals(lines)
        yield from check_source(root, name, lines, code)
        if name.startswith(PRODUCT):
            yield from check_one_definition_rule(name, code, defining_files)
            yield from check_function_lengths(code)
    if name.endswith(".md"):
        yield from check_document(root / name, lines)
    if name.startswith("scenarios/") and name.endswith((".yaml", ".yml")):
        yield from check_scenario(lines)
    if name == ARCHITECTURE:
        yield from check_directory_table(lines, files)
        yield from check_page_count(files)


def check_tree(root):
    """Returns all violations under `root` as a sorted list of (file, line number, message)."""
    files, defining_files = list_files(root), {}
    return sorted({(name, *error) for name in files
                   for error in check_file(root, name, files, defining_files)})


def main(args):
    errors = check_tree(pathlib.Path(args[0]) if args else pathlib.Path(__file__).parents[2])
    for name, number, message in errors:
        print(f"{name}:{number}: error: {message}")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
