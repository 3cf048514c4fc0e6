# What the checker explores. tests/lint/rules.py defines the layers within each library.
slotlab_library(slotlab_models slotlab_sim
  $<IF:$<TARGET_EXISTS:yaml-cpp::yaml-cpp>,yaml-cpp::yaml-cpp,yaml-cpp>)  # Renamed in 0.8.
slotlab_unit(slotlab_models node HOT protocol/*.cc node/*.cc)
# The node is edited most, so in daily work an edit recompiles only its directory.
if(CMAKE_BUILD_TYPE STREQUAL Debug)
  get_target_property(sources slotlab_models_node SOURCES)
  foreach(source IN LISTS sources)
    cmake_path(GET source PARENT_PATH directory)
    cmake_path(GET directory FILENAME group)
    set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endif()

file(GLOB_RECURSE scenarios CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/scenarios/*.yaml)
set(builtin_files ${CMAKE_CURRENT_BINARY_DIR}/builtin_files.cc)
add_custom_command(OUTPUT ${builtin_files}
  COMMAND ${CMAKE_COMMAND} -DROOT=${PROJECT_SOURCE_DIR} -DOUTPUT=${builtin_files}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/scenario/embed_scenarios.cmake
  DEPENDS scenario/embed_scenarios.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${scenarios}
  VERBATIM)
slotlab_unit(slotlab_models others HOT *.cc EXCLUDE protocol/*.cc node/*.cc
  SEPARATE ${builtin_files})
