# Scenario files: from text to a system. The only room that knows YAML.
file(GLOB_RECURSE scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/*.yaml)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/shipped_files.cc
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/shipped_files.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed_scenarios.cmake
  DEPENDS embed_scenarios.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${scenarios}
  VERBATIM)
# Compiled alone, since it is made anew with every change of a scenario.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/shipped_files.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
slotlab_library(slotlab_scenario BESIDE_THE_SEARCH
  SOURCES
    assumptions.cc
    dumps.cc
    focus.cc
    import.cc
    tree.cc
    reader.cc
    command_line.cc
    load.cc
    load_cluster.cc
    load_clients.cc
    load_operator.cc
    fault_terms.cc
    load_faults.cc
    load_check.cc
    load_views.cc
    plan.cc
    build.cc
    write.cc
    shipped.cc
    ${CMAKE_CURRENT_BINARY_DIR}/shipped_files.cc
  LINKS slotlab_properties slotlab_node slotlab_operator slotlab_client
        slotlab_protocol slotlab_sim fmt::fmt
        yaml-cpp)
