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
  # With sanitizers, GCC 12 reports false positives in the standard library.
  $<$<AND:$<BOOL:${SLOTLAB_WERROR}>,$<NOT:$<BOOL:${SLOTLAB_SANITIZE}>>>:-Werror>
  # GCC 12 reports overlapping copies in "a" + std::string (GCC bug 105651).
  $<$<CONFIG:Release>:-Wno-restrict>
  # In a unity build, GCC treats each source as a header and warns about its local types.
  $<$<BOOL:${CMAKE_UNITY_BUILD}>:-Wno-subobject-linkage>
  # __FILE__ in asserts must not depend on the location of the checkout.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${up}/=)
if(SLOTLAB_LIBRARY_CHECKS)
  target_compile_definitions(slotlab_settings INTERFACE _GLIBCXX_ASSERTIONS)
endif()
if(SLOTLAB_SANITIZE)
  target_compile_options(slotlab_settings INTERFACE -fsanitize=address,undefined
    -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(slotlab_settings INTERFACE -fsanitize=address,undefined)
endif()

# slotlab_library(<name> SOURCES a.cc ... LINKS lib ... [COLD])
# COLD: the library is not on the search's hot path, so it is optimized less and builds faster.
function(slotlab_library name)
  cmake_parse_arguments(ARG "COLD" "" "SOURCES;LINKS" ${ARGN})
  add_library(${name} STATIC ${ARG_SOURCES})
  # cmake/install.cmake exports the libraries of sim/ and models/.
  file(RELATIVE_PATH directory ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(directory MATCHES "^(sim|models)(/|$)")
    set_property(GLOBAL APPEND PROPERTY SLOTLAB_LIBRARIES ${name})
    string(REPLACE slotlab_ "" export_name ${name})
    set_target_properties(${name} PROPERTIES EXPORT_NAME ${export_name})
  endif()
  # The warning options do not propagate to users of the installed package.
  target_link_libraries(${name} PUBLIC $<BUILD_INTERFACE:slotlab_settings> ${ARG_LINKS})
  # Optimizing instrumented code takes far longer than the tests spend in the top layers.
  if(SLOTLAB_SANITIZE AND directory MATCHES "^(cli|models/analysis|models/repair)")
    target_compile_options(${name} PRIVATE -O0)
  endif()
  if(ARG_COLD)
    target_compile_options(${name} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
endfunction()
