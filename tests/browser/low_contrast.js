// Returns the texts whose contrast ratio is below 4.5:1, the minimum of WCAG 2 level AA.
const parseColour = (colour) => colour.match(/[\d.]+/g).map(Number);

function blend([r, g, b, alpha = 1], background) {
  return [r, g, b].map((channel, i) => channel * alpha + background[i] * (1 - alpha));
}

function computeBackground(element) {
  if (!element) return [255, 255, 255];
  const colour = parseColour(getComputedStyle(element).backgroundColor);
  return blend(colour, computeBackground(element.parentElement));
}

function computeOpacity(element) {
  return element ? getComputedStyle(element).opacity * computeOpacity(element.parentElement) : 1;
}

function computeLuminance(colour) {
  const [r, g, b] = colour
    .map((x) => x / 255)
    .map((x) => (x <= 0.03928 ? x / 12.92 : ((x + 0.055) / 1.055) ** 2.4));
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

const isText = (node) => node.nodeType === Node.TEXT_NODE && node.textContent.trim();
const failures = [];
for (const element of document.querySelectorAll("body *:not(script)")) {
  if (![...element.childNodes].some(isText)) continue;
  if (element.closest("[hidden], .hidden, :disabled")) continue;
  const background = computeBackground(element);
  const [r, g, b] = parseColour(getComputedStyle(element).color);
  const foreground = blend([r, g, b, computeOpacity(element)], background);
  const luminances = [foreground, background].map(computeLuminance);
  const contrast = (Math.max(...luminances) + 0.05) / (Math.min(...luminances) + 0.05);
  if (contrast < 4.5) failures.push(`${contrast.toFixed(2)} ${element.textContent}`);
}
return failures;
