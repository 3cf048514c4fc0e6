// Runs searches in every order of a scenario's initial config epochs and node IDs, and collects
// their evidence. The caller decides which searches to run, and for how long.
//   delay    one deviation from the default schedule, such as a late message
//   level N  all runs with up to N delays
//   work     about one transition. Unlike time, it is the same on every machine.
//   failure  a violation whose severity is `permanent`
#pragma once

#include <span>

#include "sim/os/memory.h"
#include "tools/analysis/check/initial_orders.h"
#include "tools/analysis/check/property_evidence.h"
#include "tools/analysis/check/search.h"

namespace slotlab {

// The highest level that is searched unless the user asks for more.
inline constexpr std::uint32_t kMaxDefaultDelays = 2;
inline constexpr std::uint64_t kMinUsefulWork = 20'000;  // A shorter search finds too little.

class OrderSearch {
 public:
  struct Settings {
    bool ends_at_first_failure = false;     // Otherwise each property needs its own verdict.
    bool announces_violations = false;      // Calls AnalysisContext::on_violation while searching.
    std::uint32_t max_faults = UINT32_MAX;  // per run of a level
  };
  // REQUIRES: `target` is a scenario. All references outlive the object.
  OrderSearch(const CheckTarget& target, const SearchOptions& options,
              const AnalysisContext& context, Settings settings);
  // Returns a search of another scenario with the same options.
  OrderSearch make_variant(const CheckTarget& target, Settings settings) const {
    return {target, options_, context_, settings};
  }
  // If an interrupt, or the limit on time or memory, has cancelled `variant`, cancels this too.
  void adopt_cancellation(const OrderSearch& variant) {
    if (variant.cancelled_by_) cancelled_by_ = variant.cancelled_by_;
  }

  // Ends at the first order that has more than `max_states` states. Returns true if it has nearly
  // finished that order, so that a higher limit is worth trying.
  bool search_exhaustively(std::uint64_t max_states);
  // Searches the levels up to `last` that are not yet complete, until work() reaches `work_limit`.
  void search_levels(std::uint32_t last, std::uint64_t work_limit);
  // Runs guided random walks in the first `order_count` orders, until work() reaches `work_limit`.
  void walk(std::size_t order_count, std::uint64_t seed, std::uint64_t work_limit);
  // Runs one level or one series of walks in one order, and records what it finds.
  sim::ExploreResult search_order(std::size_t order, BoundedSearch request);
  // Returns a request for search_order() that lists the undecided properties.
  BoundedSearch make_request() const;

  // What has been found. The goals show how far the operators get; see procedure_goals.h.
  std::span<const PropertyEvidence> properties() const;
  std::span<const PropertyEvidence> goals() const;
  bool has_failure() const;
  CheckResult make_result();

  // How far the searches have got.
  bool is_cancelled() const { return cancelled_by_.has_value(); }
  bool should_continue() const { return !is_cancelled() && !is_decided(); }
  const sim::ExploreResult& exhaustive_totals() const { return exhaustive_totals_; }
  std::uint64_t exhaustive_limit() const { return exhaustive_limit_; }
  const sim::SearchCoverage& coverage() const { return result_.coverage; }  // steps and faults
  std::uint32_t next_level() const;  // the first that is not complete
  // Returns why the searches do not suffice for a verdict, such as "level 1 is incomplete", or "".
  std::string describe_unfinished() const;
  std::uint64_t work() const { return summary_.work; }
  std::uint64_t work_until(std::uint64_t limit) const { return limit - std::min(limit, work()); }
  std::uint64_t last_level_work() const { return last_level_work_; }

  const CheckTarget& target() const { return target_; }
  const Settings& settings() const { return settings_; }
  InitialOrders& orders() { return orders_; }
  // The delay bound of the command line or the scenario, if there is one.
  std::optional<std::uint32_t> requested_delays() const { return result_.max_delays; }

 private:
  bool is_decided() const;  // Whether no further run can change the result.
  sim::ExploreResult explore_order(std::size_t order, std::uint64_t max_states);
  bool search_next_level(std::uint64_t work_limit);
  void record_property(std::size_t property, const sim::PropertyResult& found,
                       const std::string& gap, std::size_t order, std::uint32_t searched_level);
  void record_search(std::size_t order, const CheckResult& found);
  void announce_violations();
  std::optional<sim::StopCause> find_stop_cause() const;

  const CheckTarget& target_;
  const SearchOptions& options_;
  const AnalysisContext& context_;
  const Settings settings_;
  const sim::ExploreOptions exhaustive_options_;
  const os::Stopwatch stopwatch_;
  InitialOrders orders_;
  std::vector<PropertyEvidence> evidence_;               // properties(), then goals()
  std::vector<std::optional<sim::Severity>> announced_;  // by property
  // The counts of the last exhaustive search and of the last level, summed over the orders.
  sim::ExploreResult exhaustive_totals_;
  std::optional<sim::ExploreResult> level_totals_;
  std::uint64_t exhaustive_limit_ = 0;  // The state limit of the last exhaustive search.
  std::uint64_t last_level_work_ = 0;
  sim::BoundedSummary summary_;
  sim::StopCause limited_by_ = sim::StopCause::states;  // Why the last incomplete search ended.
  std::optional<sim::StopCause> cancelled_by_;
  CheckResult result_;  // The part of make_result() that is collected during the searches.
};

// Spends a small part of `budget`, in work, on simpler runs for the most severe counterexamples.
void simplify_counterexamples(OrderSearch& search, std::uint64_t budget);

}  // namespace slotlab
