#include "tools/analysis/repair/pasted/parse_evidence.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/base/printable.h"
#include "sim/base/text.h"
#include "tools/analysis/repair/evidence/info_text.h"
#include "tools/analysis/repair/pasted/command_replies.h"

namespace slotlab::repair {
namespace {

// A server lists itself, and every node to which a line refers.
bool is_excerpt(const View& view) {
  if (!view.has_all_columns()) return false;
  std::set<std::string> ids = {""};
  for (const protocol::NodeLine& line : view.table.nodes) ids.insert(line.id);
  const auto is_listed = [&](const std::string& id) { return ids.contains(id); };
  return view.self() == nullptr ||
         !std::ranges::all_of(view.table.nodes, is_listed, &protocol::NodeLine::master_id) ||
         !std::ranges::all_of(view.self()->migrating, is_listed, &protocol::OpenSlot::id) ||
         !std::ranges::all_of(view.self()->importing, is_listed, &protocol::OpenSlot::id);
}

// Views with equal keys are taken for outputs of one node at different times.
std::string make_viewer_key(const View& view) {
  if (view.self() != nullptr) return view.self()->id;
  if (view.has_all_columns()) return view.location();
  return fmt::format("{} {}", static_cast<int>(view.format), view.reached_at.text());
}

// Whether the view is no evidence that its node still ran after others started to flag it.
bool predates(const PastedView& view, std::uint64_t failure_time) {
  if (view.format == View::Format::nodes_conf) return true;
  return view.failing_since.empty() && view.latest_time > 0 && view.latest_time < failure_time;
}

// People paste the state before an incident along with the state after it.
void add_current_views(std::vector<PastedView>& views, Evidence& evidence) {
  std::map<std::string, const PastedView*> latest;
  std::map<std::string, std::uint64_t> failing_since;
  for (PastedView& view : views) {
    view.partial = view.partial || is_excerpt(view);
    const PastedView*& chosen = latest[make_viewer_key(view)];
    if (chosen == nullptr || view.latest_time >= chosen->latest_time) chosen = &view;
  }
  for (const auto& [key, view] : latest) {
    if (view->format != View::Format::nodes) continue;
    failing_since.insert(view->failing_since.begin(), view->failing_since.end());
  }
  std::vector<std::string> ignored;
  for (const PastedView& view : views) {
    const std::string key = make_viewer_key(view);
    const bool before_failure =
        failing_since.contains(key) && predates(view, failing_since.at(key));
    if (latest.at(key) == &view && !before_failure) {
      evidence.views.push_back(view);
    } else {
      ignored.push_back(view.location());
    }
  }
  if (ignored.empty()) return;
  evidence.unknown.push_back(fmt::format(
      "{}: ignored, because the input has a later state of the same node{}", ignored.front(),
      ignored.size() > 1 ? fmt::format(" (and {} more)", ignored.size() - 1) : ""));
}

// A slot's key count and key names may come from separate commands.
void add_key_replies(const std::vector<KeyCountReply>& replies, Evidence& evidence) {
  std::map<std::string, std::optional<std::string>> ids;
  for (const KeyCountReply& each : replies) {
    if (!ids.contains(each.address)) ids[each.address] = find_node_id(evidence, each.address);
    if (!ids[each.address]) {
      throw InputError(each.file, {.line = static_cast<std::uint32_t>(each.line), .column = 1},
                       fmt::format("no CLUSTER NODES output lists {}; specify the node with -h and "
                                   "-p, or use --keys ADDRESS=N",
                                   each.address));
    }
    SlotKeys& keys = evidence.nodes[*ids[each.address]].keys.slots[each.slot];
    keys.count = std::max(keys.count, *each.count);
    if (each.has_all_names) keys.names = each.names;
  }
}

void add_cluster_info(const ClusterInfo& info, Evidence& evidence) {
  const auto id = find_node_id(evidence, info.source);
  if (!id) return;
  if (info.down) evidence.nodes[*id].cluster_down = true;
  const auto epoch = info.fields.find("current_epoch");
  for (View& view : evidence.views) {
    if (epoch == info.fields.end() || !view.self() || view.self()->id != *id) continue;
    view.table.current_epoch = epoch->second;
  }
}

void add_replies(const CommandReplies& replies, Evidence& evidence) {
  // Key counts serve only to compare a replica with its master.
  const auto has_keyspace = [](const auto& each) { return each.second.databases.has_value(); };
  const bool comparable =
      replies.keyspaces > 1 || std::ranges::count_if(replies.facts, has_keyspace) > 1;
  for (const auto& [address, facts] : replies.facts) {
    evidence.other_databases = evidence.other_databases || facts.uses_other_databases();
    if (!facts.other_product.empty()) evidence.other_server = "INFO shows " + facts.other_product;
    if (!facts.version.empty()) evidence.versions.insert(facts.version);
    if (const auto id = find_node_id(evidence, address)) {
      evidence.nodes[*id] = facts;
    } else if (shows_unhealthy_node(facts)) {
      evidence.anomalies.emplace_back(
          "a reply to INFO shows an unhealthy node, but not which one; put its command, with an "
          "address from CLUSTER NODES, before it");
    } else if (facts.databases && comparable && !evidence.views.empty()) {
      evidence.anomalies.emplace_back(
          "a reply to INFO keyspace is from an unknown node; put its command, with an address from "
          "CLUSTER NODES, before it");
    }
  }
  if (!evidence.views.empty()) add_key_replies(replies.keys, evidence);
  for (const ClusterInfo& info : evidence.infos) add_cluster_info(info, evidence);
  evidence.jobs = parse_jobs(replies.values);
}

// Windows PowerShell redirects output as little-endian UTF-16. Only ASCII characters matter here.
std::string decode_file(const std::string& bytes) {
  if (!bytes.starts_with("\xff\xfe")) return bytes;
  std::string text;
  for (std::size_t i = 2; i + 1 < bytes.size(); i += 2) text += bytes[i + 1] == 0 ? bytes[i] : '?';
  return text;
}

// "7:M 02 Mar 2026 10:00:01.411 # ..."
bool is_server_log(std::string_view text) {
  return std::ranges::any_of(split_whitespace(text), [](std::string_view token) {
    return (token.ends_with(":M") || token.ends_with(":S")) &&
           consists_of(token.substr(0, token.size() - 2), kDigits);
  });
}

void select_dialect(Evidence& evidence) {
  evidence.dialect_guessed = evidence.versions.empty();
  if (!evidence.versions.empty()) {
    evidence.dialect = find_nearest_dialect(*evidence.versions.rbegin());
  } else if (!evidence.jobs.empty()) {
    evidence.dialect = evidence.jobs.front().target_driven ? "redis-8" : "valkey-9";
  }
}

}  // namespace

Evidence parse_evidence(const std::vector<scenario::NodesDump>& files) {
  Evidence evidence{.dialect = kDefaultDialect};
  CommandReplies replies;
  std::vector<PastedView> views;
  std::vector<InputError> errors;
  for (const scenario::NodesDump& file : files) {
    if (split_whitespace(file.text).empty()) throw InputError(file.file, {}, "the file is empty");
    const std::string decoded = decode_file(file.text);
    PastedText text{file.file, evidence, split_pasted_lines(decoded)};
    parse_node_lines(text);
    parse_check_output(text);
    parse_array_replies(text);
    find_known_messages(text);
    parse_command_replies(text, replies);
    evidence.versions.merge(parse_versions(decoded));
    std::ranges::move(text.views, std::back_inserter(views));
    errors.insert(errors.end(), text.errors.begin(), text.errors.end());
  }
  if (views.empty() && evidence.infos.empty() && evidence.messages.empty() &&
      evidence.versions.empty()) {
    if (!errors.empty()) throw errors.front();
    if (is_server_log(files.front().text)) {
      throw InputError(files.front().file, {},
                       "this server log has no error message that slotlab knows, and a log does "
                       "not show the state of a cluster; pass the output of CLUSTER NODES from "
                       "every node, or use --from HOST:PORT");
    }
    throw InputError(files.front().file, {},
                     "no cluster state found; expected the output of CLUSTER NODES, SHARDS, SLOTS "
                     "or INFO or of redis-cli --cluster check, or nodes.conf");
  }
  for (const InputError& error : errors) evidence.unknown.push_back(printable(error.what()));
  add_current_views(views, evidence);
  add_replies(replies, evidence);
  select_dialect(evidence);
  return evidence;
}

}  // namespace slotlab::repair
