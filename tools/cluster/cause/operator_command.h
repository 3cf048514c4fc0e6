// A command that an operator has sent in a run, and what became of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/time/instant.h"

namespace slotlab {

struct OperatorCommand {
  struct Moment {  // as in StoryLine
    std::uint64_t moment = 0;
    sim::Duration time = {};
  };
  std::string sender = {}, receiver = {};
  std::string step = {};                // its label; empty for a tool
  std::vector<std::string> words = {};  // with the names of nodes
  Moment sent = {};
  std::optional<Moment> ended = {};  // by a reply, or when the operator gives up
  bool has_reply = false;
  std::string error = {};

  bool has_succeeded() const { return has_reply && error.empty(); }
  bool is_migrate() const { return words.size() > 1 && words.front() == "MIGRATE"; }
};

}  // namespace slotlab
