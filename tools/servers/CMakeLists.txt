# What drives real programs. The public API needs only process/, which is a library of its own.
slotlab_library(slotlab_servers_process slotlab_cluster slotlab_sim_process)
slotlab_unit(slotlab_servers_process binaries HOT process/*.cc)

file(GLOB transcripts CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/transcripts/*.json)
set(builtin_transcripts ${CMAKE_CURRENT_BINARY_DIR}/builtin_transcripts.cc)
add_custom_command(OUTPUT ${builtin_transcripts}
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${builtin_transcripts}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/compare/embed_transcripts.cmake
  DEPENDS compare/embed_transcripts.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake
          ${transcripts} ${PROJECT_SOURCE_DIR}/scenarios/suite/generated.json
          ${PROJECT_SOURCE_DIR}/scenarios/suite/directed.runs
          ${PROJECT_SOURCE_DIR}/scenarios/suite/timed.runs
  VERBATIM)
slotlab_library(slotlab_servers
  slotlab_servers_process slotlab_check nlohmann_json::nlohmann_json OpenSSL::Crypto)
slotlab_unit(slotlab_servers all COLD *.cc EXCLUDE process/*.cc SEPARATE ${builtin_transcripts})
