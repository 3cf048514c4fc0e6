// Reads a link without a `version`, which names a level by its number and records no defaults.

import { catalog } from "./engine.js";

// By the number that each level had in commit 822612aa. This never changes.
const NUMBERED_LEVELS = [
  "sandbox", "keys-and-slots", "hash-tags", "move-a-slot", "ask", "tryagain", "redirection-loop",
  "wrong-order", "between-steps-4-and-5", "epochs", "epoch-collision", "failover", "repair",
  "atomic-migration", "your-procedure", "a-protocol-that-holds",
];

export function migrateLink(link) {
  if (link.version) return link;
  const migrated = { ...link };
  if (/^\d+$/.test(link.level)) migrated.level = NUMBERED_LEVELS[link.level] ?? link.level;
  if (link.do || link.scenario) migrated.defaults = catalog.unrecorded_defaults;
  return migrated;
}
