// Substitutes the data and the engine into the HTML template.
#include "cli/web/page_data.h"
#include "cli/web/page_template.h"
#include "sim/base/assert.h"

namespace slotlab::cli {
namespace {

// Escapes `<` so that untrusted text cannot close the script element.
std::string escape_for_script(const std::string& json) {
  std::string text;
  text.reserve(json.size());
  for (const char c : json) {
    if (c == '<') {
      text += "\\u003c";
    } else {
      text += c;
    }
  }
  return text;
}

}  // namespace

std::string render_page(const Json& data, std::string_view engine) {
  std::string_view rest = page_template();
  std::string text;
  const auto fill = [&](std::string_view placeholder, std::string_view value) {
    const std::size_t offset = rest.find(placeholder);
    SIM_ASSERT(offset != std::string_view::npos,
               std::string("the page has no ") + std::string(placeholder));
    text += rest.substr(0, offset);
    text += value;
    rest.remove_prefix(offset + placeholder.size());
  };
  fill("SLOTLAB_DATA",
       escape_for_script(data.dump(-1, ' ', false, Json::error_handler_t::replace)));
  fill("SLOTLAB_ENGINE", engine);
  return text.append(rest);
}

}  // namespace slotlab::cli
