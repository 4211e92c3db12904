// Renders the worker's live snapshots and sends the user's commands. Strings from a snapshot are
// untrusted, so they are only ever inserted as text. `control/SNAPSHOT.md` describes the fields.
// In JSON keys, routes and attributes, "wish" is a control command and "place" is an address.
import { drawHistory } from "./charts.js";
import { setUpForm } from "./form.js";
import { bytes, describeReason, duration, energy } from "./words.js";

const $ = (id) => document.getElementById(id);
const setText = (id, text) => { if ($(id).textContent !== text) $(id).textContent = text; };

const credits = (micro) =>
  micro === null ? "unknown" : (micro / 1e6).toLocaleString("en", { maximumFractionDigits: 2 });

function element(name, className, text) {
  const node = document.createElement(name);
  if (className) node.className = className;
  if (text !== undefined) node.textContent = text;
  return node;
}

// Other states are shown under their own names.
const STATE_LABELS = {
  saving: "checkpointing", stopped: "suspended", emptied: "suspended, memory released",
};

function renderSlot({ number, state, work }, hasSeveralProjects) {
  const item = element("li"), head = element("div", "head");
  head.append(element("strong", "", work ? work.job : `Slot ${number}`));
  head.append(element("span", `state-${state}`, STATE_LABELS[state] ?? state));
  item.append(head);
  if (!work) return item;
  const percent = Math.floor(work.progress_ppm / 10000);
  const bar = element("progress");
  bar.max = 1000000;
  bar.value = work.progress_ppm;
  bar.setAttribute("aria-label", `Progress of ${work.job}: ${percent} %`);
  const project = hasSeveralProjects ? ` (${work.project})` : "";
  const description = work.description ? `: ${work.description}` : "";
  item.append(element("p", "", `for ${work.submitter}${project}${description}`), bar,
    element("p", "faint", `${percent} %, ${duration(work.cpu_ms)} of CPU time; ${work.why}`));
  return item;
}

function showWork({ slots, projects, compiling, held: backlog }) {
  $("slots").replaceChildren(...slots.map((slot) => renderSlot(slot, projects.length > 1)));
  setText("compiling",
    compiling ? `Compiling ${compiling.job}: about ${compiling.about_percent} %` : "");
  setText("backlog", `Queued units: ${backlog.units} (${backlog.ready} downloaded). ` +
    `Reports: ${backlog.reports} waiting for the coordinator, ` +
    `${backlog.reported} delivered since the worker started.`);
}

function showSensors({ sensors, blind: inactiveRules, missing_isolation }) {
  $("sensors").replaceChildren(...sensors.map(({ name, value }) => {
    const row = element("div"), className = value === null ? "unknown" : "";
    row.append(element("dt", "", name), element("dd", className, value ?? "unknown"));
    return row;
  }));
  $("inactive-rules").replaceChildren(...inactiveRules.map((rule) => element("li", "", rule)));
  const missing = missing_isolation.join(", ");
  setText("isolation",
    missing && `Programs run in the sandbox, but some OS-level isolation is missing: ${missing}.`);
}

const SCOPES = { lan: "workers on the local network", full: "all workers of the project" };

/** Shows the traffic with peers, the sharing mode, and any reason why uploads are paused. */
function showSharing({ mode, linked, today, in_all, upload_bytes_per_s_max: limit, paused }) {
  setText("sent", bytes(today.given_bytes));
  const state = paused ? `; uploads: ${describeReason(paused)}` : `; ${linked} connected`;
  setText("peers", `${bytes(today.taken_bytes)} received${mode === "off" ? "" : state}`);
  const scope = mode === "off" ? "Sharing is off" : `Sharing with ${SCOPES[mode] ?? mode}`;
  const rate = limit === null ? ", upload speed not measured yet" : `, up to ${bytes(limit)}/s`;
  const total = `${bytes(in_all.given_bytes)} sent, ${bytes(in_all.taken_bytes)} received`;
  setText("sharing", `${scope}${mode === "full" ? rate : ""}. Total: ${total}.`);
}

function showStatistics({ days, network, sharing, credit }) {
  const today = days.at(-1) ?? { donated_ms: 0, energy_mj: 0, waits: [] };
  const waits = today.waits.map((wait) => `${duration(wait.ms)} ${describeReason(wait)}`);
  const limit = network.day_max_bytes;
  setText("donated", duration(today.donated_ms));
  setText("waits", waits.slice(0, 3).join("; "));
  setText("energy", energy(today.energy_mj));
  setText("bytes", bytes(network.today_bytes));
  setText("budget", limit === null ? "no limit" : `of ${bytes(limit)} a day`);
  showSharing(sharing);
  setText("credit", credits(credit.total_micro));
  setText("earned", `${credits(credit.since_start_micro)} since the worker started`);
}

const connectionText = ({ is_connected, refused }) =>
  is_connected ? "connected" : refused ?? "the coordinator is unreachable";

function showBadge(text, isGood) {
  setText("link", text);
  $("link").className = isGood ? "badge good" : "badge bad";
}

function showConnection({ coordinator, projects }) {
  if (projects.length < 2) {
    setText("place", `for ${coordinator.place}`);
    return showBadge(connectionText(coordinator), coordinator.is_connected);
  }
  const count = projects.filter((project) => project.coordinator.is_connected).length;
  setText("place", `for ${projects.map(({ name }) => name).join(", ")}`);
  showBadge(`connected to ${count} of ${projects.length} projects`, count === projects.length);
}

function projectRow({ name, share, slots, units, computed_ms, credit, coordinator }) {
  const row = element("tr"), title = element("th", "", name);
  title.scope = "row";
  const cells = [share, slots, units, duration(computed_ms), credits(credit.total_micro)];
  cells.push(connectionText(coordinator));
  row.append(title, ...cells.map((cell) => element("td", "", cell)));
  return row;
}

let renderedSites = "";

/** Rerenders only after a change, so that a link is not replaced while the user clicks it. */
function showSites(sites, hasSeveralProjects) {
  if (renderedSites === JSON.stringify(sites)) return;
  renderedSites = JSON.stringify(sites);
  $("news").hidden = sites.length === 0;
  const items = sites.flatMap(({ project, notices }) => notices.map(({ day, text }) => {
    const item = element("li"), prefix = hasSeveralProjects ? `${day}, ${project}: ` : `${day} `;
    item.append(element("span", "faint", prefix), element("bdi", "", text));
    return item;
  }));
  $("notices").replaceChildren(...items);
  $("sites").replaceChildren(...sites.map(({ project, number }) => {
    const text = hasSeveralProjects ? `Your page at ${project}` : "Your page on the project's site";
    return Object.assign(element("a", "button", text), { href: `site/${number}` });
  }));
}

function showGovernor({ sentence, is_draining, no_network, wish: lastCommand }) {
  setText("sentence", is_draining ? `shutting down; ${sentence}` : sentence);
  setText("network-pause",
    no_network ? `Downloads and uploads: ${describeReason(no_network)}` : "");
  const command = typeof lastCommand === "string" ? lastCommand : Object.keys(lastCommand)[0];
  for (const button of document.querySelectorAll("[data-wish]")) {
    const isActive = command !== "resume" && button.dataset.wish.startsWith(command);
    button.setAttribute("aria-pressed", String(isActive));
  }
}

function show(snapshot) {
  const { projects, last_error: error } = snapshot;
  setText("nickname", snapshot.nickname);
  showConnection(snapshot);
  showGovernor(snapshot.governor);
  const age = error && duration(Math.max(0, snapshot.at_ms - error.at_ms));
  setText("last-error", error ? `Last error, ${age} ago: ${error.message}` : "");
  showStatistics(snapshot);
  showWork(snapshot);
  $("projects").hidden = projects.length < 2;
  $("project-rows").replaceChildren(...projects.map(projectRow));
  showSites(snapshot.sites, projects.length > 1);
  showSensors(snapshot);
  drawHistory(snapshot.days);
}

async function sendCommand(command) {
  const question = "Finish the started units, accept no new ones, and then stop the worker?";
  if (command === "finish" && !confirm(question)) return;
  try {
    const response = await fetch("wish", { method: "POST", body: command });
    const text = await response.text();
    setText("command-result", response.ok ? text.trim().split("\n")[0] : JSON.parse(text).message);
  } catch {
    setText("command-result", "The worker is not responding.");
  }
}

for (const button of document.querySelectorAll("[data-wish]")) {
  button.addEventListener("click", () => sendCommand(button.dataset.wish));
}
const live = new EventSource("live");
live.onmessage = (event) => show(JSON.parse(event.data));
live.onerror = () => showBadge("the worker is not responding; retrying", false);
setUpForm();
