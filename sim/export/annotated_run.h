// The common input of the trace exporters: a run annotated with the actor of each event and the
// local views in each state.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sim/system/world.h"
#include "sim/trace/trace.h"

namespace slotlab::sim {

struct AnnotatedEvent {
  std::string label;
  std::string description = {};  // The label without its "sender -> receiver" prefix.
  std::optional<Instant> at = {};
  std::size_t actor = 0;                 // Index into AnnotatedRun::actors.
  std::optional<std::size_t> from = {};  // The sender or caller.
  bool call = false;                     // `from` calls `actor` synchronously.
  std::vector<Fact> gained = {};         // Facts that the event added to local views.
};

struct AnnotatedRun {
  // Actor names. The last entry, "environment", is used for faults without a single target.
  std::vector<std::string> actors;
  std::vector<AnnotatedEvent> events;
  // The local views of all actors in each state; events.size() + 1 entries.
  std::vector<std::vector<Fact>> local_views;
};

// REQUIRES: the trace is a run of the system.
AnnotatedRun annotate_run(const std::shared_ptr<const System>& system, const Trace& trace);

// Formats the run as a Mermaid sequence diagram.
std::string to_mermaid(const AnnotatedRun& run, const std::string& title);

}  // namespace slotlab::sim
