# WebAssembly toolchain using Debian's clang 19 and wasi-libc. SLOTLAB_WASM_HOME is the output of
# library.sh, which rebuilds libc++ because Debian's build lacks exception support.
set(CMAKE_SYSTEM_NAME Generic)
set(CMAKE_SYSTEM_PROCESSOR wasm32)
set(SLOTLAB_WASM ON)
set(CMAKE_TRY_COMPILE_PLATFORM_VARIABLES SLOTLAB_WASM_HOME)
set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)

set(CMAKE_C_COMPILER clang-19)
set(CMAKE_CXX_COMPILER clang++-19)
set(CMAKE_AR llvm-ar-19)
set(CMAKE_RANLIB llvm-ranlib-19)
set(CMAKE_C_COMPILER_TARGET wasm32-wasi)
set(CMAKE_CXX_COMPILER_TARGET wasm32-wasi)
set(CMAKE_SYSROOT ${SLOTLAB_WASM_HOME}/sysroot)

# The compatibility headers in include/ take precedence over wasi-libc.
string(CONCAT flags "-fwasm-exceptions -mbulk-memory -msimd128 "
  "-isystem ${CMAKE_CURRENT_LIST_DIR}/include -include ${CMAKE_CURRENT_LIST_DIR}/include/posix.h "
  "-D_WASI_EMULATED_SIGNAL -D_WASI_EMULATED_PROCESS_CLOCKS -D_WASI_EMULATED_GETPID")
set(CMAKE_C_FLAGS_INIT "${flags}")
set(CMAKE_CXX_FLAGS_INIT
    "-nostdinc++ -isystem ${SLOTLAB_WASM_HOME}/sysroot/include/c++/v1 ${flags}")
