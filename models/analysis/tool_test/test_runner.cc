#include "models/analysis/tool_test/test_runner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "cli/interrupt.h"
#include "models/analysis/tool_test/end_state.h"
#include "models/node/persistence/nodes_text.h"
#include "models/properties/goal.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/aliases.h"
#include "models/scenario/build.h"
#include "models/scenario/import.h"
#include "models/scenario/load.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"

namespace slotlab::cli {
namespace {

using sim::Modality;

constexpr std::string_view kInvariants[] = {"slot-has-owner", "one-owner", "no-key-loss"};
constexpr std::string_view kFinalStateProperties[] = {"views-agree", "no-open-slots",
                                                      "no-orphaned-keys"};

serve::ClusterServerOptions make_server_options(const ToolTestOptions& options) {
  scenario::Scenario scenario = scenario::load_file(options.file);
  serve::ClusterServerOptions server;
  server.dialect = options.dialect.value_or(scenario.dialects.front().value);
  server.scenario = serve::prepare_for_serving(std::move(scenario));
  server.scenario.operators.clear();  // the program is the operator
  return server;
}

void replace_all(std::string& text, const std::string& from, const std::string& to) {
  for (std::size_t pos = text.find(from); pos != std::string::npos; pos = text.find(from, pos)) {
    text.replace(pos, from.size(), to);
    pos += to.size();
  }
}

std::vector<protocol::SlotRange> to_slot_ranges(const std::set<protocol::Slot>& slots) {
  std::vector<protocol::SlotRange> out;
  for (const protocol::Slot slot : slots) out.push_back({slot, slot});
  return out;
}

// Attributes an error of the control command `at` to the option --inject, which it implements.
InputError make_inject_error(std::string_view message) {
  constexpr std::string_view kPrefix = "at";
  if (message.starts_with(kPrefix)) message.remove_prefix(kPrefix.size());
  return InputError("--inject" + printable(message));
}

void add_inconclusive(std::string reason, TestOutcome& outcome) {
  if (std::ranges::count(outcome.inconclusive, reason) == 0)
    outcome.inconclusive.push_back(std::move(reason));
}

// Checks that the fault-free run used the cluster and succeeded.
void check_exit(const serve::ProgramResult& end, TestRun& test_run) {
  if (!test_run.outcome.exited) return;
  if (test_run.first_command_count == 0)
    test_run.outcome.failed.emplace_back("the program sent no command");
  if (end.status != 0) {
    test_run.outcome.failed.push_back(fmt::format("the program exited with status {}", end.status));
  }
}

}  // namespace

// Starts a new run. Properties are evaluated only if `enabled`.
void TestRunner::InvariantMonitor::reset(bool enabled) {
  enabled_ = enabled;
  running_ = false;
  roles_ = nullptr;
  monitored_.clear();
  lost_.clear();
  resolved_.clear();
}

void TestRunner::InvariantMonitor::observe(const live::SimulatedCluster& cluster,
                                           std::uint64_t command) {
  if (!enabled_) return;
  if (roles_ != cluster.roles()) {
    roles_ = cluster.roles();
    monitored_.clear();
    const auto add_property = [&](std::string_view name, bool is_invariant) {
      monitored_.push_back({.property = properties::make_property(name, Modality::always, roles_),
                            .is_invariant = is_invariant,
                            .violation = {}});
    };
    for (const std::string_view name : kInvariants) add_property(name, true);
    for (const std::string_view name : kFinalStateProperties) add_property(name, false);
  }
  const bool all_up = std::ranges::all_of(cluster.nodes(), [&](sim::ActorId node) {
    return cluster.world().environment().status[index(node)] == sim::Status::up;
  });
  for (MonitoredProperty& each : monitored_) {
    if (each.property.holds(cluster.world())) {
      // A node that is down can hide a violation, which reappears when it restarts.
      if (!each.violation || !all_up) continue;
      if (running_) {
        each.violation->until = command;
        resolved_.push_back(std::move(*each.violation));
      }
      each.violation.reset();
      continue;
    }
    if (!each.violation) {
      each.violation = Violation{
          .property = each.property.name, .since = running_ ? command : 0, .initial = command == 0};
    }
    if (!each.is_invariant) continue;
    each.violation->text = each.property.explain(cluster.world());
    lost_.emplace(each.violation->text, *each.violation);
  }
}

void TestRunner::InvariantMonitor::record_loss(const std::string& property,
                                               const std::string& text) {
  lost_.emplace(text, Violation{.property = property, .text = text});
}

void TestRunner::InvariantMonitor::collect_violations(const live::SimulatedCluster& cluster,
                                                      TestRun& test_run) const {
  for (const auto& [text, violation] : lost_) test_run.outcome.lost.push_back(violation);
  for (const UnservedSlot& slot : find_unserved_slots(cluster)) {
    if (slot.failed_over)
      test_run.outcome.lost.push_back({.property = "served", .text = slot.text});
  }
  const properties::ActorRolesPtr members = find_cluster_members(cluster);
  for (const MonitoredProperty& each : monitored_) {
    if (each.is_invariant) continue;
    const sim::Property property =
        properties::make_property(each.property.name, Modality::always, members);
    if (property.holds(cluster.world())) continue;
    test_run.outcome.open.push_back(
        each.violation.value_or(Violation{.property = each.property.name}));
    test_run.outcome.open.back().text = property.explain(cluster.world());
  }
  test_run.resolved = resolved_;
}

TestRunner::TestRunner(ToolTestOptions options, std::shared_ptr<SharedCache> cache)
    : options_(std::move(options)), cache_(std::move(cache)) {
  serve::ClusterServerOptions server = make_server_options(options_);
  server.on_event = [this](const live::SimulatedCluster& cluster) {
    // The first call occurs while the frontend is still being constructed.
    monitor_.observe(cluster, frontend_ && !frontend_->server().log().empty()
                                  ? frontend_->server().log().back().number
                                  : 0);
  };
  monitor_.reset(false);
  frontend_.emplace(std::move(server), serve::FrontendOptions{.reads_input = false,
                                                              .manual_clock = true,
                                                              .interrupt = &Interrupt::flag()});
  args_ = options_.program;
  std::vector<std::string> seeds;
  for (std::size_t i = 0; i < frontend_->server().node_count(); ++i) {
    const node::Node& node = frontend_->server().node(i);
    const protocol::Identity& identity = node.settings().directory[node.me()];
    const std::string address = fmt::format("{}:{}", identity.ip, identity.port);
    if (!frontend_->server().scenario().nodes[i].replica_of) seeds.push_back(address);
    for (std::string& arg : args_) {
      replace_all(arg, "{" + identity.name + "}", address);
      replace_all(arg, "{" + identity.name + ".id}", identity.id);
    }
  }
  for (std::string& arg : args_) {
    replace_all(arg, "{seeds}", fmt::format("{}", fmt::join(seeds, ",")));
    if (arg.find("{directory}") == std::string::npos) continue;
    if (!directory_) directory_.emplace();
    replace_all(arg, "{directory}", directory_->path().string());
  }
  check_placeholders();
  // Report bad input before the program starts. Each run resets the schedule.
  if (options_.goal) parse_goal();
  schedule(options_.requested);
}

// An unknown attribute of a node is an error. Any other name in braces may be a hash tag, so it is
// only listed in the report.
void TestRunner::check_placeholders() {
  const auto is_name_char = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-';
  };
  for (const std::string& arg : args_) {
    for (auto pos = arg.begin(); (pos = std::find(pos, arg.end(), '{')) != arg.end();) {
      const auto end = std::find_if_not(++pos, arg.end(), is_name_char);
      if (end == pos || end == arg.end() || *end != '}') continue;
      const std::string name(pos, end), node = name.substr(0, name.find('.'));
      if (frontend_->server().scenario().node(node) != nullptr) {
        throw InputError(
            fmt::format("test: unknown placeholder '{{{0}}}', expected {{{1}}}, {{{1}.id}}, "
                        "{{seeds}} or {{directory}}",
                        name, node));
      }
      unexpanded_.insert("{" + name + "}");
    }
  }
}

std::vector<scenario::Assumption> TestRunner::assumptions() const {
  // A SimulatedCluster always has failure detection, all heartbeats and a timed network.
  scenario::Scenario scenario = frontend_->server().scenario();
  scenario.servers.failure_detection = true;
  scenario.network.suppressed_heartbeats.clear();
  scenario::FaultSpec& crash = scenario.faults.emplace_back();
  crash.kind = sim::FaultKind::crash;
  crash.any = true;
  auto list = scenario::assumptions(scenario, frontend_->server().options().dialect);
  std::erase_if(list, [](const auto& each) {
    return each.name == "links" || each.name == "no-migrate-timeout" ||
           each.name == "permanent-forget";
  });
  list.push_back({"one-schedule", "one message schedule while the program runs"});
  return list;
}

sim::Predicate TestRunner::parse_goal() const {
  return properties::parse_goal(*options_.goal, frontend_->server().cluster().roles(),
                                frontend_->server().scenario().node_names(),
                                scenario::resolve_goal_word);
}

// Replaces ids and addresses with node names, so that the output does not depend on port numbers.
std::string TestRunner::substitute_names(std::string text) const {
  const node::Node& node = frontend_->server().node(0);
  for (const protocol::Identity& identity : node.settings().directory.identities) {
    replace_all(text, identity.id, identity.name);
    replace_all(text, fmt::format("{}:{}@{}", identity.ip, identity.port, identity.port + 10000),
                identity.name);
    replace_all(text, fmt::format("{}:{}", identity.ip, identity.port), identity.name);
    replace_all(text, fmt::format("{} {}", identity.ip, identity.port), identity.name);
  }
  return text;
}

void TestRunner::send_control(const std::string& line) {
  const auto args = live::split_quoted(line);
  if (!args) throw make_inject_error(line + ": unbalanced quotes");
  const serve::Json reply = frontend_->execute_control(*args);
  if (reply.contains("error")) throw make_inject_error(reply["error"].get<std::string>());
}

std::vector<TestFault> TestRunner::list_faults(std::uint64_t number,
                                               const ToolCommand& command) const {
  std::vector<TestFault> out = {{number, "program killed before the command", {"kill"}},
                                {number, "program killed after the command", {"kill after"}},
                                {number, "connection closed before the command", {"close"}},
                                {number, "reply dropped", {"lose"}},
                                {number, "gossip stalls", {"pace 0ms"}}};
  if (options_.inject_hangs) out.push_back({number, "reply never arrives", {"silence"}});
  // Pause long enough for the other nodes to detect a failure.
  const std::uint32_t timeout = frontend_->server().scenario().servers.node_timeout_ms;
  const std::string wait = fmt::format("advance {}ms", timeout * 5 / 2);
  for (const std::string& node : frontend_->server().scenario().node_names()) {
    out.push_back({number, node + " crashes", {"crash " + node}});
    out.push_back({number, node + " restarts", {"crash " + node, "restart " + node}});
    out.push_back({number, node + " pauses", {"pause " + node, wait, "resume " + node}});
  }
  const auto args = split_whitespace(command.text);
  if (equals_ignore_case(args[0], "MIGRATE") && args.size() > 1) {
    for (const std::string& node : {command.node, std::string(args[1])}) {
      if (frontend_->server().scenario().node(node) == nullptr) continue;  // an unknown target
      out.push_back({number,
                     node + " restarts during the command",
                     {"midway crash " + node, "midway restart " + node}});
    }
  }
  for (TestFault& fault : out) {
    for (std::string& line : fault.control_commands) line = fmt::format("at {} {}", number, line);
  }
  return out;
}

serve::ProgramResult TestRunner::start_program(TestOutcome& outcome) {
  monitor_.set_program_running(true);
  const serve::ProgramResult end = frontend_->run_program(
      args_, static_cast<live::Milliseconds>(options_.timeout_seconds * 1000));
  monitor_.set_program_running(false);
  if (!outcome.termination.empty()) outcome.termination += ", then ";
  switch (end.outcome) {
    case serve::ProgramResult::Outcome::exited:
      outcome.termination += fmt::format("status {}", end.status);
      break;
    case serve::ProgramResult::Outcome::killed:
      outcome.termination += "killed";
      break;
    case serve::ProgramResult::Outcome::timed_out:
      outcome.termination += "timed out";
      outcome.exited = false;
      break;
  }
  return end;
}

void TestRunner::settle(TestOutcome& outcome) {
  if (frontend_->execute_control({"settle"}).contains("error")) {
    add_inconclusive("the cluster did not become quiescent", outcome);
  }
}

bool TestRunner::log_overflowed() const {
  return frontend_->server().command_count() > frontend_->server().log().size();
}

// Checks that the first invocation of the fault-free run completed its task.
void TestRunner::check_end_state(const std::string& initial_topology, TestOutcome& outcome) const {
  const live::SimulatedCluster& cluster = frontend_->server().cluster();
  TestRun now;
  monitor_.collect_violations(cluster, now);
  if (!now.outcome.open.empty())
    outcome.failed.emplace_back("the program left a slot open or inconsistent");
  for (const UnservedSlot& slot : find_unserved_slots(cluster)) outcome.failed.push_back(slot.text);
  if (options_.goal) {
    if (!parse_goal()(cluster.world()))
      outcome.failed.push_back("the goal is not met: " + *options_.goal);
  } else if (outcome.failed.empty() && encode_topology(cluster) == initial_topology) {
    add_inconclusive(
        "the program changed no slot, role or membership; if that is intended, state the expected "
        "result with --goal",
        outcome);
  }
}

// Adds the slots that the logged commands refer to. Returns whether slots_ changed.
bool TestRunner::collect_slots() {
  std::set<protocol::Slot> slots = slots_.value_or(std::set<protocol::Slot>{});
  for (const serve::LogEntry& command : frontend_->server().log()) {
    for (const std::string& arg : command.args) {
      if (const auto slot = protocol::parse_slot(arg)) slots.insert(*slot);
      if (!equals_ignore_case(command.args[0], "CLUSTER")) slots.insert(protocol::key_slot(arg));
    }
  }
  if (slots_ == slots) return false;
  slots_ = std::move(slots);
  return true;
}

// Explores all gossip interleavings from the state at the program's exit. Skipped unless every node
// is up, because the search needs all local views.
void TestRunner::explore_gossip(TestOutcome& outcome) {
  std::vector<scenario::NodesDump> dumps;
  std::string key;
  for (std::size_t i = 0; i < frontend_->server().node_count(); ++i) {
    if (frontend_->server().status(i) != sim::Status::up) {
      outcome.search_skipped = true;
      return;
    }
    const node::Node& node = frontend_->server().node(i);
    dumps.push_back({frontend_->server().scenario().nodes[i].name.value,
                     node::format_nodes_conf(node.state().config, node.settings())});
    key += substitute_names(dumps.back().text);
  }
  std::unique_lock lock(cache_->mutex);
  if (!cache_->search_results.contains(key)) {
    lock.unlock();
    sim::PropertyResult result = search_from(dumps);
    lock.lock();
    cache_->search_results.emplace(key, std::move(result));
  }
  const sim::PropertyResult& result = cache_->search_results.at(key);
  if (result.verdict == sim::Verdict::violated) {
    monitor_.record_loss("slot-has-owner", result.explanation);
  } else if (result.verdict != sim::Verdict::holds) {
    add_inconclusive(fmt::format("the search of gossip interleavings after the program's exit "
                                 "stopped at {} (--max-states)",
                                 format_count(options_.max_states, "state")),
                     outcome);
  }
}

sim::PropertyResult TestRunner::search_from(const std::vector<scenario::NodesDump>& dumps) const {
  scenario::Scenario scenario =
      scenario::import_dumps(dumps, {.dialect = frontend_->server().options().dialect,
                                     .slots = to_slot_ranges(*slots_)})
          .scenario;
  scenario::CheckSpec check;
  check.property.value = "slot-has-owner";
  scenario.checks = {check};
  const scenario::CompiledScenario compiled = scenario::build(scenario);
  sim::SystemSpace space(compiled.system, compiled.properties, {.drop_inert = true});
  sim::ExploreOptions options;
  options.max_states = options_.max_states;
  options.budget.interrupt = &Interrupt::flag();
  sim::PropertyResult result = sim::explore(space, options).properties.front();
  result.explanation = substitute_names(result.explanation);
  return result;
}

std::vector<ToolCommand> TestRunner::collect_commands() const {
  std::vector<ToolCommand> out;
  for (const serve::LogEntry& command : frontend_->server().log()) {
    out.push_back({.node = frontend_->server().scenario().nodes[command.node].name.value,
                   .text = substitute_names(live::format_quoted(command.args)),
                   .reply = printable(substitute_names(command.reply))});
  }
  return out;
}

TestRun TestRunner::run_once(const std::vector<TestFault>& faults) {
  TestRun test_run{.faults = faults};
  monitor_.reset(slots_.has_value());
  frontend_->server().set_distinguished_slots(slots_ ? std::optional(to_slot_ranges(*slots_))
                                                     : std::nullopt);
  frontend_->server().reset();
  frontend_->server().set_manual_clock(
      true);  // immediately, so that wall-clock time cannot advance the cluster
  send_control("pace 1ms");
  if (directory_) directory_->clear();
  schedule(faults);
  TestOutcome& outcome = test_run.outcome;
  const std::string topology = encode_topology(frontend_->server().cluster());
  const serve::ProgramResult end = start_program(outcome);
  test_run.first_command_count = frontend_->server().command_count();
  if (faults.empty()) {
    outcome.output = printable_lines(substitute_names(end.output));
    check_exit(end, test_run);
  }
  if (slots_) {  // otherwise this run only finds the slots that the program uses
    explore_gossip(outcome);
    settle(outcome);
    if (faults.empty() && outcome.exited) check_end_state(topology, outcome);
    if (options_.rerun && outcome.failed.empty()) {
      for (const std::string& node : frontend_->server().scenario().node_names()) {
        frontend_->execute_control({"restart", node});  // fails harmlessly for a running node
      }
      settle(outcome);
      start_program(outcome);
      explore_gossip(outcome);
      settle(outcome);
    }
    monitor_.collect_violations(frontend_->server().cluster(), test_run);
  }
  for (const serve::UnfiredFault& fault : frontend_->server().unfired_faults()) {
    if (fault.reached && options_.requested.empty()) {
      outcome.inapplicable.push_back(fault.text);
    } else {
      add_inconclusive("fault never fired: " + printable(fault.text), outcome);
    }
  }
  if (log_overflowed()) {
    add_inconclusive(fmt::format("a run of more than {} cannot be checked",
                                 format_count(frontend_->server().log().size(), "command")),
                     outcome);
  } else {
    test_run.commands = collect_commands();
  }
  return test_run;
}

void TestRunner::schedule(const std::vector<TestFault>& faults) {
  for (const TestFault& fault : faults) {
    for (const std::string& line : fault.control_commands) send_control(line);
  }
}

TestRun TestRunner::run(const std::vector<TestFault>& faults) {
  slots_ = cache_->slots;
  TestRun test_run = run_once(faults);
  while (!Interrupt::flag() && !log_overflowed() && collect_slots()) test_run = run_once(faults);
  if (!cache_->slots) cache_->slots = slots_;  // no lock: the first run executes alone
  return test_run;
}

}  // namespace slotlab::cli
