// A server replies OK to some commands before they have any effect. At the end of a run, the step
// that sent such a command fails unless the effect has occurred:
//   CLUSTER FAILOVER                                    the node was promoted
//   CLUSTER MEET ip port                                the node has learned of that peer
//   CLUSTER MIGRATESLOTS SLOTSRANGE slot ... (Valkey)   a node has gained the slot
//   CLUSTER MIGRATION IMPORT slot ... (Redis)           likewise
//   CLUSTER SETSLOT slot NODE id                        the shard of that node owns the slot
#pragma once

#include "tools/servers/run/script/script_history.h"
#include "tools/servers/run/server_context.h"

namespace slotlab::run {

struct ScriptStep;  // a step of the script that has started

class ScriptEffects {
 public:
  explicit ScriptEffects(ServerContext& context) : context_(context) {}

  // `node` has accepted the command. It is unset if `--cluster call` sends it to all nodes.
  // After a SETSLOT, an earlier interrupted migration no longer excuses that slot if it stays open.
  void expect_effect_of(const ScriptStep& step, const std::optional<std::string>& node,
                        const protocol::Args& args);
  void expect_migration(const ScriptStep& step, protocol::Slot slot) {
    migrations_.emplace_back(&step, slot);
  }
  void forget_assignments() { assignments_.clear(); }  // those of SETSLOT NODE

  // Advances time until the atomic migrations and manual failovers have ended. Returns false if one
  // still runs after 70 s. The script then does not count as completed.
  bool await();
  // Returns a result for each expected effect, which is an error if the effect is missing.
  std::vector<std::pair<const ScriptStep*, TimedStepResult>> check() const;

 private:
  struct Assignment {
    const ScriptStep* step = nullptr;
    unsigned shard = 0;  // of the node that SETSLOT NODE names
  };

  bool has_pending_effect() const;

  ServerContext& context_;
  std::vector<std::pair<const ScriptStep*, std::optional<std::string>>>
      failovers_;                                                         // with the node
  std::vector<std::pair<const ScriptStep*, protocol::Slot>> migrations_;  // with the first slot
  std::vector<std::tuple<const ScriptStep*, std::string, protocol::Args>>
      meetings_;                                      // node and MEET
  std::map<protocol::Slot, Assignment> assignments_;  // the last one of each slot
};

}  // namespace slotlab::run
