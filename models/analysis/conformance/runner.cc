#include "models/analysis/conformance/runner.h"

#include <algorithm>
#include <set>

#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::conform {
namespace {

WaitStep make_convergence_wait() { return {.condition = {}, .text = "converged"}; }

struct StepExecutor {
  Target& target;
  RunOutput& output;

  Json operator()(const CommandStep& step) { return target.execute(step); }
  Json operator()(const WaitStep& step) {
    output.wait_error = target.wait(step);
    return nullptr;
  }
  Json operator()(const ViewStep& step) {
    Json views = Json::object();
    for (const std::string& node : step.nodes) views[node] = target.view(node);
    return views;
  }
  Json operator()(const FaultStep& step) {
    target.inject_fault(step);
    return nullptr;
  }
  Json operator()(const DeferredReplyStep& step) { return target.read_deferred_reply(step); }
  Json operator()(const HoldStep& step) {
    target.hold(step);
    return nullptr;
  }
  Json operator()(const StoredKeysStep& step) { return target.find_stored_keys(step); }
  Json operator()(const SleepStep& step) {
    target.sleep(step);
    return nullptr;
  }
};

struct RecordedResult {
  Json operator()(const CommandStep& step) const {
    return step.deferred_name.empty() ? reduce_reply(step.reply, step.record) : Json(nullptr);
  }
  Json operator()(const ViewStep& step) const { return step.views; }
  Json operator()(const DeferredReplyStep& step) const { return step.reply; }
  Json operator()(const StoredKeysStep& step) const { return step.found; }
  template <class Other>  // steps without a result
  Json operator()(const Other&) const {
    return nullptr;
  }
};

// Compares two values, ignoring the order of object keys.
bool is_same_json(const Json& a, const Json& b) { return nlohmann::json(a) == nlohmann::json(b); }

Json member(const Json& object, const std::string& key) {
  return object.is_object() && object.contains(key) ? object[key] : Json(nullptr);
}

std::set<std::string> collect_keys(const Json& a, const Json& b) {
  std::set<std::string> keys;
  for (const Json* object : {&a, &b}) {
    if (!object->is_object()) continue;
    for (const auto& [key, value] : object->items()) keys.insert(key);
  }
  return keys;
}

// Reports each differing field separately, because whole views are too long to compare by eye.
void compare_views(const Json& expected, const Json& got, Difference difference,
                   std::vector<Difference>& out) {
  for (const std::string& node : collect_keys(expected, got)) {
    const Json expected_view = member(expected, node), actual_view = member(got, node);
    for (const std::string& field : collect_keys(expected_view, actual_view)) {
      difference.where = node + "." + field;
      difference.expected = member(expected_view, field);
      difference.got = member(actual_view, field);
      if (!is_same_json(difference.expected, difference.got)) out.push_back(difference);
    }
  }
}

void compare_step(const Step& step, Difference difference, const Json& expected, const Json& got,
                  std::vector<Difference>& out) {
  if (is_same_json(expected, got)) return;
  if (std::holds_alternative<ViewStep>(step.action)) {
    compare_views(expected, got, std::move(difference), out);
    return;
  }
  difference.where = "reply";
  difference.expected = expected;
  difference.got = got;
  out.push_back(std::move(difference));
}

// Removes integers other than 0 and -1, because times and retry counts vary between runs.
Json strip_numbers(Json reply) {
  if (reply["type"] == "int" && reply.contains("value") && reply["value"] != 0 &&
      reply["value"] != -1) {
    reply.erase("value");
  }
  if (reply["type"] != "array") return reply;
  for (Json& item : reply["value"]) item = strip_numbers(std::move(item));
  return reply;
}

}  // namespace

Json Target::read_deferred_reply(const DeferredReplyStep&) {
  throw InputError(std::string(kUnsupportedLiveStep));
}
void Target::hold(const HoldStep&) { throw InputError(std::string(kUnsupportedLiveStep)); }
Json Target::find_stored_keys(const StoredKeysStep&) {
  throw InputError(std::string(kUnsupportedLiveStep));
}

bool is_cluster_command(const std::vector<std::string>& args) {
  return !args.empty() && equals_ignore_case(args[0], "CLUSTER");
}

bool is_hard_reset(const std::vector<std::string>& args) {
  return args.size() >= 3 && is_cluster_command(args) && equals_ignore_case(args[1], "RESET") &&
         equals_ignore_case(args[2], "HARD");
}

Json reduce_reply(Json reply, RecordMode record) {
  const bool array = reply["type"] == "array" && reply.contains("value");
  if (record == RecordMode::type) return {{"type", reply["type"]}};
  if (record == RecordMode::status) return strip_numbers(std::move(reply));
  if (record == RecordMode::length && array) {
    return {{"type", "array"}, {"length", reply["value"].size()}};
  }
  if (record == RecordMode::sorted && array) {
    std::vector<Json> items(reply["value"].begin(), reply["value"].end());
    std::sort(items.begin(), items.end(),
              [](const Json& a, const Json& b) { return a.dump() < b.dump(); });
    reply["value"] = items;
  }
  return reply;
}

RunOutput run_steps(const Transcript& transcript, Target& target) {
  RunOutput output;
  for (const Step& step : transcript.steps) {
    Json result = std::visit(StepExecutor{target, output}, step.action);
    output.steps.push_back(std::move(result));
    if (output.wait_error) return output;
  }
  output.wait_error = target.wait(make_convergence_wait());
  if (output.wait_error) return output;
  output.final_views = Json::object();
  for (const std::string& node : transcript.cluster.node_names()) {
    output.final_views[node] = target.view(node);
  }
  return output;
}

RunOutput get_recorded_output(const Transcript& transcript) {
  RunOutput output;
  for (const Step& step : transcript.steps) {
    output.steps.push_back(std::visit(RecordedResult{}, step.action));
  }
  output.final_views = transcript.final_views;
  return output;
}

std::vector<Difference> find_differences(const Transcript& transcript, const RunOutput& expected,
                                         const RunOutput& got) {
  std::vector<Difference> out;
  const auto make_difference = [&](std::size_t i) {
    return Difference{.step = i + 1,
                      .line = transcript.steps[i].line,
                      .where = {},
                      .script = transcript.steps[i].script,
                      .expected = nullptr,
                      .got = nullptr};
  };
  const std::size_t common_steps = std::min(expected.steps.size(), got.steps.size());
  for (std::size_t i = 0; i < common_steps; ++i) {
    compare_step(transcript.steps[i], make_difference(i), expected.steps[i], got.steps[i], out);
  }
  // Compare only whether a wait timed out: the message depends on the target.
  if (expected.wait_error.has_value() != got.wait_error.has_value()) {
    const bool at_end = got.steps.size() == transcript.steps.size() && got.final_views.is_null();
    const std::size_t last = common_steps == 0 ? 0 : common_steps - 1;
    const bool in_wait =
        common_steps > 0 && std::holds_alternative<WaitStep>(transcript.steps[last].action);
    Difference difference = at_end && !in_wait ? Difference{} : make_difference(last);
    difference.where = "wait";
    difference.expected = expected.wait_error.value_or("condition met");
    difference.got = got.wait_error.value_or("condition met");
    out.push_back(std::move(difference));
  }
  if (!expected.final_views.is_null() && !got.final_views.is_null()) {
    compare_views(expected.final_views, got.final_views, Difference{}, out);
  }
  return out;
}

}  // namespace slotlab::conform
