// The state of `slotlab step`: the event history, the current position in it, and bookmarks. Moving
// backwards replays the history from the initial state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/drive/replay.h"
#include "sim/system/world.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/check/timeline.h"

namespace slotlab::cli {

class StepSession {
 public:
  // REQUIRES: `target` has a system and outlives the session.
  explicit StepSession(const CheckTarget& target);

  const CheckTarget& target() const { return target_; }
  const sim::World& world() const { return world_; }
  std::size_t position() const { return position_; }                   // number of events executed
  std::size_t history_size() const { return history_.events.size(); }  // includes undone events
  const Timeline& history() const { return history_; }                 // includes undone events

  // Executes `action` and discards any undone events. REQUIRES: `action` is enabled.
  void take(sim::Action action);
  // Moves to the state after `n` events. REQUIRES: n <= history_size().
  void go_to(std::size_t n);
  enum class Driver : std::uint8_t { timed, random };
  // Runs `driver` for at most `events` events. Returns the number executed.
  std::size_t play(Driver driver, std::uint64_t events, std::uint64_t seed);
  // Executes the events, stopping with an error at the first that is not enabled.
  std::optional<sim::ReplayError> replay(const std::vector<sim::TraceEvent>& events);

  // Saves the current position and its history as `name`, replacing any bookmark of that name.
  void set_bookmark(const std::string& name);
  // Returns false if there is no such bookmark.
  bool go_to_bookmark(const std::string& name);
  // Returns (name, position) pairs, sorted by name.
  std::vector<std::pair<std::string, std::size_t>> bookmarks() const;

  // Evaluates each property of the target in the current state.
  std::vector<bool> evaluate_properties() const;

 private:
  void discard_undone_events();
  void record(const sim::World::Event& event);
  sim::RecordOptions make_record_options();  // appends the events of a driver to the history
  void restart_at(const std::vector<sim::Action>& actions, std::size_t n);

  const CheckTarget& target_;
  sim::World world_;
  std::vector<sim::Action> actions_;
  Timeline history_;
  std::size_t position_ = 0;
  struct Bookmark {
    std::vector<sim::Action> actions;
    std::size_t position = 0;
  };
  std::map<std::string, Bookmark> bookmarks_;
};

}  // namespace slotlab::cli
