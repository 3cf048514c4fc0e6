# Puts styles and scripts into the page, and the page into a C++ source.
# cmake -DWEB=<folder> -DOUTPUT=<file.cc> -P embed_page.cmake
include("${CMAKE_CURRENT_LIST_DIR}/../../cmake/literals.cmake")
set(styles base parts)
# Each after those that it imports. In the page they are one module, so imports and exports go; the
# browser refuses a name that two of them define.
set(scripts dom source engine game journey around reading diagram cluster beside facts holds
    possible time play main)

file(READ "${WEB}/page.html" page)
set(style "")
foreach(name IN LISTS styles)
  file(READ "${WEB}/${name}.css" text)
  string(APPEND style "${text}")
endforeach()
set(script "")
foreach(name IN LISTS scripts)
  file(READ "${WEB}/${name}.js" text)
  string(REGEX REPLACE "\nimport [^;]*;" "" text "${text}")
  string(REPLACE "\nexport " "\n" text "${text}")
  string(APPEND script "${text}")
endforeach()
file(READ "${WEB}/worker.js" worker)
string(REPLACE "SLOTLAB_WORKER" "${worker}" page "${page}")
string(REPLACE "SLOTLAB_STYLE" "${style}" page "${page}")
string(REPLACE "SLOTLAB_SCRIPT" "${script}" page "${page}")
slotlab_literals("${page}" literals)
file(WRITE "${OUTPUT}" "// Made by cli/web/embed_page.cmake from cli/web/assets/.
#include \"cli/web/page_template.h\"

namespace slotlab::cli {

std::string_view page_template() {
  return
${literals}      ;
}

}  // namespace slotlab::cli
")
