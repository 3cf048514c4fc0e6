#include "sim/statespace/ids.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace slotlab::sim {

std::size_t BytesHash::operator()(std::string_view bytes) const {
  return static_cast<std::size_t>(XXH3_64bits(bytes.data(), bytes.size()));
}

}  // namespace slotlab::sim
