// Keeps the session in the browser, so that nothing is discarded silently: each place has an entry
// in the history, which Back and a reload restore, and each level has its attempts in the storage.

import { store } from "./dom.js";
import { makeLink, openPlace, parseLink } from "./links.js";
import { app, enqueue, findLast, listLeaves, listLines, notify, resumeSession } from "./state.js";

const visitedSessions = new Map(); // copies of `app`, by the key of their entry in the history

// The entry also has the lines of the user's other attempts, which so survive a reload.
export function recordInHistory() {
  const key = history.state?.key ?? Math.random();
  visitedSessions.set(key, { ...app });
  const { root, current } = app.crashReplay?.ownSession ?? app;
  const others = listLeaves(root).filter((leaf) => leaf !== findLast(current));
  const attempts = app.level?.procedure ? [] : others.map(listLines);
  const link = makeLink();
  if (app.level) store(`run-${link.level}`, { link, attempts });
  history.replaceState({ key, attempts }, "", `#${new URLSearchParams(link)}`);
}

// Opens the present entry of the history: the page is new, or the user has followed a link, or has
// gone back or forward.
export async function openHistoryEntry() {
  const { state } = history;
  const saved = visitedSessions.get(state?.key);
  const resume = () => {
    resumeSession(saved);
    notify("session");
  };
  await (saved ? enqueue(resume) : openPlace(parseLink(location.href), state?.attempts));
  if (!state) scrollTo(0, 0);
}
