# Builds yaml-cpp and the parts of libc++ that Slotlab needs for WebAssembly, with exceptions.
# library.sh unpacks Debian's source packages into SOURCES.
cmake_minimum_required(VERSION 3.25)
project(slotlab_wasm_library LANGUAGES C CXX)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_EXTENSIONS OFF)
# Keep the output independent of the checkout path.
add_compile_options(-w -O2 -ffile-prefix-map=${SOURCES}/=)

set(cxx ${SOURCES}/libcxx/src)
foreach(name algorithm call_once chrono condition_variable condition_variable_destructor
        error_category exception functional future ios ios.instantiations locale memory mutex
        mutex_destructor new_helpers optional regex stdexcept string system_error thread variant
        filesystem/directory_iterator filesystem/filesystem_error filesystem/operations
        filesystem/path atomic)
  list(APPEND cxx_sources ${cxx}/${name}.cpp)
endforeach()
add_library(c++ STATIC ${cxx_sources})
target_include_directories(c++ PRIVATE ${cxx} ${SOURCES}/libcxxabi/include)
target_compile_definitions(c++ PRIVATE _LIBCPP_BUILDING_LIBRARY LIBCXX_BUILDING_LIBCXXABI)

set(abi ${SOURCES}/libcxxabi/src)
foreach(name abort_message cxa_aux_runtime cxa_default_handlers cxa_exception cxa_exception_storage
        cxa_handlers cxa_personality cxa_virtual fallback_malloc private_typeinfo stdlib_exception
        stdlib_new_delete stdlib_stdexcept stdlib_typeinfo)
  list(APPEND abi_sources ${abi}/${name}.cpp)
endforeach()
add_library(c++abi STATIC ${abi_sources})
target_include_directories(c++abi PRIVATE ${SOURCES}/libcxxabi/include ${cxx}
                           ${SOURCES}/libunwind/include)
target_compile_definitions(c++abi PRIVATE _LIBCXXABI_BUILDING_LIBRARY _LIBCXXABI_HAS_NO_THREADS
                           LIBCXXABI_NON_DEMANGLING_TERMINATE
                           _LIBCPP_ENABLE_CXX17_REMOVED_UNEXPECTED_FUNCTIONS)

add_library(unwind STATIC ${SOURCES}/libunwind/src/Unwind-wasm.c)
target_include_directories(unwind PRIVATE ${SOURCES}/libunwind/include)
target_compile_options(unwind PRIVATE -fdeclspec -DNDEBUG)

file(GLOB yaml_sources ${SOURCES}/yaml-cpp/src/*.cpp)
add_library(yaml-cpp STATIC ${yaml_sources})
set_target_properties(yaml-cpp PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 6)
target_include_directories(yaml-cpp PRIVATE ${SOURCES}/yaml-cpp/include)
target_compile_definitions(yaml-cpp PRIVATE YAML_CPP_STATIC_DEFINE)

set_target_properties(c++ c++abi unwind yaml-cpp PROPERTIES
                      ARCHIVE_OUTPUT_DIRECTORY ${OUTPUT_DIR}/lib)
