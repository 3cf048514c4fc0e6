#include "tools/cli/commands/step/disabled_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <deque>
#include <set>
#include <sstream>

#include "sim/base/quantities.h"
#include "sim/base/text.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kMaxReasonLines = 8;

sim::ActorId actor_id(std::size_t index) { return sim::ActorId{static_cast<std::uint8_t>(index)}; }

const char* format_actor_status(sim::Status status) {
  switch (status) {
    case sim::Status::up:
      return "up";
    case sim::Status::paused:
      return "paused";
    case sim::Status::down:
      return "down";
    case sim::Status::permanently_down:
      return "permanently down";
  }
  return "";
}

struct EventQuery {
  const sim::World& world;
  const std::string& query;
  std::vector<std::string> lines;

  const sim::System& system() const { return world.system(); }
  const sim::Environment& env() const { return world.environment(); }
  sim::Status status(sim::ActorId id) const { return env().status[sim::index(id)]; }
  bool matches(const std::string& label) const { return matches_keywords(label, query); }
  void add_reason(const std::string& label, const std::string& reason) {
    lines.push_back(fmt::format("not enabled: {}: {}", label, reason));
  }
};

// Explains why `from` cannot reach `to`.
std::string explain_unreachable(const EventQuery& context, sim::ActorId from, sim::ActorId to) {
  if (context.status(to) != sim::Status::up) {
    return fmt::format("{} is {}", context.system().name(to),
                       format_actor_status(context.status(to)));
  }
  return fmt::format("{} and {} are partitioned", context.system().name(from),
                     context.system().name(to));
}

std::string explain_disabled_step(const EventQuery& context, sim::ActorId id,
                                  const sim::EnabledStep& enabled) {
  const sim::System& system = context.system();
  if (context.status(id) != sim::Status::up) {
    return fmt::format("{} is {}", system.name(id), format_actor_status(context.status(id)));
  }
  if (enabled.budget != sim::kNoBudget) {
    const sim::StepBudget& budget = system.spec().step_budgets[enabled.budget];
    if (context.env().steps_used[enabled.budget] >= budget.max_count) {
      return fmt::format("the scenario's budget of {} for '{}' is exhausted", budget.max_count,
                         budget.name);
    }
  }
  if (enabled.guard == sim::Guard::unreachable) {
    return fmt::format("{} is reachable", system.name(enabled.peer));
  }
  if (enabled.guard == sim::Guard::can_send &&
      system.is_connected(context.env(), id, enabled.peer)) {
    return "the link has reached the scenario's limit on messages in flight";
  }
  if (enabled.also_reachable != sim::kNoActor &&
      system.is_reachable(context.env(), id, enabled.peer)) {
    return explain_unreachable(context, id, enabled.also_reachable);
  }
  return explain_unreachable(context, id, enabled.peer);
}

void report_disabled_steps(EventQuery& context) {
  for (std::size_t a = 0; a < context.system().actor_count(); ++a) {
    const sim::ActorId id = actor_id(a);
    std::vector<sim::EnabledStep> enabled_steps;
    context.world.actor(id).enabled_steps(enabled_steps);
    for (const sim::EnabledStep& enabled : enabled_steps) {
      const auto action =
          sim::Action::make(sim::ActionKind::step, static_cast<std::uint32_t>(a), enabled.code);
      const sim::EventLabel step = context.world.actor(id).describe_step(enabled.code);
      const std::string label = context.system().describe_step(action, step).text();
      if (!context.matches(label) || context.world.is_enabled(action)) continue;
      context.add_reason(label, explain_disabled_step(context, id, enabled));
    }
  }
}

void report_disabled_deliveries(EventQuery& context) {
  for (sim::LinkId link = 0; link < context.system().link_count(); ++link) {
    const auto& queue = context.world.link(link);
    const sim::LinkSpec& spec = context.system().spec().links[link];
    for (std::size_t i = 0; i < queue.size(); ++i) {
      const std::string label =
          context.system().describe_delivery(link, context.world.actor(spec.to), *queue[i]).text();
      if (!context.matches(label)) continue;
      if (context.status(spec.to) != sim::Status::up) {
        context.add_reason(label, fmt::format("{} is {}", context.system().name(spec.to),
                                              format_actor_status(context.status(spec.to))));
      } else if (i > 0) {
        context.add_reason(label,
                           fmt::format("{} sent before it on the same link must arrive first",
                                       format_count(i, "message")));
      }
    }
  }
}

// Explains why the fault cannot be injected at `target` although its rule is active.
std::string explain_invalid_fault_target(const EventQuery& context, const sim::FaultRule& rule,
                                         std::size_t target) {
  if (!rule.pairs.empty()) return "the links are already partitioned";
  const sim::ActorId id = rule.actors[target];
  if (context.status(id) != sim::Status::up) {
    return fmt::format("{} is already {}", context.system().name(id),
                       format_actor_status(context.status(id)));
  }
  return fmt::format("{} has no remaining steps to abort", context.system().name(id));
}

std::string explain_disabled_fault(const EventQuery& context, std::size_t rule_index,
                                   std::size_t target) {
  const sim::FaultRule& rule = context.system().spec().faults[rule_index];
  if (context.env().faults_used[rule_index] >= rule.max_count) {
    return fmt::format("the scenario's budget of {} for '{}' is exhausted", rule.max_count,
                       rule.name);
  }
  if (rule.window) {
    const std::uint32_t phase = context.world.actor(rule.window->actor).phase();
    const std::string& actor_name = context.system().name(rule.window->actor);
    if (phase < rule.window->first) {
      return fmt::format("too early: the scenario allows \"{}\", and {} has not reached that step",
                         rule.name, actor_name);
    }
    if (phase > rule.window->last) {
      return fmt::format("too late: the scenario allows \"{}\", and {} has passed that step",
                         rule.name, actor_name);
    }
  }
  return explain_invalid_fault_target(context, rule, target);
}

void report_disabled_faults(EventQuery& context) {
  const auto& rules = context.system().spec().faults;
  for (std::uint32_t rule_index = 0; rule_index < rules.size(); ++rule_index) {
    const sim::FaultRule& rule = rules[rule_index];
    if (rule.kind == sim::FaultKind::drop_reply) continue;  // part of a step, not an event
    for (std::uint32_t target = 0; target < rule.target_count(); ++target) {
      const auto action = sim::Action::fault(rule.kind, rule_index, target);
      const std::string label = context.system().describe_fault(action).text();
      if (!context.matches(label) || context.world.is_enabled(action)) continue;
      context.add_reason(label, explain_disabled_fault(context, rule_index, target));
    }
  }
}

void report_disabled_recoveries(EventQuery& context) {
  for (std::size_t a = 0; a < context.system().actor_count(); ++a) {
    const auto restart =
        sim::Action::recovery(sim::FaultKind::crash, 0, static_cast<std::uint32_t>(a));
    const std::string label = context.system().describe_fault(restart).text();
    if (!context.matches(label) || context.world.is_enabled(restart)) continue;
    const sim::Status status = context.status(actor_id(a));
    context.add_reason(label,
                       status == sim::Status::permanently_down
                           ? fmt::format("{} is permanently down: the scenario allows no restart",
                                         context.system().name(actor_id(a)))
                           : fmt::format("{} is {}, not down", context.system().name(actor_id(a)),
                                         format_actor_status(status)));
  }
}

// Searches breadth-first for the shortest path to an event that matches `query`, and formats it.
std::string describe_enabling_path(const sim::World& from, const std::string& query,
                                   std::size_t max_states) {
  struct Visit {
    sim::World world;
    std::vector<std::string> path;
  };
  std::deque<Visit> frontier;
  std::set<std::string> seen{from.encode_state()};
  frontier.push_back({from, {}});
  bool complete = true;
  for (; !frontier.empty(); frontier.pop_front()) {
    const Visit& visit = frontier.front();
    for (const sim::Action action : visit.world.enabled_actions()) {
      const std::string label = visit.world.describe(action).text();
      if (matches_keywords(label, query)) {
        std::string text = fmt::format("\"{}\" becomes enabled after {}:", label,
                                       format_count(visit.path.size(), "event"));
        for (const std::string& event : visit.path) text += "\n    " + event;
        return text;
      }
      if (seen.size() >= max_states) {
        complete = false;
        continue;
      }
      Visit next{visit.world, visit.path};
      next.world.take(action);
      if (!seen.insert(next.world.encode_state()).second) continue;
      next.path.push_back(label);
      frontier.push_back(std::move(next));
    }
  }
  if (complete) return "no matching event is reachable from this state";
  return fmt::format("no matching event within the search limit of {}",
                     format_count(max_states, "state"));
}

}  // namespace

bool matches_keywords(const std::string& label, const std::string& query) {
  // Pad with spaces so that "A" matches "A crashes" but not "MIGRATING".
  std::string text = " " + to_lower(label) + " ";
  std::replace(text.begin(), text.end(), ':', ' ');
  std::istringstream keywords(to_lower(query));
  for (std::string word; keywords >> word;) {
    std::replace(word.begin(), word.end(), ':', ' ');
    while (!word.empty() && word.back() == ' ') word.pop_back();
    if (text.find(" " + word + " ") == std::string::npos) return false;
  }
  return true;
}

std::vector<std::string> explain_disabled_events(const StepSession& session,
                                                 const std::string& query, std::size_t max_states) {
  EventQuery context{session.world(), query, {}};
  for (const sim::Action action : session.world().enabled_actions()) {
    const std::string label = session.world().describe(action).text();
    if (context.matches(label)) context.lines.push_back("enabled: " + label);
  }
  const bool any_enabled = !context.lines.empty();
  report_disabled_steps(context);
  report_disabled_deliveries(context);
  report_disabled_faults(context);
  report_disabled_recoveries(context);
  for (std::size_t i = 0; i < session.position() && context.lines.size() < kMaxReasonLines; ++i) {
    const std::string& label = session.history().events[i].label.text();
    if (context.matches(label)) {
      context.lines.push_back(fmt::format("executed as event {}: {}", i + 1, label));
    }
  }
  if (context.lines.size() > kMaxReasonLines) {
    const std::size_t more = context.lines.size() - kMaxReasonLines;
    context.lines.resize(kMaxReasonLines);
    context.lines.push_back(fmt::format("and {} more; add keywords to narrow the list", more));
  }
  if (!any_enabled)
    context.lines.push_back(describe_enabling_path(session.world(), query, max_states));
  return context.lines;
}

}  // namespace slotlab::cli
