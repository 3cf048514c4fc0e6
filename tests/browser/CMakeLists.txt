# Tests the page and the documentation site in Chromium. Those with the label `site` also need the
# WebAssembly engine, the site and axe-core, which `./dev nightly wasm` provides.
set(needs_site "wasm or accessibility")
slotlab_pytest(browser_page_test FILE page_test.py LABELS browser
  ARGS -k "not (${needs_site})")
slotlab_pytest(site_page_test FILE page_test.py LABELS site ARGS -k "${needs_site}")
slotlab_pytest(site_test LABELS site)
