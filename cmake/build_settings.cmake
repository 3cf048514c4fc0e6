# Compiler settings shared by every target, kept in one interface target that is never exported.
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # Scanning would disable unity builds.

# Default to an optimized build: an unoptimized search is too slow to be useful.
if(PROJECT_IS_TOP_LEVEL AND NOT CMAKE_BUILD_TYPE AND NOT CMAKE_CONFIGURATION_TYPES)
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
  $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>
  # In a unity build, GCC treats each source as a header and warns about its local types.
  $<$<CXX_COMPILER_ID:GNU>:-Wno-subobject-linkage>
  # __FILE__ in asserts must not depend on the location of the checkout.
  -ffile-prefix-map=${PROJECT_SOURCE_DIR}/= -ffile-prefix-map=${up}/=)
# These versions warn whenever a function that returns a reference gets a temporary argument.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 13)
  target_compile_options(slotlab_settings INTERFACE -Wno-dangling-reference)
endif()
# GCC otherwise collects its garbage several times in each unit.
target_compile_options(slotlab_settings INTERFACE
  $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
if(SLOTLAB_SANITIZE)
  target_compile_definitions(slotlab_settings INTERFACE _GLIBCXX_ASSERTIONS)
  target_compile_options(slotlab_settings INTERFACE -fsanitize=address,undefined
    -fno-sanitize-recover=all -fno-omit-frame-pointer)
  target_link_options(slotlab_settings INTERFACE -fsanitize=address,undefined)
endif()
