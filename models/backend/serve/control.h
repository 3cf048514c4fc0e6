// What a test may ask of the served cluster, in words: steps, faults, replies, looks. The words
// come from standard input or from the control port, as a line or as a JSON array; the answer is
// one JSON object, given when the effect is complete.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "models/backend/serve/cluster_server.h"

namespace slotlab::serve {

class Control {
 public:
  Control(Served& served, Wire& wire) : served_(served), wire_(wire) {}

  // The answer goes to Wire::answer(), at once or later.
  void hear(std::uint64_t request, std::string_view line);
  void hear(std::uint64_t request, const Words& words);

 private:
  Served& served_;
  Wire& wire_;
};

// What there is to ask, a line each.
std::string control_help();

}  // namespace slotlab::serve
