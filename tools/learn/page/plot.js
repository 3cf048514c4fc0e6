// Plots a timed run of `check --open` over virtual time, in microseconds. `app.run.plot` is
// a RunPlot of tools/check/timed/run_plot.h.

import { byId, el, setChildren, svg } from "./dom.js";
import { app } from "./state.js";

const COMMAND_RESULTS = ["served", "redirected", "failed"];
// Sizes in pixels.
const PLOT = { left: 52, gap: 22, label: 16, slots: 80, commands: 130, title: 24, letter: 7.2 };
const MIN_PLOT_WIDTH = 300; // A narrower plot is scaled down.

const sumOf = (numbers) => numbers.reduce((a, b) => a + b, 0);
const formatCount = (count) => count.toLocaleString("en");
const formatMicroseconds = (us) =>
  us >= 1e6 ? `${+(us / 1e6).toPrecision(3)} s` : `${+(us / 1e3).toPrecision(3)} ms`;

// Returns at most about `count` round numbers in a range.
function listTicks(from, to, count) {
  const least = Math.max(1, (to - from) / Math.max(1, count));
  const unit = 10 ** Math.floor(Math.log10(least));
  const step = unit * [1, 2, 5, 10].find((factor) => factor * unit >= least);
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, i) => (first + i) * step);
}

// Returns the one or two parts of the time axis. Each is linear.
function listTimeSpans({ scale_break: split, bins }, width) {
  const span = (from, to, left, right) =>
    ({ from, to, left, right, x: (time) => left + (right - left) * (time - from) / (to - from) });
  const [end, right] = [Math.max(1, bins.at(-1).end), width - 16];
  if (!split) return [span(0, end, PLOT.left, right)];
  return [span(0, split, PLOT.left, width * 0.4), span(split, end, width * 0.4 + PLOT.gap, right)];
}
const findSpan = (spans, time) => spans.find((span) => time <= span.to) ?? spans.at(-1);

// Returns a panel with its grid. `draw` gets the function that maps a value to its height.
function drawPanel(spans, title, top, height, max, draw) {
  const y = (value) => top + height * (1 - value / (1.08 * max));
  const ticks = listTicks(0, max, 3);
  return [svg("text", { x: PLOT.left, y: top - 6 }, title),
    spans.map(({ left, right }) => [svg("rect", { x: left, y: top, width: right - left, height }),
      ticks.map((tick) => svg("line", { x1: left, x2: right, y1: y(tick), y2: y(tick) }))]),
    ticks.map((tick) => svg("text", { x: PLOT.left - 6, y: y(tick) + 4, "text-anchor": "end" },
      formatCount(tick))),
    draw(y)];
}

function drawMovedSlots({ moved, slots }, spans, top) {
  const max = Math.max(1, slots, ...moved.map(([, count]) => count));
  return drawPanel(spans, "slots moved", top, PLOT.slots, max, (y) => spans.map((span) => {
    const first = moved.findLast(([time]) => time <= span.from)?.[1] ?? 0;
    const steps = moved.filter(([time]) => span.from < time && time <= span.to)
      .map(([time, count]) => `H${span.x(time)}V${y(count)}`).join("");
    return svg("path", { class: "moved", d: `M${span.left} ${y(first)}${steps}H${span.right}` });
  }));
}

function drawCommands({ bins }, spans, top) {
  const bars = bins.map(({ end, commands }, i) => {
    const start = bins[i - 1]?.end ?? 0;
    const rate = (layers) => sumOf(commands.slice(0, layers)) * 1e6 / Math.max(1, end - start);
    return { start, end, commands, rate, x: findSpan(spans, end).x };
  });
  const max = Math.max(1, ...bars.map((bar) => bar.rate(COMMAND_RESULTS.length)));
  return drawPanel(spans, "commands per second", top, PLOT.commands, max, (y) =>
    bars.map(({ start, end, commands, rate, x }) => commands.map((count, i) => count > 0 &&
      svg("rect", { class: COMMAND_RESULTS[i], "data-count": count, x: x(start), y: y(rate(i + 1)),
        width: x(end) - x(start), height: y(rate(i)) - y(rate(i + 1)) },
      svg("title", {}, `${formatCount(count)} ${COMMAND_RESULTS[i]}, from ` +
        `${formatMicroseconds(start)} to ${formatMicroseconds(end)}`)))));
}

const selectMarks = (plot, ...kinds) => plot.marks.filter(({ kind }) => kinds.includes(kind));

// The damage is marked at the last fault or failover. Each label has a row of its own.
function drawPlot(plot, width) {
  const spans = listTimeSpans(plot, width);
  const x = (time) => findSpan(spans, time).x(time);
  const marks = selectMarks(plot, "fault", "failover");
  const time = marks.at(-1)?.time ?? spans.at(-1).to;
  const lasting = plot.is_down ? ", down until someone acts" : "";
  if (plot.damage) marks.push({ time, kind: "damage", text: plot.outcome + lasting });
  marks.sort((a, b) => a.time - b.time);
  const top = marks.length * PLOT.label + PLOT.title;
  const middle = top + PLOT.slots + PLOT.title + 4;
  const bottom = middle + PLOT.commands;
  const drawLabel = ({ time, kind, text }, i) => {
    const length = PLOT.letter * text.length;
    const fits = x(time) + length < width;
    return svg("text", { class: kind, x: fits ? x(time) + 5 : Math.max(length, x(time) - 5),
      y: i * PLOT.label + 12, "text-anchor": fits ? "start" : "end" }, text);
  };
  const centred = { "text-anchor": "middle" };
  const label = "Slots moved and commands per second over time";
  const viewBox = `0 0 ${width} ${bottom + 22}`;
  return svg("svg", { id: "plot", viewBox, role: "img", "aria-label": label },
    drawMovedSlots(plot, spans, top), drawCommands(plot, spans, middle),
    spans.map((span) => listTicks(span.from, span.to, (span.right - span.left) / 70).map((tick) =>
      svg("text", { x: span.x(tick), y: bottom + 16, ...centred }, formatMicroseconds(tick)))),
    marks.map(({ time, kind }, i) =>
      svg("line", { class: kind, x1: x(time), x2: x(time), y1: i * PLOT.label + 2, y2: bottom })),
    svg("g", {}, marks.map(drawLabel)),
    selectMarks(plot, "lost-write").map(({ time, kind, text }) => svg("text",
      { class: kind, x: x(time), y: middle + 9, ...centred }, "✕", svg("title", {}, text))));
}

function drawLegend({ moved, slots, bins, writes_lost: lost }) {
  const item = (kind, count, text) =>
    el("li", { class: kind }, el("b", {}, formatCount(count)), ` ${text}`);
  return el("ul", { id: "legend", class: "row" },
    item("moved", moved.at(-1)[1], `of ${formatCount(slots)} slot${slots === 1 ? "" : "s"} moved`),
    COMMAND_RESULTS.map((kind, i) => item(kind, sumOf(bins.map((bin) => bin.commands[i])),
      i === 0 ? "commands served" : kind)),
    lost > 0 && item("lost-write", lost, "acknowledged writes lost"));
}

export function drawReport() {
  const plot = app.run?.plot;
  const report = byId("report");
  report.hidden = !plot;
  if (!plot) return;
  const scale = plot.scale_break > 0 ? ", the first part on a finer scale" : "";
  setChildren(report, el("figure", {},
    el("h2", {}, `One of the ${formatCount(plot.runs)} timed runs: ${plot.outcome} `,
      el("small", { class: "soft" }, `(seed ${plot.seed}${scale})`)),
    plot.damage && el("p", {}, `In the end, ${plot.damage}.`),
    drawLegend(plot), drawPlot(plot, Math.max(MIN_PLOT_WIDTH, report.clientWidth - 32))));
}
