# Tests the page and the documentation site in Chromium. Those with the label `site` also need the
# WebAssembly engine, the site and axe-core, which `./dev nightly wasm` provides.
# `./dev nightly firefox` repeats those with the label `browser`.
foreach(name page controls)
  set(file FILE ${name}_test.py)
  slotlab_pytest(browser_${name}_test ${file} LABELS browser ARGS -k "not accessibility")
  slotlab_pytest(wasm_${name}_test ${file} LABELS site ARGS --wasm)
endforeach()
slotlab_pytest(site_test LABELS site)
