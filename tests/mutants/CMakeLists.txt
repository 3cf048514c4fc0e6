# Mutation testing of models/node (docs/internals/conformance.md). Built only on request.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}
     ${PROJECT_SOURCE_DIR}/models/node/*.cc)
# local_view.cc only formats state for display.
list(REMOVE_ITEM sources models/node/local_view.cc)
# No server implements handover/, so nothing can be compared with it.
list(FILTER sources EXCLUDE REGEX "^models/node/handover/")
set(mutated ${CMAKE_CURRENT_BINARY_DIR}/mutated)
list(TRANSFORM sources PREPEND ${mutated}/ OUTPUT_VARIABLE mutated_sources)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE own_sources)
add_custom_command(
  OUTPUT ${mutated_sources} ${mutated}/mutants.json ${mutated}/branches.json
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py ${PROJECT_SOURCE_DIR} ${mutated}
          ${sources}
  DEPENDS mutate.py ${own_sources}
  VERBATIM)

# Replaces the unit slotlab_models_node.
add_library(slotlab_mutated_node OBJECT EXCLUDE_FROM_ALL ${mutated_sources})
set_source_files_properties(${mutated_sources} PROPERTIES UNITY_GROUP all)
slotlab_sources(slotlab_mutated_node ../../models/protocol/*.cc ../../models/node/local_view.cc
  ../../models/node/handover/*.cc)
target_link_libraries(slotlab_mutated_node PRIVATE slotlab_sim)
target_compile_options(slotlab_mutated_node PRIVATE
  -w -include ${CMAKE_CURRENT_SOURCE_DIR}/mutation.h $<$<CONFIG:Release>:-O1>)

# Needs python3-clang-19.
slotlab_pytest(mutate_test LABELS mutants)
# Any new condition in the node fails it until the suite is generated again, which takes minutes.
slotlab_pytest(suite_test LABELS mutants)

# All tests of the node in one program. The mutated objects take precedence over the library.
add_executable(slotlab_mutants EXCLUDE_FROM_ALL runner.cc generator.cc script_model.cc
  script_variator.cc $<TARGET_OBJECTS:slotlab_mutated_node> $<TARGET_OBJECTS:node_tests>
  $<TARGET_OBJECTS:slotlab_cli_commands_all>)
target_link_libraries(slotlab_mutants PRIVATE slotlab_cli_commands rapidcheck GTest::gtest)
