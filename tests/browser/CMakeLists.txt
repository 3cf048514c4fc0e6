# The generated pages in Chromium. ./dev browser installs it and builds the WebAssembly module and
# the site, without which these tests fail.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME browser_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py $<TARGET_FILE:slotlab>)
add_test(NAME play_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/play_test.py $<TARGET_FILE:slotlab>)
add_test(NAME site_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/site_test.py
          ${PROJECT_SOURCE_DIR}/build/site)
set_tests_properties(browser_test play_test site_test PROPERTIES LABELS "slow;browser")
