// The sequence diagram of the run so far: a column per actor, and a row per frame (one event). A
// message or command is an arrow from `frame.from` to `frame.to`, and any other event is a dot.

import { el, hues, svg } from "./dom.js";
import { app, listLines, listPath, shows } from "./state.js";

const ROW_HEIGHT = 30;
const DIAGRAM_WIDTH = 800;

// Returns [a short label, details] for a message. Its `args` are those of a trace file
// (docs/reference/formats.md): the type, and fields that are positional or named, as "pfail=B".
export function labelMessage({ args, text }) {
  const findField = (name) => args.find((arg) => arg.startsWith(`${name}=`))?.split("=")[1];
  const [type, , epoch] = args; // `epoch` applies only to heartbeats
  if (["HEARTBEAT", "PING", "PONG"].includes(type)) {
    if (findField("pfail")) return [`${findField("pfail")} is silent`, ""];
    return ["claim", shows("epochs") ? `, epoch ${epoch}` : ""];
  }
  const about = findField("about");
  const labels = {
    FAIL: [`${about} failed`, ""],
    UPDATE: ["update", ` about ${about}`],
    AUTH_REQUEST: ["vote for me", ""],
    AUTH_ACK: ["vote", ""],
    replicate: [args[2], ` ${args[3] ?? ""}`], // "replicate OFFSET SET k v" becomes "SET k"
    "RESTORE-ASKING": ["key", ` ${args[1]}`],
    status: [args[1], ""],
    "job-start": ["request", " for the slot"],
    "job-snapshot": ["keys", ""],
    "job-ready": ["ready", ""],
    "job-grant": ["handover", ""],
    "job-close": ["hung up", ""],
  };
  return labels[type] ?? [text.split(" ").slice(0, 2).join(" "), ""];
}

// All consoles share the column "you". A fault of several nodes ("A+B") is drawn at the first.
const findActor = (name) => (name.startsWith("console") ? "you" : name.split("+")[0]);
export const isFault = (frame) => !["deliver", "step"].includes(frame.kind);
export const labelFrame = (frame, max = 60) => frame.kind === "deliver"
  ? labelMessage({ ...frame, text: frame.description }).join("") : frame.description.slice(0, max);

function drawDot(frame, x, y, diagramWidth) {
  const side = x > diagramWidth / 2 ? -1 : 1; // the label extends towards the middle
  const place = { x: x + 9 * side, y, "text-anchor": side < 0 ? "end" : "start" };
  return [svg("circle", { cx: x, cy: y - 4, r: 4 }),
    svg("text", { ...place, class: isFault(frame) ? "fault" : "" }, labelFrame(frame))];
}

function drawArrow(frame, fromX, toX, y) {
  const headX = toX - 8 * Math.sign(toX - fromX); // where the arrowhead starts
  return [svg("line", { x1: fromX, x2: headX, y1: y, y2: y }),
    svg("polygon", { points: `${toX},${y} ${headX},${y - 4} ${headX},${y + 4}` }),
    svg("text", { x: Math.min(fromX, toX) + 10, y: y - 6 }, labelFrame(frame))];
}

// The line of a lost or late message ends just before its receiver, in a cross if it is lost.
function drawMissing({ to, subject, is_lost: isLost, lateness }, fromX, toX, y) {
  const names = { keys: "MIGRATE" };
  const state = isLost ? "lost" : lateness ? `at least ${lateness} late` : "overtaken";
  const endX = toX - 24 * Math.sign(toX - fromX);
  return [svg("line", { x1: fromX, x2: endX, y1: y, y2: y }),
    svg("text", { class: "fault end-mark", x: endX, y }, isLost ? "✕" : "⋯"),
    svg("text", { class: "fault", x: Math.min(fromX, toX) + 10, y: y - 8 },
      `${names[subject] ?? subject} to ${to}: ${state}`)];
}

// Returns the frames so far. While they are those of a checked run, the messages that its damage
// needs to be lost or late come between them, as frames with a `need`.
function listFrames() {
  const { lines = [], needs = [] } = app.run ?? {};
  const isOfRun = listLines().every((line, i) => line === lines[i]);
  let count = 0;
  return listPath().flatMap((entry) => {
    const first = entry === app.root ? -1 : count;
    count += entry.lines.length;
    const due = needs.filter(({ after }) => isOfRun && first < after && after <= count);
    return [...entry.frames, ...due.map((need) => ({ ...need, need }))];
  });
}

export function drawSequence() {
  const frames = listFrames();
  if (frames.length === 0) return el("p", {}, "Nothing has happened yet.");
  const nodes = app.root.cluster.nodes.map(({ name }) => name);
  // Actors other than nodes get the leftmost columns. The keys of `hues` are the node names.
  const callers = frames.flatMap(({ from, need }) => (need ? [from, need.to] : [from]))
    .map(findActor).filter((name) => !hues.has(name));
  const actors = [...new Set([...callers, ...nodes])];
  const column = Math.max(90, DIAGRAM_WIDTH / actors.length);
  const findX = (name) => (actors.indexOf(findActor(name)) + 0.4) * column;
  const [width, height] = [column * actors.length, (frames.length + 2) * ROW_HEIGHT];
  const lifelines = actors.map((name) => svg("g", { class: hues.get(name) },
    svg("line", { class: "lifeline", x1: findX(name), x2: findX(name), y1: 26, y2: height }),
    svg("text", { class: "actor", x: findX(name), y: 17, "text-anchor": "middle" }, name)));
  const rows = frames.map((frame, i) => {
    const [x, y] = [findX(frame.from), (i + 2) * ROW_HEIGHT];
    if (frame.need) {
      return svg("g", { class: "missing" }, svg("title", {}, frame.text),
        drawMissing(frame.need, x, findX(frame.to), y));
    }
    const shapes = isFault(frame) || !frame.to
      ? drawDot(frame, x, y, width) : drawArrow(frame, x, findX(frame.to), y);
    return svg("g", { class: hues.get(frame.from) }, svg("title", {}, frame.text), shapes);
  });
  const description = frames.map(({ text }) => text).join("; ");
  return el("div", { class: "sequence", tabindex: 0, role: "group", "aria-label": "Diagram" },
    svg("svg", { width, height, role: "img", "aria-label": description }, lifelines, rows));
}
