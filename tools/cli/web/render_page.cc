// Substitutes the data and the engine into the HTML template.
#include "sim/base/assert.h"
#include "tools/cli/web/page_data.h"
#include "tools/cli/web/page_template.h"
#include "tools/cli/web/playground.h"

namespace slotlab::cli {
namespace {

// Number of states, in addition to the trace, in a page without the engine.
constexpr std::size_t kMaxBranchStates = 700;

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

std::string fill_template(const Json& data, std::string_view engine) {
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

}  // namespace

std::string render_page(const CheckTarget& target, const show::SelectedRun& run, bool with_engine) {
  if (with_engine && !page_engine().empty()) {
    // Load the scenario exactly as the engine will.
    Playground playground(
        parse_target(target.name, target.scenario_text, target.dialect, SearchKind::exact));
    return fill_template(playground.make_initial_data(run), page_engine());
  }
  PageGraph graph(target);
  const std::vector<std::size_t> path = graph.add_trace(run.trace.events);
  graph.grow(kMaxBranchStates);
  return fill_template(make_page_data(target, graph, path, run), "");
}

}  // namespace slotlab::cli
