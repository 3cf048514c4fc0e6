# Compiled separately, because any change to sim/ or models/ regenerates it.
file(GLOB_RECURSE rules CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/sim/*.cc
     ${PROJECT_SOURCE_DIR}/sim/*.h ${PROJECT_SOURCE_DIR}/models/*.cc
     ${PROJECT_SOURCE_DIR}/models/*.h)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/rules_digest.cmake
  DEPENDS rules_digest.cmake ${rules}
  VERBATIM)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
slotlab_library(slotlab_check COLD
  SOURCES
    check.cc
    classifier.cc
    continuation.cc
    event_clause.cc
    initial_orders.cc
    make_trace.cc
    needed_delays.cc
    options.cc
    run_verdicts.cc
    scenario_files.cc
    stages.cc
    suite.cc
    target.cc
    timeline.cc
    trace_replay.cc
    validation.cc
    verdict_text.cc
    violation.cc
    step_coverage.cc
    ${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc
  LINKS slotlab_scenario slotlab_textbook)
