# Floor 4: the program. All of it is a library that tests can link; the executable adds main().
# The page of `slotlab show --as page`, embedded in the program.
file(GLOB page_parts CONFIGURE_DEPENDS web/assets/*)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  COMMAND ${CMAKE_COMMAND} -DWEB=${CMAKE_CURRENT_SOURCE_DIR}/web/assets
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed_page.cmake
  DEPENDS web/embed_page.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${page_parts}
  VERBATIM)
# Compiled alone, since it is made anew with every change of a rule.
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
# What asks and shows, wherever it runs.
set(anywhere
  completion.cc
  ../models/analysis/explain/cause.cc
  ../models/analysis/explain/explanation.cc
  report/explanation_report.cc
  ../models/analysis/explain/reordering.cc
  web/playground.cc
  web/page_data.cc
  web/page_graph.cc
  report/assumptions.cc
  report/colour.cc
  ../models/analysis/explain/event_summary.cc
  ../models/analysis/crash_points/end_states.cc
  ../models/analysis/explain/event_clause.cc
  report/help_page.cc
  report/itf.cc
  report/json_report.cc
  report/output.cc
  report/progress.cc
  ../sim/base/quantities.cc
  report/check_report.cc
  report/test_reports.cc
  ../models/analysis/check/timeline.cc
  report/wrapped.cc
  program.cc
  ../models/analysis/check/run_verdicts.cc
  ../models/analysis/check/make_trace.cc
  commands/scenario_files.cc
  commands/show/run_selection.cc
  ../models/analysis/check/target.cc
  suggest.cc
  mpi_context.cc
  ../models/analysis/check/trace_replay.cc
  commands/check.cc
  commands/explain.cc
  commands/options.cc
  ../models/analysis/check/check.cc
  ../models/analysis/check/validation.cc
  ${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc)

if(SLOTLAB_WASM)
  # For browsers: the engine alone, as one module.
  slotlab_library(slotlab_cli BESIDE_THE_SEARCH
    SOURCES ${anywhere} web/wasm/no_machine.cc
    LINKS slotlab_scenario slotlab_properties slotlab_operator slotlab_protocol slotlab_textbook
          slotlab_sim CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)
  add_executable(engine web/wasm/engine.cc web/wasm/memory.cc)
  add_executable(command_line web/wasm/command_line.cc web/wasm/engine.cc web/wasm/memory.cc)
  foreach(module engine command_line)
    target_link_libraries(${module} PRIVATE slotlab_cli)
    target_link_options(${module} PRIVATE -L${SLOTLAB_WASM_HOME}/lib -mexec-model=reactor -lunwind
      -lwasi-emulated-signal -lwasi-emulated-process-clocks -lwasi-emulated-getpid
      -Wl,-z,stack-size=8388608 -Wl,--max-memory=4294967296 -Wl,--strip-all)
    set_target_properties(${module} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}
                          SUFFIX .wasm)
  endforeach()
  return()
endif()

slotlab_library(slotlab_cli BESIDE_THE_SEARCH
  SOURCES
    ${anywhere}
    ../models/repair/diagnosis.cc
    ../models/repair/slot_status.cc
    ../models/repair/hazards.cc
    ../models/repair/health.cc
    ../models/repair/cluster_probe.cc
    ../models/repair/jobs.cc
    commands/password.cc
    ../models/repair/pasted.cc
    ../models/repair/plan.cc
    ../models/repair/candidates.cc
    commands/cluster_source.cc
    report/diagnosis_report.cc
    ../models/repair/verification.cc
    ../models/analysis/fuzz/seeds.cc
    ../models/analysis/fuzz/shrink.cc
    interrupt.cc
    web/page_text.cc
    report/printable.cc
    commands/show/state_graph.cc
    commands/step/session.cc
    commands/step/repl.cc
    commands/step/why_not.cc
    ../models/analysis/fuzz/failure_signature.cc
    ../models/analysis/fuzz/scenario_generator.cc
    ../models/analysis/fuzz/survey.cc
    ../models/analysis/crash_points/quiescent_states.cc
    report/crash_table.cc
    report/order_table.cc
    ../models/analysis/crash_points/repair.cc
    ../models/analysis/crash_points/rows.cc
    ../models/analysis/crash_points/tools.cc
    ../models/analysis/tool_test/campaign.cc
    ../models/analysis/tool_test/causes.cc
    ../models/analysis/tool_test/end_state.cc
    ../models/analysis/tool_test/recorded.cc
    report/tool_test_report.cc
    ../models/analysis/tool_test/test_runner.cc
    commands/conform.cc
    commands/diagnose.cc
    commands/find.cc
    commands/list.cc
    commands/play.cc
    commands/route.cc
    commands/serve.cc
    commands/show.cc
    commands/step.cc
    commands/survey.cc
    commands/crash_points.cc
    commands/test.cc
    ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  LINKS
    slotlab_live slotlab_scenario slotlab_properties slotlab_operator slotlab_protocol
    slotlab_textbook slotlab_sim
    CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)

# Only this file depends on MPI, so builds with and without it share all other cached objects.
set_source_files_properties(mpi_context.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(SLOTLAB_MPI)
  set(MPI_CXX_SKIP_MPICXX ON)
  find_package(MPI REQUIRED COMPONENTS CXX)
  list(TRANSFORM MPI_CXX_INCLUDE_DIRS PREPEND -isystem OUTPUT_VARIABLE mpi_includes)
  set_source_files_properties(mpi_context.cc PROPERTIES COMPILE_OPTIONS "${mpi_includes}"
                              COMPILE_DEFINITIONS "SLOTLAB_MPI;${MPI_CXX_COMPILE_DEFINITIONS}")
  target_link_libraries(slotlab_cli PRIVATE ${MPI_CXX_LIBRARIES})
endif()

add_executable(slotlab main.cc)
target_link_libraries(slotlab PRIVATE slotlab_cli)
# Exactly build/<preset>/slotlab, whatever the folder of this file.
set_target_properties(slotlab PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
