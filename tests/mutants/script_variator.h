// Derives random scripts from others, for the generator of the suite.
#pragma once

#include <string>
#include <vector>

#include "tests/mutants/script_model.h"

namespace slotlab::generator {

// Lines that a cluster gets unless it has their key.
inline constexpr const char* kClusterOptions[] = {
    "faults: [{partition: any, max: 2}]",
    "faults: [{partition: any, max: 2}]",
    "faults: [{crash: any, power-loss: true, max: 2}]",
    "network: {heartbeats: ping-pong}",
    "network: {heartbeats: ping-pong, streams: 2}",
    "servers: {persist-keys: false}",
    "servers: {partial-resync: false}",
    "servers: {allow-reads-when-down: true}",
    "servers: {require-full-coverage: false}",
    "servers: {allow-replica-migration: false}"};

class ScriptVariator {
 public:
  // `text` has lines of events.txt, without products and continuations.
  // ERRORS: throws InputError if any alternative of a line is no valid step.
  ScriptVariator(const std::string& text, sim::Random& random);

  // Inserts and removes events, adds an option, or starts with a part of `other`.
  Script vary(Script script, const Script& other);
  // Inserts the events of a random line. `focus` is the value of $X, or empty for any node.
  void insert_events(Script& script, std::size_t position, const std::string& focus);

 private:
  Events make_events(const scenario::Scenario& cluster, const std::string& focus);

  sim::Random& random_;
  std::vector<std::string> lines_;  // each as often as its weight
};

}  // namespace slotlab::generator
