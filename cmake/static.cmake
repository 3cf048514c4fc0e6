# Links a static binary from Debian's packages.
add_link_options(-static -s)
set(OPENSSL_USE_STATIC_LIBS ON)

# Debian has no static {fmt}, so this file instantiates the parts that Slotlab uses. Unlike the
# header-only mode, it keeps all other objects identical to those of the tested release build.
file(CONFIGURE OUTPUT ${PROJECT_BINARY_DIR}/fmt.cc @ONLY CONTENT [[
#include <fmt/format-inl.h>
FMT_BEGIN_NAMESPACE
namespace detail {
template auto dragonbox::to_decimal(float) noexcept -> dragonbox::decimal_fp<float>;
template auto dragonbox::to_decimal(double) noexcept -> dragonbox::decimal_fp<double>;
template auto thousands_sep_impl(locale_ref) -> thousands_sep_result<char>;
template auto decimal_point_impl(locale_ref) -> char;
template void buffer<char>::append(const char*, const char*);
template void vformat_to(buffer<char>&, string_view, basic_format_args<FMT_BUFFER_CONTEXT(char)>,
                         locale_ref);
}
FMT_END_NAMESPACE
]])
add_library(slotlab_fmt STATIC ${PROJECT_BINARY_DIR}/fmt.cc)
target_compile_definitions(slotlab_fmt PUBLIC FMT_SHARED)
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
