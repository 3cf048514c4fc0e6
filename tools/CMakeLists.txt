# Running clusters, the analyses and the program. tests/lint/rules.py defines the layers within each
# library.
add_compile_definitions(SLOTLAB_VERSION="${PROJECT_VERSION}")
slotlab_library(slotlab_cluster slotlab_models)
slotlab_unit(slotlab_cluster runs HOT cluster/*.cc)

slotlab_library(slotlab_check slotlab_cluster)
if(SLOTLAB_WASM)
  slotlab_unit(slotlab_check questions COLD check/*.cc EXCLUDE check/fuzz/*.cc)
  slotlab_library(slotlab_learn slotlab_check)
  slotlab_unit(slotlab_learn sessions COLD learn/session/*.cc)
else()
  slotlab_unit(slotlab_check questions COLD check/*.cc)
  add_subdirectory(servers)
  slotlab_library(slotlab_learn slotlab_servers)
  slotlab_unit(slotlab_learn sessions COLD learn/*.cc)

  # The public API. Its users get <slotlab.h>, but neither our other headers nor our warning flags.
  slotlab_library(slotlab_api slotlab_check slotlab_servers_process)
  slotlab_unit(slotlab_api tests COLD api/*.cc)
  add_library(slotlab::slotlab ALIAS slotlab_api)
  configure_file(api/slotlab.h include/slotlab.h COPYONLY)
  target_compile_features(slotlab_api INTERFACE cxx_std_20)
  set_target_properties(slotlab_api PROPERTIES
    EXPORT_NAME slotlab
    INTERFACE_INCLUDE_DIRECTORIES $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>
    INTERFACE_LINK_LIBRARIES "$<LINK_ONLY:slotlab_check>;$<LINK_ONLY:slotlab_servers_process>")
  add_subdirectory(resume)
endif()
add_subdirectory(cli)
