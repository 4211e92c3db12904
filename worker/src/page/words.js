// Formats durations, sizes, energy, credit and pause reasons, and has the helpers that insert text.
import { language, t } from "./language.js";

export const $ = (id) => document.getElementById(id);
export const setText = (id, text) => { if ($(id).textContent !== text) $(id).textContent = text; };

export function element(name, className, text) {
  const node = document.createElement(name);
  if (className) node.className = className;
  if (text !== undefined) node.textContent = text;
  return node;
}

const decimal = (value, digits) => value.toLocaleString(language,
  { minimumFractionDigits: digits, maximumFractionDigits: digits });

export function duration(ms) {
  const s = Math.floor(ms / 1000), h = Math.floor(s / 3600), min = Math.floor((s % 3600) / 60);
  if (h > 0) return min > 0 ? `${h} h ${min} min` : `${h} h`;
  return min > 0 ? `${min} min` : `${s} s`;
}

/** Describes why the worker is not computing or transferring. For a rule, `words` is its name. */
export const describeReason = ({ code, words }) =>
  code.startsWith("rule:") ? t('paused by rule "{}"', words) : t(`waiting for ${words}`);

/** Sets a bar to the mean progress of some units. It moves without a value while none is known. */
export function showProgress(bar, units) {
  const ppm = units.reduce((sum, work) => sum + (work.estimated_ppm ?? work.progress_ppm), 0);
  if (ppm > 0) bar.value = ppm / units.length;
  else bar.removeAttribute("value");
}

export function bytes(n) {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let unit = 0;
  while (n >= 1024 && unit < units.length - 1) { n /= 1024; unit += 1; }
  const isWhole = n >= 10 || Number.isInteger(n);
  return `${isWhole ? Math.floor(n) : decimal(n, 1)} ${units[unit]}`;
}

export function energy(mj) {
  const wh = mj / 3.6e6;
  if (wh < 0.1) return "0 Wh";
  if (wh < 10) return `${decimal(Math.floor(wh * 10) / 10, 1)} Wh`;
  return wh < 1000 ? `${Math.floor(wh)} Wh` : `${decimal(wh / 1000, 2)} kWh`;
}

export const credits = (micro) => ((micro ?? 0) / 1e6).toLocaleString(language,
  micro < 1e7 ? { maximumSignificantDigits: 2 } : { maximumFractionDigits: 0 });

/** A credit is 10^12 of the work count, of which a typical core does 7 million per millisecond. */
export function coreTime(micro) {
  const ms = micro / 7, days = ms / 864e5;
  if (days >= 730) return t("{} years", decimal(days / 365, 0));
  return days >= 3 ? t("{} days", decimal(days, 0)) : duration(ms);
}
