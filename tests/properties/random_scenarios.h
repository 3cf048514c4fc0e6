// RapidCheck generator for scenarios: two or three masters, one migrating slot, a random subset of
// the CLUSTER SETSLOT procedure in random order, and random faults. It generates YAML text, so that
// the tests cover what the loader accepts.
#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"
#include "models/protocol/rules.h"

namespace slotlab::generators {

inline std::string random_element(std::vector<std::string> choices) {
  return choices[*rc::gen::inRange<std::size_t>(0, choices.size())];
}

// Returns at least `min_size` elements of `choices`, in random order.
inline std::vector<std::string> random_subset(std::vector<std::string> choices,
                                              std::size_t min_size = 0) {
  for (std::size_t i = choices.size(); i > 1; --i) {
    std::swap(choices[i - 1], choices[*rc::gen::inRange<std::size_t>(0, i)]);
  }
  choices.resize(*rc::gen::inRange<std::size_t>(min_size, choices.size() + 1));
  return choices;
}

inline std::string join_with_commas(const std::vector<std::string>& parts) {
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : ", ") + part;
  return text;
}

class RandomScenarioBuilder {
 public:
  explicit RandomScenarioBuilder(bool all_features) : all_features_(all_features) {}

  std::string text() {
    std::string text = "title: random\ndescription: nothing\ndialect: " + random_dialect() + "\n" +
                       random_cluster();
    text += one_in(8) ? random_tool() : random_steps();
    text += random_faults();
    // Most cases have one stream, so that their exhaustive search is complete.
    if (*rc::gen::inRange(0, all_features_ ? 8 : 3) != 0) text += "network: {streams: 1}\n";
    if (one_in(8)) {
      text +=
          "servers: {failure-detection: true, max-false-suspicions: " + random_element({"0", "1"}) +
          "}\n";
    } else if (text.find("replica") == text.npos && text.find("REPLICATE") == text.npos) {
      text += "servers: {failure-detection: false}\n";  // keeps the search exhaustive
    }
    if (one_in(8)) text += random_clients();
    return text + random_checks();
  }

 private:
  // Returns true about once in `n` calls. Always false unless `all_features_` is set.
  bool one_in(int n) const { return all_features_ && *rc::gen::inRange(0, n) == n - 1; }

  std::string random_dialect() const {
    const std::string name = random_element({"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0"});
    if (!one_in(4)) return name;
    const auto base = protocol::find_dialect(name);
    const auto rule = static_cast<protocol::Rule>(
        *rc::gen::inRange<std::size_t>(0, protocol::kReleasedRuleCount));
    return base->with(rule, !base->has(rule)).name;
  }

  std::string random_cluster() {
    const auto epoch = [] { return "{epoch: " + random_element({"1", "2", "3"}); };
    has_c_ = !all_features_ || one_in(3);  // two masters keep the state space small
    has_keys_ = one_in(6);
    std::string text = "cluster:\n  A: " + epoch() + ", slots: [7, anchor]" +
                       (has_keys_ ? ", keys: {7: 1}" : "") + "}\n  B: " + epoch() +
                       ", slots: [anchor]}\n";
    if (has_c_) text += "  C: " + epoch() + ", slots: [anchor]}\n";
    if (one_in(6)) text += "  R: {replica-of: " + random_element({"A", "B"}) + "}\n";
    if (one_in(5)) {
      text +=
          "views:\n  " +
          random_element({"A: {owners: {7: B}}", "B: {owners: {7: none}}", "B: {importing: {7: A}}",
                          "A: {migrating: {7: B}}", "B: {owners: {7: B}}", "A: {epochs: {B: 5}}",
                          "B: {current-epoch: 9}", "A: {suspects: [B]}"}) +
          "\n";
    }
    return text;
  }

  std::string random_steps() {
    std::vector<std::string> all = {"{step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}",
                                    "{step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}",
                                    "{step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}",
                                    "{step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}",
                                    "{step: 7, to: B, send: CLUSTER SETSLOT 7 STABLE}"};
    if (has_c_) all.push_back("{step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}");
    if (has_keys_) all.push_back("{step: 3, migrate-keys: 7, from: A, to: B}");
    if (one_in(4)) all.push_back("{step: 8, to: B, send: CLUSTER BUMPEPOCH}");
    if (one_in(8)) all.push_back("{step: 9, to: A, send: CLUSTER FORGET B}");
    std::string text = "operator:\n  may-abort: " + random_element({"true", "false"}) + "\n";
    if (one_in(3)) text += "  fair: true\n";
    if (one_in(4)) text += "  on-error: " + random_element({"continue", "retry"}) + "\n";
    if (one_in(4)) text += "  on-no-reply: " + random_element({"stop", "skip", "retry"}) + "\n";
    text += "  steps:\n";
    for (const std::string& step : random_subset(all, 1)) {
      text += "    - " + step + "\n";
      step_names_.push_back(step.substr(7, 1));
    }
    return text;
  }

  static std::string random_tool() {
    const std::string version = random_element({"3.0", "7.0", "8.0"});
    return "operator: {tool: " +
           random_element({"reshard " + version + ", slot: 7, from: A, to: B",
                           "fix " + version + ", slot: 7"}) +
           ", may-abort: " + random_element({"true", "false"}) + "}\n";
  }

  // Returns an optional clause that restricts a fault to a range of operator steps.
  std::string random_window() const {
    if (step_names_.empty() || !one_in(3)) return "";
    const std::size_t first = *rc::gen::inRange<std::size_t>(0, step_names_.size());
    if (first + 1 < step_names_.size() && one_in(2)) {
      return ", between-steps: [" + step_names_[first] + ", " + step_names_[first + 1] + "]";
    }
    return random_element({", after-step: ", ", before-step: "}) + step_names_[first];
  }

  std::string random_faults() const {
    std::vector<std::string> all = {
        "{crash: any, max: 1, restart: anytime",
        "{crash: B, max: 1, restart: never",
        "{crash: A, power-loss: true, max: 1, restart: anytime",
        "{max: 1, partition: " + random_element({"[A, B]", "[A, [B, operator]]"}),
        "{pause: B, max: 1",
        "{drop-reply: operator, max: 1"};
    std::string chosen;
    for (const std::string& fault : all) {
      if (*rc::gen::inRange(0, 4) == 0) chosen += "  - " + fault + random_window() + "}\n";
    }
    return chosen.empty() ? "" : "faults:\n" + chosen;
  }

  // The key hashes to slot 7.
  static std::string random_clients() {
    return "clients:\n  sessions:\n    P: {program: [" +
           join_with_commas(random_subset({"SET k68586 1", "GET k68586", "DEL k68586"}, 1)) +
           "]}\n";
  }

  std::string random_checks() const {
    if (!all_features_)
      return "check:\n  always: [slot-has-owner]\nexpect: {slot-has-owner: holds}\n";
    const auto always =
        random_subset({"slot-has-owner", "one-owner", "unique-epochs", "no-orphaned-keys"}, 1);
    const auto eventually_always =
        random_subset({"views-agree", "no-open-slots", "state-ok", "procedure-terminates"});
    const auto sometimes =
        random_subset({"owner-changed", "procedure-done", "command-refused", "operator-aborted",
                       "conflicting-claims", "epoch-collision"});
    std::string text = "check:\n  always: [" + join_with_commas(always) + "]\n";
    if (!eventually_always.empty())
      text += "  eventually-always: [" + join_with_commas(eventually_always) + "]\n";
    if (!sometimes.empty()) text += "  sometimes: [" + join_with_commas(sometimes) + "]\n";
    const bool has_leads_to = one_in(4);
    if (has_leads_to) text += "  leads-to: [{unowned: slot-has-owner}]\n";
    text += "expect:\n";
    for (const std::string& name : always) text += "  " + name + ": holds\n";
    for (const std::string& name : eventually_always) text += "  " + name + ": holds\n";
    for (const std::string& name : sometimes) text += "  " + name + ": reached\n";
    if (has_leads_to) text += "  unowned leads to slot-has-owner: holds\n";
    return text;
  }

  bool all_features_;
  bool has_c_ = true;
  bool has_keys_ = false;
  std::vector<std::string> step_names_;
};

// Returns the text of a random scenario. `all_features` adds local views, replicas, keys, clients,
// tools, fault windows, rule overrides and all property modalities.
inline std::string random_scenario(bool all_features = false) {
  return RandomScenarioBuilder(all_features).text();
}

}  // namespace slotlab::generators
