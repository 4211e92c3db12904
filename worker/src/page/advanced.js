// Renders the details under "Advanced": slots, traffic, history and sensors.
import { drawHistory } from "./charts.js";
import { t } from "./language.js";
import { $, bytes, describeReason, duration, element, setText, showProgress } from "./words.js";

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
  showProgress(bar, [work]);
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
  const { day_max_bytes: day, month_max_bytes: month } = network;
  const limits = [
    day !== null && t("of {} a day", bytes(day)),
    month !== null && t("{} of {} this month", bytes(network.month_bytes), bytes(month)),
  ];
  setText("waits", waits.slice(0, 3).join("; ") || "–");
  setText("bytes", bytes(network.today_bytes));
  setText("budget", limits.filter(Boolean).join("; ") || t("no limit"));
  showSharing(sharing);
}

export function showAdvanced(snapshot) {
  showStatistics(snapshot);
  showWork(snapshot);
  showSensors(snapshot);
  drawHistory(snapshot.days);
}
