# The tree's own rules, and the proof that each rule catches what it should.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py)
add_test(NAME tidy_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
add_test(NAME ci_test COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/ci_test.py)
