#include "tools/cli/web/page_data.h"

#include "models/node/node.h"
#include "models/operator/operator.h"
#include "tools/analysis/check/check.h"
#include "tools/cli/report/assumptions.h"

namespace slotlab::cli {
namespace {

Json list_page_properties(const CheckTarget& target) {
  Json list = Json::array();
  for (const sim::Property& property : target.properties) {
    const properties::PropertyInfo* const entry = properties::find_property(property.name);
    list.push_back({{"name", property.name},
                    {"modality", modality_name(property.modality)},
                    {"description", entry == nullptr ? "" : entry->description}});
  }
  return list;
}

std::string actor_kind(const sim::Actor& actor) {
  if (dynamic_cast<const node::Node*>(&actor) != nullptr) return "node";
  if (dynamic_cast<const oper::Operator*>(&actor) != nullptr) return "operator";
  return "client";
}

}  // namespace

Json page_explanation_to_json(const std::optional<show::TraceExplanation>& explanation) {
  if (!explanation) return Json();
  const RunSummary& summary = explanation->summary;
  return {{"violation", explanation->violation},
          {"severity", summary.is_violation ? Json(severity_name(summary.severity)) : Json()},
          {"severity_search", explanation->severity_search},
          {"outcome", summary.outcome},
          {"delays", summary.delays},
          {"cause", explanation->cause},
          {"suggestion", explanation->suggestion},
          {"no_return", explanation->no_return ? Json(*explanation->no_return) : Json()},
          {"deciding", explanation->deciding}};
}

Json make_page_data(const CheckTarget& target, PageGraph& graph,
                    const std::vector<std::size_t>& path, const show::SelectedRun& run) {
  Json data;
  data["format"] = "slotlab-page/4";
  data["title"] = target.title;
  data["target"] = target.name;
  data["dialect"] = target.dialect;
  data["origin"] = run.origin;
  data["assumptions"] = assumptions_to_json(target.assumptions);
  data["actors"] = Json::array();
  const sim::SystemSpec& spec = target.system->spec();
  for (std::size_t i = 0; i < spec.actors.size(); ++i) {
    data["actors"].push_back({{"name", spec.names[i]}, {"kind", actor_kind(*spec.actors[i])}});
    const scenario::NodeSpec* const node = target.scenario->node(spec.names[i]);
    if (node != nullptr && node->replica_of)
      data["actors"].back()["master"] = node->replica_of->value;
  }
  data["links"] = Json::array();
  for (const sim::LinkSpec& link : spec.links) {
    data["links"].push_back({sim::index(link.from), sim::index(link.to)});
  }
  data["slots"] = graph.slots();
  data["properties"] = list_page_properties(target);
  data["property"] = run.property;
  data["run"] = path;
  data["explanation"] = page_explanation_to_json(run.explanation);
  data.update(graph.take_delta());
  return data;
}

}  // namespace slotlab::cli
