# The command line. It is built as a library so that tests can link it; the executable adds main().
add_compile_definitions(SLOTLAB_VERSION="${PROJECT_VERSION}")

# Embed the page and its levels.
file(GLOB page_parts CONFIGURE_DEPENDS ../learn/page/* ../learn/levels/*)
add_custom_command(
  OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  COMMAND ${CMAKE_COMMAND} -DLEARN=${PROJECT_SOURCE_DIR}/tools/learn
          -DOUTPUT=${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
          -P ${CMAKE_CURRENT_SOURCE_DIR}/web/embed_page.cmake
  DEPENDS web/embed_page.cmake ${PROJECT_SOURCE_DIR}/cmake/literals.cmake ${page_parts}
  VERBATIM)

if(SLOTLAB_WASM)
  # Build only the WebAssembly modules.
  slotlab_library(slotlab_cli OPTIMIZE -Og
    SOURCES *.cc EXCLUDE main.cc commands/*.cc native/*.cc wasm/*.cc web/server/*.cc
    LINKS slotlab_analysis CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)
  add_executable(engine)
  add_executable(command_line)
  slotlab_sources(engine wasm/*.cc EXCLUDE wasm/command_line/*.cc)
  slotlab_sources(command_line wasm/*.cc)
  foreach(module engine command_line)
    target_link_libraries(${module} PRIVATE slotlab_cli)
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
# A change to the page or the engine rebuilds nothing else. Only mpi_context.cc depends on MPI, so
# builds with and without it share all other cached objects.
slotlab_library(slotlab_cli OPTIMIZE -Og
  SOURCES *.cc EXCLUDE main.cc wasm/*.cc
          SEPARATE mpi_context.cc ${CMAKE_CURRENT_BINARY_DIR}/page_engine.cc
                   ${CMAKE_CURRENT_BINARY_DIR}/page_template.cc
  LINKS slotlab_analysis CLI11::CLI11 ${SLOTLAB_LIBEDIT})
target_include_directories(slotlab_cli SYSTEM PRIVATE ${SLOTLAB_LIBEDIT_INCLUDE_DIR})
if(SLOTLAB_MPI)
  set(MPI_CXX_SKIP_MPICXX ON)
  find_package(MPI REQUIRED COMPONENTS CXX)
  list(TRANSFORM MPI_CXX_INCLUDE_DIRS PREPEND -isystem OUTPUT_VARIABLE mpi_includes)
  set_source_files_properties(mpi_context.cc PROPERTIES COMPILE_OPTIONS "${mpi_includes}"
                              COMPILE_DEFINITIONS "SLOTLAB_MPI;${MPI_CXX_COMPILE_DEFINITIONS}")
  target_link_libraries(slotlab_cli PRIVATE ${MPI_CXX_LIBRARIES})
endif()

# The linker keeps the first copy of a template instance, so the most optimized objects come first.
add_executable(slotlab main.cc)
foreach(library sim node actors cluster process scenario servers)
  target_sources(slotlab PRIVATE $<TARGET_OBJECTS:slotlab_${library}>)
endforeach()
target_link_libraries(slotlab PRIVATE slotlab_cli)
# See "The allocator" in docs/internals/decisions.md. A sanitizer has an allocator of its own.
find_library(SLOTLAB_MIMALLOC mimalloc)
if(SLOTLAB_MIMALLOC AND NOT SLOTLAB_STATIC AND NOT SLOTLAB_SANITIZE AND LINUX)
  target_link_libraries(slotlab PRIVATE $<$<CONFIG:Release>:${SLOTLAB_MIMALLOC}>)
endif()
# Put the executable at build/<preset>/slotlab.
set_target_properties(slotlab PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR})
