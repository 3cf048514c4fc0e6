// Short ways to make elements.

export const at = (id) => document.getElementById(id);

export function make(tag, text, className) {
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

// For screen readers only.
export function aside(text) { return make("span", text, "hidden"); }

export function number(n) { return String(n).replace(/\B(?=(\d{3})+$)/g, ","); }
export function plural(n, word) { return `${number(n)} ${word}${n === 1 ? "" : "s"}`; }

export function capital(text) { return text.charAt(0).toUpperCase() + text.slice(1); }

// The size of what is in sight of an element. It is asked for at every event, and the browser would
// lay out the page anew to answer; so the answer is kept until the window changes.
const sizes = new Map();
export function sizeOf(id) {
  if (!sizes.has(id)) sizes.set(id, { width: at(id).clientWidth, height: at(id).clientHeight });
  return sizes.get(id);
}
export function forgetSizes() { sizes.clear(); }

// The tip of an arrow that ends at (x2, y2).
export function tip(x1, y1, x2, y2, className) {
  const length = Math.hypot(x2 - x1, y2 - y1) || 1;
  const ux = (x2 - x1) / length, uy = (y2 - y1) / length;
  const px = x2 - ux * 9, py = y2 - uy * 9;
  return makeSvg("path", { class: `${className} tip`,
                           d: `M${x2} ${y2}L${px - uy * 4.5} ${py + ux * 4.5}` +
                              `L${px + uy * 4.5} ${py - ux * 4.5}Z` });
}

export function cross(x, y, r) {
  return makeSvg("path", { class: "cross", d: `M${x - r} ${y - r}L${x + r} ${y + r}` +
                                              `M${x - r} ${y + r}L${x + r} ${y - r}` });
}
