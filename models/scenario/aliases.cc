// The alias table, sorted by kind and legacy spelling.
#include "models/scenario/aliases.h"

namespace slotlab::scenario {
namespace {

constexpr Alias kAliases[] = {
    {AliasKind::key, "after step", "after-step"},
    {AliasKind::key, "allow reads when down", "allow-reads-when-down"},
    {AliasKind::key, "allow replica migration", "allow-replica-migration"},
    {AliasKind::key, "asking together", "pipeline-asking"},
    {AliasKind::key, "asks", "seed-nodes"},
    {AliasKind::key, "at most", "max"},
    {AliasKind::key, "before step", "before-step"},
    {AliasKind::key, "between steps", "between-steps"},
    {AliasKind::key, "blacklist ttl ms", "blacklist-ttl-ms"},
    {AliasKind::key, "both ways", "symmetric"},
    {AliasKind::key, "current epoch", "current-epoch"},
    {AliasKind::key, "cut", "partition"},
    {AliasKind::key, "elections", "max-elections"},
    {AliasKind::key, "eventually always", "eventually-always"},
    {AliasKind::key, "failure detection", "failure-detection"},
    {AliasKind::key, "follows unknown", "follows-unknown"},
    {AliasKind::key, "heartbeats in flight", "max-heartbeats-in-flight"},
    {AliasKind::key, "last vote epoch", "last-vote-epoch"},
    {AliasKind::key, "leads to", "leads-to"},
    {AliasKind::key, "like", "extends"},
    {AliasKind::key, "lose reply", "drop-reply"},
    {AliasKind::key, "map on ask", "map-on-ask"},
    {AliasKind::key, "map on moved", "map-on-moved"},
    {AliasKind::key, "may stop", "may-abort"},
    {AliasKind::key, "messages in flight", "max-messages-in-flight"},
    {AliasKind::key, "move keys", "migrate-keys"},
    {AliasKind::key, "moved at most", "max-moved"},
    {AliasKind::key, "node timeout ms", "node-timeout-ms"},
    {AliasKind::key, "on error", "on-error"},
    {AliasKind::key, "on no answer", "on-no-reply"},
    {AliasKind::key, "persist keys", "persist-keys"},
    {AliasKind::key, "power loss", "power-loss"},
    {AliasKind::key, "reads from", "reads-from"},
    {AliasKind::key, "redirects at most", "max-redirects"},
    {AliasKind::key, "refresh on moved", "refresh-on-moved"},
    {AliasKind::key, "replica of", "replica-of"},
    {AliasKind::key, "require full coverage", "require-full-coverage"},
    {AliasKind::key, "search multiple owners", "search-multiple-owners"},
    {AliasKind::key, "shared connection", "shared-connection"},
    {AliasKind::key, "silent", "suppress-heartbeats"},
    {AliasKind::key, "slow targets", "max-migrate-timeouts"},
    {AliasKind::key, "stop", "abort"},
    {AliasKind::key, "suspicions of live peers", "max-false-suspicions"},
    {AliasKind::key, "teaches", "description"},
    {AliasKind::key, "use empty masters", "use-empty-masters"},
    {AliasKind::key, "wait for", "wait-for"},
    {AliasKind::key, "with unreachable masters", "with-unreachable-masters"},

    {AliasKind::value, "any number", "unlimited"},
    {AliasKind::value, "any time", "anytime"},
    {AliasKind::value, "asking-apart", "unpipelined-asking"},
    {AliasKind::value, "for ever", "unlimited"},
    {AliasKind::value, "home", "anchor"},
    {AliasKind::value, "nobody", "none"},
    {AliasKind::value, "not reached", "unreachable"},
    {AliasKind::value, "off", "false"},
    {AliasKind::value, "on", "true"},
    {AliasKind::value, "ping and pong", "ping-pong"},

    {AliasKind::property, "agreed", "views-agree"},
    {AliasKind::property, "clients-end", "clients-terminate"},
    {AliasKind::property, "closed", "no-open-slots"},
    {AliasKind::property, "collision", "epoch-collision"},
    {AliasKind::property, "irreplaceable", "failover-impossible"},
    {AliasKind::property, "keys-kept", "no-key-loss"},
    {AliasKind::property, "keys-safe", "no-lost-writes"},
    {AliasKind::property, "link-cut", "partitioned"},
    {AliasKind::property, "marks-name-masters", "migration-peers-are-masters"},
    {AliasKind::property, "no-stray-key", "no-orphaned-keys"},
    {AliasKind::property, "operator-stopped", "operator-aborted"},
    {AliasKind::property, "owned", "slot-has-owner"},
    {AliasKind::property, "procedure-ends", "procedure-terminates"},
    {AliasKind::property, "replaceable", "failover-possible"},
    {AliasKind::property, "replicas-follow", "replicas-have-master"},
    {AliasKind::property, "two-claim", "conflicting-claims"},
    {AliasKind::property, "two-copies", "duplicate-key"},
    {AliasKind::property, "writers-wait", "writes-paused"},

    {AliasKind::rule, "best-replica-at-once", "best-replica-skips-delay"},
    {AliasKind::rule, "follow-grand-master", "sub-replica-reparents-on-update"},
    {AliasKind::rule, "grand-master-at-role-change", "replica-reparents-on-demotion"},
    {AliasKind::rule, "granted-slot-is-anybodys", "granted-slot-accepts-any-claim"},
    {AliasKind::rule, "later-options", "extended-command-options"},
    {AliasKind::rule, "lone-master-fails-alone", "single-master-marks-fail"},
    {AliasKind::rule, "manual-failover-at-once", "immediate-manual-failover"},
    {AliasKind::rule, "marks-follow-failover", "open-slots-follow-failover"},
    {AliasKind::rule, "old-role-dropped", "stale-role-ignored"},
    {AliasKind::rule, "presence-seen-by-exec", "exec-checks-key-presence"},
    {AliasKind::rule, "shard-mates-keep-marks", "same-shard-keeps-open-slots"},
    {AliasKind::rule, "slots-read-first", "slots-parsed-first"},
    {AliasKind::rule, "stranger-meets", "meet-without-inbound-link"},
    {AliasKind::rule, "todo-read-live", "before-sleep-rereads-flags"},
    {AliasKind::rule, "votes-spaced", "votes-rate-limited"},

    {AliasKind::goal, "current", "current-epoch"},
    {AliasKind::goal, "gone", "permanently-down"},
    {AliasKind::goal, "nobody", "none"},
    {AliasKind::goal, "stopped", "aborted"},
    {AliasKind::goal, "working", "running"},
};

}  // namespace

std::span<const Alias> aliases() { return kAliases; }

std::string resolve_alias(AliasKind kind, std::string_view name) {
  for (const Alias& alias : kAliases) {
    if (alias.kind == kind && alias.legacy == name) return std::string(alias.canonical);
  }
  return std::string(name);
}

std::string resolve_property_name(std::string_view name) {
  constexpr std::string_view kLeadsTo = " leads to ";
  const std::size_t separator = name.find(kLeadsTo);
  std::string resolved = resolve_alias(AliasKind::property, name.substr(0, separator));
  if (separator == std::string_view::npos) return resolved;
  resolved += kLeadsTo;
  resolved += resolve_alias(AliasKind::property, name.substr(separator + kLeadsTo.size()));
  return resolved;
}

std::string resolve_dialect_name(std::string_view name) {
  const auto is_sign = [](char c) { return c == '+' || c == '-'; };
  std::string resolved;
  while (!name.empty()) {
    resolved += name.front();
    name.remove_prefix(1);
    if (!is_sign(resolved.back())) continue;
    for (const Alias& alias : kAliases) {
      if (alias.kind != AliasKind::rule || !name.starts_with(alias.legacy)) continue;
      const std::string_view rest = name.substr(alias.legacy.size());
      if (!rest.empty() && !is_sign(rest.front())) continue;
      resolved += alias.canonical;
      name = rest;
      break;
    }
  }
  return resolved;
}

std::string resolve_goal_word(std::string_view name) {
  return resolve_alias(AliasKind::goal, resolve_alias(AliasKind::property, name));
}

}  // namespace slotlab::scenario
