# Running clusters, the analyses and the program. tests/lint/rules.py defines the layers within each
# library.
# The analyses that need only the model. They also compile to WebAssembly.
set(portable analysis/cause/*.cc analysis/check/*.cc analysis/show/*.cc)
slotlab_library(slotlab_check OPTIMIZE -Og
  SOURCES ${portable}
  LINKS slotlab_scenario)

if(SLOTLAB_WASM)
  # Native builds have these sources in slotlab_analysis and slotlab_cluster.
  slotlab_library(slotlab_cluster OPTIMIZE -O1
    SOURCES cluster/actor_driver.cc cluster/call_table.cc cluster/cluster.cc cluster/model/*.cc
            cluster/monitor/*.cc cluster/serve/control_syntax.cc cluster/workload/*.cc
    LINKS slotlab_scenario nlohmann_json::nlohmann_json)
  set(timed_run actor_group direct_writes execution participants random_faults run_context
                run_verdict)
  list(TRANSFORM timed_run REPLACE ".+" "analysis/fuzz/server/\\0.cc")
  slotlab_library(slotlab_learn OPTIMIZE -Og
    SOURCES analysis/crash_points/*.cc analysis/frequency/*.cc analysis/learn/*.cc ${timed_run}
            EXCLUDE analysis/frequency/server_backend.cc
    LINKS slotlab_cluster slotlab_check nlohmann_json::nlohmann_json fmt::fmt)
else()
  slotlab_library(slotlab_cluster OPTIMIZE -O1
    SOURCES cluster/*.cc
    LINKS slotlab_process slotlab_scenario nlohmann_json::nlohmann_json OpenSSL::Crypto)
  file(GLOB transcripts CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/transcripts/*.json)
  set(builtin_transcripts ${CMAKE_CURRENT_BINARY_DIR}/builtin_transcripts.cc)
  add_custom_command(OUTPUT ${builtin_transcripts}
    COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${builtin_transcripts}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/analysis/compare/embed_transcripts.cmake
    DEPENDS analysis/compare/embed_transcripts.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake
            ${transcripts} ${PROJECT_SOURCE_DIR}/scenarios/suite/generated.json
            ${PROJECT_SOURCE_DIR}/scenarios/suite/directed.runs
            ${PROJECT_SOURCE_DIR}/scenarios/suite/timed.runs
    VERBATIM)
  slotlab_library(slotlab_analysis OPTIMIZE -Og
    SOURCES analysis/*.cc EXCLUDE ${portable} analysis/slotlab.cc
            SEPARATE ${builtin_transcripts}
    LINKS slotlab_cluster slotlab_check)

  # The public API. Its users get <slotlab.h>, but neither our other headers nor our warning flags.
  slotlab_library(slotlab_api OPTIMIZE -Og SOURCES analysis/slotlab.cc LINKS slotlab_check)
  add_library(slotlab::slotlab ALIAS slotlab_api)
  configure_file(analysis/slotlab.h include/slotlab.h COPYONLY)
  target_compile_features(slotlab_api INTERFACE cxx_std_20)
  set_target_properties(slotlab_api PROPERTIES
    EXPORT_NAME slotlab
    INTERFACE_INCLUDE_DIRECTORIES $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>
    INTERFACE_LINK_LIBRARIES $<LINK_ONLY:slotlab_check>)
endif()

add_subdirectory(cli)
