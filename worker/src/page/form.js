// The settings form: one field for each editable value of the settings file.
import { t } from "./language.js";
import { $ } from "./words.js";

let savedValues = new Map();

/** A text input, or a drop-down list if the field has fixed choices (`words` is their label). */
function createInput({ name, value, default: fallback, choices }) {
  if (choices.length === 0) {
    const input = document.createElement("input");
    input.value = input.defaultValue = value;
    input.placeholder = name.startsWith("rules.") ? t("disabled") : t(fallback);
    input.autocomplete = "off";
    input.spellcheck = false;
    return input;
  }
  const select = document.createElement("select");
  const defaultLabel = choices.find((choice) => choice.value === fallback)?.words ?? fallback;
  const options = [{ value: "", words: t("default ({})", t(defaultLabel)) }, ...choices];
  // A hand-edited file may contain an invalid value.
  if (!options.some((option) => option.value === value)) options.push({ value, words: value });
  for (const option of options) {
    const isSelected = option.value === value;
    select.append(new Option(t(option.words), option.value, isSelected, isSelected));
  }
  return select;
}

function renderField(field) {
  const { name, label, line, is_from_start: needsRestart, until_then: runningValue } = field;
  const box = document.createElement("div");
  box.className = "field";
  const title = document.createElement("label");
  const input = createInput(field);
  input.id = `field-${name}`;
  input.name = name;
  if (line !== null) input.title = t("line {} of the settings file", line);
  title.htmlFor = input.id;
  title.textContent = t(label) || name.slice("rules.".length);
  box.append(title, input);
  if (needsRestart) {
    const note = document.createElement("p");
    const pending = runningValue === null ? "" : t("; until then: {}", runningValue);
    note.id = `note-${name}`;
    note.className = pending ? "note pending" : "note";
    note.textContent = t("Takes effect at the worker's next start{}.", pending);
    input.setAttribute("aria-describedby", note.id);
    input.dataset.note = note.id;
    box.append(note);
  }
  return box;
}

const GROUPS = ["limits", "peers", "rules"];

/** The fieldset for a field: its TOML table, or "general" for all others. */
function group({ name }) {
  const table = name.split(".")[0];
  return GROUPS.includes(table) ? table : "general";
}

function renderForm({ file, fields }) {
  $("file").textContent = file;
  savedValues = new Map(fields.map(({ name, value }) => [name, value]));
  for (const table of [...GROUPS, "general"]) {
    const members = fields.filter((field) => group(field) === table);
    $(`${table}-fields`).replaceChildren(...members.map(renderField));
  }
}

/** Shows an error below the field that it refers to. */
function showError({ field: name, message }) {
  const input = name ? $(`field-${name}`) ?? $("new-rule-text") : null;
  input?.closest(".field").append($("form-error"));
  $("form-error").textContent = message;
  if (!input) return;
  input.setAttribute("aria-invalid", "true");
  input.setAttribute("aria-describedby", `form-error ${input.dataset.note ?? ""}`.trim());
  input.focus();
}

function clearError() {
  $("form-error").textContent = "";
  // Move the element out of its field, which the next render replaces.
  document.querySelector("#preferences > .buttons").before($("form-error"));
  $("saved").textContent = "";
  for (const input of document.querySelectorAll("[aria-invalid]")) {
    input.removeAttribute("aria-invalid");
    if (input.dataset.note) input.setAttribute("aria-describedby", input.dataset.note);
    else input.removeAttribute("aria-describedby");
  }
}

function collectChanges() {
  const changes = {};
  for (const { name, value } of document.querySelectorAll("#preferences [name]")) {
    if (value.trim() !== savedValues.get(name)) changes[name] = value.trim();
  }
  const [name, text] = [$("new-rule-name").value.trim(), $("new-rule-text").value.trim()];
  if (name || text) changes[`rules.${name}`] = text;
  return changes;
}

/** The confirmation after saving the fields `names`, including when they take effect. */
function confirmation(names, fields) {
  const deferred = fields.filter((field) => field.is_from_start && names.includes(field.name));
  if (deferred.length === 0) return "Saved. The change is in effect now.";
  return deferred.length === names.length
    ? "Saved. The change takes effect at the worker's next start."
    : "Saved. Some changes take effect at the worker's next start: see the notes under the fields.";
}

/** Saves values by field name. Returns the new fields, or an error with a `message`. */
export async function saveChanges(changes) {
  const response = await fetch("preferences", { method: "POST", body: JSON.stringify(changes) });
  const body = await response.json();
  if (!response.ok) return body;
  clearError();
  renderForm(body);
  return body;
}

async function save() {
  clearError();
  try {
    const changes = collectChanges();
    const body = await saveChanges(changes);
    if (body.message) return showError(body);
    $("new-rule-name").value = $("new-rule-text").value = "";
    $("saved").textContent = t(confirmation(Object.keys(changes), body.fields));
  } catch {
    showError({ message: t("The worker is not responding.") });
  }
}

export async function setUpForm() {
  $("preferences").addEventListener("submit", (event) => { event.preventDefault(); save(); });
  $("preferences").addEventListener("reset", clearError);
  const response = await fetch("preferences");
  const body = await response.json();
  if (response.ok) renderForm(body); else showError(body);
}
