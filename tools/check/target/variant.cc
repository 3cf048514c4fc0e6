#include "tools/check/target/variant.h"

#include "models/properties/names.h"
#include "models/scenario/default_checks.h"
#include "tools/check/target/client_probes.h"
#include "tools/check/target/variation.h"

namespace slotlab {
namespace {

CheckTarget resize_cluster(const CheckTarget& asked, const Variant& variant, bool is_unreduced) {
  if (!variant.has_more_masters && !variant.is_whole) return asked;
  scenario::Scenario scenario = asked.whole();
  const auto masters = static_cast<std::uint32_t>(scenario.master_names().size());
  if (variant.has_more_masters) scenario = add_shards(std::move(scenario), masters + 2);
  const bool keeps_all = is_unreduced || variant.is_whole;
  CheckTarget target = make_target(scenario, asked.dialect, asked.search, {.keeps_all = keeps_all});
  target.judges_ends = asked.judges_ends;
  if (!keeps_all) reduce_search(target);
  return target;
}

scenario::Scenario check_termination(scenario::Scenario scenario) {
  for (scenario::OperatorSpec& op : scenario.operators) {
    op.fair = true;
    op.may_abort = false;
  }
  scenario.faults.clear();
  scenario.checks.clear();
  scenario::add_check(scenario, sim::Modality::eventually_always, properties::kProcedureTerminates);
  scenario::add_check(scenario, sim::Modality::eventually_always, properties::kProcedureDone);
  scenario::add_check(scenario, sim::Modality::sometimes, properties::kProcedureDone);
  return scenario;
}

}  // namespace

CheckTarget make_variant_target(const CheckTarget& asked, const Variant& variant, bool is_unreduced,
                                std::uint16_t link_capacity) {
  CheckTarget target = resize_cluster(asked, variant, is_unreduced);
  if (variant.has_refusal || !variant.added_command.empty() ||
      variant.check != Variant::Check::asked || link_capacity > 0) {
    scenario::Scenario scenario = target.scenario.value();
    if (variant.has_refusal) scenario = add_refusal(scenario).value();
    if (!variant.added_command.empty()) scenario = add_probe(scenario, variant.added_command);
    if (variant.check == Variant::Check::termination) scenario = check_termination(scenario);
    if (link_capacity > 0) scenario.network.max_messages_in_flight = link_capacity;
    if (variant.check != Variant::Check::asked) target.judges_ends = false;
    target = replace_searched_scenario(target, scenario);
    if (asked.has_replaced_properties) set_properties(asked.properties, target);
  }
  target.name = asked.name;
  target.has_expectations = target.has_expectations && asked.has_expectations;
  target.idle_tools = asked.idle_tools;
  return target;
}

}  // namespace slotlab
