#include "tools/check/saved/trace_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <fstream>

#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/input_text.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"
#include "sim/trace/trace_keywords.h"
#include "tools/check/saved/migration.h"

namespace slotlab {
namespace {

// A scenario that cannot be loaded has none, and nor has a textbook model. A replay says why.
std::string list_trace_defaults(const sim::Trace& trace, std::string_view recorded) try {
  return scenario::list_defaults(trace.scenario_text, trace.scenario_path, recorded);
} catch (const InputError&) {
  return {};
}

}  // namespace

bool is_trace_file(const std::string& path) {
  if (std::error_code error; std::filesystem::is_fifo(path, error))
    return false;  // It would drain.
  std::string start(1024, '\0');
  std::ifstream(path, std::ios::binary).read(start.data(), std::ssize(start));
  return sim::starts_like_trace(start);
}

sim::Trace read_trace_file(const std::string& path) {
  return parse_trace_file(scenario::read_file(path, sim::kMaxTraceBytes), path);
}

sim::Trace parse_trace_file(std::string_view bytes, const std::string& path) {
  // What has chosen the events of the trace.
  const std::vector<std::string> drivers = {
      "exhaustive",       "bounded",           "timed", "random", "replay", sim::kSessionDriver,
      sim::kServerDriver, sim::kTimedRunDriver};
  sim::Trace trace = sim::parse_trace(bytes, path);
  if (!contains(drivers, trace.driver)) {
    throw InputError(fmt::format("{}: unknown driver {}{}", path, quote_input(trace.driver),
                                 format_name_hint(trace.driver, drivers)));
  }
  return migrate_trace(std::move(trace));
}

std::string format_trace_file(sim::Trace trace) {
  trace.writer = "slotlab " SLOTLAB_VERSION;
  trace.scenario_text = decode_text(trace.scenario_text, trace.scenario_path);
  trace.defaults = list_trace_defaults(trace, trace.defaults);
  return sim::format_trace(trace);
}

void write_trace_file(const sim::Trace& trace, const std::string& path) {
  const std::string text = format_trace_file(trace);
  if (text.size() > sim::kMaxTraceBytes) {
    throw InputError(
        path, {},
        fmt::format("the trace has {} bytes; the limit is {}", text.size(), sim::kMaxTraceBytes));
  }
  // A session has the data of real clients.
  const auto access =
      trace.driver == sim::kSessionDriver ? sim::FileAccess::owner : sim::FileAccess::everyone;
  if (const auto reason = sim::write_file_atomically(path, sim::kTraceFile, text, access))
    throw InputError(path, {}, "cannot be written: " + *reason);
}

std::string list_other_defaults(const sim::Trace& trace) {
  const std::string recorded = list_trace_defaults(trace, trace.defaults);
  const std::string present = list_trace_defaults(trace, {});
  std::vector<std::string_view> others = split_whitespace(recorded);
  for (const std::string_view each : split_whitespace(present)) std::erase(others, each);
  return fmt::format("{}", fmt::join(others, " "));
}

}  // namespace slotlab
