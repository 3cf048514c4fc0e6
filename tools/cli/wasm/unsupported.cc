// Replaces the features that WebAssembly lacks: signal handling (the page terminates its worker
// instead) and the commands that need sockets, subprocesses or a terminal.
#include "tools/cli/commands/command.h"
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
std::shared_ptr<const ServerCheck> make_server_check(const ServerCheckOptions&) { return nullptr; }

void add_compare(Program& /*program*/) {}
void add_repair(Program& /*program*/) {}
void add_diagnose(Program& /*program*/) {}
void add_fuzz(Program& /*program*/) {}
void add_learn(Program& /*program*/) {}
void add_list(Program& /*program*/) {}
void add_route(Program& /*program*/) {}
void add_serve(Program& /*program*/) {}
void add_show(Program& /*program*/) {}
void add_step(Program& /*program*/) {}
void add_crash_points(Program& /*program*/) {}
void add_test(Program& /*program*/) {}

}  // namespace slotlab::cli
