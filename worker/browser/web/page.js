// The page's controls. Nothing is loaded or stored before the visitor's click.

/**
 * @typedef {{ job: string, submitter: string, ppm: number, firstStep: number }} Run
 * @typedef {{
 *   state: string, runs: Run[], computed: number, problem: string | null,
 *   totals: [verified: number, microcredits: number] | null,
 * }} Status
 * @typedef {EventTarget & { charging: boolean }} Battery
 */

/** @type {(selector: string, parent?: ParentNode) => any} */
const find = (selector, parent = document) => parent.querySelector(selector);

/** @type {HTMLSelectElement} */
const cores = find("#cores");
const format = new Intl.NumberFormat(document.documentElement.lang, { maximumFractionDigits: 6 });

/** Whether the visitor has asked this tab to compute. */
let isWanted = false;
/** @type {Battery | undefined} */
let battery;
/** @type {{ pause(): void } | undefined} The agent that is running. */
let session;
/** Units that earlier agents of this page have computed. */
let computedBefore = 0;

const isOnBattery = () => battery?.charging === false;

/** @type {(state: string, problem?: string | null) => void} */
function showState(state, problem = null) {
  for (const text of document.querySelectorAll("[data-state]")) {
    text.toggleAttribute("hidden", text.getAttribute("data-state") !== state);
  }
  const buttons = [find("#start"), find("#pause")];
  const [hidden, shown] = isWanted ? buttons : buttons.reverse();
  const hadFocus = document.activeElement === hidden;
  [hidden.hidden, shown.hidden] = [true, false];
  if (hadFocus) shown.focus();
  find("#problem").hidden = !problem;
  find("#problem samp").textContent = problem;
}

/** @type {(runs: Run[]) => void} */
function showRuns(runs) {
  const list = find("#slots");
  while (list.children.length > runs.length) list.lastElementChild.remove();
  while (list.children.length < runs.length) list.append(find("#slot").content.cloneNode(true));
  runs.forEach(({ job, submitter, ppm, firstStep }, at) => {
    const row = list.children[at];
    row.dataset.firstStep = firstStep;
    find(".job", row).textContent = job;
    find(".submitter", row).textContent = submitter;
    // A program that reports no progress gets an indeterminate bar.
    if (ppm > 0) find("progress", row).value = ppm;
    else find("progress", row).removeAttribute("value");
  });
}

/** @type {(status: Status) => void} */
function showFigures({ computed, totals }) {
  find("#figures").hidden = false;
  find("#computed").textContent = format.format(computedBefore + computed);
  if (!totals) return;
  find("#verified").textContent = format.format(totals[0]);
  find("#credit").textContent = format.format(totals[1] / 1e6);
}

/**
 * Runs an agent until it has paused. Rejects if it fails.
 * @type {(running: { pause(): void }) => Promise<void>}
 */
function runAgent(running) {
  const worker = new Worker(new URL("agent.js", import.meta.url), { type: "module" });
  /** @type {(topic: string, number?: number, text?: string) => void} */
  const send = (topic, number = 0, text = "") =>
    worker.postMessage({ topic, number, text, body: new Uint8Array(0) });
  /** @type {Map<number, Worker>} */
  const slots = new Map();
  /** @type {(number: number, port: MessagePort) => void} */
  const spawn = (number, port) => {
    const slot = new Worker(new URL("slot.js", import.meta.url), { type: "module" });
    slot.onerror = () => send("failed", number, "slot: its Web Worker failed");
    slot.postMessage(null, [port]);
    slots.set(number, slot);
  };
  let [isPausing, computed] = [false, 0];
  running.pause = () => {
    isPausing = true;
    showState("pausing");
    send("pause");
  };
  send("start", Number(cores.value));
  showState("connecting");
  return new Promise((resolve, reject) => {
    worker.onerror = ({ message }) => reject(message);
    worker.onmessage = ({ data: { topic, number, text }, ports }) => {
      if (topic === "spawn") return spawn(number, ports[0]);
      if (topic === "terminate") return slots.get(number)?.terminate(), slots.delete(number);
      if (topic !== "status") return topic === "paused" ? resolve(undefined) : reject(text);
      /** @type {Status} */
      const status = JSON.parse(text);
      if (!isPausing) showState(status.state, status.problem);
      showRuns(status.runs);
      showFigures(status);
      computed = status.computed;
    };
  }).finally(() => {
    [worker, ...slots.values()].forEach((it) => it.terminate());
    computedBefore += computed;
    showRuns([]);
  });
}

/** Starts or pauses the agent, so that it runs exactly while it is wanted and on mains power. */
async function update() {
  if (!isWanted || isOnBattery()) {
    return session ? session.pause() : showState(isWanted ? "battery" : "paused");
  }
  if (session) return;
  const running = (session = { pause() {} });
  try {
    // Tabs of one site share its storage, and so the host's key.
    const hadLock = await navigator.locks.request("host", { ifAvailable: true }, async (lock) => {
      if (lock && isWanted) await runAgent(running);
      return Boolean(lock);
    });
    session = undefined;
    if (hadLock) return void update();
    isWanted = false;
    showState("taken");
  } catch (error) {
    [session, isWanted] = [undefined, false];
    showState("failed");
    console.error(error);
  }
}

async function start() {
  const power = /** @type {{ getBattery?(): Promise<Battery> }} */ (navigator);
  battery ??= await power.getBattery?.().catch(() => undefined);
  battery?.addEventListener("chargingchange", update);
  // Otherwise the browser may evict the key, and the credit with it. It may ask, or refuse.
  navigator.storage?.persist?.().catch(() => {});
  isWanted = true;
  await update();
}

if (find("#compute").dataset.origin !== location.origin) {
  showState("elsewhere");
} else if (!(self.WebAssembly && self.Worker && self.indexedDB && navigator.locks)) {
  showState("unsupported");
} else {
  cores.length = Math.min(cores.length, navigator.hardwareConcurrency || 1);
  cores.selectedIndex = Math.min(Math.ceil(cores.length / 2), 4) - 1;
  cores.onchange = () => session?.pause();
  find("#start").onclick = (/** @type {Event} */ event) => event.isTrusted && start();
  find("#pause").onclick = () => {
    isWanted = false;
    void update();
  };
  find("#controls").hidden = false;
  const { wasDiscarded } = /** @type {{ wasDiscarded?: boolean }} */ (document);
  showState(wasDiscarded ? "discarded" : "ready");
}
