# The test programs and their registration with CTest. CONTRIBUTING.md lists the labels.
add_library(test_main OBJECT main.cc)
target_link_libraries(test_main PRIVATE slotlab_settings)
set(guest ${CMAKE_CURRENT_BINARY_DIR}/test_guest)
target_compile_definitions(test_main PRIVATE
  SLOTLAB_SOURCE_DIR="${PROJECT_SOURCE_DIR}" SLOTLAB_TEST_GUEST="${guest}")

# slotlab_test_unit(<name> <argument of slotlab_sources>...): one translation unit of tests.
function(slotlab_test_unit name)
  add_library(${name} OBJECT)
  slotlab_sources(${name} ${ARGN})
  target_link_libraries(${name} PRIVATE slotlab_settings fmt::fmt nlohmann_json::nlohmann_json
    CLI11::CLI11 Boost::headers rapidcheck GTest::gmock)
  target_include_directories(${name} PRIVATE ${PROJECT_BINARY_DIR}/tools/include)
  # Test code is template-heavy and not performance-critical. The libraries stay optimized.
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release,RelWithDebInfo>:-O0>)
endfunction()

# slotlab_test_program(<name> UNITS unit... LIBRARIES library...)
function(slotlab_test_program name)
  cmake_parse_arguments(ARG "" "" "UNITS;LIBRARIES" ${ARGN})
  set(objects ${ARG_UNITS} test_main)
  list(TRANSFORM objects REPLACE ".+" "$<TARGET_OBJECTS:\\0>")
  slotlab_program(${name} SOURCES ${objects} LIBRARIES ${ARG_LIBRARIES})
  target_link_libraries(${name} PRIVATE rapidcheck GTest::gmock_main)
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
endfunction()

# slotlab_test(<name> <list of labels> <command>...). The timeout only ends a test that hangs.
function(slotlab_test name labels)
  set(seconds 1800)
  if(labels MATCHES "huge|exhaustive|mutants" OR NOT CMAKE_BUILD_TYPE STREQUAL Release)
    set(seconds 14400)
  endif()
  add_test(NAME ${name} COMMAND ${ARGN})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}" TIMEOUT ${seconds})
endfunction()

# slotlab_gtest(<name> <program> <GoogleTest filter> [LABELS label...] [ENVIRONMENT NAME=VALUE...])
function(slotlab_gtest name program filter)
  cmake_parse_arguments(ARG "" "" "LABELS;ENVIRONMENT" ${ARGN})
  slotlab_test(${name} "${ARG_LABELS}" ${program} --gtest_brief=1 --gtest_filter=${filter})
  set_tests_properties(${name} PROPERTIES ENVIRONMENT "${ARG_ENVIRONMENT}")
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

# slotlab_pytest(<name> [SPLIT] [FILE file] [LABELS label...] [ARGS pytest-option...])
# Registers one pytest file, by default <name>.py, with CTest. See conftest.py for the options.
# With SPLIT, the cases that are marked `long` are a test of their own in the suite of that name.
function(slotlab_pytest name)
  cmake_parse_arguments(ARG "SPLIT" "FILE" "LABELS;ARGS" ${ARGN})
  if(NOT ARG_FILE)
    set(ARG_FILE ${name}.py)
  endif()
  set(command ${SLOTLAB_PYTHON} -B -m pytest ${CMAKE_CURRENT_SOURCE_DIR}/${ARG_FILE}
    --slotlab=$<TARGET_FILE:slotlab> ${ARG_ARGS})
  if(ARG_SPLIT AND NOT SLOTLAB_SANITIZE)  # The sanitizers select by another mark.
    string(REGEX REPLACE "_test$" _long_test long_name ${name})
    slotlab_test(${long_name} long ${command} -m long)
    list(APPEND command -m "not long")
  endif()
  slotlab_test(${name} "${ARG_LABELS}" ${command})
endfunction()

set(api_libraries slotlab_sim slotlab_models slotlab_cluster slotlab_check slotlab_sim_process
  slotlab_servers_process slotlab_api)

# These need the simulation of processes. The guest stands for a foreign binary, so it is built
# without this build's flags.
set(unsupported sim/process/*.cc tools/servers/process_cluster_test.cc
  tools/servers/node_time_test.cc)
if(SLOTLAB_SIMULATES_PROCESSES)
  set(unsupported sim/process/*_guest.cc)
  add_custom_command(OUTPUT ${guest} ${guest}_static
    COMMAND ${CMAKE_CXX_COMPILER} -std=c++20 -pthread -rdynamic -o ${guest} test_guest.cc
    COMMAND ${CMAKE_CXX_COMPILER} -static -nostdlib -o ${guest}_static static_guest.cc
    DEPENDS sim/process/test_guest.cc sim/process/static_guest.cc
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}/sim/process VERBATIM)
  target_sources(test_main PRIVATE ${guest})
endif()

slotlab_test_unit(sim_tests sim/*.cc EXCLUDE ${unsupported})
slotlab_test_unit(node_tests models/node/*.cc)
slotlab_test_unit(model_tests models/*.cc EXCLUDE models/node/*.cc)
slotlab_test_unit(tool_tests tools/*.cc fuzz/*.cc EXCLUDE ${unsupported})
# The main suite needs none of these.
set(searches bystander_reduction inert_messages outcome program_fuzz search_agreement
  shared_starts slot_reduction)
list(TRANSFORM searches REPLACE .+ properties/\\0_test.cc)
slotlab_test_unit(search_tests ${searches})
slotlab_test_unit(property_tests properties/*.cc EXCLUDE ${searches} properties/recovery_test.cc)
slotlab_test_unit(story_tests stories_test.cc test_cluster_test.cc whole_migration_test.cc)
slotlab_test_unit(recovery_tests properties/recovery_test.cc)
target_compile_options(recovery_tests PRIVATE $<$<CONFIG:Release>:-O2>)  # It has its own search.
if(SLOTLAB_SIMULATES_PROCESSES)
  target_compile_definitions(tool_tests PRIVATE SLOTLAB_SIMULATES_PROCESSES)
endif()
slotlab_test_program(sim_test UNITS sim_tests
  LIBRARIES slotlab_sim slotlab_models slotlab_sim_process)
slotlab_test_program(models_test UNITS node_tests model_tests LIBRARIES slotlab_sim slotlab_models)
slotlab_test_program(tools_test UNITS tool_tests slotlab_cli_commands_all
  LIBRARIES ${api_libraries} slotlab_servers slotlab_cli_commands)
slotlab_test_program(properties_test UNITS property_tests LIBRARIES ${api_libraries})
slotlab_test_program(searches_test
  UNITS recovery_tests search_tests property_tests slotlab_cli_commands_all
  LIBRARIES ${api_libraries} slotlab_servers slotlab_cli_commands)
slotlab_test_program(stories_test UNITS story_tests LIBRARIES ${api_libraries})

string(JOIN : slow *Slow* RandomHistories.* Drivers.* *Transcripts.* TranscriptDirectories.*
  InertMessages.PreservesReachableLocalStates Plan.DoesNotDependOnTheTimedRuns)
slotlab_gtest(stories_test stories_test * LABELS sanitize)
slotlab_gtest(sim_test sim_test -${slow} LABELS sanitize)
slotlab_gtest(sim_slow_test sim_test ${slow} LABELS long)
slotlab_gtest(models_test models_test -${slow}:*Huge* LABELS sanitize)
slotlab_gtest(models_slow_test models_test ${slow}-*MigrateCoreCountsSlow* LABELS long)
slotlab_gtest(migrate_core_counts_test models_test *MigrateCoreCountsSlow* LABELS long)
# live/ registers Soak.* for each server.
slotlab_gtest(tools_test tools_test -${slow}:Soak.* LABELS sanitize)
slotlab_gtest(tools_slow_test tools_test ${slow} LABELS long)
if(CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES "sanitize=thread")
  slotlab_gtest(sim_threads_test sim_test -${slow}:Guest*:Coordinator.*)
endif()
slotlab_gtest(published_counts_test models_test *Huge* LABELS huge)
slotlab_gtest(ownership_test properties_test SlotOwnership.* ENVIRONMENT SLOTLAB_CASES=250)
slotlab_gtest(ownership_controls_test properties_test OwnershipControls.*)
slotlab_gtest(excuses_test properties_test Excuses*)
slotlab_gtest(judges_test properties_test Judges.* ENVIRONMENT SLOTLAB_CASES=500)
slotlab_gtest(judges_huge_test properties_test Judges.*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=10000)
slotlab_gtest(slot_reduction_test searches_test SlotReduction.*
  LABELS long ENVIRONMENT SLOTLAB_CASES=30)
slotlab_gtest(slot_reduction_huge_test searches_test SlotReduction.*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=500)
slotlab_gtest(outcomes_test searches_test Outcomes.* LABELS long ENVIRONMENT SLOTLAB_CASES=100)
slotlab_gtest(outcomes_huge_test searches_test Outcomes.*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=400)
slotlab_gtest(worst_outcome_test searches_test WorstOutcome.*
  LABELS long ENVIRONMENT SLOTLAB_CASES=10)
slotlab_gtest(worst_outcome_huge_test searches_test WorstOutcome.*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=200)
slotlab_gtest(recovery_search_test searches_test Recovery.* LABELS long)
slotlab_gtest(recovery_search_huge_test searches_test RecoveryHuge.* LABELS huge)
set(soundness
  -*Ownership*:*Huge*:Excuses*:Judges.*:SlotReduction.*:Outcomes.*:WorstOutcome.*:Recovery.*)
slotlab_gtest(soundness_test searches_test ${soundness} LABELS long ENVIRONMENT SLOTLAB_CASES=10)
slotlab_gtest(soundness_sample_test searches_test ${soundness}:Searches.*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=40)
slotlab_gtest(soundness_huge_test searches_test Searches.*:*Huge*-Recovery*
  LABELS huge ENVIRONMENT SLOTLAB_CASES=100)

add_subdirectory(lint)
add_subdirectory(tools/cli)
add_subdirectory(live)
add_subdirectory(fuzz)
add_subdirectory(mutants)
if(PROJECT_IS_TOP_LEVEL)
  add_subdirectory(browser)
  add_subdirectory(install)
endif()
