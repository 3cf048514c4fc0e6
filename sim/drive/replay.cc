#include "sim/drive/replay.h"

#include <fmt/format.h>

namespace slotlab::sim {
namespace {

constexpr std::size_t kMaxListedEvents = 10;

// A cheap filter that checks whether the label contains the names of the action's actors. It avoids
// formatting most labels, which dominates the replay time on large systems.
bool may_match(const System& system, Action action, const std::string& label) {
  const auto mentions = [&](std::size_t actor) {
    return label.find(system.spec().names[actor]) != std::string::npos;
  };
  switch (action.kind()) {
    case ActionKind::deliver: {
      const LinkSpec& link = system.spec().links[action.a()];
      return mentions(index(link.from)) && mentions(index(link.to));
    }
    case ActionKind::step:
    case ActionKind::drop_reply:
      return mentions(action.a());
    case ActionKind::fault:
    case ActionKind::recovery:
      return true;
  }
  return true;
}

ReplayError make_replay_error(const World& world, std::size_t step, const std::string& label) {
  ReplayError error;
  error.step = step;
  error.label = label;
  const std::vector<Action> enabled = world.enabled_actions();
  error.enabled_count = enabled.size();
  for (std::size_t i = 0; i < enabled.size() && i < kMaxListedEvents; ++i) {
    error.enabled.push_back(world.describe(enabled[i]).text());
  }
  return error;
}

}  // namespace

std::string ReplayError::text() const {
  std::string text = fmt::format("event {} is not enabled: {}\n", step + 1, label);
  if (enabled.empty()) return text + "no event is enabled in this state\n";
  text += fmt::format("enabled {}:\n", enabled_count == 1 ? "event" : "events");
  for (const std::string& line : enabled) text += "  " + line + "\n";
  if (enabled_count > enabled.size()) {
    text += fmt::format("  and {} more\n", enabled_count - enabled.size());
  }
  return text;
}

std::optional<Action> find_action(const World& world, const std::string& label) {
  for (const Action action : world.enabled_actions()) {
    if (may_match(world.system(), action, label) && world.describe(action).text() == label) {
      return action;
    }
  }
  return std::nullopt;
}

ReplayResult replay(World& world, const std::vector<std::string>& labels,
                    const RecordOptions& record) {
  Recorder recorder(world, record, Clock::none);
  ReplayResult result;
  for (std::size_t step = 0; step < labels.size(); ++step) {
    if (recorder.should_stop()) {
      result.run = recorder.finish(StopReason::condition_met);
      return result;
    }
    const std::optional<Action> action = find_action(world, labels[step]);
    if (!action) {
      result.error = make_replay_error(world, step, labels[step]);
      result.run = recorder.finish(StopReason::not_enabled);
      return result;
    }
    recorder.take(*action);
  }
  result.run = recorder.finish(recorder.should_stop() ? StopReason::condition_met
                                                      : StopReason::end_of_trace);
  return result;
}

std::vector<std::string> extract_labels(const Trace& trace) {
  std::vector<std::string> labels;
  labels.reserve(trace.events.size());
  for (const TraceEvent& event : trace.events) labels.push_back(event.label);
  return labels;
}

}  // namespace slotlab::sim
