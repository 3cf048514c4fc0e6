#!/usr/bin/env python3
"""Builds the web site: every document as a page, with clusters to lead and answers to give.

site.py PROGRAM FOLDER [--play PAGE] [--repository URL]

It needs Debian's python3-markdown-it. The pages hold all they need, so any host can serve them, and
they open from disk as well. A comment in a document, which other readers of Markdown do not show,
stands for something to do:

<!-- see FILE: TEXT -->             the cluster of a scenario, at its start
<!-- do FILE PROPERTY: TEXT -->     the reader is to bring it about that an `always` is broken, or
                                    that a `sometimes` is reached
<!-- guess FILE PROPERTY: TEXT -->  holds in every order, or can be broken? `check` knows

PAGE is a playground, such as the one that holds the engine; it gets a place in the menu. With URL,
the address of the repository, links to its releases lead there, else to how it is built.
"""

import argparse
import html
import pathlib
import re
import shutil
import string
import subprocess
import sys

from markdown_it import MarkdownIt

ROOT = pathlib.Path(__file__).resolve().parents[2]
HERE = "docs/site/"
START = HERE + "start.md"
MENU = (("Slotlab", START), ("Lessons", "docs/tutorial/README.md"), ("Findings", "docs/findings.md"),
        ("Documents", "docs/index.md"))
TO_DO = re.compile(r"^<!-- (see|do|guess)\s+(\S+)((?:\s+--dialect\s+\S+)?)(?:\s+(\S+))?:\s"
                   r"(.*?) -->$", re.DOTALL | re.MULTILINE)


def anchor(heading):
    """As GitHub names the place of a heading, so that links fit both."""
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


def output_of(name):
    """The page of a file of the tree."""
    if name == START:
        return "index.html"
    return re.sub(r"\.md$", "", name) + ".html"


class Site:
    def __init__(self, options):
        self.options = options
        self.folder = pathlib.Path(options.folder)
        self.markdown = MarkdownIt("commonmark", {"html": True}).enable("table")
        self.template = string.Template((ROOT / HERE / "page.html").read_text(encoding="utf-8"))
        self.wanted = [START, "README.md", *(path.relative_to(ROOT).as_posix()
                                             for path in sorted((ROOT / "docs").rglob("*.md")))]
        self.clusters = {}  # what is shown -> its page

    def program(self, *words):
        done = subprocess.run([self.options.program, *words], cwd=ROOT, text=True,
                              capture_output=True, check=False)
        # After a truncated search `show` still writes its page, which says "inconclusive".
        if done.returncode not in ((0, 3) if words[0] == "show" else (0, 1)):
            raise SystemExit(f"slotlab {' '.join(words)}: {done.stderr}")
        return done.stdout

    # --- what there is to do

    def verdict(self, scenario, dialect, name):
        """What `check` says of a property: the verdict, and why."""
        text = self.program("check", scenario, *dialect, "--quiet")
        line = re.search(rf"^{name} +(holds|VIOLATED|reached|NOT REACHED) +(.*?)(?: \([^()]*\))?$",
                         text, re.MULTILINE)
        if not line:
            raise SystemExit(f"{scenario}: no verdict on '{name}':\n{text}")
        return line.groups()

    def cluster(self, scenario, dialect, goal):
        """The page of a scenario's cluster; its run brings about what `goal` names."""
        words = (scenario, *dialect, *((goal,) if goal else ()))
        if words not in self.clusters:
            name = re.sub(r"scenarios/|\.yaml|--dialect-", "", "-".join(words)).replace("/", "-")
            self.clusters[words] = f"clusters/{name}.html"
            path = (self.folder / self.clusters[words]).resolve()
            path.parent.mkdir(exist_ok=True)
            shown = (scenario, *dialect)
            trace = path.with_suffix(".trace")
            if goal:
                self.program("check", *shown, "--quiet", "--show", goal, "--trace", str(trace))
                shown = (str(trace),)
            self.program("show", *shown, "--as", "page", "-o", str(path))
            trace.unlink(missing_ok=True)
        return self.clusters[words]

    def to_do(self, match, up):
        kind, scenario, dialect, name, text = match.groups()
        dialect = tuple(dialect.split())
        text = f'<p class="ask">{self.markdown.renderInline(" ".join(text.split()))}</p>'
        if kind == "guess":
            return self.guess(text, *self.verdict(scenario, dialect, name))
        goal = ""
        if kind == "do":
            verdict, _ = self.verdict(scenario, dialect, name)
            if verdict not in ("VIOLATED", "reached"):
                raise SystemExit(f"{scenario}: '{name}' cannot be brought about")
            goal = f' data-goal="{name}" data-wanted="{str(verdict == "reached").lower()}"'
        page = up + self.cluster(scenario, dialect, name)
        return (f'<div class="cluster"{goal}>{text}<output class="judged" hidden></output>'
                f'<iframe src="{page}#0" title="The cluster" loading="lazy"></iframe>'
                f'<p><a href="{page}#0" target="_blank">In a window of its own</a></p></div>')

    @staticmethod
    def guess(text, verdict, because):
        if verdict == "holds":
            because = "it holds " + because
        return (f'<div class="guess" data-answer="{verdict}" data-because="{html.escape(because)}">'
                f'{text}<button value="holds">It holds, whatever happens</button> '
                '<button value="VIOLATED">It can be broken</button>'
                '<output class="judged" hidden></output></div>')

    # --- pages

    def link(self, href, name, up):
        """Where a link of the document `name` leads on the site."""
        if re.match(r"[a-z]+:|#", href):
            return href
        if "../releases" in href:
            if not self.options.repository:
                return up + "README.html#build-and-run"
            return self.options.repository + "/releases" + href.split("/releases")[1]
        target, _, place = href.partition("#")
        path = ((ROOT / name).parent / target).resolve()
        if path.is_dir():
            path = path / "README.md" if (path / "README.md").is_file() else path
        inside = path.relative_to(ROOT).as_posix()
        if inside not in self.wanted:
            self.wanted.append(inside)
        return up + output_of(inside) + ("#" + place if place else "")

    def document(self, name, up):
        text = (ROOT / name).read_text(encoding="utf-8")
        # The site assumes that the program is on the PATH.
        text = text.replace("$ build/release/slotlab", "$ slotlab")
        text = TO_DO.sub(lambda match: self.to_do(match, up), text)
        if left := re.search(r"^<!-- (?:see|do|guess)\b.*", text, re.MULTILINE):
            raise SystemExit(f"{name}: '{left[0]}': expected FILE [PROPERTY]: TEXT")
        tokens = self.markdown.parse(text)
        for i, token in enumerate(tokens):
            if token.type == "heading_open":
                token.attrSet("id", anchor(tokens[i + 1].content))
            for child in token.children or ():
                if child.type == "link_open":
                    child.attrSet("href", self.link(child.attrGet("href"), name, up))
        title = next(tokens[i + 1].content for i, token in enumerate(tokens)
                     if token.type == "heading_open")
        body = self.markdown.renderer.render(tokens, self.markdown.options, {})
        body = body.replace("<table>", '<div class="table"><table>')
        return title, body.replace("</table>", "</table></div>")

    def other(self, name, up):
        """A file as it is, or what a folder has."""
        path = ROOT / name
        title = f"<h1>{html.escape(name)}</h1>\n"
        if path.is_dir():
            files = [each for each in sorted(path.iterdir()) if each.name != "__pycache__"]
            links = [(self.link(each.name, name + "/x", up), each.name) for each in files]
            return name, title + "<ul>" + "".join(
                f'<li><a href="{href}">{text}</a></li>' for href, text in links) + "</ul>"
        text = path.read_text(encoding="utf-8", errors="replace")
        return name, f"{title}<pre><code>{html.escape(text)}</code></pre>"

    def write(self, name):
        path = self.folder / output_of(name)
        up = "../" * output_of(name).count("/")
        title, body = (self.document if name.endswith(".md") else self.other)(name, up)
        menu = [(text, output_of(target), target == name) for text, target in MENU]
        if self.options.play:
            menu.insert(1, ("Play", "play.html", False))
        links = "".join(f'<a href="{up}{href}"{" aria-current=page" if here else ""}>{text}</a>'
                        for text, href, here in menu)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(self.template.substitute(title=html.escape(title), root=up, menu=links,
                                                 body=body), encoding="utf-8")

    def build(self):
        shutil.rmtree(self.folder, ignore_errors=True)
        self.folder.mkdir(parents=True)
        colours = (ROOT / "cli/web/assets/base.css").read_text(encoding="utf-8").split("\n* {")[0]
        style = (ROOT / HERE / "site.css").read_text(encoding="utf-8")
        (self.folder / "site.css").write_text(f"{colours}\n{style}", encoding="utf-8")
        shutil.copy(ROOT / HERE / "site.js", self.folder)
        if self.options.play:
            shutil.copy(self.options.play, self.folder / "play.html")
        for name in self.wanted:  # grows: whatever a page links to becomes one
            self.write(name)
        print(f"{self.folder}/index.html: {len(self.wanted)} pages, {len(self.clusters)} clusters")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("program", type=lambda path: str(pathlib.Path(path).resolve()))
    parser.add_argument("folder")
    parser.add_argument("--play")
    parser.add_argument("--repository")
    Site(parser.parse_args()).build()


if __name__ == "__main__":
    sys.exit(main())
