// Draws the daily history as SVG bar charts. Colours are CSS classes, so they follow the theme.
import { t } from "./language.js";
import { $, bytes, describeReason, duration, energy } from "./words.js";

const SVG = "http://www.w3.org/2000/svg";
const COLOURED_REASONS = 6;
let drawnKey = "";

function shape(name, attributes, text) {
  const node = document.createElementNS(SVG, name);
  for (const [key, value] of Object.entries(attributes)) node.setAttribute(key, value);
  if (text !== undefined) node.textContent = text;
  return node;
}

const label = (x, y, anchor, text) => shape("text", { x, y, "text-anchor": anchor }, text);
const tick = (value) => String(value >= 10 ? Math.round(value) : Math.round(value * 10) / 10);

/** Draws one stacked bar per day. Each of a day's `parts` has a size, a CSS class and a title. */
function drawBars(svg, days, scale, unit) {
  const width = svg.clientWidth || 600, height = svg.clientHeight || 100;
  const left = 34, bottom = 16, plotHeight = height - bottom - 8;
  const step = (width - left) / Math.max(days.length, 7), barWidth = Math.min(step * 0.76, 48);
  svg.setAttribute("viewBox", `0 0 ${width} ${height}`);
  const nodes = [0, 0.5, 1].flatMap((fraction) => {
    const y = 8 + plotHeight * (1 - fraction);
    const gridLine = shape("line", { x1: left, x2: width, y1: y, y2: y });
    return [gridLine, label(left - 4, y + 4, "end", tick(scale * fraction))];
  });
  days.forEach((day, index) => {
    const centre = left + (index + 0.5) * step, x = centre - barWidth / 2;
    let y = 8 + plotHeight;
    for (const part of day.parts) {
      const barHeight = Math.max(0, Math.min(plotHeight, (part.size / scale) * plotHeight));
      y -= barHeight;
      const bar = shape("rect", { x, y, width: barWidth, height: barHeight, class: part.kind });
      bar.append(shape("title", {}, `${day.date}: ${part.title}${unit}`));
      nodes.push(bar);
    }
    const atEdge = index === days.length - 1 && centre + 18 > width;
    const [labelX, anchor] = atEdge ? [width, "end"] : [centre, "middle"];
    const hasLabel = (days.length - 1 - index) % Math.ceil(44 / step) === 0;
    if (hasLabel) nodes.push(label(labelX, height - 3, anchor, day.date.slice(5)));
  });
  svg.replaceChildren(...nodes);
}

/** The smallest of 1, 2, 5, 10, 20, … that is at least as large as all `values`. */
function axisMax(values) {
  const max = Math.max(1, ...values);
  const power = 10 ** Math.floor(Math.log10(max));
  return [1, 2, 5, 10].map((step) => step * power).find((step) => step >= max);
}

/** Draws a chart with a single value per day. */
function drawSeries(id, days, value, unit) {
  const part = (size) => ({ size, kind: "s0", title: size.toFixed(1) });
  const series = days.map((day) => ({ date: day.date, parts: [part(value(day))] }));
  drawBars($(id), series, axisMax(days.map(value)), unit);
}

const waitsOf = (day) => day.waits.map((wait) => ({ reason: describeReason(wait), ms: wait.ms }));

/** Draws how each day's 24 hours were spent. */
function drawHours(days, reasons) {
  const part = (ms, kind, text) =>
    ({ size: ms / 3.6e6, kind, title: `${(ms / 3.6e6).toFixed(1)} h ${text}` });
  const wait = ({ reason, ms }) => part(ms, `s${reasons.indexOf(reason) + 1 || 7}`, reason);
  const parts = (day) => [part(day.donated_ms, "s0", t("donated")), ...waitsOf(day).map(wait)];
  drawBars($("hours"), days.map((day) => ({ date: day.date, parts: parts(day) })), 24, "");
}

/** The reasons with the longest total waits, which each get their own colour. */
function topReasons(waits) {
  const sums = new Map();
  for (const { reason, ms } of waits) sums.set(reason, (sums.get(reason) ?? 0) + ms);
  return [...sums].sort((a, b) => b[1] - a[1]).slice(0, COLOURED_REASONS).map(([text]) => text);
}

function legend(reasons, hasOthers) {
  const entries = reasons.map((reason, index) => [reason, `s${index + 1}`]);
  if (hasOthers) entries.push([t("other waits"), "s7"]);
  return [[t("donated"), "s0"], ...entries].map(([text, kind]) => {
    const entry = document.createElement("span");
    const swatch = shape("svg", { viewBox: "0 0 8 8", "aria-hidden": "true" });
    swatch.append(shape("rect", { width: 8, height: 8, class: kind }));
    entry.append(swatch, text);
    return entry;
  });
}

function tableRow({ date, sentence, core_ms, energy_mj, moved_bytes }) {
  const row = document.createElement("tr");
  for (const text of [date, sentence, duration(core_ms), energy(energy_mj), bytes(moved_bytes)]) {
    row.insertCell().textContent = text;
  }
  return row;
}

export function drawHistory(days) {
  // Skip the redraw unless a value has changed by a visible amount.
  const coarse = (day) => [
    day.date, Math.floor(day.donated_ms / 10000), Math.floor(day.energy_mj / 360000),
    day.moved_bytes, day.waits.map(({ ms }) => Math.floor(ms / 10000)),
  ];
  const key = JSON.stringify([$("hours").clientWidth, days.map(coarse)]);
  if (key === drawnKey) return;
  drawnKey = key;
  const waits = days.flatMap(waitsOf), reasons = topReasons(waits);
  drawHours(days, reasons);
  drawSeries("watt-hours", days, (day) => day.energy_mj / 3.6e6, " Wh");
  drawSeries("mebibytes", days, (day) => day.moved_bytes / 1048576, " MiB");
  const hasOthers = waits.some(({ reason }) => !reasons.includes(reason));
  $("legend").replaceChildren(...legend(reasons, hasOthers));
  $("days").replaceChildren(...days.map(tableRow).reverse());
}
