// Checks every claim of an explanation against a brute-force enumeration of all complete runs of
// small graphs.
#include "sim/explain/explain.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <ostream>
#include <set>

#include "models/textbook/textbook.h"
#include "sim/explorer.h"
#include "tests/sim/search/graph_space.h"

namespace slotlab::sim {

namespace explain_test {

// A graph whose edges are labelled with letters. Labels repeat, and some of them are faults.
class LetterSpace : public GraphSpace {
 public:
  std::vector<std::uint8_t> letters;  // Indexed by edge.
  static constexpr std::uint8_t kFirstFault = 4;

  void expand(std::span<const std::uint32_t> state, const Fingerprint& fingerprint,
              Successors& out) const override {
    const std::size_t first_new = out.entries.size();
    GraphSpace::expand(state, fingerprint, out);
    for (std::size_t i = first_new; i < out.entries.size(); ++i) {
      auto& entry = out.entries[i];
      const std::uint32_t edge = entry.action.a();
      if (letters[edge] >= kFirstFault) entry.action = Action::fault(FaultKind::crash, 0, edge);
    }
  }
  EventLabel describe(std::span<const std::uint32_t>, Action action) const override {
    const std::size_t edge = action.kind() == ActionKind::fault ? action.b() : action.bits;
    return {.description = std::string(1, static_cast<char>('a' + letters[edge])),
            .id = {.args = {std::to_string(letters[edge])}}};
  }
};

struct CompleteRun {
  std::vector<std::uint32_t> edges;
  std::vector<LabelId> labels;
  bool bad = false;
};

// Enumerates the complete runs of an acyclic graph. In a quiescent state, a run may either end or
// continue with a fault.
class RunEnumerator {
 public:
  RunEnumerator(const EventGraph& graph, std::size_t property, ViolationKind violation_kind)
      : graph_(graph), property_(property), violation_kind_(violation_kind) {}

  // Returns nullopt if there are more than `max_runs`.
  std::optional<std::vector<CompleteRun>> enumerate(std::size_t max_runs) {
    max_runs_ = max_runs;
    for (std::uint32_t s = 0; s < graph_.initial_count; ++s) visit(s);
    if (runs_.size() > max_runs) return std::nullopt;
    return runs_;
  }

 private:
  void visit(std::uint32_t state) {
    if (runs_.size() > max_runs_) return;
    const bool violates = !graph_.holds(state, property_);
    if (violation_kind_ == ViolationKind::any_state && violates) return add(true);
    bool quiescent = true;
    for (std::uint32_t e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      if (graph_.target[e] != state && graph_.fault[graph_.label[e]] == 0) quiescent = false;
    }
    if (quiescent) add(violates);
    for (std::uint32_t e = graph_.first_edge[state]; e < graph_.first_edge[state + 1]; ++e) {
      if (graph_.target[e] == state) continue;
      current_.edges.push_back(e);
      current_.labels.push_back(graph_.label[e]);
      visit(graph_.target[e]);
      current_.edges.pop_back();
      current_.labels.pop_back();
    }
  }
  void add(bool bad) {
    current_.bad = bad;
    runs_.push_back(current_);
  }

  const EventGraph& graph_;
  const std::size_t property_;
  const ViolationKind violation_kind_;
  std::size_t max_runs_ = 0;
  CompleteRun current_;
  std::vector<CompleteRun> runs_;
};

bool is_true(const Ordering& ordering, const CompleteRun& run) {
  const auto& labels = run.labels;
  const auto before = std::find(labels.begin(), labels.end(), ordering.before);
  const auto after = std::find(labels.begin(), labels.end(), ordering.after);
  return before != labels.end() && before < after;
}

bool all_true(const std::vector<Ordering>& orderings, const CompleteRun& run) {
  return std::all_of(orderings.begin(), orderings.end(),
                     [&](const Ordering& each) { return is_true(each, run); });
}

bool has_only_case_faults(const FaultCase& fault_case, const EventGraph& graph,
                          const CompleteRun& run) {
  return std::all_of(run.labels.begin(), run.labels.end(), [&](LabelId label) {
    return graph.fault[label] == 0 || std::find(fault_case.faults.begin(), fault_case.faults.end(),
                                                label) != fault_case.faults.end();
  });
}

bool begins_with(const CompleteRun& run, const std::vector<std::uint32_t>& edges,
                 std::size_t count) {
  return run.edges.size() >= count &&
         std::equal(edges.begin(), edges.begin() + static_cast<std::ptrdiff_t>(count),
                    run.edges.begin());
}

// Describes the first claim of the explanation that the runs refute, or returns an empty string.
std::string find_contradiction(const EventGraph& graph, const Explanation& explanation,
                               const std::vector<CompleteRun>& runs) {
  for (const FaultCase& fault_case : explanation.cases) {
    bool some_bad = false;
    for (const CompleteRun& run : runs) {
      if (!has_only_case_faults(fault_case, graph, run)) continue;
      some_bad = some_bad || run.bad;
      const bool predicted = all_true(fault_case.orderings, run);
      if (run.bad && !predicted) return "a violating run without the necessary orderings";
      if (fault_case.exact && predicted && !run.bad)
        return "a safe run satisfies the orderings reported as sufficient";
      if (run.bad && !all_true(fault_case.fault_window, run))
        return "a violating run outside the fault window";
      for (const Ordering& each : fault_case.decisive) {
        if (is_true(each, run) != run.bad) return "a reported ordering misclassifies a run";
      }
    }
    if (!some_bad) return "a set of faults without a violating run";
  }
  bool safe_extension_late = false;
  bool safe_extension_before = explanation.point_of_no_return == 0;
  for (const CompleteRun& run : runs) {
    if (explanation.exact.value_or(false)) {
      const bool predicted = std::any_of(
          explanation.cases.begin(), explanation.cases.end(), [&](const FaultCase& fault_case) {
            return all_true(fault_case.orderings, run) && all_true(fault_case.fault_window, run);
          });
      const bool predicted_without_window = std::any_of(
          explanation.cases.begin(), explanation.cases.end(),
          [&](const FaultCase& fault_case) { return all_true(fault_case.orderings, run); });
      if (predicted != run.bad && predicted_without_window != run.bad)
        return "the combined cases are not exact";
    }
    if (run.bad) {
      for (const LabelId label : explanation.unavoidable) {
        if (std::find(run.labels.begin(), run.labels.end(), label) == run.labels.end()) {
          return "an unavoidable event that a violating run avoids";
        }
      }
      continue;
    }
    if (begins_with(run, explanation.run, explanation.point_of_no_return))
      safe_extension_late = true;
    if (explanation.point_of_no_return > 0 &&
        begins_with(run, explanation.run, explanation.point_of_no_return - 1)) {
      safe_extension_before = true;
    }
  }
  if (explanation.is_final && safe_extension_late)
    return "a safe run beyond the point of no return";
  if (!safe_extension_before) return "no safe run just before the point of no return";
  if (explanation.safe_run) {
    const auto same = [&](const CompleteRun& run) { return run.edges == *explanation.safe_run; };
    const auto at = std::find_if(runs.begin(), runs.end(), same);
    if (at == runs.end() || at->bad) return "the nearest safe run is not a safe complete run";
    if (!begins_with(*at, explanation.run, explanation.point_of_no_return - 1))
      return "the safe run diverges too early";
  }
  return "";
}

EventGraph build_graph(Space& space) {
  EventGraph graph;
  explore(space, {});
  EXPECT_EQ(build_event_graph(space, {}, graph), "");
  return graph;
}

LetterSpace random_space() {
  LetterSpace space;
  const auto below = [](std::uint32_t n) {
    return *rc::gen::noShrink(rc::gen::resize(100, rc::gen::inRange<std::uint32_t>(0, n)));
  };
  const std::uint32_t nodes = 3 + below(7);
  const std::uint32_t edges = nodes + below(10);
  for (std::uint32_t i = 0; i < edges; ++i) {
    const std::uint32_t from = below(nodes - 1);
    space.edges.push_back({.from = from, .to = from + 1 + below(nodes - from - 1)});
    space.letters.push_back(static_cast<std::uint8_t>(below(6)));
  }
  std::vector<std::uint32_t> holds;
  for (std::uint32_t node = 0; node < nodes; ++node) {
    if (below(3) > 0) holds.push_back(node);
  }
  space.properties = {
      {.name = "p", .modality = Modality::always, .holds_in = holds, .then_in = {}}};
  return space;
}

RC_GTEST_PROP(Explain, MatchesBruteForce, (bool permanent)) {
  LetterSpace space = random_space();
  const EventGraph graph = build_graph(space);
  const ViolationKind violation_kind =
      permanent ? ViolationKind::permanent : ViolationKind::any_state;
  const auto runs = RunEnumerator(graph, 0, violation_kind).enumerate(20'000);
  RC_PRE(runs.has_value());
  const auto explanation = explain(graph, {.property = 0, .violation_kind = violation_kind});
  const bool some_bad =
      std::any_of(runs->begin(), runs->end(), [](const auto& run) { return run.bad; });
  RC_ASSERT(explanation.has_value() == some_bad);
  if (!explanation) return;
  RC_CLASSIFY(explanation->exact.value_or(false), "exact");
  RC_ASSERT(find_contradiction(graph, *explanation, *runs) == std::string());
}

class OnTextbook : public ::testing::TestWithParam<std::string> {};

TEST_P(OnTextbook, MatchesBruteForce) {
  const auto space = textbook::make_textbook_space(GetParam(), true);
  const EventGraph graph = build_graph(*space);
  const ViolationKind violation_kind = select_violation_kind(graph, 0, Modality::always);
  const auto runs = RunEnumerator(graph, 0, violation_kind).enumerate(2'000'000);
  ASSERT_TRUE(runs.has_value());
  const auto explanation = explain(graph, {.property = 0, .violation_kind = violation_kind});
  ASSERT_TRUE(explanation.has_value());
  EXPECT_EQ(find_contradiction(graph, *explanation, *runs), "");
  EXPECT_EQ(explanation->exact, true);
}

INSTANTIATE_TEST_SUITE_P(MigrateCore, OnTextbook,
                         ::testing::Values("migrate-core/3-wrong-0-1", "migrate-core/3-wrong-1-1"));

}  // namespace explain_test
}  // namespace slotlab::sim
