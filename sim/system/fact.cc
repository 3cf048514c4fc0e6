#include "sim/system/fact.h"

#include "sim/base/ranges.h"

namespace slotlab::sim {

Fact make_labelled_fact(std::string subject, std::string value) {
  std::string text = subject + ": " + value;
  return {.subject = std::move(subject), .value = std::move(value), .text = text};
}

Fact make_phrase_fact(std::string subject, std::string value) {
  std::string text = subject + " " + value;
  return {.subject = std::move(subject), .value = std::move(value), .text = text};
}

Fact make_flag_fact(std::string text) { return {.subject = text, .value = "yes", .text = text}; }

std::string format_fact(const Fact& fact) {
  return fact.actor.empty() ? fact.text : fact.actor + ": " + fact.text;
}

std::vector<std::string> format_fact(const std::vector<Fact>& facts) {
  return map_to_vector(facts, [](const Fact& fact) { return format_fact(fact); });
}

std::vector<Fact> find_new_facts(const std::vector<Fact>& known, const std::vector<Fact>& facts) {
  std::vector<Fact> missing;
  auto next = known.begin();  // fast path: the lists mostly match, in the same order
  for (const Fact& fact : facts) {
    if (next == known.end() || *next != fact) next = std::ranges::find(known, fact);
    if (next == known.end()) {
      missing.push_back(fact);
    } else {
      ++next;
    }
  }
  return missing;
}

}  // namespace slotlab::sim
