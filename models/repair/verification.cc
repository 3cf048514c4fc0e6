#include "models/repair/verification.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>

#include "models/analysis/check/make_trace.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/write.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using protocol::Slot;
using scenario::Scenario;

constexpr std::uint64_t kMaxStatesPerCheck = 600'000;

bool contains(const protocol::SlotRange& range, Slot slot) {
  return range.first <= slot && slot <= range.last;
}

// Returns a key that hashes to `slot`, a different one for each `number` >= 0.
std::string make_key_in_slot(Slot slot, int number) {
  for (int i = 0;; ++i) {
    const std::string key = fmt::format("key{}", i);
    if (protocol::key_slot(key) == slot && number-- == 0) return key;
  }
}

// Omits replicas and retired masters; the report states both. A reference to a replica becomes one
// to its master, and a reference to a retired master one to the slot's owner: an importing node
// only tests whether the state is set, not which node it names.
void keep_live_masters(const SlotContext& context, Scenario& cluster) {
  std::map<std::string, std::string> omitted;  // omitted node -> its substitute
  protocol::Epoch max_epoch = cluster.current_epoch ? cluster.current_epoch->value : 0;
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (node.replica_of) omitted[node.name.value] = node.replica_of->value;
    if (node.epoch) max_epoch = std::max(max_epoch, node.epoch->value);
  }
  for (const std::string& name : context.retired) {
    omitted[name] = context.status.claimants.empty() ? "" : *context.status.claimants.begin();
    cluster.current_epoch = {{.value = max_epoch, .at = {}}};
  }
  const auto is_omitted = [&](const std::string& name) { return omitted.contains(name); };
  std::erase_if(cluster.nodes, [&](const auto& node) { return is_omitted(node.name.value); });
  std::erase_if(cluster.views, [&](const auto& view) { return is_omitted(view.node.value); });
  for (scenario::ViewSpec& view : cluster.views) {
    // A slot with a failed owner is not served, just like an unassigned one.
    for (auto& owner : view.owners) {
      if (context.retired.contains(owner.node)) owner.node.clear();
    }
    for (auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      for (auto& entry : *entries) {
        if (is_omitted(entry.node)) entry.node = omitted[entry.node];
      }
    }
    for (auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      std::erase_if(*names, is_omitted);
    }
    std::erase_if(view.epochs, [&](const auto& each) { return is_omitted(each.first); });
    std::erase_if(view.replicas, [&](const auto& each) {
      return is_omitted(each.first) || is_omitted(each.second);
    });
  }
}

// Returns the cluster reduced to the one slot under test.
Scenario reduce_to_slot(const SlotContext& context) {
  Scenario out = context.cluster;
  keep_live_masters(context, out);
  const Slot slot = context.slot;
  const protocol::SlotRange single_slot{slot, slot};
  for (scenario::NodeSpec& node : out.nodes) {
    const bool owns = std::ranges::any_of(
        node.slots, [&](const auto& range) { return contains(range.value, slot); });
    const bool has_more =
        node.slots.size() > 1 || (node.slots.size() == 1 && !(node.slots[0].value == single_slot));
    node.anchor = node.anchor || (has_more || (!owns && !node.slots.empty()));
    node.slots.clear();
    if (owns) node.slots.push_back({.value = single_slot, .at = {}});
  }
  for (scenario::ViewSpec& view : out.views) {
    for (auto* entries : {&view.owners, &view.migrating, &view.importing}) {
      std::erase_if(*entries,
                    [&](const auto& entry) { return !contains(entry.slots.value, slot); });
      for (auto& entry : *entries) entry.slots.value = single_slot;
    }
  }
  std::erase_if(out.views, [](const scenario::ViewSpec& view) {
    scenario::ViewSpec empty_view;
    empty_view.node = view.node;
    return view == empty_view;
  });
  // Give each holder a distinct key. If duplicates are possible, as after an interrupted MIGRATE,
  // also give all holders a common key.
  std::set<std::string> holders = context.status.holders;
  holders.insert(context.status.possible_holders.begin(), context.status.possible_holders.end());
  const bool shared = holders.size() > 1 && (context.status.may_have_duplicates ||
                                             !context.status.possible_holders.empty());
  int number = 0;
  for (scenario::NodeSpec& node : out.nodes) {
    if (!holders.contains(node.name.value)) continue;
    scenario::KeysInSlot keys{.slot = {.value = slot, .at = {}}, .names = {}};
    keys.names.push_back({.value = make_key_in_slot(slot, ++number), .at = {}});
    if (shared) keys.names.push_back({.value = make_key_in_slot(slot, 0), .at = {}});
    node.keys = {keys};
  }
  return out;
}

std::string substitute_slot(const std::string& command, Slot slot) {
  std::string out = command;
  for (auto pos = out.find('%'); pos != std::string::npos; pos = out.find('%')) {
    out.replace(pos, 1, std::to_string(slot));
  }
  return out;
}

// Implements kErrorPolicy. `may_abort` covers a false precondition.
std::string format_operator(const std::vector<Act>& acts, Slot slot, bool may_abort) {
  std::string text = fmt::format(
      "\noperator:\n  fair: true\n  may-abort: {}\n  on-error: stop\n  on-no-reply: stop\n  "
      "steps:\n",
      may_abort ? "true" : "false");
  for (std::size_t i = 0; i < acts.size(); ++i) {
    const Act& act = acts[i];
    text += fmt::format("    - {{step: {}, to: \"{}\", ", i + 1,
                        act.move_to.empty() ? act.to : act.move_to);
    if (act.move_to.empty()) {
      text += fmt::format("send: \"{}\"}}\n", substitute_slot(act.words, slot));
    } else {
      text += fmt::format("migrate-keys: {}, from: \"{}\", replace: {}}}\n", slot, act.to,
                          act.replace ? "true" : "false");
    }
  }
  return text;
}

// Returns 0 for the most severe property. Unlisted properties rank last.
std::size_t severity_rank(const std::string& property) {
  constexpr std::array kBySeverity = {"no-key-loss",      "no-lost-writes", "slot-has-owner",
                                      "no-orphaned-keys", "linearizable",   "views-agree"};
  const auto it = std::ranges::find_if(
      kBySeverity, [&](std::string_view name) { return property.ends_with(name); });
  return static_cast<std::size_t>(it - kBySeverity.begin());
}

struct CheckList {
  std::string always, eventually, sometimes, leads_to;  // comma-separated
};

// Formats the `check` and `expect` sections of a scenario.
std::string format_checks(const CheckList& check_list) {
  std::string checks = "\ncheck:\n", expects = "\nexpect:\n";
  const auto add = [&](const char* modality, const std::string& names, const char* expected) {
    if (names.empty()) return;
    checks += fmt::format("  {}: [{}]\n", modality, names);
    for (const std::string_view name : split(names, ',')) {
      std::string check(name.substr(name.find_first_not_of(' ')));
      if (check.starts_with('{')) {  // {P: Q}
        const auto colon = check.find(": ");
        check = check.substr(1, colon - 1) + " leads to " +
                check.substr(colon + 2, check.size() - colon - 3);
      }
      expects += fmt::format("  {}: {}\n", check, expected);
    }
  };
  add("always", check_list.always, "holds");
  add("eventually-always", check_list.eventually, "holds");
  add("leads-to", check_list.leads_to, "holds");
  add("sometimes", check_list.sometimes, "reached");
  return checks + expects;
}

VerificationResult run_verification(const SlotContext& context, const std::string& sections,
                                    const CheckList& check_list, const char* title) {
  Scenario cluster = reduce_to_slot(context);
  cluster.title = fmt::format("Slot {}: {}", context.slot, title);
  cluster.description = "Generated by slotlab diagnose.";
  cluster.checks.clear();
  cluster.expects.clear();
  VerificationResult verification;
  verification.scenario = scenario::to_yaml(cluster);
  verification.scenario = verification.scenario.substr(0, verification.scenario.find("\ncheck:")) +
                          sections + format_checks(check_list);
  CheckTarget target;
  try {
    target = parse_target("diagnose", verification.scenario, context.dialect, {});
    prune_bystanders(target);
  } catch (const InputError& error) {
    verification.error = error.message();
    return verification;
  }
  SearchOptions options;
  options.max_states = kMaxStatesPerCheck;
  const CheckResult check_result = check_target(target, options, {});
  verification.states = check_result.search.states;
  verification.complete = check_result.search.complete;
  std::size_t worst = SIZE_MAX;
  for (std::size_t i = 0; i < check_result.search.properties.size(); ++i) {
    const sim::PropertyResult& property = check_result.search.properties[i];
    if (property.verdict == sim::Verdict::inconclusive) verification.complete = false;
    if (property.verdict != sim::Verdict::violated) continue;
    const std::size_t rank = severity_rank(property.name);
    if (rank >= worst) continue;
    worst = rank;
    verification.violated_property = property.name;
    verification.counterexample = check_result.timelines[i];
  }
  if (verification.counterexample) {
    sim::Trace trace = make_trace(target, "exhaustive", *verification.counterexample);
    trace.property = verification.violated_property;
    verification.trace = sim::format_trace(trace);
  }
  return verification;
}

// Whether the violation is unavoidable: the property holds in no reachable state in which the
// procedure is done and the views agree.
bool is_certain(const SlotContext& context, const VerificationResult& verification) {
  if (verification.violated_property.empty()) return false;
  const std::string property =
      verification.violated_property.substr(verification.violated_property.rfind(' ') + 1);
  CheckTarget target = parse_target("diagnose", verification.scenario, context.dialect, {});
  prune_bystanders(target);
  CheckTarget& searched = target.reduced ? *target.reduced : target;
  set_reachability_goal("procedure-done, views-agree, " + property, searched);
  SearchOptions options;
  options.max_states = kMaxStatesPerCheck;
  sim::ExploreOptions config = make_explore_options(options);
  config.stop_when_decided = true;
  return sim::explore(*searched.space, config).properties.front().verdict == sim::Verdict::holds;
}

// Returns the invariants to check: an owned slot keeps an owner, and no key is lost.
std::string list_invariants(const SlotStatus& status) {
  std::string names = status.claimants.empty() ? "" : "slot-has-owner";
  if (!status.holders.empty() || !status.possible_holders.empty())
    names += names.empty() ? "no-key-loss" : ", no-key-loss";
  return names;
}

constexpr const char* kFaults =
    "\nfaults:\n  - {crash: any, restart: anytime}\n  - {drop-reply: operator}\n";
constexpr const char* kPostconditions =
    "{procedure-done: views-agree}, {procedure-done: no-open-slots}, {procedure-done: "
    "no-orphaned-keys}";

VerificationResult check_plan(const SlotContext& context, const std::vector<Act>& acts,
                              const char* outcome, const char* title) {
  // A restart changes the slot's state, and can enable a step that otherwise always fails.
  const VerificationResult fault_free = run_verification(
      context, format_operator(acts, context.slot, false),
      {.always = "", .eventually = "", .sometimes = "procedure-done", .leads_to = ""}, title);
  if (!fault_free.passed()) return fault_free;
  return run_verification(context, format_operator(acts, context.slot, true) + kFaults,
                          {.always = list_invariants(context.status),
                           .eventually = "procedure-terminates",
                           .sometimes = "procedure-done",
                           .leads_to = outcome},
                          title);
}

}  // namespace

VerificationResult verify_self_healing(const SlotContext& context) {
  return run_verification(context, "",
                          {.always = list_invariants(context.status),
                           .eventually = "views-agree, no-open-slots, no-orphaned-keys",
                           .sometimes = "",
                           .leads_to = ""},
                          "no intervention");
}

VerificationResult verify_repair(const SlotContext& context, const std::vector<Act>& acts) {
  return check_plan(context, acts, kPostconditions, "a repair");
}

VerificationResult verify_cancel(const SlotContext& context, const CancelPlan& cancel_plan) {
  std::vector<Act> acts = {cancel_plan.start};
  acts.insert(acts.end(), cancel_plan.acts.begin(), cancel_plan.acts.end());
  // no-orphaned-keys is not checked: a source that cancels before it learns that the target took
  // the slot keeps hidden copies of the keys until it restarts.
  return check_plan(context, acts, "{procedure-done: views-agree}", "a migration is cancelled");
}

VerificationResult check_unsafe_cancel(const SlotContext& context, const CancelPlan& cancel_plan) {
  std::vector<Act> acts = {cancel_plan.start};
  acts.insert(acts.end(), cancel_plan.unsafe.acts.begin(), cancel_plan.unsafe.acts.end());
  const std::string client = fmt::format(
      "\nclients:\n  sessions:\n    client: {{program: [\"SET {0} new\", \"GET {0}\"]}}\n",
      make_key_in_slot(context.slot, 1));
  return run_verification(
      context, format_operator(acts, context.slot, false) + client,
      {.always = "no-lost-writes", .eventually = "", .sometimes = "", .leads_to = ""},
      "an unsafe action");
}

VerificationResult check_unsafe_action(const SlotContext& context, const UnsafeCandidate& action) {
  if (action.runs_cluster_fix) {
    std::string clients = "\nclients:\n  sessions:\n";
    int number = 0;
    for (const scenario::NodeSpec& node : reduce_to_slot(context).nodes) {
      if (node.keys.empty()) continue;
      clients += fmt::format("    c{}: {{program: [\"GET {}\"]}}\n", ++number,
                             node.keys[0].names[0].value);
    }
    VerificationResult no_violation;
    no_violation.complete = true;
    if (number == 0) return no_violation;
    const CheckList check_list{
        .always = "linearizable", .eventually = "", .sometimes = "", .leads_to = ""};
    // Do not attribute a violation to the tool if it also occurs without it.
    if (!run_verification(context, clients, check_list, "concurrent clients")
             .violated_property.empty())
      return no_violation;
    const std::string fix =
        fmt::format("\noperator: {{tool: fix 7.0, slot: {}, fair: true}}\n", context.slot);
    return run_verification(context, fix + clients, check_list, action.name.c_str());
  }
  VerificationResult verification =
      run_verification(context, format_operator(action.acts, context.slot, false),
                       {.always = list_invariants(context.status),
                        .eventually = "",
                        .sometimes = "",
                        .leads_to = kPostconditions},
                       "an unsafe action");
  verification.certain = is_certain(context, verification);
  return verification;
}

std::string describe_violation(const VerificationResult& verification) {
  const std::string& property = verification.violated_property;
  const std::string leaves = verification.certain ? "leaves " : "can leave ";
  if (property == "slot-has-owner") return leaves + "the slot without an owner";
  if (property == "no-key-loss") return verification.certain ? "deletes keys" : "can delete keys";
  if (property == "no-lost-writes") return "can lose acknowledged writes";
  if (property.ends_with("no-orphaned-keys")) return leaves + "orphaned keys";
  if (property.ends_with("views-agree")) return leaves + "nodes disagreeing about the owner";
  if (property.ends_with("no-open-slots")) return leaves + "the slot open";
  if (property.ends_with("linearizable")) return "can hide existing keys from clients";
  return "may not complete";
}

}  // namespace slotlab::cli
