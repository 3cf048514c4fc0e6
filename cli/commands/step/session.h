// The state of `slotlab step`: the event history, the current position in it, and bookmarks. Moving
// backwards replays the history from the initial state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "models/analysis/check/timeline.h"
#include "models/analysis/check/target.h"
#include "sim/system/world.h"

namespace slotlab::cli {

class Session {
 public:
  // REQUIRES: `target` has a system and outlives the session.
  explicit Session(const Subject& subject);

  const Subject& subject() const { return subject_; }
  const sim::World& world() const { return world_; }
  std::size_t at() const { return at_; }  // number of events executed
  std::size_t known() const { return story_.events.size(); }  // includes undone events
  const Timeline& story() const { return story_; }  // includes undone events

  // Executes `action` and discards any undone events. REQUIRES: `action` is enabled.
  void take(sim::Action action);
  // Moves to the state after `n` events. REQUIRES: n <= history_size().
  void go_to(std::size_t n);
  enum class Player : std::uint8_t { timed, random };
  // Runs `driver` for at most `events` events. Returns the number executed.
  std::size_t play(Player player, std::uint64_t events, std::uint64_t seed);
  // Executes events by label, stopping at the first that is not enabled. Returns the number
  // executed.
  std::size_t follow(const std::vector<std::string>& sentences);

  // Saves the current position and its history as `name`, replacing any bookmark of that name.
  void mark(const std::string& name);
  // Returns false if there is no such bookmark.
  bool go_to_mark(const std::string& name);
  // Returns (name, position) pairs, sorted by name.
  std::vector<std::pair<std::string, std::size_t>> marks() const;

  // Evaluates each property of the target in the current state.
  std::vector<bool> truths() const;

 private:
  void forget_future();
  void record(const sim::World::Event& event);
  void restart_at(const std::vector<sim::Action>& actions, std::size_t n);

  const Subject& subject_;
  sim::World world_;
  std::vector<sim::Action> actions_;
  Timeline story_;
  std::size_t at_ = 0;
  struct Place {
    std::vector<sim::Action> actions;
    std::size_t at = 0;
  };
  std::map<std::string, Place> marks_;
};

}  // namespace slotlab::cli
