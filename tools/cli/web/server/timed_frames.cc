#include "tools/cli/web/server/timed_frames.h"

#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/model_history.h"
#include "tools/cli/web/cluster_json.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxTimedFrames = 200;
constexpr int kNotableRank = 3;  // see narration.js

struct TimedFrame {
  sim::Duration time;
  bool is_needed;  // A line of the story selects it.
  bool is_fault;
  Json entry;
};

// Returns what the event changes, apart from the keys of the traffic, or "".
std::string describe_timed_event(const sim::World& world, const sim::World::Event& event) {
  std::vector<std::string> sentences;
  for (const cause::RecordedReason& each : cause::list_event_reasons(world.system(), event, 0)) {
    const bool is_traffic = !each.keys.empty() && each.trigger != protocol::Trigger::migrate;
    if (const std::string text = is_traffic ? "" : describe_change(each); !text.empty())
      append_if_absent(sentences, make_sentence(text));
  }
  const sim::ActionKind kind = event.action.kind();
  if (sentences.empty() && (sim::is_fault(kind) || kind == sim::ActionKind::recovery))
    return make_sentence(event.label.text());
  return join_with_spaces(sentences);
}

Json make_timed_entry(Json cluster, const std::string& text) {
  const Json none = Json::array();
  const Json sentence = {{"rank", kNotableRank}, {"reasons", none}, {"text", text}};
  const Json frame = {{"kind", "change"},
                      {"from", ""},
                      {"to", ""},
                      {"args", none},
                      {"text", text},
                      {"narration", Json::array({sentence})},
                      {"scenario_replies", none},
                      {"console_answers", none}};
  return {{"cluster", std::move(cluster)},  {"line", "take change"},
          {"frames", Json::array({frame})}, {"unanswered", none},
          {"next_commands", none},          {"allowed_faults", none}};
}

// Removes every second frame that the story does not need, but never the first.
void thin_frames(std::vector<TimedFrame>& frames) {
  const bool has_spare = std::ranges::count(frames, false, &TimedFrame::is_needed) > 1;
  std::size_t count = 0;
  frames.erase(std::remove_if(frames.begin() + 1, frames.end(),
                              [&](const TimedFrame& each) {
                                return (!each.is_needed || !has_spare) && count++ % 2 == 0;
                              }),
               frames.end());
}

// Returns the first frame that shows what the line says. A fault takes effect a moment after it.
std::size_t find_frame(const std::vector<TimedFrame>& frames, const StoryLine& line) {
  if (!line.time) return frames.size() - 1;
  const auto last = frames.end() - 1;
  const auto first =
      std::find_if(frames.begin() + 1, last, [&](auto& each) { return each.time >= line.time; });
  const auto fault = std::find_if(first, last, [](auto& each) { return each.is_fault; });
  const bool shows_fault = line.kind == StoryLine::Kind::fault && fault != last &&
                           fault->time <= *line.time + sim::milliseconds(10);
  return static_cast<std::size_t>((shows_fault ? fault : first) - frames.begin());
}

}  // namespace

TimedFrames record_frames(const CheckTarget& target, const Example& example) {
  std::vector<StoryLine> story = example.finding.story;
  const std::optional<protocol::Slot> slot =
      example.finding.slot ? std::optional(example.finding.slot->slot) : std::nullopt;
  std::vector<TimedFrame> frames;
  std::set<std::string> keys;
  std::size_t reached = 0, changes = 0, stride = 1;  // `reached` counts lines of the story.
  const bool has_pause = contains(example.timed->injections, sim::FaultKind::pause,
                                  [](const auto& each) { return each.second.kind; });
  const auto watch = [&](const properties::ActorRoles& roles, const sim::World& world,
                         const sim::World::Event* event, sim::Duration time) {
    for (const auto& [slot_class, key] : roles.initial_keys) {
      if (!frames.empty()) break;
      if (slot && slot_class == roles.slots.find_class(*slot)) keys.insert(key);
    }
    // A node that is to crash first pauses, until its last messages are under way.
    const bool is_fault = event && sim::is_fault(event->action.kind());
    if (is_fault && event->action.fault_kind() == sim::FaultKind::pause && !has_pause) return;
    const std::string text = event ? describe_timed_event(world, *event) : story.back().text;
    if (text.empty()) return;
    bool is_needed = event == nullptr || is_fault;
    for (; event && reached < story.size() && story[reached].time && story[reached].time <= time;
         ++reached)
      is_needed = true;
    if (!is_needed && ++changes % stride != 0) return;
    if (frames.size() == kMaxTimedFrames) {
      thin_frames(frames);
      stride *= 2;
    }
    frames.push_back(
        {time, is_needed, is_fault,
         make_timed_entry(nodes_to_json(roles, world, roles.nodes.front(), time, slot, keys),
                          text)});
  };
  timed::watch_ordinary(timed::TimedScenario(target), *example.timed, watch);
  for (StoryLine& line : story) line.moment = find_frame(frames, line);
  return {map_to_vector(frames, &TimedFrame::entry), story};
}

}  // namespace slotlab::cli
