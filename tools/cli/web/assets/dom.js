// DOM, SVG and text helpers.

export const byId = (id) => document.getElementById(id);

export function makeElement(tag, text, className) {
  const element = document.createElement(tag);
  if (text !== undefined) element.textContent = text;
  if (className) element.className = className;
  return element;
}

export function makeSvg(tag, attributes, text) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  if (text !== undefined) element.textContent = text;
  return element;
}

export function screenReaderText(text) {
  return makeElement("span", text, "hidden");
}

export function formatNumber(n) {
  return String(n).replace(/\B(?=(\d{3})+$)/g, ",");
}
export function pluralize(n, word) {
  return `${formatNumber(n)} ${word}${n === 1 ? "" : "s"}`;
}

export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

// Client sizes by element id. Reading a size forces a layout, so they are cached until a resize.
const sizes = new Map();
export function getSize(id) {
  if (!sizes.has(id)) sizes.set(id, { width: byId(id).clientWidth, height: byId(id).clientHeight });
  return sizes.get(id);
}
export function clearSizeCache() {
  sizes.clear();
}

// Returns the head of an arrow that ends at (x2, y2).
export function drawArrowHead(x1, y1, x2, y2, className) {
  const length = Math.hypot(x2 - x1, y2 - y1) || 1;
  const ux = (x2 - x1) / length,
    uy = (y2 - y1) / length;
  const px = x2 - ux * 9,
    py = y2 - uy * 9;
  return makeSvg("path", {
    class: `${className} tip`,
    d: `M${x2} ${y2}L${px - uy * 4.5} ${py + ux * 4.5}` + `L${px + uy * 4.5} ${py - ux * 4.5}Z`,
  });
}

export function drawCross(x, y, r) {
  return makeSvg("path", {
    class: "cross",
    d: `M${x - r} ${y - r}L${x + r} ${y + r}` + `M${x - r} ${y + r}L${x + r} ${y - r}`,
  });
}
