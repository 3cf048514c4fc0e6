# The source lint, and tests of the lint and of the CI scripts.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
slotlab_test(lint "" Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/lint.py)
# In the default import mode, `import lint` would find this directory instead of lint.py.
slotlab_pytest(lint_test ARGS --import-mode=prepend)
slotlab_pytest(ci_test)
