// Properties of the replies that clients receive and of the durability of acknowledged writes. In a
// scenario without clients, the initial keys are the expected data.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

// See docs/decisions/0010-lost-keys.md for the losses that count as violations.
bool keys_safe(const Cast& cast, const sim::SystemView& view);
std::string explain_keys_safe(const Cast& cast, const sim::SystemView& view);
bool linearizable(const Cast& cast, const sim::SystemView& view);
std::string explain_linearizable(const Cast& cast, const sim::SystemView& view);
bool bounded_redirects(const Cast& cast, const sim::SystemView& view);
std::string explain_bounded_redirects(const Cast& cast, const sim::SystemView& view);
bool clients_end(const Cast& cast, const sim::SystemView& view);
std::string explain_clients_end(const Cast& cast, const sim::SystemView& view);
bool client_error(const Cast& cast, const sim::SystemView& view);
bool two_copies(const Cast& cast, const sim::SystemView& view);

}  // namespace slotlab::properties
