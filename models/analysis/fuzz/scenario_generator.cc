#include "models/analysis/fuzz/scenario_generator.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "models/analysis/crash_points/tools.h"

namespace slotlab::cli {
namespace {

using protocol::Release;

struct TaggedSlot {
  int number;
  const char* tag;  // A hash tag that maps to this slot.
};
constexpr TaggedSlot kTaggedSlots[] = {{3300, "{b}"}, {7365, "{c}"}, {12182, "{foo}"}};

constexpr const char* kOperators[] = {"first", "second", "third"};
constexpr const char* kClients = "clients";  // The actor that runs all client sessions.
constexpr const char* kNewMaster = "N";

bool migrates_slot(ProcedureKind kind) {
  return kind != ProcedureKind::failover && kind != ProcedureKind::takeover;
}

template <class T>
const T& pick_random(const std::vector<T>& choices, sim::Random& random) {
  return choices[random.below(choices.size())];
}

std::vector<ProcedureKind> list_supported_kinds(const protocol::Dialect& dialect) {
  std::vector<ProcedureKind> kinds = {ProcedureKind::migration, ProcedureKind::aborted_migration,
                                      ProcedureKind::reshard,   ProcedureKind::fix,
                                      ProcedureKind::failover,  ProcedureKind::takeover};
  if (dialect.descends_from(Release::valkey_9) || dialect.descends_from(Release::redis_8)) {
    // Make atomic migrations as likely as manual migrations, aborted migrations and reshards
    // together.
    kinds.insert(kinds.end(), {ProcedureKind::atomic_migration, ProcedureKind::atomic_migration,
                               ProcedureKind::cancelled_atomic_migration});
  }
  return kinds;
}

// Generates the procedures of one scenario in order. A procedure that waits for its predecessor
// migrates a slot from its latest owner; a concurrent one migrates it from its initial owner.
class ScenarioGenerator {
 public:
  ScenarioGenerator(sim::Random& random, const protocol::Dialect& dialect)
      : random_(random), kinds_(list_supported_kinds(dialect)) {}

  GeneratedProcedure next_procedure() {
    GeneratedProcedure procedure{
        .kind = pick_random(kinds_, random_), .slot_index = used_slots_, .from = {}, .to = {}};
    procedure.waits_for_previous = has_previous_ && random_.bernoulli(1, 3);
    has_previous_ = true;
    if (!migrates_slot(procedure.kind)) {
      procedure.from = pick_random(kMasters, random_);
      procedure.to = procedure.from + "1";
      return procedure;
    }
    // Reuse slots often: real tools pick the lowest slots of the source, so they tend to collide.
    const bool reuse_slot =
        used_slots_ > 0 && procedure.kind != ProcedureKind::fix && random_.bernoulli(1, 3);
    if (reuse_slot) procedure.slot_index = random_.below(used_slots_);
    if (!reuse_slot) {
      initial_owners_.push_back(pick_random(kMasters, random_));
      final_owners_.push_back(initial_owners_.back());
      ++used_slots_;
    }
    procedure.from =
        (procedure.waits_for_previous ? final_owners_ : initial_owners_)[procedure.slot_index];
    std::vector<std::string> others = kMasters;
    std::erase(others, procedure.from);
    if (procedure.from != kNewMaster) others.emplace_back(kNewMaster);
    procedure.to = pick_random(others, random_);
    const bool changes_owner =
        procedure.kind == ProcedureKind::migration || procedure.kind == ProcedureKind::reshard;
    if (changes_owner) final_owners_[procedure.slot_index] = procedure.to;
    return procedure;
  }

 private:
  inline static const std::vector<std::string> kMasters = {"A", "B", "C"};
  sim::Random& random_;
  std::vector<ProcedureKind> kinds_;
  std::vector<std::string> initial_owners_, final_owners_;  // Indexed like kTaggedSlots.
  std::size_t used_slots_ = 0;
  bool has_previous_ = false;
};

// --- YAML output

std::string format_step_yaml(const char* operator_name, int number, const std::string& to,
                             const std::string& command, const char* extra_keys = "") {
  return fmt::format("      - {{step: {} {}, to: {}, send: {}{}}}\n", operator_name, number, to,
                     command, extra_keys);
}

std::string format_steps_yaml(const GeneratedProcedure& procedure, const char* operator_name,
                              const protocol::Dialect& dialect) {
  const int slot = kTaggedSlots[procedure.slot_index].number;
  const auto setslot = [&](int number, const std::string& to, const std::string& subcommand) {
    return format_step_yaml(operator_name, number, to,
                            fmt::format("CLUSTER SETSLOT {} {}", slot, subcommand));
  };
  const bool starts_at_source = dialect.descends_from(Release::valkey_9);
  const std::string open_steps = setslot(1, procedure.to, "IMPORTING " + procedure.from) +
                                 setslot(2, procedure.from, "MIGRATING " + procedure.to);
  const std::string atomic_step =
      starts_at_source
          ? format_step_yaml(
                operator_name, 1, procedure.from,
                fmt::format("CLUSTER MIGRATESLOTS SLOTSRANGE {0} {0} NODE {1}", slot, procedure.to))
          : format_step_yaml(operator_name, 1, procedure.to,
                             fmt::format("CLUSTER MIGRATION IMPORT {0} {0}", slot));
  switch (procedure.kind) {
    case ProcedureKind::migration:
      return open_steps +
             fmt::format("      - {{step: {} 3, migrate-keys: {}, from: {}, to: {}}}\n",
                         operator_name, slot, procedure.from, procedure.to) +
             setslot(4, procedure.to, "NODE " + procedure.to) +
             setslot(5, procedure.from, "NODE " + procedure.to);
    case ProcedureKind::aborted_migration:
      return open_steps + setslot(3, procedure.to, "STABLE") + setslot(4, procedure.from, "STABLE");
    case ProcedureKind::failover:
      return format_step_yaml(operator_name, 1, procedure.to, "CLUSTER FAILOVER");
    case ProcedureKind::takeover:
      return format_step_yaml(operator_name, 1, procedure.to, "CLUSTER FAILOVER TAKEOVER");
    case ProcedureKind::atomic_migration:
      return atomic_step;
    case ProcedureKind::cancelled_atomic_migration:
      return atomic_step + (starts_at_source ? format_step_yaml(operator_name, 2, procedure.from,
                                                                "CLUSTER CANCELSLOTMIGRATIONS",
                                                                ", on-error: continue")
                                             : format_step_yaml(operator_name, 2, procedure.to,
                                                                "CLUSTER MIGRATION CANCEL ALL"));
    case ProcedureKind::reshard:
    case ProcedureKind::fix:
      break;
  }
  return {};
}

std::string format_operator_yaml(const GeneratedScenario& generated, std::size_t operator_index,
                                 const protocol::Dialect& dialect) {
  const GeneratedProcedure& procedure = generated.procedures[operator_index];
  const char* const operator_name = kOperators[operator_index];
  const std::string wait_clause =
      procedure.waits_for_previous ? fmt::format(", wait-for: {}", kOperators[operator_index - 1])
                                   : std::string();
  const int slot = kTaggedSlots[procedure.slot_index].number;
  const std::string version = format_tool_version(dialect.name);
  if (procedure.kind == ProcedureKind::fix) {
    return fmt::format("  {}: {{tool: fix {}, slot: {}, fair: true{}}}\n", operator_name, version,
                       slot, wait_clause);
  }
  if (procedure.kind == ProcedureKind::reshard) {
    return fmt::format("  {}: {{tool: reshard {}, slot: {}, from: {}, to: {}, fair: true{}}}\n",
                       operator_name, version, slot, procedure.from, procedure.to, wait_clause);
  }
  return fmt::format("  {}:\n    fair: true\n{}    steps:\n{}", operator_name,
                     procedure.waits_for_previous
                         ? fmt::format("    wait-for: {}\n", kOperators[operator_index - 1])
                         : "",
                     format_steps_yaml(procedure, operator_name, dialect));
}

// A node's initial slots, keys and open slots, as YAML fragments.
struct InitialSlots {
  std::vector<std::string> slots, keys, migrating, importing;
};

std::map<std::string, InitialSlots> assign_initial_slots(const GeneratedScenario& generated) {
  std::map<std::string, InitialSlots> by_node;
  std::set<std::size_t> seen;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!migrates_slot(procedure.kind) || !seen.insert(procedure.slot_index).second) continue;
    const auto [slot, tag] = kTaggedSlots[procedure.slot_index];
    by_node[procedure.from].slots.push_back(std::to_string(slot));
    const bool partly_migrated = procedure.kind == ProcedureKind::fix;
    by_node[procedure.from].keys.push_back(partly_migrated
                                               ? fmt::format("{0}: [\"{1}1\", \"{1}2\"]", slot, tag)
                                               : fmt::format("{}: [\"{}1\"]", slot, tag));
    if (!partly_migrated) continue;
    by_node[procedure.to].keys.push_back(fmt::format("{}: [\"{}3\"]", slot, tag));
    by_node[procedure.from].migrating.push_back(fmt::format("{}: {}", slot, procedure.to));
    by_node[procedure.to].importing.push_back(fmt::format("{}: {}", slot, procedure.from));
  }
  return by_node;
}

std::string format_cluster_yaml(const GeneratedScenario& generated) {
  std::map<std::string, InitialSlots> by_node = assign_initial_slots(generated);
  std::string nodes, views;
  const auto add_node = [&](const std::string& name, int epoch, const char* anchor) {
    InitialSlots& initial = by_node[name];
    if (*anchor != '\0') initial.slots.emplace_back(anchor);
    nodes += fmt::format("  {}: {{epoch: {}", name, epoch);
    if (!initial.slots.empty())
      nodes += fmt::format(", slots: [{}]", fmt::join(initial.slots, ", "));
    if (!initial.keys.empty())
      nodes += fmt::format(", keys: {{{}}}", fmt::join(initial.keys, ", "));
    nodes += "}\n";
    std::vector<std::string> open_slots;
    const auto add_open_slots = [&](const char* kind, const std::vector<std::string>& slots) {
      if (!slots.empty())
        open_slots.push_back(fmt::format("{}: {{{}}}", kind, fmt::join(slots, ", ")));
    };
    add_open_slots("migrating", initial.migrating);
    add_open_slots("importing", initial.importing);
    if (!open_slots.empty())
      views += fmt::format("  {}: {{{}}}\n", name, fmt::join(open_slots, ", "));
  };
  const char* const masters[] = {"A", "B", "C"};
  for (std::size_t i = 0; i < 3; ++i) add_node(masters[i], generated.epochs[i], "anchor");
  std::set<std::string> others;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (procedure.to == kNewMaster || !migrates_slot(procedure.kind)) others.insert(procedure.to);
  }
  for (const std::string& name : others) {
    if (name == kNewMaster) {
      add_node(name, 0, "");
    } else {
      nodes += fmt::format("  {}: {{replica-of: {}}}\n", name, name.substr(0, 1));
    }
  }
  return "cluster:\n" + nodes + (views.empty() ? "" : "views:\n" + views);
}

std::string format_client_yaml(const GeneratedScenario& generated) {
  const auto first = std::ranges::find_if(
      generated.procedures,
      [](const GeneratedProcedure& procedure) { return migrates_slot(procedure.kind); });
  if (!generated.has_client || first == generated.procedures.end()) return {};
  const auto [slot, tag] = kTaggedSlots[first->slot_index];
  // In a partly migrated slot, use the key that is already on the destination.
  const int key = first->kind == ProcedureKind::fix ? 3 : 1;
  return fmt::format(
      "clients:\n  sessions:\n    client: {{program: [\"GET {0}{1}\", \"SET {0}{1} new\", "
      "\"GET {0}{1}\"], map: {{{2}: {3}}}}}\n",
      tag, key, slot, first->from);
}

std::string format_checks_yaml(const GeneratedScenario& generated, const std::string& violated) {
  const std::vector<std::string> liveness = {"views-agree", "procedure-terminates"};
  if (!violated.empty()) {
    const bool is_liveness = std::ranges::find(liveness, violated) != liveness.end();
    return fmt::format("check:\n  {}: [{}]\nexpect: {{{}: violated}}\n",
                       is_liveness ? "eventually-always" : "always", violated, violated);
  }
  std::vector<std::string> always = {"no-key-loss", "slot-has-owner"};
  if (!format_client_yaml(generated).empty()) always.emplace_back("no-lost-writes");
  std::vector<std::string> checked = always;
  checked.insert(checked.end(), liveness.begin(), liveness.end());
  return fmt::format("check:\n  always: [{}]\n  eventually-always: [{}]\nexpect: {{{}: holds}}\n",
                     fmt::join(always, ", "), fmt::join(liveness, ", "),
                     fmt::join(checked, ": holds, "));
}

// --- Descriptions

const char* format_procedure_kind(ProcedureKind kind) {
  switch (kind) {
    case ProcedureKind::migration:
      return "migration";
    case ProcedureKind::aborted_migration:
      return "aborted migration";
    case ProcedureKind::reshard:
      return "reshard";
    case ProcedureKind::fix:
      return "fix";
    case ProcedureKind::failover:
      return "failover";
    case ProcedureKind::takeover:
      return "takeover";
    case ProcedureKind::atomic_migration:
      return "atomic migration";
    case ProcedureKind::cancelled_atomic_migration:
      return "cancelled atomic migration";
  }
  return "";
}

}  // namespace

GeneratedScenario generate_scenario(sim::Random random, const protocol::Dialect& dialect) {
  GeneratedScenario generated;
  for (std::size_t i = 2; i > 0; --i) {
    std::swap(generated.epochs[i], generated.epochs[random.below(i + 1)]);
  }
  ScenarioGenerator generator(random, dialect);
  const std::size_t count = random.bernoulli(1, 4) ? 3 : 2;
  while (generated.procedures.size() < count)
    generated.procedures.push_back(generator.next_procedure());
  generated.has_client = random.bernoulli(1, 3);
  return generated;
}

std::string generate_fault(sim::Random random) {
  return pick_random<std::string>(
      {"crash: any", "partition: any", "pause: any", "drop-reply: any", "abort: any"}, random);
}

GeneratedScenario restrict_to_actors(const GeneratedScenario& generated,
                                     const std::set<std::string>& active_actors) {
  GeneratedScenario reduced = generated;
  reduced.has_client = generated.has_client && active_actors.contains(kClients);
  reduced.procedures.clear();
  for (std::size_t i = 0; i < generated.procedures.size(); ++i) {
    if (active_actors.contains(kOperators[i]))
      reduced.procedures.push_back(generated.procedures[i]);
  }
  if (reduced.procedures.empty()) return generated;
  reduced.procedures.front().waits_for_previous = false;
  return reduced;
}

std::string format_generated_scenario(const GeneratedScenario& generated,
                                      const std::string& dialect, const std::string& violated) {
  const auto rules = protocol::find_dialect(dialect);
  std::string text =
      fmt::format("title: {}\ndescription: {}\ndialect: {}\n", describe_procedures(generated),
                  "A randomly generated combination of cluster operations.", dialect);
  text += format_cluster_yaml(generated) + "operators:\n";
  for (std::size_t i = 0; i < generated.procedures.size(); ++i) {
    text += format_operator_yaml(generated, i, *rules);
  }
  text += format_client_yaml(generated);
  if (!generated.fault.empty()) {
    text += fmt::format("faults:\n  - {{{}, max: 1}}\n", generated.fault);
  }
  return text + format_checks_yaml(generated, violated);
}

std::string describe_procedures(const GeneratedScenario& generated) {
  std::string text;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!text.empty()) text += procedure.waits_for_previous ? ", then " : ", concurrently with ";
    text += format_procedure_kind(procedure.kind);
    text +=
        migrates_slot(procedure.kind)
            ? fmt::format(" of slot {} from {} to {}", kTaggedSlots[procedure.slot_index].number,
                          procedure.from, procedure.to)
            : fmt::format(" from {} to {}", procedure.from, procedure.to);
  }
  return text;
}

std::string describe_procedure_kinds(const GeneratedScenario& generated) {
  std::string text;
  for (const GeneratedProcedure& procedure : generated.procedures) {
    if (!text.empty()) text += procedure.waits_for_previous ? ", then " : " + ";
    text += format_procedure_kind(procedure.kind);
  }
  return text;
}

}  // namespace slotlab::cli
