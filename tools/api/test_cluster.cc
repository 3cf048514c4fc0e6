// A TestCluster is a timed run (tools/cluster/run) whose steps come from its caller. A
// steps::MonitoredExecutor executes them, and the one judge rates the end.
#include <fmt/format.h>

#include <exception>
#include <map>
#include <ostream>

#include "models/operator/operator.h"
#include "models/properties/violation_text.h"
#include "models/protocol/key_slot.h"
#include "models/protocol/node_names.h"
#include "models/scenario/default_checks.h"
#include "models/scenario/load.h"
#include "models/scenario/ranges.h"
#include "models/scenario/reader.h"
#include "models/scenario/requests.h"
#include "models/scenario/server_options.h"
#include "models/scenario/step_syntax.h"
#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "sim/drive/fault_injector.h"
#include "sim/os/pinned_workers.h"
#include "tools/api/migration.h"
#include "tools/api/slotlab.h"
#include "tools/check/timed/ordinary_run.h"
#include "tools/cluster/model/simulated_cluster.h"
#include "tools/cluster/run/execution.h"
#include "tools/cluster/steps/timed_executor.h"
#include "tools/servers/process/process_cluster.h"

namespace slotlab {
namespace {

using api::kLastMigrationStep, api::MigrationRequest;
using cluster::Endpoint;

constexpr const char* kOperator = "operator";
constexpr sim::Duration kHeartbeatRound = sim::seconds(6);  // in which each node pings all others

std::vector<TestCluster::Reporter>& list_reporters() {
  static std::vector<TestCluster::Reporter> reporters;
  return reporters;
}

std::vector<int> count_failures() {
  return map_to_vector(list_reporters(), [](const TestCluster::Reporter& each) {
    return each.count_failures ? each.count_failures() : std::uncaught_exceptions();
  });
}

protocol::Slot check_slot(int slot) {
  if (slot >= 0 && slot < static_cast<int>(protocol::kSlots))
    return static_cast<protocol::Slot>(slot);
  throw InputError(fmt::format("{} is not a slot; slots are 0 to 16383", slot));
}

scenario::Scenario load_test_scenario(const TestCluster::Options& options) {
  const std::string file = "Options::scenario";
  const std::vector<std::string> allowed = {"cluster", "views", "current-epoch", "servers"};
  scenario::Tree tree = scenario::parse_tree(options.scenario, file);
  if (tree.kind == scenario::Tree::Kind::null) tree.kind = scenario::Tree::Kind::map;
  const bool has_nodes =
      scenario::Value(tree, tree.at, file, "the text").map(allowed).find("cluster").has_value();
  const TestCluster::Options defaults;
  if (has_nodes && (options.masters != defaults.masters || options.replicas != defaults.replicas))
    throw InputError("give either 'masters' and 'replicas', or a scenario with 'cluster'");
  if (!options.dialect.empty() && !options.server.empty())
    throw InputError("give either 'dialect' or 'server'");
  if (options.masters == 0) throw InputError("a cluster needs at least one master");
  const bool is_known =
      protocol::find_dialect(options.dialect) && protocol::find_stand_in(options.dialect).empty();
  if (!options.dialect.empty() && !is_known)
    throw InputError(
        scenario::format_unknown("dialect", options.dialect, protocol::version_names()));
  scenario::Tree size{.kind = scenario::Tree::Kind::map, .at = {}};
  size.add("masters", scenario::make_scalar(std::to_string(options.masters)));
  size.add("replicas", scenario::make_scalar(std::to_string(options.replicas)));
  if (!has_nodes) tree.add("cluster", std::move(size));
  tree.add("title", scenario::make_scalar("TestCluster"));
  if (!options.dialect.empty()) tree.add("dialect", scenario::make_scalar(options.dialect));
  scenario::Scenario scenario =
      scenario::expand_ranges(scenario::load_tree(tree, file, "servers.persist-keys=true"));
  const std::vector<std::string> ignored = scenario::list_unmodelled(scenario);
  if (options.server.empty() && !ignored.empty())
    throw InputError("the model would ignore the " + join(ignored, ", ") + "; give a 'server'");
  scenario.operators.emplace_back().name.value = kOperator;  // It has no steps until it is needed.
  scenario.timing.traffic_prefix = "slotlab-client:";
  return scenario;
}

std::unique_ptr<cluster::Cluster> start_test_servers(const scenario::Scenario& scenario,
                                                     const cluster::ServerBinary& binary,
                                                     std::uint64_t seed) {
  auto servers = std::make_unique<cluster::ProcessCluster>(
      scenario::state_sync_delay(scenario),
      cluster::ProcessClusterOptions{.binaries = {{"", binary}}, .simulation = {.seed = seed}});
  servers->begin_timed_run(scenario.timing, seed);
  return servers;
}

std::unique_ptr<cluster::Cluster> start_test_model(scenario::Scenario scenario,
                                                   std::uint64_t seed) {
  cluster::ClusterOptions options{
      .seed = seed,
      .settle = false,
      .unix_time_ms = std::uint64_t{1000} * sim::process::kStartUnixSeconds,  // for TTLs
      .timing = scenario.timing,
      .has_unlisted_steps = true};
  for (protocol::Slot slot = 0; slot < protocol::kSlots; ++slot)  // A test may move any of them.
    options.slots.push_back({slot, slot});
  scenario.checks.clear();
  scenario.operators.clear();
  scenario.servers.require_full_coverage = cluster::needs_full_coverage(scenario);
  return std::make_unique<cluster::SimulatedCluster>(std::move(scenario), options);
}

std::optional<cluster::ServerBinary> find_test_server(const std::string& program) {
  return program.empty() ? std::nullopt : std::optional(cluster::identify_server(program));
}

// A model node accepts these, but the waits of a test cannot query its timeout, its connections in
// a test need no password, and unlike the servers of a test it can rewrite its configuration.
bool changes_unmodelled_setting(const protocol::Args& args) {
  if (cluster::is_call_of(args, "CONFIG REWRITE")) return true;
  const auto is_unmodelled = [](const std::string& word) {
    return contains(std::array{"cluster-node-timeout", "requirepass"}, to_lower(word));
  };
  return cluster::is_call_of(args, "CONFIG SET") && std::ranges::any_of(args, is_unmodelled);
}

// The parts that must exist before the executor.
struct TestRun {
  explicit TestRun(const TestCluster::Options& options)
      : scenario(load_test_scenario(options)),
        pin(options.server.empty() ? nullptr : std::make_unique<os::PinnedScope>()),
        binary(find_test_server(options.server)),
        compiled(scenario::build(scenario)),
        nodes(start(options.seed)),
        context(scenario, compiled, *nodes,
                {.seed = options.seed, .records = true, .ordinary = {{.is_model = !binary}}}),
        execution(context, sim::World(compiled.system)) {
    execution.start();
  }

  std::unique_ptr<cluster::Cluster> start(std::uint64_t seed) const {
    auto started =
        binary ? start_test_servers(scenario, *binary, seed) : start_test_model(scenario, seed);
    if (run::has_stable_start(scenario, *started))
      started->advance({sim::Random(seed).stream("age").below(kHeartbeatRound.us)});
    return started;
  }

  scenario::Scenario scenario;                 // Only its operator changes.
  const std::unique_ptr<os::PinnedScope> pin;  // Binaries are much faster on one core.
  const std::optional<cluster::ServerBinary> binary;
  const scenario::CompiledScenario compiled;
  const std::unique_ptr<cluster::Cluster> nodes;
  run::RunContext context;
  run::Execution execution;
};

}  // namespace

class TestCluster::Impl final : private TestRun, private steps::MonitoredExecutor {
 public:
  explicit Impl(const Options& options)
      : TestRun(options),
        MonitoredExecutor(context),
        dialect(binary ? binary->dialect : compiled.dialect),
        options_(options) {}

  // Calls function(*this), and gives its InputError the story. A rehearsal calls it again.
  template <class Function>
  auto guard(const Function& function) {
    calls_.push_back(function);
    try {
      return function(*this);
    } catch (const InputError& error) {
      last_thrown_story = story();
      throw Error(printable(error.what()) + "\n" + last_thrown_story);
    }
  }

  std::vector<scenario::Step> parse(std::string_view text) const {
    std::vector<scenario::Step> parsed = scenario::parse_steps(text, scope_);
    if (parsed.empty()) throw InputError("expected a step, such as 'A> GET k' or 'crash B'");
    return parsed;
  }

  scenario::Step make_command_step(const std::string& node,
                                   const oper::PlanCommand& command) const {
    return {.action =
                scenario::SendAction{
                    .nodes = {check_node(node)}, .command = command, .has_placeholders = false},
            .text = fmt::format("{}> {}", node, command.command_text.value)};
  }

  // The parser finds the arguments that are nodes. Any other one is sent as it is.
  scenario::Step make_command_step(const std::string& node, const protocol::Args& words) const {
    if (words.empty()) throw InputError("expected a command");
    const auto is_plain = [](const std::string& word) {
      return protocol::format_quoted({word}) == word && !word.starts_with('<');
    };
    const auto shown = map_to_vector(words, [&](const std::string& word) {
      return is_plain(word) ? word : word.empty() ? "\"\"" : "'_'";
    });
    const scenario::Step step = scenario::parse_step(node + "> " + join_with_spaces(shown), scope_);
    oper::PlanCommand command = std::get<scenario::SendAction>(step.action).command;
    for (std::size_t i = 0; i < words.size(); ++i) command.args.at(i).text = words[i];
    command.command_text.value = protocol::format_quoted(words);
    return make_command_step(node, command);
  }

  // Returns the reply, if the step has one.
  std::optional<protocol::Reply> take(const scenario::Step& step) {
    // As in the timed runs of `check`, a command follows the last reply after a round trip.
    const auto* const command = std::get_if<scenario::SendAction>(&step.action);
    const bool is_command = command != nullptr;
    if (is_command) advance(context.sample_round_trip(random_));
    const std::size_t line = add_line(step.text);
    steps::TimedStepResult result;
    try {
      result = run(step);
    } catch (const cluster::NeedsBinary&) {
      throw InputError(describe_unmodelled(step.text));
    }
    const std::optional<protocol::Reply> reply = result.reply();
    if (reply || !result.error.empty())
      lines_[line].second += "  ->  " + (reply ? summarize(*reply) : result.error);
    // A refusal arrives at once, and must not go unnoticed if the test ends here.
    if (is_command && !command->reply_name.empty()) advance(context.sample_round_trip(random_));
    require_sound_run();
    // call() has already judged an error reply that a later step reads.
    const bool is_judged = !is_command && reply;
    if (result.error.empty() || step.is_optional || is_judged) return reply;
    throw InputError(describe_failure(step.text, reply, result.error));
  }

  std::string format(const std::optional<protocol::Reply>& reply) const {
    if (!reply) return "";
    if (reply->type == protocol::Reply::Type::nil) return "(nil)";
    const std::string text = context.binding.replace_ids_with_names(oper::flatten_reply(*reply));
    return reply->is_error() ? protocol::replace_addresses(text, nodes->endpoints()) : text;
  }

  void take_migration_step(int number, const MigrationRequest& request) {
    const auto others =
        number == kLastMigrationStep ? list_other_masters(request) : std::vector<std::string>();
    for (const oper::PlanStep& step : list_remaining_steps(scenario, request, others)) {
      if (step.base_label() != std::to_string(number)) continue;
      step.move ? move_keys(*step.move) : void(take(make_command_step(step.to.value, *step.send)));
    }
  }

  Result run_migration(const MigrationRequest& request) {
    const scenario::OperatorSpec spec =
        make_migration_operator(scenario, dialect, request, list_other_masters(request));
    const sim::Window window = find_fault_window(request, spec.steps);
    const auto fault = request.fault ? parse(*request.fault) : std::vector<scenario::Step>();
    // A rehearsal knows the instants of the earlier faults.
    if (request.fault && !instants_.contains(calls_.size()))
      instants_[calls_.size()] = place_fault(request, window);
    run::Traffic& traffic = execution.traffic();
    const std::uint64_t earlier_writes = traffic.report().acknowledged_writes;
    if (request.traffic > 0) start_traffic(request);
    execution.start_operator(*prepare_operator(spec));
    Result result = finish_operator([&] {
      if (request.fault) await_instant(instants_.at(calls_.size()));
      for (const scenario::Step& step : fault) take(step);
      execution.finish_work();
    });
    result.writes = traffic.report().acknowledged_writes - earlier_writes;
    return result;
  }

  // As a user would, this adds --gone to `resume` only if the program stops without it.
  Result run_tool(const std::string& name) {
    const oper::ToolKind kind = api::find_recovery_tool(name);
    const bool is_fix = kind == oper::ToolKind::fix;
    const auto is_gone = [&](const auto& node) { return nodes->is_permanently_down(node); };
    const auto may_return = [&](const auto& node) {
      return !context.is_up(node) && !is_gone(node);
    };
    const bool has_gone_node = std::ranges::any_of(scenario.node_names(), is_gone) &&
                               std::ranges::none_of(scenario.node_names(), may_return);
    const auto run_once = [&](bool omits_gone_nodes) {
      scenario::OperatorSpec spec = make_recovery(kind, dialect);
      spec.tool->awaits_stability = false;
      spec.tool->unreachable_masters = omits_gone_nodes;
      add_line(name + (!omits_gone_nodes ? "" : is_fix ? " with unreachable masters" : " --gone"));
      return finish_operator([&] { execution.recover(*prepare_operator(spec)); });
    };
    const Result first = run_once(is_fix && has_gone_node);
    const bool lacks_master = !first.stop.empty() && get_operator().state().has_missed_master;
    return lacks_master && has_gone_node && !is_fix ? run_once(true) : first;
  }

  std::string find_owner(protocol::Slot slot, const std::string& node) {
    const properties::LocalView view = read_view(node);
    const protocol::NodeLine* const owner = view.find_owner(slot);
    return owner ? context.summarize(owner->id) : "";
  }

  properties::LocalView read_view(const std::string& node) {
    const sim::Status status = nodes->status(check_node(node));
    if (status == sim::Status::paused)
      throw InputError(fmt::format("{0} is paused, and cannot be asked; write 'resume {0}'", node));
    if (status != sim::Status::up) throw InputError(node + " is down");
    const properties::NodeSnapshot state = nodes->peek_node(node);
    if (!state.view) throw InputError(fmt::format("{} does not reply: {}", node, state.error));
    return *state.view;
  }

  std::string check_node(const std::string& node) const {
    return scenario::find_node_name(scope_, node);
  }

  std::vector<std::string> list_claimants(protocol::Slot slot) {
    return filter_to_vector(scenario.node_names(), [&](const std::string& node) {
      return !context.is_down(node) && read_view(node).claims(slot);
    });
  }

  bool evaluate(const std::string& name) {
    const std::vector<std::string> known = properties::list_names(properties::is_snapshot_property);
    if (!contains(known, name)) {
      throw InputError(
          fmt::format("{} is not a property of the nodes' views; expected {}, or call outcome()",
                      quote_input(name), format_alternatives(known)));
    }
    require_ended_faults();
    const properties::SnapshotResult result =
        properties::evaluate_property(name, nodes->snapshot(), list_slots());
    if (result.verdict == sim::Verdict::inconclusive)
      throw InputError(fmt::format("{} cannot be evaluated: {}", name, result.unknown));
    const bool holds = result.verdict == sim::Verdict::holds;
    add_line(holds ? name + " holds"
                   : name + " is violated: " + properties::format_violation(result.violation));
    return holds;
  }

  // With `lists_keys`, a loss is no reason to leave other keys unchecked.
  Ending judge(bool lists_keys) {
    require_ended_faults();
    for (const auto& [from, to] : held_) {
      if (context.is_down(from) || context.is_down(to)) continue;
      throw InputError(
          fmt::format("the messages from {0} to {1} are held; write 'release {0} {1}'", from, to));
    }
    take(parse("settle").front());
    const std::optional<cluster::Evidence> end = execution.observe_end();
    require_sound_run();
    if (!end) throw InputError("the run has no outcome, because the cluster does not settle");
    // Execution::judge() would also count the damage of an earlier call, which may be repaired.
    const run::EndVerdict verdict = run::judge_run(*end, context.request);
    run::RunOutcome judged = execution.summarize();
    append_range(judged.violations, verdict.violations);
    judged.end = verdict.end;
    judged.unchecked = verdict.unchecked;
    judged.is_complete = verdict.is_complete;
    const timed::OrdinaryRun rated = timed::add_verdict({}, context, judged);
    if (!rated.unchecked.empty())
      throw InputError("the outcome is unknown; not checked: " + rated.unchecked);
    if (lists_keys && judged.end->has_unknown_key)
      throw InputError("it is unknown which keys are lost, because a node does not show its keys");
    if (!judged.unchecked_keys.empty() &&
        (lists_keys || rated.outcome.kind() != properties::OutcomeKind::data_loss)) {
      throw InputError(
          fmt::format("the outcome is unknown, because the judge cannot follow {}; use "
                      "SET, MSET and DEL without options, or read the keys in the test",
                      join(judged.unchecked_keys, ", ")));
    }
    std::string damage = properties::describe_extent(rated.outcome, /*fewer_keys=*/false);
    if (damage.empty() && !judged.violations.empty())
      damage = properties::format_violation(judged.violations.front());
    add_line(fmt::format("the outcome is '{}'{}{}", properties::outcome_name(rated.outcome.kind()),
                         damage.empty() ? "" : ": ", damage));
    cluster::KnownKeys unreadable = end->refused_keys;
    append_range(unreadable, judged.end->unreadable_keys);
    return {static_cast<Outcome>(rated.outcome.kind()), name_keys(judged.end->lost_keys),
            name_keys(unreadable)};
  }

  std::string story() {
    std::string text = fmt::format("The story, on {} with seed {}:\n",
                                   binary ? binary->description() : "the model of " + dialect,
                                   context.request.seed);
    const auto add = [&](sim::Duration time, const std::string& line) {
      text += fmt::format("{:10.4f} s  {}\n", static_cast<double>(time.us) / 1e6, printable(line));
    };
    for (const auto& [time, line] : lines_) add(time, line);
    add(context.elapsed(), "In its own view,");
    for (const Endpoint& node : nodes->endpoints())
      text += fmt::format("{:16}{} {}\n", "", node.name, printable(describe_node(node.name)));
    return text;
  }

  const std::string dialect;
  const std::vector<int> failures_at_start = count_failures();  // by reporter
  std::string last_thrown_story;

 private:
  std::vector<std::string> name_keys(const cluster::KnownKeys& keys) const {
    std::set<std::string> names;
    for (const cluster::KnownKey key : keys)
      names.insert(context.monitor.history().values.keys.name(key));
    return {names.begin(), names.end()};
  }

  // A failover may have changed them.
  std::vector<std::string> list_other_masters(const MigrationRequest& request) {
    return filter_to_vector(scenario.node_names(), [&](const std::string& node) {
      return node != request.from && node != request.to && !context.is_down(node) &&
             read_view(node).myself().master;
    });
  }

  const oper::Operator& get_operator() const {
    return dynamic_cast<const oper::Operator&>(
        execution.actors().actor(compiled.roles->operators.front()));
  }

  std::shared_ptr<const oper::Operator> prepare_operator(scenario::OperatorSpec spec) {
    spec.name.value = kOperator;
    spec.fair = true;
    scenario.operators.front() = std::move(spec);
    return scenario::build_operator(scenario, scenario.operators.front(), dialect);
  }

  // An operator that still waits after `work` ends, so that no later step of the test revives it.
  Result finish_operator(const std::function<void()>& work) {
    const auto finish = [&] {
      execution.abort_operators();
      execution.traffic().stop();
      for (; told_commands_ < context.operator_commands.size(); ++told_commands_) {
        OperatorCommand each = context.operator_commands[told_commands_];
        std::ranges::replace(each.words, std::string(), std::string("\"\""));
        lines_.emplace_back(each.sent.time,
                            fmt::format("{}> {}{}", each.receiver, join_with_spaces(each.words),
                                        each.has_succeeded() ? ""
                                        : each.has_reply     ? "  ->  (error) " + each.error
                                                             : "  ->  no reply"));
      }
      std::ranges::stable_sort(lines_, {}, [](const auto& line) { return line.first; });
    };
    try {
      work();
    } catch (const InputError&) {
      finish();
      throw;
    }
    const std::string stop = context.summarize(locate_stop(get_operator()).text());
    finish();
    if (!stop.empty()) add_line("the procedure stops " + stop);
    if (get_operator().state().is_error_unmodelled) throw InputError(describe_unmodelled(stop));
    require_sound_run();
    return {stop};
  }

  // The clients use the slots in which they have a key.
  void start_traffic(const MigrationRequest& request) {
    const std::string key = run::name_traffic_key(scenario.timing.traffic_prefix, request.slot);
    if (!execution.traffic().uses_slot(request.slot)) {
      const std::string node = contains(request.executed, 2) ? request.to : request.from;
      if (node == request.to) take(make_command_step(node, protocol::Args{"ASKING"}));
      take(make_command_step(node, {"SET", key, "v0"}));
    }
    execution.traffic().start(request.traffic);
  }

  // Rehearses the migration without its fault, on a second cluster that has had the same calls.
  sim::FaultInstant place_fault(MigrationRequest request, const sim::Window& window) const {
    Impl twin(options_);
    twin.instants_ = instants_;
    for (const auto& call : std::span(calls_).first(calls_.size() - 1)) {
      try {
        twin.guard(call);
      } catch (const Error&) {
        continue;  // The test has caught it too.
      }
    }
    request.fault.reset();
    const Result rehearsed = twin.run_migration(request);
    const run::RunOutcome known = twin.execution.summarize();
    sim::Random random = context.make_random("instant " + std::to_string(calls_.size()));
    const sim::Duration tail =
        run::sample_uniformly(random, scenario.timing.get(scenario::Delay::after_last_step));
    const sim::PhaseTimes times{known.step_times.at(kOperator),
                                known.last_steps.at(kOperator) + tail};
    if (measure_windows({&window, 1}, times).us == 0)
      throw InputError("the fault cannot occur, because the procedure stops " + rehearsed.stop);
    return sample_instant({&window, 1}, times, random);
  }

  void await_instant(const sim::FaultInstant& instant) {
    sim::FaultInjector& injector =
        injectors_.emplace_back(std::bind_front(&cluster::EventLoop::schedule, &context.loop));
    const bool& is_due =
        injector.add({instant, [this] { return get_operator().phase(); }, [] {}}).is_done;
    const auto update = [&] {
      injector.update();
      return is_due;
    };
    advance(scenario::kMaxScriptDuration, update);
    if (!is_due) require_sound_run();
    SIM_ASSERT(is_due, "the migration differs from its rehearsal");
  }

  std::size_t add_line(const std::string& text) {
    lines_.emplace_back(context.elapsed(), text);
    return lines_.size() - 1;
  }

  std::string summarize(const protocol::Reply& reply) const {
    if (reply.type == protocol::Reply::Type::array && reply.items.empty()) return "(empty array)";
    return (reply.is_error() ? "(error) " : "") + context.summarize(format(reply));
  }

  std::string describe_failure(const std::string& step, const std::optional<protocol::Reply>& reply,
                               const std::string& error) const {
    if (!reply) {
      return fmt::format("'{0}' has failed: {1}. To allow that, write 'try {0}'.", step, error);
    }
    return fmt::format(
        "'{}' has got the error '{}'. If that is expected, use expect_error() or write 'try {}'.",
        step, format(reply), step);
  }

  static std::string describe_unmodelled(const std::string& step) {
    return fmt::format("the model cannot execute '{}'; give a 'server' in the options", step);
  }

  // Returns the slots that the cluster has. All of them, unless its scenario lists only a few.
  protocol::SlotRanges list_slots() const {
    protocol::SlotRanges slots;
    const protocol::SlotClasses& classes = compiled.roles->slots;
    for (protocol::SlotClass i = 0; i < classes.count(); ++i) slots.push_back(classes.range(i));
    return slots;
  }

  // Checks the replies that the step's own result does not show.
  void call(const steps::StartedStep& step, const std::string& node, const protocol::Args& args,
            cluster::ReplyHandler on_reply) override {
    if (!binary && changes_unmodelled_setting(args))
      throw InputError(describe_unmodelled(step.spec.text));
    const bool is_read_later = !std::get<scenario::SendAction>(step.spec.action).reply_name.empty();
    MonitoredExecutor::call(step, node, args, [=, this, spec = step.spec](const auto& reply) {
      const protocol::Reply* const nested =
          reply ? find_first_if(reply->items, &protocol::Reply::is_error) : nullptr;
      if ((reply && reply->is_unmodelled) || (nested && nested->is_unmodelled)) {
        problem_ = describe_unmodelled(spec.text);
      } else if (!spec.is_optional && problem_.empty()) {
        if (nested) problem_ = describe_failure(spec.text, *nested, {});  // as in the reply to EXEC
        if (is_read_later && (!reply || reply->is_error()))
          problem_ = describe_failure(spec.text, reply, node + " did not reply");
      }
      on_reply(reply);
    });
  }

  void require_sound_run() {
    if (!nodes->failures().empty()) {
      const cluster::ServerFailure& failure = nodes->failures().front();
      throw InputError(fmt::format("the server {} has failed: {}", failure.node, failure.summary));
    }
    if (context.is_exhausted())
      throw InputError("the test ends: " + execution.describe_exhaustion());
    if (!problem_.empty()) throw InputError(std::exchange(problem_, {}));
    if (const std::string change = nodes->describe_membership_change(); !change.empty())
      throw InputError("the model is inexact from here on: " + change + "; give a 'server'");
    if (!binary) require_short_holds();
  }

  // After half a node timeout without a reply, a server drops its link. It cannot connect again
  // while one direction is held, so both nodes become silent. Model nodes keep their links.
  // SOURCE: Redis 8.8.0, clusterCron.
  void require_short_holds() {
    std::map<std::pair<std::string, std::string>, sim::Duration> starts;
    for (const auto& [from, to] : held_) {
      if (held_.contains({to, from}) || context.is_down(from) || context.is_down(to)) continue;
      const sim::Duration start = starts[{from, to}] =
          find_or_default(hold_starts_, std::pair(from, to), context.elapsed());
      if (2 * (context.elapsed().us - start.us) <= context.node_timeout().us) continue;
      throw InputError(fmt::format(
          "the model is inexact once one direction is held for half the node timeout; also write "
          "'hold {1} {0}', release it earlier, or give a 'server'",
          from, to));
    }
    hold_starts_ = std::move(starts);
  }

  void require_ended_faults() const {
    for (const std::string& node : scenario.node_names()) {
      if (context.is_up(node) || nodes->is_permanently_down(node)) continue;
      if (!context.is_down(node))
        throw InputError(fmt::format("{0} is still paused; write 'resume {0}'", node));
      throw InputError(fmt::format(
          "{0} is down, but may yet restart; write 'restart {0}', or change its crash to "
          "'crash {0} forever'",
          node));
    }
  }

  // SOURCE: Redis 7.0.15, clusterManagerMigrateKeysInSlot in src/redis-cli.c.
  void move_keys(const oper::MigrateKeys& move) {
    const std::string& source = move.from.value;
    const protocol::Args query = {"CLUSTER", "GETKEYSINSLOT", std::to_string(move.slot.value),
                                  std::to_string(move.batch)};
    while (true) {
      const protocol::Reply keys = take(make_command_step(source, query)).value();
      if (keys.items.empty()) return;
      protocol::Args migrate = {"MIGRATE", move.to.value, "", "0", std::to_string(move.timeout_ms),
                                "KEYS"};
      for (const protocol::Reply& key : keys.items) migrate.push_back(key.text);
      take(make_command_step(source, migrate));
    }
  }

  std::string describe_node(const std::string& node) try {
    if (!context.is_up(node)) return "is " + cluster::format_status(nodes->status(node));
    const properties::LocalView view = read_view(node);
    const protocol::NodeLine& myself = view.myself();
    if (myself.replica) return "is a replica of " + context.summarize(myself.master_id);
    std::string text = fmt::format(
        "has config epoch {} and {}", myself.epoch,
        myself.slots.empty()
            ? "no slots"
            : "slots " + join(map_to_vector(myself.slots, protocol::format_slot_range), ", "));
    for (const protocol::OpenSlot& open : myself.migrating)
      text += fmt::format("; migrates {} to {}", open.slot, context.summarize(open.id));
    for (const protocol::OpenSlot& open : myself.importing)
      text += fmt::format("; imports {} from {}", open.slot, context.summarize(open.id));
    return view.state_ok ? text : text + "; replies CLUSTERDOWN";
  } catch (const InputError&) {
    return "does not reply";
  }

  const Options options_;
  std::vector<std::function<void(Impl&)>> calls_;
  std::map<std::size_t, sim::FaultInstant> instants_;  // by the number of their call
  std::list<sim::FaultInjector> injectors_;            // A timer can outlast its window.
  std::size_t told_commands_ = 0;                      // of the operators, in the story
  const scenario::StepScope scope_ =
      scenario::make_step_scope(scenario::kInTest, scenario.node_names());
  sim::Random random_ = context.make_random("round trips");
  std::vector<std::pair<sim::Duration, std::string>> lines_;
  std::map<std::pair<std::string, std::string>, sim::Duration> hold_starts_;  // of one-way holds
  std::string problem_;  // of a reply that has arrived during the present step
};

TestCluster::TestCluster(const Options& options) try : impl_(std::make_unique<Impl>(options)) {
} catch (const InputError& error) {
  throw Error(error.what());
}

TestCluster::TestCluster() : TestCluster(Options()) {}

TestCluster::~TestCluster() {
  const std::vector<int> failures = count_failures();
  for (std::size_t i = 0; i < impl_->failures_at_start.size(); ++i) {
    if (failures[i] <= impl_->failures_at_start[i]) continue;
    const std::string text = story();
    if (text != impl_->last_thrown_story) list_reporters()[i].report(text);
  }
}

std::string TestCluster::run(std::string_view text) {
  return impl_->guard([steps = std::string(text)](Impl& self) {
    std::optional<protocol::Reply> reply;
    for (const scenario::Step& step : self.parse(steps)) reply = self.take(step);
    return self.format(reply);
  });
}

std::string TestCluster::send(const std::string& node, const std::vector<std::string>& command) {
  return impl_->guard(
      [=](Impl& self) { return self.format(self.take(self.make_command_step(node, command))); });
}

std::string TestCluster::expect_error(std::string_view text) {
  return impl_->guard([steps = std::string(text)](Impl& self) {
    std::vector<scenario::Step> parsed = self.parse(steps);
    parsed.back().is_optional = true;
    const auto* const read = std::get_if<scenario::ReplyAction>(&parsed.back().action);
    const auto is_read = [&](const scenario::Step& step) {
      const auto* const sent = std::get_if<scenario::SendAction>(&step.action);
      return read && sent && sent->reply_name == read->name;
    };
    if (scenario::Step* const sent = find_last_if(parsed, is_read)) sent->is_optional = true;
    std::optional<protocol::Reply> reply;
    for (const scenario::Step& step : parsed) reply = self.take(step);
    if (reply && reply->is_error()) return self.format(reply);
    throw InputError(fmt::format("'{}' was to get an error reply, but has got {}",
                                 parsed.back().text, reply ? "another" : "none"));
  });
}

TestCluster::Migration TestCluster::migrate(int slot, const std::string& from,
                                            const std::string& to) {
  return impl_->guard([=, this](Impl& self) {
    return Migration(*this, check_slot(slot), self.check_node(from), self.check_node(to));
  });
}

TestCluster::Migration::Migration(TestCluster& cluster, int slot, std::string from, std::string to)
    : cluster_(&cluster), slot_(slot), from_(std::move(from)), to_(std::move(to)) {}

TestCluster::Migration& TestCluster::Migration::step(int number) {
  if (fault_ || traffic_ > 0 || is_atomic_ || is_reshard_)
    throw Error("only run() has a fault, clients or another method; execute single steps first");
  const MigrationRequest request{.slot = check_slot(slot_), .from = from_, .to = to_};
  cluster_->impl_->guard([=](Impl& self) {
    if (number < 1 || number > kLastMigrationStep)
      throw InputError(fmt::format("a migration has no step {}; its steps are 1 to 6", number));
    self.take_migration_step(number, request);
  });
  executed_.push_back(number);
  return *this;
}

TestCluster::Migration& TestCluster::Migration::through_step(int number) {
  if (number < 1 || number > kLastMigrationStep) return step(number);  // which rejects it
  for (int each = 1; each <= number; ++each) {
    if (!contains(executed_, each)) step(each);
  }
  return *this;
}

TestCluster::Migration& TestCluster::Migration::atomically() {
  is_atomic_ = true;
  return *this;
}

TestCluster::Migration& TestCluster::Migration::by_reshard() {
  is_reshard_ = true;
  return *this;
}

TestCluster::Migration& TestCluster::Migration::with_fault(const std::string& steps) {
  return with_fault(steps, {});
}

TestCluster::Migration& TestCluster::Migration::with_fault(const std::string& steps,
                                                           Window window) {
  if (fault_) throw Error("a migration has one fault; separate its steps with ';'");
  fault_ = steps;
  window_ = window;
  return *this;
}

TestCluster::Migration& TestCluster::Migration::with_clients(unsigned commands_per_second) {
  if (commands_per_second == 0 || commands_per_second > scenario::kMaxTraffic)
    throw Error(fmt::format("clients send 1 to {} commands per second", scenario::kMaxTraffic));
  traffic_ = commands_per_second;
  return *this;
}

TestCluster::Result TestCluster::Migration::run() {
  const MigrationRequest request{check_slot(slot_), from_,  to_,     executed_, is_atomic_,
                                 is_reshard_,       fault_, window_, traffic_};
  const Result result =
      cluster_->impl_->guard([=](Impl& self) { return self.run_migration(request); });
  for (int step = 1; result.stop.empty() && step <= kLastMigrationStep; ++step)
    append_if_absent(executed_, step);
  fault_.reset();
  traffic_ = 0;
  window_ = {};
  return result;
}

TestCluster::Result TestCluster::run_tool(const std::string& name) {
  return impl_->guard([=](Impl& self) { return self.run_tool(name); });
}

std::string TestCluster::owner(int slot, const std::string& in_view_of) {
  return impl_->guard([=](Impl& self) { return self.find_owner(check_slot(slot), in_view_of); });
}

std::vector<std::string> TestCluster::claimants(int slot) {
  return impl_->guard([=](Impl& self) { return self.list_claimants(check_slot(slot)); });
}

std::uint64_t TestCluster::config_epoch(const std::string& node) {
  return impl_->guard([=](Impl& self) { return self.read_view(node).config_epoch; });
}

bool TestCluster::holds(std::string_view property) {
  return impl_->guard([name = std::string(property)](Impl& self) { return self.evaluate(name); });
}

TestCluster::Outcome TestCluster::outcome() {
  static_assert(static_cast<int>(Outcome::data_loss) ==
                static_cast<int>(properties::OutcomeKind::data_loss));
  return impl_->guard([](Impl& self) { return self.judge(/*lists_keys=*/false); }).outcome;
}

TestCluster::Ending TestCluster::ending() {
  return impl_->guard([](Impl& self) { return self.judge(/*lists_keys=*/true); });
}

const std::string& TestCluster::dialect() const { return impl_->dialect; }
std::string TestCluster::story() const { return impl_->story(); }

std::string TestCluster::key(int slot, std::string_view name) try {
  const protocol::Slot checked = check_slot(slot);
  return fmt::format("{{{}}}{}", protocol::find_hash_tag({checked, checked}), name);
} catch (const InputError& error) {
  throw Error(error.what());
}

bool TestCluster::add_reporter(Reporter reporter) {
  list_reporters().push_back(reporter);
  return true;
}

std::ostream& operator<<(std::ostream& out, TestCluster::Outcome outcome) {
  return out << properties::outcome_name(static_cast<properties::OutcomeKind>(outcome));
}

}  // namespace slotlab
