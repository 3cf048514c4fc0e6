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

constexpr std::uint64_t kStatesMax = 600'000;

bool contains(const protocol::SlotRange& range, Slot slot) {
  return range.first <= slot && slot <= range.last;
}

// Returns a key that hashes to `slot`, a different one for each `number` >= 0.
std::string key_in(Slot slot, int number) {
  for (int i = 0;; ++i) {
    const std::string key = fmt::format("key{}", i);
    if (protocol::key_slot(key) == slot && number-- == 0) return key;
  }
}

// Omits replicas and retired masters; the report states both. A reference to a replica becomes one
// to its master, and a reference to a retired master one to the slot's owner: an importing node
// only tests whether the state is set, not which node it names.
void keep_live_masters(const Patient& patient, Scenario& cluster) {
  std::map<std::string, std::string> gone;  // omitted node -> its substitute
  protocol::Epoch greatest = cluster.current_epoch ? cluster.current_epoch->value : 0;
  for (const scenario::NodeSpec& node : cluster.nodes) {
    if (node.replica_of) gone[node.name.value] = node.replica_of->value;
    if (node.epoch) greatest = std::max(greatest, node.epoch->value);
  }
  for (const std::string& name : patient.retired) {
    gone[name] = patient.fate.claims.empty() ? "" : *patient.fate.claims.begin();
    cluster.current_epoch = {{.value = greatest, .at = {}}};
  }
  const auto is_gone = [&](const std::string& name) { return gone.contains(name); };
  std::erase_if(cluster.nodes, [&](const auto& node) { return is_gone(node.name.value); });
  std::erase_if(cluster.views, [&](const auto& view) { return is_gone(view.node.value); });
  for (scenario::ViewSpec& view : cluster.views) {
    // A slot with a failed owner is not served, just like an unassigned one.
    for (auto& owner : view.owners) {
      if (patient.retired.contains(owner.node)) owner.node.clear();
    }
    for (auto* marks : {&view.owners, &view.migrating, &view.importing}) {
      for (auto& mark : *marks) {
        if (is_gone(mark.node)) mark.node = gone[mark.node];
      }
    }
    for (auto* names : {&view.masters, &view.suspects, &view.failed, &view.unknown}) {
      std::erase_if(*names, is_gone);
    }
    std::erase_if(view.epochs, [&](const auto& each) { return is_gone(each.first); });
    std::erase_if(view.replicas,
                  [&](const auto& each) { return is_gone(each.first) || is_gone(each.second); });
  }
}

// Returns the cluster reduced to the one slot under test.
Scenario about(const Patient& patient) {
  Scenario out = patient.cluster;
  keep_live_masters(patient, out);
  const Slot slot = patient.slot;
  const protocol::SlotRange alone{slot, slot};
  for (scenario::NodeSpec& node : out.nodes) {
    const bool owns = std::ranges::any_of(
        node.slots, [&](const auto& range) { return contains(range.value, slot); });
    const bool has_more =
        node.slots.size() > 1 || (node.slots.size() == 1 && !(node.slots[0].value == alone));
    node.home = node.home || (has_more || (!owns && !node.slots.empty()));
    node.slots.clear();
    if (owns) node.slots.push_back({.value = alone, .at = {}});
  }
  for (scenario::ViewSpec& view : out.views) {
    for (auto* marks : {&view.owners, &view.migrating, &view.importing}) {
      std::erase_if(*marks, [&](const auto& mark) { return !contains(mark.slots.value, slot); });
      for (auto& mark : *marks) mark.slots.value = alone;
    }
  }
  std::erase_if(out.views, [](const scenario::ViewSpec& view) {
    scenario::ViewSpec nothing;
    nothing.node = view.node;
    return view == nothing;
  });
  // Give each holder a distinct key. If duplicates are possible, as after an interrupted MIGRATE,
  // also give all holders a common key.
  std::set<std::string> holders = patient.fate.holds;
  holders.insert(patient.fate.may_hold.begin(), patient.fate.may_hold.end());
  const bool shared = holders.size() > 1 && (patient.fate.twice || !patient.fate.may_hold.empty());
  int number = 0;
  for (scenario::NodeSpec& node : out.nodes) {
    if (!holders.contains(node.name.value)) continue;
    scenario::KeysInSlot keys{.slot = {.value = slot, .at = {}}, .names = {}};
    keys.names.push_back({.value = key_in(slot, ++number), .at = {}});
    if (shared) keys.names.push_back({.value = key_in(slot, 0), .at = {}});
    node.keys = {keys};
  }
  return out;
}

std::string typed(const std::string& words, Slot slot) {
  std::string out = words;
  for (auto at = out.find('%'); at != std::string::npos; at = out.find('%')) {
    out.replace(at, 1, std::to_string(slot));
  }
  return out;
}

// Implements kErrorPolicy. `may_abort` covers a false precondition.
std::string operator_text(const std::vector<Act>& acts, Slot slot, bool may_stop) {
  std::string text = fmt::format(
      "\noperator:\n  fair: true\n  may-abort: {}\n  on-error: stop\n  on-no-reply: stop\n  steps:\n",
      may_stop ? "true" : "false");
  for (std::size_t i = 0; i < acts.size(); ++i) {
    const Act& act = acts[i];
    text += fmt::format("    - {{step: {}, to: \"{}\", ", i + 1,
                        act.move_to.empty() ? act.to : act.move_to);
    if (act.move_to.empty()) {
      text += fmt::format("send: \"{}\"}}\n", typed(act.words, slot));
    } else {
      text += fmt::format("migrate-keys: {}, from: \"{}\", replace: {}}}\n", slot, act.to,
                          act.replace ? "true" : "false");
    }
  }
  return text;
}

// Returns 0 for the most severe property. Unlisted properties rank last.
std::size_t rank_of(const std::string& property) {
  constexpr std::array kWorst = {"no-key-loss",    "no-lost-writes",    "slot-has-owner",
                                 "no-orphaned-keys", "linearizable", "views-agree"};
  const auto at =
      std::ranges::find_if(kWorst, [&](std::string_view name) { return property.ends_with(name); });
  return static_cast<std::size_t>(at - kWorst.begin());
}

struct CheckList {
  std::string always, eventually, sometimes, leads_to;  // comma-separated
};

// Formats the `check` and `expect` sections of a scenario.
std::string check_text(const CheckList& asked) {
  std::string checks = "\ncheck:\n", expects = "\nexpect:\n";
  const auto add = [&](const char* modality, const std::string& names, const char* hoped) {
    if (names.empty()) return;
    checks += fmt::format("  {}: [{}]\n", modality, names);
    for (const std::string_view name : split(names, ',')) {
      std::string check(name.substr(name.find_first_not_of(' ')));
      if (check.starts_with('{')) {  // {P: Q}
        const auto colon = check.find(": ");
        check = check.substr(1, colon - 1) + " leads to " +
                check.substr(colon + 2, check.size() - colon - 3);
      }
      expects += fmt::format("  {}: {}\n", check, hoped);
    }
  };
  add("always", asked.always, "holds");
  add("eventually-always", asked.eventually, "holds");
  add("leads-to", asked.leads_to, "holds");
  add("sometimes", asked.sometimes, "reached");
  return checks + expects;
}

Tryout search(const Patient& patient, const std::string& rest, const CheckList& asked,
              const char* title) {
  Scenario cluster = about(patient);
  cluster.title = fmt::format("Slot {}: {}", patient.slot, title);
  cluster.teaches = "Generated by slotlab diagnose.";
  cluster.checks.clear();
  cluster.expects.clear();
  Tryout trial;
  trial.scenario = scenario::to_yaml(cluster);
  trial.scenario =
      trial.scenario.substr(0, trial.scenario.find("\ncheck:")) + rest + check_text(asked);
  Subject subject;
  try {
    subject = scenario_subject("diagnose", trial.scenario, patient.dialect, {});
    focus(subject);
  } catch (const InputError& error) {
    trial.error = error.message();
    return trial;
  }
  SearchOptions options;
  options.max_states = kStatesMax;
  const Judgement judgement = judge(subject, options, {});
  trial.states = judgement.result.states;
  trial.complete = judgement.result.complete;
  std::size_t worst = SIZE_MAX;
  for (std::size_t i = 0; i < judgement.result.properties.size(); ++i) {
    const sim::PropertyResult& property = judgement.result.properties[i];
    if (property.verdict == sim::Verdict::inconclusive) trial.complete = false;
    if (property.verdict != sim::Verdict::violated) continue;
    const std::size_t rank = rank_of(property.name);
    if (rank >= worst) continue;
    worst = rank;
    trial.broken = property.name;
    trial.run = judgement.timelines[i];
  }
  if (trial.run) {
    sim::Trace trace = trace_of(subject, "exhaustive", *trial.run);
    trace.property = trial.broken;
    trial.trace = sim::print_trace(trace);
  }
  return trial;
}

// Whether the violation is unavoidable: the property holds in no reachable state in which the
// procedure is done and the views agree.
bool is_certain(const Patient& patient, const Tryout& trial) {
  if (trial.broken.empty()) return false;
  const std::string unharmed = trial.broken.substr(trial.broken.rfind(' ') + 1);
  Subject subject = scenario_subject("diagnose", trial.scenario, patient.dialect, {});
  focus(subject);
  Subject& asked = subject.focus ? *subject.focus : subject;
  look_for("procedure-done, views-agree, " + unharmed, asked);
  SearchOptions options;
  options.max_states = kStatesMax;
  sim::ExploreOptions how = explore_options(options);
  how.stop_when_decided = true;
  return sim::explore(*asked.space, how).properties.front().verdict == sim::Verdict::holds;
}

// Returns the invariants to check: an owned slot keeps an owner, and no key is lost.
std::string kept(const Fate& fate) {
  std::string names = fate.claims.empty() ? "" : "slot-has-owner";
  if (!fate.holds.empty() || !fate.may_hold.empty())
    names += names.empty() ? "no-key-loss" : ", no-key-loss";
  return names;
}

constexpr const char* kFaults =
    "\nfaults:\n  - {crash: any, restart: anytime}\n  - {drop-reply: operator}\n";
constexpr const char* kEndsWell =
    "{procedure-done: views-agree}, {procedure-done: no-open-slots}, {procedure-done: no-orphaned-keys}";

Tryout check_plan(const Patient& patient, const std::vector<Act>& acts, const char* outcome,
                  const char* title) {
  // A restart changes the slot's state, and can enable a step that otherwise always fails.
  const Tryout faultless = search(
      patient, operator_text(acts, patient.slot, false),
      {.always = "", .eventually = "", .sometimes = "procedure-done", .leads_to = ""}, title);
  if (!faultless.well()) return faultless;
  return search(patient, operator_text(acts, patient.slot, true) + kFaults,
                {.always = kept(patient.fate),
                 .eventually = "procedure-terminates",
                 .sometimes = "procedure-done",
                 .leads_to = outcome},
                title);
}

}  // namespace

Tryout try_waiting(const Patient& patient) {
  return search(patient, "",
                {.always = kept(patient.fate),
                 .eventually = "views-agree, no-open-slots, no-orphaned-keys",
                 .sometimes = "",
                 .leads_to = ""},
                "no intervention");
}

Tryout try_remedy(const Patient& patient, const std::vector<Act>& acts) {
  return check_plan(patient, acts, kEndsWell, "a repair");
}

Tryout try_recall(const Patient& patient, const Recall& recall) {
  std::vector<Act> acts = {recall.begin};
  acts.insert(acts.end(), recall.acts.begin(), recall.acts.end());
  // no-orphaned-keys is not checked: a source that cancels before it learns that the target took
  // the slot keeps hidden copies of the keys until it restarts.
  return check_plan(patient, acts, "{procedure-done: views-agree}", "a migration is cancelled");
}

Tryout try_unwise_recall(const Patient& patient, const Recall& recall) {
  std::vector<Act> acts = {recall.begin};
  acts.insert(acts.end(), recall.unwise.acts.begin(), recall.unwise.acts.end());
  const std::string client = fmt::format(
      "\nclients:\n  sessions:\n    client: {{program: [\"SET {0} new\", \"GET {0}\"]}}\n",
      key_in(patient.slot, 1));
  return search(patient, operator_text(acts, patient.slot, false) + client,
                {.always = "no-lost-writes", .eventually = "", .sometimes = "", .leads_to = ""},
                "an unsafe action");
}

Tryout try_temptation(const Patient& patient, const Temptation& temptation) {
  if (temptation.fix) {
    std::string clients = "\nclients:\n  sessions:\n";
    int number = 0;
    for (const scenario::NodeSpec& node : about(patient).nodes) {
      if (node.keys.empty()) continue;
      clients += fmt::format("    c{}: {{program: [\"GET {}\"]}}\n", ++number,
                             node.keys[0].names[0].value);
    }
    Tryout harmless;
    harmless.complete = true;
    if (number == 0) return harmless;
    const CheckList asked{
        .always = "linearizable", .eventually = "", .sometimes = "", .leads_to = ""};
    // Do not attribute a violation to the tool if it also occurs without it.
    if (!search(patient, clients, asked, "concurrent clients").broken.empty()) return harmless;
    const std::string fix =
        fmt::format("\noperator: {{tool: fix 7.0, slot: {}, fair: true}}\n", patient.slot);
    return search(patient, fix + clients, asked, temptation.name.c_str());
  }
  Tryout trial = search(
      patient, operator_text(temptation.acts, patient.slot, false),
      {.always = kept(patient.fate), .eventually = "", .sometimes = "", .leads_to = kEndsWell},
      "an unsafe action");
  trial.certain = is_certain(patient, trial);
  return trial;
}

std::string describe_violation(const Tryout& trial) {
  const std::string& property = trial.broken;
  const std::string leaves = trial.certain ? "leaves " : "can leave ";
  if (property == "slot-has-owner") return leaves + "the slot without an owner";
  if (property == "no-key-loss") return trial.certain ? "deletes keys" : "can delete keys";
  if (property == "no-lost-writes") return "can lose acknowledged writes";
  if (property.ends_with("no-orphaned-keys")) return leaves + "orphaned keys";
  if (property.ends_with("views-agree")) return leaves + "nodes disagreeing about the owner";
  if (property.ends_with("no-open-slots")) return leaves + "the slot open";
  if (property.ends_with("linearizable")) return "can hide existing keys from clients";
  return "may not complete";
}

}  // namespace slotlab::cli
