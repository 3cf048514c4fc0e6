#include "tools/analysis/check/key_mechanism.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "tools/analysis/check/claim_text.h"
#include "tools/analysis/check/event_clause.h"

namespace slotlab {
namespace {

class KeyTracer {
 public:
  explicit KeyTracer(const RunHistory& history)
      : history_(history), slot_(history.slot()), read_(find_wrong_read()), end_(read_) {
    const bool has_clients = history.target().roles->clients != sim::kNoActor;
    if (end_ == 0 && has_clients) end_ = history.run().first_violation;
    if (end_ == 0) end_ = history.outcome_position();
  }

  std::vector<std::string> describe_loss() const {
    std::vector<std::string> clauses;
    const auto add = [&](const std::string& clause) {
      if (!clause.empty()) clauses.push_back(clause);
    };
    const auto [write, writer] = find_last_write();
    const std::optional<std::size_t> server = find_server();
    std::optional<std::size_t> holder;  // a master whose copy differs from the server's
    for (std::size_t node = 0; server && node < history_.node_count(); ++node) {
      if (at(end_, node).is_master() && has_key(end_, node) &&
          value(end_, node) != value(end_, *server)) {
        holder = node;
      }
    }
    for (std::size_t node = 0; clauses.empty() && node < history_.node_count(); ++node) {
      add(describe_stray_keys(history_, node));
    }
    add(describe_timeout());
    add(write == 0 ? "" : describe_write(write, writer));
    if (write > 0 && server && writer != server && value(end_, writer) == value(write, writer)) {
      add(describe_missed_write(write, writer, *server));
    } else if (holder) {
      add(describe_misplaced_key(*holder, *server));
    } else {
      for (const std::string& clause : list_endings(clauses.empty() ? 2 : 1)) add(clause);
    }
    return clauses;
  }

  std::vector<std::string> describe_orphan() const {
    if (std::string timeout = describe_timeout(); !timeout.empty()) {
      return {timeout, "nothing deletes that copy"};
    }
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const std::size_t loss = history_.find_lost_claim(history_.size(), node);
      if (loss == 0 || !has_key(history_.size(), node)) continue;
      const protocol::NodeId owner = at(loss, node).config.owner[slot_];
      const std::string heir = history_.name(owner);
      const auto is_down_with_slot = [&](std::size_t p) {
        const RunHistory::NodeState& state = at(p, history_.to_node(owner));
        return !state.is_live() && state.claims(slot_) && at(p - 1, node).has_job;
      };
      if (owner != protocol::kNoNode && RunHistory::find_last(loss, is_down_with_slot) > 0) {
        return {
            fmt::format("{1} has just completed the migration, but {0} sees only the lost "
                        "connection and aborts it, so it keeps its keys when {1} returns",
                        history_.name(node), heir)};
      }
      return {had_job(loss, node)
                  ? fmt::format("{0} has aborted the migration by the time it hears that {1} has "
                                "completed it, and so does not delete its keys",
                                history_.name(node), heir)
                  : fmt::format("{} loses {} to {}, and does not delete its keys",
                                history_.name(node), history_.slot_name(), heir)};
    }
    return {};
  }

 private:
  const RunHistory::NodeState& at(std::size_t position, std::size_t node) const {
    return history_.state(position, node);
  }

  std::optional<std::string> value(std::size_t position, std::size_t node) const {
    const node::Keys& keys = at(position, node).keys[slot_];
    const auto found = keys.find(history_.key());
    return found == keys.end() ? std::nullopt : std::optional(found->second);
  }

  bool has_key(std::size_t position, std::size_t node) const {
    return value(position, node) && at(position, node).status != sim::Status::permanently_down;
  }

  bool had_job(std::size_t end, std::size_t node) const {
    return RunHistory::find_last(end, [&](std::size_t p) { return at(p, node).has_job; }) > 0;
  }

  bool had_key(std::size_t end, std::size_t node) const {
    return has_key(0, node) ||
           RunHistory::find_last(end, [&](std::size_t p) { return has_key(p, node); }) > 0;
  }

  // Returns the first read of the key that a node answers after the violation, or 0.
  std::size_t find_wrong_read() const {
    const Classification& run = history_.run();
    if (!history_.has_wrong_reply()) return 0;
    for (std::size_t p = std::max<std::size_t>(run.first_violation, 1); p <= history_.size(); ++p) {
      const RunHistory::Event& event = history_.event(p);
      const std::string& command = event.label.description;
      if (history_.is_client(p) && command.find("GET ") != std::string::npos &&
          command.find(history_.key()) != std::string::npos && !event.replies.empty() &&
          !event.replies.back().text.starts_with('-')) {
        return p;
      }
    }
    return 0;
  }

  // Returns the node that answers the wrong read, or else a live owner of the slot.
  std::optional<std::size_t> find_server() const {
    if (read_ > 0) return history_.find_node(history_.event(read_).label.to);
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      if (at(end_, node).is_live() && at(end_, node).claims(slot_)) return node;
    }
    return std::nullopt;
  }

  // Returns the position, or 0, and the node of the last write of the key by a client.
  std::pair<std::size_t, std::size_t> find_last_write() const {
    for (std::size_t p = end_; p > 0; --p) {
      // A node can postpone a write.
      const bool is_request = history_.is_client(p) ||
                              std::ranges::any_of(history_.event(p).replies, [](const auto& reply) {
                                return reply.caller == "clients";
                              });
      for (std::size_t node = 0; is_request && node < history_.node_count(); ++node) {
        if (value(p, node) != value(p - 1, node)) return {p, node};
      }
    }
    return {0, 0};
  }

  std::string describe_timeout() const {
    const std::size_t timeout = RunHistory::find_last(end_, [&](std::size_t p) {
      return std::ranges::any_of(history_.event(p).replies, [](const auto& reply) {
        return reply.text.starts_with("-IOERR");
      });
    });
    for (std::size_t p = 1; timeout > 0 && p <= history_.size(); ++p) {
      for (std::size_t node = 0; node < history_.node_count(); ++node) {
        if (has_key(p, node) && !has_key(p - 1, node) && at(p, node).is_master() &&
            history_.event(p).action.kind() == sim::ActionKind::deliver) {
          return fmt::format("MIGRATE times out, but {} stores a copy", history_.name(node));
        }
      }
    }
    return {};
  }

  // Returns "" if the writer is the only node that serves the slot.
  std::string describe_write(std::size_t write, std::size_t writer) const {
    const RunHistory::NodeState& state = at(write, writer);
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      if (node == writer || !at(write, node).claims(slot_) || state.is_open(slot_)) continue;
      if (!state.claims(slot_) && history_.event(write).label.description.starts_with("EXEC")) {
        return fmt::format("{} has queued a write, and EXEC runs it although {} now owns the slot",
                           history_.name(writer), history_.name(node));
      }
      const std::string &name = history_.name(writer), &other = history_.name(node);
      if (!state.claims(slot_)) {
        return fmt::format("{} acknowledges a write although {} already owns the slot", name,
                           other);
      }
      return history_.find_new_claim(write, writer) > history_.find_new_claim(write, node)
                 ? fmt::format(
                       "{} takes the slot and acknowledges a write while {} still claims it", name,
                       other)
                 : fmt::format(
                       "{} has taken the slot, but {} still claims it and acknowledges a write",
                       other, name);
    }
    return {};
  }

  // REQUIRES: `server` does not have the write.
  std::string describe_missed_write(std::size_t write, std::size_t writer,
                                    std::size_t server) const {
    const std::string &name = history_.name(writer), &other = history_.name(server);
    if (!history_.is_client(write) && had_job(write, writer) &&
        history_.find_new_claim(end_, server) > write && had_job(end_, server)) {
      return fmt::format(
          "{} ends its write pause and acknowledges a write, but {} then completes the import "
          "without it",
          name, other);
    }
    return fmt::format("the client's {} reaches only {}, but {}",
                       value(write, writer) ? "write" : "deletion", name,
                       read_ > 0 ? "the read goes to " + other : other + " serves the key");
  }

  // SOURCE: Redis 7.0.15, getNodeByQuery in src/cluster.c.
  std::string describe_misplaced_key(std::size_t holder, std::size_t server) const {
    const RunHistory::NodeState& state = at(end_, server);
    const std::string& name = history_.name(server);
    const protocol::NodeId to = state.config.migrating_to[slot_];
    if (to != protocol::kNoNode && !at(0, holder).is_master() && !at(end_, holder).is_open(slot_) &&
        to != at(end_, holder).config.me) {
      return fmt::format(
          "{} is promoted with the key but without the importing state, and {} still sends clients "
          "to {}",
          history_.name(holder), name, history_.name(to));
    }
    if (at(end_, holder).config.importing_from[slot_] == protocol::kNoNode ||
        state.is_open(slot_)) {
      const protocol::NodeId master = at(0, holder).self().master;
      const std::string reverted =
          master == protocol::kNoNode
              ? ""
              : describe_reverted_view(history_, end_, holder, history_.to_node(master));
      if (!reverted.empty()) return reverted + ", so it is promoted with the key but not the slot";
      const std::size_t taken = history_.find_new_claim(end_, server);
      const protocol::NodeId source = at(taken == 0 ? 0 : taken - 1, server).config.owner[slot_];
      if (taken > 0 && at(taken - 1, server).has_job && source != protocol::kNoNode &&
          !had_key(taken, history_.to_node(source))) {
        return fmt::format(
            "{0} takes the slot without the key, and {1} then imports the empty slot from {0} "
            "instead of {2}",
            history_.name(source), name, history_.name(holder));
      }
      return fmt::format("{} serves {}, but never receives the key from {}", name,
                         history_.slot_name(), history_.name(holder));
    }
    const std::size_t closed = RunHistory::find_last(end_, [&](std::size_t p) {
      return history_.find_operator(p) && at(p - 1, server).is_open(slot_) &&
             !at(p, server).is_open(slot_);
    });
    const std::string reason = closed > 0 ? fmt::format("{} clears the migrating state of {}",
                                                        history_.command_name(closed), name)
                               : !state.is_master() ? "a replica does not have the migrating state"
                               : !at(0, server).is_master()
                                   ? name + " is promoted without the migrating state"
                                   : name + " is not in the migrating state";
    return fmt::format("the key has moved to {}, but {}, so it replies nil instead of ASK",
                       history_.name(holder), reason);
  }

  // Returns "" if `node` has the key after its promotion in place of `master`.
  // SOURCE: Valkey 9.1.0, clusterFailoverReplaceYourPrimary in src/cluster_legacy.c.
  std::string describe_promotion(std::size_t position, std::size_t node, std::size_t master) const {
    const std::string& name = history_.name(node);
    if (has_key(position, node) || !value(position, master)) return {};
    if (!has_key(position - 1, node)) {
      const node::NodeRecord& initial = at(0, node).self();
      const bool is_commanded = RunHistory::find_last(position, [&](std::size_t p) {
                                  return history_.find_operator(p) &&
                                         history_.event(p).label.to == name &&
                                         history_.command_name(p) == "REPLICATE";
                                }) > 0;
      const bool has_migrated =
          initial.replica && !is_commanded && initial.master != protocol::kNoNode &&
          initial.master != at(0, master).config.me && at(0, master).is_master();
      return fmt::format(
          "{}{} is promoted {} {}",
          has_migrated
              ? fmt::format("replica migration moves {} to {}. ", name, history_.name(master))
              : "",
          name,
          at(position - 1, node).is_synced ? "before it has received the key from"
                                           : "without the key, as it is not in sync with",
          history_.name(master));
    }
    std::string reason = describe_reverted_view(history_, position - 1, node, master);
    if (reason.empty()) {
      reason =
          at(position, master).is_open(slot_)
              ? name + " has missed SETSLOT IMPORTING"
              : fmt::format("{} has not heard that {} owns the slot", name, history_.name(master));
    }
    return reason + ", so it deletes the key when it is promoted";
  }

  std::string describe_deletion(std::size_t position, std::size_t node) const {
    const RunHistory::NodeState& state = at(position, node);
    const std::string &name = history_.name(node), slot = history_.slot_name();
    if (state.status == sim::Status::permanently_down) {
      const bool is_replaced = history_.find_successor(history_.size(), node).first > 0;
      return is_replaced ? "" : fmt::format("{} is gone with the key", name);
    }
    if (history_.is_restart(position)) {
      return state.is_live() && !state.claims(slot_) && !state.is_open(slot_)
                 ? fmt::format(
                       "{} deletes the key at startup, because its nodes.conf shows it "
                       "neither owning nor importing {}",
                       name, slot)
                 : fmt::format("{} loses the key in the crash", name);
    }
    if (!state.is_master()) {
      const auto [promotion, successor] = history_.find_successor(position, node);
      if (promotion > 0 && state.self().master == at(0, successor).config.me) {
        return fmt::format("replaced by its replica {}, {} discards its own data",
                           history_.name(successor), name);
      }
      return fmt::format("{} becomes a replica of {} and discards its own data", name,
                         history_.name(state.self().master));
    }
    if (history_.find_operator(position)) {
      return fmt::format("{} deletes the key on {}", history_.command_name(position), name);
    }
    const protocol::NodeId owner = state.config.owner[slot_];
    if (history_.find_lost_claim(position, node) == position && owner != protocol::kNoNode) {
      const std::size_t heir = history_.to_node(owner);
      return fmt::format("{}, so {} gives it up and deletes {}",
                         describe_winning_claim(history_, position, node), name,
                         value(position, heir)
                             ? "its copy"
                             : fmt::format("the key, which {} {}", history_.name(heir),
                                           had_key(position, heir) ? "no longer has" : "lacks"));
    }
    if (const protocol::NodeId to = state.config.migrating_to[slot_]; to != protocol::kNoNode) {
      return fmt::format("MIGRATE moves the key to {}", history_.name(to));
    }
    const RunHistory::Event& event = history_.event(position);
    if (event.action.kind() != sim::ActionKind::deliver) return name + " deletes the key";
    return state.has_job || at(position - 1, node).has_job
               ? name + " abandons its import and deletes its copy"
               : fmt::format("{} deletes the key on a message from {}", name, event.label.from);
  }

  // Returns the last `count` events that removed the key from a master or promoted one without it.
  std::vector<std::string> list_endings(std::size_t count) const {
    std::map<std::size_t, std::string> endings;
    for (std::size_t node = 0; node < history_.node_count(); ++node) {
      const std::size_t p = RunHistory::find_last(
          end_, [&](std::size_t q) { return has_key(q - 1, node) && !has_key(q, node); });
      const std::size_t as_master = RunHistory::find_last(
          p, [&](std::size_t q) { return has_key(q - 1, node) && at(q - 1, node).is_master(); });
      if (as_master > 0) endings[p] = describe_deletion(p, node);
      const auto [promotion, successor] = history_.find_successor(history_.size(), node);
      if (promotion > 0) endings[promotion] = describe_promotion(promotion, successor, node);
    }
    std::vector<std::string> clauses;
    for (auto each = endings.rbegin(); each != endings.rend() && clauses.size() < count; ++each) {
      if (!each->second.empty()) clauses.insert(clauses.begin(), each->second);
    }
    // A claim needs a long clause, and the last one decides.
    const auto has_claim = [](const auto& text) { return text.find("gives it up") != text.npos; };
    if (clauses.size() == 2 && std::ranges::all_of(clauses, has_claim)) {
      clauses.erase(clauses.begin());
    }
    return clauses;
  }

  const RunHistory& history_;
  const protocol::SlotClass slot_;
  const std::size_t read_;
  std::size_t end_;
};

}  // namespace

std::vector<std::string> describe_key_loss(const RunHistory& history) {
  return KeyTracer(history).describe_loss();
}

std::vector<std::string> describe_orphaned_key(const RunHistory& history) {
  return KeyTracer(history).describe_orphan();
}

std::string describe_stray_keys(const RunHistory& history, std::size_t node) {
  const RunHistory::NodeState& state = history.state(0, node);
  const protocol::SlotClass slot = history.slot();
  if (!state.is_master() || state.keys[slot].empty() || state.claims(slot) || state.is_open(slot) ||
      state.config.owner[slot] == protocol::kNoNode) {
    return {};
  }
  return fmt::format("{} has leftover keys of {}'s {} from the start", history.name(node),
                     history.name(state.config.owner[slot]), history.slot_name());
}

}  // namespace slotlab
