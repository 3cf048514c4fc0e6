// The facts that make up an actor's local view. Consumers compare the fields and display the texts;
// they must not parse the texts.
#pragma once

#include <compare>
#include <string>
#include <string_view>
#include <vector>

namespace slotlab::sim {

struct Fact {
  std::string actor = {};      // the actor whose view this is; empty in Process::local_view()
  std::string subject = {};    // stable key: "owner of 7"
  std::string value = {};      // "A"
  std::string text = {};       // display form: "owner of 7: A", "config epoch 4"
  bool routine = false;        // changes are not worth reporting, such as operator progress
  bool significant = false;    // changes are reported even amid routine events: an open slot
  bool authoritative = false;  // about the actor itself, and copied by others: its config epoch
  bool essential = false;      // shown even to a learner: a role, a slot's owner, a failure
  auto operator<=>(const Fact&) const = default;
};

Fact make_labelled_fact(std::string subject, std::string value);  // "owner of 7: A"
Fact make_phrase_fact(std::string subject, std::string value);    // "config epoch 4"
Fact make_flag_fact(std::string text);  // "C forgotten", with the value "yes"

// Subject of the fact that a process is not running. Any value other than kPaused means down.
inline constexpr std::string_view kStatus = "status";
inline constexpr std::string_view kPaused = "paused";
// Formats a fact with its actor: "B: owner of 7: A".
std::string format_fact(const Fact& fact);
std::vector<std::string> format_fact(const std::vector<Fact>& facts);

// Returns the elements of `facts` that are not in `known`, preserving their order.
std::vector<Fact> find_new_facts(const std::vector<Fact>& known, const std::vector<Fact>& facts);

}  // namespace slotlab::sim
