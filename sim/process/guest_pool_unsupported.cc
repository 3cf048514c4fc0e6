// Replaces guest_pool.cc on platforms that the preload library does not support.
#include "sim/process/guest_pool.h"

namespace slotlab::sim::process {

std::shared_ptr<GuestPool> GuestPool::create(bool) {
  throw SimulationError("simulating a binary requires Linux on x86-64 with glibc");
}

std::shared_ptr<Coverage> track_coverage(const std::string&) { return nullptr; }
void save_coverage(const Program&) {}

}  // namespace slotlab::sim::process
