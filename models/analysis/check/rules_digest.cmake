# What the sources of the engine and the models are known by, without their comments: a search that
# was saved by other rules must not be taken up.
# cmake -DROOT=<folder> -DOUTPUT=<file.cc> -P rules_digest.cmake
file(GLOB_RECURSE sources RELATIVE "${ROOT}"
     "${ROOT}/sim/*.cc" "${ROOT}/sim/*.h" "${ROOT}/models/*.cc" "${ROOT}/models/*.h")
list(SORT sources)
set(all "")
foreach(source IN LISTS sources)
  file(READ "${ROOT}/${source}" text)
  string(REGEX REPLACE "[ \t]*//[^\n]*" "" text "${text}")
  string(SHA256 digest "${text}")
  string(APPEND all "${source} ${digest}\n")
endforeach()
string(SHA256 digest "${all}")
string(SUBSTRING "${digest}" 0 16 digest)
file(WRITE "${OUTPUT}" "// Made by models/analysis/check/rules_digest.cmake.
#include \"models/analysis/check/check.h\"

namespace slotlab::cli {

const char* const kRulesDigest = \"${digest}\";

}  // namespace slotlab::cli
")
