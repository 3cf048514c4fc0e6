// All that `check` needs of commands/, and so of tools/servers. The linker takes these weak
// definitions only for a program without that directory. It then lacks the option --server, so
// nothing calls the functions for server binaries.
#include "tools/cli/options.h"
#include "tools/cli/report/answer_text.h"
#include "tools/cli/report/check_report.h"
#include "tools/cli/web/server/browser.h"

namespace slotlab::cli {

[[gnu::weak]] void add_other_commands(CommandRegistry& /*program*/) {}
[[gnu::weak]] void add_server_check(CLI::App& /*command*/, ServerCheckOptions& /*options*/) {}
[[gnu::weak]] std::unique_ptr<Servers> load_checked_servers(const ServerCheckOptions&) {
  return nullptr;
}
[[gnu::weak]] CommandReport compare_case(const Question&, const ServerCheckOptions&,
                                         const AnalysisContext&) {
  return {};
}
[[gnu::weak]] void open_answer_page(const CheckResult&) {
  throw InputError("--open: this build has no page");
}
[[gnu::weak]] void add_server_report(const CheckResult&, const TextOptions&, CommandReport&) {}
[[gnu::weak]] ServerText word_servers(const CheckResult&, const std::string&, bool) { return {}; }

}  // namespace slotlab::cli
