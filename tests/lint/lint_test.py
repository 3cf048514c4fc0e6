"""Tests that each lint rule rejects a small violating file and accepts a conforming one."""

import pytest

import lint

LISTING = {"sim/CMakeLists.txt": "slotlab_library(x SOURCES model.cc search/a.cc)\n"}


@pytest.fixture
def check(tmp_path):
    """Lints a tree given as {name: text} and returns "line: message" for each error."""
    def run(files):
        for name, text in files.items():
            path = tmp_path / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(text if isinstance(text, bytes) else text.encode())
        return [f"{number}: {message}" for _, number, message in lint.check_tree(tmp_path)]
    return run


def make_header(body):
    return f"// File comment.\n#pragma once\n{body}\n"


@pytest.mark.parametrize("lower, higher", [
    ("sim/time", "models/protocol"), ("sim/time", "tools/cli/report"),
    ("tools/learn/route", "tools/cli/report"), ("tools/cli/report", "tests/tools/cli"),
    ("models/scenario", "tools/cluster"),
    ("tools/cli/report", "tools/cli/commands"), ("sim/system", "sim/search"),
    ("models/protocol", "models/node"), ("models/node", "models/scenario"),
    ("tools/servers/process", "tools/servers/compare"),
    ("tools/check/search", "tools/check/fuzz"),
    ("models/node/ownership", "models/node/failover"),
    ("models/node/serving", "models/node/commands")])
def test_includes_point_down(check, lower, higher):
    assert check({f"{higher}/a.h": make_header(f'#include "{lower}/a.h"')}) == []
    assert check({f"{lower}/a.h": make_header(f'#include "{higher}/a.h"')}) == [
        f"3: {higher}/a.h is not in a lower layer"]


@pytest.mark.parametrize("name, included, message", [
    ("models/operator/a.h", "models/node/state.h", "not in a lower layer"),
    ("models/client/a.h", "models/node/state.h", "not in a lower layer"),
    ("models/textbook/a.h", "models/protocol/slots.h", "not in a lower layer"),
    ("sim/other/a.h", "sim/base/assert.h", "has no layer"),
    ("sim/time/a.h", "instant.h", "relative to the repository root")])
def test_rejects_other_includes(check, name, included, message):
    [error] = check({name: make_header(f'#include "{included}"')})
    assert message in error


@pytest.mark.parametrize("code", [
    "std::unordered_map<int, int> m;", "#include <random>", "std::mt19937 g;", "int x = rand();",
    "#include <chrono>", "std::thread t;", "thread_local int x;", 'std::getenv("HOME");',
    "sleep(1);", "boost::unordered_flat_map<int, int> m;", "std::uintptr_t p;", "std::locale l;",
    "std::filesystem::current_path();", "std::regex r;", "#include <yaml-cpp/yaml.h>",
    "#include <fmt/format.h>", "#include <linux/seccomp.h>", "malloc_trim(0);"])
def test_rejects_restricted_interface(check, code):
    [error] = check({"models/protocol/a.h": make_header(code)})
    assert error.startswith("3: ") and "not allowed" in error


@pytest.mark.parametrize("code", [
    'line.find("->-");', 'error.starts_with("MOVED ");', r'bytes.find("\r\n");', 'key == "heal";',
    "scenario.expects.push_back({});", "dynamic_cast<cluster::ProcessCluster*>(c);",
    "sim::WorkerPool pool(2);"])
def test_rejects_second_copy(check, code):
    [error] = check({"tools/check/fuzz/a.h": make_header(code)})
    assert error.startswith("3: ") and "not allowed" in error


@pytest.mark.parametrize("code", [
    'violation.explanation.find("slot");', 'each.text.starts_with("on ");',
    "split_whitespace(run->outcome);", 'describe_epoch(run, node).ends_with("BUMPEPOCH");'])
def test_rejects_search_within_own_message(check, code):
    assert check({"tools/servers/test/a.h": make_header('reply.text.starts_with("ERR");')}) == []
    [error] = check({"tools/servers/test/a.h": make_header(code)})
    assert error.startswith("3: a search within a message")


@pytest.mark.parametrize("row", ['const char* kNoCycle = "no-cycle";', '{.name = "no-cycle"};'])
def test_rejects_name_of_property_outside_registry(check, row):
    comment = make_header('// Not "no-cycle".')
    assert check({"models/properties/a.h": make_header(row), "tools/cluster/a.h": comment}) == []
    [error] = check({"tools/cluster/a.h": make_header('bool b = name == "no-cycle";')})
    assert error.startswith('3: "no-cycle" is not allowed')


@pytest.mark.parametrize("code", [
    "#include <CLI/CLI.hpp>", "void f(CLI::App&);", "std::cout << 1;", "fmt::print(x);",
    'std::printf("x");', "isatty(1);", "write(STDERR_FILENO);", "ExitStatus f();", "std::exit(1);"])
def test_only_cli_sees_arguments_terminal_and_exit_status(check, code):
    assert check({"tools/cli/report/a.h": make_header(code)}) == []
    [error] = check({"tools/learn/route/a.h": make_header(code)})
    assert "not allowed" in error


@pytest.mark.parametrize("body, message", [
    ("// " + "x" * 98, "101 columns"), ("int a; ", "trailing whitespace"), ("\tint a;", "tab"),
    ("// TO" "DO", "unfinished"), ('auto p = "/' 'tmp/x";', "machine-specific"),
    ("// See docs/a.md.", "does not exist"), ("", "empty last line")])
def test_rejects_line(check, body, message):
    [error] = check({"sim/base/a.h": make_header(body)})
    assert error.startswith("3: ") and message in error


@pytest.mark.parametrize("name, text, message", [
    ("sim/base/a.h", "#pragma once\n", "1: missing file comment"),
    ("sim/model.cc", "int a;\n", "1: missing file comment"),
    ("sim/base/a.h", "// A.\n", "1: missing #pragma once"),
    ("sim/base/a.h", "// A.\n#pragma once", "2: missing final newline"),
    ("docs/a.md", "Text\n", "1: 0 titles"),
    ("docs/a.md", "# One\n\n# Two\n", "3: 2 titles"),
    ("docs/a.md", "# A\n[b](b.md#c)\n", "2: dead link"),
    ("docs/a.md", "# A\n[b](#b)\n```\n# B\n```\n", "2: 0 headings match #b"),
    ("docs/a.md", "# A\n[b](a.md#b)\n## B\n### `B`\n", "2: 2 headings match a.md#b"),
    ("docs/a.md", b"\xff\xfe", "not UTF-8"),
    ("scenarios/a.yaml", "title: A\n", "needs 'description'"),
    ("scenarios/a.yaml", "description: A\n", "needs 'title'"),
    (lint.ARCHITECTURE, "# A\n", "no row for sim"),
    (lint.ARCHITECTURE, "# A\n| `sim` | a |\n| `sim/b` | b |\n", "3: sim/b does not exist")])
def test_rejects_file(check, name, text, message):
    [error] = check({**LISTING, name: text})
    assert message in error


def test_limits_the_number_of_pages(check):
    pages = {f"docs/{number}.md": "# A\n" for number in range(lint.MAX_PAGES - 1)}
    pages[lint.ARCHITECTURE] = "# A\n"
    assert check(pages) == []
    [error] = check({**pages, "docs/a/b.md": "# B\n"})
    assert f"{lint.MAX_PAGES + 1} pages" in error


def test_accepts_conforming_files(check):
    assert check({
        **LISTING,
        "sim/model.h": make_header('// std::thread\nauto a = "rand()"; /* getenv\n */\n'
                                   "int operand(int recommend = 75'489'733);"),
        "sim/model.cc": "int a;\n",
        "sim/os/a.h": make_header("#include <chrono>\n#include <sys/prctl.h>"),
        "sim/search/a.cc": "// A.\n#include <thread>\nboost::unordered_flat_map<int, int> m;\n",
        "docs/a.md": f"# A\n[a](a.md#a)\n| {'x' * 120} |\n```\n# {'y' * 120}\n```\n",
        "scenarios/a.yaml": "title: A\ndescription: B\n",
        "tests/data/a.yaml": b"\xff\xfe"}) == []


@pytest.mark.parametrize("second, is_duplicate", [
    ("namespace a {\nclass T final : public X {};\n}", True),
    ("namespace a {\nnamespace {\nstruct T {};\n}\n}", False),
    ("namespace a {\nstruct X {\n  struct T {};\n};\n}", False),
    ("namespace a {\nstruct T;\n}", False),
    ("namespace b {\nstruct T {};\n}", False)])
def test_one_definition_rule(check, second, is_duplicate):
    errors = check({"sim/time/a.h": make_header("namespace a {\nstruct T {};\n}"),
                    "sim/time/b.h": make_header(second)})
    assert errors == (["4: a::T is already defined in sim/time/a.h"] if is_duplicate else [])


@pytest.mark.parametrize("before, head, tail", [
    ("", "int f(int a) {", "}"),
    ("namespace a {\nint b = g(1);\n", "template <class T>\nauto f(T a)\n    -> int {", "}"),
    ("class A : public B {\n  int g() { return 1; }\n private:\n", "  int f() const {", "  }"),
    ("", "A::A(int b) : b_{b},\n    c_(g({1})), d_{} {", "}"),
    ("void g(A a = {});\n", "void f(A a = {},\n       B b = {.c = 1}) {", "}"),
    ("", "struct stat f() {", "}"),
    ("", "void f() {\n  struct L {\n    void g() {}\n  };\n  h([] {", "  });\n}"),
    ("#define A(b) \\\n  {\n", 'bool operator()(A a) {\n  g("}");  // }', "}")])
def test_limits_length_of_function(check, before, head, tail):
    def check_length(length):
        body = "  g();\n" * (length - 2 - (head + tail).count("\n"))
        return check({"sim/base/a.h": make_header(f"{before}{head}\n{body}{tail}")})

    assert check_length(70) == []
    first_line = 3 + before.count("\n")
    assert check_length(71) == [f"{first_line}: a function of 71 lines; the limit is 70"]


@pytest.mark.parametrize("head, row", [
    ("struct A {", "  int f() { return 1; }"), ("const A kTable[] = {", "    {1, [] { g(); }},")])
def test_accepts_long_type_or_table(check, head, row):
    assert check({"sim/base/a.h": make_header("\n".join([head, *[row] * 80, "};"]))}) == []


def test_prints_errors_and_fails(tmp_path, capsys):
    (tmp_path / "a.md").write_text("no title\n")
    assert lint.main([tmp_path]) == 1
    assert capsys.readouterr().out == "a.md:1: error: 0 titles; expected one\n"
