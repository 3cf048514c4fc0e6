# Libraries and their translation units; see "Compile units" in docs/internals/architecture.md.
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

# See "Only the code of runs is optimized" in docs/internals/decisions.md.
set(SLOTLAB_COLD_FLAGS -Og)
set(SLOTLAB_HOT_FLAGS -O2)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(SLOTLAB_HOT_FLAGS -O1 -fno-plt -finline-functions -finline-small-functions -findirect-inlining
    -fipa-sra -foptimize-sibling-calls -fstrict-aliasing --param=early-inlining-insns=14
    -fpartial-inlining -fdevirtualize -foptimize-strlen -fstore-merging -ftree-switch-conversion
    -fipa-ra -fcaller-saves -fpeephole2 -falign-functions -falign-jumps -falign-loops
    -freorder-functions -freorder-blocks-algorithm=stc -freorder-blocks-and-partition)
endif()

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

# slotlab_library(<name> <library that it links>...): slotlab_unit() adds its sources.
function(slotlab_library name)
  add_library(${name} STATIC)
  string(REPLACE slotlab_ "" export_name ${name})
  set_target_properties(${name} PROPERTIES EXPORT_NAME ${export_name})
  # The warning options do not propagate to users of the installed package.
  target_link_libraries(${name} PUBLIC $<BUILD_INTERFACE:slotlab_settings> ${ARGN})
endfunction()

# slotlab_unit(<library> <name> HOT|COLD <argument of slotlab_sources>...)
# Adds the object library <library>_<name>. Runs spend their time in HOT units, so a release build
# optimizes only those. So does a parent project that has no build type.
function(slotlab_unit library name heat)
  set(unit ${library}_${name})
  add_library(${unit} OBJECT)
  slotlab_sources(${unit} ${ARGN})
  get_target_property(links ${library} LINK_LIBRARIES)
  target_link_libraries(${unit} PRIVATE ${links})
  target_sources(${library} PRIVATE $<TARGET_OBJECTS:${unit}>)
  set_property(TARGET ${library} APPEND PROPERTY SLOTLAB_${heat}_OBJECTS $<TARGET_OBJECTS:${unit}>)
  target_compile_options(${unit} PRIVATE
    "$<$<OR:$<CONFIG:Release>,$<CONFIG:>>:${SLOTLAB_${heat}_FLAGS}>")
  if(heat STREQUAL COLD AND (SLOTLAB_SANITIZE OR CMAKE_CXX_FLAGS_RELWITHDEBINFO MATCHES sanitize))
    target_compile_options(${unit} PRIVATE -O0)
  endif()
endfunction()

# slotlab_program(<name> LIBRARIES library... SOURCES source...)
# The linker keeps the first copy of a template instance, so the optimized objects come first.
function(slotlab_program name)
  cmake_parse_arguments(ARG "" "" "LIBRARIES;SOURCES" ${ARGN})
  list(TRANSFORM ARG_LIBRARIES REPLACE ".+"
    "$<GENEX_EVAL:$<TARGET_PROPERTY:\\0,SLOTLAB_HOT_OBJECTS>>" OUTPUT_VARIABLE objects)
  add_executable(${name} ${objects} ${ARG_SOURCES})
  target_link_libraries(${name} PRIVATE ${ARG_LIBRARIES})
endfunction()
