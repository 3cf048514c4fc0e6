#include "tools/check/explanation/story.h"

#include <fmt/format.h>

#include "models/properties/names.h"
#include "models/properties/predicates.h"
#include "models/properties/view.h"
#include "models/protocol/key_slot.h"
#include "models/scenario/ranges.h"
#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/check/counterexample/event_clause.h"
#include "tools/check/explanation/need_text.h"

namespace slotlab {
namespace {

using LineKind = StoryLine::Kind;
using Commands = std::vector<const OperatorCommand*>;

// Returns "Step 4", "Steps 1 to 3" or "Steps 2 and 4 of the operator 'mover'". A tool has no steps
// to name.
std::string name_story_steps(const scenario::Scenario& scenario, const std::string& sender,
                             const std::vector<std::string>& labels) {
  const bool is_alone = scenario.operators.size() == 1;
  if (labels.front().empty()) return is_alone ? "The tool" : "The operator '" + sender + "'";
  constexpr std::size_t kMaxListed = 8;
  const auto* const op =
      find_by(scenario.operators, &scenario::OperatorSpec::name, Sourced<std::string>{sender});
  const bool is_long_run = labels.size() > kMaxListed && op &&
                           !std::ranges::search(op->steps, labels, {}, [](auto& step) {
                              return step.label.value;
                            }).empty();
  const bool has_next_digits =
      std::string_view("123456789").find(join(labels, "")) != std::string_view::npos;
  const bool is_range = is_long_run || (labels.size() > 2 && has_next_digits);
  return fmt::format(
      "Step{} {}{}", labels.size() > 1 ? "s" : "",
      is_range ? oper::quote_label(labels.front()) + " to " + oper::quote_label(labels.back())
               : join_with_and(map_to_vector(labels, oper::quote_label)),
      is_alone ? "" : " of the operator '" + sender + "'");
}

bool is_query(const OperatorCommand& command) {
  static const auto kQueries = split_whitespace(
      "COUNTKEYSINSLOT DBSIZE GETKEYSINSLOT GETSLOTMIGRATIONS INFO MYID NODES PING ROLE SHARDS "
      "SLOTS");
  const std::string name = abbreviate_command(command.words);
  return contains(kQueries, name) || name == "MIGRATION STATUS";
}

// Returns what a successful command does, without its subject, or "" if it only lists keys.
std::string describe_command(const OperatorCommand& command, bool is_plural) {
  const std::vector<std::string>& words = command.words;
  const std::string name = abbreviate_command(words);
  const char* const ending = is_plural ? "" : "s";
  if (command.is_migrate()) return fmt::format("send{} keys to {}", ending, words[1]);
  const bool names_itself = words.size() > 4 && words[4] == command.receiver;
  if (name == "SETSLOT IMPORTING")
    return fmt::format("import{} slot {}{}", ending, words[2], names_itself ? " from itself" : "");
  if (name == "SETSLOT MIGRATING")
    return fmt::format("migrate{} slot {}{}", ending, words[2], names_itself ? " to itself" : "");
  if (name == "SETSLOT NODE" && words.size() > 4) {
    return names_itself ? fmt::format("take{} slot {}", ending, words[2])
                        : fmt::format("give{} slot {} to {}", ending, words[2], words[4]);
  }
  if (name == "GETKEYSINSLOT") return {};  // It belongs to the MIGRATE that follows.
  if (is_query(command))
    return fmt::format("{} asked for {}", is_plural ? "are" : "is", join_with_spaces(words));
  return fmt::format("get{} {}", ending, join_with_spaces(words));
}

// Returns "B imports slot 7, and A and C give slot 7 to B", or "" if the commands only list keys.
std::string describe_commands(const Commands& commands) {
  constexpr std::size_t kMaxClauses = 5, kMaxNodes = 4;
  std::vector<std::pair<const OperatorCommand*, std::vector<std::string>>> actions;
  for (const OperatorCommand* each : commands) {
    const std::string action = describe_command(*each, false);
    if (action.empty()) continue;
    if (actions.empty() || describe_command(*actions.back().first, false) != action)
      actions.emplace_back(each, std::vector<std::string>());
    append_if_absent(actions.back().second, each->receiver);
  }
  if (actions.size() > kMaxClauses) {
    return fmt::format("{} succeed. The last: {} {}", format_count(commands.size(), "command"),
                       actions.back().second.back(),
                       describe_command(*actions.back().first, false));
  }
  std::vector<std::string> clauses;
  for (const auto& [command, nodes] : actions) {
    clauses.push_back(
        (nodes.size() > kMaxNodes ? format_count(nodes.size(), "node") : join_with_and(nodes)) +
        " " + describe_command(*command, nodes.size() > 1));
  }
  if (clauses.size() > 1) clauses.back().insert(0, "and ");
  return join(clauses, ", ");
}

std::string describe_slot_end(const Finding& end) {
  if (!end.slot) return end.headline.empty() ? "All keys are served." : make_sentence(end.headline);
  const auto& [slot, owners, holders] = *end.slot;
  const properties::Outcome& outcome = end.outcome;
  const properties::SlotKeys keys = outcome.keys_of(slot);
  std::string text = fmt::format("{} claim{} slot {}.",
                                 owners.empty() ? "No running master" : join_with_and(owners),
                                 owners.size() > 1 ? "" : "s", slot);
  if (!holders.empty() && keys.lost > 0) {
    text += fmt::format(" It has lost {}, and any others are on {}.",
                        format_count(keys.lost, "key"), join_with_and(holders));
  } else if (!holders.empty()) {
    text += fmt::format(" Its keys are on {}.", join_with_and(holders));
  }
  if (!outcome.lost_slots.empty())
    return text + " " + make_sentence(describe_extent(outcome, /*fewer_keys=*/false));
  if (holders.empty() && keys.lost > 0) text += " No running master has its keys.";
  if (owners.empty()) return text + " Commands for it fail.";
  if (contains_slot(outcome.refused_slots, slot)) return text + " Clients get CLUSTERDOWN.";
  if (keys.unreadable + keys.unreadable_writes > 0)
    return text + " Clients do not get to the keys that are on another node.";
  if (keys.lost + keys.lost_writes > 0) return text + " Clients get nil or an old value.";
  if (end.violation.detected_by() == properties::kOneMasterPerShard)
    return text + " " +
           make_sentence(end.headline +
                         ", since a replaced master steps down only when it loses its last slot");
  if (end.has_violation() || outcome.kind() >= OutcomeKind::outage)
    return text + " " + make_sentence(end.headline);
  return text + " Clients are served.";
}

// Whether the command keeps a running node from its other work for long.
bool is_blocking(const OperatorCommand& command, const RunLog& log) {
  return command.is_migrate() && !log.stopped_nodes.contains(command.receiver) &&
         (!command.ended || command.ended->time >= command.sent.time + sim::seconds(1));
}

class StoryTeller {
 public:
  StoryTeller(const scenario::Scenario& scenario, RunLog log)
      : scenario_(scenario), log_(std::move(log)) {}

  std::vector<StoryLine> tell() && {
    for (const StoryLine& fault : log_.faults) add_fault(fault);
    for (const RunLog::Decision& decision : log_.decisions) add_decision(decision);
    for (const OperatorCommand& command : log_.commands) add_trouble(command);
    for (const scenario::OperatorSpec& op : scenario_.operators) add_omissions(op);
    append_range(lines_, log_.needs);
    std::ranges::stable_sort(lines_, {}, &StoryLine::moment);
    return fold_steps();
  }

 private:
  std::string name(const OperatorCommand& command) const {
    return name_story_steps(scenario_, command.sender, {command.step});
  }

  void add(OperatorCommand::Moment at, LineKind kind, const std::string& clause) {
    const std::string text = make_sentence(clause);  // A retry says nothing new.
    if (!contains(lines_, text, &StoryLine::text))
      lines_.push_back({at.time, text, kind, at.moment});
  }

  static bool is_pending(const OperatorCommand& command, std::uint64_t moment) {
    return command.sent.moment < moment && (!command.ended || moment < command.ended->moment);
  }

  void add_fault(StoryLine fault) {
    const OperatorCommand* const pending = find_first_if(
        log_.commands, [&](const auto& each) { return is_pending(each, fault.moment); });
    if (pending && !pending->step.empty() && lines_.empty())
      fault.text.insert(0, "During step " + oper::quote_label(pending->step) + ", ");
    fault.text = make_sentence(fault.text);
    lines_.push_back(std::move(fault));
  }

  // A binary shows the effect of SETSLOT when it saves it, which can be after its reply.
  const OperatorCommand* find_command(const RunLog::Decision& decision) const {
    using protocol::Effect, protocol::Trigger;
    const protocol::Reason& reason = decision.reason;
    const std::uint64_t moment = decision.line.moment;
    const bool opens_slot =
        reason.effect == Effect::start_import || reason.effect == Effect::start_migration;
    const bool is_by_command =
        reason.trigger == Trigger::command || reason.trigger == Trigger::unknown;
    const bool is_setslot = reason.trigger == Trigger::setslot || (opens_slot && is_by_command);
    return find_last_if(log_.commands, [&](const OperatorCommand& each) {
      if (each.sent.moment > moment) return false;
      if (reason.trigger == Trigger::migrate) return each.is_migrate();
      return each.receiver == reason.node &&
             (each.sent.moment == moment || (is_setslot && contains(each.words, "SETSLOT")) ||
              (reason.trigger == Trigger::command && is_pending(each, moment)));
    });
  }

  // The decision of a node tells the command that has caused it, unless it adds nothing to that.
  void add_decision(const RunLog::Decision& decision) {
    using enum protocol::Effect;
    StoryLine line = decision.line;
    const protocol::Reason& reason = decision.reason;
    const std::uint64_t* const recovery = find_or_null(log_.recoveries, reason.peer);
    if (reason.effect == promote && reason.trigger == protocol::Trigger::election && recovery &&
        *recovery <= line.moment)
      line.text =
          make_sentence(line.text) +
          fmt::format(
              " {} is back, but a master stays marked as failed for twice the node timeout.",
              reason.peer);
    const OperatorCommand* const command = find_command(decision);
    if (command == nullptr) return add({line.moment, *line.time}, line.kind, line.text);
    if (!command->error.empty() && line.moment == command->ended->moment) {
      told_.insert(command);
      return add(
          *command->ended, LineKind::refusal,
          fmt::format("{}: {} The reply to {} is \"{}\"", name(*command), make_sentence(line.text),
                      abbreviate_command(command->words), command->error));
    }
    if (command->has_succeeded()) {
      if (contains(std::array{start_import, start_migration, store_key}, reason.effect) &&
          !decision.has_more_reasons)
        return;
      const bool only_closes = reason.effect == end_import || reason.effect == end_migration;
      if (only_closes && contains(command->words, "NODE") && !decision.has_more_reasons) return;
      told_.insert(command);
      // A window for faults opens in the instant in which its step ends.
      if (contains(log_.faults, line.moment, &StoryLine::moment) && line.moment > 0) --line.moment;
      if (line.moment > command->ended->moment)
        std::tie(line.moment, line.time) = std::pair(command->sent.moment, command->sent.time);
    }
    add({line.moment, *line.time}, LineKind::step, name(*command) + ": " + line.text);
  }

  void add_block(const OperatorCommand& command) {
    const sim::Duration length{command.ended ? command.ended->time.us - command.sent.time.us : 0};
    OperatorCommand::Moment start = command.sent;
    for (const StoryLine& fault : log_.faults | std::views::take(1)) {
      if (is_pending(command, fault.moment)) start = {fault.moment, *fault.time};
    }
    std::string timeout;  // It is the last number before any KEYS.
    for (const std::string& word : command.words | std::views::take(5)) {
      if (const auto ms = read_digits<std::uint32_t>(word))
        timeout = ", with a timeout of " + format_time(sim::milliseconds(*ms));
    }
    add(start, LineKind::block,
        fmt::format("{}: {} is blocked in MIGRATE to {}{}{}. It answers no other node meanwhile",
                    name(command), command.receiver, command.words[1],
                    command.ended ? " for " + format_time(length) : "", timeout));
  }

  void add_trouble(const OperatorCommand& command) {
    if (is_blocking(command, log_)) add_block(command);
    if (command.has_succeeded() || told_.contains(&command)) return;
    const std::string subject = name(command) + ": " + command.receiver;
    const std::string object = abbreviate_command(command.words);
    if (!command.has_reply)
      return add(command.ended.value_or(command.sent), LineKind::step,
                 subject + " does not reply" + (object.empty() ? "" : " to " + object));
    add(*command.ended, LineKind::refusal,
        fmt::format("{} answers {} with \"{}\"", subject, object, command.error));
  }

  // Adds the steps that the operator skips, and where it stops.
  void add_omissions(const scenario::OperatorSpec& op) {
    const std::string& sender = op.name.value;
    const auto is_own = [&](const OperatorCommand& each) { return each.sender == sender; };
    const OperatorCommand* const last = find_last_if(log_.commands, is_own);
    OperatorCommand::Moment end =
        last ? last->ended.value_or(last->sent) : OperatorCommand::Moment();
    // Its last command can precede the fault that keeps it from going on.
    if (!log_.faults.empty() && log_.faults.front().moment > end.moment &&
        (!last || last->error.empty()))
      end = {log_.faults.front().moment, *log_.faults.front().time};
    std::vector<std::string> labels, skipped;
    for (const oper::PlanStep& step : op.steps) append_if_absent(labels, step.base_label());
    const auto add_skipped = [&](OperatorCommand::Moment at) {
      if (skipped.empty()) return;
      add(at, LineKind::step,
          name_story_steps(scenario_, sender, skipped) +
              (skipped.size() > 1 ? " are skipped" : " is skipped"));
      skipped.clear();
    };
    for (const std::string& label : op.tool ? std::vector<std::string>() : labels) {
      const OperatorCommand* const first = find_first_if(
          log_.commands, [&](const auto& each) { return is_own(each) && each.step == label; });
      first ? add_skipped(first->sent) : skipped.push_back(label);
    }
    const OperatorStop* const stop = find_or_null(log_.stops, sender);
    if (stop == nullptr) return add_skipped(end);
    if (stop->empty()) return;  // A fault has stopped it, or the run ends before it does.
    add(end, LineKind::step,
        fmt::format("the {} stops {}",
                    scenario_.operators.size() > 1 ? "operator '" + sender + "'" : "procedure",
                    last && !last->error.empty() ? stop->place : stop->text()));
  }

  // Returns the lines, and between them one for each series of ordinary commands of an operator.
  std::vector<StoryLine> fold_steps() const {
    std::vector<StoryLine> story;
    std::set<std::pair<std::string, std::string>> named;  // operators and their steps
    auto next = log_.commands.begin();
    const auto fold_until = [&](std::uint64_t moment) {
      for (Commands series; next != log_.commands.end() && next->sent.moment < moment;) {
        const OperatorCommand& command = *next++;
        const bool is_new = named.emplace(command.sender, command.step).second;
        const bool is_notable = !is_query(command) || (is_new && !command.step.empty());
        if (command.has_succeeded() && !told_.contains(&command) && is_notable)
          series.push_back(&command);
        const bool goes_on = next != log_.commands.end() && next->sent.moment < moment &&
                             next->sender == command.sender;
        if (!goes_on && !series.empty()) story.push_back(fold(std::exchange(series, {})));
      }
    };
    for (const StoryLine& line : lines_) {
      fold_until(line.moment);
      story.push_back(line);
    }
    fold_until(UINT64_MAX);
    return story;
  }

  StoryLine fold(const Commands& series) const {
    std::vector<std::string> labels;
    for (const OperatorCommand* each : series) append_if_absent(labels, each->step);
    const OperatorCommand& last = *series.back();
    std::string text = describe_commands(series);
    if (text.empty()) text = last.receiver + " lists the keys to move";
    return {last.sent.time,
            make_sentence(name_story_steps(scenario_, last.sender, labels) + ": " + text),
            LineKind::step, last.sent.moment};
  }

  const scenario::Scenario& scenario_;
  const RunLog log_;
  std::vector<StoryLine> lines_;
  std::set<const OperatorCommand*> told_;  // by the decision that they have caused
};

}  // namespace

void tell_story(const scenario::Scenario& scenario, RunLog log, Finding& finding) {
  for (const OperatorCommand& command : log.commands) {
    const auto replaces_it = [&](const RunLog::Decision& each) {
      return each.reason.effect == protocol::Effect::promote &&
             each.reason.trigger == protocol::Trigger::election &&
             each.reason.peer == command.receiver;
    };
    const auto is_later_step = [&](const OperatorCommand& each) {
      return &each > &command && each.sender == command.sender && each.step != command.step;
    };
    const auto is_success = [&](const OperatorCommand& each) {
      return &each > &command && each.step == command.step && each.receiver == command.receiver &&
             each.has_succeeded();
    };
    finding.has_replaced_blocked_node |=
        is_blocking(command, log) && std::ranges::any_of(log.decisions, replaces_it);
    finding.has_ignored_error |= !command.error.empty() &&
                                 std::ranges::any_of(log.commands, is_later_step) &&
                                 std::ranges::none_of(log.commands, is_success);
  }
  std::ranges::stable_sort(log.faults, {}, &StoryLine::moment);
  finding.story = StoryTeller(scenario, std::move(log)).tell();
  finding.story.push_back({{}, describe_slot_end(finding), LineKind::end, UINT64_MAX});
}

std::optional<protocol::Slot> select_followed_slot(const scenario::Scenario& scenario,
                                                   const properties::Violation& violation) {
  const protocol::SlotRanges moved =
      protocol::intersect_ranges(protocol::kEverySlot, scenario::list_moved_slots(scenario));
  if (count_slots(moved) != 1) {
    if (!violation.key.empty()) return protocol::key_slot(violation.key);
    if (violation.slots && violation.anchor_owner.empty()) return violation.slots->first;
  }
  return moved.empty() ? std::nullopt : std::optional(moved.front().first);
}

std::optional<SlotState> inspect_slot(const properties::ActorRoles& roles,
                                      const sim::SystemView& view, protocol::Slot slot) {
  const std::optional<protocol::SlotClass> slot_class = roles.slots.find_class(slot);
  if (!slot_class) return std::nullopt;
  SlotState state{slot};
  for (const sim::ActorId id : roles.nodes) {
    const node::NodeState& node = properties::node_state(view, id);
    if (properties::status(view, id) > sim::Status::paused || !properties::is_master(node.config))
      continue;
    if (properties::claims(node.config, *slot_class))
      state.owners.push_back(view.system().name(id));
    if (!node.keys[*slot_class].empty()) state.holders.push_back(view.system().name(id));
  }
  return state;
}

}  // namespace slotlab
