// Replaces the features that WebAssembly lacks: signal handling (the page terminates its worker
// instead) and the server processes of `check --server`, with their threads.
#include "sim/os/pinned_workers.h"
#include "tools/cli/interrupt.h"
#include "tools/cli/options.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/web/server/browser.h"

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

void add_server_check(CLI::App& /*command*/, ServerCheckOptions& /*options*/) {}
std::unique_ptr<Servers> load_checked_servers(const ServerCheckOptions&) { return nullptr; }
CaseReport compare_case(const Question&, const ServerCheckOptions&, const AnalysisContext&) {
  return {};
}
void open_answer_page(const CheckResult&) { throw InputError("--open: this build has no page"); }
CaseReport make_server_report(const CheckResult&, const TextOptions&) { return {}; }
ServerText word_servers(const CheckResult&, const std::string&, bool) { return {}; }

}  // namespace slotlab::cli
