// Replaces the features that WebAssembly lacks: signal handling (the page terminates its worker
// instead) and the server processes of `check --server`.
#include "tools/cli/commands/server_check.h"
#include "tools/cli/interrupt.h"

namespace slotlab::cli {
namespace {

std::atomic<bool> never_interrupted{false};

}  // namespace

Interrupt::Interrupt() = default;
Interrupt::~Interrupt() = default;
const std::atomic<bool>& Interrupt::flag() { return never_interrupted; }

void add_server_check(CLI::App& /*command*/, ServerCheckOptions& /*options*/) {}
std::shared_ptr<ServerCheck> make_server_check(const ServerCheckOptions&, const SearchOptions&) {
  return nullptr;
}

}  // namespace slotlab::cli
