"""No control of the page discards the learner's work, and each works on a phone and by keyboard."""

import urllib.parse

import pytest
from selenium.webdriver import Keys

from page_test import PHONE, STEP_4, copy_link, enter, go_to, is_solved, open_answer

pytestmark = pytest.mark.check_options("--no-frequency")

STAGE_IS_VISIBLE = """(({ top, bottom }) => top > -1 && bottom < innerHeight + 1)(
    document.querySelector('#stage').getBoundingClientRect())"""


def describe_run(page):
    """Returns the position, the length and the shown state of the run."""
    slider = page.find("#position")
    position, length = (int(slider.get_attribute(name)) for name in ("value", "max"))
    return position, length, page.text("#slot-status"), page.text("#shards")


def choose_dialect(page, name):
    page.find(f'#dialect [value="{name}"]').click()
    page.wait_until_idle()


def go_back(page, is_back):
    page.execute_script("history.back()")
    page.wait(is_back)
    page.wait_until_idle()


def make_sandbox_run(page):
    go_to(page, level="sandbox")
    for _ in range(4):
        page.click("#run-step")
    enter(page, "B> GET alice", "settle")


def test_the_fixture_notices_an_uncaught_error(page):
    page.execute_script("""const script = document.createElement('script');
        script.textContent = 'undefinedFunction()';
        document.body.append(script);""")
    assert "undefinedFunction" in str(page.wait(page.take_errors))


def test_a_finding_keeps_its_run_and_causes(page):
    go_to(page, finding="fix-deletes-keys")
    end = describe_run(page)
    page.click("#causes li:first-child button")
    position = describe_run(page)[0]
    page.click("#next")
    assert describe_run(page)[:2] == (position + 1, end[1])
    for is_reloaded in False, True:
        page.click("#causes li:first-child button")
        enter(page, "GET foo")
        if is_reloaded:
            page.open(page.current_url)
        assert "You have left the run" in page.text("#feedback")
        page.click("#causes li:last-child button")
        assert describe_run(page) == end and page.text("#feedback") == ""
    page.click("#causes li:first-child button")
    enter(page, "GET foo")
    page.click("#replay")
    assert describe_run(page)[1] == end[1]


def test_a_finding_is_found_again_in_its_dialect(page):
    go_to(page, finding="drained-master-loses-last-slot", dialect="valkey-9")
    seen = describe_run(page), page.text("#causes")
    choose_dialect(page, "valkey-8.0")
    assert "take " not in page.text("#feedback")
    choose_dialect(page, "valkey-9")
    assert (describe_run(page), page.text("#causes")) == seen and seen[1]


def test_a_run_that_a_dialect_cannot_follow_stays_whole(page):
    lines = "B> CLUSTER MIGRATION IMPORT 749 749\nnext\ndeliver A B migration\nsettle"
    go_to(page, level="sandbox", do=lines)
    seen = describe_run(page)
    assert page.text("#feedback") == ""
    choose_dialect(page, "redis-7.0")
    assert "of the run's 4 steps are possible" in page.text("#feedback")
    choose_dialect(page, "redis-8")
    assert describe_run(page)[1] == seen[1] and page.text("#feedback") == ""


@pytest.mark.parametrize("buttons", [["#restart"], ["#undo", "#undo"]], ids=str)
def test_a_link_has_the_whole_run_and_its_position(page, buttons):
    make_sandbox_run(page)
    for each in buttons:
        page.click(each)
    seen = describe_run(page)
    assert seen[0] < seen[1] == 6
    page.open(page.current_url.split("#")[0] + "#" + copy_link(page).fragment)
    assert describe_run(page) == seen


def test_each_attempt_survives_another_level_and_a_reload(page):
    make_sandbox_run(page)
    page.click("#restart")
    enter(page, "A> GET alice")
    seen = describe_run(page)
    go_to(page, level=6)
    page.refresh()
    go_to(page, level="sandbox")
    page.refresh()
    page.wait_until_idle()
    assert describe_run(page)[:3] == seen[:3] and len(page.find_all("#branches option")) == 2


def test_the_editor_keeps_the_dialect_and_a_way_back(page):
    make_sandbox_run(page)
    page.click("#undo")
    enter(page, "A> GET alice")
    choose_dialect(page, "redis-7.2")
    seen = describe_run(page)
    for addition in "", "description: mine\n":
        assert describe_run(page) == seen
        page.click("#open-editor")
        page.find("#editor").send_keys(addition, Keys.ESCAPE)
        page.click("#open-editor")
        page.click("#run-scenario")
        page.wait(lambda: not page.find_all("dialog[open]"))
        page.wait_until_idle()
    assert "mine" in page.text("#intro") and "redis-7.2" in page.text("#kicker")
    page.click("#apply")
    page.wait(lambda: describe_run(page) == seen)
    go_back(page, lambda: page.find("#dialect").get_attribute("value") == "redis-8")
    assert len(page.find_all("#branches option")) == 2


def test_no_button_loses_a_procedure(page):
    def read():
        return page.find("#procedure-text").get_attribute("value")

    go_to(page, level=14)
    start = read()
    page.find("#procedure-text").send_keys("# mine")
    mine = read()
    go_to(page, level=10)
    go_to(page, level=14)
    assert read() == mine != start
    page.click("#solution")
    solution = read()
    page.click("#restart")
    page.open(page.current_url)
    for text in start, solution, mine, start:
        assert read() == text
        page.click("#earlier-text")
    page.click("#check")
    page.open(page.current_url)
    assert is_solved(page) and page.find("#next-level").is_displayed()
    page.find("#procedure-text").send_keys("\nA> PING")
    assert not is_solved(page) and "NO FAILURE" not in page.text("#feedback")


def test_a_verdict_names_only_the_text_that_was_checked(page):
    go_to(page, level=14)
    page.click("#solution")
    page.click("#check")
    assert "NO FAILURE" in page.text("#feedback")
    page.find("#procedure-text").send_keys("\nA> CLUSTER SETSLOT 749 MIGRATING C")
    assert page.text("#feedback") == ""
    page.click("#check")
    page.find("#procedure-text").send_keys("\n# mine")
    assert page.text("#feedback").startswith("For an earlier text: FAIL")


def test_back_returns_from_a_cell_to_the_map(browser, timed, tmp_path):
    open_answer(browser, timed, tmp_path, *"--process B --delays 0 --runs 2".split(),
                name="crash-points")
    browser.emulate(*PHONE)
    title = browser.text("#title")
    browser.click('[aria-label^="B crashes between 1 and 2"]')
    browser.wait(lambda: browser.evaluate(STAGE_IS_VISIBLE))
    go_back(browser, lambda: browser.text("#title") == title)
    assert browser.find("#map").is_displayed()


@pytest.mark.parametrize("rule", ["slot-records", "restore-waits-for-shard"])
def test_the_last_level_starts_afresh_for_each_rule(page, rule):
    go_to(page, level=15)
    page.click("#run-step")
    assert page.text("#run-step") == "Step 3 awaits its reply"
    enter(page, "crash B", "settle")
    assert "The attack has failed" in page.text("#feedback")
    choose_dialect(page, f"handover-{rule}")
    assert describe_run(page)[:2] == (0, 0) and page.text("#feedback") == ""


def test_the_words_of_the_console_have_any_case(page):
    go_to(page, level=1)
    enter(page, "b", "set bob 1")
    assert "B> set bob 1OK" in page.text("#log")
    for word, position in ("Undo", 0), ("Redo", 1), ("RESET", 0):
        enter(page, word)
        assert describe_run(page)[:2] == (position, 1)
    enter(page, "Hint")
    assert "Try this next" in page.text("#feedback")


def test_the_keyboard_leaves_the_console_and_reaches_the_nodes(page):
    go_to(page, level=1)
    page.find("#input").send_keys("SET ")
    page.press(Keys.TAB)
    assert page.evaluate("document.activeElement.id") == "send"
    page.find("#input").clear()
    page.execute_script("document.querySelector('#cluster').focus()")
    page.press(Keys.TAB, Keys.TAB, Keys.ENTER, "SET bob 1", Keys.ENTER)
    assert "B> SET bob 1OK" in page.text("#log")


def test_a_cause_plays_within_the_screen_of_a_phone(page):
    page.emulate(*PHONE)
    go_to(page, finding="fix-deletes-keys")
    assert not page.evaluate(STAGE_IS_VISIBLE)
    page.click("#causes li:first-child button")
    assert page.evaluate(STAGE_IS_VISIBLE)


def test_a_step_is_sent_once(page):
    go_to(page, level="sandbox", dialect="valkey-9")
    page.execute_script("for (const _ of [1, 2]) document.querySelector('#run-step').click()")
    page.wait_until_idle()
    assert page.text("#log").count("IMPORTING") == 1 and not page.find("#run-step").is_enabled()
    enter(page, "settle")
    assert page.text("#run-step") == "Run step 2" and page.find("#run-step").is_enabled()


def test_level_12_opens_its_guide(page):
    lines = [STEP_4.replace("749", "11879").replace("B", "A"), "C> CLUSTER SETSLOT 11879 NODE A"]
    go_to(page, level=12, do="\n".join(["C> MIGRATE A {eve}:cart 0 5000", *lines, "settle"]))
    page.click("#open-guide")
    assert page.text("#dialog-title") == "After an interrupted reshard"
    assert any("slotlab-resume" in each.text for each in page.find_all("dialog pre"))
    assert "](" not in page.text("dialog") and "```" not in page.text("dialog")


def test_a_cut_link_says_that_it_cannot_be_opened(page):
    link = urllib.parse.urlencode({"scenario": "cluster: {A: {slots: [0"})
    page.open(page.current_url.split("#")[0] + "#" + link)
    page.press(Keys.RIGHT)
    assert page.text("#title") == "This link cannot be opened" and "Error" in page.text("#feedback")
