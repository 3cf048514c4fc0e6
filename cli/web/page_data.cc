#include "cli/web/page_data.h"

#include <algorithm>

#include "models/analysis/check/check.h"
#include "models/node/node.h"
#include "models/operator/operator.h"

namespace slotlab::cli {
namespace {

// Lists the scenario's slots. Anchor slots are omitted unless there are no others.
Json list_page_slots(const properties::ActorRoles& roles) {
  const auto is_anchor = [](sim::ActorId node) { return node != sim::kNoActor; };
  const bool only_anchors =
      std::all_of(roles.anchor_owner.begin(), roles.anchor_owner.end(), is_anchor);
  Json slots = Json::array();
  for (std::size_t i = 0; i < roles.slots.count(); ++i) {
    if (!only_anchors && is_anchor(roles.anchor_owner[i])) continue;
    protocol::SlotSet slot_set;
    slot_set.add(static_cast<protocol::SlotClass>(i));
    slots.push_back(protocol::format_slots(roles.slots, slot_set));
  }
  return slots;
}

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

Json page_explanation_to_json(const std::optional<PageExplanation>& explanation) {
  if (!explanation) return Json();
  Json orderings = Json::array();
  for (const PageExplanation::Ordering& ordering : explanation->orderings) {
    orderings.push_back(
        {{"before", ordering.before}, {"after", ordering.after}, {"text", ordering.text}});
  }
  return {{"property", explanation->property},
          {"violation", explanation->violation},
          {"cause", explanation->cause},
          {"suggestion", explanation->suggestion},
          {"no_return", explanation->no_return ? Json(*explanation->no_return) : Json()},
          {"orderings", std::move(orderings)}};
}

Json make_page_data(const CheckTarget& target, const std::vector<sim::Action>& run,
                    const PageOptions& options) {
  PageGraph graph(target);
  std::size_t state = graph.initial_state();
  std::vector<std::size_t> path;
  for (const sim::Action action : run) {
    path.push_back(graph.event_index(state, action));
    state = graph.follow(state, path.back());
  }
  graph.grow(options.max_branch_states);
  return make_page_data(target, graph, path, options);
}

Json make_page_data(const CheckTarget& target, PageGraph& graph,
                    const std::vector<std::size_t>& run, const PageOptions& options) {
  Json data;
  data["format"] = "slotlab-page/4";
  data["title"] = target.title;
  data["target"] = target.name;
  data["dialect"] = target.dialect;
  data["origin"] = options.origin;
  data["actors"] = Json::array();
  const sim::SystemSpec& spec = target.system->spec();
  for (std::size_t i = 0; i < spec.actors.size(); ++i) {
    data["actors"].push_back({{"name", spec.names[i]}, {"kind", actor_kind(*spec.actors[i])}});
  }
  data["links"] = Json::array();
  for (const sim::LinkSpec& link : spec.links) {
    data["links"].push_back({sim::index(link.from), sim::index(link.to)});
  }
  data["slots"] = list_page_slots(*target.roles);
  data["properties"] = list_page_properties(target);
  data["property"] = options.property;
  data["run"] = run;
  data["explanation"] = page_explanation_to_json(options.explanation);
  data.update(graph.take_delta());
  return data;
}

}  // namespace slotlab::cli
