// Renders the worker's live snapshots and sends the user's commands. Strings from a snapshot are
// untrusted, so they are only ever inserted as text. `control/SNAPSHOT.md` describes the fields.
// In JSON keys, routes and attributes, "wish" is a control command and "place" is an address.
import { showAdvanced } from "./advanced.js";
import { saveChanges, setUpForm } from "./form.js";
import { t, translatePage } from "./language.js";
import { connectionText, showProjects } from "./projects.js";
import { showScience } from "./science.js";
import { $, bytes, coreTime, credits, describeReason, duration, element, energy, setText,
  showProgress } from "./words.js";

/** The cores that each preset allows on an idle machine, and one in use; empty is the default. */
const EFFORTS = { light: ["25 %", ""], balanced: ["100 %", ""], full: ["100 %", "100 %"] };

/** The presets of a worker that ignores its user or cannot detect one: the cores, and the label. */
const STEADY_EFFORTS = new Map([
  ["light", ["25 %", "A quarter of the cores, at all times"]],
  ["balanced", ["50 %", "Half of the cores, at all times"]],
  ["full", ["100 %", "All cores, at all times"]],
]);
let ignoresUser = false;

/** The number of requests in flight. A snapshot from before one must not reset its control. */
let pending = 0;

function headlineText({ headline: { code, title, detail, memory_bytes }, governor: { wish } }) {
  if (code === "computing") return t("Computing");
  let cause = t(detail);
  if (memory_bytes) {
    cause = t("a job needs {} of memory, and you offer {}", ...memory_bytes.map(bytes));
  }
  if (code === "paused" && wish.snooze) cause = t("for another {}", duration(wish.snooze.left_ms));
  return cause ? `${t(title)}: ${cause}` : t(title);
}

function showState(snapshot) {
  const { headline, slots, last_error: error, governor: { no_network, wish } } = snapshot;
  setText("headline", headlineText(snapshot));
  $("headline").className = headline.code;
  const running = slots.filter(({ work }) => work).map(({ work }) => work);
  $("progress").hidden = running.length === 0;
  showProgress($("progress"), running);
  setText("network-pause",
    no_network ? t("Downloads and uploads: {}", describeReason(no_network)) : "");
  const age = error && duration(Math.max(0, snapshot.at_ms - error.at_ms));
  setText("last-error", error ? t("Last error, {} ago: {}", age, error.message) : "");
  const [pause, resume] = document.querySelectorAll("[data-wish]");
  const [hidden, shown] = wish === "resume" ? [resume, pause] : [pause, resume];
  const hadFocus = document.activeElement === hidden;
  [hidden.hidden, shown.hidden] = [true, false];
  if (hadFocus) shown.focus();
}

function showContribution({ days, credit: { total_micro } }) {
  const today = days.at(-1) ?? { donated_ms: 0, energy_mj: 0 };
  setText("donated", duration(today.donated_ms));
  setText("energy", energy(today.energy_mj));
  setText("credit", coreTime(total_micro ?? 0));
  setText("earned",
    t("of a typical core's work, verified so far ({} credits)", credits(total_micro)));
}

function showBadge(text, isGood) {
  setText("link", text);
  $("link").className = isGood ? "badge good" : "badge bad";
}

function showConnection({ projects }) {
  setText("project", projects.map(({ title }) => title).join(", "));
  const links = projects.filter(({ state }) => state === "active").map((it) => it.coordinator);
  const count = links.filter((link) => link.is_connected).length;
  if (links.length === 0) return showBadge(t("not connected"), false);
  const several = t("connected to {} of {} projects", count, links.length);
  showBadge(links.length === 1 ? connectionText(links[0]) : several, count === links.length);
}

function showEfforts({ effort, ignores_user }) {
  ignoresUser = ignores_user;
  for (const input of $("effort").elements) {
    const label = input.parentElement.querySelector("small");
    label.dataset.usual ??= label.textContent;
    const text = ignoresUser ? t(STEADY_EFFORTS.get(input.value)[1]) : label.dataset.usual;
    if (label.textContent !== text) label.textContent = text;
    input.checked = input.value === effort;
  }
}

let renderedSites = "";

/** Rerenders only after a change, so that a link is not replaced while the user clicks it. */
function showSites(sites, hasSeveralProjects) {
  if (renderedSites === JSON.stringify(sites)) return;
  renderedSites = JSON.stringify(sites);
  const items = sites.flatMap(({ project, notices }) => notices.map(({ day, text }) => {
    const item = element("li"), prefix = hasSeveralProjects ? `${day}, ${project}: ` : `${day} `;
    item.append(element("span", "faint", prefix), element("bdi", "", text));
    return item;
  }));
  $("notices").replaceChildren(...items);
  $("sites").replaceChildren(...sites.map(({ project, number }) => {
    const text =
      hasSeveralProjects ? t("Your page at {}", project) : t("Your page on the project's site");
    return Object.assign(element("a", "button", text), { href: `site/${number}` });
  }));
}

function show(snapshot) {
  setText("nickname", snapshot.nickname);
  showConnection(snapshot);
  showState(snapshot);
  showScience(snapshot);
  showContribution(snapshot);
  $("news").hidden = snapshot.sites.length === 0 && !snapshot.allows_remote;
  showSites(snapshot.sites, snapshot.projects.length > 1);
  if (pending === 0) {
    showEfforts(snapshot);
    showProjects(snapshot.projects, sendToProject);
    $("remote").checked = snapshot.allows_remote;
  }
  $("custom").hidden = snapshot.effort !== "custom";
  showAdvanced(snapshot);
}

/** Runs a request, which resolves to an error message or to nothing. */
async function perform(request) {
  pending += 1;
  setText("command-result", await request().catch(() => t("The worker is not responding.")) ?? "");
  pending -= 1;
}

const send = (route, options) => perform(async () => {
  const response = await fetch(route, options);
  if (!response.ok) return (await response.json()).message;
});

const sendCommand = (command) => send("wish", { method: "POST", body: command });
const sendToProject = (key, options) => send(`projects/${encodeURIComponent(key)}`, options);

const setEffort = ([idle, inUse]) => perform(async () => (await saveChanges({
  "limits.idle.cores": idle, "limits.in_use.cores": inUse,
  "limits.idle.cpu": "", "limits.in_use.cpu": "",
})).message);

translatePage();
for (const button of document.querySelectorAll("[data-wish]")) {
  const question = t("Finish the started units, accept no new ones, and then stop the worker?");
  const { wish } = button.dataset;
  button.onclick = () => (wish !== "finish" || confirm(question)) && sendCommand(wish);
}
$("effort").onchange = ({ target: { value } }) => {
  const [cores] = STEADY_EFFORTS.get(value);
  setEffort(ignoresUser ? [cores, cores] : EFFORTS[value]);
};
$("remote").onchange = ({ target }) => sendCommand(target.checked ? "remote on" : "remote off");
$("picture").onerror = () => $("picture").removeAttribute("src");
const live = new EventSource("live");
live.onmessage = (event) => show(JSON.parse(event.data));
live.onerror = () => {
  showBadge(t("the worker is not responding; retrying"), false);
  setText("headline", t("The worker is not responding."));
  $("headline").className = "offline";
};
setUpForm();
