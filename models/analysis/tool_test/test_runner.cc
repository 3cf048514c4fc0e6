#include "models/analysis/tool_test/test_runner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "models/analysis/tool_test/end_state.h"
#include "models/node/persistence/nodes_text.h"
#include "models/properties/goal.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/aliases.h"
#include "models/scenario/build.h"
#include "models/scenario/import.h"
#include "sim/base/input_error.h"
#include "sim/base/printable.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "sim/behaviour/system_space.h"
#include "sim/explorer.h"

namespace slotlab::tool_test {
namespace {

serve::ClusterServerOptions make_server_options(const ToolTestOptions& options) {
  serve::ClusterServerOptions server;
  server.dialect = options.dialect.value_or(options.scenario.dialects.front().value);
  server.scenario = serve::prepare_for_serving(options.scenario);
  server.manual_clock = true;
  server.scenario.operators.clear();  // the program is the operator
  return server;
}

std::vector<protocol::SlotRange> to_slot_ranges(const std::set<protocol::Slot>& slots) {
  std::vector<protocol::SlotRange> out;
  for (const protocol::Slot slot : slots) out.push_back({slot, slot});
  return out;
}

// Replaces an address unless it is the prefix of one with a longer port number.
void replace_address(std::string& text, const std::string& address, const std::string& name) {
  for (std::size_t pos = 0; (pos = text.find(address, pos)) != std::string::npos; ++pos) {
    const char next = text[pos + address.size()];
    if (next < '0' || next > '9') text.replace(pos, address.size(), name);
  }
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

TestRunner::TestRunner(ToolTestOptions options, std::shared_ptr<SharedCache> cache)
    : options_(std::move(options)), cache_(std::move(cache)) {
  serve::ClusterServerOptions server_options = make_server_options(options_);
  server_options.on_event = [this] {
    monitor_.observe(*server().model(), server().log().empty() ? 0 : server().log().back().number);
  };
  monitor_.reset(false);
  frontend_.emplace(std::move(server_options),
                    serve::FrontendOptions{.interrupt = options_.interrupt});
  args_ = options_.program;
  std::vector<std::string> seeds;
  for (std::size_t i = 0; i < server().node_count(); ++i) {
    const node::Node& node = server().model()->node(server().scenario().nodes[i].name.value);
    const protocol::Identity& identity = node.settings().directory[node.me()];
    const std::string address = fmt::format("{}:{}", identity.ip, identity.port);
    if (!server().scenario().nodes[i].replica_of) seeds.push_back(address);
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
  // Report bad input before the program starts.
  if (options_.goal) parse_goal();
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
      if (server().scenario().node(node) != nullptr) {
        throw InputError(
            fmt::format("unknown placeholder '{{{0}}}', expected {{{1}}}, {{{1}.id}}, "
                        "{{seeds}} or {{directory}}",
                        name, node));
      }
      unexpanded_.insert("{" + name + "}");
    }
  }
}

std::vector<scenario::Assumption> TestRunner::assumptions() const {
  // A SimulatedCluster always has failure detection, all heartbeats and a timed network.
  scenario::Scenario scenario = server().scenario();
  scenario.servers.failure_detection = true;
  scenario.network.suppressed_heartbeats.clear();
  scenario::FaultSpec& crash = scenario.faults.emplace_back();
  crash.kind = sim::FaultKind::crash;
  crash.any = true;
  auto list = scenario::assumptions(scenario, server().options().dialect);
  std::erase_if(list, [](const auto& each) {
    return each.name == "links" || each.name == "no-migrate-timeout" ||
           each.name == "permanent-forget";
  });
  list.push_back({"one-schedule", "one message schedule while the program runs"});
  return list;
}

sim::Predicate TestRunner::parse_goal() const {
  return properties::parse_goal(*options_.goal, server().model()->roles(),
                                server().scenario().node_names(), scenario::resolve_goal_word);
}

// Replaces ids and addresses with node names, so that the output does not depend on port numbers.
std::string TestRunner::substitute_names(std::string text) const {
  const node::Node& node = server().model()->node(server().scenario().nodes[0].name.value);
  for (const protocol::Identity& identity : node.settings().directory.identities) {
    replace_all(text, identity.id, identity.name);
    replace_address(text,
                    fmt::format("{}:{}@{}", identity.ip, identity.port, identity.port + 10000),
                    identity.name);
    replace_address(text, fmt::format("{}:{}", identity.ip, identity.port), identity.name);
    replace_address(text, fmt::format("{} {}", identity.ip, identity.port), identity.name);
  }
  return text;
}

protocol::Args TestRunner::substitute_names(const protocol::Args& args) const {
  const std::vector<backend::Endpoint>& nodes = server().model()->endpoints();
  protocol::Args out;
  for (std::size_t i = 0; i < args.size(); ++i) {
    const auto node = std::ranges::find_if(nodes, [&](const backend::Endpoint& endpoint) {
      return i + 1 < args.size() && args[i] == endpoint.ip &&
             args[i + 1] == std::to_string(endpoint.port);
    });
    out.push_back(node == nodes.end() ? substitute_names(args[i]) : node->name);
    if (node != nodes.end()) ++i;  // skip the port
  }
  return out;
}

std::vector<TestFault> TestRunner::list_faults(std::uint64_t number,
                                               const ToolCommand& command) const {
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
  add("gossip stalls", {serve::SetPace{sim::milliseconds(0)}});
  if (options_.inject_hangs) {
    add("reply never arrives", {CommandFault{.kind = CommandFault::Kind::hang}});
  }
  // Pause long enough for the other nodes to detect a failure.
  const serve::Advance wait{sim::milliseconds(options_.scenario.servers.node_timeout_ms * 5 / 2)};
  for (const std::string& node : options_.scenario.node_names()) {
    add(node + " crashes", {inject(FaultKind::crash, node)});
    add(node + " restarts", {inject(FaultKind::crash, node), recover(FaultKind::crash, node)});
    add(node + " pauses", {inject(FaultKind::pause, node), wait, recover(FaultKind::pause, node)});
  }
  if (!command.is_migrate() || command.args.size() < 2) return out;
  for (const std::string& node : {command.node, command.args[1]}) {
    if (options_.scenario.node(node) == nullptr) continue;  // an unknown target
    add(node + " restarts during the command",
        {inject(FaultKind::crash, node), recover(FaultKind::crash, node)}, Timing::midway);
  }
  return out;
}

serve::ProgramResult TestRunner::start_program(TestOutcome& outcome) {
  monitor_.set_program_running(true);
  const serve::ProgramResult end =
      frontend_->run_program(args_, static_cast<os::Milliseconds>(options_.timeout_seconds * 1000));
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
  if (!server().settle(serve::Settle::kTimeout)) {
    add_inconclusive("the cluster did not become quiescent", outcome);
  }
}

bool TestRunner::log_overflowed() const { return server().command_count() > server().log().size(); }

// Checks that the first invocation of the fault-free run completed its task.
void TestRunner::check_end_state(const std::string& initial_topology, TestOutcome& outcome) const {
  const backend::SimulatedCluster& cluster = *server().model();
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
        "result as a goal",
        outcome);
  }
}

// Adds the slots that the logged commands refer to. Returns whether slots_ changed.
bool TestRunner::collect_slots() {
  std::set<protocol::Slot> slots = slots_.value_or(std::set<protocol::Slot>{});
  for (const serve::LogEntry& command : server().log()) {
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
  for (std::size_t i = 0; i < server().node_count(); ++i) {
    if (server().status(i) != sim::Status::up) {
      outcome.search_skipped = true;
      return;
    }
    const node::Node& node = server().model()->node(server().scenario().nodes[i].name.value);
    dumps.push_back({server().scenario().nodes[i].name.value,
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
                                 "stopped at {}; raise the state limit",
                                 format_count(options_.max_states, "state")),
                     outcome);
  }
}

sim::PropertyResult TestRunner::search_from(const std::vector<scenario::NodesDump>& dumps) const {
  scenario::Scenario scenario =
      scenario::import_dumps(
          dumps, {.dialect = server().options().dialect, .slots = to_slot_ranges(*slots_)})
          .scenario;
  scenario::CheckSpec check;
  check.property.value = "slot-has-owner";
  scenario.checks = {check};
  const scenario::CompiledScenario compiled = scenario::build(scenario);
  sim::SystemSpace space(compiled.system, compiled.properties, {.drop_inert = true});
  sim::ExploreOptions options;
  options.max_states = options_.max_states;
  options.budget.interrupt = options_.interrupt;
  sim::PropertyResult result = sim::explore(space, options).properties.front();
  result.explanation = substitute_names(result.explanation);
  return result;
}

std::vector<ToolCommand> TestRunner::collect_commands() const {
  std::vector<ToolCommand> out;
  for (const serve::LogEntry& command : server().log()) {
    out.push_back({.node = server().scenario().nodes[command.node].name.value,
                   .args = substitute_names(command.args),
                   .reply = printable(substitute_names(command.reply))});
  }
  return out;
}

TestRun TestRunner::run_once(const std::vector<TestFault>& faults) {
  TestRun test_run{.faults = faults};
  monitor_.reset(slots_.has_value());
  server().set_distinguished_slots(slots_ ? std::optional(to_slot_ranges(*slots_)) : std::nullopt);
  server().reset();
  server().set_pace(sim::milliseconds(1));
  if (directory_) directory_->clear();
  for (const TestFault& fault : faults) {
    for (const serve::FaultTrigger& trigger : fault.triggers) server().add_trigger(trigger);
  }
  TestOutcome& outcome = test_run.outcome;
  const std::string topology = encode_topology(*server().model());
  const serve::ProgramResult end = start_program(outcome);
  test_run.first_command_count = server().command_count();
  if (faults.empty()) {
    outcome.output = printable_lines(substitute_names(end.output));
    check_exit(end, test_run);
  }
  if (slots_) {  // otherwise this run only finds the slots that the program uses
    explore_gossip(outcome);
    settle(outcome);
    if (faults.empty() && outcome.exited) check_end_state(topology, outcome);
    if (options_.rerun && outcome.failed.empty()) {
      for (const std::string& node : server().scenario().node_names()) {
        if (server().model()->status(node) != sim::Status::down) continue;
        server().inject({.kind = sim::FaultKind::crash, .actor = node, .recovery = true});
      }
      settle(outcome);
      start_program(outcome);
      explore_gossip(outcome);
      settle(outcome);
    }
    monitor_.collect_violations(*server().model(), test_run);
  }
  for (const serve::UnfiredFault& fault : server().unfired_faults()) {
    if (fault.reached && options_.requested.empty()) {
      outcome.inapplicable.push_back(fault.text);
    } else {
      add_inconclusive("fault never fired: " + printable(fault.text), outcome);
    }
  }
  if (log_overflowed()) {
    add_inconclusive(fmt::format("a run of more than {} cannot be checked",
                                 format_count(server().log().size(), "command")),
                     outcome);
  } else {
    test_run.commands = collect_commands();
  }
  return test_run;
}

TestRun TestRunner::run(const std::vector<TestFault>& faults) {
  slots_ = cache_->slots;
  TestRun test_run = run_once(faults);
  while (!options_.is_interrupted() && !log_overflowed() && collect_slots())
    test_run = run_once(faults);
  if (!cache_->slots) cache_->slots = slots_;  // no lock: the first run executes alone
  return test_run;
}

}  // namespace slotlab::tool_test
