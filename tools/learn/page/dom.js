// Helpers that build elements. Text is never parsed as HTML.

export const byId = (id) => document.getElementById(id);

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) element[name] = value;
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  setChildren(element, children);
  return element;
}
export const el = (tag, attributes = {}, ...children) =>
  fill(document.createElement(tag), attributes, children);
export const svg = (tag, attributes = {}, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);

// Accepts nested lists, and skips null, false and "".
export function setChildren(element, ...children) {
  element.replaceChildren(...children.flat(Infinity).filter((child) => child || child === 0));
}

// Calls `rebuild`. If that drops the keyboard focus, focuses the element with the same data-key.
export function keepFocus(rebuild) {
  const key = document.activeElement?.dataset.key;
  rebuild();
  if (!key || document.activeElement !== document.body) return;
  document.querySelector(`[data-key="${CSS.escape(key)}"]`)?.focus({ preventScroll: true });
}

// Scales `content` down, by a quarter at most, until `box` needs no vertical scrolling.
export function shrinkToFit(box, content = box) {
  for (let percent = 100; percent >= 75; percent -= 5) {
    content.style.zoom = percent / 100;
    if (box.scrollHeight <= box.clientHeight) return;
  }
}

export const shorten = (text, length) =>
  text.length > length ? `${text.slice(0, length - 1)}…` : text;

export const hues = new Map(); // node name -> CSS class of its shard; hues.has() tests for a node
export const nodeName = (name) => el("b", { class: `name ${hues.get(name) ?? ""}` }, name);

// Formats **bold**, *italic* and `code`. A bold node name gets the node's colour.
export function rich(text) {
  return text.split(/(`[^`]+`|\*\*[^*]+\*\*|\*[^*\s]+(?: [^*\s]+)*\*)/).map((part, i) => {
    if (i % 2 === 0) return part; // split() puts the marked-up parts at the odd indices
    if (part[0] === "`") return el("code", {}, part.slice(1, -1));
    if (part[1] !== "*") return el("i", {}, part.slice(1, -1));
    const inner = part.slice(2, -2);
    return hues.has(inner) ? nodeName(inner) : el("b", {}, inner);
  });
}
export const stripMarkup = (text) => text.replace(/[*`]/g, "");
export const paragraphs = (text) =>
  text.trim().split(/\n\n+/).map((each) => el("p", {}, rich(each.replaceAll("\n", " "))));

export const listNames = (names) =>
  new Intl.ListFormat("en-GB").format(names.map((name) => `**${name}**`));

export const isAnimated = () => !matchMedia("(prefers-reduced-motion)").matches;
// On a phone, the cluster is below the text that selects its moments.
export const revealStage = () => byId("stage").scrollIntoView({ block: "nearest" });
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

// Storage can be disabled, and the page must work without it.
export function loadStored(key, fallback) {
  try {
    return JSON.parse(localStorage.getItem(`slotlab-${key}`)) ?? fallback;
  } catch {
    return fallback;
  }
}
export function store(key, value) {
  try {
    localStorage.setItem(`slotlab-${key}`, JSON.stringify(value));
  } catch {}
}

export const button = (id, label, onclick, style = "quiet") => // or "normal" or "primary"
  el("button", { id, class: style, "data-key": id, onclick }, label);
export const toSentence = (text) => `${text[0].toUpperCase()}${text.slice(1).replace(/\.$/, "")}.`;
export const wideOnly = (text) => el("span", { class: "long" }, text); // hidden if space is short
export const capitalize = (text) => text[0].toUpperCase() + text.slice(1);
