// Opens the screen that the address names, and handles the theme and the keyboard.
import { aclsScreen, usersScreen } from "./access.js";
import { quorumScreen, reassignmentsScreen, transactionsScreen } from "./activity.js";
import { get, session, signOut } from "./api.js";
import { brokersScreen, logDirsScreen, overviewScreen } from "./cluster.js";
import { connectionsScreen } from "./connections.js";
import { deletionsScreen } from "./deletions.js";
import { errorBox, heading, notify, replace, replaceIfChanged, route, stack, warnings } from "./dom.js";
import * as format from "./format.js";
import { groupsScreen } from "./groups.js";
import { linksScreen } from "./links.js";
import { quotasScreen } from "./quotas.js";
import { schemasScreen } from "./schemas.js";
import { tenantsScreen } from "./tenants.js";
import { topicsScreen } from "./topics.js";
import { usageScreen } from "./usage.js";

// A screen takes a View and the remaining segments of the route, and returns its elements.
const SCREENS = new Map([
  ["overview", overviewScreen], ["brokers", brokersScreen], ["topics", topicsScreen], ["groups", groupsScreen],
  ["users", usersScreen], ["acls", aclsScreen], ["quotas", quotasScreen], ["log-dirs", logDirsScreen],
  ["tenants", tenantsScreen], ["transactions", transactionsScreen], ["reassignments", reassignmentsScreen],
  ["quorum", quorumScreen], ["links", linksScreen], ["deletions", deletionsScreen], ["schemas", schemasScreen],
  ["connections", connectionsScreen], ["usage", usageScreen],
]);
const PATIENCE_MS = 5000;
const THEMES = ["system", "light", "dark"];

const main = document.querySelector("main");
const links = [...document.querySelectorAll("aside nav a")];
let currentView = null;

// One visit to a screen. Its requests and timers end when another screen opens.
class View {
  #controller = new AbortController();
  signal = this.#controller.signal;
  problems = stack();
  notes = stack();
  #warnings = new Map();
  #failures = new Map();  // By the step of repeat(): {message, lastMs}.

  close() { this.#controller.abort(); }

  // Opens a screen, or without arguments loads this one again.
  open(...segments) {
    if (this.signal.aborted) return;
    if (segments.length > 0 && route(...segments) !== location.hash) location.hash = route(...segments);
    else openScreen();
  }

  // Calls `step` again and again while the page is visible. While it fails or is late, the screen is marked as outdated.
  async repeat(intervalMs, step, lastMs = null) {
    const pause = () => new Promise((resolve) => setTimeout(resolve, intervalMs));
    if (lastMs !== null) await pause();
    for (; !this.signal.aborted; await pause()) {
      if (document.hidden) continue;
      const timer = lastMs !== null && !this.#failures.has(step) &&
        setTimeout(() => this.#report(step, { message: "The cluster is slow to respond.", lastMs }), PATIENCE_MS);
      try {
        await step();
        lastMs = Date.now();
        this.#report(step, null);
      } catch (error) {
        this.#report(step, { message: error.message, lastMs });
      }
      clearTimeout(timer);
    }
  }

  #report(step, failure) {
    if (this.signal.aborted) return;
    if (failure) this.#failures.set(step, failure);
    else this.#failures.delete(step);
    const failures = [...this.#failures.values()];
    const times = failures.map(({ lastMs }) => lastMs).filter(Boolean);
    const texts = new Set(failures.map(({ message }) => message));
    if (times.length > 0) texts.add(`This screen shows the state of ${format.time(Math.min(...times)).slice(11, 19)} UTC.`);
    main.classList.toggle("outdated", times.length > 0);
    replaceIfChanged(this.problems, [...texts].map(errorBox));
  }

  #stepFor(segments, query, show) {
    return async () => {
      const response = await get(this, segments, query);
      this.warn(String(segments), response);
      show(response);
      return response;
    };
  }

  // Passes each response of a repeated request to `show`, and shows its warnings. The screen does not wait for it.
  follow(intervalMs, segments, query, show) {
    this.repeat(intervalMs, this.#stepFor(segments, query, show));
  }

  // Does the same, but waits for the first response and returns it.
  async load(intervalMs, segments, query, show) {
    const step = this.#stepFor(segments, query, show);
    const first = await step();
    this.repeat(intervalMs, step, Date.now());
    return first;
  }

  // Replaces the warnings from `source`. Several requests often have the same ones.
  warn(source, response) {
    if (String(this.#warnings.get(source)) === String(response.warnings)) return;
    this.#warnings.set(source, response.warnings);
    const texts = [...new Set([...this.#warnings.values()].flat().filter(Boolean))];
    replace(this.notes, texts.length > 0 && warnings({ warnings: texts }));
  }
}

function setTitle() {
  const names = [main.querySelector("h1")?.textContent, document.getElementById("cluster").textContent, "Muir"];
  document.title = names.filter(Boolean).join(" · ");
}

// The id needs a broker, so the first screen does not wait for it.
async function showClusterName() {
  const readId = () => get({}, ["cluster"]).then((cluster) => cluster.cluster_id, () => "");
  document.getElementById("cluster").textContent = session.tenant ?? session.cluster_name ?? await readId();
  setTitle();
}

async function loadSession(view) {
  Object.assign(session, await get(view, ["console"]));
  showClusterName();
  for (const name of ["tenants", "links", "quorum"]) links.find((link) => link.hash === route(name)).hidden = Boolean(session.tenant);
  links.find((link) => link.hash === route("usage")).textContent = session.tenant ? "Usage" : "Usage of tenants";
  document.getElementById("sign-out").hidden = !session.user;
  document.getElementById("mode").textContent = [
    session.tenant && `Cluster ${session.tenant}`,
    `Node ${session.node_id}`,
    session.user && `Signed in as ${session.user}`,
    session.user && (session.role === "kafka" ? "Your ACLs apply" : `Role: ${session.role}`),
    session.writable ? "Changes are allowed" : "Read-only",
    session.version && `Muir ${session.version} (${session.commit})`,
  ].filter(Boolean).join("\n");
}

async function contentOf(view, name, segments, title) {
  try {
    if (session.node_id === undefined) await loadSession(view);
    if (!SCREENS.has(name)) throw new Error("The console has no screen at this address.");
    return await SCREENS.get(name)(view, ...segments.map(decodeURIComponent));
  } catch (error) {
    return [heading(title), errorBox(error.message)];
  }
}

async function openScreen() {
  const isFirst = currentView === null;
  currentView?.close();
  const view = (currentView = new View());
  const [name, ...segments] = (location.hash.slice(2) || "overview").split("/");
  const current = links.find((link) => link.hash === route(name));
  for (const link of links) link.ariaCurrent = link === current ? "page" : null;
  main.ariaBusy = "true";
  const [first, ...rest] = await contentOf(view, name, segments, current?.textContent ?? "Not found");
  if (view.signal.aborted) return;
  replace(main, first, view.problems, view.notes, rest);
  main.ariaBusy = "false";
  main.classList.remove("outdated");
  setTitle();
  if (!isFirst) main.focus({ preventScroll: true });
  main.querySelector(".difference :is(ins, del)")?.scrollIntoView({ block: "center" });
}

// Without an argument it applies the stored theme. A browser may refuse access to its storage.
function setTheme(theme) {
  try {
    if (theme) localStorage.setItem("muir.theme", theme);
    else theme = localStorage.getItem("muir.theme");
  } catch {
    // The theme then lasts until the page is loaded again.
  }
  document.documentElement.dataset.theme = THEMES.includes(theme) ? theme : THEMES[0];
  document.getElementById("theme").textContent = `Theme: ${document.documentElement.dataset.theme}`;
}

function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.target.closest("input, textarea, select, dialog")) return;
  if (event.key === "/") main.querySelector("input[type=search]")?.focus();
  else if (event.key === "r") openScreen();
  else if (/^[1-9]$/.test(event.key)) links[Number(event.key) - 1].click();
  else return;
  event.preventDefault();
}

async function onSignOut() {
  currentView.close();
  if (!(await signOut())) {
    notify("You are still signed in. If a client certificate signs you in, close the browser.");
    return openScreen();
  }
  removeEventListener("keydown", onKey);
  for (const part of document.querySelectorAll("aside > :not(.brand)")) part.hidden = true;
  replace(main, heading("Signed out"), "Load the page again to sign in.");
}

document.getElementById("sign-out").addEventListener("click", onSignOut);
document.getElementById("skip").addEventListener("click", () => main.focus());
document.getElementById("theme").addEventListener("click", () =>
  setTheme(THEMES[(THEMES.indexOf(document.documentElement.dataset.theme) + 1) % THEMES.length]));
addEventListener("keydown", onKey);
addEventListener("hashchange", () => {
  document.querySelector("dialog")?.close();
  scrollTo(0, 0);
  openScreen();
});
setTheme();
openScreen();
