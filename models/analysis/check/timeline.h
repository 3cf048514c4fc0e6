// A run as people read it: one sentence per event, and what the event changed in anybody's belief.
// Runs come from a search (through its Space) or from a living World; both are told alike.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/explorer.h"
#include "sim/system/world.h"

namespace slotlab::cli {

struct TimelineEvent {
  struct Reply {
    std::string who;  // is answered
    std::string what;
  };
  sim::Sentence sentence;
  std::vector<sim::Fact> gained;   // beliefs that it added: "B: importing 7 from A"
  std::vector<sim::Fact> lost;     // and took away
  std::vector<std::string> notes;  // named reasons given by handlers
  std::vector<Reply> replies;
  std::optional<sim::Instant> at;  // virtual time, if the run has one
};

struct Timeline {
  std::vector<TimelineEvent> events;
  std::optional<std::size_t> cycle_start;  // the events from here on repeat for ever
};

// REQUIRES: `run` is a path of `space`.
Timeline tell(const sim::Space& space, const sim::Run& run);
// REQUIRES: each action of `run` is possible in turn. Notes and replies are known only here.
Timeline tell(const std::shared_ptr<const sim::System>& system, const sim::Run& run);
TimelineEvent tell(const sim::System& system, const sim::World::Event& event);

// Numbered lines; the changes stand to the right of the sentence, or below it if it is long.
std::string timeline_text(const Timeline& timeline);
// What an event changed, one short line per fact: gained lines, and those lost without a successor
// ("B: no longer ..."). Left out is what goes without saying: that an operator is a step further,
// and what a process that has crashed no longer believes.
std::vector<std::string> change_lines(const TimelineEvent& event);
// The replies but for plain +OK, since that all went well is what a reader assumes, and whole pages
// such as that of CLUSTER NODES.
std::vector<TimelineEvent::Reply> replies_worth_telling(const TimelineEvent& event);
// "operator is answered []".
std::string reply_text(const TimelineEvent::Reply& reply);
// The sentences alone.
std::vector<std::string> sentences(const Timeline& timeline);

}  // namespace slotlab::cli
