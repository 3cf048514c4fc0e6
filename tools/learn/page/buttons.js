// The buttons that both the stage and the dialogs have: the faults of a node, and its messages.

import { runLine } from "./actions.js";
import { capitalize, el, hues, nodeName, wideOnly } from "./dom.js";
import { hasEngine } from "./engine.js";
import { identifyMessage } from "./routes.js";
import { labelMessage } from "./sequence.js";
import { hasPair } from "./slots.js";
import { app, shows } from "./state.js";

// Returns [label, console command] for each fault or recovery of `node` that is allowed now.
export function listFaults(node, cluster) {
  const byStatus = { up: ["crash", "pause"], paused: ["resume", "crash"], down: ["restart"] };
  const listTargets = (kind) => app.info.allows_all_faults ? [node.name] // or "A+B1"
    : app.current.allowed_faults.filter((each) => each.kind === kind).map((each) => each.node)
      .filter((target) => target.split("+").includes(node.name));
  const faults = byStatus[node.status].flatMap((kind) => [...new Set(listTargets(kind))].map(
    (name) => [capitalize(name === node.name ? kind : `${kind} ${name}`), `${kind} ${name}`]));
  if (!app.info.allows_all_faults) return faults; // only the sandbox does, and offers partitions
  for (const { name } of cluster.nodes.filter((peer) => peer !== node)) {
    faults.push(hasPair(cluster.partitions, node.name, name)
      ? [`Reconnect to ${name}`, `heal ${node.name} ${name}`]
      : [`Disconnect from ${name}`, `partition ${node.name} ${name}`]);
  }
  return faults;
}

export function drawMessage(message, cluster) {
  const { from, to, connection } = message;
  const isHeld = hasPair(cluster.held, from, to);
  const [label, details] = labelMessage(message);
  const id = identifyMessage(message);
  const drawButton = (kind, line, title, ...content) => el("button", {
    class: kind, title, "data-line": line, "data-key": `${kind} ${id}`,
    disabled: !hasEngine, onclick: () => runLine(line),
  }, content);
  const suffix = connection === "bus" ? "" : ` ${connection}`;
  const hold = isHeld ? "release" : "hold";
  const effect = isHeld ? "Stop holding the messages" : "While time passes, keep back the messages";
  const classes = `message ${hues.get(from)} ${isHeld ? "held" : ""}`;
  return el("span", { class: classes, "data-message": id },
    drawButton("deliver", `deliver ${from} ${to}${suffix}`,
      `Deliver to ${to}${shows("epochs") ? `: ${message.text}` : ""}`,
      nodeName(from), `: ${label}`, wideOnly(details)),
    hasEngine &&
      drawButton("hold", `${hold} ${from} ${to}`, `${effect} from ${from} to ${to}`, hold));
}
