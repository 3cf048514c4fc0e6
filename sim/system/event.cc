#include "sim/system/event.h"

namespace slotlab::sim {

std::string EventLabel::text() const {
  std::string out;
  out.reserve(from.size() + instance.size() + to.size() + description.size() + 8);
  out += from;
  if (!from.empty() && !instance.empty()) out += ' ';
  out += instance;
  if (!to.empty()) {
    ((out += " -> ") += to) += ": ";
  } else if (!out.empty()) {
    out += ' ';
  }
  out += description;
  return out;
}

}  // namespace slotlab::sim
