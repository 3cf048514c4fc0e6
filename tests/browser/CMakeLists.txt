# Tests the page and the documentation site in Chromium. `./dev browser` installs Selenium and
# axe-core and builds the WebAssembly engine and the site, without which these tests fail.
foreach(name page site)
  slotlab_pytest(browser_${name}_test FILE ${name}_test.py LABELS slow browser)
endforeach()
