#include "tools/analysis/fuzz/server/signature.h"

#include <algorithm>

namespace slotlab::fuzz::server {

bool Signature::covers(const Signature& other) const {
  return check == other.check && severity == other.severity && detail == other.detail &&
         std::ranges::includes(other.operations, operations);
}

}  // namespace slotlab::fuzz::server
