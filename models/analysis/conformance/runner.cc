#include "models/analysis/conformance/runner.h"

#include <algorithm>
#include <set>

#include "sim/base/input_error.h"
#include "sim/base/text.h"

namespace slotlab::conform {
namespace {

WaitStep until_settled() { return {.condition = {}, .text = "converged"}; }

struct RunOne {
  Target& target;
  Recording& recording;

  Json operator()(const CommandStep& step) { return target.command(step); }
  Json operator()(const WaitStep& step) {
    recording.stuck = target.wait(step);
    return nullptr;
  }
  Json operator()(const LookStep& step) {
    Json saw = Json::object();
    for (const std::string& node : step.nodes) saw[node] = target.view(node);
    return saw;
  }
  Json operator()(const FaultStep& step) {
    target.fault(step);
    return nullptr;
  }
  Json operator()(const LaterStep& step) { return target.late_reply(step); }
  Json operator()(const HoldStep& step) {
    target.hold(step);
    return nullptr;
  }
  Json operator()(const StoredStep& step) { return target.stored(step); }
  Json operator()(const SleepStep& step) {
    target.pass(step);
    return nullptr;
  }
};

struct ExpectedOf {
  Json operator()(const CommandStep& step) const {
    return step.later.empty() ? recorded(step.reply, step.record) : Json(nullptr);
  }
  Json operator()(const LookStep& step) const { return step.saw; }
  Json operator()(const LaterStep& step) const { return step.reply; }
  Json operator()(const StoredStep& step) const { return step.found; }
  template <class Other>  // steps without a result
  Json operator()(const Other&) const {
    return nullptr;
  }
};

// Compares two values, ignoring the order of object keys.
bool same(const Json& a, const Json& b) { return nlohmann::json(a) == nlohmann::json(b); }

Json member(const Json& object, const std::string& key) {
  return object.is_object() && object.contains(key) ? object[key] : Json(nullptr);
}

std::set<std::string> keys_of(const Json& a, const Json& b) {
  std::set<std::string> keys;
  for (const Json* object : {&a, &b}) {
    if (!object->is_object()) continue;
    for (const auto& [key, value] : object->items()) keys.insert(key);
  }
  return keys;
}

// Reports each differing field separately, because whole views are too long to compare by eye.
void compare_views(const Json& expected, const Json& got, Difference frame,
                   std::vector<Difference>& out) {
  for (const std::string& node : keys_of(expected, got)) {
    const Json wanted = member(expected, node), seen = member(got, node);
    for (const std::string& field : keys_of(wanted, seen)) {
      frame.where = node + "." + field;
      frame.expected = member(wanted, field);
      frame.got = member(seen, field);
      if (!same(frame.expected, frame.got)) out.push_back(frame);
    }
  }
}

void compare_step(const Step& step, Difference frame, const Json& expected, const Json& got,
                  std::vector<Difference>& out) {
  if (same(expected, got)) return;
  if (std::holds_alternative<LookStep>(step.what)) {
    compare_views(expected, got, std::move(frame), out);
    return;
  }
  frame.where = "reply";
  frame.expected = expected;
  frame.got = got;
  out.push_back(std::move(frame));
}

// Removes integers other than 0 and -1, because times and retry counts vary between runs.
Json without_numbers(Json reply) {
  if (reply["type"] == "int" && reply.contains("value") && reply["value"] != 0 &&
      reply["value"] != -1) {
    reply.erase("value");
  }
  if (reply["type"] != "array") return reply;
  for (Json& item : reply["value"]) item = without_numbers(std::move(item));
  return reply;
}

}  // namespace

Json Target::late_reply(const LaterStep&) { throw InputError(std::string(kVirtualOnly)); }
void Target::hold(const HoldStep&) { throw InputError(std::string(kVirtualOnly)); }
Json Target::stored(const StoredStep&) { throw InputError(std::string(kVirtualOnly)); }

bool is_cluster_command(const std::vector<std::string>& words) {
  return !words.empty() && same_word(words[0], "CLUSTER");
}

bool is_hard_reset(const std::vector<std::string>& words) {
  return words.size() >= 3 && is_cluster_command(words) && same_word(words[1], "RESET") &&
         same_word(words[2], "HARD");
}

Json recorded(Json reply, Record record) {
  const bool array = reply["type"] == "array" && reply.contains("value");
  if (record == Record::type) return {{"type", reply["type"]}};
  if (record == Record::status) return without_numbers(std::move(reply));
  if (record == Record::length && array) {
    return {{"type", "array"}, {"length", reply["value"].size()}};
  }
  if (record == Record::sorted && array) {
    std::vector<Json> items(reply["value"].begin(), reply["value"].end());
    std::sort(items.begin(), items.end(),
              [](const Json& a, const Json& b) { return a.dump() < b.dump(); });
    reply["value"] = items;
  }
  return reply;
}

Recording run_steps(const Transcript& transcript, Target& target) {
  Recording recording;
  for (const Step& step : transcript.steps) {
    Json came = std::visit(RunOne{target, recording}, step.what);
    recording.steps.push_back(std::move(came));
    if (recording.stuck) return recording;
  }
  recording.stuck = target.wait(until_settled());
  if (recording.stuck) return recording;
  recording.final_views = Json::object();
  for (const std::string& node : transcript.cluster.node_names()) {
    recording.final_views[node] = target.view(node);
  }
  return recording;
}

Recording expected_of(const Transcript& transcript) {
  Recording recording;
  for (const Step& step : transcript.steps) {
    recording.steps.push_back(std::visit(ExpectedOf{}, step.what));
  }
  recording.final_views = transcript.final_views;
  return recording;
}

std::vector<Difference> differences(const Transcript& transcript, const Recording& expected,
                                    const Recording& got) {
  std::vector<Difference> out;
  const auto frame = [&](std::size_t i) {
    return Difference{.step = i + 1,
                      .line = transcript.steps[i].line,
                      .where = {},
                      .script = transcript.steps[i].script,
                      .expected = nullptr,
                      .got = nullptr};
  };
  const std::size_t both = std::min(expected.steps.size(), got.steps.size());
  for (std::size_t i = 0; i < both; ++i) {
    compare_step(transcript.steps[i], frame(i), expected.steps[i], got.steps[i], out);
  }
  // Compare only whether a wait timed out: the message depends on the target.
  if (expected.stuck.has_value() != got.stuck.has_value()) {
    const bool at_end = got.steps.size() == transcript.steps.size() && got.final_views.is_null();
    const std::size_t last = both == 0 ? 0 : both - 1;
    const bool in_wait = both > 0 && std::holds_alternative<WaitStep>(transcript.steps[last].what);
    Difference difference = at_end && !in_wait ? Difference{} : frame(last);
    difference.where = "wait";
    difference.expected = expected.stuck.value_or("condition met");
    difference.got = got.stuck.value_or("condition met");
    out.push_back(std::move(difference));
  }
  if (!expected.final_views.is_null() && !got.final_views.is_null()) {
    compare_views(expected.final_views, got.final_views, Difference{}, out);
  }
  return out;
}

}  // namespace slotlab::conform
