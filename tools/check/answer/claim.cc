#include "tools/check/answer/claim.h"

#include <fmt/format.h>

#include <vector>

#include "sim/base/quantities.h"
#include "sim/base/ranges.h"
#include "sim/base/text.h"

namespace slotlab {
namespace {

// Returns "all 6 nodes", or "8 of the 50 nodes with 2 of 100 moving slots".
std::string describe_cluster(const Claim& claim) {
  std::string text = claim.kept_node_count < claim.nodes
                         ? fmt::format("{} of the {} nodes", claim.kept_node_count, claim.nodes)
                     : claim.nodes > 2 ? fmt::format("all {} nodes", claim.nodes)
                     : claim.nodes > 1 ? "both nodes"
                                       : "the node";
  if (!claim.kept_slots.empty()) text += " with " + claim.kept_slots;
  return text;
}

std::string describe_bound(std::uint32_t delays) {
  if (delays == 0) return "without a delay";
  return "with up to " + format_count(delays, "delay");
}

// Returns "" if no job has been completed.
std::string describe_claim(const Claim& claim) {
  if (!claim.all_states && !claim.delays) return {};
  std::string text = claim.has_faults || claim.nodes == 0 ? "All runs" : "All fault-free runs";
  if (claim.all_states) {
    text += fmt::format(" ({})", format_count(*claim.all_states, "state"));
  } else {
    text += fmt::format(" with {}{},", claim.delays == 0u ? "" : "up to ",
                        describe_delays(*claim.delays));
  }
  if (claim.nodes == 0) return text;
  text += fmt::format(
      " on {}, {}", describe_cluster(claim),
      claim.clients == 0
          ? "without clients"
          : "with the scenario's " + std::string(claim.clients > 1 ? "clients" : "client"));
  if (claim.epoch_orders > 0)
    text += fmt::format(", in only {} of the possible orders of config epochs", claim.epoch_orders);
  return text;
}

// If the reduction drops the further masters again, their search says nothing new.
bool has_larger_claim(const AnswerScope& scope) {
  return scope.larger && scope.larger->delays && scope.larger->kept_masters > scope.masters;
}

std::string describe_larger_claim(const AnswerScope& scope) {
  if (!has_larger_claim(scope)) return {};
  const Claim& larger = *scope.larger;
  const std::string cluster = larger.kept_node_count < larger.nodes
                                  ? fmt::format("{} masters ({} of {} nodes)", larger.masters,
                                                larger.kept_node_count, larger.nodes)
                                  : fmt::format("{} masters", larger.masters);
  if (!scope.all_states && larger.delays == scope.delays) return "; likewise on " + cluster;
  return fmt::format("; on {}, those {}", cluster, describe_bound(*larger.delays));
}

std::string describe_kept_masters(const Claim& claim) {
  if (claim.kept_masters >= claim.masters) return {};
  return fmt::format(" (reduced to {} for the search)", claim.kept_masters);
}

// Says which part of a default check did not fit, and which option asks for it.
std::string describe_shortfall(const AnswerScope& scope) {
  if (scope.all_states && (scope.kept_node_count < scope.nodes || !scope.kept_slots.empty()))
    return "A proof needs the whole scenario, which is too large.";
  if (!scope.all_states && scope.is_limited_by_budget)
    return "Runs with a delay did not fit the budget; use --delays 1 to cover them.";
  if (has_larger_claim(scope) && scope.larger->is_limited_by_budget)
    return "There, runs with a delay did not fit the budget; use --delays 1 to cover them.";
  return {};
}

}  // namespace

std::string describe_delays(std::uint32_t delays) {
  return (delays == 0 ? "no delay" : format_count(delays, "delay")) + " of messages or timers";
}

std::string describe_conditions(const AnswerScope& scope) {
  return scope.conditions.empty() ? "" : "assumes that " + join(scope.conditions, ", and that ");
}

std::string describe_extent(const AnswerScope& scope, bool names_option) {
  if (!scope.all_states && !scope.delays) return {};
  std::string text = "The search tried all runs";
  if (scope.all_states) {
    text += fmt::format(" ({})", format_count(*scope.all_states, "state"));
  } else {
    text += scope.delays == 0u ? " in which no message or timer is late"
            : scope.delays == 1u
                ? " with up to one late message or timer"
                : fmt::format(" with up to {} late messages or timers", *scope.delays);
  }
  if (scope.masters > 0)
    text += ", on " + describe_sizes(scope, scope.all_states ? std::nullopt : scope.delays);
  if (scope.kept_node_count < scope.nodes && scope.kept_masters == scope.masters)
    text += fmt::format(", with {} of the {} nodes", scope.kept_node_count, scope.nodes);
  if (!scope.kept_slots.empty()) text += ", with " + scope.kept_slots;
  if (scope.epoch_orders > 0) text += ", in only some orders of the config epochs";
  if (!names_option) return text + ".";
  if (!scope.all_states && scope.is_limited_by_budget) return text + "; --delays 1 goes further.";
  return text + "; see --verbose.";
}

std::string describe_scope(const AnswerScope& scope) {
  const std::string claim = describe_claim(scope);
  std::vector<std::string> sentences, omitted, sampled;
  if (!claim.empty())
    sentences = {claim + describe_larger_claim(scope) + ".", describe_shortfall(scope)};
  if (scope.delays && !scope.all_states) {
    std::vector<std::string>& list = scope.has_walks ? sampled : omitted;
    list.emplace_back(*scope.delays == 0 ? "delays" : "more delays");
    list.emplace_back("another order of simultaneous events");
    list.emplace_back("a heartbeat that is out of date when it arrives");
  }
  if (claim.empty() && scope.has_walks) sampled = {"a random order of events"};
  if (scope.has_added_clients)
    sampled.emplace_back(scope.clients > 0 ? "one more client command" : "one client command");
  if (scope.has_added_refusal) sampled.emplace_back("a refused MIGRATE");
  if (!omitted.empty())
    sentences.push_back("Runs with " + join_with_or(omitted) + " were not tried.");
  if (!sampled.empty())
    sentences.push_back("Runs with " + join_with_or(sampled) + " were only sampled.");
  std::erase(sentences, "");
  return join_with_spaces(sentences);
}

std::string describe_sizes(const AnswerScope& scope, std::optional<std::uint32_t> delays) {
  const std::string own = format_count(scope.masters, "master") + describe_kept_masters(scope);
  if (!has_larger_claim(scope)) return own;
  const Claim& larger = *scope.larger;
  const std::string kept = describe_kept_masters(larger);
  if (delays != larger.delays) {
    return fmt::format("{}, and on {}{} {}", own, larger.masters, kept,
                       describe_bound(*larger.delays));
  }
  if (!kept.empty()) return fmt::format("{} and on {}{}", own, larger.masters, kept);
  return fmt::format("{} and {} masters", scope.masters, larger.masters);
}

}  // namespace slotlab
