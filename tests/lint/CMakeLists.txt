# The tree's own rules, and the proof that each rule catches what it should.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME lint COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/lint.py)
add_test(NAME lint_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py)
slotlab_pytest(ci_test)
