# Floor 4: the program. All of it is a library that tests can link; the executable adds main().
# The page of `slotlab show --as page`, embedded in the program.
file(GLOB page_parts CONFIGURE_DEPENDS page/web/*)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  COMMAND ${CMAKE_COMMAND} -DWEB=${CMAKE_CURRENT_SOURCE_DIR}/page/web
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/page/embed_page.cmake
  DEPENDS page/embed_page.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${page_parts}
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
  explain/cause.cc
  explain/explanation.cc
  explain/explanation_report.cc
  explain/other_order.cc
  page/game.cc
  page/page_data.cc
  page/page_graph.cc
  print/assumptions.cc
  print/colour.cc
  print/deed.cc
  print/end_states.cc
  print/event_clause.cc
  print/help_page.cc
  print/itf.cc
  print/json_report.cc
  print/output.cc
  print/progress.cc
  print/quantities.cc
  print/report.cc
  print/test_reports.cc
  print/timeline.cc
  print/wrapped.cc
  program.cc
  run_verdicts.cc
  save_trace.cc
  scenario_files.cc
  show/chosen_run.cc
  subject.cc
  suggest.cc
  together.cc
  trace_run.cc
  verbs/check.cc
  verbs/explain.cc
  verbs/options.cc
  verdict.cc
  whole_run.cc
  ${CMAKE_CURRENT_BINARY_DIR}/rules_digest.cc)

if(SLOTLAB_WASM)
  # For browsers: the engine alone, as one module.
  slotlab_library(slotlab_cli BESIDE_THE_SEARCH
    SOURCES ${anywhere} wasm/no_machine.cc
    LINKS slotlab_scenario slotlab_properties slotlab_operator slotlab_protocol slotlab_textbook
          slotlab_sim CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)
  add_executable(engine wasm/engine.cc wasm/memory.cc)
  add_executable(command_line wasm/command_line.cc wasm/engine.cc wasm/memory.cc)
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

add_subdirectory(live)
slotlab_library(slotlab_cli BESIDE_THE_SEARCH
  SOURCES
    ${anywhere}
    diagnose/diagnosis.cc
    diagnose/fate.cc
    diagnose/hazards.cc
    diagnose/health.cc
    diagnose/interview.cc
    diagnose/jobs.cc
    diagnose/password.cc
    diagnose/pasted.cc
    diagnose/plan.cc
    diagnose/remedy.cc
    diagnose/source.cc
    diagnose/told.cc
    diagnose/trial.cc
    find/seeds.cc
    find/smaller.cc
    interrupt.cc
    page/page_text.cc
    print/printable.cc
    show/state_graph.cc
    step/session.cc
    step/talk.cc
    step/why_not.cc
    survey/harm.cc
    survey/situation.cc
    survey/survey.cc
    table/at_rest.cc
    table/crashes.cc
    table/orders.cc
    table/repair.cc
    table/rows.cc
    table/tools.cc
    trial/campaign.cc
    trial/causes.cc
    trial/end_state.cc
    trial/recorded.cc
    trial/trial_report.cc
    trial/trials.cc
    verbs/conform.cc
    verbs/diagnose.cc
    verbs/find.cc
    verbs/list.cc
    verbs/play.cc
    verbs/route.cc
    verbs/serve.cc
    verbs/show.cc
    verbs/step.cc
    verbs/survey.cc
    verbs/table.cc
    verbs/test.cc
    ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  LINKS
    slotlab_live slotlab_scenario slotlab_properties slotlab_operator slotlab_protocol
    slotlab_textbook slotlab_sim
    CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)

# Only this file depends on MPI, so builds with and without it share all other cached objects.
set_source_files_properties(together.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
if(SLOTLAB_MPI)
  set(MPI_CXX_SKIP_MPICXX ON)
  find_package(MPI REQUIRED COMPONENTS CXX)
  list(TRANSFORM MPI_CXX_INCLUDE_DIRS PREPEND -isystem OUTPUT_VARIABLE mpi_includes)
  set_source_files_properties(together.cc PROPERTIES COMPILE_OPTIONS "${mpi_includes}"
                              COMPILE_DEFINITIONS "SLOTLAB_MPI;${MPI_CXX_COMPILE_DEFINITIONS}")
  target_link_libraries(slotlab_cli PRIVATE ${MPI_CXX_LIBRARIES})
endif()

add_executable(slotlab main.cc)
target_link_libraries(slotlab PRIVATE slotlab_cli)
# Exactly build/<preset>/slotlab, whatever the folder of this file.
set_target_properties(slotlab PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
