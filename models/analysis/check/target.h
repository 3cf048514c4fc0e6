// What `check` is asked to search: a scenario file, or a textbook model. Both become a Space with
// expectations, so that everything after this point treats them alike.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "models/analysis/check/options.h"
#include "models/properties/registry.h"
#include "models/scenario/assumptions.h"
#include "sim/explorer.h"
#include "sim/system/system.h"

namespace slotlab::cli {

struct Subject {
  std::string name;  // as typed
  std::string title;
  std::string dialect;  // empty for textbook models
  SearchKind search = SearchKind::exact;
  std::unique_ptr<sim::Space> space;  // for an exact search, or a full one
  // Makes the space of a full search.
  std::function<std::unique_ptr<sim::Space>()> full_space;
  std::shared_ptr<const sim::System> system;  // null for textbook models
  std::vector<sim::Property> properties;      // as the space has them; empty for textbook models
  properties::CastPtr cast;                   // null for textbook models
  bool expects_something = false;
  // Whether a `sometimes` that is never reached spoils the overall verdict. A scenario asks for it;
  // a textbook model only reports whether it is.
  bool must_reach = true;
  std::vector<sim::Verdict> expected;  // by property; meaningful if expects_something
  // What was assumed, in the order of printing: {"heartbeats", "merged"}.
  std::vector<std::pair<std::string, std::string>> settings;
  std::vector<scenario::Assumption> assumptions;  // empty for textbook models
  std::vector<scenario::OperatorSpec> operators;  // in the order of cast->operators
  std::string scenario_text;                      // the file as read; empty for textbook models
  // The same question without nodes that it does not concern; null: every node is searched.
  std::unique_ptr<Subject> focus;
  std::vector<std::string> left_out;  // those nodes
  std::string left_out_text;          // "D to T (represented by C)"
};

// Gives a scenario a focus, if not all of its nodes matter.
void focus(Subject& subject);

// Makes `goal` the only property of a scenario: that it never comes about. The grammar is in
// models/properties/goal.h. ERRORS: throws InputError for what is none.
void look_for(const std::string& goal, Subject& subject);
inline constexpr const char* kGoal = "goal";  // that property, and a setting of traces

// `what` is FILE or textbook:SPEC. No `search`: exact for a scenario, full for a textbook model,
// whose counts are published.
// ERRORS: throws InputError.
Subject load_subject(const std::string& what, const std::optional<std::string>& dialect,
                     std::optional<SearchKind> search);
// As load_subject of a file `name` with this text.
Subject scenario_subject(const std::string& name, const std::string& text,
                         const std::optional<std::string>& dialect,
                         std::optional<SearchKind> search);
// The dialects that a scenario file names. ERRORS: throws InputError.
std::vector<std::string> dialects_of(const std::string& file);
bool is_textbook(const std::string& what);
// ERRORS: throws InputError if the option --dialect names none.
void require_dialect(const std::string& name);

}  // namespace slotlab::cli
