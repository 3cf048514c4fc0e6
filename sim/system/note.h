// Decisions that handlers record for the trace, such as why a message was ignored.
#pragma once

#include <any>
#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>

namespace slotlab::sim {

struct Note {
  std::string actor = {};  // the actor that decided; empty in Effects::notes
  std::string text = {};   // "suspects B"
  std::any value = {};     // the decision in a type of the model, if code needs to read it
};

// A name or number in the text of a note.
struct NoteArg {
  explicit NoteArg(std::string_view value) : text(value) {}
  explicit NoteArg(std::integral auto value) : text(std::to_string(value)) {}
  std::string text;
};

// Replaces the first occurrences of "{}" in `pattern` with `args`, and copies the rest verbatim.
// REQUIRES: `pattern` has a "{}" for each argument.
Note make_note(std::string_view pattern, std::initializer_list<NoteArg> args);

std::string format_note(const Note& note);  // "A: suspects B"

}  // namespace slotlab::sim
