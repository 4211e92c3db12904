// Renders the details under "Advanced": slots, traffic, projects, history and sensors.
import { drawHistory } from "./charts.js";
import { t } from "./language.js";
import { $, bytes, credits, describeReason, duration, element, setText } from "./words.js";

// Other states are shown under their own names.
const STATE_LABELS = {
  saving: "checkpointing", stopped: "suspended", emptied: "suspended, memory released",
};

function renderSlot({ number, state, work }, hasSeveralProjects) {
  const item = element("li"), head = element("div", "head");
  head.append(element("strong", "", work ? work.job : t("Slot {}", number)));
  head.append(element("span", `state-${state}`, t(STATE_LABELS[state] ?? state)));
  item.append(head);
  if (!work) return item;
  const bar = element("progress");
  bar.max = 1000000;
  bar.value = work.estimated_ppm ?? work.progress_ppm;
  const percent =
    t(work.estimated_ppm === null ? "{} %" : "about {} %", Math.floor(bar.value / 1e4));
  bar.ariaLabel = `${work.job}: ${percent}`;
  const project = hasSeveralProjects ? ` (${work.project})` : "";
  const description = work.description ? `: ${work.description}` : "";
  const usage = t("{}, {} of CPU time", percent, duration(work.cpu_ms));
  item.append(element("p", "", t("for {}", `${work.submitter}${project}${description}`)), bar,
    element("p", "faint", `${usage}; ${work.why}`));
  return item;
}

function showWork({ slots, projects, compiling, governor, held }) {
  const { units, ready, reports, reported } = held;
  setText("sentence", governor.sentence);
  $("slots").replaceChildren(...slots.map((slot) => renderSlot(slot, projects.length > 1)));
  setText("compiling",
    compiling ? t("Compiling {}: about {} %", compiling.job, compiling.about_percent) : "");
  setText("backlog", [
    t("Queued units: {} ({} downloaded).", units, ready),
    t("Reports: {} waiting, {} delivered since the worker started.", reports, reported),
  ].join(" "));
}

function showSensors({ sensors, blind: inactiveRules, missing_isolation }) {
  $("sensors").replaceChildren(...sensors.map(({ name, value }) => {
    const row = element("div"), className = value === null ? "unknown" : "";
    row.append(element("dt", "", name), element("dd", className, t(value ?? "unknown")));
    return row;
  }));
  $("inactive-rules").replaceChildren(...inactiveRules.map((rule) => element("li", "", rule)));
  const missing = missing_isolation.join(", ");
  setText("isolation",
    missing &&
      t("Programs run in the sandbox, but some OS-level isolation is missing: {}.", missing));
}

const SCOPES = {
  off: "Sharing is off",
  lan: "Sharing with workers on the local network",
  full: "Sharing with all workers of the project",
};

/** Shows the traffic with peers, the sharing mode, and any reason why uploads are paused. */
function showSharing({ mode, linked, today, in_all, upload_bytes_per_s_max: limit, paused }) {
  setText("sent", bytes(today.given_bytes));
  const state = paused ? t("uploads: {}", describeReason(paused)) : t("{} connected", linked);
  setText("peers",
    t("{} received", bytes(today.taken_bytes)) + (mode === "off" ? "" : `; ${state}`));
  const rate = limit === null ? t("upload speed not measured yet") : t("up to {}/s", bytes(limit));
  const total =
    t("Total: {} sent, {} received.", bytes(in_all.given_bytes), bytes(in_all.taken_bytes));
  setText("sharing", `${t(SCOPES[mode] ?? mode)}${mode === "full" ? `, ${rate}` : ""}. ${total}`);
}

function showStatistics({ days, network, sharing }) {
  const waits = (days.at(-1)?.waits ?? []).map((it) => `${duration(it.ms)} ${describeReason(it)}`);
  const limit = network.day_max_bytes;
  setText("waits", waits.slice(0, 3).join("; ") || "–");
  setText("bytes", bytes(network.today_bytes));
  setText("budget", limit === null ? t("no limit") : t("of {} a day", bytes(limit)));
  showSharing(sharing);
}

export const connectionText = ({ is_connected, refused }) =>
  is_connected ? t("connected") : refused ?? t("the coordinator is unreachable");

function projectRow({ title, share, slots, units, computed_ms, credit, coordinator }) {
  const row = element("tr"), name = element("th", "", title);
  name.scope = "row";
  const cells = [share, slots, units, duration(computed_ms), credits(credit.total_micro)];
  cells.push(connectionText(coordinator));
  row.append(name, ...cells.map((cell) => element("td", "", cell)));
  return row;
}

export function showAdvanced(snapshot) {
  showStatistics(snapshot);
  showWork(snapshot);
  $("projects").hidden = snapshot.projects.length < 2;
  $("project-rows").replaceChildren(...snapshot.projects.map(projectRow));
  showSensors(snapshot);
  drawHistory(snapshot.days);
}
