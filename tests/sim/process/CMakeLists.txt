# The guest stands for a foreign binary, so it is built without this build's flags.
set(guest ${CMAKE_CURRENT_BINARY_DIR}/test_guest)
add_custom_command(OUTPUT ${guest} ${guest}_static
  COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -pthread -rdynamic -o ${guest} test_guest.cc
  COMMAND ${CMAKE_CXX_COMPILER} -static -nostdlib -o ${guest}_static static_guest.cc
  DEPENDS test_guest.cc static_guest.cc
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} VERBATIM)
add_custom_target(test_guests DEPENDS ${guest})

slotlab_test(simulation_test SOURCES simulation_test.cc LINKS slotlab_process LABELS sanitize)
target_compile_definitions(simulation_test PRIVATE SLOTLAB_TEST_GUEST="${guest}")
add_dependencies(simulation_test test_guests)
