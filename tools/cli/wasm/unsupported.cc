// Replaces the features that WebAssembly lacks: signal handling (the page terminates its worker
// instead) and threads.
#include "sim/os/pinned_workers.h"
#include "tools/cli/interrupt.h"

void slotlab::os::run_pinned_workers(unsigned count, const std::function<void(unsigned)>& work) {
  for (unsigned worker = 0; worker < count; ++worker) work(worker);
}

namespace slotlab::cli {
namespace {

std::atomic<bool> never_interrupted{false};

}  // namespace

Interrupt::Interrupt() = default;
Interrupt::~Interrupt() = default;
const std::atomic<bool>& Interrupt::flag() { return never_interrupted; }

}  // namespace slotlab::cli
