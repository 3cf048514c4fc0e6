#include "tools/check/explanation/procedure_difference.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"

namespace slotlab {
namespace {

// A step that opens a slot, moves its keys or assigns it. `source` is empty for SETSLOT NODE.
struct MigrationStep {
  protocol::Slot slot = 0;
  std::string action;  // "IMPORTING", "MIGRATING", "MIGRATE" or "NODE"
  std::string source, destination;
};

std::optional<MigrationStep> parse_migration_step(const oper::PlanStep& step) {
  if (step.move) {  // A step either moves all keys of a slot, or sends one command to `step.to`.
    return MigrationStep{step.move->slot.value, "MIGRATE", step.move->from.value,
                         step.move->to.value};
  }
  const std::vector<oper::CommandArg>& args = step.send->args;
  if (step.send->slots.empty()) return std::nullopt;
  const protocol::Slot slot = step.send->slots.front().first;
  if (equals_ignore_case(args[0].text, "MIGRATE")) {
    return MigrationStep{slot, "MIGRATE", step.to.value, args[1].text};
  }
  if (args.size() < 5 || !equals_ignore_case(args[1].text, "SETSLOT")) return std::nullopt;
  // The command is CLUSTER SETSLOT slot action peer.
  const std::string action = to_upper(args[3].text), peer = args[4].text;
  if (action == "IMPORTING") return MigrationStep{slot, action, peer, step.to.value};
  if (action == "MIGRATING") return MigrationStep{slot, action, step.to.value, peer};
  return MigrationStep{slot, action, /*source=*/"", peer};
}

// Whether plan[index] is one of steps 1 to 6 for some slot. A SETSLOT NODE counts only if another
// step has the same slot and destination.
bool is_documented_step(const oper::Plan& plan, std::size_t index) {
  const auto step = parse_migration_step(plan[index]);
  if (!step || step->action != "NODE") return step.has_value();
  return std::ranges::any_of(plan, [&](const oper::PlanStep& each) {
    const auto other = &each == &plan[index] ? std::nullopt : parse_migration_step(each);
    return other && other->slot == step->slot && other->destination == step->destination;
  });
}

// Compares the steps for one slot with the documented ones. A `number` is that of a documented step
// (see the header), and an `index` is a position in the operator's plan.
class MigrationComparer {
 public:
  MigrationComparer(const scenario::Scenario& scenario, const oper::Plan& plan,
                    const MigrationStep& first)
      : plan_(plan), slot_(first.slot), source_(first.source), destination_(first.destination) {
    const scenario::NodeSpec* const owner = scenario.find_owner(slot_);
    if (source_.empty() && owner != nullptr) source_ = owner->name.value;
    for (std::size_t i = 0; i < plan.size(); ++i) {
      const std::size_t number = find_number(plan[i]);
      if (number > 0 && !indices_[number]) indices_[number] = i;  // ignores a repeated step
    }
  }

  void add_corrections(const scenario::Scenario& scenario, std::vector<PlanChange>& changes) const {
    if (!scenario.node(source_) || !scenario.node(destination_) || source_ == destination_) return;
    for (std::size_t late = kSteps; late >= 1; --late) {
      for (std::size_t early = late - 1; early >= 1; --early) {
        if (!indices_[early] || !indices_[late]) continue;
        if (*indices_[early] > *indices_[late]) changes.push_back(reorder(early, late));
      }
    }
    std::vector<std::size_t> missing;
    for (std::size_t number = 1; number <= kSteps; ++number) {
      if (!indices_[number]) missing.push_back(number);
    }
    for (const std::size_t number : missing) changes.push_back(insert({number}));
    if (missing.size() > 1) changes.push_back(insert(missing));
  }

 private:
  static constexpr std::size_t kSteps = 5;  // step 6 (NODE on the other masters) is not compared

  // Returns the number of the step in the documented procedure, or 0.
  std::size_t find_number(const oper::PlanStep& step) const {
    const auto parsed = parse_migration_step(step);
    if (!parsed || parsed->slot != slot_ || parsed->destination != destination_) return 0;
    if (parsed->action == "IMPORTING") return 1;
    if (parsed->action == "MIGRATING") return 2;
    if (parsed->action == "MIGRATE") return 3;
    if (step.to.value == destination_) return 4;
    return step.to.value == source_ ? 5 : 0;
  }

  oper::PlanStep make_step(std::size_t number) const {
    if (number == 1) return oper::make_setslot_step(destination_, slot_, "IMPORTING", source_);
    if (number == 2) return oper::make_setslot_step(source_, slot_, "MIGRATING", destination_);
    if (number == 3) return oper::make_migrate_step(slot_, source_, destination_);
    return oper::make_setslot_step(number == 4 ? destination_ : source_, slot_, "NODE",
                                   destination_);
  }

  // For example "SETSLOT NODE on B".
  std::string format_command(std::size_t number) const {
    static constexpr const char* kCommands[] = {"SETSLOT IMPORTING", "SETSLOT MIGRATING", "MIGRATE",
                                                "SETSLOT NODE", "SETSLOT NODE"};
    return fmt::format("{} on {}", kCommands[number - 1], make_step(number).to.value);
  }

  // Uses the plan's own label. A missing step has a number only if the others have theirs.
  std::string format_step(std::size_t number) const {
    const auto get_label = [&](std::size_t each) {
      return indices_[each] ? plan_[*indices_[each]].base_label() : std::to_string(each);
    };
    for (std::size_t other = 1; !indices_[number] && other <= kSteps; ++other) {
      if (get_label(other) != std::to_string(other)) return format_command(number);
    }
    return fmt::format("step {} ({})", get_label(number), format_command(number));
  }

  PlanChange reorder(std::size_t early, std::size_t late) const {
    PlanChange change{.plan = plan_};
    const auto at = [&](std::size_t number) {
      return change.plan.begin() + static_cast<std::ptrdiff_t>(*indices_[number]);
    };
    std::rotate(at(late), at(early), at(early) + 1);  // moves step `early` before step `late`
    change.difference = fmt::format("{} runs before {}", format_step(late), format_step(early));
    return change;
  }

  // Returns the plan with these missing steps added. `numbers` is ascending.
  PlanChange insert(const std::vector<std::size_t>& numbers) const {
    PlanChange change{.plan = plan_};
    std::vector<std::string> names, commands;
    for (const std::size_t number : numbers) {
      // Insert the step after all of the plan's lower-numbered steps, or else at the start.
      std::size_t index = 0;
      for (std::size_t earlier = 1; earlier < number; ++earlier) {
        if (indices_[earlier]) index = std::max(index, *indices_[earlier] + 1);
      }
      oper::PlanStep step = make_step(number);
      step.label.value = fmt::format("added {} (slot {})", number, slot_);
      // The steps that were inserted earlier have lower numbers, and so precede it.
      change.plan.insert(change.plan.begin() + static_cast<std::ptrdiff_t>(index + names.size()),
                         step);
      commands.push_back(format_command(number));
      names.push_back(numbers.size() == 1 ? format_step(number) : std::to_string(number));
    }
    const std::string steps = (numbers.size() == 1 ? "" : "steps ") + join_with_and(names);
    change.difference =
        numbers.size() == 1 ? steps + " is left out" : join_with_and(commands) + " are left out";
    return change;
  }

  const oper::Plan& plan_;
  const protocol::Slot slot_;
  std::string source_;
  const std::string destination_;
  std::array<std::optional<std::size_t>, kSteps + 1> indices_ = {};  // in plan_, by step number
};

// Corrects a wrong node argument: if IMPORTING is sent to B and MIGRATING to A, they must be
// "IMPORTING A" and "MIGRATING B". Returns nullopt if they are, or unless there is one of each.
std::optional<PlanChange> correct_peers(const oper::Plan& plan, protocol::Slot slot) {
  std::map<std::string, std::size_t> indices;  // by action
  for (std::size_t i = 0; i < plan.size(); ++i) {
    const auto step = parse_migration_step(plan[i]);
    if (!step || step->slot != slot || step->action == "MIGRATE" || step->action == "NODE")
      continue;
    if (!indices.emplace(step->action, i).second) return std::nullopt;
  }
  if (!indices.contains("IMPORTING") || !indices.contains("MIGRATING")) return std::nullopt;
  PlanChange change{.plan = plan};
  std::vector<std::string> differences;
  for (const auto& [action, index] : indices) {
    oper::PlanStep& step = change.plan[index];
    const std::string& peer =
        plan[indices.at(action == "IMPORTING" ? "MIGRATING" : "IMPORTING")].to.value;
    const std::string named = step.send->args[4].text;  // CLUSTER SETSLOT slot action peer
    if (named == peer) continue;
    differences.push_back(fmt::format("step {} (SETSLOT {} on {}) names {}", step.label.value,
                                      action, step.to.value,
                                      named == step.to.value ? "the node itself" : named));
    step.send = oper::make_setslot_step(step.to.value, slot, action, peer).send;
  }
  if (differences.empty()) return std::nullopt;
  change.difference = join_with_and(differences);
  return change;
}

}  // namespace

std::vector<PlanChange> list_corrections(const scenario::Scenario& scenario,
                                         const oper::Plan& plan) {
  std::map<protocol::Slot, MigrationStep> first_steps;
  for (std::size_t index = 0; index < plan.size(); ++index) {
    if (!is_documented_step(plan, index)) continue;
    const MigrationStep step = *parse_migration_step(plan[index]);
    first_steps.emplace(step.slot, step);  // keeps an earlier entry
  }
  std::vector<PlanChange> changes;
  for (const auto& [slot, first] : first_steps) {
    if (const auto change = correct_peers(plan, slot)) changes.push_back(*change);
    MigrationComparer(scenario, plan, first).add_corrections(scenario, changes);
  }
  return changes;
}

}  // namespace slotlab
