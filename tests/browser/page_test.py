"""Plays the page as a learner does, on the native server or with the site's WebAssembly engine."""

import json
import re
import subprocess
import urllib.parse

import pytest
from selenium.webdriver import Keys

from harness import ROOT, WRONG_ORDER, find_told, serve_page, split_report

pytestmark = pytest.mark.check_options("--no-frequency")

LEVELS = [path.read_text() for path in sorted((ROOT / "tools/learn/levels").glob("*.yaml"))]
AXE = ROOT / "build/browser/node_modules/axe-core/axe.min.js"
PHONE = 390, 844
STEP_4 = "B> CLUSTER SETSLOT 749 NODE B"
# Lists what does not fit. On a wide screen nothing may scroll, and the cards keep their full size.
CLIPPED = """(() => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const wide = innerWidth > 860 ? all : () => [];
    return [
        ...all('html, #task-body, #cluster, .card, #outcome, #crash-grid')
            .filter((e) => e.scrollWidth > e.clientWidth),
        ...wide('html, #task, #task-body, #stage, #cluster, #crash-grid')
            .filter((e) => e.scrollHeight > e.clientHeight),
        ...wide('#shards').filter((e) => e.style.zoom < 1),
        ...wide('#task-body').filter((e) => e.style.zoom < 0.85),
    ].map((e) => e.id || e.className || e.tagName);
})()"""
MAP_FITS = """[...document.querySelectorAll('html, #map-tables, #map button')]
    .every((e) => e.scrollWidth <= e.clientWidth)"""
# Maps the ID of each cell to [width of its bar, [outcome, width] of each segment], in pixels.
MAP_BARS = """Object.fromEntries([...document.querySelectorAll('#map .shares')].map((bar) => {
    const measure = (e) => e.getBoundingClientRect().width;
    const segments = [...bar.children].map((e) => [e.dataset.end, measure(e)]);
    return [bar.parentNode.id, [measure(bar), segments]];
}))"""
# Lists the headings that are drawn above the middle of a cell, and then the one beside it.
MAP_HEADINGS = """(id) => {
    const cell = document.getElementById(id);
    const { x, y, width, height } = cell.getBoundingClientRect();
    return [...cell.closest('table').querySelectorAll('th')].filter((heading) => {
        const { left, right, top, bottom } = heading.getBoundingClientRect();
        return (left < x + width / 2 && x + width / 2 < right) ||
            (top < y + height / 2 && y + height / 2 < bottom);
    }).map((heading) => heading.textContent);
}"""
# Lists [label, the actor at which its line starts, the actor at which it ends, mark] for each row
# of the sequence diagram. A line that is cut off ends at no actor, and its mark says why.
SEQUENCE_ROWS = """(() => {
    const actors = [...document.querySelectorAll('.sequence .actor')];
    const find = (line, end) => line && actors.find((e) =>
        Math.abs(e.getAttribute('x') - line.getAttribute(end)) < 10)?.textContent;
    return [...document.querySelectorAll('.sequence g:has(title)')].map((row) => [
        row.lastChild.textContent, ...['x1', 'x2'].map((x) => find(row.querySelector('line'), x)),
        row.querySelector('.end-mark')?.textContent]);
})()"""
# Visits each position of the run, and returns [caption, clipped elements, text] for each.
VISIT_RUN = f"""(async () => {{
    const slider = document.querySelector('#position');
    const states = [];
    for (let i = 0; i <= slider.max; ++i) {{
        slider.value = i;
        slider.dispatchEvent(new Event('input'));
        do await new Promise((resolve) => setTimeout(resolve));
        while (Number(document.body.dataset.busy));
        const read = (selector) => document.querySelector(selector).innerText;
        states.push([read('#narration'), {CLIPPED}, read('main')]);
    }}
    return states;
}})().then(arguments[0])"""
# The level that explains each term. No earlier level may show it.
TERMS = {
    2: "hash tag|CROSSSLOT",
    3: r"view|claim|\bASK\b|import|migrat|source|destination",
    5: "TRYAGAIN",
    7: "master|replica|failover|message|settle|CLUSTERDOWN",
    9: "epoch|heartbeat",
    10: "collision",
    13: "atomic|Valkey",
    14: "counterexample|checker|procedure",
}


def go_to(page, **place):
    script = """addEventListener('hashchange', () => setTimeout(arguments[1]), {once: true});
                history.replaceState(null, '', '#none');
                location.hash = arguments[0];"""
    page.execute_async_script(script, urllib.parse.urlencode(place))
    page.wait_until_idle()


def enter(page, *lines):
    """Uses a button for a line if the page has one, and otherwise the console."""
    for line in lines:
        buttons = {"settle": "#settle", "next": "#next"}
        if line.startswith(("crash", "restart", "deliver", "hold")):
            page.click(f'[data-line="{line}"]')
        elif line in buttons:
            page.click(buttons[line])
        else:
            script = "const e = document.querySelector('#input'); e.focus(); e.value = arguments[0]"
            page.execute_script(script, line)
            page.press(Keys.ENTER)


def is_solved(page):
    return "solved" in page.text("#kicker")


def list_later_terms(text, number):
    later = [terms for level, terms in TERMS.items() if level > number]
    return [word for terms in later for word in re.findall(terms, text, re.I)]


def assert_readable(page, number):
    assert page.evaluate(CLIPPED) == [], number
    text = page.evaluate("document.querySelector('main').innerText")
    assert list_later_terms(text, number) == [], number


def assert_run_is_readable(page, number):
    states = page.execute_async_script(VISIT_RUN)
    assert len(states) > 1
    for caption, clipped, text in states:
        assert (clipped, list_later_terms(text, number or 14)) == ([], []), (number, caption)


def split_settle(server, number, lines):
    """Replaces each `settle` with a `next` for each change."""
    result = []
    entry = server.call("open", level=LEVELS[number])["entries"][0]
    for line in lines:
        for each in ["next"] * 200 if line == "settle" else [line]:
            if line == "settle" and entry["next_ms"] is None:
                break
            entry = server.call("run", level=LEVELS[number], lines=result, input=each)
            result.append(each)
    return result


def write_procedure(page):
    """Solves level 14: types the first wait, and gets the second as a hint."""
    page.click("#check")
    assert "FAIL Data loss: slot 749" in page.text("#feedback")
    page.find("#procedure-text").send_keys(Keys.CONTROL, Keys.HOME)
    page.find("#procedure-text").send_keys("B> CLUSTER NODES until greatest-epoch A\n")
    page.click("#check")
    assert "FAIL Outage: slot 749 has no owner" in page.text("#feedback")
    assert_run_is_readable(page, 14)
    page.click("#hint")
    assert "B1> CLUSTER NODES until owner 749 B after line 5" in page.text("#feedback")
    page.click("#apply")
    page.click("#check")


@pytest.mark.parametrize("size", [(1366, 768), PHONE], ids=str)
def test_every_level_is_solved_and_fits(page, server, size):
    browser = page
    browser.emulate(*size)
    for number in range(1, 16):
        assert browser.text("#kicker") == f"Level {number} of 15"
        assert not browser.find("#crashes").is_displayed()
        if number == 15:
            assert "version 1" in browser.text("main")
            assert_readable(browser, number)
            browser.find('#dialect [value="handover-slot-records"]').click()
            browser.wait(lambda: "version 1" not in browser.text("main"))
        if number != 14:
            for line in server.call("open", level=LEVELS[number])["info"]["level"]["solution"]:
                assert_readable(browser, number)
                enter(browser, line)
        else:
            write_procedure(browser)
        assert is_solved(browser), number
        assert_readable(browser, number)
        assert browser.find("#crashes").is_displayed() == (number in (8, 14))
        assert ("finished the course" in browser.text("#intro")) == (number == 15)
        browser.click("#next-level")
        browser.wait(lambda: not is_solved(browser) and browser.evaluate("scrollY") == 0)
    browser.open(browser.current_url)
    assert browser.text("#solved-count") == "15/15"


def test_every_state_of_every_solution_fits(page, server):
    for number in range(14):
        level = server.call("open", level=LEVELS[number])["info"]["level"]
        lines = level["solution"] or [*(s for _, s in level["steps"][:4]), "crash B", "settle"]
        go_to(page, level=number or "sandbox", do="\n".join(split_settle(server, number, lines)))
        assert_run_is_readable(page, number)
        if number > 0:
            page.click("#restart")
            page.click("#solution")
            assert_readable(page, number)


def test_a_low_window_shrinks_the_cards_and_the_task(page):
    page.emulate(1366, 640)
    go_to(page, level=7)
    page.click("#solution")
    assert set(page.evaluate(CLIPPED)) <= {"shards", "task-body"}
    assert page.evaluate("(({scrollHeight: a, clientHeight: b}) => a <= b)(window['task-body'])")


def test_the_default_button_follows_the_task_and_solves_only_level_3(page):
    offers = {}
    for number in range(1, 14):
        go_to(page, level=number)
        for _ in range(6):
            if label := page.text("#run-step"):
                offers[number] = offers.get(number, "") + label[-1]
                page.click("#run-step")
        if page.find("#settle").is_displayed() and page.find("#settle").is_enabled():
            page.click("#settle")
        assert is_solved(page) == (number == 3), number
    assert offers == {3: "123456", 6: "2", 7: "5", 8: "45", 10: "45", 13: "1"}


def test_level_15_offers_the_attack_of_level_8_and_says_that_it_fails(page):
    go_to(page, level=15)
    for step, line in (3, "settle"), (4, "crash B"), (5, "settle"):
        assert page.text("#run-step") == f"Run step {step}"
        page.click("#run-step")
        enter(page, line)
    assert "The attack has failed" in page.text("#feedback")
    assert_readable(page, 15)


def test_level_15_explains_the_removed_rule_and_announces_the_loss(page):
    go_to(page, level=15, dialect="handover-restore-waits-for-shard")
    assert "before B1 has a copy" in page.text("#intro") and "now waits" not in page.text("#intro")
    assert_readable(page, 15)
    page.click("#run-step")
    enter(page, "crash B", "settle")
    assert page.text("#slot-status") == "The key alice is lost" and is_solved(page)


def test_a_cell_of_the_crash_map_replays_its_run(page):
    go_to(page, level=8, do=f"{STEP_4}\ncrash B\nsettle\nA> CLUSTER SETSLOT 749 NODE B")
    link = page.current_url
    page.click("#map-crashes")
    # The pointer may rest on a cell, whose meaning then replaces the usual caption.
    page.wait(lambda: len(page.find_all("#crashes td button")) == 34)
    assert page.evaluate(CLIPPED) == []
    cell = '[data-key="crash B crashes before step 5"]'
    assert "no owner" in page.text(cell)
    page.click(cell)
    page.click("#skip")
    assert page.text("#title") == "B crashes before step 5"
    assert page.text("#slot-status").startswith("Slot 749 has no owner")
    enter(page, "A> PING")
    page.click("#leave-replay")
    page.click(cell)
    page.click("#skip")
    assert "A> PING" in page.text("#log")
    page.click("#leave-replay")
    assert is_solved(page) and page.current_url == link


def test_a_mistake_has_a_reason_and_undo_starts_a_branch(page):
    go_to(page, level=8)
    page.click("#run-step")
    enter(page, "deliver B B1")
    assert "it will inherit the slot" in page.text("#feedback")
    announced = page.find("#feedback p")
    page.execute_script("document.querySelector('#position').dispatchEvent(new Event('input'))")
    page.wait_until_idle()
    assert page.find("#feedback p") == announced
    page.click("#undo-mistake")
    enter(page, "crash B", "settle")
    page.click("#hint")
    page.click("#feedback .line")
    page.press(Keys.ENTER)
    assert is_solved(page) and "has no owner" in page.text("#slot-status")
    assert len(page.find_all("#branches option")) == 2
    page.open(page.current_url)
    assert is_solved(page)


def test_the_sandbox_exports_a_run_that_a_server_confirms(page, slotlab, write_file):
    go_to(page, level="sandbox")
    for _ in range(4):
        page.click("#run-step")
    page.click("[data-node=B] .menu")
    enter(page, "crash B", "settle")
    assert "B1 is promoted in place of B, inherits slots" in page.text("#narration")
    assert "only the slots that it knew" in page.text("#narration")
    page.click("#open-export")
    script = "fetch(arguments[0].href).then((response) => response.text()).then(arguments[1])"
    trace = write_file(page.execute_async_script(script, page.find("[download]")), "run.trace")
    slotlab.expect(0, "confirmed", "check", trace, "--server", "redis-server")


def test_the_console_completes_repeats_and_shows_text_as_text(page):
    go_to(page, level=1)
    page.click("[data-node=C]")
    page.press("GET bob", Keys.ENTER)
    assert "C> GET bob" in page.text("#log") and "MOVED 8955 B" in page.text(".selected .exchange")
    page.click("[data-node=A]")
    page.press("clu", Keys.TAB, "keys", Keys.TAB, "bob", Keys.ENTER, Keys.UP, Keys.ENTER)
    assert page.text("#log").count("(integer) 8955") == 2
    enter(page, "SET {alice}<img/src=x> 1", "STE bob 1")
    assert "{alice}<img" in page.text("[data-node=A]") and not page.find_all("img")
    assert "did you mean 'SET'" in page.text("#log")
    page.press("clu", Keys.UP, Keys.UP, Keys.TAB)
    assert page.find("#input").get_attribute("value") == "SET {alice}<img/src=x> 1"


def test_the_editor_and_the_checker(page):
    go_to(page, scenario=(ROOT / WRONG_ORDER).read_text())
    page.click("#open-editor")
    page.find("#editor").send_keys("x")
    page.wait_for_text("dialog .error", "Line ")
    page.press(Keys.BACKSPACE)
    page.click("#run-scenario")
    page.wait(lambda: not page.find_all("dialog[open]"))
    page.click("#search")
    assert page.text("#slot-status") == "Slot 7 has no owner"
    go_to(page, finding="fix-deletes-keys")
    assert page.text("#slot-status") == "The key {foo}1 is lost"


def test_messages_move(page):
    page.emulate(motion="no-preference")
    go_to(page, level=8, do=STEP_4)
    page.execute_script("""new MutationObserver(() => {
        window.hasMoved ||= Boolean(document.querySelector('.moving'));
    }).observe(document.body, {childList: true})""")
    # A click can miss a message that is still moving to its place.
    moving = "[...document.querySelectorAll('.message')].some((e) => e.getAnimations().length)"
    page.wait(lambda: not page.evaluate(moving))
    enter(page, "deliver B C")
    page.wait_for_text("#narration", "C lists B instead of A as the owner of slot 749")
    assert page.evaluate("window.hasMoved")


def test_the_log_and_the_task_do_not_run_ahead_of_the_picture(page):
    page.emulate(motion="no-preference")
    go_to(page, level=7, do="A> CLUSTER SETSLOT 749 NODE B\ncrash B")
    page.execute_script("""window.seen = new Set();
        new MutationObserver(() => {
            const has = (selector, text) =>
                document.querySelector(selector).textContent.includes(text);
            const isPromoted = has('[data-node=B1]', 'master');
            seen.add(isPromoted === has('#log', 'B1 is promoted'));
            seen.add(isPromoted || !has('#kicker', 'solved'));
        }).observe(document.body, {childList: true, subtree: true})""")
    enter(page, "settle")
    page.wait(lambda: is_solved(page))
    assert page.evaluate("[...seen]") == [True]


def test_a_slot_belongs_to_the_promoted_replica_that_has_crashed(page):
    go_to(page, level="sandbox", do="crash A\nsettle\ncrash A1")
    assert page.text("#slot-status") == "Slot 749 belongs to A1, which is down"


def test_migrate_with_copy_deletes_nothing(page):
    lines = "B> CLUSTER SETSLOT 749 IMPORTING A\nA> MIGRATE B alice 0 5000 COPY"
    go_to(page, level="sandbox", do=lines)
    assert "replies OK" in page.text("#narration") and "moves" not in page.text("#narration")


def copy_link(page):
    page.execute_script("navigator.clipboard.writeText = async (text) => (window.copied = text)")
    page.click("#copy-link")
    return urllib.parse.urlsplit(page.evaluate("window.copied"))


@pytest.mark.parametrize("button", [None, "#check"])
def test_a_link_opens_the_same_run_in_another_server(browser, slotlab, server, button):
    """In level 14, the run is a counterexample of the learner's procedure."""
    with serve_page(slotlab) as teacher:
        browser.open(teacher.url)
        if button:
            go_to(browser, level=14)
            browser.click(button)
            browser.press(Keys.END)
        else:
            go_to(browser, level=8)
            enter(browser, STEP_4, "crash B", "settle", "A> CLUSTER SETSLOT 749 NODE B")
        seen = browser.text("#slot-status"), browser.text("#clock")
        link = copy_link(browser)
    assert ("are lost" if button else "has no owner") in seen[0]
    assert link[:4] == ("http", "127.0.0.1:16384", "/", "")  # the default address, and no secret
    browser.open(f"{server.url}#{link.fragment}")
    assert (browser.text("#slot-status"), browser.text("#clock")) == seen
    go_to(browser, level=1)
    enter(browser, link.geturl())  # if the port is another
    assert browser.text("#slot-status") == seen[0]


def test_a_link_to_the_start_of_a_finding_stays_there(page):
    go_to(page, finding="fix-deletes-keys", do="crash S")
    page.click("#undo")
    seen, link = page.text("#slot-status"), copy_link(page)
    page.open(page.current_url.split("#")[0] + "#" + link.fragment)
    assert page.text("#slot-status") == seen and "lost" not in seen


def test_a_link_from_the_page_of_check_opens_in_learn(browser, slotlab, server, tmp_path):
    open_answer(browser, slotlab, tmp_path, *"--crash B --between 4,5 --no-frequency".split())
    seen, link = (browser.text("#slot-status"), browser.text("#clock")), copy_link(browser)
    assert link.netloc == "127.0.0.1:16384" and seen[0] == "Slot 7 has no owner"
    browser.open(f"{server.url}#{link.fragment}")
    assert (browser.text("#slot-status"), browser.text("#clock")) == seen


def test_released_links_open(page, server):
    """Each has what the page of that commit showed."""
    for each in json.loads((ROOT / "tests/data/released/822612aa/links.json").read_text()):
        page.open(server.url + each["link"])
        shown = page.text("#slot-status"), page.text("#clock"), page.text("#feedback")
        assert shown == (each["status"], each["clock"], ""), each["title"]


@pytest.mark.parametrize("place", [{"level": "failover"}, {"finding": "fix-deletes-keys"}])
def test_a_link_has_its_run_and_keeps_its_defaults(page, place):
    go_to(page, **place)
    if "level" in place:
        enter(page, "crash A", "settle")
    seen = page.text("#task"), page.text("#clock")
    link = dict(urllib.parse.parse_qsl(copy_link(page).fragment))
    assert link.items() >= place.items() and link["version"] and link["do"]
    go_to(page, **link)
    assert (page.text("#task"), page.text("#clock")) == seen
    other = "servers.node-timeout-ms=2000" if "level" in place else "network.streams=3"
    go_to(page, **link | {"defaults": f"{link['defaults']} {other}"})
    assert (page.text("#task"), page.text("#clock")) != seen


@pytest.mark.parametrize("place", [{"level": "16"}, {"level": "epoch"}, {"finding": "fix"}])
def test_a_link_to_an_unknown_place_is_an_error(browser, server, place):
    browser.open(f"{server.url}#{urllib.parse.urlencode(place)}")
    ((kind, name),) = place.items()
    assert browser.text("#feedback") == f"Error: there is no {kind} '{name}'."


def test_a_link_is_untrusted(page, tmp_path):
    markup = "<img src=x onerror=alert(1)>"
    cluster = "cluster: {masters: 3}"
    go_to(page, scenario=f'title: "{markup}"\ndescription: "[a](javascript:a) {markup}"\n{cluster}')
    assert page.text("#title") == markup and not page.find_all("img, #task a")
    go_to(page, level="sandbox", do=f"save {tmp_path}/run.trace")
    assert list(tmp_path.iterdir()) == []


def test_level_10_shows_the_loss_and_the_smaller_id(page):
    go_to(page, level=10)
    assert "smaller ID than B" in page.text("[data-node=A]")
    assert "smaller ID" not in page.text("[data-node=B]")
    page.click("#run-step")
    page.click("#settle")
    assert page.text("#slot-status.bad") == "The keys alice and {alice}:cart are lost"
    assert "GET alice" in page.text("#probes")


@pytest.mark.parametrize(
    "lines",
    [
        "A> SET {alice}x 1; A> DEL {alice}x; A> DEL alice",
        "hold A A1; A> SET {alice}x 1 PX 500; crash A; release A A1; settle; restart A",
    ],
)
def test_a_key_that_is_deleted_or_expires_is_not_lost(page, lines):
    go_to(page, level="sandbox", do=lines.replace("; ", "\n") + "\nsettle")
    assert "lost" not in page.text("#slot-status")


def test_half_of_a_laptop_screen_shows_the_nodes(page):
    page.emulate(683, 768)
    for number in range(1, 16):
        go_to(page, level=number)
        cards = "[...document.querySelectorAll('.card')].map((e) => e.getBoundingClientRect())"
        assert page.evaluate(f"{cards}.every((r) => r.top >= 0 && r.bottom <= innerHeight)"), number


def test_a_damaged_engine_is_reported(browser, slotlab, tmp_path):
    path = tmp_path / "page.html"
    page = slotlab.output("show", WRONG_ORDER, "--format", "html")
    path.write_text(page.replace('id="engine">', 'id="engine">!'), encoding="utf-8")
    browser.open(path.as_uri() + "#do=next")
    assert "the engine cannot run" in browser.text("#feedback")


def test_show_writes_a_page_that_replays_without_an_engine(browser, slotlab, tmp_path):
    path = tmp_path / "page.html"
    page = slotlab.output("show", WRONG_ORDER, "--format", "html")
    # As from a program that was built without the engine.
    head, marker, rest = page.partition('id="engine">')
    path.write_text(head + marker + rest[rest.index("</script>") :], encoding="utf-8")
    browser.open(path.as_uri())
    assert browser.text("#slot-status") == "Slot 7 has no owner"
    browser.press(Keys.HOME, Keys.RIGHT)
    assert "B starts to import slot 7" in browser.text("#narration")
    browser.open(browser.current_url)
    assert "B starts to import slot 7" in browser.text("#narration")
    browser.click("#open-sequence")
    assert "IMPORTING A" in browser.text(".sequence")


def open_answer(browser, slotlab, tmp_path, *args, name="check"):
    """Opens the page of --open, and returns the JSON of the same command."""
    command = [slotlab.path, name, *args, "--open", "--json"]
    env = {"TMPDIR": str(tmp_path), "PATH": str(tmp_path)}  # It has no opener.
    result = subprocess.run(command, env=env, text=True, capture_output=True, check=False)
    (path,) = tmp_path.glob("*/slotlab.html")
    assert str(path) in result.stderr
    browser.open(path.as_uri())
    return json.loads(result.stdout)


def join_words(text):
    return " ".join(text.split())


def assert_has_the_report(browser, report):
    """The page has the terminal's first paragraph, and its labelled lines."""
    banner, *paragraphs = re.sub(r"(?m)^More .*(\n .*)*", "", report).split("\n\n")
    assert join_words(browser.find(".result").text).replace(":", "", 1) == join_words(banner)
    labelled = [each for each in paragraphs if re.match(r"\w[\w ]{8}  \S", each)
                and "  In the end\n" not in each]
    terms = [each.text for each in browser.find_all("#intro > dl")]
    assert labelled and list(map(join_words, terms)) == list(map(join_words, labelled))
    assert join_words(browser.find("#endings").text) == split_report(report)["Table"]


def assert_has_the_story(browser, report):
    """The page tells the same run. The terminal does not repeat a time."""
    words, previous = [browser.text("#intro h3")], None
    cells = [each.text for each in browser.find_all("#causes span")]
    for time, sentence in zip(cells[::2], cells[1::2]):
        words += [sentence] if time == previous else [time, sentence]
        previous = time
    assert " ".join(words) == split_report(report)["Story"]


def test_each_row_plays_its_own_run(browser, timed, tmp_path):
    question = "--crash B --between 4,5 --masters 3".split()
    for ending in open_answer(browser, timed, tmp_path, *question)["endings"]:
        browser.click(f"[data-key='ending {ending['name']}']")
        story = ending["example"]["story"]
        browser.wait_for_text("#causes", story[-1]["text"])
        assert [each.text for each in browser.find_all("#causes span")][1::2] == [
            line["text"] for line in story]
        crash = next(i for i, line in enumerate(story, 1) if line["kind"] == "fault")
        browser.click(f"#causes li:nth-child({crash}) button")
        assert "down" in browser.text("[data-node=B]")
        browser.click("#causes li:nth-child(1) button")
        assert "down" not in browser.text("[data-node=B]")


def test_the_page_has_the_answer_and_the_run_of_the_terminal(browser, timed, tmp_path):
    question = "--crash A --between 1,2 --delays 0 --runs 3".split()
    open_answer(browser, timed, tmp_path, *question)
    report = timed.output("check", *question, status=1)
    assert_has_the_report(browser, report)
    assert browser.find_all(".result.bad")
    for title in browser.text("#title"), browser.title:
        assert "A crashes between steps 1 and 2" in title
    assert_has_the_story(browser, report)


def test_the_page_has_the_shards_afterwards(browser, timed, tmp_path):
    open_answer(browser, timed, tmp_path, *"operations/remove-a-shard --delays 0 --runs 1".split())
    assert "D D1 -> none" in browser.text("#shards-afterwards")
    assert browser.evaluate("document.querySelectorAll('[id=shards]').length") == 1


@pytest.mark.parametrize("order, colour", [("1,2,3,4,5,6", "good"), ("1,2,3,5,4,6", "warn")])
def test_all_clear_with_a_warning_is_not_green(browser, timed, tmp_path, order, colour):
    question = f"--order {order} --crash none --masters 3 --delays 0 --runs 20".split()
    assert open_answer(browser, timed, tmp_path, *question)["answer"] == "NO FAILURE FOUND"
    assert_has_the_report(browser, timed.output("check", *question))
    text = browser.text(f".result.{colour}")
    assert bool(re.search(r"redirected in a loop.* lasts [\d.]+ ms", text)) == (colour == "warn")


def list_sequence_rows(browser):
    browser.click("#open-sequence")
    rows = [tuple(row) for row in browser.evaluate(SEQUENCE_ROWS)]
    browser.press(Keys.ESCAPE)
    return rows


@pytest.mark.parametrize("window", ["4,5", "6,end"])
def test_the_sequence_diagram_cuts_off_the_lost_claim(browser, slotlab, tmp_path, window):
    question = ["--crash", "B", "--between", window, "--no-frequency"]
    open_answer(browser, slotlab, tmp_path, *question)
    assert_has_the_report(browser, slotlab.output("check", *question, status=1))
    rows = list_sequence_rows(browser)
    step_4 = rows.index(("CLUSTER SETSLOT 7 NODE B", "operator", "B", None))
    lost = rows.index(("gossip to B1: lost", "B", None, "✕"))
    assert step_4 < lost < rows.index(("B crashes permanently", None, None, None))
    assert not [row for row in rows[step_4:] if row[1:3] == ("B", "B1")]
    browser.press(Keys.HOME, Keys.RIGHT)  # B has sent no claim yet.
    assert list_sequence_rows(browser) == rows[:1]


def test_the_sequence_diagram_says_how_late_a_message_is(browser, slotlab, tmp_path):
    question = ["findings/drained-master-loses-last-slot", "--no-frequency"]
    open_answer(browser, slotlab, tmp_path, *question)
    assert_has_the_report(browser, slotlab.output("check", *question))
    rows = list_sequence_rows(browser)
    # Valkey waits 2 s for its replicas. SOURCE: Valkey 9.1.0, clusterCommandSetSlot.
    late = rows.index(("replication to B1: at least 2.0 s late", "B", None, "⋯"))
    last_step_4 = rows.index(("CLUSTER SETSLOT 1 NODE B", "operator", "B", None))
    # No later message of that stream overtakes it.
    arrivals = [i for i, row in enumerate(rows) if i > late and row[1:3] == ("B", "B1")]
    assert arrivals[0] > last_step_4


def test_last_frame_is_the_state_of_the_headline(browser, slotlab, tmp_path):
    open_answer(browser, slotlab, tmp_path, *"--crash A --between 1,2 --runs 3".split())
    assert "clients of B get CLUSTERDOWN" in browser.text("#endings")
    assert browser.text("#shards").count("refuses clients") == 1
    assert "Outage in 3 of only 3 runs" in browser.text(".result")
    assert "until someone acts" in browser.text("#plot text.damage")


def test_all_clear_shows_a_run_with_the_fault(browser, slotlab, tmp_path):
    question = "--crash B --between start,1 --masters 3 --delays 0 --runs 3".split()
    assert open_answer(browser, slotlab, tmp_path, *question)["outcome"] == "unfinished"
    assert "Unfinished in 3 of only 3" in browser.text(".result")
    assert "down" in browser.text("#shards")


def test_causes_lead_to_their_events(browser, slotlab, tmp_path):
    question = "--crash B --between 4,5 --no-frequency".split()
    report = open_answer(browser, slotlab, tmp_path, *question)
    story = [line["text"] for line in find_told(report)["example"]["story"]]
    for event in "B takes slot 7", "B1 is promoted", "B crashes":
        number = next(i for i, text in enumerate(story, 1) if event in text)
        browser.click(f"#causes li:nth-child({number}) button")
        assert event in browser.text("#causes .current") and event in browser.text("#narration")


def test_the_page_of_a_collision_agrees_with_the_report(browser, slotlab, tmp_path):
    open_answer(browser, slotlab, tmp_path, "epochs/collision")
    answer = join_words(browser.find(".result").text).removeprefix("FOUND: ")
    assert "takes epoch 3" in answer
    assert answer in " ".join(slotlab.output("check", "epochs/collision").split())
    assert "smaller ID than B" in browser.text("[data-node=A]")


def test_no_window_is_too_small_for_the_plot(browser, slotlab, tmp_path):
    open_answer(browser, slotlab, tmp_path, *"--slots 0-99 --crash A --delays 0 --runs 2".split())
    for size in 400, 250, 200, 100, 1, 1366:
        browser.emulate(size, size)
        browser.execute_script("dispatchEvent(new Event('resize'))")
        assert 0 < len(browser.find_all("#plot text")) < 100, size


def test_a_cell_of_the_map_has_the_cause_of_check(browser, timed, tmp_path):
    question = "--process B --delays 0 --runs 5".split()
    cells = open_answer(browser, timed, tmp_path, *question, name="crash-points")["cells"]
    for i, cell in enumerate(cells):
        lines = [": ".join(filter(None, (x["text"], x.get("needs")))) for x in cell["lines"]]
        assert [each.text for each in browser.find_all(f"#cell-{i} .end")] == lines

    def assert_shows(title):
        assert browser.text("#title") == title
        text = timed.output(*browser.text("#command").split()[1:], status=1)
        assert_has_the_story(browser, text)

    browser.click('[aria-label^="B crashes between 2 and 3"]')
    browser.wait_for_text("#narration", "B crashes")  # The run plays.
    browser.press(Keys.END)
    assert_shows("B crashes between 2 and 3")
    browser.click("#to-map")
    browser.press(Keys.UP, Keys.RIGHT, Keys.ENTER)
    browser.press(Keys.END)
    assert_shows("B restarts between 1 and 2")
    for width in 400, 1366:
        browser.emulate(width)
        browser.open(browser.current_url)
        assert browser.text("#title") == "B restarts between 1 and 2"
        assert browser.evaluate(MAP_FITS)


def assert_bars_are_proportional(browser, cells):
    bars = browser.evaluate(MAP_BARS)
    assert len(bars) == len(cells)
    for i, cell in enumerate(cells):
        width, segments = bars[f"cell-{i}"]
        timed_runs = cell["timed_runs"]
        counts = {end: each["runs"] for end, each in timed_runs["outcomes"].items() if each["runs"]}
        expected = {end: width * runs / timed_runs["runs"] for end, runs in counts.items()}
        assert width > 80 and dict(segments) == pytest.approx(expected, abs=0.5), cell["label"]


def test_the_map_has_each_step_once_and_proportional_bars(browser, timed, tmp_path):
    question = "--delays 0 --runs 20".split()
    cells = open_answer(browser, timed, tmp_path, *question, name="crash-points")["cells"]
    assert any(line["runs"] == 0 for cell in cells for line in cell["lines"])  # has no segment
    windows = {"between " + x["between"].replace(",", " and ") for x in cells if x["between"]}
    assert len(windows) == 7
    for width in 390, 1280:
        browser.emulate(width)
        assert browser.evaluate(MAP_FITS)
        assert_bars_are_proportional(browser, cells)
        text = browser.find("#map-tables").text
        for label in *windows, "1. SETSLOT IMPORTING on B", "6. SETSLOT NODE on C":
            assert text.count(label) == 1, label

    # Each cell is below the heading of its fault, and beside the label of its window.
    for i, cell in enumerate(cells):
        *headings, label = browser.evaluate(f"({MAP_HEADINGS})('cell-{i}')")
        if cell["between"]:
            assert label.startswith("between " + cell["between"].replace(",", " and "))
            assert re.fullmatch(f"(the )?{cell['process']}.* {cell['failure']}", " ".join(headings))
        else:
            assert [label, *headings] == [cell["process"], cell["failure"]]

    browser.find('[aria-label^="The operator stops between 1 and 2"]').send_keys(Keys.DOWN)
    browser.press(*[Keys.RIGHT] * 4)
    assert browser.evaluate("document.activeElement.title").startswith("B crashes between 2 and 3")


def test_the_map_of_methods_has_proportional_bars(browser, timed, tmp_path):
    question = "--methods --masters 3 --keys 3 --delays 0 --runs 5".split()
    cells = open_answer(browser, timed, tmp_path, *question, name="crash-points")["cells"]
    for width in 390, 1280:
        browser.emulate(width)
        assert browser.evaluate(MAP_FITS)
        assert_bars_are_proportional(browser, cells)


def test_a_map_without_timed_runs_has_no_bars(browser, timed, tmp_path):
    question = "reshard --process operator --delays 0 --no-frequency".split()
    cells = open_answer(browser, timed, tmp_path, *question, name="crash-points")["cells"]
    assert len(browser.find_all("#map button")) == len(cells)
    assert not browser.find_all("#map .shares")


@pytest.mark.parametrize(
    "question, marks",
    [
        ("--crash A --keys 100 --runs 20", {"fault", "failover", "damage"}),
        ("--slots 0-999 --crash B --runs 3", {"fault", "failover"}),
        ("--failover B --keys 100 --runs 5", {"fault", "failover"}),
        ("--slots 0-99 --crash none --delays 0 --runs 2", set()),
    ],
)
def test_totals_of_the_plot_are_those_of_the_json(browser, timed, tmp_path, question, marks):
    open_answer(browser, timed, tmp_path, *question.split())
    seed = re.search(r"\(seed (\d+)", browser.text("#report"))[1]
    only_run = (*question.split()[:-1], 1, "--seed", seed, "--max-depth", 1, "--json")
    worst = json.loads(timed.run("check", *only_run).stdout)["timed_runs"]["worst_run"]
    failed = sum(count for name, count in worst.items() if name.startswith("failed_"))
    served = worst["commands"] - worst["redirected"] - failed
    assert served > 0 and (failed > 0 if marks else worst["redirected"] > 0)
    for kind, total in ("served", served), ("redirected", worst["redirected"]), ("failed", failed):
        bars = f"[...document.querySelectorAll('#plot .{kind}')].map((bar) => +bar.dataset.count)"
        assert sum(browser.evaluate(bars)) == total
        assert browser.text(f"#legend .{kind} b") == f"{total:,}"
    assert browser.text("#legend .moved b") == f"{worst['slots_moved'] if marks else 100:,}"
    writes = worst["writes_lost"] + worst["writes_unreplicated"]
    assert (browser.text("#legend .lost-write b") or "0") == f"{writes:,}"
    assert all(browser.find_all(f"#plot .{kind}") for kind in marks)


@pytest.mark.parametrize("size, scheme", [((1366, 768), "light"), ((390, 844), "dark")])
def test_no_accessibility_violations(page, size, scheme):
    page.emulate(*size, scheme)
    page.execute_script(AXE.read_text())
    script = "axe.run().then((r) => arguments[0](r.violations.map((v) => [v.id, v.nodes[0].html])))"
    go_to(page, level="sandbox", do=f"{STEP_4}\ncrash C\nhold B A")
    assert page.execute_async_script(script) == []
    go_to(page, level=9, do="B> SET alice 1\nsettle")
    assert page.execute_async_script(script) == []
