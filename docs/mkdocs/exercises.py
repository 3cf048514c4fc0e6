"""MkDocs hook that replaces these comments with interactive clusters and quizzes:

    <!-- see FILE: TEXT -->             the cluster of a scenario, in its initial state
    <!-- do FILE PROPERTY: TEXT -->     an exercise: violate an invariant, or reach a goal
    <!-- guess FILE PROPERTY: TEXT -->  a quiz: does the property hold in all interleavings?

`--dialect NAME` may follow FILE. The expected answers come from `slotlab check`.
"""

import base64
import functools
import hashlib
import html
import json
import pathlib
import re
import subprocess
import tempfile
import zlib

from markdown import markdown as render_markdown
from mkdocs.exceptions import PluginError
from mkdocs.utils import get_relative_url, write_file

ROOT = pathlib.Path(__file__).resolve().parents[2]
MARKER = re.compile(
    r"^<!-- (see|do|guess)\s+(\S+)(?:\s+--dialect\s+(\S+))?(?:\s+(\S+))?:\s(.*?)\s-->$",
    re.DOTALL | re.MULTILINE,
)
FEEDBACK = '<output class="feedback"></output>'


@functools.cache
def run(program, *args):
    result = subprocess.run([program, *args], cwd=ROOT, text=True, capture_output=True, check=False)
    # After a truncated search, `show` still writes its page.
    if result.returncode not in ((0, 3) if args[0] == "show" else (0, 1)):
        raise PluginError(f"slotlab {' '.join(args)}: status {result.returncode}\n{result.stderr}")
    return result.stdout


def check_property(program, target, name, *options):
    """Returns the result for one property, and the number of states explored."""
    report = json.loads(run(program, "check", *target, "--json", *options))
    for result in report["properties"]:
        if result["name"] == name and result["verdict"] != "inconclusive":
            return result, report["states"]
    raise PluginError(f"{target[0]}: no verdict for '{name}'")


def render_quiz(program, target, name, prompt):
    result, states = check_property(program, target, name)
    reason = f"it holds in all {states:,} states"
    if result["verdict"] == "violated":
        reason = result["explanation"] or "there is a counterexample"
    return (
        f'<div class="quiz" data-answer="{result["verdict"]}" data-reason="{html.escape(reason)}">'
        f'{prompt}<button class="md-button" value="holds">It always holds</button> '
        f'<button class="md-button" value="violated">It can be violated</button>{FEEDBACK}</div>'
    )


@functools.cache
def render_cluster(program, target, goal):
    """Returns a page whose trace solves the exercise, and the attributes that define the goal.

    The page has no engine, so that it loads quickly and offers only the scenario's own faults.
    """
    options = ("--format", "html", "--no-engine")
    if not goal:
        return run(program, "show", *target, *options), ""
    with tempfile.TemporaryDirectory() as directory:
        trace = f"{directory}/solution.trace"
        result, _ = check_property(program, target, goal, "--property", goal, "--trace", trace)
        if result["trace"] is None:
            raise PluginError(f"{target[0]}: '{goal}' has no counterexample or witness")
        value = json.dumps(result["modality"] == "sometimes")
        return run(program, "show", trace, *options), f' data-goal="{goal}" data-value="{value}"'


def render_playground(program):
    """Returns the page with the engine, or None if the program was built without one."""
    command = (program, "show", "scenarios/manual/wrong-order.yaml", "--format", "html")
    return run(*command) if run(*command) != run(*command, "--no-engine") else None


def make_playground_fragment(scenario, dialect):
    """Encodes a scenario as encodeScenario() in tools/cli/web/assets/playground.js does."""
    data = zlib.compress(f"{scenario}\n".encode() + (ROOT / scenario).read_bytes(), wbits=-15)
    return f"#0&amp;s={base64.urlsafe_b64encode(data).decode().rstrip('=')}&amp;d={dialect or ''}"


def on_page_markdown(markdown, page, config, **_):
    program = config["extra"]["slotlab"]

    def publish(text, uri):
        write_file(text.encode(), f"{config['site_dir']}/{uri}")
        return get_relative_url(uri, page.url)

    def expand(marker):
        kind, scenario, dialect, name, text = marker.groups()
        target = (scenario, "--dialect", dialect) if dialect else (scenario,)
        prompt = render_markdown(" ".join(text.split()))
        if kind == "guess":
            return render_quiz(program, target, name, prompt)
        cluster, goal = render_cluster(program, target, name)
        key = hashlib.sha256(repr((target, name)).encode()).hexdigest()[:8]
        url = publish(cluster, f"clusters/{pathlib.Path(scenario).stem}-{key}.html")
        links = f'<a href="{url}#0" target="_blank">Open in a new tab</a>'
        if playground := render_playground(program):
            href = publish(playground, "playground.html")
            href += make_playground_fragment(scenario, dialect)
            links += f' · <a href="{href}">Inject other faults or edit the scenario</a>'
        return (
            f'<div class="cluster"{goal}>{prompt}{FEEDBACK}<iframe src="{url}#0" '
            f'title="Interactive cluster" loading="lazy"></iframe><p>{links}</p></div>'
        )

    markdown = MARKER.sub(expand, markdown)
    if malformed := re.search(r"^<!-- (?:see|do|guess)\b.*", markdown, re.MULTILINE):
        raise PluginError(f"{page.file.src_uri}: '{malformed[0]}': expected FILE [PROPERTY]: TEXT")
    if 'class="cluster"' in markdown:
        page.meta["hide"] = ["toc"] if page.parent else ["navigation"]  # Leave space for it.
    return markdown
