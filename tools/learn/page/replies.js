// Describes a reply for which the node has recorded no reason. It reads only the command and the
// reply. The text is Markdown, and `node` is a name.

export function explainReply(node, words, reply) {
  if (reply.error?.code === "CROSSSLOT") {
    return `**${node}** replies **CROSSSLOT**: the keys of one command must be in one slot.`;
  }
  if (reply.error) return `**${node}** refuses the command: ${reply.error.message}`;
  const name = words.slice(0, /^cluster$/i.test(words[0]) ? 2 : 1).join(" ").toUpperCase();
  if (name === "MIGRATE" && !reply.is_ok) {
    return `**${node}** has none of these keys, so nothing moves. Send \`MIGRATE\` to the node ` +
      "that has them.";
  }
  if (name === "ASKING") {
    return `**${node}** will serve the next command, and only that one, if it is importing the ` +
      "key's slot.";
  }
  if (name === "CLUSTER KEYSLOT") return `\`${words[2]}\` is in slot ${reply.integer}.`;
  if (name === "CLUSTER NODES") return `**${node}** lists the cluster as it sees it.`;
  const isLong = reply.text.includes("\n") || reply.text.length > 40;
  if (isLong) return `**${node}** executes \`${name}\`.`;
  return `**${node}** replies \`${reply.text}\` to \`${words.join(" ")}\`.`;
}
