# Loads scenario files and compiles them into systems. The only module that depends on yaml-cpp.
file(GLOB_RECURSE scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/*.yaml)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/builtin_files.cc
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/builtin_files.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/embed_scenarios.cmake
  DEPENDS embed_scenarios.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${scenarios}
  VERBATIM)
# Excluded from unity builds because it is regenerated whenever a scenario changes.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/builtin_files.cc
                            PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
slotlab_library(slotlab_scenario COLD
  SOURCES
    aliases.cc
    assumptions.cc
    bystander_reduction.cc
    import.cc
    tree.cc
    reader.cc
    command_parser.cc
    load.cc
    load_cluster.cc
    load_clients.cc
    load_operator.cc
    failover_defaults.cc
    fault_syntax.cc
    load_faults.cc
    load_check.cc
    load_script.cc
    load_views.cc
    script.cc
    layout.cc
    build.cc
    write.cc
    builtin.cc
    server_options.cc
    node_versions.cc
    ${CMAKE_CURRENT_BINARY_DIR}/builtin_files.cc
  LINKS slotlab_properties slotlab_node slotlab_operator slotlab_client
        slotlab_protocol slotlab_sim fmt::fmt
        $<IF:$<TARGET_EXISTS:yaml-cpp::yaml-cpp>,yaml-cpp::yaml-cpp,yaml-cpp>)  # Renamed in 0.8.
