#include "sim/system/note.h"
#include "sim/base/assert.h"

namespace slotlab::sim {

Note make_note(std::string_view pattern, std::initializer_list<NoteArg> args) {
  constexpr std::string_view kPlaceholder = "{}";
  Note note;
  for (const NoteArg& arg : args) {
    SIM_ASSERT(pattern.find(kPlaceholder) != pattern.npos);
    const std::string_view literal = pattern.substr(0, pattern.find(kPlaceholder));
    note.text.append(literal).append(arg.text);
    pattern = pattern.substr(literal.size() + kPlaceholder.size());
  }
  note.text += pattern;
  return note;
}

std::string format_note(const Note& note) { return note.actor + ": " + note.text; }

}  // namespace slotlab::sim
