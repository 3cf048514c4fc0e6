// Parses the report of `redis-cli --cluster check`, which fix, reshard and add-node print too. It
// lists the nodes that the tool reached, each with the slots that the node itself claims.
// SOURCE: Redis 7.0.15, clusterManagerCheckCluster and clusterManagerNodeInfo in src/redis-cli.c.
#include <algorithm>

#include "sim/base/quantities.h"
#include "sim/base/text.h"
#include "tools/analysis/repair/pasted/pasted_text.h"

namespace slotlab::repair {
namespace {

// Parses "[0-5],[9]" or "(0-5,9)."
std::vector<protocol::SlotRange> parse_listed_slots(std::string_view list) {
  std::vector<protocol::SlotRange> ranges;
  for (const std::string_view item : split_at_any(list, "[](),.\"")) {
    if (const auto range = protocol::parse_slot_range(item)) ranges.push_back(*range);
  }
  return ranges;
}

// Returns the text between `marker` and the next space; empty if there is no marker.
std::string_view find_word_after(std::string_view text, std::string_view marker) {
  const auto at = text.find(marker);
  if (at == text.npos) return {};
  text.remove_prefix(at + marker.size());
  return text.substr(0, text.find_first_of(" \""));
}

class CheckOutputParser {
 public:
  explicit CheckOutputParser(PastedText& text) : text_(text) {}

  void run() {
    for (PastedLine& line : text_.lines) {
      if (line.recognized) continue;
      line.recognized = read_node(line) || read_details(line.text) || read_open_slots(line) ||
                        read_summary(line) || read_progress(line.text);
    }
    if (text_.views.empty() && !slot_counts_.empty()) add_slot_total();
  }

 private:
  protocol::NodeLine& add_node(PastedLine& line, std::string_view id_text,
                               std::string_view address) {
    const std::string id = text_.read_id(id_text);
    if (view_ == nullptr || view_->table.nodes.size() > kMaxClusterNodes ||
        std::ranges::count(view_->table.nodes, id, &protocol::NodeLine::id) > 0) {
      view_ = &text_.start_view(View::Format::check, line);
      view_->partial = true;
    }
    protocol::NodeLine& added = view_->table.nodes.emplace_back();
    added.line = line.number;
    added.id = id;
    added.master = added.connected = true;
    text_.read_address(address, line, added);
    if (const auto keys = key_counts_.find(id.substr(0, 8)); keys != key_counts_.end()) {
      text_.evidence.nodes[id].databases.emplace()[0] = keys->second;
    }
    return added;
  }

  // "M: <id> 10.0.0.1:6379"
  bool read_node(PastedLine& line) {
    const auto tokens = split_at_any(line.text, " \t\"`");
    for (std::size_t i = 0; i + 2 < tokens.size(); ++i) {
      if (tokens[i] != "M:" && tokens[i] != "S:") continue;
      if (!is_full_id(tokens[i + 1]) && !has_substring(tokens[i + 2], ":")) continue;
      protocol::NodeLine& added = add_node(line, tokens[i + 1], tokens[i + 2]);
      added.replica = tokens[i] == "S:";
      added.master = !added.replica;
      read_details(line.text);
      return true;
    }
    return false;
  }

  bool read_details(std::string_view line) {
    if (view_ == nullptr) return false;
    protocol::NodeLine& last = view_->table.nodes.back();
    const std::string_view master = last.replica ? find_word_after(line, "replicates ") : "";
    if (!master.empty()) last.master_id = text_.read_id(master);
    if (!has_substring(line, "slots:") || !has_substring(line, " slots)")) return !master.empty();
    last.slots = parse_listed_slots(find_word_after(line, "slots:"));
    return true;
  }

  // "[WARNING] Node 10.0.0.1:6379 has slots in migrating state 7,9."
  bool read_open_slots(PastedLine& line) {
    const std::string_view state = find_word_after(line.text, " has slots in ");
    if (state != "migrating" && state != "importing") return false;
    const auto ranges = parse_listed_slots(find_word_after(line.text, "ing state "));
    if (ranges.empty()) return false;
    protocol::NodeLine& listed = find_or_add_node(line, find_word_after(line.text, "Node "));
    for (const protocol::SlotRange& range : ranges) {
      (state == "migrating" ? listed.migrating : listed.importing).push_back({range.first, ""});
    }
    return true;
  }

  protocol::NodeLine& find_or_add_node(PastedLine& line, std::string_view address) {
    if (view_ != nullptr) {
      for (protocol::NodeLine& listed : view_->table.nodes) {
        if (get_address(listed).text() == address) return listed;
      }
    }
    from_start_ = false;
    return add_node(line, address, address);
  }

  // "10.0.0.1:6379 (f2948fa6...) -> 1 keys | 5461 slots | 0 slaves."
  bool read_summary(const PastedLine& line) {
    const auto keys = read_digits<std::uint32_t>(find_word_after(line.text, "...) -> "));
    if (!keys) return false;
    const std::string id(find_word_after(line.text, " (").substr(0, 8));
    key_counts_[id] = *keys;
    if (const auto slots = read_digits<std::uint16_t>(find_word_after(line.text, " keys | ")))
      slot_counts_[id] = *slots;
    return true;
  }

  // `--cluster info` prints only the summary.
  void add_slot_total() {
    std::size_t total = 0;
    for (const auto& [id, count] : slot_counts_) total += count;
    text_.evidence.infos.push_back({.source = text_.file});
    if (total == protocol::kSlots) return;
    text_.evidence.messages.push_back(
        {text_.file,
         "The listed masters claim " + format_count(total, "slot") + " instead of 16,384",
         "Add the CLUSTER NODES output of every node: the list omits unreachable masters.",
         KnownMessage::Topic::unserved_slots});
  }

  bool read_progress(std::string_view line) {
    if (has_substring(line, "Performing Cluster Check")) {
      view_ = nullptr;
      from_start_ = true;
      return true;
    }
    if (has_substring(line, "--cluster check")) from_start_ = true;
    if (is_ellipsis(line)) from_start_ = false;
    // Only the tool's own verdict shows that a gap in the slots is not due to an excerpt.
    if (has_substring(line, "Not all 16384 slots") && view_ != nullptr)
      view_->partial = !from_start_;
    for (const char* text : {"[OK] ", "Check for open slots", "Check slots coverage",
                             "additional replica(s)", "keys per slot on average"}) {
      if (has_substring(line, text)) return true;
    }
    return false;
  }

  PastedText& text_;
  PastedView* view_ = nullptr;
  bool from_start_ = false;  // no part of the report has been omitted
  std::map<std::string, std::uint32_t> key_counts_,
      slot_counts_;  // by the first 8 digits of the id
};

}  // namespace

void parse_check_output(PastedText& text) { CheckOutputParser(text).run(); }

}  // namespace slotlab::repair
