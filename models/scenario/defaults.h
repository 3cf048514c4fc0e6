// The values that the loader has used where a file says nothing. A trace or link records them as
// text, such as "network.streams=2 fault.max=1", so that a new default cannot change its run.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "models/scenario/tree.h"

namespace slotlab::scenario {

class Defaults {
 public:
  // ERRORS: throws InputError, which names `file`, if `recorded` is malformed.
  Defaults(std::string_view recorded, const std::string& file);

  // Notes that the default `name` is in force. Returns its recorded value if that is not `present`,
  // which is this version's, and otherwise null.
  const Tree* use(const std::string& name, const std::string& present);
  std::string format_used() const;

 private:
  std::map<std::string, Tree> recorded_;
  std::map<std::string, std::string> used_;
};

}  // namespace slotlab::scenario
