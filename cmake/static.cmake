# Links a static binary from Debian's packages.
add_link_options(-static -s)
set(OPENSSL_USE_STATIC_LIBS ON)

# Debian has no static {fmt}.
add_library(slotlab_fmt INTERFACE)
target_compile_definitions(slotlab_fmt INTERFACE FMT_HEADER_ONLY)
add_library(fmt::fmt ALIAS slotlab_fmt)

# Debian's CMake package refers to the shared library only.
find_library(SLOTLAB_YAML libyaml-cpp.a REQUIRED)
set_target_properties(yaml-cpp PROPERTIES IMPORTED_LOCATION_NONE ${SLOTLAB_YAML})

# libedit and the libraries that it needs, in link order.
set(SLOTLAB_LIBEDIT "")
foreach(name edit tinfo bsd md)
  find_library(SLOTLAB_STATIC_${name} lib${name}.a REQUIRED)
  list(APPEND SLOTLAB_LIBEDIT ${SLOTLAB_STATIC_${name}})
endforeach()

# Collect the licence notices to ship with the binary. Boost, {fmt} and GCC's runtime require none.
set(SLOTLAB_TERMS ${PROJECT_BINARY_DIR}/copyright)
file(READ LICENSE terms)
foreach(package libc6-dev libyaml-cpp-dev libcli11-dev nlohmann-json3-dev libxxhash-dev libssl-dev
                libedit-dev libncurses-dev libbsd-dev libmd-dev)
  file(READ /usr/share/doc/${package}/copyright text)
  string(APPEND terms "\n---- ${package}, linked into the program ----\n\n${text}")
endforeach()
file(WRITE ${SLOTLAB_TERMS} "${terms}")
