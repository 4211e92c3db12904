// The list of projects, each with its state, share, pause and a way to leave it.
import { t } from "./language.js";
import { $, coreTime } from "./words.js";

export const connectionText = ({ is_connected, refused }) =>
  is_connected ? t("connected") : refused ?? t("the coordinator is unreachable");

function stateText({ state, farewell, slots, coordinator }) {
  if (state === "paused") return t("Paused");
  if (state === "leaving") return t("Leaving …");
  if (state === "ended") return `${t("The project has ended.")} ${farewell}`;
  if (slots > 0) return t("Computing");
  return coordinator.is_connected ? t("Waiting") : coordinator.away ?? connectionText(coordinator);
}

/** The rows by key. They are kept, so that a control is not replaced while it is being used. */
const rows = new Map();

function createRow(key, send) {
  const item = $("project-row").content.firstElementChild.cloneNode(true);
  const [title, state, percent] = ["bdi", ".state", ".percent"].map((it) => item.querySelector(it));
  const [share, pause, leave] = item.querySelectorAll("input, button");
  const post = (command) => send(key, { method: "POST", body: JSON.stringify(command) });
  item.querySelector("label span").textContent = t("Share");
  leave.textContent = t("Leave");
  share.onchange = () => share.reportValidity() && post({ share: share.valueAsNumber });
  pause.onclick = () => post(pause.value);
  leave.onclick = () => {
    const question = t("Leave {}? Its files are deleted. Your credit is kept.", title.textContent);
    if (confirm(question)) send(key, { method: "DELETE" });
  };
  return { item, title, state, percent, share, pause, leave };
}

function showRow({ item, title, state, percent, share, pause, leave }, project, totalShare) {
  const isActive = project.state === "active";
  const verified = t("{} verified", coreTime(project.credit.total_micro ?? 0));
  const part = isActive && totalShare > 0 && Math.round((100 * project.share) / totalShare);
  pause.value = isActive ? "pause" : "resume";
  for (const [node, text] of [
    [title, project.title],
    [state, `${stateText(project).trim()} · ${verified}`],
    [percent, part === false ? "" : t("{} %", part)],
    [pause, t(isActive ? "Pause" : project.state === "ended" ? "Ask again" : "Resume")],
  ]) if (node.textContent !== text) node.textContent = text;
  item.ariaLabel = project.title;
  if (document.activeElement !== share) share.value = project.share;
  for (const control of [share, pause, leave]) control.disabled = project.state === "leaving";
}

/** `send` takes a project's key and the options of a request. */
export function showProjects(projects, send) {
  const active = projects.filter(({ state }) => state === "active");
  const totalShare = active.reduce((sum, { share }) => sum + share, 0);
  for (const [key, { item }] of rows) {
    if (projects.every((project) => project.key !== key) && rows.delete(key)) item.remove();
  }
  for (const project of projects) {
    if (!rows.has(project.key)) {
      rows.set(project.key, createRow(project.key, send));
      $("project-list").append(rows.get(project.key).item);
    }
    showRow(rows.get(project.key), project, totalShare);
  }
}
