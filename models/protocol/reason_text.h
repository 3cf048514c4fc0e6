// Words reasons, for reports, traces, `step` and the page.
#pragma once

#include <functional>
#include <span>
#include <string>

#include "models/protocol/reason.h"

namespace slotlab::protocol {

struct Wording {
  using Markup = std::function<std::string(const std::string&)>;
  Markup node = std::identity(), key = std::identity();  // applied to each name
  bool shows_epochs = true;
};

// Returns "slot 7", "slots 0-5460, 5470" or, for none, "its slots".
std::string describe_slots(std::vector<SlotRange> slots);

// Returns a clause without its subject: "takes slot 7 on SETSLOT NODE".
std::string describe_reason(const Reason& reason, const Wording& wording = {});

// Returns one sentence: "B takes slot 7 on SETSLOT NODE, and bumps its config epoch to 4 without a
// vote." REQUIRES: there is a reason, and all are of one node.
std::string describe_reasons(std::span<const Reason> reasons, const Wording& wording = {});

// Returns the effect and the trigger, if that is known: "give-up-slot/claim".
std::string name_reason(const Reason& reason);

}  // namespace slotlab::protocol
