// To add a model, put it in its own file and register it in both public functions below.
#include "models/textbook/textbook.h"

#include <fmt/format.h>

#include "models/textbook/handover.h"
#include "models/textbook/migrate_core.h"
#include "models/textbook/peterson.h"
#include "models/textbook/two_phase_commit.h"
#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::textbook {

std::vector<TextbookModel> textbook_models() {
  return {
      {"handover", "MEMBERS-HANDOVERS[-CONTROL]", "abstract model of the handover proposal"},
      {"migrate-core", "NODES-ORDER-CRASHES-ABORTS[-...]",
       "minimal model of one slot migration: nodes, an admin and heartbeats"},
      {"peterson", "", "Peterson's lock for two processes"},
      {"two-phase-commit", "RESOURCE-MANAGERS", "two-phase commit, with 1 to 12 resource managers"},
  };
}

std::unique_ptr<sim::Space> make_textbook_space(std::string_view spec, bool drop_inert) {
  const std::size_t slash = spec.find('/');
  const std::string_view name = spec.substr(0, slash);
  const std::string_view parameters =
      slash == std::string_view::npos ? std::string_view{} : spec.substr(slash + 1);
  if (name == "handover") return handover::make_space(parameters);
  if (name == "migrate-core") {
    return make_migrate_core_space(parameters, drop_inert);
  }
  if (name == "two-phase-commit") {
    if (const auto count = read_number<unsigned>(parameters))
      return make_two_phase_commit_space(*count);
    throw InputError(fmt::format(
        "{0}/{1}: expected a number of resource managers, 1 to 12, as in {0}/3", name, parameters));
  }
  if (name == "peterson") {
    if (slash == std::string_view::npos) return make_peterson_space();
    throw InputError(fmt::format("{}: peterson has no parameters", spec));
  }
  std::string known;
  for (const auto& model : textbook_models()) known += (known.empty() ? "" : ", ") + model.name;
  throw InputError(fmt::format("unknown textbook model '{}'; expected one of {}", name, known));
}

}  // namespace slotlab::textbook
