// Checks every permutation of an operator's steps as a separate scenario. Reports the safe orders,
// their end states, and the ordering constraints that separate safe from unsafe orders.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "cli/interrupt.h"
#include "cli/report/assumptions.h"
#include "cli/report/colour.h"
#include "models/analysis/crash_points/end_states.h"
#include "cli/report/json_report.h"
#include "cli/report/output.h"
#include "cli/report/progress.h"
#include "sim/base/quantities.h"
#include "sim/base/suggestion.h"
#include "cli/report/crash_table.h"
#include "models/analysis/check/check.h"
#include "models/scenario/build.h"
#include "models/scenario/load.h"
#include "models/scenario/tree.h"
#include "sim/base/input_error.h"
#include "sim/behaviour/system_space.h"
#include "sim/search/worker_pool.h"

namespace slotlab::cli {
namespace {

constexpr std::size_t kOrdersMax = 5040;
constexpr std::size_t kOrdersShownMax = 6;  // Per group in the text report.
constexpr std::size_t kAtOnce = 16;  // Orders checked between two budget checks.

using Order = std::vector<std::size_t>;  // Step indices in execution order.

struct Ordered {
  Order order;
  std::vector<sim::Verdict> verdicts;  // Indexed by property.
  std::set<std::string> ends, ends_with_faults;
  std::uint64_t states = 0;
  bool complete = false;
  std::set<std::string> unfired = {};  // Faults that no run of this order injects.
};

enum class Safety : std::uint8_t { safe, unsafe, unknown };

struct Procedure {
  scenario::Scenario scenario;
  std::size_t which = 0;
  // Pairs of step indices; the first must precede the second.
  std::vector<std::pair<std::size_t, std::size_t>> keep;
  std::vector<scenario::Assumption> assumptions = {};

  const std::vector<scenario::StepSpec>& steps() const { return scenario.operators[which].steps; }
  const std::string& label(std::size_t step) const { return steps()[step].label.value; }
  std::string text(const Order& order) const {
    std::vector<std::string> labels;
    for (const std::size_t step : order) labels.push_back(label(step));
    return fmt::format("{}", fmt::join(labels, " "));
  }
};

std::size_t step_named(const Procedure& procedure, const std::string& label) {
  std::vector<std::string> labels;
  for (std::size_t i = 0; i < procedure.steps().size(); ++i) {
    if (procedure.label(i) == label) return i;
    labels.push_back(procedure.label(i));
  }
  throw InputError(
      fmt::format("--keep: unknown step '{}'{}", label, suggestion(label, labels)));
}

// Parses constraints such as "1<2<4,3<5" and appends them to procedure.constraints.
void add_keep(const std::string& text, Procedure& procedure) {
  std::size_t begin = 0;
  std::optional<std::size_t> before;
  std::size_t pairs = 0;
  while (begin <= text.size()) {
    const std::size_t end = std::min(text.find_first_of("<,", begin), text.size());
    const std::size_t step = step_named(procedure, text.substr(begin, end - begin));
    if (before) {
      procedure.keep.emplace_back(*before, step);
      ++pairs;
    }
    before = end < text.size() && text[end] == '<' ? std::optional(step) : std::nullopt;
    begin = end + 1;
  }
  if (pairs == 0) {
    throw InputError(
        fmt::format("--keep: invalid constraint '{}', expected a form such as 1<2 or "
                    "1<2<4,3<5",
                    text));
  }
}

Procedure load_procedure(const TableOptions& options) {
  Procedure procedure{.scenario = scenario::load_file(options.file), .which = 0, .keep = {}};
  const auto& operators = procedure.scenario.operators;
  while (procedure.which < operators.size() && operators[procedure.which].steps.size() < 2) {
    ++procedure.which;
  }
  if (procedure.which == operators.size()) {
    throw InputError(options.file, operators.empty() ? Position{1, 1} : operators.front().name.at,
                     "no steps to reorder, expected an operator with at least two steps");
  }
  if (std::ranges::all_of(procedure.scenario.checks, [](const auto& check) {
        return check.modality == sim::Modality::sometimes;
      })) {
    throw InputError(options.file, {1, 1},
                     "no property decides whether an order is safe, expected an 'always', "
                     "'eventually-always' or 'leads-to' check");
  }
  procedure.assumptions = scenario::assumptions(procedure.scenario, options.dialect.value_or(""));
  for (const std::string& keep : options.keep) add_keep(keep, procedure);
  return procedure;
}

std::vector<Order> orders_of(const Procedure& procedure, const std::string& file) {
  const Position at = procedure.steps().front().label.at;
  Order order(procedure.steps().size());
  for (std::size_t i = 0; i < order.size(); ++i) order[i] = i;
  if (order.size() > 10) {
    throw InputError(
        file, at,
        fmt::format("{} steps have too many orders, expected at most 10 steps", order.size()));
  }
  std::vector<Order> all;
  do {
    std::vector<std::size_t> place(order.size());
    for (std::size_t i = 0; i < order.size(); ++i) place[order[i]] = i;
    const bool kept = std::all_of(procedure.keep.begin(), procedure.keep.end(),
                                  [&](const auto& k) { return place[k.first] < place[k.second]; });
    if (kept) all.push_back(order);
    if (all.size() > kOrdersMax) {
      throw InputError(file, at,
                       fmt::format("the steps have more than {} orders; add constraints "
                                   "such as --keep '1<2'",
                                   kOrdersMax));
    }
  } while (std::next_permutation(order.begin(), order.end()));
  if (all.empty()) throw InputError("--keep: no order satisfies all constraints; remove the cycle");
  return all;
}

Ordered check_order(const Procedure& procedure, const Order& order, const TableOptions& options) {
  scenario::Scenario permuted = procedure.scenario;
  auto& steps = permuted.operators[procedure.which].steps;
  for (std::size_t i = 0; i < order.size(); ++i) steps[i] = procedure.steps()[order[i]];
  const scenario::Built built =
      scenario::build(permuted, {.dialect = options.dialect.value_or("")});
  sim::SystemSpace space(built.system, built.properties, {.drop_inert = true});
  sim::ExploreOptions how = explore_options(options.search, kTableStatesMax);
  how.threads = 1;  // The orders are checked in parallel, one per thread.
  const sim::ExploreResult result = sim::explore(space, how);
  Ordered ordered{.order = order, .verdicts = {}, .ends = {}, .ends_with_faults = {}};
  for (const auto& property : result.properties) ordered.verdicts.push_back(property.verdict);
  ordered.states = result.states;
  ordered.complete = result.complete;
  if (!result.complete) return ordered;
  const std::vector<sim::FaultRule>& faults = built.system->spec().faults;
  for (std::size_t rule = 0; rule < faults.size(); ++rule) {
    if (!space.was_injected(rule)) ordered.unfired.insert(faults[rule].name);
  }
  const EndStates ends = end_states(space, *built.cast, how.budget);
  ordered.complete = ends.complete;
  ordered.ends = ends.without_faults;
  ordered.ends_with_faults = ends.with_faults;
  return ordered;
}

// Reordering can make a fault unreachable, which the report notes for that order. A fault that is
// unreachable in every order was never tested, so every "holds" becomes inconclusive.
void require_reachable_faults(std::vector<Ordered>& all) {
  const auto never_fires = [&](const std::string& fault) {
    return std::ranges::all_of(all,
                               [&](const Ordered& one) { return one.unfired.contains(fault); });
  };
  if (all.empty() || std::ranges::none_of(all.front().unfired, never_fires)) return;
  for (Ordered& one : all)
    std::ranges::replace(one.verdicts, sim::Verdict::holds, sim::Verdict::inconclusive);
}

Safety safety(const Procedure& procedure, const Ordered& ordered) {
  bool open = ordered.verdicts.empty();
  for (std::size_t i = 0; i < ordered.verdicts.size(); ++i) {
    if (procedure.scenario.checks[i].modality == sim::Modality::sometimes) continue;
    if (ordered.verdicts[i] == sim::Verdict::violated) return Safety::unsafe;
    open = open || ordered.verdicts[i] == sim::Verdict::inconclusive;
  }
  return open ? Safety::unknown : Safety::safe;
}

// Returns the pairs (a, b) for which "a before b" is necessary and sufficient for safety.
std::vector<std::pair<std::size_t, std::size_t>> deciding(const Procedure& procedure,
                                                          const std::vector<Ordered>& all) {
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  const std::size_t steps = procedure.steps().size();
  for (std::size_t a = 0; a < steps; ++a) {
    for (std::size_t b = 0; b < steps; ++b) {
      bool separates = a != b;
      bool any_safe = false;
      bool any_unsafe = false;
      for (const Ordered& one : all) {
        const auto place = [&](std::size_t step) {
          return std::find(one.order.begin(), one.order.end(), step);
        };
        const Safety is = safety(procedure, one);
        if (is == Safety::unknown) continue;
        any_safe = any_safe || is == Safety::safe;
        any_unsafe = any_unsafe || is == Safety::unsafe;
        separates = separates && (place(a) < place(b)) == (is == Safety::safe);
      }
      if (separates && any_safe && any_unsafe) pairs.emplace_back(a, b);
    }
  }
  return pairs;
}

// Returns the pairs (a, b) for which "a before b" holds in every safe order, but not in every
// checked order.
std::vector<std::pair<std::size_t, std::size_t>> needed(const Procedure& procedure,
                                                        const std::vector<Ordered>& all) {
  std::vector<std::pair<std::size_t, std::size_t>> pairs;
  const std::size_t steps = procedure.steps().size();
  for (std::size_t a = 0; a < steps; ++a) {
    for (std::size_t b = 0; b < steps; ++b) {
      bool in_all_safe = a != b;
      bool any_safe = false;
      bool otherwise = false;
      for (const Ordered& one : all) {
        const auto place = [&](std::size_t step) {
          return std::find(one.order.begin(), one.order.end(), step);
        };
        const bool first = place(a) < place(b);
        otherwise = otherwise || !first;
        if (safety(procedure, one) != Safety::safe) continue;
        any_safe = true;
        in_all_safe = in_all_safe && first;
      }
      if (in_all_safe && any_safe && otherwise) pairs.emplace_back(a, b);
    }
  }
  return pairs;
}

const char* word(Safety safety) {
  switch (safety) {
    case Safety::safe:
      return "safe";
    case Safety::unsafe:
      return "UNSAFE";
    case Safety::unknown:
      return "inconclusive";
  }
  return "";
}

std::string coloured_word(Safety safety) {
  const std::string text = fmt::format("{:<13}", word(safety));
  return safety == Safety::safe ? green(text) : safety == Safety::unsafe ? red(text) : yellow(text);
}

std::string verdicts_text(const Procedure& procedure, const Ordered& ordered) {
  std::vector<std::string> parts;
  for (std::size_t i = 0; i < ordered.verdicts.size(); ++i) {
    const scenario::CheckSpec& check = procedure.scenario.checks[i];
    if (check.modality == sim::Modality::sometimes) continue;
    parts.push_back(fmt::format("{} {}", check.name(), verdict_word(ordered.verdicts[i])));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

std::string pairs_text(const Procedure& procedure,
                       const std::vector<std::pair<std::size_t, std::size_t>>& pairs) {
  std::vector<std::string> parts;
  for (const auto& [a, b] : pairs) {
    parts.push_back(fmt::format("step {} before step {}", procedure.label(a), procedure.label(b)));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

bool is_complete(const Procedure& procedure, const std::vector<Ordered>& all, std::size_t orders) {
  return all.size() == orders && std::ranges::all_of(all, [&](const Ordered& one) {
           return one.complete && safety(procedure, one) != Safety::unknown;
         });
}

std::string conclusion(const Procedure& procedure, const std::vector<Ordered>& all,
                       std::size_t orders) {
  if (!is_complete(procedure, all, orders))
    return "inconclusive: not every order was fully checked";
  const auto decides = deciding(procedure, all);
  if (!decides.empty()) return "Necessary and sufficient for safety: " + pairs_text(procedure, decides);
  const auto needs = needed(procedure, all);
  if (!needs.empty()) return "Necessary for safety: " + pairs_text(procedure, needs);
  return "";
}

std::string text_of(const Procedure& procedure, const std::vector<Ordered>& all,
                    std::size_t orders) {
  std::map<std::string, std::vector<const Ordered*>> groups;
  std::vector<std::string> names;
  for (const Ordered& one : all) {
    std::string name = fmt::format("{} {}\n", coloured_word(safety(procedure, one)),
                                   verdicts_text(procedure, one));
    for (const std::string& fault : one.unfired) {
      name += fmt::format("    Fault:     {} (never injected)\n", fault);
    }
    for (const std::string& end : one.ends) name += fmt::format("    End state: {}\n", end);
    for (const std::string& end : one.ends_with_faults) {
      if (!one.ends.contains(end)) name += fmt::format("    End state: {} (with faults)\n", end);
    }
    auto& group = groups[name];
    if (group.empty()) names.push_back(name);
    group.push_back(&one);
  }
  std::string text = fmt::format("{}\n{} of {} checked\n\n", procedure.scenario.title,
                                 counted(all.size(), "order"), orders);
  for (const std::string& name : names) {
    const auto& group = groups[name];
    text += fmt::format("{}", name);
    for (std::size_t i = 0; i < group.size() && i < kOrdersShownMax; ++i) {
      text +=
          fmt::format("    {:<10} {}\n", i == 0 ? "Orders:" : "", procedure.text(group[i]->order));
    }
    if (group.size() > kOrdersShownMax) {
      text += fmt::format("               and {} more\n", group.size() - kOrdersShownMax);
    }
    text += "\n";
  }
  const std::string end = conclusion(procedure, all, orders);
  return text + (end.empty() ? "" : end + "\n") + format_assumptions(procedure.assumptions);
}

Json json_of(const Procedure& procedure, const std::vector<Ordered>& all, std::size_t orders) {
  Json json;
  json["format"] = "slotlab-orders/2";
  json["target"] = procedure.scenario.file;
  json["title"] = procedure.scenario.title;
  json["total_orders"] = orders;
  json["complete"] = is_complete(procedure, all, orders);
  json["assumptions"] = assumptions_to_json(procedure.assumptions);
  json["conclusion"] = conclusion(procedure, all, orders);
  json["orders"] = Json::array();
  for (const Ordered& one : all) {
    Json steps = Json::array();
    for (const std::size_t step : one.order) steps.push_back(procedure.label(step));
    Json verdicts = Json::object();
    for (std::size_t i = 0; i < one.verdicts.size(); ++i) {
      verdicts[procedure.scenario.checks[i].name()] = verdict_word(one.verdicts[i]);
    }
    json["orders"].push_back({{"steps", steps},
                              {"safety", word(safety(procedure, one))},
                              {"verdicts", verdicts},
                              {"unreachable_faults", one.unfired},
                              {"end_states", one.ends},
                              {"end_states_with_faults", one.ends_with_faults},
                              {"states", one.states}});
  }
  return json;
}

}  // namespace

ExitStatus orders_table(const TableOptions& options) {
  if (is_textbook(options.file)) {
    throw InputError(
        fmt::format("crash-points: '{}' is a textbook model, expected a scenario file", options.file));
  }
  static_cast<void>(
      load_subject(options.file, options.dialect, SearchKind::exact));  // Validates the dialect.
  const Procedure procedure = load_procedure(options);
  const std::vector<Order> wanted = orders_of(procedure, options.file);
  std::vector<Ordered> all;
  {
    const Interrupt interrupt;
    ProgressLine line(true);
    sim::WorkerPool pool(options.search.threads);
    for (std::size_t first = 0; first < wanted.size() && options.search.budget.spent() == nullptr;
         first += kAtOnce) {
      std::vector<Ordered> block(std::min(kAtOnce, wanted.size() - first));
      pool.run(block.size(), [&](std::size_t i) {
        block[i] = check_order(procedure, wanted[first + i], options);
      });
      // If the budget is exhausted, keep only the orders whose search completed.
      const bool in_time = options.search.budget.spent() == nullptr;
      std::copy_if(block.begin(), block.end(), std::back_inserter(all),
                   [&](const Ordered& one) { return in_time || one.complete; });
      line.show_text(fmt::format("{} of {}", counted(all.size(), "order"), wanted.size()));
    }
  }
  require_reachable_faults(all);
  write_out(options.json ? json_text(json_of(procedure, all, wanted.size()))
                         : text_of(procedure, all, wanted.size()));
  return is_complete(procedure, all, wanted.size()) ? ExitStatus::as_expected
                                                    : ExitStatus::inconclusive;
}

}  // namespace slotlab::cli
