// Explains a node's reply to a command, in Markdown. `node` is its name, and `before` and `after`
// are the cluster around the command. Sentences omit the parts that the level hides; see shows().

import { findNode, lookUp, summarizeSlot } from "./slots.js";
import { shows } from "./state.js";

function explainError(node, { error, redirection }, cluster) {
  const { slot, target } = redirection ?? {};
  const peer = findNode(cluster, target) ? `**${target}**` : "another node";
  switch (error.code) {
    case "MOVED":
      if (lookUp(findNode(cluster, node).importing, slot) && shows("state")) {
        return `**${node}** is only importing slot ${slot}. Without \`ASKING\` right before the ` +
          `command, it replies **MOVED** and names the owner, ${peer}.`;
      }
      return `**${node}** replies **MOVED**: the key is in slot ${slot}, which ` +
        (shows("views") ? "in its view " : "") +
        `belongs to ${peer}. Send the command to ${peer} instead.`;
    case "ASK":
      return `**${node}** replies **ASK**: it is migrating slot ${slot} and does not have the ` +
        `key, so the client must try ${peer}, after \`ASKING\`.`;
    case "TRYAGAIN":
      return `**${node}** replies **TRYAGAIN**: the slot is open, and it lacks some of the keys.`;
    case "CROSSSLOT":
      return `**${node}** replies **CROSSSLOT**: the keys of one command must be in one slot.`;
    case "CLUSTERDOWN":
      return `**${node}** replies **CLUSTERDOWN**: in its view, some slot has no working owner.`;
    default:
      return `**${node}** refuses the command: ${error.message}`;
  }
}

function explainSetslot(node, [, , slot, action, peer], before, after) {
  const [was, now] = [findNode(before, node), findNode(after, node)];
  switch (action.toUpperCase()) {
    case "IMPORTING":
      return `**${node}** is now **importing** slot ${slot}: it will accept the slot's keys from ` +
        `**${peer}**. The owner does not change.`;
    case "MIGRATING":
      return `**${node}** is now **migrating** slot ${slot}: it serves the keys that it still ` +
        `has, and sends clients to **${peer}** for all others.`;
    case "STABLE":
      return `**${node}** closes slot ${slot}. The owner does not change, and no key moves.`;
  }
  if (peer === node) {
    const epoch = now.epoch > was.epoch ? ` and raises its epoch to ${now.epoch}`
      : ` and keeps epoch ${now.epoch}`;
    return `**${node}** takes slot ${slot}${shows("epochs") ? epoch : ""}. This changes only ` +
      "its own view; the other nodes do not know yet.";
  }
  if (lookUp(was.owners, Number(slot)) !== node) {
    return `**${node}** now sees **${peer}** as the owner of slot ${slot} and sends clients there.`;
  }
  const isLost = summarizeSlot(after, Number(slot)).kind === "unowned";
  return `**${node}** gives up slot ${slot} and sends clients to **${peer}**` +
    (isLost ? ". It does not check that any node serves the slot, and none does." : ".");
}

export function explainReply(node, words, reply, before, after) {
  if (reply.error) return explainError(node, reply, after);
  const name = words.slice(0, /^cluster$/i.test(words[0]) ? 2 : 1).join(" ").toUpperCase();
  const stored = findNode(after, node).keys.find(([key]) => key === words[1]);
  if (name === "CLUSTER SETSLOT") return explainSetslot(node, words, before, after);
  if (name === "SET" && stored && reply.is_ok) {
    const [key, , slot] = stored;
    const isOwner = lookUp(findNode(after, node).owners, slot) === node;
    const isCopied = after.nodes.some((each) => each.master === node);
    return `**${node}** stores \`${key}\`: the key is in slot ${slot}, which it ` +
      (isOwner ? "owns." : "is importing.") + (isCopied ? " Its replica has no copy yet." : "");
  }
  if (name === "MIGRATE" && reply.is_ok) {
    const keepsKeys = findNode(after, node).key_count === findNode(before, node).key_count;
    const isCopy = keepsKeys && words.some((word) => word.toUpperCase() === "COPY"); // not a key
    if (isCopy) return `**${node}** has copied data to **${words[1]}**, and keeps its own copy.`;
    return `**${node}** has moved data to **${words[1]}**: it sent each key, waited for OK, and ` +
      "then deleted its own copy.";
  }
  if (name === "MIGRATE") return `**${node}** has none of these keys, so nothing moves.`;
  if (name === "ASKING") {
    return `**${node}** will serve the next command, and only that one, if it is importing the ` +
      "key's slot.";
  }
  if (name === "GET" && reply.is_nil) return `**${node}** has no key \`${words[1]}\`.`;
  if (name === "MGET") return `**${node}** serves the command: all the keys are in one slot.`;
  if (name === "CLUSTER KEYSLOT") return `\`${words[2]}\` is in slot ${reply.integer}.`;
  if (name === "CLUSTER NODES") return `**${node}** lists the cluster as it sees it.`;
  const isLong = reply.text.includes("\n") || reply.text.length > 40;
  if (isLong) return `**${node}** executes \`${name}\`.`;
  return `**${node}** replies \`${reply.text}\` to \`${words.join(" ")}\`.`;
}
