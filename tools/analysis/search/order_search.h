// A scenario need not say whether A or B starts with the greater config epoch, or node ID, although
// that can change the outcome. Each possibility is an "order". OrderSearch repeats each search in
// all orders, and keeps the worst run of each property. The caller decides which searches to run.
//   level N  all runs with up to N delays, such as late messages
//   work     about one unit per transition. A `work_limit` applies to the total of all searches.
//   failure  a violation whose damage is permanent
#pragma once

#include <span>

#include "sim/os/memory.h"
#include "tools/analysis/search/engines.h"
#include "tools/analysis/search/initial_orders.h"
#include "tools/analysis/search/stage_progress.h"

namespace slotlab {

class OrderSearch {
 public:
  struct Settings {
    bool ends_at_first_failure = false;     // Otherwise each property needs its own verdict.
    bool ends_at_overflow = false;          // The caller can repeat the search with longer links.
    std::uint32_t max_faults = UINT32_MAX;  // per run of a level
  };
  // REQUIRES: `target` is a scenario. All references outlive the object.
  OrderSearch(const CheckTarget& target, const SearchOptions& options,
              const AnalysisContext& context, Settings settings);
  // Returns a search of another scenario with the same options.
  OrderSearch make_variant(const CheckTarget& target, Settings settings) const {
    return {target, options_, context_, settings};
  }
  // Counts the work of `variant`. If an interrupt, a limit on time or memory, or an overflow has
  // ended it, ends this too.
  void finish_variant(const OrderSearch& variant) {
    variant_work_ += variant.total_work();
    if (variant.is_cancelled()) progress_.cancelled_by = variant.progress_.cancelled_by;
    if (variant.needs_longer_links()) progress_.has_overflow = true;
  }

  enum class Completion : std::uint8_t { complete, nearly_complete, incomplete };
  // Explores all states, but gives up at the first order that has more than `max_states`.
  Completion search_exhaustively(std::uint64_t max_states);
  // Resumes at the first incomplete level, and ends after the level `last`.
  void search_levels_up_to(std::uint32_t last, std::uint64_t work_limit);
  // Searches the levels 0 and 1, as far as they are required, with at most one fault in a run.
  void search_single_faults(std::uint64_t work_limit);
  // Runs guided random walks in the first `order_count` orders.
  void walk(std::size_t order_count, std::uint64_t seed, std::uint64_t work_limit);
  // For a search with other limits, adjust the result of make_request(), and run it in one order.
  BoundedSearch make_request() const;
  sim::ExploreResult search_order(std::size_t order, BoundedSearch request);

  // What has been found for the target's own properties.
  std::span<const PropertyEvidence> properties() const;
  // The same for the properties that are added to watch the operators: "the procedure is done".
  std::span<const PropertyEvidence> procedure_goals() const;
  bool has_failure() const;
  SearchResult make_result();

  const StageProgress& progress() const { return progress_; }
  std::uint64_t total_work() const { return progress_.work() + variant_work_; }
  bool is_cancelled() const { return progress_.cancelled_by.has_value(); }
  bool needs_longer_links() const {
    return settings_.ends_at_overflow && progress_.has_overflow && !is_final();
  }
  bool should_continue() const { return !is_cancelled() && !is_final() && !needs_longer_links(); }

  const CheckTarget& target() const { return target_; }
  const SearchOptions& options() const { return options_; }
  const Settings& settings() const { return settings_; }
  InitialOrders& orders() { return orders_; }
  // The delay bound of the command line or the scenario, if there is one.
  std::optional<std::uint32_t> requested_delays() const {
    return options_.max_delays ? options_.max_delays : target_.scenario->max_delays;
  }

 private:
  bool is_final() const;  // Whether no further run can change the result.
  sim::ExploreResult explore_order(std::size_t order, std::uint64_t max_states);
  bool search_next_level(std::uint64_t work_limit);
  std::vector<std::size_t> list_undecided() const;
  RunOrigin describe_origin(const PropertyEvidence& evidence);

  const CheckTarget& target_;
  const SearchOptions& options_;
  const AnalysisContext& context_;
  const Settings settings_;
  const sim::ExploreOptions exhaustive_options_;
  const os::Stopwatch stopwatch_;
  InitialOrders orders_;
  StageProgress progress_;
  std::uint64_t variant_work_ = 0;
  // For the first orders, all of level 1, if search_single_faults() has already covered it.
  std::vector<sim::ExploreResult> known_level_;
  std::vector<PropertyEvidence> evidence_;  // properties(), then procedure_goals()
};

// Spends a small part of `budget`, in work, on simpler runs for the most severe counterexamples.
void simplify_counterexamples(OrderSearch& search, std::uint64_t budget);

}  // namespace slotlab
