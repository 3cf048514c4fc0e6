// FaultPlanner gives each fault point a Priority, and select() takes the points in that order.
// A parent is a finished run, which a new run repeats with one more fault. Parents differ in
// their faults, if any, and in their seed, which determines the order of CLUSTER NODES.
#include "tools/servers/test/fault_plan.h"

#include <array>
#include <map>

#include "sim/random/random.h"
#include "tools/servers/test/accepted_failures.h"

namespace slotlab::test {
namespace {

// A run whose parent is longer than this is shortened: it stops soon after its fault.
constexpr std::size_t kMaxUnshortenedCommands = 1000;

std::vector<TestFault> list_faults(const ToolTestOptions& options, std::uint64_t number,
                                   const ToolCommand& command) {
  using serve::CommandFault;
  using sim::FaultKind;
  using Timing = serve::FaultTrigger::Timing;
  std::vector<TestFault> out;
  const auto add = [&](const std::string& text, const std::vector<serve::StepAction>& actions,
                       Timing timing = Timing::before) {
    out.push_back({.text = text, .triggers = {}});
    for (const serve::StepAction& action : actions) {
      out.back().triggers.push_back({.command = number, .action = action, .timing = timing});
    }
  };
  const auto inject = [](FaultKind kind, const std::string& node = {}) {
    return scenario::FaultAction{{.kind = kind, .actor = node}};
  };
  const auto recover = [](FaultKind kind, const std::string& node) {
    return scenario::FaultAction{{.kind = kind, .actor = node, .recovery = true}};
  };
  add("program killed before the command", {inject(FaultKind::abort)});
  add("program killed after the command", {inject(FaultKind::abort)}, Timing::after);
  add("connection closed before the command", {CommandFault{.kind = CommandFault::Kind::reject}});
  add("reply dropped", {CommandFault{.kind = CommandFault::Kind::drop_reply}});
  // The nodes gossip in the cluster time that passes with each command, which is called the pace.
  add("gossip stalls", {scenario::PaceAction{sim::milliseconds(0)}});
  if (options.inject_hangs) {
    add("reply never arrives", {CommandFault{.kind = CommandFault::Kind::hang}});
  }
  // Pause long enough for the other nodes to detect a failure.
  const scenario::AdvanceAction wait{
      sim::milliseconds(options.scenario.servers.node_timeout_ms * 5 / 2)};
  for (const std::string& node : options.scenario.node_names()) {
    add(node + " crashes", {inject(FaultKind::crash, node)});
    add(node + " restarts", {inject(FaultKind::crash, node), recover(FaultKind::crash, node)});
    add(node + " pauses", {inject(FaultKind::pause, node), wait, recover(FaultKind::pause, node)});
  }
  if (!command.is_migrate() || command.args.size() < 2) return out;
  const std::string& target = command.args[1];  // the log has a node name in place of the address
  for (const std::string& node : {command.node, target}) {
    if (options.scenario.node(node) == nullptr) continue;
    add(node + " restarts during the command",
        {inject(FaultKind::crash, node), recover(FaultKind::crash, node)}, Timing::midway);
  }
  return out;
}

// Returns a command without its slots, keys and numbers: "B: CLUSTER SETSLOT node B".
std::string describe_shape(const ToolCommand& command) {
  std::string shape = command.node + ": " + command.args[0];
  if (command.is_migrate() && command.args.size() > 1) return shape + " " + command.args[1];
  if (!command.is("CLUSTER")) return shape;
  for (const std::string& arg : std::span(command.args).subspan(1)) {
    if (!read_number<std::uint64_t>(arg)) shape += " " + arg;
  }
  return shape;
}

// Whether the reply lists nodes. Their order depends on the seed, and may affect the program.
bool lists_nodes(const ToolCommand& command) {
  if (command.args.size() < 2 || !command.is("CLUSTER")) return false;
  constexpr std::string_view kNames[] = {"nodes", "shards", "slots", "replicas", "slaves"};
  return contains(kNames, to_lower(command.args[1]));
}

struct FaultPoint {
  std::uint32_t parent = 0;   // the index of the run to which the fault is added
  std::uint32_t command = 0;  // 1-based
  std::uint32_t fault = 0;    // index into list_faults()
  std::uint32_t group = 0;
  auto operator<=>(const FaultPoint&) const = default;
};

// The shapes of a command and of the two mutating commands before it. They tell a CLUSTER NODES
// before MIGRATE from one after it, for example.
struct CommandShapes {
  std::string current, last_mutation, earlier_mutation;
  auto operator<=>(const CommandShapes&) const = default;
};

// Two points are in the same group if they add the same fault in the same situation.
struct FaultSituation {
  CommandShapes command;
  CommandShapes command_of_parent_fault;  // empty if the parent has no fault
  std::uint32_t parent_fault = 0;         // index into list_faults()
  bool is_at_parent_fault = false;        // both faults are at the same command
  auto operator<=>(const FaultSituation&) const = default;
};

struct FaultGroup {
  std::uint32_t id = 0;
  std::uint32_t fault = 0;       // index into list_faults()
  std::uint64_t first_seed = 0;  // of the parent in which the group was first seen
};

// The order in which points are selected. The first three are for the first point of a group.
enum Priority : std::uint8_t {
  kDuringViolation,  // an invariant is briefly violated, and a fault may make that permanent
  kAtMutation,
  kAtRead,
  kRepeated,  // any later point of a group
  kPriorityCount
};

Priority prioritize_command(const TestRun& run, std::uint32_t number) {
  for (const ViolationPeriod& violation : run.resolved) {  // those that ended during the run
    if (violation.origin != ViolationPeriod::Origin::command) continue;
    if (properties::find_property(violation.property)->modality != sim::Modality::always) continue;
    // The critical commands are the one that began it (`since`), and at least the next one.
    const std::uint64_t last = std::max(violation.since + 1, violation.until);
    if (violation.since <= number && number <= last) return kDuringViolation;
  }
  return run.commands[number - 1].is_mutating ? kAtMutation : kAtRead;
}

class FaultPlanner {
 public:
  FaultPlanner(const ToolTestOptions& options, std::span<const TestRun> parents)
      : options_(options), parents_(parents) {
    for (std::uint32_t parent = 0; parent < parents.size(); ++parent) add_parent(parent);
  }

  FaultPlan select(std::uint64_t budget) {
    sim::Random random(options_.seed);  // shuffles each priority, as far as the budget reaches
    std::vector<FaultPoint> selected;
    for (std::vector<FaultPoint>& points : points_by_priority_) {
      for (std::size_t i = 0; i < points.size() && budget > 0; ++i) {
        std::swap(points[i], points[i + random.below(points.size() - i)]);
        selected.push_back(points[i]);
        budget -= std::min(budget, estimate_cost(selected.back()));
      }
    }
    std::ranges::sort(selected);
    FaultPlan plan{.runs = {}, .point_count = point_count_, .group_count = group_count_};
    for (const FaultPoint& point : selected) plan.runs.push_back(plan_run(point));
    return plan;
  }

 private:
  // Adds the points of a run, from its last fault on.
  void add_parent(std::uint32_t parent) {
    const TestRun& run = parents_[parent];
    if (!run.inapplicable.empty()) return;  // its own fault could not be injected
    const std::vector<TestFault>& faults = run.plan.faults;
    const std::uint64_t last_faulty_command = faults.empty() ? 0 : faults.back().command();
    const std::uint32_t parent_fault = faults.empty() ? 0 : faults.back().index;
    CommandShapes shapes, shapes_at_parent_fault;
    bool has_listed_nodes = false;
    for (std::uint32_t number = 1; number <= run.faultable_commands().size(); ++number) {
      const ToolCommand& command = run.commands[number - 1];
      shapes.current = describe_shape(command);
      const bool is_at_fault = number == last_faulty_command;
      if (is_at_fault) shapes_at_parent_fault = shapes;
      const FaultSituation situation{shapes, shapes_at_parent_fault, parent_fault, is_at_fault};
      if (number >= last_faulty_command) add_points(parent, number, situation, has_listed_nodes);
      if (lists_nodes(command)) has_listed_nodes = true;
      if (command.is_mutating)
        shapes.earlier_mutation = std::exchange(shapes.last_mutation, shapes.current);
    }
  }

  // Adds one point at command `number` to each group of the situation.
  void add_points(std::uint32_t parent, std::uint32_t number, const FaultSituation& situation,
                  bool has_listed_nodes) {
    const bool is_new = !groups_.contains(situation);
    if (is_new) groups_[situation] = start_groups(parent, number, situation);
    const Priority priority = is_new ? prioritize_command(parents_[parent], number) : kRepeated;
    for (const FaultGroup& group : groups_.at(situation)) {
      ++point_count_;  // the report also counts the points that are not run
      // Until the program has read a list of nodes, another seed only repeats the same points.
      if (parents_[parent].plan.seed != group.first_seed && !has_listed_nodes) continue;
      points_by_priority_[priority].push_back({parent, number, group.fault, group.id});
    }
  }

  // Returns a new group for each fault that is possible at command `number`.
  std::vector<FaultGroup> start_groups(std::uint32_t parent, std::uint32_t number,
                                       const FaultSituation& situation) {
    const auto faults = list_faults(options_, number, parents_[parent].commands[number - 1]);
    std::vector<FaultGroup> groups;
    for (std::uint32_t fault = 0; fault < faults.size(); ++fault) {
      // Two faults at the same command are tried in one order only.
      if (situation.is_at_parent_fault && fault <= situation.parent_fault) continue;
      groups.push_back({group_count_++, fault, parents_[parent].plan.seed});
    }
    return groups;
  }

  bool shortens(const TestRun& parent) const {
    return !options_.requires_recovery() &&  // such a program must finish its task
           (parent.plan.shorten || parent.faultable_count > kMaxUnshortenedCommands);
  }

  std::uint64_t estimate_cost(const FaultPoint& point) const {
    const TestRun& parent = parents_[point.parent];
    return kRunOverhead +
           (shortens(parent) ? point.command + kShortenedTail : parent.commands.size());
  }

  PlannedRun plan_run(const FaultPoint& point) const {
    const TestRun& parent = parents_[point.parent];
    const ToolCommand& command = parent.commands[point.command - 1];
    PlannedRun run = parent.plan;
    run.group = point.group;
    run.shorten = shortens(parent);
    run.faults.push_back(list_faults(options_, point.command, command).at(point.fault));
    run.faults.back().index = point.fault;
    run.faults.back().name = name_fault(run.faults.back().triggers, parent.faultable_commands());
    return run;
  }

  const ToolTestOptions& options_;
  std::span<const TestRun> parents_;
  std::map<FaultSituation, std::vector<FaultGroup>> groups_;
  std::array<std::vector<FaultPoint>, kPriorityCount> points_by_priority_;
  std::uint32_t group_count_ = 0;
  std::uint64_t point_count_ = 0;
};

}  // namespace

FaultPlan plan_faults(const ToolTestOptions& options, std::span<const TestRun> parents,
                      std::uint64_t budget) {
  return FaultPlanner(options, parents).select(budget);
}

}  // namespace slotlab::test
