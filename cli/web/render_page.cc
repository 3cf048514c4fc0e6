// Substitutes the data and the engine into the HTML template.
#include "cli/web/page_data.h"
#include "cli/web/page_template.h"
#include "sim/base/assert.h"

namespace slotlab::cli {
namespace {

// Escapes `<` so that untrusted text cannot close the script element.
std::string escaped(const std::string& json) {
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

std::string page_text(const Json& data, std::string_view engine) {
  std::string_view rest = page_template();
  std::string text;
  const auto fill = [&](std::string_view place, std::string_view with) {
    const std::size_t at = rest.find(place);
    SIM_ASSERT(at != std::string_view::npos, std::string("the page has no ") + std::string(place));
    text += rest.substr(0, at);
    text += with;
    rest.remove_prefix(at + place.size());
  };
  fill("SLOTLAB_DATA", escaped(data.dump(-1, ' ', false, Json::error_handler_t::replace)));
  fill("SLOTLAB_ENGINE", engine);
  return text.append(rest);
}

}  // namespace slotlab::cli
