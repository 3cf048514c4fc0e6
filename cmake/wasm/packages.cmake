# Defines the targets that find_package() provides in native builds. library.sh builds yaml-cpp; the
# others are header-only and come from the sysroot.
foreach(headers Threads::Threads Boost::headers CLI11::CLI11 nlohmann_json::nlohmann_json fmt::fmt)
  add_library(${headers} INTERFACE IMPORTED)
endforeach()
target_compile_definitions(fmt::fmt INTERFACE FMT_HEADER_ONLY)
add_library(yaml-cpp STATIC IMPORTED)
set_target_properties(yaml-cpp PROPERTIES
                      IMPORTED_LOCATION ${SLOTLAB_WASM_HOME}/lib/libyaml-cpp.a)
