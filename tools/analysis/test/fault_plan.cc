// FaultPlanner gives each fault point a Priority, and select() takes the points in that order.
// A parent is a finished run, which a new run repeats with one more fault.
#include "tools/analysis/test/fault_plan.h"

#include <array>
#include <map>

#include "models/properties/registry.h"
#include "sim/random/random.h"

namespace slotlab::test {
namespace {

// If the parent has more commands, a run stops kShortenedTail commands after its fault.
constexpr std::size_t kMinShortenedCommands = 1000;

std::vector<TestFault> list_faults(const ToolTestOptions& options, std::uint64_t number,
                                   const ToolCommand& command) {
  using serve::CommandFault;
  using sim::FaultKind;
  using Timing = serve::FaultTrigger::Timing;
  std::vector<TestFault> out;
  const auto add = [&](const std::string& text, const std::vector<serve::Action>& actions,
                       Timing timing = Timing::before) {
    out.push_back({.text = text, .triggers = {}});
    for (const serve::Action& action : actions) {
      out.back().triggers.push_back({.command = number, .action = action, .timing = timing});
    }
  };
  const auto inject = [](FaultKind kind, const std::string& node = {}) {
    return serve::InjectFault{{.kind = kind, .actor = node}};
  };
  const auto recover = [](FaultKind kind, const std::string& node) {
    return serve::InjectFault{{.kind = kind, .actor = node, .recovery = true}};
  };
  add("program killed before the command", {inject(FaultKind::abort)});
  add("program killed after the command", {inject(FaultKind::abort)}, Timing::after);
  add("connection closed before the command", {CommandFault{.kind = CommandFault::Kind::reject}});
  add("reply dropped", {inject(FaultKind::drop_reply)});
  add("gossip stalls", {serve::SetPace{sim::milliseconds(0)}});  // commands take no cluster time
  if (options.inject_hangs) {
    add("reply never arrives", {CommandFault{.kind = CommandFault::Kind::hang}});
  }
  // Pause long enough for the other nodes to detect a failure.
  const serve::Advance wait{sim::milliseconds(options.scenario.servers.node_timeout_ms * 5 / 2)};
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
  const std::string name = to_lower(command.args[1]);
  return name == "nodes" || name == "shards" || name == "slots" || name == "replicas" ||
         name == "slaves";
}

struct FaultPoint {
  std::uint32_t parent = 0;   // the index of the run to which the fault is added
  std::uint32_t command = 0;  // 1-based
  std::uint32_t fault = 0;    // index into list_faults()
  std::uint32_t group = 0;
  auto operator<=>(const FaultPoint&) const = default;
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
  for (const TestViolation& violation : run.resolved) {  // those that ended during the run
    if (violation.origin != TestViolation::Origin::command) continue;
    if (properties::find_property(violation.property)->modality != sim::Modality::always) continue;
    // It began after command `since`, so it covers at least the next one.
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
    for (const FaultPoint& point : selected)
      plan.runs.push_back({make_request(point), point.group});
    return plan;
  }

 private:
  // The commands with the same context (see add_parent()) share one group for each fault.
  struct CommandGroups {
    std::uint64_t seed = 0;                          // of the first parent with this context
    std::uint32_t first_group = 0;                   // the others have the following numbers
    std::uint32_t first_fault = 0, fault_count = 0;  // a range of list_faults()
  };

  // Adds the points of a run, from its last fault on. A command's context is its shape and those of
  // the two mutating commands before it, which tell a CLUSTER NODES before MIGRATE from one after.
  void add_parent(std::uint32_t parent) {
    const TestRun& run = parents_[parent];
    if (!run.outcome.inapplicable.empty()) return;  // its own fault could not be injected
    const std::vector<TestFault>& faults = run.request.faults;
    const std::uint64_t last_fault = faults.empty() ? 0 : faults.back().command();
    std::string fault_context;              // the parent's last fault, which later contexts include
    std::string previous, before_previous;  // the shapes of the last two mutating commands
    bool depends_on_seed = false;
    for (std::uint32_t number = 1; number <= run.first_commands().size(); ++number) {
      const ToolCommand& command = run.commands[number - 1];
      const std::string shape = describe_shape(command);
      const std::string context = before_previous + '\n' + previous + '\n' + shape + '\n';
      if (number == last_fault) {
        fault_context = context + faults.back().text;
        add_command(parent, number, fault_context, depends_on_seed);
      } else if (number > last_fault) {
        add_command(parent, number, fault_context + context, depends_on_seed);
      }
      depends_on_seed = depends_on_seed || lists_nodes(command);
      if (command.is_mutating) before_previous = std::exchange(previous, shape);
    }
  }

  void add_command(std::uint32_t parent, std::uint32_t number, const std::string& context,
                   bool depends_on_seed) {
    const auto [entry, is_new] = groups_by_context_.try_emplace(context);
    CommandGroups& groups = entry->second;
    if (is_new) {
      groups = make_groups(parents_[parent], number);
      group_count_ += groups.fault_count;
    }
    point_count_ += groups.fault_count;
    // Until the program has read a list of nodes, another seed only repeats the same points.
    if (groups.seed != parents_[parent].request.seed && !depends_on_seed) return;
    const Priority priority = is_new ? prioritize_command(parents_[parent], number) : kRepeated;
    for (std::uint32_t i = 0; i < groups.fault_count; ++i) {
      points_by_priority_[priority].push_back(
          {parent, number, groups.first_fault + i, groups.first_group + i});
    }
  }

  // If the parent already has a fault at this command, only those after it in list_faults() are
  // added, so that each pair of faults is tried once and not in both orders.
  CommandGroups make_groups(const TestRun& run, std::uint32_t number) const {
    const std::vector<TestFault> faults = list_faults(options_, number, run.commands[number - 1]);
    auto first = faults.begin();
    if (!run.request.faults.empty() && run.request.faults.back().command() == number) {
      first = std::ranges::find(faults, run.request.faults.back().text, &TestFault::text);
      if (first != faults.end()) ++first;
    }
    return {.seed = run.request.seed,
            .first_group = group_count_,
            .first_fault = static_cast<std::uint32_t>(first - faults.begin()),
            .fault_count = static_cast<std::uint32_t>(faults.end() - first)};
  }

  bool shortens(const TestRun& parent) const {
    return !options_.requires_recovery() &&  // such a program must finish its task
           (parent.request.shorten || parent.first_command_count > kMinShortenedCommands);
  }

  std::uint64_t estimate_cost(const FaultPoint& point) const {
    const TestRun& parent = parents_[point.parent];
    return kRunOverhead +
           (shortens(parent) ? point.command + kShortenedTail : parent.commands.size());
  }

  RunRequest make_request(const FaultPoint& point) const {
    const TestRun& parent = parents_[point.parent];
    const ToolCommand& command = parent.commands[point.command - 1];
    RunRequest request = parent.request;
    request.shorten = shortens(parent);
    request.faults.push_back(list_faults(options_, point.command, command).at(point.fault));
    request.faults.back().command_text = command.describe();
    request.faults.back().command_shape = describe_shape(command);
    return request;
  }

  const ToolTestOptions& options_;
  std::span<const TestRun> parents_;
  std::map<std::string, CommandGroups> groups_by_context_;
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
