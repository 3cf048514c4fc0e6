#include "models/analysis/check/timeline.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/search/run_path.h"

namespace slotlab {
namespace {

constexpr std::size_t kSentenceColumnsMax = 52;  // Changes are printed below longer labels.

bool is_about(const sim::Fact& fact, const sim::Fact& other) {
  return fact.who == other.who && fact.subject == other.subject;
}

// For example "B: no longer importing 7 from A".
std::string no_longer(sim::Fact fact) {
  fact.text = "no longer " + fact.text;
  return sim::told(fact);
}

// When an actor's status changes, as in a crash, its other view changes follow from that.
bool goes_without_saying(const TimelineEvent& event, const sim::Fact& fact) {
  return fact.routine ||
         (fact.subject != sim::kStatus &&
          std::any_of(event.gained.begin(), event.gained.end(), [&](const sim::Fact& gained) {
            return gained.who == fact.who && gained.subject == sim::kStatus;
          }));
}

// Returns "sender -> receiver", or an empty string if the event has no receiver.
std::string who_column(const sim::Sentence& sentence) {
  if (sentence.to.empty()) return {};
  const std::string part = sentence.part.empty() ? "" : " " + sentence.part;
  return sentence.from + part + " -> " + sentence.to;
}

}  // namespace

Timeline tell(const sim::Space& space, const sim::Run& run) {
  Timeline timeline;
  std::vector<std::uint32_t> state = space.initial()[run.initial];
  std::vector<sim::Fact> beliefs = space.beliefs(state);
  for (const sim::Action action : run.actions) {
    TimelineEvent event;
    event.sentence = space.describe(state, action);
    state = successor(space, state, action);
    std::vector<sim::Fact> after = space.beliefs(state);
    event.gained = sim::missing_in(beliefs, after);
    event.lost = sim::missing_in(after, beliefs);
    beliefs = std::move(after);
    timeline.events.push_back(std::move(event));
  }
  if (run.cycle_start != SIZE_MAX) timeline.cycle_start = run.cycle_start;
  return timeline;
}

TimelineEvent make_timeline_event(const sim::System& system, const sim::World::Event& event) {
  TimelineEvent told{.sentence = event.sentence,
                     .gained = event.gained,
                     .lost = event.lost,
                     .notes = event.notes,
                     .replies = {},
                     .at = {}};
  for (const auto& [caller, reply] : event.replies) {
    told.replies.push_back({.who = system.name(caller), .what = reply});
  }
  return told;
}

Timeline tell(const std::shared_ptr<const sim::System>& system, const sim::Run& run) {
  Timeline timeline;
  sim::World world(system);
  for (const sim::Action action : run.actions) {
    timeline.events.push_back(make_timeline_event(*system, world.take(action, sim::Telling::beliefs)));
  }
  if (run.cycle_start != SIZE_MAX) timeline.cycle_start = run.cycle_start;
  return timeline;
}

std::vector<std::string> change_lines(const TimelineEvent& event) {
  std::vector<std::string> lines;
  for (const sim::Fact& fact : event.gained) {
    if (!goes_without_saying(event, fact)) lines.push_back(sim::told(fact));
  }
  for (const sim::Fact& fact : event.lost) {
    const bool replaced =
        std::any_of(event.gained.begin(), event.gained.end(),
                    [&](const sim::Fact& gained) { return is_about(gained, fact); });
    if (!replaced && !goes_without_saying(event, fact)) lines.push_back(no_longer(fact));
  }
  return lines;
}

std::string reply_text(const TimelineEvent::Reply& reply) {
  return fmt::format("reply to {}: {}", reply.who, reply.what);
}

std::vector<TimelineEvent::Reply> replies_worth_telling(const TimelineEvent& event) {
  std::vector<TimelineEvent::Reply> replies;
  std::copy_if(event.replies.begin(), event.replies.end(), std::back_inserter(replies),
               [](const TimelineEvent::Reply& reply) {
                 const bool page = reply.what.find('\n') != std::string::npos;
                 return reply.what != "+OK" && !page;
               });
  return replies;
}

std::vector<std::string> sentences(const Timeline& timeline) {
  std::vector<std::string> lines;
  for (const TimelineEvent& event : timeline.events) lines.push_back(event.sentence.text());
  return lines;
}

std::string timeline_text(const Timeline& timeline) {
  std::size_t who_columns = 0;
  for (const TimelineEvent& event : timeline.events) {
    who_columns = std::max(who_columns, who_column(event.sentence).size());
  }
  std::vector<std::string> lefts;
  std::size_t left_columns = 0;
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    const sim::Sentence& sentence = timeline.events[i].sentence;
    const std::string who = who_column(sentence);
    lefts.push_back(who.empty()
                        ? fmt::format("{:>3}  {}", i + 1, sentence.text())
                        : fmt::format("{:>3}  {:<{}}  {}", i + 1, who, who_columns, sentence.what));
    if (lefts.back().size() <= kSentenceColumnsMax) {
      left_columns = std::max(left_columns, lefts.back().size());
    }
  }
  std::string text;
  for (std::size_t i = 0; i < timeline.events.size(); ++i) {
    if (timeline.cycle_start == i) {
      if (std::all_of(timeline.events.begin() + static_cast<std::ptrdiff_t>(i),
                      timeline.events.end(),
                      [](const TimelineEvent& event) { return change_lines(event).empty(); })) {
        return text + "     this state then persists forever\n";
      }
      text += "     cycle (repeats forever):\n";
    }
    text += lefts[i];
    std::size_t used = lefts[i].size();
    std::vector<std::string> lines = change_lines(timeline.events[i]);
    for (const auto& reply : replies_worth_telling(timeline.events[i])) {
      lines.push_back(reply_text(reply));
    }
    if (lines.empty()) {
      for (const std::string& note : timeline.events[i].notes) lines.push_back("(" + note + ")");
    }
    for (const std::string& line : lines) {
      if (used > left_columns) {
        text += '\n';
        used = 0;
      }
      text += fmt::format("{:{}}   {}", "", left_columns - used, line);
      used = left_columns + 1;
    }
    text += '\n';
  }
  return text;
}

}  // namespace slotlab
