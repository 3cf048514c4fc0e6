# Tests of the program as its users meet it: a process with arguments, output and an exit status.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME program_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/program_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME assumptions_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/assumptions_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME verbs_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/verbs_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME diagnose_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/diagnose_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME diagnose_evidence_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/diagnose_evidence_test.py
          $<TARGET_FILE:slotlab>)
set_tests_properties(diagnose_evidence_test PROPERTIES LABELS sanitize)
add_test(NAME step_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/step_test.py $<TARGET_FILE:slotlab>)
# Sockets on loopback; half a minute of real time, most of it waiting.
add_test(NAME serve_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/serve_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME exit_status_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/exit_status_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME help_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/help_test.py $<TARGET_FILE:slotlab>)
set_tests_properties(exit_status_test PROPERTIES LABELS sanitize)
add_test(NAME trial_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/trial_test.py $<TARGET_FILE:slotlab>)
# ./dev clients installs the libraries. Debian's redis-py needs Debian's interpreter.
add_test(NAME client_pages_test
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/client_pages_test.py
          $<TARGET_FILE:slotlab>)
set_tests_properties(client_pages_test PROPERTIES LABELS "slow;clients"
  ENVIRONMENT NODE_PATH=${PROJECT_SOURCE_DIR}/build/clients/node_modules)
add_test(NAME versions_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/versions_test.py
          $<TARGET_FILE:slotlab>)
add_test(NAME version_rules_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/version_rules_test.py
          $<TARGET_FILE:slotlab>)
# The table of docs/redirections.md: 150 searches, half a minute.
add_test(NAME redirections_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/redirections.py
          $<TARGET_FILE:slotlab> --check)
set_tests_properties(redirections_test PROPERTIES LABELS slow)
add_test(NAME docs_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/docs_test.py $<TARGET_FILE:slotlab>)
add_test(NAME checkpoint_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/checkpoint_test.py
          $<TARGET_FILE:slotlab>)
# 100 kills and 40 scenarios: endurance_test.py build/release/slotlab 100 40
add_test(NAME endurance_test
  COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/endurance_test.py
          $<TARGET_FILE:slotlab>)
set_tests_properties(endurance_test PROPERTIES LABELS slow)
if(SLOTLAB_MPI)
  add_test(NAME ranks_test
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/ranks_test.py
            $<TARGET_FILE:slotlab>)
  set_tests_properties(ranks_test PROPERTIES LABELS mpi)
endif()
# Every scenario against what it expects; the program leaves out scenarios/large, which takes hours.
# Runs with all nodes; bystander_reduction_test covers pruning.
add_test(NAME scenarios_test COMMAND slotlab check --all-nodes ${PROJECT_SOURCE_DIR}/scenarios)
# Scenarios that were hard on the program itself: faults in windows of somebody else's work, steps
# that take much to compute.
add_test(NAME hard_scenarios_test COMMAND slotlab check ${PROJECT_SOURCE_DIR}/tests/data/hard)
set_tests_properties(program_test serve_test step_test hard_scenarios_test assumptions_test
  PROPERTIES LABELS sanitize)

slotlab_test(cli_units_test
  SOURCES
    concretize_test.cc
    playground_test.cc
    run_verdicts_test.cc
    options_test.cc
    quantities_test.cc
    timeline_test.cc
  LINKS slotlab_cli slotlab_textbook)
slotlab_test(bystander_reduction_test
  SOURCES bystander_reduction_test.cc
  LINKS slotlab_cli)
set_tests_properties(bystander_reduction_test PROPERTIES
  ENVIRONMENT "RC_PARAMS=max_discard_ratio=100 max_success=40")

# Real servers and virtual nodes, told the same drawn commands; 90 s, mostly waiting.
# Alone, since servers that are not given the processor suspect each other without cause.
add_test(NAME differential_test
  COMMAND slotlab conform --live redis-server --random 8 --seed 1 --jobs 8)
set_tests_properties(differential_test PROPERTIES RUN_SERIAL ON LABELS "slow;live")

# Compares this build's output with that of the release build, which must exist.
if(NOT CMAKE_BUILD_TYPE STREQUAL Release)
  add_test(NAME same_bytes_test
    COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/same_bytes_test.py
            $<TARGET_FILE:slotlab> ${PROJECT_SOURCE_DIR}/build/release/slotlab)
  set_tests_properties(same_bytes_test PROPERTIES LABELS "slow;sanitize")
endif()
