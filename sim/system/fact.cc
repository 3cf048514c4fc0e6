#include "sim/system/fact.h"

#include <algorithm>

namespace slotlab::sim {

Fact labelled(std::string subject, std::string value) {
  std::string text = subject + ": " + value;
  return {.subject = std::move(subject), .value = std::move(value), .text = text};
}

Fact phrase(std::string subject, std::string value) {
  std::string text = subject + " " + value;
  return {.subject = std::move(subject), .value = std::move(value), .text = text};
}

Fact plain(std::string text) { return {.subject = text, .value = "yes", .text = text}; }

std::string told(const Fact& fact) {
  return fact.who.empty() ? fact.text : fact.who + ": " + fact.text;
}

std::vector<std::string> told(const std::vector<Fact>& facts) {
  std::vector<std::string> lines;
  for (const Fact& fact : facts) lines.push_back(told(fact));
  return lines;
}

std::vector<Fact> missing_in(const std::vector<Fact>& known, const std::vector<Fact>& facts) {
  std::vector<Fact> missing;
  auto next = known.begin();  // fast path: the lists mostly match, in the same order
  for (const Fact& fact : facts) {
    if (next == known.end() || *next != fact) next = std::find(known.begin(), known.end(), fact);
    if (next == known.end()) {
      missing.push_back(fact);
    } else {
      ++next;
    }
  }
  return missing;
}

std::string Sentence::text() const {
  std::string out;
  out.reserve(from.size() + part.size() + to.size() + what.size() + 8);
  out += from;
  if (!from.empty() && !part.empty()) out += ' ';
  out += part;
  if (!to.empty()) {
    ((out += " -> ") += to) += ": ";
  } else if (!out.empty()) {
    out += ' ';
  }
  out += what;
  return out;
}

}  // namespace slotlab::sim
