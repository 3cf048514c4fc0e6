// Slot-level findings, and the decision whether a plan may be printed.
#include "models/repair/diagnosis.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "models/repair/hazards.h"
#include "cli/report/printable.h"
#include "sim/base/quantities.h"
#include "models/node/persistence/nodes_text.h"
#include "models/protocol/dialect.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

using protocol::Slot;

// No further search starts after this many states.
constexpr std::uint64_t kStatesInAll = 2'000'000;

constexpr const char* kWait = "Wait for one node timeout, then run slotlab diagnose again.";

class Doctor {
 public:
  Doctor(const Evidence& evidence, const Health& health, KeysByNode keys, ProgressLine& line)
      : evidence_(evidence), keys_(std::move(keys)), line_(line) {
    out_.health = health;
    out_.cluster = cluster_of(evidence, health);
    for (const scenario::NodeSpec& node : cluster().nodes) {
      names_[node.id->value] = node.name.value;
      if (node.replica_of) continue;
      if (health.retired.contains(node.id->value)) {
        retired_.insert(node.name.value);
      } else {
        masters_[node.name.value] = node.epoch->value;
      }
    }
    for (const scenario::ViewSpec& view : cluster().views) {
      if (!out_.cluster.heard.contains(view.node.value)) continue;
      for (const std::string& name : view.unknown) unknown_to_[name].insert(view.node.value);
    }
  }

  Diagnosis run() {
    Health& health = out_.health;
    for (const NodeProblem& problem : health.problems) {
      out_.findings.push_back({.wrong = problem.description,
                               .start_first = problem.start_first,
                               .next_step = problem.next_step});
    }
    if (!health.texts.empty()) check_cluster();
    if (out_.findings.empty()) {
      health.unknown.insert(health.unknown.end(), health.doubts.begin(), health.doubts.end());
      if (!health.covered || !health.agreed) {
        health.unknown.emplace_back("the slot maps of the nodes differ or are incomplete");
      }
    }
    if (searched_ > 0) list_assumptions();
    return std::move(out_);
  }

 private:
  const scenario::Scenario& cluster() const { return out_.cluster.scenario; }
  const std::string& address(const std::string& name) const {
    return out_.cluster.addresses.at(name);
  }
  const std::string& id(const std::string& name) const { return cluster().node(name)->id->value; }
  std::string list(const std::set<std::string>& names) const {
    return with_addresses(out_.cluster, fmt::format("{}", fmt::join(names, ", ")));
  }
  bool supports_databases() const {
    return protocol::dialect_named(evidence_.dialect)->descends_from(protocol::Release::valkey_9);
  }

  Patient patient(const Fate& fate, Slot slot) const {
    return {cluster(), fate, slot, evidence_.dialect, retired_};
  }

  RepairPlan plan(const Fate& fate, const Finding& finding, const std::vector<Act>& acts) const {
    const bool databases = supports_databases() || evidence_.versions.size() != 1;
    return make_plan({out_.cluster, out_.health.texts, evidence_, databases}, fate, finding.slots,
                     acts);
  }

  std::optional<Slot> first_slot(const std::string& name) const {
    const auto& slots = cluster().node(name)->slots;
    return slots.empty() ? std::nullopt : std::optional(slots.front().value.first);
  }

  Tryout account(Tryout trial) {
    searched_ += trial.states;
    return trial;
  }

  void check_cluster() {
    check_atomic_migrations();
    check_key_totals();
    std::map<Fate, Slots> fates;
    for (const auto& [found, slots] : fates_of(out_.cluster, keys_)) {
      Fate fate = found;
      for (const std::string& node : retired_) fate.claims.erase(node);
      // A node that does not know the owner is reported once, by check_membership().
      std::erase_if(fate.says, [&](const auto& view) {
        return view.second.empty() && std::ranges::any_of(unknown_to_, [&](const auto& each) {
                 return each.second.contains(view.first) && fate.claims.contains(each.first);
               });
      });
      if (fate.is_well()) continue;
      std::erase_if(fate.may_hold, [&](const auto& node) { return !masters_.contains(node); });
      Slots& all = fates[fate];
      all.slots.insert(all.slots.end(), slots.slots.begin(), slots.slots.end());
      std::ranges::sort(all.slots);
      for (const auto& [node, count] : slots.keys) all.keys[node] += count;
    }
    const bool disputed =
        std::ranges::any_of(fates, [](const auto& each) { return each.first.claims.size() != 1; });
    check_membership(disputed);
    check_epochs();
    for (const auto& [fate, slots] : fates) check_slots(fate, slots);
    for (const auto& [node, count] : leaving_) check_demotion(evidence_, out_, node, count, fates);
    if (fates.empty()) return;
    out_.health.warnings.emplace_back(
        "do not run redis-cli --cluster fix on an open slot. It can delete keys even on an idle "
        "Redis 8 or Valkey 9, and it can lose concurrent writes on any version");
  }

  bool withhold_if_blocked(Finding& finding) const {
    const std::vector<std::string>& blockers = out_.health.blockers;
    return !blockers.empty() &&
           withhold(finding, blockers.front(), "Resolve that, then run slotlab diagnose again.");
  }

  // Whether a plan for these slots would depend on keys that were not counted or are not modelled.
  bool withhold_for_keys(const Fate& fate, Finding& finding) const {
    if (evidence_.pasted.other_databases || !evidence_.other_databases.empty()) {
      return withhold(finding, "the cluster has keys outside database 0; plans cover only that one",
                      "Migrate the slot's keys in every database (SELECT) before changing its "
                      "owner: the old owner deletes the keys that remain.");
    }
    if (!evidence_.live && supports_databases()) {
      return withhold(finding, "databases other than 0 were not read", kUseFrom);
    }
    // Nodes that may have keys of the slot without owning or importing it.
    std::set<std::string> candidates;
    for (const auto& [node, target] : fate.migrating) candidates.insert(target);
    if (fate.claims.empty() && !fate.released_early()) {
      candidates.insert(retired_.begin(), retired_.end());
      for (const auto& [node, epoch] : masters_) candidates.insert(node);
    }
    for (const std::string& node : candidates) {
      if (fate.claims.contains(node) || fate.importing.contains(node)) continue;
      if (retired_.contains(node)) {
        finding.start_first = address(node);
        return withhold(finding, address(node) + " has failed and may hold keys of the slot",
                        "Restart it with its data. If it is permanently down, send CLUSTER FORGET "
                        "with its id to every node, which gives up the keys that only it holds. "
                        "Then run slotlab diagnose again.");
      }
      // Without the total, a pasted count of 0 proves nothing if the server hides such keys.
      const bool hides =
          evidence_.dialect_guessed ||
          protocol::dialect_named(evidence_.dialect)->has(protocol::Rule::unowned_keys_hidden);
      const bool counted =
          masters_.contains(node) && keys_.contains(node) &&
          std::ranges::all_of(finding.slots, [&](Slot slot) { return keys_.at(node).tells(slot); });
      if (!evidence_.live && (!counted || hides)) {
        return withhold(finding, "it is unknown whether " + address(node) + " has keys of the slot",
                        kUseFrom);
      }
      const auto& master = cluster().node(node)->replica_of;
      if (evidence_.uncounted.contains(id(master ? master->value : node))) {
        return withhold(finding, "the uncounted keys of " + address(node) + " may be in the slot",
                        "Make these keys visible first, as described above.");
      }
    }
    // CLUSTER FORGET of a running master looks the same; assigning its slots would make two owners.
    const auto listed = [](const auto& view) { return !view.second.empty(); };
    return fate.claims.empty() && fate.holds.empty() && std::ranges::none_of(fate.says, listed) &&
           withhold(finding, "the owner may be a node that the cluster has forgotten",
                    "If the former owner or a replica of it still exists, diagnose that node. Only "
                    "if neither does, assign the slots with CLUSTER ADDSLOTS; they will be empty.");
  }

  static void explain_no_plan(Finding& finding) {
    const Tryout& trial = finding.trial;
    finding.no_plan =
        "none verified: " +
        (!trial.broken.empty()  ? "the best candidate " + describe_violation(trial)
         : !trial.error.empty() ? "the model cannot represent this state (" + trial.error + ")"
                                : "the search was truncated by a limit");
    finding.next_step =
        "Repair any other finding and run slotlab diagnose again. If this one remains, back up the "
        "nodes before a manual repair; --scenario lets you check a plan of your own.";
  }

  // Takes the first candidate that passes the model check.
  void find_plan(const Patient& patient, const std::vector<std::vector<Act>>& candidates,
                 Finding& finding) {
    finding.trial = {};
    for (const std::vector<Act>& acts : candidates) {
      line_.show_text(fmt::format("slot {}: checking a repair plan", patient.slot));
      const Tryout trial = searched_ > kStatesInAll ? Tryout{} : account(try_remedy(patient, acts));
      if (&acts == &candidates.front() || trial.broken.empty()) finding.trial = trial;
      if (!trial.well()) continue;
      if (withhold_for_migrate(evidence_, out_, patient.fate, acts, finding)) {
        finding.trial = {};
      } else {
        finding.plan = plan(patient.fate, finding, acts);
      }
      return;
    }
    explain_no_plan(finding);
  }

  void check_waiting(const Patient& patient, Finding& finding) {
    if (searched_ > kStatesInAll) return;
    finding.trial = account(try_waiting(patient));
    finding.heals = finding.trial.well();
    if (finding.heals) finding.next_step = kWait;
  }

  void add_unsafe(const Fate& fate, const Temptation& action, Tryout trial, Finding& finding) {
    if (trial.broken.empty() && !trial.complete) unsafe_truncated_ = true;
    const bool violated = !trial.broken.empty() && !trial.broken.ends_with("no-open-slots");
    std::string effect = violated ? describe_violation(trial) : "";
    const auto deletes = [&](Slot slot) { return fix_can_delete(keys_, fate, slot); };
    if (action.fix && std::ranges::any_of(finding.slots, deletes)) {
      effect = "can delete keys (docs/findings.md)" + (violated ? " and " + effect : "");
    }
    if (effect.empty()) return;
    finding.harm.push_back({with_addresses(out_.cluster, action.name), std::move(effect),
                            plan(fate, finding, action.acts), std::move(trial)});
  }

  // `disputed`: some slot has no owner or two, so that joining nodes can delete keys.
  void check_membership(bool disputed) {
    std::string blocker;
    for (const auto& [name, nodes] : unknown_to_) {
      if (out_.health.retired.contains(id(name))) continue;
      Finding finding{.wrong = fmt::format("{} is unknown to {}", address(name), list(nodes))};
      std::vector<Act> acts;
      for (const std::string& node : nodes) {
        if (masters_.contains(node)) acts.push_back({.to = node, .words = "CLUSTER MEET " + name});
      }
      if (masters_.contains(name) && !acts.empty()) blocker = finding.wrong;
      const auto slot = first_slot(name);
      if (!slot) {
        out_.health.warnings.push_back(finding.wrong);
        continue;
      }
      if (disputed) {
        withhold(
            finding, "some slots have no owner or two, so joining the nodes can delete keys",
            "Back up the masters and their replicas, and find out which has the current data.");
      } else if (acts.empty()) {
        withhold(finding, "plans for replicas are not checked", kWait);
      } else if (!withhold_if_blocked(finding)) {
        find_plan(patient({.claims = {name}}, *slot), {acts}, finding);
        if (finding.trial.broken.ends_with("views-agree")) {  // a restart can undo a handshake
          finding.next_step =
              "Send CLUSTER MEET with its address to these nodes, then run slotlab diagnose again.";
        }
      }
      out_.findings.push_back(std::move(finding));
    }
    if (!blocker.empty()) out_.health.blockers.push_back(blocker);
  }

  void check_epochs() {
    std::map<protocol::Epoch, std::set<std::string>> by_epoch;
    for (const auto& [name, epoch] : masters_) {
      if (first_slot(name)) by_epoch[epoch].insert(name);
    }
    for (const auto& [epoch, names] : by_epoch) {
      if (names.size() < 2) continue;
      Finding finding{.wrong = fmt::format("{} have the same config epoch, {}", list(names), epoch),
                      .next_step = kWait};
      if (out_.health.blockers.empty()) {
        check_waiting(patient({.claims = {*names.begin()}}, *first_slot(*names.begin())), finding);
      }
      out_.findings.push_back(std::move(finding));
    }
  }

  void check_atomic_migrations() {
    const std::string query = joined(question_for_jobs(evidence_.dialect));
    for (const auto& [name, epoch] : masters_) {
      const bool read = evidence_.live || evidence_.pasted.told_jobs.contains(address(name));
      if (!query.empty() && !read) out_.ask_jobs.push_back(address(name));
    }
    if (!out_.ask_jobs.empty()) {
      out_.health.unknown.push_back(fmt::format("atomic slot migrations: {} is missing from {}",
                                                query, fmt::join(out_.ask_jobs, ", ")));
    }
    for (const Move& move : moves_under_way(evidence_.jobs)) {
      if (names_.contains(move.job.source) && names_.contains(move.job.target)) {
        check_atomic_migration(move, names_.at(move.job.source), names_.at(move.job.target));
      } else {
        out_.health.unknown.push_back("atomic slot migration " + move.job.id +
                                      " involves a node that no view lists");
      }
    }
  }

  void check_atomic_migration(const Move& move, const std::string& source,
                              const std::string& target) {
    Finding finding{.heals = move.hands_over, .by_servers = true};
    for (const protocol::SlotRange& range : move.job.slots) {
      for (Slot slot = range.first; slot <= range.last; ++slot) {
        finding.slots.push_back(slot);
        if (keys_.contains(target)) keys_.at(target).slots.erase(slot);  // copies, not orphans
      }
    }
    atomic_targets_.insert(target);
    leaving_[source] += finding.slots.size();
    finding.wrong = fmt::format("atomic slot migration from {} to {} {}", address(source),
                                address(target), printable(move.how));
    const Recall recall = recall_of(source, target, move.job.by_target);
    const Fate fate{.claims = {source}, .holds = {source}};
    const Patient patient = this->patient(fate, finding.slots.front());
    if (move.hands_over) {
      finding.next_step = kWait;
    } else if (!withhold_if_blocked(finding)) {
      finding.trial = account(try_recall(patient, recall));
      if (finding.trial.well()) {
        finding.plan = plan(fate, finding, recall.acts);
      } else {
        explain_no_plan(finding);
      }
    }
    add_unsafe(fate, recall.unwise, account(try_unwise_recall(patient, recall)), finding);
    out_.findings.push_back(std::move(finding));
  }

  void check_key_totals() {
    for (const auto& [node, uncounted] : evidence_.uncounted) {
      const std::string& name = names_.at(node);
      if (atomic_targets_.contains(name)) continue;
      if (uncounted <= 0) {
        out_.health.unknown.push_back("the key counts of " + address(name) + " do not add up");
        out_.health.blockers.push_back(out_.health.unknown.back());
        continue;
      }
      const auto count = static_cast<std::uint64_t>(uncounted);
      out_.findings.push_back(
          {.wrong = fmt::format("{} on {}: INFO keyspace exceeds the sum of the slots' key counts",
                                counted(count, "orphaned key"), address(name)),
           .keys = {{address(name), count}},
           .data_loss = "clients cannot read these keys, and a restart can delete them",
           .no_plan = "withheld: the server does not report the slots of these keys",
           .next_step =
               "If an atomic slot migration has just ended, wait for its cleanup. Otherwise send "
               "CLUSTER SETSLOT <slot> IMPORTING <owner id> to this node for the slot that was "
               "last migrated, which makes its keys visible. Then run slotlab diagnose again."});
    }
  }

  void check_slots(const Fate& fate, const Slots& slots) {
    Finding finding{.slots = slots.slots, .wrong = with_addresses(out_.cluster, describe(fate))};
    for (const auto& [node, count] : slots.keys) finding.keys[address(node)] = count;
    for (const std::string& node : fate.may_hold) finding.ask_keys.push_back(address(node));
    const Patient patient = this->patient(fate, slots.slots.front());
    if (!withhold_if_blocked(finding) && !withhold_for_keys(fate, finding)) {
      if (!fate.marked() && !fate.claims.empty()) check_waiting(patient, finding);
      if (!finding.heals) find_plan(patient, remedies_of(fate, masters_), finding);
      if (!finding.no_plan.empty() && !fate.marked() && fate.claims.size() == 1 &&
          fate.holds.size() > fate.holds.count(*fate.claims.begin())) {
        finding.next_step =
            "Do not restart the node with the orphaned keys: it can delete them. Send it CLUSTER "
            "SETSLOT <slot> IMPORTING <owner id>, then run slotlab diagnose again.";
      }
    }
    if (fate.claims.empty() && fate.holds.empty() && fate.may_hold.empty()) {
      finding.data_loss =
          "possible: a master deletes the keys of a slot that it loses, and no key was found. "
          "Compare with the replicas or a backup";
    } else if (finding.plan.steps.empty() && !finding.heals) {
      finding.data_loss = "unknown";
    } else {
      finding.data_loss = "no further loss expected";
      if (fate.twice || (!fate.may_hold.empty() && fate.may_hold.size() + fate.holds.size() > 1)) {
        finding.data_loss += ", but REPLACE overwrites the target's copy of a duplicate key";
      }
      if (!finding.heals && may_have_stale_keys(fate)) {
        finding.data_loss += "; keys that clients have deleted reappear if an orphaned copy exists";
      }
    }
    // Gossip can take a disputed slot from an owner without any plan.
    const bool disputed = finding.plan.steps.empty() && fate.claims.size() > 1;
    for (const std::string& node : disputed ? fate.claims : finding.plan.former_owners) {
      leaving_[node] += finding.slots.size();
    }
    for (const Temptation& action : temptations_of(fate)) {
      if (!out_.health.problems.empty()) break;  // the model assumes that the masters run
      line_.show_text(fmt::format("slot {}: checking unsafe actions", patient.slot));
      add_unsafe(fate, action,
                 searched_ > kStatesInAll ? Tryout{} : account(try_temptation(patient, action)),
                 finding);
    }
    out_.findings.push_back(std::move(finding));
  }

  void list_assumptions() {
    std::vector<std::string>& all = out_.assumptions;
    all.emplace_back(
        "checked without replicas and failover: a failover during a repair can lose keys");
    all.emplace_back(
        "one slot at a time, sample keys in database 0, no client writes, no partition, no MIGRATE "
        "timeout, bounded message queues, equivalent bystanders pruned; keys survive a restart");
    const std::string& dialect = evidence_.dialect;
    if (evidence_.dialect_guessed) {
      all.push_back("server version unknown: checked as " + dialect + " (set it with --dialect)");
    } else if (!evidence_.versions.empty() && evidence_.versions != std::set{dialect}) {
      all.push_back(fmt::format("the nodes run {}, but all were checked as {}",
                                fmt::join(evidence_.versions, " and "), dialect));
    }
    if (std::string note = protocol::checked_as(dialect); !note.empty()) all.push_back(note);
    if (!retired_.empty()) all.push_back("failed masters stay down: " + list(retired_));
    if (unsafe_truncated_) all.emplace_back("the search for unsafe actions was truncated");
  }

  const Evidence& evidence_;
  KeysByNode keys_;
  ProgressLine& line_;
  std::map<std::string, std::string> names_;  // by node id
  Epochs masters_;                            // without retired_
  std::set<std::string> retired_;             // failed masters without slots
  std::set<std::string> atomic_targets_;
  std::map<std::string, std::size_t> leaving_;               // by node: slots that it can lose
  std::map<std::string, std::set<std::string>> unknown_to_;  // node -> nodes that do not list it
  std::uint64_t searched_ = 0;                               // states of all searches
  bool unsafe_truncated_ = false;
  Diagnosis out_;
};

}  // namespace

Diagnosis::Status Diagnosis::status() const {
  if (!health.refusing.empty() || !std::ranges::all_of(findings, &Finding::heals)) {
    return Status::problem;
  }
  return findings.empty() && health.unknown.empty() ? Status::ok : Status::inconclusive;
}

scenario::Imported cluster_of(const Evidence& evidence, const Health& health) {
  if (health.texts.empty()) return {};
  scenario::ImportChoices choices{.dialect = evidence.dialect, .slots = evidence.suspected};
  for (const Job& job : evidence.jobs) {
    choices.slots.push_back({job.slots.front().first, job.slots.front().first});
  }
  // One slot of each master is modelled individually, so that a check can refer to it.
  for (const scenario::NodesDump& dump : health.texts) {
    for (const node::NodeLine& line : node::parse_nodes_text(dump.text, dump.file).nodes) {
      if (line.slots.empty()) continue;
      const Slot first = line.slots.front().first;
      choices.slots.push_back({first, first});
    }
  }
  return scenario::import_dumps(health.texts, choices);
}

Diagnosis diagnose(const Evidence& evidence, const Health& health, KeysByNode keys,
                   ProgressLine& line) {
  return Doctor(evidence, health, std::move(keys), line).run();
}

}  // namespace slotlab::cli
