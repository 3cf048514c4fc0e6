# The command line. It is built as a library so that tests can link it; the executable adds main().

# Embed the page, its levels, and the guide to which one of them leads.
set(guide ${PROJECT_SOURCE_DIR}/docs/howto/interrupted-reshard.md)
file(GLOB page_parts CONFIGURE_DEPENDS ../learn/page/* ../learn/levels/*)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  COMMAND ${CMAKE_COMMAND} -DLEARN=${PROJECT_SOURCE_DIR}/tools/learn -DGUIDE=${guide}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed_page.cmake
  DEPENDS web/embed_page.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${page_parts} ${guide}
  VERBATIM)

# `check` on the model needs only this library; see without_commands.cc.
slotlab_library(slotlab_cli slotlab_check CLI11::CLI11 nlohmann_json::nlohmann_json)
slotlab_unit(slotlab_cli check COLD *.cc
  EXCLUDE main.cc mpi_context.cc commands/*.cc native/*.cc wasm/*.cc web/*.cc
  SEPARATE mpi_context.cc)

if(SLOTLAB_WASM)
  # Build only the WebAssembly modules.
  slotlab_library(slotlab_cli_web slotlab_cli slotlab_learn)
  slotlab_unit(slotlab_cli_web page COLD web/*.cc EXCLUDE web/server/*.cc)
  add_executable(engine)
  add_executable(command_line)
  slotlab_sources(engine wasm/*.cc EXCLUDE wasm/command_line/*.cc)
  slotlab_sources(command_line wasm/*.cc)
  foreach(module engine command_line)
    target_link_libraries(${module} PRIVATE slotlab_cli_web)
    target_link_options(${module} PRIVATE -L${SLOTLAB_WASM_HOME}/lib -mexec-model=reactor -lunwind
      -lwasi-emulated-signal -lwasi-emulated-process-clocks -lwasi-emulated-getpid
      -Wl,-z,stack-size=8388608 -Wl,--max-memory=4294967296 -Wl,--strip-all)
    set_target_properties(${module} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}
                          SUFFIX .wasm)
  endforeach()
  return()
endif()

set(SLOTLAB_ENGINE "" CACHE FILEPATH "engine.wasm from the wasm preset, to include in HTML pages")
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_engine.cc
  COMMAND ${CMAKE_COMMAND} -DENGINE=${SLOTLAB_ENGINE}
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_engine.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed_engine.cmake
  DEPENDS web/embed_engine.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${SLOTLAB_ENGINE}
  VERBATIM)
slotlab_sources(slotlab_cli_check native/*.cc)
# A change to the page or the engine rebuilds nothing else.
slotlab_library(slotlab_cli_commands slotlab_cli slotlab_servers slotlab_learn ${SLOTLAB_LIBEDIT})
slotlab_unit(slotlab_cli_commands all COLD commands/*.cc web/*.cc SEPARATE
  ${CMAKE_CURRENT_BINARY_DIR}/page_engine.cc ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc)
target_include_directories(slotlab_cli_commands_all SYSTEM PRIVATE ${SLOTLAB_LIBEDIT_INCLUDE_DIR})
# Only mpi_context.cc depends on MPI, so builds with and without it share all other cached objects.
if(SLOTLAB_MPI)
  set(MPI_CXX_SKIP_MPICXX ON)
  find_package(MPI REQUIRED COMPONENTS CXX)
  list(TRANSFORM MPI_CXX_INCLUDE_DIRS PREPEND -isystem OUTPUT_VARIABLE mpi_includes)
  set_source_files_properties(mpi_context.cc PROPERTIES COMPILE_OPTIONS "${mpi_includes}"
                              COMPILE_DEFINITIONS "SLOTLAB_MPI;${MPI_CXX_COMPILE_DEFINITIONS}")
  target_link_libraries(slotlab_cli PRIVATE ${MPI_CXX_LIBRARIES})
endif()

set(model slotlab_sim slotlab_models slotlab_cluster slotlab_check)
slotlab_program(slotlab SOURCES main.cc $<TARGET_OBJECTS:slotlab_cli_commands_all>
  LIBRARIES ${model} slotlab_sim_process slotlab_servers_process slotlab_servers
            slotlab_cli_commands)
add_dependencies(slotlab slotlab_resume)
set_target_properties(slotlab PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
# ./dev demo gets its first answer from this program, before it compiles the rest.
slotlab_program(first_answer SOURCES main.cc LIBRARIES ${model} slotlab_cli)
# See "The allocator" in docs/internals/decisions.md. A sanitizer has an allocator of its own.
find_library(SLOTLAB_JEMALLOC jemalloc)
if(SLOTLAB_JEMALLOC AND NOT SLOTLAB_STATIC AND NOT SLOTLAB_SANITIZE AND LINUX)
  foreach(program slotlab first_answer)
    target_link_libraries(${program} PRIVATE $<$<CONFIG:Release>:${SLOTLAB_JEMALLOC}>)
  endforeach()
endif()
