# slotlab_test(<name> SOURCES a.cc ... LINKS lib ... [LABELS slow])
# One executable, one CTest entry each; asserts of GoogleTest and properties of RapidCheck.
# Labels: `slow` is left out of the quick run; `sanitize` is run with sanitizers as well.
include(GoogleTest)
add_custom_target(sanitized_tests DEPENDS slotlab)
function(slotlab_test name)
  cmake_parse_arguments(ARG "" "" "SOURCES;LINKS;LABELS" ${ARGN})
  add_executable(${name} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE slotlab_settings ${ARG_LINKS} rapidcheck GTest::gtest_main)
  target_compile_definitions(${name} PRIVATE SLOTLAB_SOURCE_DIR="${PROJECT_SOURCE_DIR}")
  # The code under test is optimised as its own target says; the tests' many templates need not be.
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O0>)
  add_test(NAME ${name} COMMAND ${name})
  if(ARG_LABELS)
    set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}")
  endif()
  if("sanitize" IN_LIST ARG_LABELS)
    add_dependencies(sanitized_tests ${name})
  endif()
endfunction()

# The first python3 on PATH may lack pytest. Prefer an active conda environment, then the system.
function(slotlab_check_pytest result interpreter)
  execute_process(COMMAND ${interpreter} -B -c "import pytest"
    RESULT_VARIABLE status OUTPUT_QUIET ERROR_QUIET)
  if(NOT status EQUAL 0)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()
find_program(SLOTLAB_PYTHON python3 HINTS ENV CONDA_PREFIX /usr PATH_SUFFIXES bin
  VALIDATOR slotlab_check_pytest DOC "Python interpreter with pytest")
if(NOT SLOTLAB_PYTHON)
  message(WARNING "The Python tests will fail: install pytest or set SLOTLAB_PYTHON")
endif()

# slotlab_pytest(<name> [FILE file] [LABELS label...] [ARGS pytest-option...])
# Registers one pytest file, by default <name>.py, with CTest. See conftest.py for the options.
function(slotlab_pytest name)
  cmake_parse_arguments(ARG "" "FILE" "LABELS;ARGS" ${ARGN})
  if(NOT ARG_FILE)
    set(ARG_FILE ${name}.py)
  endif()
  add_test(NAME ${name}
    COMMAND ${SLOTLAB_PYTHON} -B -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/${ARG_FILE}
            --slotlab=$<TARGET_FILE:slotlab> ${ARG_ARGS})
  set_tests_properties(${name} PROPERTIES LABELS "${ARG_LABELS}")
endfunction()

add_subdirectory(lint)
add_subdirectory(sim)
add_subdirectory(models)
add_subdirectory(cli)
add_subdirectory(live)
add_subdirectory(fuzz)
add_subdirectory(bench)
add_subdirectory(mutants)
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(browser)
  add_subdirectory(install)
endif()
