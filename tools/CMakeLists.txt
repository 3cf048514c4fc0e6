# Running clusters, the analyses and the program. tests/lint/rules.py defines the layers within each
# library.

# Each library is one compile unit, and a unit costs many seconds before its first line. So the
# libraries follow the directories only as far as their levels of optimization agree.
set(simulation cluster/*.cc)
if(NOT SLOTLAB_WASM)
  list(APPEND simulation servers/process/*.cc)
endif()
slotlab_library(slotlab_cluster OPTIMIZE -O2
  SOURCES ${simulation} EXCLUDE cluster/cause/*.cc
  LINKS slotlab_scenario)
# All that answers one question on the model. The public API and WebAssembly have it too.
slotlab_library(slotlab_check OPTIMIZE -Og
  SOURCES check/*.cc cluster/cause/*.cc EXCLUDE check/crash_points/*.cc check/fuzz/*.cc
  LINKS slotlab_cluster)

if(SLOTLAB_WASM)
  slotlab_library(slotlab_analysis OPTIMIZE -Og
    SOURCES check/crash_points/*.cc learn/session/*.cc
    LINKS slotlab_check nlohmann_json::nlohmann_json)
else()
  target_link_libraries(slotlab_cluster PUBLIC slotlab_process)
  slotlab_library(slotlab_servers OPTIMIZE -O1
    SOURCES servers/serve/*.cc
    LINKS slotlab_cluster slotlab_process nlohmann_json::nlohmann_json OpenSSL::Crypto)
  file(GLOB transcripts CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/transcripts/*.json)
  set(builtin_transcripts ${CMAKE_CURRENT_BINARY_DIR}/builtin_transcripts.cc)
  add_custom_command(OUTPUT ${builtin_transcripts}
    COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${builtin_transcripts}
            -P ${CMAKE_CURRENT_SOURCE_DIR}/servers/compare/embed_transcripts.cmake
    DEPENDS servers/compare/embed_transcripts.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake
            ${transcripts} ${PROJECT_SOURCE_DIR}/scenarios/suite/generated.json
            ${PROJECT_SOURCE_DIR}/scenarios/suite/directed.runs
            ${PROJECT_SOURCE_DIR}/scenarios/suite/timed.runs
    VERBATIM)
  slotlab_library(slotlab_analysis OPTIMIZE -Og
    SOURCES check/crash_points/*.cc check/fuzz/*.cc servers/*.cc learn/*.cc
            EXCLUDE servers/process/*.cc servers/serve/*.cc
            SEPARATE ${builtin_transcripts}
    LINKS slotlab_servers slotlab_check)

  # The public API. Its users get <slotlab.h>, but neither our other headers nor our warning flags.
  slotlab_library(slotlab_api OPTIMIZE -Og SOURCES api/*.cc LINKS slotlab_check)
  add_library(slotlab::slotlab ALIAS slotlab_api)
  configure_file(api/slotlab.h include/slotlab.h COPYONLY)
  target_compile_features(slotlab_api INTERFACE cxx_std_20)
  set_target_properties(slotlab_api PROPERTIES
    EXPORT_NAME slotlab
    INTERFACE_INCLUDE_DIRECTORIES $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>
    INTERFACE_LINK_LIBRARIES $<LINK_ONLY:slotlab_check>)
endif()

add_subdirectory(cli)
if(NOT SLOTLAB_WASM)
  add_subdirectory(resume)
endif()
