// The names of the properties that other code refers to. A property that only scenarios name needs
// no constant. The registry (registry.h) says what each one means.
#pragma once

namespace slotlab::properties {

inline constexpr const char* kSlotHasOwner = "slot-has-owner";
inline constexpr const char* kOneOwner = "one-owner";
inline constexpr const char* kUniqueEpochs = "unique-epochs";
inline constexpr const char* kViewsAgree = "views-agree";
inline constexpr const char* kNoOpenSlots = "no-open-slots";
inline constexpr const char* kMigrationPeersAreMasters = "migration-peers-are-masters";
inline constexpr const char* kNoKeyLoss = "no-key-loss";
inline constexpr const char* kNoOrphanedKeys = "no-orphaned-keys";
inline constexpr const char* kStateOk = "state-ok";
inline constexpr const char* kReplicasHaveMaster = "replicas-have-master";
inline constexpr const char* kOneMasterPerShard = "one-master-per-shard";
inline constexpr const char* kSlotsMoved = "slots-moved";
inline constexpr const char* kMembersRunning = "members-running";
inline constexpr const char* kFailoverPossible = "failover-possible";
inline constexpr const char* kFailoverImpossible = "failover-impossible";
inline constexpr const char* kNoLostWrites = "no-lost-writes";
inline constexpr const char* kLinearizable = "linearizable";
inline constexpr const char* kBoundedRedirects = "bounded-redirects";
inline constexpr const char* kClientsTerminate = "clients-terminate";
inline constexpr const char* kClientError = "client-error";
inline constexpr const char* kProcedureTerminates = "procedure-terminates";
inline constexpr const char* kProcedureDone = "procedure-done";
inline constexpr const char* kOperatorAborted = "operator-aborted";
inline constexpr const char* kCommandRefused = "command-refused";
inline constexpr const char* kNoServerCrash = "no-server-crash";
inline constexpr const char* kNoServerHang = "no-server-hang";
inline constexpr const char* kTopologyRepliesAgree = "topology-replies-agree";
inline constexpr const char* kFailuresDetected = "failures-detected";
inline constexpr const char* kValidRedirections = "valid-redirections";
inline constexpr const char* kReplicasAgree = "replicas-agree";
inline constexpr const char* kValidElections = "valid-elections";
inline constexpr const char* kNoUndoneFailover = "no-undone-failover";
inline constexpr const char* kNoLastingDamage = "no-lasting-damage";
inline constexpr const char* kNoAccidentalMerge = "no-accidental-merge";
inline constexpr const char* kWorkloadValues = "workload-values";
inline constexpr const char* kScriptAssertion = "script-assertion";
inline constexpr const char* kSlotsServed = "slots-served";
inline constexpr const char* kProgramSucceeds = "program-succeeds";
inline constexpr const char* kGoal = "goal";

}  // namespace slotlab::properties
