// Reachability goals. With `sometimes`, they show that a search reached the states that a scenario
// is meant to exercise. They also serve as premises of leads-to properties. Internal to
// models/properties.
#pragma once

#include <string>

#include "models/properties/registry.h"

namespace slotlab::properties {

bool procedure_ends(const Cast& cast, const sim::SystemView& view);
std::string explain_procedure_ends(const Cast& cast, const sim::SystemView& view);

bool procedure_done(const Cast& cast, const sim::SystemView& view);
bool operator_stopped(const Cast& cast, const sim::SystemView& view);
bool command_refused(const Cast& cast, const sim::SystemView& view);
bool crashed(const Cast& cast, const sim::SystemView& view);
bool paused(const Cast& cast, const sim::SystemView& view);
bool link_cut(const Cast& cast, const sim::SystemView& view);
bool owner_changed(const Cast& cast, const sim::SystemView& view);
bool unowned(const Cast& cast, const sim::SystemView& view);
bool two_claim(const Cast& cast, const sim::SystemView& view);
bool collision(const Cast& cast, const sim::SystemView& view);
bool marked_failed(const Cast& cast, const sim::SystemView& view);
bool promoted(const Cast& cast, const sim::SystemView& view);
bool promoted_and_unowned(const Cast& cast, const sim::SystemView& view);
bool demoted(const Cast& cast, const sim::SystemView& view);
bool writers_wait(const Cast& cast, const sim::SystemView& view);

std::string explain_nothing(const Cast& cast, const sim::SystemView& view);

}  // namespace slotlab::properties
