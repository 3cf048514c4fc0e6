#!/usr/bin/python3
"""Writes a copy of C++ sources in which any one mutant can be selected at run time.

A mutant replaces a condition by true or false, shifts a comparison by one, or deletes an expression
statement. Mutants are numbered from 1 and listed in OUTPUT/mutants.json; mutation.h selects one.
The copy also records its branches: the entry of a function, a case label, and each value of each
operand of a condition. They are numbered from 1 and listed in OUTPUT/branches.json.
Notes, reasons, the FORMATTERS, assertions and the headers of for loops are not mutated.
Needs Debian's python3-clang-19. Usage: mutate.py ROOT OUTPUT SOURCE...
"""

import json
import pathlib
import re
import sys

from clang.cindex import CursorKind, Index, TypeKind

BATCH = 12  # sources parsed together, as the presets compile them
OPPOSITE = {"true": "false", "false": "true"}
OFF_BY_ONE = {"<": "<=", "<=": "<", ">": ">=", ">=": ">"}
FUNCTOR = {
    "<": "std::less<>",
    "<=": "std::less_equal<>",
    ">": "std::greater<>",
    ">=": "std::greater_equal<>",
}
COMPARISONS = ("==", "!=", "<", "<=", ">", ">=")
FUNCTIONS = (
    CursorKind.FUNCTION_DECL,
    CursorKind.CXX_METHOD,
    CursorKind.CONSTRUCTOR,
    CursorKind.FUNCTION_TEMPLATE,
    CursorKind.DESTRUCTOR,
)
LABELS = (CursorKind.CASE_STMT, CursorKind.DEFAULT_STMT)
BLOCKS = (CursorKind.COMPOUND_STMT, *LABELS)
# Functions that only format event labels or server output.
FORMATTERS = re.compile(
    r"format_(\w+_step|\w+_info|nodes|nodes_conf|ranges|setslot_timeout|unknown_node)"
)
EXEMPT = re.compile(
    r"[\w.>()-]*\b(note|record)\(|SIM_ASSERT\(|static_assert\(|"
    r"return [\w.]*(note|record)\(|return fmt::format\("
)


class Source:
    """A source file and its pending edits."""

    def __init__(self, name, text, mutants, branches):
        self.name, self.text, self.mutants, self.branches = name, text, mutants, branches
        self.edits = []  # (offset, 0 closes or 1 opens, order, text, characters replaced)
        self.function = ""

    def read_text(self, node):
        return self.text[node.extent.start.offset : node.extent.end.offset].decode()

    def describe(self, node, change):
        return {
            "file": self.name,
            "line": node.extent.start.line,
            "function": self.function,
            "change": re.sub(r"\s+", " ", change),
        }

    def add_mutant(self, node, change, branch=0):
        """The mutant has no effect on a run that does not take `branch`, unless that is 0."""
        self.mutants.append({**self.describe(node, change), "branch": branch})
        return len(self.mutants)

    def add_branch(self, node, change):
        self.branches.append(self.describe(node, change))
        return len(self.branches)

    def add_condition(self, node):
        """Returns the branch on which the condition is false. On the next one, it is true."""
        first = self.add_branch(node, f"{self.read_text(node)} is false")
        self.add_branch(node, f"{self.read_text(node)} is true")
        return first

    def mark_branch(self, node, offset, change):
        text = f" ::slotlab::mutation::take({self.add_branch(node, change)}); "
        self.edits.append((offset, 1, len(self.edits), text, 0))

    def wrap(self, start, end, before, after):
        order = len(self.edits)
        self.edits.append((start, 1, order, before, 0))
        self.edits.append((end, 0, -order, after, 0))

    def wrap_node(self, node, before, after):
        self.wrap(node.extent.start.offset, node.extent.end.offset, before, after)

    def render(self):
        out, at = [], 0
        for offset, _, _, text, replaced in sorted(self.edits):
            out += [self.text[at:offset], text.encode()]
            at = offset + replaced
        return b"".join(out + [self.text[at:]])


def children(node):
    return list(node.get_children())


def unwrap(node):
    """Strips implicit conversions and parentheses."""
    while node.kind in (CursorKind.UNEXPOSED_EXPR, CursorKind.PAREN_EXPR):
        inside = children(node)
        if len(inside) != 1 or (
            node.kind == CursorKind.UNEXPOSED_EXPR and inside[0].extent != node.extent
        ):
            break
        node = inside[0]
    return node


def split_operator(source, node):
    """Returns the operator and the operands of a built-in or overloaded binary expression."""
    inside = children(node)
    if node.kind == CursorKind.CALL_EXPR and len(inside) == 3:
        named = re.fullmatch(r"operator(\W+)", node.spelling)
        return (named.group(1), inside[0], inside[2]) if named else ("", None, None)
    if node.kind != CursorKind.BINARY_OPERATOR or len(inside) != 2:
        return "", None, None
    between = source.text[inside[0].extent.end.offset : inside[1].extent.start.offset]
    return between.decode().strip(), inside[0], inside[1]


def mutate_comparison(source, node):
    sign, left, right = split_operator(source, node)
    if sign not in COMPARISONS or node.kind != CursorKind.BINARY_OPERATOR:
        return
    a, b = source.read_text(left), source.read_text(right)
    begin, end = left.extent.end.offset, right.extent.start.offset
    if b == "0" and sign in ("==", "!=", ">"):
        name = {"==": "is_zero", "!=": "is_nonzero", ">": "is_positive"}[sign]
        n = source.add_mutant(node, f"{a} {sign} 0 becomes {a} {'<=' if sign == '==' else '>'} 1")
        source.wrap_node(node, f"::slotlab::mutation::{name}({n}, (", "")
        source.edits.append((begin, 0, 1, "))", right.extent.end.offset - begin))
    elif sign in OFF_BY_ONE:
        n = source.add_mutant(node, f"{a} {sign} {b} becomes {a} {OFF_BY_ONE[sign]} {b}")
        functors = f"{FUNCTOR[sign]}, {FUNCTOR[OFF_BY_ONE[sign]]}"
        source.wrap_node(node, f"::slotlab::mutation::compare<{functors}>({n}, (", "))")
        source.edits.append((begin, 0, 1, "), (", end - begin))


def mutate_condition(source, node, values=("true", "false")):
    """Mutates each operand of a condition. `values` are the constants that may replace it."""
    node = unwrap(node)
    sign, left, right = split_operator(source, node)
    if sign in ("&&", "||"):
        neutral = "true" if sign == "&&" else "false"
        mutate_condition(source, left, (neutral, OPPOSITE[neutral]))
        mutate_condition(source, right, (neutral,))
        return
    inside = children(node)
    if node.kind == CursorKind.UNARY_OPERATOR and inside and source.read_text(node).startswith("!"):
        if split_operator(source, unwrap(inside[0]))[0] in ("&&", "||"):
            mutate_condition(source, inside[0], values)
            return
    text = source.read_text(node)
    branch = 0 if text in OPPOSITE else source.add_condition(node)
    before = "("
    for value in values:
        if value != text:
            other = branch and branch + (value == "false")
            n = source.add_mutant(node, f"{text} becomes {value}", other)
            before += f"::slotlab::mutation::active({n}) ? {value} : "
    if branch:
        before += f"::slotlab::mutation::decide({branch}, "
    source.wrap_node(node, before + "static_cast<bool>(", ")))" if branch else "))")
    mutate_comparison(source, node)
    for child in inside:
        visit(source, child)


def mutate_statement(source, node):
    """Mutates the parts of a statement, and makes an expression statement deletable."""
    text = source.read_text(node)
    if EXEMPT.match(text):
        return
    if node.kind.is_expression():
        end = source.text.index(b";", node.extent.end.offset) + 1
        n = source.add_mutant(node, f"{text}; is deleted")
        source.wrap(
            node.extent.start.offset, end, f"{{ if (!::slotlab::mutation::active({n})) ", " }"
        )
    visit(source, node)


def is_exempt(source, node):
    if node.kind == CursorKind.COMPOUND_STMT:
        return all(is_exempt(source, child) for child in children(node))
    return EXEMPT.match(source.read_text(node)) and not source.read_text(node).startswith("return")


def header_end(text, offset):
    """Returns the offset after the parentheses that follow `if`."""
    depth = 0
    for token in re.finditer(rb'"(?:\\.|[^"\\])*"|\'(?:\\.|[^\'\\])\'|[()]', text[offset:]):
        depth += {b"(": 1, b")": -1}.get(token.group(), 0)
        if depth == 0 and token.group() == b")":
            return offset + token.end()
    raise ValueError("brackets do not match")


def mutate_if(source, node):
    end = header_end(source.text, node.extent.start.offset)
    inside = children(node)
    head = [child for child in inside if child.extent.start.offset < end]
    branches = [child for child in inside if child.extent.start.offset >= end]
    if all(is_exempt(source, branch) for branch in branches):
        return
    declared = [child for child in head if not child.kind.is_expression()]
    if declared and b";" not in source.text[node.extent.start.offset : end]:
        value = children(declared[0])
        if declared[0].kind == CursorKind.DECL_STMT:
            value = children(value[0])
        mutate_value(source, value[-1])
    else:
        for child in declared:
            visit(source, child)
        mutate_condition(source, [child for child in head if child.kind.is_expression()][-1])
    for branch in branches:
        mutate_statement(source, branch)


def mutate_value(source, node):
    branch = source.add_condition(node)
    n = source.add_mutant(node, f"{source.read_text(node)} becomes nothing", branch + 1)
    source.wrap_node(node, f"::slotlab::mutation::value({n}, {branch}, ", ")")
    visit(source, node)


def visit(source, node):
    inside = children(node)
    if node.kind in LABELS and inside[-1].kind not in LABELS:
        label = source.read_text(inside[0]) if len(inside) > 1 else "default"
        source.mark_branch(node, inside[-1].extent.start.offset, f"case {label}")
    if node.kind in BLOCKS:
        for child in inside if node.kind == CursorKind.COMPOUND_STMT else inside[-1:]:
            mutate_statement(source, child)
    elif node.kind == CursorKind.IF_STMT:
        mutate_if(source, node)
    elif node.kind in (CursorKind.FOR_STMT, CursorKind.CXX_FOR_RANGE_STMT):
        mutate_statement(source, inside[-1])
    elif node.kind == CursorKind.WHILE_STMT:
        mutate_condition(source, inside[-2], ("false",))
        mutate_statement(source, inside[-1])
    elif node.kind == CursorKind.CONDITIONAL_OPERATOR:
        mutate_condition(source, inside[0])
        for child in inside[1:]:
            visit(source, child)
    elif node.kind == CursorKind.RETURN_STMT:
        if inside and inside[0].type.get_canonical().kind == TypeKind.BOOL:
            mutate_condition(source, inside[0])
        elif not EXEMPT.match(source.read_text(node)):
            for child in inside:
                visit(source, child)
    elif node.kind == CursorKind.VAR_DECL:
        text = source.read_text(node)
        expressions = [child for child in inside if child.kind.is_expression()]
        if text.startswith(("constexpr", "static constexpr")):
            for child in inside:
                visit_lambdas(source, child)
        elif expressions and node.type.get_canonical().kind == TypeKind.BOOL:
            mutate_condition(source, expressions[-1])
        else:
            for child in expressions:
                visit(source, child)
    elif node.kind == CursorKind.LAMBDA_EXPR:
        if "-> std::string " not in source.read_text(node).split("{")[0]:
            visit(source, inside[-1])
    elif node.kind == CursorKind.UNARY_OPERATOR and source.read_text(node).startswith("!="):
        for child in children(unwrap(inside[0])):  # a != b, rewritten as !(a == b)
            visit(source, child)
    elif node.kind == CursorKind.CALL_EXPR and inside and inside[0].spelling == "operator<=>":
        visit(source, inside[0])  # a < b, rewritten as (a <=> b) < 0
    elif split_operator(source, node)[0] in COMPARISONS + ("&&", "||"):
        mutate_condition(source, node)
    else:
        for child in inside:
            visit(source, child)


def visit_lambdas(source, node):
    if node.kind == CursorKind.LAMBDA_EXPR:
        visit(source, node)
        return
    for child in children(node):
        visit_lambdas(source, child)


def visit_functions(sources, root, node):
    for child in children(node):
        name = child.location.file.name if child.location.file else ""
        source = sources.get(pathlib.Path(name).as_posix())
        if child.kind in (
            CursorKind.NAMESPACE,
            CursorKind.UNEXPOSED_DECL,
            CursorKind.CLASS_DECL,
            CursorKind.STRUCT_DECL,
        ):
            if source:
                visit_functions(sources, root, child)
        elif source and child.kind in FUNCTIONS and child.is_definition():
            bodies = [c for c in children(child) if c.kind == CursorKind.COMPOUND_STMT]
            is_constexpr = source.read_text(child).startswith("constexpr")
            if is_constexpr or FORMATTERS.fullmatch(child.spelling):
                continue
            source.function = child.spelling
            for body in bodies:
                source.mark_branch(body, body.extent.start.offset + 1, "is called")
                visit(source, body)


def mutate(root, names, output):
    mutants, branches = [], []
    for first in range(0, len(names), BATCH):
        batch = names[first : first + BATCH]
        sources = {
            (root / name).as_posix(): Source(name, (root / name).read_bytes(), mutants, branches)
            for name in batch
        }
        unit = Index.create().parse(
            "batch.cc",
            args=["-std=c++20", f"-I{root}"],
            unsaved_files=[("batch.cc", "".join(f'#include "{path}"\n' for path in sources))],
        )
        for problem in unit.diagnostics:
            # Clang before 16 rejects these C++20 constructs but continues to parse.
            known = re.search("reference to local binding|call to '__begin'", problem.spelling)
            if problem.severity >= problem.Error and not known:
                sys.exit(f"mutate.py: error: {problem}")
        visit_functions(sources, root, unit.cursor)
        for source in sources.values():
            path = output / source.name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(source.render())
    for name, entries in (("mutants.json", mutants), ("branches.json", branches)):
        (output / name).write_text(json.dumps(entries, indent=0) + "\n")


if __name__ == "__main__":
    mutate(pathlib.Path(sys.argv[1]), sys.argv[3:], pathlib.Path(sys.argv[2]))
