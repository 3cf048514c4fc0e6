// RapidCheck generator for scenarios: two or three masters, one migrating slot, a random subset of
// the CLUSTER SETSLOT procedure in random order, and random faults. It generates YAML text, so that
// the tests cover what the loader accepts.
#pragma once

#include <rapidcheck.h>

#include <algorithm>
#include <string>
#include <vector>

#include "models/protocol/dialect.h"

namespace slotlab::generators {

inline std::string one_of(std::vector<std::string> choices) {
  return choices[*rc::gen::inRange<std::size_t>(0, choices.size())];
}

// Returns at least `min_size` elements of `choices`, in random order.
inline std::vector<std::string> some_of(std::vector<std::string> choices, std::size_t least = 0) {
  for (std::size_t i = choices.size(); i > 1; --i) {
    std::swap(choices[i - 1], choices[*rc::gen::inRange<std::size_t>(0, i)]);
  }
  choices.resize(*rc::gen::inRange<std::size_t>(least, choices.size() + 1));
  return choices;
}

inline std::string joined(const std::vector<std::string>& parts) {
  std::string text;
  for (const std::string& part : parts) text += (text.empty() ? "" : ", ") + part;
  return text;
}

class DrawnScenario {
 public:
  explicit DrawnScenario(bool wide) : wide_(wide) {}

  std::string text() {
    std::string text = "title: random\ndescription: nothing\ndialect: " + dialect() + "\n" + cluster();
    text += now_and_then(8) ? tool() : steps();
    text += faults();
    if (*rc::gen::inRange(0, wide_ ? 8 : 3) == 0) text += "network: {streams: 2}\n";
    if (now_and_then(8)) {
      text += "servers: {failure-detection: true, max-false-suspicions: " + one_of({"0", "1"}) +
              "}\n";
    }
    if (now_and_then(8)) text += clients();
    return text + checks();
  }

 private:
  // Returns true about once in `n` calls. Always false unless `all_features_` is set.
  bool now_and_then(int n) const { return wide_ && *rc::gen::inRange(0, n) == n - 1; }

  std::string dialect() const {
    const std::string name = one_of({"redis-3.0", "redis-7.0", "redis-7.2", "valkey-8.0"});
    if (!now_and_then(4)) return name;
    const auto base = protocol::dialect_named(name);
    const auto rule =
        static_cast<protocol::Rule>(*rc::gen::inRange<std::size_t>(0, protocol::kRules));
    return base->with(rule, !base->has(rule)).name;
  }

  std::string cluster() {
    const auto epoch = [] { return "{epoch: " + one_of({"1", "2", "3"}); };
    has_c_ = !wide_ || now_and_then(3);  // two masters keep the state space small
    has_keys_ = now_and_then(6);
    std::string text = "cluster:\n  A: " + epoch() + ", slots: [7, anchor]" +
                       (has_keys_ ? ", keys: {7: 1}" : "") + "}\n  B: " + epoch() +
                       ", slots: [anchor]}\n";
    if (has_c_) text += "  C: " + epoch() + ", slots: [anchor]}\n";
    if (now_and_then(6)) text += "  R: {replica-of: " + one_of({"A", "B"}) + "}\n";
    if (now_and_then(5)) {
      text += "views:\n  " +
              one_of({"A: {owners: {7: B}}", "B: {owners: {7: none}}", "B: {importing: {7: A}}",
                      "A: {migrating: {7: B}}", "B: {owners: {7: B}}", "A: {epochs: {B: 5}}",
                      "B: {current-epoch: 9}", "A: {suspects: [B]}"}) +
              "\n";
    }
    return text;
  }

  std::string steps() {
    std::vector<std::string> all = {"{step: 1, to: B, send: CLUSTER SETSLOT 7 IMPORTING A}",
                                    "{step: 2, to: A, send: CLUSTER SETSLOT 7 MIGRATING B}",
                                    "{step: 4, to: B, send: CLUSTER SETSLOT 7 NODE B}",
                                    "{step: 5, to: A, send: CLUSTER SETSLOT 7 NODE B}",
                                    "{step: 7, to: B, send: CLUSTER SETSLOT 7 STABLE}"};
    if (has_c_) all.push_back("{step: 6, to: C, send: CLUSTER SETSLOT 7 NODE B}");
    if (has_keys_) all.push_back("{step: 3, migrate-keys: 7, from: A, to: B}");
    if (now_and_then(4)) all.push_back("{step: 8, to: B, send: CLUSTER BUMPEPOCH}");
    if (now_and_then(8)) all.push_back("{step: 9, to: A, send: CLUSTER FORGET B}");
    std::string text = "operator:\n  may-abort: " + one_of({"true", "false"}) + "\n";
    if (now_and_then(3)) text += "  fair: true\n";
    if (now_and_then(4)) text += "  on-error: " + one_of({"continue", "retry"}) + "\n";
    if (now_and_then(4)) text += "  on-no-reply: " + one_of({"stop", "skip", "retry"}) + "\n";
    text += "  steps:\n";
    for (const std::string& step : some_of(all, 1)) {
      text += "    - " + step + "\n";
      step_names_.push_back(step.substr(7, 1));
    }
    return text;
  }

  static std::string tool() {
    const std::string version = one_of({"3.0", "7.0", "8.0"});
    return "operator: {tool: " +
           one_of({"reshard " + version + ", slot: 7, from: A, to: B",
                   "fix " + version + ", slot: 7"}) +
           ", may-abort: " + one_of({"true", "false"}) + "}\n";
  }

  // Returns an optional clause that restricts a fault to a range of operator steps.
  std::string window() const {
    if (step_names_.empty() || !now_and_then(3)) return "";
    const std::size_t first = *rc::gen::inRange<std::size_t>(0, step_names_.size());
    if (first + 1 < step_names_.size() && now_and_then(2)) {
      return ", between-steps: [" + step_names_[first] + ", " + step_names_[first + 1] + "]";
    }
    return one_of({", after-step: ", ", before-step: "}) + step_names_[first];
  }

  std::string faults() const {
    std::vector<std::string> all = {"{crash: any, max: 1, restart: anytime",
                                    "{crash: B, max: 1, restart: never",
                                    "{crash: A, power-loss: true, max: 1, restart: anytime",
                                    "{max: 1, partition: " + one_of({"[A, B]", "[A, [B, operator]]"}),
                                    "{pause: B, max: 1",
                                    "{drop-reply: operator, max: 1"};
    std::string chosen;
    for (const std::string& fault : all) {
      if (*rc::gen::inRange(0, 4) == 0) chosen += "  - " + fault + window() + "}\n";
    }
    return chosen.empty() ? "" : "faults:\n" + chosen;
  }

  // The key hashes to slot 7.
  static std::string clients() {
    return "clients:\n  sessions:\n    P: {program: [" +
           joined(some_of({"SET k68586 1", "GET k68586", "DEL k68586"}, 1)) + "]}\n";
  }

  std::string checks() const {
    if (!wide_) return "check:\n  always: [slot-has-owner]\nexpect: {slot-has-owner: holds}\n";
    const auto always = some_of({"slot-has-owner", "one-owner", "unique-epochs", "no-orphaned-keys"}, 1);
    const auto in_the_end = some_of({"views-agree", "no-open-slots", "state-ok", "procedure-terminates"});
    const auto sometimes = some_of({"owner-changed", "procedure-done", "command-refused",
                                    "operator-aborted", "conflicting-claims", "epoch-collision"});
    std::string text = "check:\n  always: [" + joined(always) + "]\n";
    if (!in_the_end.empty()) text += "  eventually-always: [" + joined(in_the_end) + "]\n";
    if (!sometimes.empty()) text += "  sometimes: [" + joined(sometimes) + "]\n";
    const bool leads = now_and_then(4);
    if (leads) text += "  leads-to: [{unowned: slot-has-owner}]\n";
    text += "expect:\n";
    for (const std::string& name : always) text += "  " + name + ": holds\n";
    for (const std::string& name : in_the_end) text += "  " + name + ": holds\n";
    for (const std::string& name : sometimes) text += "  " + name + ": reached\n";
    if (leads) text += "  unowned leads to slot-has-owner: holds\n";
    return text;
  }

  bool wide_;
  bool has_c_ = true;
  bool has_keys_ = false;
  std::vector<std::string> step_names_;
};

// Returns the text of a random scenario. `all_features` adds local views, replicas, keys, clients,
// tools, fault windows, rule overrides and all property modalities.
inline std::string drawn_scenario(bool wide = false) { return DrawnScenario(wide).text(); }

}  // namespace slotlab::generators
