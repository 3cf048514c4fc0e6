# Mutation testing of models/node (docs/internals/mutation-testing.md). Built only on request.
get_target_property(sources slotlab_node SOURCES)
# local_view.cc only formats state for display.
list(REMOVE_ITEM sources local_view.cc)
list(TRANSFORM sources PREPEND models/node/)
set(mutated ${CMAKE_CURRENT_BINARY_DIR}/mutated)
list(TRANSFORM sources PREPEND ${mutated}/ OUTPUT_VARIABLE mutated_sources)
list(TRANSFORM sources PREPEND ${PROJECT_SOURCE_DIR}/ OUTPUT_VARIABLE own_sources)
add_custom_command(
  OUTPUT ${mutated_sources} ${mutated}/mutants.json
  COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/mutate.py ${PROJECT_SOURCE_DIR} ${mutated}
          ${sources}
  DEPENDS mutate.py ${own_sources}
  VERBATIM)

add_library(slotlab_mutated_node OBJECT EXCLUDE_FROM_ALL
  ${mutated_sources} ${PROJECT_SOURCE_DIR}/models/node/local_view.cc)
target_link_libraries(slotlab_mutated_node PRIVATE slotlab_node)
target_compile_options(slotlab_mutated_node PRIVATE
  -w -include ${CMAKE_CURRENT_SOURCE_DIR}/mutation.h $<$<CONFIG:Release>:-O1>)

# Needs python3-clang-19.
slotlab_pytest(mutate_test LABELS debian)

# All tests of the node in one program. The mutated objects take precedence over the library.
add_executable(slotlab_mutants EXCLUDE_FROM_ALL runner.cc $<TARGET_OBJECTS:slotlab_mutated_node>)
foreach(test node_ownership_test node_receive_test node_actor_test node_failover_test
             node_commands_test node_routing_table_test)
  target_sources(slotlab_mutants PRIVATE $<TARGET_OBJECTS:${test}>)
endforeach()
target_link_libraries(slotlab_mutants PRIVATE slotlab_cli slotlab_test_node rapidcheck GTest::gtest)
