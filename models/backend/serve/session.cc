#include "models/backend/serve/session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/backend/serve/control.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"
#include "sim/time/time_text.h"

namespace slotlab::serve {
namespace {

constexpr const char* kPorts = "ports";
constexpr const char* kDialect = "dialect";

// Discards all output. A replay compares the recorded session events instead.
class NoWire final : public Wire {
 public:
  void write(ConnectionId, std::string_view) override {}
  void close(ConnectionId, bool) override {}
  void ready(ConnectionId) override {}
  void set_door(std::size_t, Door) override {}
  void answer(std::uint64_t, const Json&) override {}
};

std::string setting(const sim::Trace& trace, const std::string& name, const std::string& path) {
  const auto at =
      std::ranges::find_if(trace.settings, [&](const auto& each) { return each.first == name; });
  if (at != trace.settings.end()) return at->second;
  throw InputError(fmt::format("{}: expected the line 'setting {}: ...'", path, name));
}

ServedOptions options_of(const sim::Trace& trace, const std::string& path) {
  ServedOptions options{.scenario = whole_cluster(scenario::load_text(trace.scenario_text, path)),
                        .dialect = setting(trace, kDialect, path),
                        .seed = trace.seed.value_or(1),
                        .record = true};
  const std::string ports = setting(trace, kPorts, path);
  for (const std::string_view word : split(ports, ' ')) {
    const auto port = read_number<std::uint16_t>(word);
    if (port) options.ports.push_back(*port);
  }
  if (options.ports.size() != options.scenario.nodes.size()) {
    throw InputError(fmt::format("{}: ports: expected one for each of {} nodes", path,
                                 options.scenario.nodes.size()));
  }
  return options;
}

class Replay {
 public:
  explicit Replay(ServedOptions options) : served_(std::move(options), wire_) {}

  // Resubmits the event if it is an external input. All other events follow from the inputs.
  void have(const sim::TraceEvent& event) {
    std::string_view rest = event.sentence;
    const auto consume = [&](std::string_view prefix) {
      if (!rest.starts_with(prefix)) return false;
      rest.remove_prefix(prefix.size());
      return true;
    };
    if (consume("control: ")) {
      at(event);
      return control_.hear(0, rest);
    }
    if (!consume("client ")) return;
    const std::string_view digits = rest.substr(0, rest.find(' '));
    const auto id = read_digits<ConnectionId>(digits);
    if (!id) return;
    rest.remove_prefix(digits.size());
    if (consume(" connects to ")) {
      const std::vector<std::string> names = served_.scenario().node_names();
      const auto node = std::ranges::find(names, rest);
      if (node == names.end()) return;
      at(event).connect(*id, static_cast<std::size_t>(node - names.begin()));
    } else if (rest == " leaves") {
      at(event).disconnect(*id);
    } else if (consume(" -> ") && rest.find(": ") != std::string_view::npos) {
      auto words = live::split_quoted(rest.substr(rest.find(": ") + 2));
      if (words && !words->empty() && at(event).ready(*id)) served_.hear(*id, std::move(*words));
    }
  }
  const std::vector<sim::TraceEvent>& session() const { return served_.session(); }

 private:
  Served& at(const sim::TraceEvent& event) {
    served_.pass_until(event.at.value_or(served_.now()));
    return served_;
  }
  NoWire wire_;
  Served served_;
  Control control_{served_, wire_};
};

std::string line(const std::vector<sim::TraceEvent>& events, std::size_t number) {
  if (number >= events.size()) return "end of session";
  return fmt::format("{} {}", sim::to_text(*events[number].at), events[number].sentence);
}

}  // namespace

sim::Trace session_trace(const Served& served, const std::string& text) {
  const ServedOptions& options = served.options();
  sim::Trace trace;
  trace.scenario_path = options.scenario.file;
  trace.driver = kSessionDriver;
  trace.seed = options.seed;
  trace.settings = {{kDialect, options.dialect},
                    {kPorts, fmt::format("{}", fmt::join(options.ports, " "))}};
  trace.events = served.session();
  trace.scenario_text = text;
  return trace;
}

std::optional<Difference> replay_session(const sim::Trace& trace, const std::string& path) {
  Replay replay(options_of(trace, path));
  for (const sim::TraceEvent& event : trace.events) {
    if (!event.at) throw InputError(fmt::format("{}: expected a timestamp on every session event", path));
    replay.have(event);
  }
  const std::vector<sim::TraceEvent>& now = replay.session();
  const auto [old, fresh] = std::ranges::mismatch(trace.events, now);
  if (old == trace.events.end() && fresh == now.end()) return std::nullopt;
  const auto number = static_cast<std::size_t>(old - trace.events.begin());
  return Difference{.event = number, .saved = line(trace.events, number), .now = line(now, number)};
}

}  // namespace slotlab::serve
