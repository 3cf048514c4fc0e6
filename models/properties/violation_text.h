// Makes the text of a violation, for reports and traces. Nothing may read this text back.
#pragma once

#include <string>

#include "models/properties/violation.h"

namespace slotlab::properties {

// All results are printable, whatever a key or a server's reply contains.

// Returns "slot 7 has no owner", or "" if the property has no message.
std::string format_violation(const Violation& violation);
bool has_message(const Violation& violation);  // false if its property can give no details
// Returns "B crashed and does not persist k", or "" for an empty excuse.
std::string format_excuse(const Excuse& excuse);
// Returns both: "the key k is lost, because B crashed and does not persist k".
std::string format_with_excuse(const Violation& violation);
// Returns what identifies the defect in any run, such as the text of a failed assertion. Returns ""
// for a violation that many defects can cause.
std::string format_defect(const Violation& violation);
bool has_same_defect(const Violation& a, const Violation& b);  // also true if neither has one
// Returns "slot 7", "slots 0-5460" or "A's other slot". Returns "" if it has no slots.
std::string format_slots(const Violation& violation);

}  // namespace slotlab::properties
