"""Tests the features of the HTML page that need the WebAssembly engine."""

import pytest
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import Select

from harness import WRONG_ORDER

STEPS = ("IMPORTING A", "MIGRATING B", "GETKEYSINSLOT", "NODE B")
NO_OWNER = "Slot 7 has no owner."


@pytest.fixture(scope="module")
def page(make_page):
    path = make_page(WRONG_ORDER)
    assert 'id="engine"></script>' not in path.read_text("utf-8"), "no engine; run ./dev wasm"
    return path


def choose(browser, *captions, within="#events"):
    for caption in captions:
        position = int(browser.text("#count").split("/")[0])
        browser.click(f"{within} a", caption)
        browser.wait_for_text("#count", f"{position + 1} /")


def choose_no_op(browser, caption):
    browser.click("#events summary", "without effect")
    choose(browser, caption)


def edit_scenario(browser, old, new):
    browser.execute_script(
        """const editor = document.getElementById("editor-text");
        editor.value = editor.value.replace(new RegExp(arguments[0]), arguments[1]);
        editor.dispatchEvent(new Event("input"));""",
        old,
        new,
    )


@pytest.mark.parametrize("width, height", [(390, 844), (820, 1180), (1440, 900)])
def test_reaches_the_violation_by_clicking(browser, page, width, height):
    browser.emulate(width, height)
    browser.open(page, "#0")
    assert not browser.find("#no-engine").is_displayed()
    assert browser.text("#headline") == "Slot 7 belongs to A."
    choose(browser, *STEPS)
    assert browser.text("#headline") == NO_OWNER
    assert browser.evaluate("document.documentElement.scrollWidth") == width


def test_injects_faults_that_the_scenario_does_not_list(browser, page):
    browser.open(page, "#0")
    browser.click("#node-C")
    choose(browser, "C crashes", within="#card")
    assert "C: down" in browser.text("#changes")
    browser.click("#link-A-B")
    choose(browser, "partitioned", within="#card")
    assert browser.text("#count") == "2 / 2"
    assert len(browser.find_all("#picture .partition")) == 1


def test_finds_and_saves_a_counterexample(browser, page, slotlab, tmp_path):
    browser.open(page)
    Select(browser.find("#dialects")).select_by_visible_text("redis-7.2")
    browser.wait_for_text("#count", "0 / 0")
    browser.click("#search")
    browser.wait_for_text("#status", "Counterexample found (4 events)")
    assert browser.text("#headline") == NO_OWNER
    assert "after A releases slot 7 (step 5)" in browser.find("#cause").text
    behavior = {"behavior": "allow", "downloadPath": str(tmp_path)}
    browser.execute_cdp_cmd("Page.setDownloadBehavior", behavior)
    browser.click("#save")
    trace = tmp_path / "run.trace"
    browser.wait(lambda: trace.exists() and trace.stat().st_size)
    assert "redis-7.2" in slotlab.expect(1, "slot 7 has no owner", "show", trace)


def test_searches_from_the_current_state(browser, page):
    browser.open(page, "#2")
    browser.click("#node-C")
    choose(browser, "C crashes", within="#card")
    browser.click("#search")
    browser.wait_for_text("#status", "2 more events")
    assert browser.text("#headline") == NO_OWNER
    assert browser.text("#count").startswith("5 / ")
    browser.wait_for_frame()
    fragment = browser.evaluate("location.hash")
    browser.press(Keys.HOME, Keys.RIGHT)
    assert "IMPORTING A" in browser.text("#event-caption")
    browser.click("#reset")
    assert browser.text("#count") == "0 / 5"
    browser.open(page, fragment)  # The page waits for the engine to compute these states.
    assert browser.text("#headline") == NO_OWNER
    assert "C crashes" in browser.text("#canvas")


def test_compares_two_server_versions(browser, page):
    """Valkey 9 takes an importing slot once the source stops claiming it; Redis 7 does not."""
    browser.open(page, "#0")
    Select(browser.find("#compare")).select_by_visible_text("valkey-9")
    browser.wait_for_text("#divergence", "behave identically")
    choose(browser, *STEPS)
    choose_no_op(browser, "A sends B a heartbeat")
    browser.wait_for_text("#divergence", "behave identically")
    choose_no_op(browser, "A's heartbeat reaches B")
    browser.wait_for_text("#divergence", "First difference: A's heartbeat reaches B")
    assert browser.text("#headline") == NO_OWNER
    assert browser.text("#comparison-name") == "valkey-9: Slot 7 belongs to B."


def test_opens_a_trace_from_the_native_program(browser, page, slotlab, tmp_path):
    trace = tmp_path / "native.trace"
    slotlab.output("check", WRONG_ORDER, "--quiet", "--trace", trace)
    browser.open(page, "#0")
    browser.find("#trace-file").send_keys(str(trace))
    browser.wait_for_text("#headline", NO_OWNER)


def test_validates_an_edited_scenario_and_stores_it_in_the_link(browser, page):
    browser.open(page)
    browser.click("#edit")
    browser.wait_for_text("#validation", "The scenario is valid.")
    edit_scenario(browser, "cluster:", "clutser:")
    browser.wait_for_text("#validation .false", "clutser")
    line = browser.find("#editor-text").get_property("value").splitlines().index("clutser:") + 1
    assert browser.text("#validation").startswith(f"Line {line}, column 1: ")
    edit_scenario(browser, "clutser:", "cluster:")
    edit_scenario(browser, "title: .*", "title: Edited")
    browser.wait(browser.find("#editor-run").is_enabled)
    browser.find("#editor-run").click()
    browser.wait_for_text("#title", "Edited")
    choose(browser, "IMPORTING A")
    browser.open(page, browser.evaluate("location.hash"))
    assert browser.text("#count") == "1 / 1"
    assert browser.text("#title") == "Edited"
