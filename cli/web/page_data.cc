#include "cli/web/page_data.h"

#include <algorithm>

#include "models/analysis/check/check.h"
#include "models/node/node.h"
#include "models/operator/operator.h"

namespace slotlab::cli {
namespace {

// Lists the scenario's slots. Anchor slots are omitted unless there are no others.
Json slots_of(const properties::Cast& cast) {
  const auto is_private = [](sim::ActorId node) { return node != sim::kNoActor; };
  const bool all = std::all_of(cast.home_of.begin(), cast.home_of.end(), is_private);
  Json slots = Json::array();
  for (std::size_t i = 0; i < cast.slots.count(); ++i) {
    if (!all && is_private(cast.home_of[i])) continue;
    protocol::SlotSet one;
    one.add(static_cast<protocol::SlotClass>(i));
    slots.push_back(protocol::slots_text(cast.slots, one));
  }
  return slots;
}

Json properties_of(const Subject& subject) {
  Json all = Json::array();
  for (const sim::Property& property : subject.properties) {
    const properties::Entry* const entry = properties::find(property.name);
    all.push_back({{"name", property.name},
                   {"modality", modality_word(property.modality)},
                   {"description", entry == nullptr ? "" : entry->sentence}});
  }
  return all;
}

std::string actor_kind(const sim::Actor& actor) {
  if (dynamic_cast<const node::Node*>(&actor) != nullptr) return "node";
  if (dynamic_cast<const oper::Operator*>(&actor) != nullptr) return "operator";
  return "client";
}

}  // namespace

Json explanation_json(const std::optional<PageExplanation>& explanation) {
  if (!explanation) return Json();
  Json orderings = Json::array();
  for (const PageExplanation::Ordering& each : explanation->orderings) {
    orderings.push_back({{"before", each.before}, {"after", each.after}, {"text", each.text}});
  }
  return {{"property", explanation->property},
          {"violation", explanation->violation},
          {"cause", explanation->why},
          {"suggestion", explanation->remedy},
          {"no_return", explanation->no_return ? Json(*explanation->no_return) : Json()},
          {"orderings", std::move(orderings)}};
}

Json page_data(const Subject& subject, const std::vector<sim::Action>& run,
               const PageOptions& options) {
  PageGraph graph(subject);
  std::size_t state = graph.start();
  std::vector<std::size_t> path;
  for (const sim::Action action : run) {
    path.push_back(graph.event_of(state, action));
    state = graph.follow(state, path.back());
  }
  graph.grow(options.branch_states_max);
  return page_data(subject, graph, path, options);
}

Json page_data(const Subject& subject, PageGraph& graph, const std::vector<std::size_t>& run,
               const PageOptions& options) {
  Json data;
  data["format"] = "slotlab-page/4";
  data["title"] = subject.title;
  data["target"] = subject.name;
  data["dialect"] = subject.dialect;
  data["origin"] = options.origin;
  data["actors"] = Json::array();
  const sim::SystemSpec& spec = subject.system->spec();
  for (std::size_t i = 0; i < spec.actors.size(); ++i) {
    data["actors"].push_back({{"name", spec.names[i]}, {"kind", actor_kind(*spec.actors[i])}});
  }
  data["links"] = Json::array();
  for (const sim::LinkSpec& link : spec.links) {
    data["links"].push_back({sim::index(link.from), sim::index(link.to)});
  }
  data["slots"] = slots_of(*subject.cast);
  data["properties"] = properties_of(subject);
  data["property"] = options.about;
  data["run"] = run;
  data["explanation"] = explanation_json(options.explanation);
  data.update(graph.news());
  return data;
}

}  // namespace slotlab::cli
