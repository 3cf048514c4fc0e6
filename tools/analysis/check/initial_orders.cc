#include "tools/analysis/check/initial_orders.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <compare>
#include <map>

#include "models/protocol/id_comparisons.h"
#include "sim/base/input_error.h"
#include "sim/base/quantities.h"

namespace slotlab {
namespace {

using NodeIds = std::vector<std::string>;  // by NodeId; includes the ids after CLUSTER RESET HARD
using MasterEpochs = std::vector<protocol::Epoch>;  // in file order

// A finished search. Its verdicts apply to each order of ids that agrees on the `compared` pairs.
struct OrderSearch {
  NodeIds ids;
  protocol::IdComparisons::Pairs compared;
  std::vector<sim::Verdict> verdicts;

  bool covers(const NodeIds& other) const {
    return std::ranges::all_of(compared, [&](const auto& pair) {
      const std::size_t a = protocol::index(pair.first);
      const std::size_t b = protocol::index(pair.second);
      return (ids[a] < ids[b]) == (other[a] < other[b]);
    });
  }
};

MasterEpochs list_master_epochs(const scenario::Scenario& scenario) {
  MasterEpochs epochs;
  for (const scenario::NodeSpec& node : scenario.nodes) {
    if (!node.replica_of) epochs.push_back(node.epoch ? node.epoch->value : epochs.size() + 1);
  }
  return epochs;
}

// An initial view that sets an epoch or a slot owner could be impossible with permuted epochs.
bool depends_on_epochs(const scenario::ViewSpec& view) {
  return !view.epochs.empty() || !view.owners.empty() || view.current_epoch || view.last_vote_epoch;
}

// Returns the number of distinct permutations, or a number above kMaxInitialOrders.
template <class T>
std::uint64_t count_permutations(std::span<const T> values) {
  std::uint64_t count = 1;
  std::map<T, std::uint64_t> seen;
  for (std::size_t i = 0; i < values.size() && count <= kMaxInitialOrders; ++i) {
    count = count * (i + 1) / ++seen[values[i]];  // n! / (k1! k2! ...) for repeated values
  }
  return count;
}

void reject_literal_ids(const CheckTarget& target) {
  const auto is_id = [&](const oper::CommandArg& arg) {
    return target.roles->directory.by_id(arg.text) != protocol::kNoNode;
  };
  for (const scenario::OperatorSpec& op : target.scenario->operators) {
    for (const oper::Step& step : op.steps) {
      if (!step.send || std::ranges::none_of(step.send->args, is_id)) continue;
      throw InputError(
          target.name, step.send->command_text.at,
          "node IDs cannot be reordered if a command contains one; use the node's name");
    }
  }
}

// The first of these verdicts that any order has is the combined verdict. For a `sometimes`
// property, `holds` comes first, because one witness suffices.
std::array<sim::Verdict, 4> list_by_precedence(sim::Modality modality) {
  using Verdict = sim::Verdict;
  if (modality == sim::Modality::sometimes) {
    return {Verdict::holds, Verdict::inconclusive, Verdict::bounded, Verdict::violated};
  }
  return {Verdict::violated, Verdict::inconclusive, Verdict::bounded, Verdict::holds};
}

// The report shows the result with the highest rank. Earlier members take precedence.
struct ExampleRank {
  bool has_selected_run = false;  // a run for the property that the caller has selected
  bool has_unexpected_run = false;
  bool has_counterexample = false;
  std::optional<sim::Severity> severity = {};
  bool is_inconclusive = false;

  auto operator<=>(const ExampleRank&) const = default;
};

class InitialOrderChecker {
 public:
  InitialOrderChecker(const CheckTarget& target, const SearchOptions& options,
                      std::optional<std::size_t> property, const AnalysisContext& context)
      : target_(target),
        options_(options),
        context_(context),
        property_(property),
        epochs_(list_master_epochs(*target.scenario)),
        counts_(target.properties.size()),
        severities_(target.properties.size()) {
    for (const auto& identity : target.roles->directory.identities) ids_.push_back(identity.id);
    result_.permutes_epochs = std::ranges::none_of(target.scenario->views, depends_on_epochs);
    result_.orders = count_permutations<std::string>(initial_ids());
    if (result_.permutes_epochs) result_.orders *= count_permutations<protocol::Epoch>(epochs_);
    if (result_.orders > kMaxInitialOrders) {
      throw InputError(fmt::format("{}: more than {} of epochs and node IDs; use fewer nodes",
                                   target.name, format_count(kMaxInitialOrders, "order")));
    }
  }

  InitialOrdersResult run() {
    if (result_.permutes_epochs) std::ranges::sort(epochs_);
    do {
      if (!check_id_orders()) break;
    } while (result_.permutes_epochs && std::ranges::next_permutation(epochs_).found);
    for (std::size_t p = 0; p < counts_.size(); ++p) result_.properties.push_back(combine(p));
    result_.status = decide_status();
    return std::move(result_);
  }

 private:
  std::span<std::string> initial_ids() {
    return std::span(ids_).first(target_.scenario->nodes.size());
  }

  // Checks each order of ids with the current epochs. Returns false if the budget is exhausted.
  bool check_id_orders() {
    std::vector<OrderSearch> searches;
    std::ranges::sort(initial_ids());
    do {
      auto found =
          std::ranges::find_if(searches, [&](const auto& each) { return each.covers(ids_); });
      if (found == searches.end()) {
        if (result_.searches > 0 && options_.budget.exhausted()) return false;
        found = searches.insert(searches.end(), search());
      }
      for (std::size_t p = 0; p < counts_.size(); ++p) ++counts_[p][found->verdicts[p]];
      ++result_.checked_orders;
    } while (std::ranges::next_permutation(initial_ids()).found);
    return true;
  }

  scenario::Scenario make_scenario() const {
    scenario::Scenario scenario = *target_.scenario;
    auto id = ids_.begin();
    auto epoch = epochs_.begin();
    for (scenario::NodeSpec& node : scenario.nodes) {
      node.id = {.value = *id++, .at = node.name.at};
      if (!node.replica_of) node.epoch = {.value = *epoch++, .at = node.name.at};
    }
    return scenario;
  }

  static InitialOrder read_order(std::vector<scenario::NodeSpec> nodes) {
    InitialOrder order;
    std::ranges::sort(nodes, {}, [](const scenario::NodeSpec& node) { return node.id->value; });
    for (const scenario::NodeSpec& node : nodes) {
      order.ids.push_back(node.name.value);
      if (!node.replica_of) order.epochs.emplace_back(node.epoch->value, node.name.value);
    }
    std::ranges::sort(order.epochs);
    return order;
  }

  OrderSearch search() {
    CheckTarget target = make_target(make_scenario(), target_.dialect, target_.search);
    target.has_expectations = false;
    const std::string prefix =
        fmt::format("order {} of {}: ", result_.checked_orders + 1, result_.orders);
    AnalysisContext context = context_;
    context.on_progress = [&](const std::string& text) { context_.on_progress(prefix + text); };
    CheckResult check = check_target(target, options_, context);
    OrderSearch done{ids_, target.roles->directory.comparisons->pairs(), {}};
    for (const auto& property : check.search.properties) done.verdicts.push_back(property.verdict);
    for (std::size_t p = 0; p < severities_.size(); ++p) {
      severities_[p] = std::max(severities_[p], check.search.properties[p].severity);
    }
    if (++result_.searches == 1 || rank(check) > rank(result_.example)) {
      result_.example_order = read_order(target.scenario->nodes);
      result_.example_target = std::move(target);
      result_.example = std::move(check);
    }
    return done;
  }

  ExampleRank rank(const CheckResult& check) const {
    ExampleRank highest;
    for (std::size_t p = 0; p < counts_.size(); ++p) {
      const sim::PropertyResult& property = check.search.properties[p];
      const bool has_run = property.run.has_value();
      const bool is_unexpected =
          target_.has_expectations &&
          property.verdict != find_expected_verdict(target_, p, property.verdict);
      const ExampleRank current{
          .has_selected_run = has_run && property_ == p,
          .has_unexpected_run = has_run && is_unexpected,
          .has_counterexample = has_run && property.verdict == sim::Verdict::violated,
          .severity = property.severity,
          .is_inconclusive = property.verdict == sim::Verdict::inconclusive};
      highest = std::max(highest, current);
    }
    return highest;
  }

  // Returns the result of property `p` over all orders. Unchecked orders are inconclusive.
  PropertyOverOrders combine(std::size_t p) {
    counts_[p][sim::Verdict::inconclusive] += result_.orders - result_.checked_orders;
    PropertyOverOrders combined;
    combined.severity = severities_[p];
    for (const sim::Verdict verdict : list_by_precedence(target_.properties[p].modality)) {
      combined.verdict = verdict;
      combined.orders = counts_[p][verdict];
      if (combined.orders > 0) break;
    }
    if (target_.has_expectations) {
      combined.expected = find_expected_verdict(target_, p, combined.verdict);
      if (combined.expected == sim::Verdict::violated) {
        combined.expected_severity = target_.expected_severity[p];
      }
    }
    return combined;
  }

  bool is_as_expected(const PropertyOverOrders& property) const {
    const sim::Verdict expected = property.expected.value_or(sim::Verdict::holds);
    const bool has_other_severity =
        property.expected_severity && property.severity != property.expected_severity;
    if (property.verdict == expected && !has_other_severity) return true;
    // `bounded` counts as `holds` if a delay bound was requested.
    return property.verdict == sim::Verdict::bounded && expected == sim::Verdict::holds &&
           result_.example.max_delays.has_value();
  }

  // An unexpected result fails the check if it is definite, and otherwise makes it inconclusive.
  Status decide_status() const {
    bool is_conclusive = result_.example.unhonoured.empty();
    for (const PropertyOverOrders& property : result_.properties) {
      if (is_as_expected(property)) continue;
      const bool is_definite = property.verdict != sim::Verdict::bounded &&
                               property.verdict != sim::Verdict::inconclusive;
      if (is_definite) return Status::failed;
      is_conclusive = false;
    }
    return is_conclusive ? Status::passed : Status::inconclusive;
  }

  const CheckTarget& target_;
  const SearchOptions& options_;
  const AnalysisContext& context_;
  std::optional<std::size_t> property_;
  MasterEpochs epochs_;
  NodeIds ids_;
  std::vector<std::map<sim::Verdict, std::uint64_t>> counts_;  // orders, by property and verdict
  std::vector<std::optional<sim::Severity>> severities_;       // the worst, by property
  InitialOrdersResult result_;
};

}  // namespace

InitialOrdersResult check_initial_orders(const CheckTarget& target, const SearchOptions& options,
                                         std::optional<std::size_t> property,
                                         const AnalysisContext& context) {
  if (!target.scenario) {
    throw InputError(
        fmt::format("the textbook model '{}' has no epochs or node IDs to reorder", target.name));
  }
  // OrderSearch needs all comparisons of ids, but each MPI process would record only its own.
  if (context.communicator != nullptr) {
    throw InputError("a check of all orders cannot use MPI; run it as one process");
  }
  reject_literal_ids(target);
  return InitialOrderChecker(target, options, property, context).run();
}

}  // namespace slotlab
