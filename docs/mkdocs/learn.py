"""MkDocs hook that publishes the page of `slotlab learn`, and links to its levels and findings."""

import re
import subprocess
from pathlib import Path

from mkdocs.utils import get_relative_url

PAGE = "learn.html"
LEVEL_FILES = sorted(Path(__file__).parents[2].glob("tools/learn/levels/*.yaml"))
LEVEL = re.compile(r"(?<!\[)`slotlab learn (\d+|sandbox)`")
FINDING = re.compile(r"\[model\]\([^)]*scenarios/findings/([\w-]+)\.yaml[^)]*\)")


def on_page_markdown(markdown, page, **_):
    def link(fragment, text):
        return f'<a href="{get_relative_url(PAGE, page.url)}#{fragment}">{text}</a>'

    def link_level(match):
        number = int(match[1]) if match[1].isdigit() else 0
        name = re.search(r"^name: (.*)", LEVEL_FILES[number].read_text(encoding="utf-8"), re.M)[1]
        return link(f"level={name}", f"level {number}" if number else "The sandbox")

    markdown = FINDING.sub(lambda m: f"{m[0]} ({link(f'finding={m[1]}', 'replay')})", markdown)
    markdown = markdown.replace("<!-- start learning -->", link("", "<b>Start the levels</b>"))
    return LEVEL.sub(link_level, markdown)


def on_post_build(config):
    command = [config["extra"]["slotlab"], "learn", "--out", f"{config['site_dir']}/{PAGE}"]
    subprocess.run(command, check=True)
