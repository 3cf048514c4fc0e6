// The operator state machine.
#include "models/operator/operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <stdexcept>
#include <utility>

#include "models/protocol/command.h"
#include "sim/base/text.h"

namespace slotlab::oper {

namespace {

using protocol::Command;
using protocol::Reply;
using protocol::ReplyMessage;

void check_step(const Step& step) {
  const bool sends = !step.words.empty();
  if (sends == step.move.has_value()) {
    throw std::invalid_argument("step " + step.label + " must either send a command or migrate keys");
  }
  if (step.target == sim::kNoActor)
    throw std::invalid_argument("step " + step.label + ": no target");
  if (step.reaction.retries_max > 254) {
    throw std::invalid_argument("step " + step.label + ": retries must be 0..254");
  }
  if (step.until && step.move) {
    throw std::invalid_argument("step " + step.label + ": 'until' cannot be used when migrating keys");
  }
  if (step.move && (step.move->batch < 1 || step.move->batch > 1000)) {
    throw std::invalid_argument("step " + step.label + ": keys per MIGRATE must be 1..1000");
  }
}

std::vector<std::string> list_words(const MoveKeys& move) {
  return {"CLUSTER", "GETKEYSINSLOT", std::to_string(move.slot), std::to_string(move.batch)};
}

// Converts a reply to the text on which conditions are evaluated.
std::string plain_text(const Reply& reply) {
  switch (reply.type) {
    case Reply::Type::integer:
      return std::to_string(reply.number);
    case Reply::Type::nil:
      return "nil";
    case Reply::Type::array: {
      std::string out;
      for (const Reply& item : reply.items) out += (out.empty() ? "" : " ") + plain_text(item);
      return out;
    }
    case Reply::Type::status:
    case Reply::Type::error:
    case Reply::Type::bulk:
      return reply.text;
  }
  return {};
}

const Answered kNoAnswer;
const Answered kDone{.how = Answered::How::well, .text = {}};

// Builds a MIGRATE command. `address` is the target's host and port when the command is sent, and
// its name when the command is displayed.
std::vector<std::string> migrate_words(const MoveKeys& move, std::vector<std::string> address,
                                       std::string no_key, const std::vector<std::string>& keys) {
  std::vector<std::string> words = {"MIGRATE"};
  words.insert(words.end(), address.begin(), address.end());
  words.insert(words.end(), {std::move(no_key), "0", std::to_string(move.timeout_ms)});
  if (move.replace) words.push_back("REPLACE");
  words.push_back("KEYS");
  words.insert(words.end(), keys.begin(), keys.end());
  return words;
}

}  // namespace

Operator::Operator(ProcedurePtr procedure) {
  if (procedure == nullptr) throw std::invalid_argument("an operator requires a plan");
  follow(std::move(procedure));
  if (procedure_->steps.size() > 20000) throw std::invalid_argument("more than 20000 steps");
  std::set<std::string> labels;
  for (const Step& step : procedure_->steps) {
    check_step(step);
    if (step.only_if && step.only_if->step >= procedure_->steps.size()) {
      throw std::invalid_argument("step " + step.label + " depends on a step that does not exist");
    }
    if (!labels.insert(step.label).second) {
      throw std::invalid_argument("duplicate step label " + step.label);
    }
  }
  if (procedure_->tool) looks_ = procedure_;
  while (state_.finished < procedure_->steps.size() && present().only_if) ++state_.finished;
  if (state_.finished == procedure_->steps.size()) state_.progress = Progress::done;
}

void Operator::follow(ProcedurePtr procedure) {
  Waiting waiting;
  for (std::size_t later = 0; later < procedure->steps.size(); ++later) {
    const std::optional<OnlyIf>& only_if = procedure->steps[later].only_if;
    if (only_if) waiting.emplace_back(only_if->step, static_cast<std::uint16_t>(later));
  }
  std::ranges::sort(waiting);
  waiting_ = std::make_shared<const Waiting>(std::move(waiting));
  procedure_ = std::move(procedure);
}

std::unique_ptr<sim::Actor> Operator::clone() const { return std::make_unique<Operator>(*this); }

void Operator::encode(sim::Encoder& out) const { sim::encode(out, state_); }

void Operator::enabled_steps(std::vector<sim::EnabledStep>& out) const {
  if (!working()) return;
  const Step& step = present();
  sim::EnabledStep next{.code = kNextCommand, .guard = sim::Guard::reachable, .peer = step.target};
  next.fair = procedure_->fair;
  next.delay_min = procedure_->pause_min;
  next.delay_max = procedure_->pause_max;
  if (held_back()) {
    next.code = kLookAtOther;
    next.peer = step.after->who;
    out.push_back(next);
    return;
  }
  if (!state_.waiting) out.push_back(next);
  const bool patient = step.reaction.on_no_answer == OnNoAnswer::wait;
  if (patient && !state_.waiting) return;
  sim::EnabledStep give_up = next;
  give_up.code = kGiveUpWaiting;
  // With OnNoReply::wait, the command is resent only if it was certainly lost.
  give_up.guard = patient ? sim::Guard::dead : sim::Guard::unreachable;
  out.push_back(give_up);
}

void Operator::take(sim::StepCode code, sim::Effects& effects) {
  SIM_ASSERT(working());
  if (code == kLookAtOther) {
    auto question = std::make_shared<Command>();
    question->words = {"FINISHED", std::to_string(present().after->finished)};
    effects.call(present().after->who, std::move(question));
  } else if (code == kNextCommand) {
    SIM_ASSERT(!state_.waiting);
    send(effects);
  } else {
    SIM_ASSERT(code == kGiveUpWaiting);
    const bool patient = present().reaction.on_no_answer == OnNoAnswer::wait;
    if (state_.waiting && !patient) ++state_.connection;  // the reply may still arrive
    unanswered(effects);
  }
}

void Operator::send(sim::Effects& effects) {
  const Step& step = present();
  auto command = std::make_shared<Command>();
  if (!step.move) {
    command->words = step.words;
  } else if (state_.keys.empty()) {
    command->words = list_words(*step.move);
  } else {
    command->words = migrate_words(*step.move, {step.move->host, std::to_string(step.move->port)},
                                   "", state_.keys);
  }
  command->connection = state_.connection;
  state_.waiting = true;
  effects.call(step.target, std::move(command));
}

void Operator::receive(sim::ActorId from, std::uint8_t, const sim::Message& message,
                       sim::Effects& effects) {
  if (const auto* question = dynamic_cast<const Command*>(&message)) {
    const auto steps = read_number<std::uint16_t>(question->words.at(1));
    const bool yes = *steps == 0 ? !working() : state_.finished >= *steps;
    auto answer = std::make_shared<ReplyMessage>();
    answer->reply = yes ? Reply::ok() : Reply::nil();
    effects.reply(from, std::move(answer));
    return;
  }
  if (working() && held_back()) {
    const auto* seen = dynamic_cast<const ReplyMessage*>(&message);
    state_.cleared = seen != nullptr && seen->reply.type == Reply::Type::status;
    return;
  }
  const bool expected = working() && state_.waiting && from == present().target;
  if (expected && dynamic_cast<const protocol::Disconnected*>(&message) != nullptr) {
    unanswered(effects);
    return;
  }
  const auto* answer = dynamic_cast<const ReplyMessage*>(&message);
  if (answer == nullptr || !working() || !state_.waiting || from != present().target ||
      answer->connection != state_.connection) {
    effects.note("unexpected reply ignored");
    return;
  }
  state_.waiting = false;
  if (answer->reply.is_error()) {
    on_reply_error(answer->reply.text, effects);
  } else if (present().move) {
    on_keys_reply(message);
  } else {
    if (looks_ && !state_.planned) {
      read_answer(*looks_->tool, state_.finished, answer->reply.text, answer->reply.number,
                  state_.seen);
    }
    on_command_reply(answer->reply, effects);
  }
}

void Operator::on_command_reply(const Reply& reply, sim::Effects& effects) {
  const bool heeded = present().until || !waiting_->empty();
  const Answered answered{.how = Answered::How::well,
                          .text = heeded ? with_names(plain_text(reply)) : std::string()};
  if (present().until && !meets(answered, *present().until)) {
    try_again_or_stop("condition not met: " + condition_text(*present().until), effects);
  } else {
    finish_step(answered);
  }
}

// Computes the tool's plan from the completed probes and starts it.
void Operator::plan() {
  const std::shared_ptr<const Tool>& tool = looks_->tool;
  ToolPlan plan = plan_of(*tool, state_.seen);
  state_.finished = 0;
  state_.planned = true;
  if (!plan.complaint.empty()) {
    state_.error = plan.complaint;
    end(Progress::refused);
    return;
  }
  Procedure procedure = *looks_;
  procedure.steps = std::move(plan.steps);
  follow(std::make_shared<const Procedure>(std::move(procedure)));
  if (procedure_->steps.empty()) end(Progress::done);
}

// A controller probes again after every step, successful or not, until no work is left. Returns
// false if this operator is not a controller or is still probing.
bool Operator::look_again() {
  if (!looks_ || looks_->tool->kind != ToolKind::controller || !state_.planned) return false;
  follow(looks_);
  state_ = OperatorState{};
  return true;
}

// A GETKEYSINSLOT reply supplies the next batch; an empty batch finishes the step. A MIGRATE reply
// (OK or NOKEY) leads to another GETKEYSINSLOT.
void Operator::on_keys_reply(const sim::Message& message) {
  const Reply& reply = static_cast<const ReplyMessage&>(message).reply;
  const bool listed = state_.keys.empty();
  state_.keys.clear();
  if (!listed) return;
  for (const Reply& item : reply.items) state_.keys.push_back(item.text);
  if (state_.keys.empty()) finish_step(kDone);
}

void Operator::on_reply_error(const std::string& error, sim::Effects& effects) {
  state_.keys.clear();
  for (const std::string& prefix : present().ignores) {
    if (error.rfind(prefix, 0) != 0) continue;
    effects.note("the tool ignores this error");
    finish_step(kDone);
    return;
  }
  switch (present().reaction.on_error) {
    case OnError::stop:
      break;
    case OnError::carry_on:
      effects.note("continues after an error");
      finish_step({.how = Answered::How::error, .text = with_names(error)});
      return;
    case OnError::retry:
      if (may_try_again()) {
        effects.note("will retry");
        return;
      }
      break;
  }
  if (look_again()) {
    effects.note("probes the cluster again");
    return;
  }
  state_.error = error;
  end(Progress::refused);
}

void Operator::no_answer(sim::ActorId, const sim::Message&, sim::Effects& effects) {
  if (held_back()) return;
  ++state_.connection;
  unanswered(effects);
}

void Operator::unanswered(sim::Effects& effects) {
  SIM_ASSERT(working());
  state_.waiting = false;
  state_.keys.clear();
  switch (present().reaction.on_no_answer) {
    case OnNoAnswer::wait:
      effects.note("no reply; will resend the command");
      return;
    case OnNoAnswer::stop:
      if (look_again()) {
        effects.note("no reply; probes the cluster again");
        return;
      }
      effects.note("no reply; aborts");
      end(Progress::stopped);
      return;
    case OnNoAnswer::skip:
      effects.note("no reply; skips to the next step");
      finish_step(kNoAnswer);
      return;
    case OnNoAnswer::retry:
      try_again_or_stop("no reply", effects);
      return;
  }
}

void Operator::try_again_or_stop(const std::string& why, sim::Effects& effects) {
  if (may_try_again()) {
    effects.note(why + "; will retry");
  } else {
    effects.note(why + "; retry limit reached, aborts");
    end(Progress::stopped);
  }
}

bool Operator::may_try_again() {
  const std::uint8_t most = present().reaction.retries_max;
  if (most == 0) return true;
  if (state_.tries >= most) return false;
  ++state_.tries;
  return true;
}

// Enables the later steps whose `only_if` condition matches the current step's result.
void Operator::note_outcome(const Answered& answered) {
  const auto [first, last] =
      std::ranges::equal_range(*waiting_, state_.finished, {}, &Waiting::value_type::first);
  for (auto at = first; at != last; ++at) {
    const std::uint16_t later = at->second;
    if (later > state_.finished && meets(answered, procedure_->steps[later].only_if->condition)) {
      state_.wanted.insert(later);
    }
  }
}

void Operator::finish_step(const Answered& answered) {
  note_outcome(answered);
  state_.wanted.erase(state_.finished);
  ++state_.finished;
  while (state_.finished < procedure_->steps.size() && present().only_if &&
         !state_.wanted.contains(state_.finished)) {
    note_outcome(kNoAnswer);
    ++state_.finished;
  }
  state_.tries = 0;
  state_.cleared = false;
  state_.keys.clear();
  if (state_.finished < procedure_->steps.size()) return;
  if (looks_ && !state_.planned) {
    plan();
  } else if (!look_again()) {
    end(Progress::done);
  }
}

// Clears transient state, so that all executions that end at the same step share one state.
void Operator::end(Progress how) {
  state_.progress = how;
  state_.waiting = state_.cleared = false;
  state_.tries = state_.connection = 0;
  state_.keys.clear();
  state_.wanted.clear();
  if (how == Progress::done) state_.seen.clear();
}

void Operator::stop() {
  SIM_ASSERT(can_stop());
  end(Progress::stopped);
}

sim::Sentence Operator::step_text(sim::StepCode code) const {
  const Step& step = present();
  if (code == kLookAtOther) return {.what = "checks whether " + step.after->text};
  if (code == kGiveUpWaiting) {
    return {.what = fmt::format("gives up waiting for {}", step.target_name)};
  }
  std::string typed = step.typed;
  if (step.move && state_.keys.empty()) {
    typed = joined(list_words(*step.move));
  } else if (step.move) {
    typed = joined(migrate_words(*step.move, {step.move->to_name}, "\"\"", state_.keys));
  }
  // In a key migration step, GETKEYSINSLOT carries the step label and MIGRATE does not.
  return {.to = step.target_name,
          .what = typed,
          .step = state_.keys.empty() ? step.label : std::string()};
}

std::string Operator::message_text(const sim::Message& message) const {
  if (dynamic_cast<const protocol::Disconnected*>(&message) != nullptr) return "connection closed";
  const auto* answer = dynamic_cast<const ReplyMessage*>(&message);
  return answer == nullptr ? Actor::message_text(message)
                           : with_names(protocol::text(answer->reply));
}

std::string Operator::error_text() const { return with_names(state_.error); }

std::string Operator::with_names(std::string_view text) const {
  std::string out(text);
  for (const auto& [id, name] : procedure_->names) {
    for (std::size_t at = out.find(id); at != std::string::npos; at = out.find(id, at)) {
      out.replace(at, id.size(), name);
      at += name.size();
    }
  }
  return out;
}

sim::Fact Operator::progress() const {
  const auto is = [](std::string value, std::string text) {
    return sim::Fact{.subject = "progress", .value = std::move(value), .text = std::move(text)};
  };
  switch (state_.progress) {
    case Progress::done:
      return is("done", "done");
    case Progress::stopped:
      if (state_.finished == 0) return is("aborted", "aborted before the first step");
      return is("aborted", fmt::format("aborted after step {}",
                                       procedure_->steps[state_.finished - 1u].label));
    case Progress::refused:
      if (looks_ == procedure_ && state_.planned) return is("refused", "refused to run: " + error_text());
      return is("refused", fmt::format("step {} refused: {}", present().label, error_text()));
    case Progress::working:
      break;
  }
  sim::Fact working = is(present().label, fmt::format("step {} next", present().label));
  working.routine = true;
  return working;
}

std::vector<sim::Fact> Operator::beliefs() const {
  std::vector<sim::Fact> facts = {progress()};
  if (state_.progress != Progress::working) return facts;
  if (!state_.keys.empty()) {
    facts.push_back(sim::labelled("keys to migrate", joined(state_.keys)));
  }
  if (state_.waiting) facts.push_back(sim::phrase("waits for", present().target_name));
  if (held_back()) facts.push_back(sim::phrase("waits until", present().after->text));
  if (state_.tries > 0)
    facts.push_back(sim::labelled("failed attempts", std::to_string(state_.tries)));
  return facts;
}

}  // namespace slotlab::oper
