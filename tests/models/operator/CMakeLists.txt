slotlab_test(operator_test
  SOURCES condition_test.cc operator_test.cc
  LINKS slotlab_operator)
slotlab_test(operator_tool_test
  SOURCES tool_test.cc
  LINKS slotlab_operator)
