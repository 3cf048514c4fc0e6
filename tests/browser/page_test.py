"""Tests the page of `slotlab show --format html` with real key presses and clicks.

Each test runs with and without the WebAssembly engine.
"""

import pathlib
import re
import time

import pytest
from selenium.webdriver.common.keys import Keys

from harness import ROOT, WRONG_ORDER

RIGHT_ORDER_WITH_FAULTS = "scenarios/manual/right-order.yaml"


@pytest.fixture(scope="module", params=[["--no-engine"], []], ids=["static", "engine"])
def show(make_page, request):
    return lambda *args: make_page(*args, *request.param)


@pytest.fixture(scope="module")
def page(show):
    return show(WRONG_ORDER)


def read_node_labels(browser):
    return [node.get_attribute("aria-label") for node in browser.find_all("#picture .node")]


def test_needs_no_network(page):
    text = page.read_text(encoding="utf-8")
    assert not re.search(r'(src|href)="(https?:)?//', text)
    assert not re.search(r"@import|url\(|fetch\(|XMLHttpRequest|\nimport |\nexport ", text)


def test_opens_at_the_violation(browser, page):
    browser.open(page)
    assert browser.text("#count") == "4 / 5"
    assert browser.text("#headline") == "Slot 7 has no owner."
    assert browser.text("#detail") == "No node serves its keys."
    assert "CLUSTER SETSLOT 7 NODE B (sent to A)" in browser.text("#event-caption")
    assert "to B: assign slot 7 to B" in browser.text("#events")


def test_static_page_reports_that_it_has_no_engine(browser, make_page):
    browser.open(make_page(WRONG_ORDER, "--no-engine"))
    assert "does not include the WebAssembly engine" in browser.find("header").text
    assert not browser.find("#toolbar").is_displayed()


def test_nodes_point_to_the_owner_in_their_view(browser, page):
    browser.open(page, "#0")
    assert read_node_labels(browser) == ["A: owner: self", "B: owner: A", "C: owner: A"]
    assert len(browser.find_all("#picture .owner-arrow")) == 2
    assert len(browser.find_all("#picture .token:not(.unowned)")) == 1
    assert browser.text("#headline") == "Slot 7 belongs to A."
    browser.open(page, "#4")
    assert read_node_labels(browser) == ["A: owner: B", "B: owner: A", "C: owner: A"]
    assert len(browser.find_all("#picture .owner-arrow")) == 3
    assert len(browser.find_all("#picture .token.unowned")) == 1


def test_selects_another_slot(browser, show):
    browser.open(show("scenarios/tools/reshard-two.yaml", "--seed", 2), "#0")
    assert browser.text("#headline") == "Slot 1 belongs to A."
    browser.find("#slots").send_keys(Keys.DOWN)
    assert browser.text("#cluster-title") == "Owner of slot 2"
    assert browser.text("#headline") == "Slot 2 belongs to A."


def test_opens_with_the_affected_slot_selected(browser, show, write_file):
    text = (ROOT / WRONG_ORDER).read_text().replace("[7, anchor]", "[3, 7, anchor]")
    browser.open(show(write_file(text)))
    assert browser.text("#slots option") == "3"
    assert browser.text("#cluster-title") == "Owner of slot 7"


def test_draws_every_link_of_a_group_partition(browser, show, slotlab, write_file, tmp_path):
    text = (ROOT / WRONG_ORDER).read_text()
    scenario = write_file(text.replace("faults:", "faults:\n  - {partition: [[A], [B, C]]}"))
    trace = tmp_path / "run.trace"
    slotlab.output("step", scenario, "--do", f"take partitioned; save {trace}")
    browser.open(show(trace), "#1")
    assert len(browser.find_all("#picture .partition")) == 2


def test_clicking_a_node_shows_its_local_view(browser, page):
    browser.open(page, "#4")
    browser.click("#node-B")
    assert "importing 7 from A" in browser.text("#card")
    assert "1638" not in browser.text("#card"), "anchor slots are hidden"
    browser.press(Keys.ENTER)  # The node keeps the focus.
    assert not browser.find("#card").is_displayed()


def test_steps_with_buttons(browser, page):
    browser.open(page, "#0")
    browser.click("#next")
    assert browser.text("#count") == "1 / 5"
    assert "CLUSTER SETSLOT 7 IMPORTING A" in browser.text("#event-caption")
    assert "B: importing 7 from A" in browser.text("#changes")
    for button, position in (("#last", 5), ("#previous", 4), ("#first", 0)):
        browser.click(button)
        assert browser.text("#count") == f"{position} / 5"
    assert not browser.find("#previous").is_enabled()


def test_steps_with_keys(browser, page):
    browser.open(page, "#0")
    keys = "RIGHT RIGHT RIGHT LEFT END RIGHT PAGE_UP PAGE_DOWN HOME LEFT END".split()
    for key, position in zip(keys, (1, 2, 3, 2, 5, 5, 0, 5, 0, 0, 5), strict=True):
        browser.press(getattr(Keys, key))
        assert browser.text("#count") == f"{position} / 5"
    assert "operator aborts" in browser.text("#event-caption")
    assert "slot 7 has no owner" in browser.text("#properties")


def test_steps_with_slider_and_diagram(browser, page):
    browser.open(page)
    browser.evaluate("document.getElementById('slider').focus()")
    browser.press(Keys.END, Keys.LEFT)
    assert "step 5 CLUSTER SETSLOT 7 NODE B" in browser.text("#event-caption")
    assert "slot-has-owner: slot 7 has no owner" in browser.text("#changes")
    assert browser.evaluate("location.hash") == "#4"
    browser.click("#row-2")
    assert browser.text("#count") == "2 / 5"
    browser.press(Keys.DOWN)  # The click moved the focus to the diagram.
    assert browser.text("#count") == "3 / 5"


def test_playback_restarts_from_the_end_and_stops_on_a_key(browser, page):
    browser.open(page, "#5")
    # Record the positions in the page, because polling could miss one on a busy machine.
    browser.execute_script("""
        const count = document.getElementById("count");
        window.positions = [];
        new MutationObserver(() => positions.push(count.textContent))
          .observe(count, {childList: true});""")
    browser.click("#play")
    browser.wait(lambda: len(browser.evaluate("positions")) >= 2)
    browser.press(Keys.RIGHT)
    positions = browser.evaluate("positions")
    assert positions[:3] == ["0 / 5", "1 / 5", "2 / 5"]
    time.sleep(1.5)  # longer than the playback interval
    assert browser.evaluate("positions") == positions


def test_tab_key_reaches_every_control(browser, page):
    browser.open(page, "#4")
    reached = set()
    for _ in range(50):
        browser.press(Keys.TAB)
        reached.add(browser.evaluate("document.activeElement.closest('[id]')?.id"))
    expected = "share help node-A node-C events rows deciding more first play last slider"
    assert set(expected.split()) <= reached
    browser.open(page, "#4")
    for _ in range(50):
        browser.press(Keys.TAB)
        if browser.find_all("#events a:focus"):
            break
    browser.press(Keys.ENTER)
    browser.wait_for_text("#count", "5 / 5")
    browser.press(Keys.ENTER)  # The focus stays in the list.
    browser.wait_for_text("#count", "6 / 6")


def test_local_views_highlight_changes(browser, page):
    browser.open(page, "#4")
    changed = [cell.get_property("innerText") for cell in browser.find_all("#facts td.changed")]
    assert len(changed) == 2  # the owner and the migrating state
    assert any(text.endswith("→ B") for text in changed)
    headers = [cell.get_property("textContent").strip() for cell in browser.find_all("thead th")]
    assert headers == ["fact", "A", "B", "C"]
    assert "config epoch" not in browser.text("#facts"), "all nodes agree on the epochs"
    browser.click("#more")
    assert "config epoch" in browser.text("#facts")


def test_explains_the_violation(browser, page):
    browser.open(page)
    assert "after A releases slot 7 (step 5)" in browser.text("#cause")
    assert "step 4 before step 5" in browser.text("#suggestion")
    assert "Deciding events: step 5" in browser.text("#deciding")
    assert len(browser.find_all(".no-return")) == 1
    browser.click("#deciding button")
    assert browser.text("#count") == "5 / 5"


def test_run_without_violation_has_no_explanation(browser, show):
    browser.open(show(RIGHT_ORDER_WITH_FAULTS))
    browser.press(Keys.END)
    assert not browser.find("#explanation").is_displayed()
    assert browser.text("#headline") == "Slot 7 belongs to B."
    assert "violated" not in browser.text("#properties")
    assert "no automatic failover" in browser.find("#assumptions").text


def test_collapses_events_without_effect(browser, show):
    browser.open(show("scenarios/replicas/source-crashes.yaml", "--seed", 1))
    assert len(browser.find_all(".row")) < int(browser.text("#count").split("/")[1]) / 2
    assert "events: no change" in browser.text("#canvas")
    browser.click("#no-ops")
    assert "events: no change" not in browser.text("#canvas")


def test_branches_have_links_and_history(browser, page):
    browser.open(page, "#4")
    browser.click("#events a", "CLUSTER SETSLOT 7 NODE B Send to B")
    assert browser.text("#headline") == "Slot 7 belongs to B."
    assert browser.text("#count") == "5 / 5"
    assert "slot-has-owner: holds now" in browser.text("#changes")
    fragment = browser.evaluate("location.hash")
    browser.click("#events a", "CLUSTER SETSLOT 7 NODE B Send to C")
    assert browser.text("#detail") == "All nodes agree."
    browser.press("b")
    assert browser.text("#count") == "4 / 5"
    assert not browser.find("#leave-branch").is_displayed()
    browser.open(page, fragment)
    assert browser.text("#headline") == "Slot 7 belongs to B."
    browser.click("#leave-branch")
    assert browser.text("#count") == "4 / 5"
    browser.back()
    browser.wait_for_text("#headline", "Slot 7 belongs to B.")


def test_reports_a_link_that_does_not_replay(browser, page):
    browser.open(page, "#5/4~999")
    assert "Only part of this link" in browser.find("#status").text


def test_accessibility_tree(browser, page):
    browser.open(page, "#0")
    browser.press(Keys.RIGHT)
    tree = [
        {entry["name"]: entry["value"].get("value") for entry in node.get("properties", [])}
        | {"role": node["role"]["value"], "name": node.get("name", {}).get("value", "").strip()}
        for node in browser.execute_cdp_cmd("Accessibility.getFullAXTree", {})["nodes"]
        if not node["ignored"]
    ]

    def list_names(*roles):
        return [node["name"] for node in tree if node["role"] in roles]

    controls = list_names("button", "slider", "link", "listbox", "option", "table", "region")
    assert len(controls) > 15 and all(controls)
    assert "B: owner: A" in list_names("button")
    assert any(node.get("live") == "polite" for node in tree)
    selected = {node["name"] for node in tree if node["role"] == "option" and node.get("selected")}
    menu_values = {"redis-7.0", "none"}
    assert selected - menu_values == {"step 1 CLUSTER SETSLOT 7 IMPORTING A"}
    assert "slot-has-owner: true from the start, false from event 4" in list_names("img", "image")
    assert {"A", "B", "C"} <= set(list_names("columnheader"))
    assert browser.evaluate("document.documentElement.lang") == "en"


@pytest.mark.parametrize("width, height", [(390, 844), (820, 1180), (1440, 900)])
def test_effect_of_a_click_is_in_the_viewport(browser, page, width, height):
    browser.emulate(width, height)
    browser.open(page, "#4")
    browser.click("#events a", "CLUSTER SETSLOT 7 NODE B Send to B")
    for name in ("headline", "event-caption", "changes"):
        top = browser.evaluate(f"document.getElementById('{name}').getBoundingClientRect().top")
        assert 0 <= top <= height - 20


@pytest.mark.parametrize("width", [320, 390, 820, 1440])
def test_no_horizontal_overflow(browser, page, width):
    browser.emulate(width, 700)
    for fragment in ("#0", "#4"):
        browser.open(page, fragment)
        assert browser.evaluate("document.documentElement.scrollWidth") == width
        assert not browser.evaluate("""
            [...document.querySelectorAll("section, header, nav, button, svg *")]
              .filter((e) => e.getBoundingClientRect().right > innerWidth).map((e) => e.id)""")


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_text_contrast(browser, page, scheme):
    browser.emulate(scheme=scheme)
    browser.open(page, "#4")
    script = pathlib.Path(__file__).with_name("low_contrast.js").read_text()
    assert browser.execute_script(script) == []


def read_cpu_seconds(browser):
    """Returns the CPU time of the page's main thread."""
    metrics = browser.execute_cdp_cmd("Performance.getMetrics", {})["metrics"]
    return next(metric["value"] for metric in metrics if metric["name"] == "TaskDuration")


def test_long_trace_renders_within_a_frame(browser, show, slotlab, tmp_path):
    trace = tmp_path / "long.trace"
    commands = f"play random 2000 5; save {trace}"
    assert "saved 2,000 events" in slotlab.output("step", RIGHT_ORDER_WITH_FAULTS, "--do", commands)
    page = show(trace)
    assert page.stat().st_size < 8 << 20
    browser.open(page, "#0")
    browser.click("#no-ops")
    assert browser.text("#count") == "0 / 2000"
    browser.execute_cdp_cmd("Performance.enable", {"timeDomain": "threadTicks"})
    start = read_cpu_seconds(browser)
    browser.execute_script("""
        for (let i = 0; i < 400; ++i) {
          document.body.dispatchEvent(
            new KeyboardEvent("keydown", {key: "ArrowRight", bubbles: true, cancelable: true}));
          document.body.offsetHeight; // forces a layout
        }""")
    milliseconds_per_key = (read_cpu_seconds(browser) - start) / 400 * 1000
    assert browser.text("#count") == "400 / 2000"
    assert browser.evaluate("document.querySelectorAll('*').length") < 1000
    assert milliseconds_per_key < 16
    browser.press(Keys.END)
    assert browser.text("#count") == "2000 / 2000"


def test_six_nodes_show_the_failover_and_its_severity(browser, make_page):
    browser.open(make_page("scenarios/demo/wrong-order.yaml", "--no-engine"))
    browser.press(Keys.END)
    browser.wait_for_text("#rows", "B1 promoted")
    assert "Severity: permanent" in browser.text("#severity")
    replicas = {node.get_attribute("id") for node in browser.find_all("#picture .replica")}
    assert replicas == {"node-A1", "node-C1"}
    table = browser.find("#local-views .scroll")
    assert table.get_property("scrollWidth") == table.get_property("clientWidth")
