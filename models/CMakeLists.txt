# One library per directory, in dependency order. operator and client never link node.
add_subdirectory(protocol)
add_subdirectory(node)
add_subdirectory(operator)
add_subdirectory(client)
add_subdirectory(properties)
add_subdirectory(scenario)
add_subdirectory(textbook)
add_subdirectory(analysis/check)
add_subdirectory(analysis/explain)
add_subdirectory(analysis/show)
if(SLOTLAB_WASM)
  return()
endif()
add_subdirectory(backend)
add_subdirectory(analysis/confirm)
add_subdirectory(analysis/conformance)
add_subdirectory(analysis/crash_points)
add_subdirectory(analysis/fuzz)
add_subdirectory(analysis/tool_test)
add_subdirectory(repair)

# The public API. Its users get <slotlab.h>, but neither our other headers nor our warning flags.
slotlab_library(slotlab_api COLD SOURCES slotlab.cc LINKS slotlab_check)
add_library(slotlab::slotlab ALIAS slotlab_api)
configure_file(slotlab.h include/slotlab.h COPYONLY)
target_compile_features(slotlab_api INTERFACE cxx_std_20)
set_target_properties(slotlab_api PROPERTIES
  EXPORT_NAME slotlab
  INTERFACE_INCLUDE_DIRECTORIES $<BUILD_INTERFACE:${CMAKE_CURRENT_BINARY_DIR}/include>
  INTERFACE_LINK_LIBRARIES $<LINK_ONLY:slotlab_check>)
