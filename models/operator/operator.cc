#include "models/operator/operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "models/protocol/packet.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

using protocol::Reply;
using protocol::ReplyMessage;

void check_step(const PlanStep& step, const Binding& binding) {
  const auto require = [&](bool condition, const char* message) {
    if (!condition) throw std::invalid_argument("step " + step.label.value + ": " + message);
  };
  require(step.send.has_value() != step.move.has_value(),
          "must either send a command or migrate keys");
  require(step.error_policy.max_retries <= 254, "retries must be 0..254");
  require(!step.wait_for || binding.dependencies.contains(step.wait_for->value),
          "waits for an unknown operator or step");
  if (step.move) {
    require(!step.until, "'until' cannot be used when migrating keys");
    require(step.expect.empty(), "'expect' cannot be used when migrating keys");
    require(step.move->batch >= 1 && step.move->batch <= 1000, "keys per MIGRATE must be 1..1000");
    binding.find_node(step.move->to.value);  // throws if the node is unknown
  } else {
    require(!step.send->args.empty(), "the command is empty");
    for (const CommandArg& arg : step.send->args) {
      if (arg.is_node()) binding.find_node(arg.text);
    }
  }
}

const StepResult kNoReply;
const StepResult kSuccess{.status = StepResult::Status::ok, .text = {}};

}  // namespace

Operator::Operator(Plan plan, OperatorConfig config)
    : config_(std::make_shared<const OperatorConfig>(std::move(config))) {
  for (const PlanStep& step : plan) check_step(step, config_->binding);
  set_plan(std::move(plan));
  if (config_->tool) tool_ = {config_, &*config_->tool};
  while (state_.finished < plan_->steps.size() && current_step().only_if) ++state_.finished;
  if (state_.finished == plan_->steps.size()) state_.progress = Progress::done;
}

void Operator::set_plan(Plan plan, std::string final_error) {
  SIM_ASSERT(final_error.empty() || !plan.empty());
  BoundPlan bound;
  bound.final_error = std::move(final_error);
  bound.is_probe = config_->tool && !state_.planned;
  std::map<std::string_view, std::uint32_t> indices;  // by label
  for (std::uint32_t i = 0; i < plan.size(); ++i) {
    if (!indices.emplace(plan[i].label.value, i).second)
      throw std::invalid_argument("duplicate step label " + plan[i].label.value);
  }
  for (std::uint32_t i = 0; i < plan.size(); ++i) {
    const PlanStep& step = plan[i];
    bound.targets.push_back(config_->binding.find_node(step.to.value).actor);
    bound.records_epochs |=
        contains(list_conditions(step), Condition::Test::knows_epoch, &Condition::test);
    if (!step.only_if) continue;
    const std::uint32_t* const earlier = find_or_null(indices, step.only_if->step.value);
    if (earlier == nullptr) {
      throw std::invalid_argument("step " + step.label.value + " depends on an unknown step");
    }
    bound.dependents.emplace(*earlier, i);
  }
  bound.steps = std::move(plan);
  plan_ = std::make_shared<const BoundPlan>(std::move(bound));
}

const Dependency& Operator::current_dependency() const {
  return config_->binding.dependencies.at(current_step().wait_for->value);
}

std::vector<CommandArg> Operator::next_args(const std::vector<std::string>& migrate_options) const {
  const PlanStep& step = current_step();
  if (step.send) return step.send->args;
  return state_.keys.empty() ? make_getkeys_args(*step.move)
                             : make_migrate_args(*step.move, state_.keys, migrate_options);
}

std::unique_ptr<sim::Actor> Operator::clone() const { return std::make_unique<Operator>(*this); }

void Operator::encode(sim::Encoder& out) const { sim::encode(out, state_); }

void Operator::enabled_steps(std::vector<sim::EnabledStep>& out) const {
  if (!is_running()) return;
  const PlanStep& step = current_step();
  sim::EnabledStep next{
      .code = kNextCommand, .guard = sim::Guard::reachable, .peer = current_target()};
  next.fair = config_->fair;
  next.delay_min = config_->min_pause;
  next.delay_max = config_->max_pause;
  for (const std::uint8_t node : state_.tied_nodes) {
    next.code = kPreferNode + node;
    next.guard = sim::Guard::none;
    next.peer = sim::kNoActor;
    out.push_back(next);
  }
  if (!state_.tied_nodes.empty()) return;
  if (is_blocked_on_dependency()) {
    next.code = kPollDependency;
    next.peer = current_dependency().actor;
    out.push_back(next);
    return;
  }
  if (state_.late_reply) {
    out.push_back({.code = kReceiveReply});
    out.push_back({.code = kGiveUpWaiting,
                   .guard = sim::Guard::partitioned,
                   .peer = next.peer,
                   .fair = false});
    return;
  }
  if (!state_.waiting) {
    out.push_back(next);
    if (contains(config_->partitioned_nodes, next.peer) && has_effect())
      out.push_back({.code = kDelayReply, .guard = next.guard, .peer = next.peer, .fair = false});
  }
  const bool waits_indefinitely = step.error_policy.on_no_reply == OnNoReply::wait;
  if (waits_indefinitely && !state_.waiting) return;
  sim::EnabledStep give_up = next;
  give_up.code = kGiveUpWaiting;
  // With OnNoReply::wait, the command is resent only if it was certainly lost.
  give_up.guard = waits_indefinitely ? sim::Guard::dead : sim::Guard::unreachable;
  out.push_back(give_up);
  // A step abandons at most one command, so that unlimited retries do not fill the link.
  if (state_.waiting || state_.has_abandoned || !contains(config_->linked_nodes, next.peer) ||
      !has_effect())
    return;
  give_up.code = kAbandonCommand;
  give_up.guard = sim::Guard::unresponsive;
  give_up.fair = false;  // The command may never leave the sender's host.
  out.push_back(give_up);
}

bool Operator::has_effect() const {
  const PlanStep& step = current_step();
  if (step.move) return !state_.keys.empty();  // MIGRATE, as opposed to GETKEYSINSLOT
  return !config_->is_query || !config_->is_query(*step.send);
}

void Operator::take(sim::StepCode code, sim::Effects& effects) {
  SIM_ASSERT(is_running());
  if (code == kPollDependency) {
    auto query = std::make_shared<protocol::Command>();
    query->args = {"FINISHED", std::to_string(current_dependency().finished)};
    effects.call(current_dependency().actor, std::move(query));
  } else if (code == kNextCommand || code == kDelayReply) {
    SIM_ASSERT(!state_.waiting);
    state_.waiting = true;
    state_.delays_reply = code == kDelayReply;
    effects.call(current_target(), make_command());
  } else if (code == kReceiveReply) {
    on_reply(std::exchange(state_.late_reply, std::nullopt).value(), effects);
  } else if (code == kAbandonCommand) {
    effects.send(current_target(), protocol::kAbandoned, make_command());
    ++state_.connection;
    state_.has_abandoned = true;
    on_missing_reply(effects);
  } else if (code >= kPreferNode) {
    record_winner(static_cast<std::uint8_t>(code - kPreferNode),
                  std::exchange(state_.tied_nodes, {}), state_.precedence);
    state_.dependency_met = false;
    start_tool_plan();
  } else {
    SIM_ASSERT(code == kGiveUpWaiting);
    const bool waits_indefinitely = current_step().error_policy.on_no_reply == OnNoReply::wait;
    // The connection is broken, or its reply may still arrive.
    if (state_.late_reply || (state_.waiting && !waits_indefinitely)) ++state_.connection;
    on_missing_reply(effects);
  }
}

sim::MessagePtr Operator::make_command() const {
  auto command = std::make_shared<protocol::Command>();
  command->args = config_->binding.resolve(next_args(config_->migrate_options));
  command->connection = state_.connection;
  return command;
}

void Operator::receive(sim::ActorId from, std::uint8_t, const sim::Message& message,
                       sim::Effects& effects) {
  if (const auto* query = dynamic_cast<const protocol::Command*>(&message)) {
    const auto steps = read_number<std::uint32_t>(query->args.at(1));
    const bool satisfied = *steps == 0 ? !is_running() : state_.finished >= *steps;
    auto response = std::make_shared<ReplyMessage>();
    response->reply = satisfied ? Reply::ok() : Reply::nil();
    effects.reply(from, std::move(response));
    return;
  }
  if (is_running() && is_blocked_on_dependency() && from == current_dependency().actor) {
    const auto* poll_reply = dynamic_cast<const ReplyMessage*>(&message);
    state_.dependency_met = poll_reply != nullptr && poll_reply->reply.type == Reply::Type::status;
    return;
  }
  const bool expected = is_running() && state_.waiting && from == current_target();
  if (expected && dynamic_cast<const protocol::Disconnected*>(&message) != nullptr) {
    on_missing_reply(effects);
    return;
  }
  const auto* response = dynamic_cast<const ReplyMessage*>(&message);
  if (response == nullptr || !expected || response->connection != state_.connection) {
    effects.note("unexpected reply ignored");
    return;
  }
  // The state does not encode `is_unmodelled`, so such a reply is never kept.
  if (std::exchange(state_.delays_reply, false) && !response->reply.is_unmodelled) {
    state_.late_reply = response->reply;
  } else {
    on_reply(response->reply, effects);
  }
}

void Operator::on_reply(const Reply& reply, sim::Effects& effects) {
  state_.waiting = false;
  if (reply.is_error()) {
    on_reply_error(reply.text, effects);
    state_.is_error_unmodelled = is_refused() && reply.is_unmodelled;
  } else if (current_step().move) {
    on_move_reply(reply, effects);
  } else {
    if (tool_ && !state_.planned)
      record_probe_reply(*tool_, state_.finished, reply.text, reply.number, state_.snapshots);
    on_command_reply(reply, effects);
  }
}

void Operator::on_command_reply(const Reply& reply, sim::Effects& effects) {
  const PlanStep& step = current_step();
  const bool needs_text =
      step.until || !step.expect.empty() || !plan_->dependents.empty() || plan_->records_epochs;
  const StepResult result{
      .status = StepResult::Status::ok,
      .text = needs_text ? config_->binding.replace_ids_with_names(flatten_reply(reply))
                         : std::string()};
  if (plan_->records_epochs) record_reported_epoch(result.text, state_.epochs);
  for (const Condition& condition : step.expect) {
    if (matches(result, condition, state_.epochs)) continue;
    on_reply_error("condition not met: " + format_condition(condition), effects);
    return;
  }
  if (step.until && !matches(result, *step.until, state_.epochs)) {
    last_poll_ = std::make_shared<const std::string>(result.text);
    const std::string reason = "condition not met: " + format_condition(*step.until);
    effects.note(reason + "; " + retry_or_abort());
  } else {
    finish_step(result);
  }
}

// Computes the tool's plan from the completed probes and starts it.
void Operator::start_tool_plan() {
  ToolPlan tool_plan = compute_plan(*tool_, state_.snapshots, state_.precedence);
  if (tool_plan.probes_again) return restart_probing();
  state_.finished = 0;
  if (config_->varies_ties && tool_plan.error.empty() && !tool_plan.tied_nodes.empty()) {
    state_.tied_nodes = std::move(tool_plan.tied_nodes);
    state_.dependency_met = true;  // as when the first probe was sent
    return;
  }
  state_.planned = true;
  state_.has_missed_master |= tool_plan.has_missed_master;
  idle_reason_ =
      tool_plan.error.empty() ? tool_plan.idle_reason : "it stops with \"" + tool_plan.error + '"';
  if (!tool_plan.error.empty()) {
    state_.error = tool_plan.error;
    end(Progress::refused);
    return;
  }
  set_plan(std::move(tool_plan.steps), std::move(tool_plan.final_error));
  append_range(state_.found_slots, tool_plan.found_slots);
  if (plan_->steps.empty()) finish_plan();
}

void Operator::restart_probing() {
  state_.finished = 0;
  state_.planned = false;
  set_plan(make_probe_steps(*tool_));
  state_.snapshots.clear();
  state_.dependency_met = true;  // as when the first probe was sent
}

void Operator::finish_plan() {
  if (!plan_->final_error.empty()) {
    --state_.finished;  // A refusal belongs to a step.
    state_.error = plan_->final_error;
    return end(Progress::refused);
  }
  if (state_.begun_slots == state_.found_slots.size()) return end(Progress::done);
  auto next = std::make_shared<Tool>(*tool_);
  next->finds_slots = false;
  next->slot = state_.found_slots[state_.begun_slots++];
  tool_ = std::move(next);
  restart_probing();
}

// The step alternates between GETKEYSINSLOT and MIGRATE, and ends when no key is listed.
void Operator::on_move_reply(const Reply& reply, sim::Effects& effects) {
  if (state_.keys.empty() && reply.type == Reply::Type::array) {
    state_.keys = map_to_vector(reply.items, &Reply::text);
    if (state_.keys.empty()) finish_step(kSuccess);
  } else if (!state_.keys.empty() && (reply == Reply::ok() || reply == Reply::status("NOKEY"))) {
    state_.keys.clear();
  } else {
    on_reply_error("unexpected reply", effects);
  }
}

void Operator::on_reply_error(const std::string& error, sim::Effects& effects) {
  state_.keys.clear();
  const auto is_prefix = [&](const std::string& prefix) { return error.starts_with(prefix); };
  const OnError policy = current_step().error_policy.on_error;
  if (std::ranges::any_of(current_step().ignored_errors, is_prefix)) {
    effects.note("the tool ignores this error");
    finish_step(kSuccess);
  } else if (policy == OnError::proceed) {
    effects.note("continues after an error");
    finish_step({.status = StepResult::Status::error,
                 .text = config_->binding.replace_ids_with_names(error)});
  } else if (policy == OnError::retry && consume_retry()) {
    effects.note("will retry");
  } else {
    state_.error = error;
    end(Progress::refused);
  }
}

void Operator::on_call_failed(sim::ActorId, const sim::Message& request, sim::Effects& effects) {
  if (!is_running() || is_blocked_on_dependency()) return;
  // On real nodes, a connection can fail after the operator has stopped waiting for it.
  const auto* command = dynamic_cast<const protocol::Command*>(&request);
  if (command != nullptr && command->connection != state_.connection) return;
  ++state_.connection;
  on_missing_reply(effects);
}

void Operator::on_missing_reply(sim::Effects& effects) {
  SIM_ASSERT(is_running());
  state_.waiting = state_.delays_reply = false;
  state_.late_reply.reset();
  state_.keys.clear();
  switch (current_step().error_policy.on_no_reply) {
    case OnNoReply::wait:
      effects.note("no reply; will resend the command");
      return;
    case OnNoReply::stop:
      effects.note("no reply; aborts");
      end(Progress::aborted);
      return;
    case OnNoReply::skip:
      effects.note("no reply; skips to the next step");
      finish_step(kNoReply);
      return;
    case OnNoReply::retry:
      effects.note("no reply; {}", retry_or_abort());
      return;
  }
}

const char* Operator::retry_or_abort() {
  if (consume_retry()) return "will retry";
  end(Progress::aborted);
  return "retry limit reached, aborts";
}

bool Operator::consume_retry() {
  const std::uint8_t limit = current_step().error_policy.max_retries;
  if (limit == 0) return true;
  if (state_.failed_attempts >= limit) return false;
  ++state_.failed_attempts;
  return true;
}

// Enables the later steps whose `only_if` condition matches the current step's result.
void Operator::record_result(const StepResult& result) {
  const auto [first, last] = plan_->dependents.equal_range(state_.finished);
  for (auto pos = first; pos != last; ++pos) {
    const std::uint32_t later = pos->second;
    if (later > state_.finished &&
        matches(result, plan_->steps[later].only_if->condition, state_.epochs)) {
      state_.enabled_conditionals.insert(later);
    }
  }
}

void Operator::finish_step(const StepResult& result) {
  record_result(result);
  last_poll_.reset();
  const bool may_ignore = !tool_ && current_step().error_policy.on_error == OnError::proceed;
  state_.succeeded_step.reset();
  if (may_ignore && result.status == StepResult::Status::ok)
    state_.succeeded_step = state_.finished;
  state_.enabled_conditionals.erase(state_.finished);
  ++state_.finished;
  while (state_.finished < plan_->steps.size() && current_step().only_if &&
         !state_.enabled_conditionals.contains(state_.finished)) {
    record_result(kNoReply);
    ++state_.finished;
  }
  state_.failed_attempts = 0;
  state_.dependency_met = state_.has_abandoned = false;
  state_.keys.clear();
  if (state_.finished < plan_->steps.size()) return;
  if (tool_ && !state_.planned) {
    start_tool_plan();
  } else {
    finish_plan();
  }
}

// Clears transient state, so that all executions that end at the same step share one state.
void Operator::end(Progress outcome) {
  state_.progress = outcome;
  state_.waiting = state_.dependency_met = state_.has_abandoned = state_.delays_reply = false;
  state_.late_reply.reset();
  state_.failed_attempts = state_.connection = 0;
  state_.keys.clear();
  state_.epochs.clear();
  state_.enabled_conditionals.clear();
  state_.tied_nodes.clear();
  if (outcome != Progress::done) return;
  state_.snapshots.clear();
  state_.precedence.clear();
}

void Operator::abort() {
  SIM_ASSERT(can_abort());
  end(Progress::aborted);
}

sim::EventLabel Operator::describe_step(sim::StepCode code) const {
  const PlanStep& step = current_step();
  if (code == kPollDependency) {
    return {.description = "checks whether " + current_dependency().description,
            .id = {.args = {"poll", step.label.value}}};
  }
  if (code == kGiveUpWaiting) {
    return {.description = fmt::format("gives up waiting for {}", step.to.value),
            .id = {.args = {"give-up", step.to.value}}};
  }
  if (code == kReceiveReply) {
    return {.description = fmt::format("receives the reply of {}", step.to.value),
            .id = {.args = {"receive", step.to.value}}};
  }
  if (code >= kPreferNode) {
    const std::string& node = tool_->nodes[code - kPreferNode].name;
    return {.description = fmt::format("prefers {0} in a tie, as if started on {0}", node),
            .id = {.args = {"prefer", node}}};
  }
  const std::vector<CommandArg> args = next_args();
  const std::string text = step.send ? step.send->command_text.value : format_args(args);
  if (code == kAbandonCommand) {
    return {.description = fmt::format("sends {} to {}, and gives up", text, step.to.value),
            .id = {.args = {"abandon", step.to.value}}};
  }
  // In a key migration step, only GETKEYSINSLOT carries the step label.
  sim::EventLabel label{.to = step.to.value,
                        .description = text,
                        .step = state_.keys.empty() ? step.label.value : std::string()};
  for (const CommandArg& arg : args) label.id.args.push_back(arg.text);
  if (code == kDelayReply) {
    label.description += " (the reply is slow)";
    label.id.variant = 1;
  }
  return label;
}

std::string Operator::describe_message(const sim::Message& message) const {
  if (dynamic_cast<const protocol::Disconnected*>(&message) != nullptr) return "connection closed";
  const auto* response = dynamic_cast<const ReplyMessage*>(&message);
  return response == nullptr
             ? Actor::describe_message(message)
             : config_->binding.replace_ids_with_names(protocol::to_text(response->reply));
}

std::string Operator::format_error() const {
  return config_->binding.replace_ids_with_names(state_.error);
}

std::optional<std::string> Operator::excerpt_last_poll() const {
  if (!last_poll_) return std::nullopt;
  return excerpt_reply(*last_poll_, current_step().until.value());
}

sim::Fact Operator::make_progress_fact() const {
  const auto make_fact = [](std::string value, std::string text) {
    return sim::Fact{.subject = "progress", .value = std::move(value), .text = std::move(text)};
  };
  switch (state_.progress) {
    case Progress::done:
      return make_fact("done", "done");
    case Progress::aborted:
      if (state_.finished == 0) return make_fact("aborted", "aborted before the first step");
      return make_fact("aborted", fmt::format("aborted after step {}",
                                              plan_->steps[state_.finished - 1u].label.value));
    case Progress::refused:
      if (plan_->is_probe) return make_fact("refused", "refused to run: " + format_error());
      return make_fact("refused", fmt::format("step {} refused: {}", current_step().label.value,
                                              format_error()));
    case Progress::running:
      break;
  }
  sim::Fact fact = make_fact(current_step().label.value,
                             fmt::format("step {} next", current_step().label.value));
  fact.routine = true;
  return fact;
}

std::vector<sim::Fact> Operator::local_view() const {
  std::vector<sim::Fact> facts = {make_progress_fact()};
  facts.front().essential = true;
  if (state_.progress != Progress::running) return facts;
  if (!state_.keys.empty()) {
    facts.push_back(sim::make_labelled_fact("keys to migrate", join_with_spaces(state_.keys)));
  }
  if (state_.waiting) facts.push_back(sim::make_phrase_fact("waits for", current_step().to.value));
  if (is_blocked_on_dependency())
    facts.push_back(sim::make_phrase_fact("waits until", current_dependency().description));
  if (state_.failed_attempts > 0)
    facts.push_back(
        sim::make_labelled_fact("failed attempts", std::to_string(state_.failed_attempts)));
  return facts;
}

}  // namespace slotlab::oper
