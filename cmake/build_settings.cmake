# Compiler settings shared by every target, kept in one interface target that is never exported.
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Scanning would disable unity builds.

# Default to an optimized build: an unoptimized search is too slow to be useful.
if(NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
  set(CMAKE_BUILD_TYPE Release CACHE STRING "Debug, Release, RelWithDebInfo" FORCE)
endif()

find_program(SLOTLAB_CCACHE ccache)
if(SLOTLAB_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  # Relative paths let several checkouts share the cache.
  set(CMAKE_CXX_COMPILER_LAUNCHER
      ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} ${SLOTLAB_CCACHE})
endif()
cmake_path(RELATIVE_PATH PROJECT_SOURCE_DIR BASE_DIRECTORY ${PROJECT_BINARY_DIR} OUTPUT_VARIABLE up)
find_program(SLOTLAB_MOLD mold)
if(SLOTLAB_MOLD)
  add_link_options(-fuse-ld=mold)
endif()

add_library(slotlab_settings INTERFACE)
target_compile_features(slotlab_settings INTERFACE cxx_std_20)
target_include_directories(slotlab_settings INTERFACE $<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}>)
target_compile_options(slotlab_settings INTERFACE
  -Wall -Wextra -Wpedantic -Wconversion -Wsign-conversion -Wshadow -Wold-style-cast
  $<$<BOOL:${SLOTLAB_WERROR}>:-Werror>
  # GCC 12 reports overlapping copies in "a" + std::string (GCC bug 105651).
  $<$<CONFIG:Release>:-Wno-restrict>
  # In a unity build, GCC treats each source as a header and warns about its local types.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>
  # __FILE__ in asserts must not depend on the location of the checkout.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${up}/=)
# These versions warn whenever a function that returns a reference gets a temporary argument.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  target_compile_options(slotlab_settings INTERFACE -Wno-dangling-reference)
endif()
if(SLOTLAB_SANITIZE)
  target_compile_definitions(slotlab_settings INTERFACE _GLIBCXX_ASSERTIONS)
  target_compile_options(slotlab_settings INTERFACE -fsanitize=address,undefined
    -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(slotlab_settings INTERFACE -fsanitize=address,undefined)
endif()

# Most of the time to compile a source goes into headers that all sources share. Each target is
# therefore one translation unit, except in the preset `lint`.
set(CMAKE_UNITY_BUILD ${SLOTLAB_UNITY})
# A unit needs up to 3 GiB.
cmake_host_system_information(RESULT memory_mib QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR jobs "(${memory_mib} + 3071) / 3072")
if(jobs GREATER cores)
  set(jobs ${cores})
endif()
set_property(GLOBAL APPEND PROPERTY JOB_POOLS slotlab_compile=${jobs})
set(CMAKE_JOB_POOL_COMPILE slotlab_compile)

# slotlab_sources(<target> <pattern>... [EXCLUDE <pattern>...] [SEPARATE <file>...])
# Adds the sources that match a pattern, also in subdirectories. SEPARATE adds sources that are
# compiled on their own, such as generated ones. Paths are relative to the current directory.
function(slotlab_sources target)
  cmake_parse_arguments(ARG "" "" "EXCLUDE;SEPARATE" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${ARG_UNPARSED_ARGUMENTS})
  if(ARG_EXCLUDE)
    file(GLOB_RECURSE excluded CONFIGURE_DEPENDS ${ARG_EXCLUDE})
    list(REMOVE_ITEM sources ${excluded})
  endif()
  target_sources(${target} PRIVATE ${sources} ${ARG_SEPARATE})
  if(ARG_SEPARATE)
    # Otherwise, generating a source waits for the target's libraries, and all compiling for that.
    add_custom_target(${target}_sources DEPENDS ${ARG_SEPARATE})
    add_dependencies(${target} ${target}_sources)
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP all)
endfunction()

# slotlab_library(<name> SOURCES <argument of slotlab_sources>... LINKS lib... [OPTIMIZE flag])
# OPTIMIZE applies to release builds. The less time runs spend in a library, the lower its level:
# -O1 for the code around a search or a server, and -Og for analyses and reports.
function(slotlab_library name)
  cmake_parse_arguments(ARG "" "OPTIMIZE" "SOURCES;LINKS" ${ARGN})
  add_library(${name} STATIC)
  slotlab_sources(${name} ${ARG_SOURCES})
  string(REPLACE slotlab_ "" export_name ${name})
  set_target_properties(${name} PROPERTIES EXPORT_NAME ${export_name})
  # The warning options do not propagate to users of the installed package.
  target_link_libraries(${name} PUBLIC $<BUILD_INTERFACE:slotlab_settings> ${ARG_LINKS})
  target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:${ARG_OPTIMIZE}>)
  # In units of this size, GCC's limits on inlining cost a twentieth of the time of a run.
  if(ARG_OPTIMIZE STREQUAL -O2 AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-fno-plt
      --param=inline-unit-growth=150 --param=max-inline-insns-auto=40
      --param=max-inline-insns-single=200 --param=early-inlining-insns=14>)
  endif()
  # Optimizing instrumented code takes far longer than the tests spend in the top layers.
  if((SLOTLAB_SANITIZE OR CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES "sanitize=thread")
     AND CMAKE_CURRENT_SOURCE_DIR MATCHES "/tools(/cli)?$")
    target_compile_options(${name} PRIVATE -O0)
  endif()
endfunction()
