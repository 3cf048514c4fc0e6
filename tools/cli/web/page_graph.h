// The part of the state graph that the HTML viewer (tools/cli/web/assets/) displays. It is expanded
// on demand and serialized incrementally as JSON.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sim/system/world.h"
#include "sim/trace/trace.h"
#include "tools/analysis/check/target.h"
#include "tools/analysis/check/timeline.h"
#include "tools/cli/report/json_report.h"

namespace slotlab::cli {

// Assigns consecutive ids to values in order of first appearance.
template <class Value>
class PageInterner {
 public:
  std::size_t intern(const Value& value) {
    const auto [it, inserted] = ids_.try_emplace(value, values_.size());
    if (inserted) values_.push_back(value);
    return it->second;
  }
  std::vector<std::size_t> intern_all(const std::vector<Value>& values) {
    std::vector<std::size_t> ids;
    for (const Value& value : values) ids.push_back(intern(value));
    return ids;
  }
  const std::vector<Value>& values() const { return values_; }

 private:
  std::map<Value, std::size_t> ids_;
  std::vector<Value> values_;
};

class PageGraph {
 public:
  // REQUIRES: `target` has a system and outlives the graph.
  explicit PageGraph(const CheckTarget& target);

  std::size_t initial_state() const { return 0; }
  std::size_t size() const { return states_.size(); }
  std::size_t event_count(std::size_t state) const { return states_[state].events.size(); }
  // The slots to display. Anchor slots are omitted unless there are no others.
  const std::vector<std::string>& slots() const { return slots_; }
  sim::EventLabel describe(std::size_t state, std::size_t event) const;

  // Follows `events` from the initial state until one is not enabled, and returns their indices.
  // `ignore_payload` matches deliveries by sender, receiver and message type only.
  std::vector<std::size_t> add_enabled_prefix(const std::vector<sim::TraceEvent>& events,
                                              bool ignore_payload);
  // Like add_enabled_prefix(), but throws InputError if an event is not enabled.
  std::vector<std::size_t> add_trace(const std::vector<sim::TraceEvent>& events);
  // Returns the successor state, adding it if it is new.
  std::size_t follow(std::size_t state, std::size_t event);
  // Computes all successors of `state`.
  void expand(std::size_t state);
  // Expands states in index order, adding at most `max_new_states` states.
  void grow(std::size_t max_new_states);

  // Returns the additions and changes since the last call:
  // {"states": [[index, state], ...], "facts": [...], "strings": [...]}.
  Json take_delta();

 private:
  static constexpr std::int64_t kUnexplored = -1;  // The successor has not been computed.
  struct Event {
    sim::Action action;
    std::size_t id = 0, label = 0;  // string ids
    std::string caption;            // short text for the sequence diagram
    // String ids, e.g. of "step 4", "B" and "assign slot 7 to B"; 0 if absent.
    std::size_t step = 0, to = 0, hint = 0;
    std::int64_t target = kUnexplored;
    std::vector<std::size_t> actors;  // the initiator or sender, then the receivers
    std::vector<sim::LinkId> sent, lost;
    std::vector<std::size_t> changes, notes;
  };
  struct State {
    sim::World world;
    std::vector<std::size_t> facts;
    std::vector<Event> events;
    std::vector<bool> truth_values;       // value of each property's predicate
    std::vector<std::size_t> violations;  // string id per property; 0 (empty string) if none
    bool serialized = false;
  };

  std::size_t add(const sim::World& world);
  std::optional<std::size_t> find_event(std::size_t state, const sim::EventId& id,
                                        bool ignore_payload) const;
  std::vector<std::string> format_changes(const TimelineEvent& event) const;
  State make_state(const sim::World& world);
  void record_link_changes(Event& event, const sim::World& before, const sim::World& after) const;
  std::vector<std::size_t> find_participants(sim::Action action,
                                             const sim::World::Event& event) const;
  Json state_to_json(const State& state) const;

  const CheckTarget& target_;
  std::vector<std::string> slots_;
  std::map<std::string, std::string> slot_by_subject_;  // for the facts about `slots_`
  std::set<std::string> anchor_subjects_;               // of the facts about the omitted slots
  PageInterner<std::string> strings_;
  PageInterner<sim::Fact> facts_;
  std::size_t strings_serialized_ = 0, facts_serialized_ = 0;
  std::map<std::string, std::size_t> ids_;
  std::deque<State> states_;  // A deque keeps references valid as it grows.
};

}  // namespace slotlab::cli
