// The controls of the `/compute` page. Nothing is loaded or stored until the visitor clicks Start.

/**
 * @typedef {{ job: string, submitter: string, ppm: number, firstStep: number }} Run
 * @typedef {{
 *   state: string, runs: Run[], computed: number, problem: string | null,
 *   totals: [verified: number, microcredits: number] | null,
 * }} Status
 * @typedef {{ pause(): void, signIn(): void }} Session
 * @typedef {EventTarget & { charging: boolean }} Battery
 */

/** @type {(selector: string, parent?: ParentNode) => any} */
const find = (selector, parent = document) => parent.querySelector(selector);

/** @type {HTMLSelectElement} */
const cores = find("#cores");
const format = new Intl.NumberFormat(document.documentElement.lang, { maximumFractionDigits: 0 });
const creditFormat = new Intl.NumberFormat(document.documentElement.lang, {
  maximumSignificantDigits: 2, maximumFractionDigits: 0, ...{ roundingPriority: "morePrecision" },
});

/** Whether the visitor has asked this tab to compute. */
let isEnabled = false;
/** @type {Battery | undefined} */
let battery;
/** @type {Session | undefined} The agent that is running. */
let session;
/** The number of units that this page computed before the current agent started. */
let computedBefore = 0;

/** @type {Window | null} Opened by the click, since browsers block windows that open later. */
let loginWindow = null;

const isOnBattery = () => battery?.charging === false;

/** @type {(state: string, problem?: string | null) => void} */
function showState(state, problem = null) {
  for (const text of document.querySelectorAll("[data-state]")) {
    text.toggleAttribute("hidden", text.getAttribute("data-state") !== state);
  }
  const buttons = [find("#start"), find("#pause")];
  const [toHide, toShow] = isEnabled ? buttons : buttons.reverse();
  const hadFocus = document.activeElement === toHide;
  [toHide.hidden, toShow.hidden] = [true, false];
  if (hadFocus) toShow.focus();
  protectFromLinks();
  find("#problem").hidden = !problem;
  find("#problem samp").textContent = problem;
}

/** @type {(runs: Run[]) => void} */
function showRuns(runs) {
  const list = find("#slots");
  while (list.children.length > runs.length) list.lastElementChild.remove();
  while (list.children.length < runs.length) list.append(find("#slot").content.cloneNode(true));
  runs.forEach(({ job, submitter, ppm, firstStep }, index) => {
    const row = list.children[index];
    row.dataset.firstStep = firstStep;
    find(".job", row).textContent = job;
    find(".submitter", row).textContent = submitter;
    // Without a report or an estimate, the bar is indeterminate.
    if (ppm > 0) find("progress", row).value = ppm;
    else find("progress", row).removeAttribute("value");
  });
}

/** @type {(status: Status) => void} */
function showTotals({ computed, totals }) {
  find("#figures").hidden = false;
  find("#computed").textContent = format.format(computedBefore + computed);
  if (!totals) return;
  find("#verified").textContent = format.format(totals[0]);
  find("#credit").textContent = creditFormat.format(totals[1] / 1e6);
  find("#keep").hidden = totals[1] === 0;
}

/** @type {(bytes: Uint8Array) => void} Draws a width, a height and RGB pixels. */
function showPreview(bytes) {
  const [width, height] = [bytes[0] | (bytes[1] << 8), bytes[2] | (bytes[3] << 8)];
  const image = new ImageData(width, height);
  image.data.forEach((_, at) => (image.data[at] = at % 4 === 3 ? 255 : bytes[4 + at - (at >> 2)]));
  const canvas = Object.assign(find("#preview"), { width, height, hidden: false });
  canvas.getContext("2d").putImageData(image, 0, 0);
}

/** While the tab computes, the site's links open in another one, so that it is not closed. */
function protectFromLinks() {
  for (const link of document.querySelectorAll("header a, footer a")) {
    if (isEnabled) link.setAttribute("target", "_blank");
    else link.removeAttribute("target");
  }
}

/**
 * Runs an agent until it has paused. Rejects if it fails. One that `onlySignsIn` gets no slots, and
 * pauses once it has a login link.
 * @type {(handle: Session, onlySignsIn?: boolean) => Promise<void>}
 */
function runAgent(handle, onlySignsIn = false) {
  const worker = new Worker(new URL("agent.js", import.meta.url), { type: "module" });
  /** @type {(topic: string, number?: number, text?: string) => void} */
  const send = (topic, number = 0, text = "") =>
    worker.postMessage({ topic, number, text, body: new Uint8Array(0) });
  /** @type {Map<number, Worker>} */
  const slots = new Map();
  /** @type {(number: number, port: MessagePort) => void} */
  const spawn = (number, port) => {
    const slot = new Worker(new URL("slot.js", import.meta.url), { type: "module" });
    slot.onerror = () => send("failed", number, "slot: this tab's background computation crashed");
    slot.postMessage(null, [port]);
    slots.set(number, slot);
  };
  let [isPausing, computed] = [false, 0];
  handle.pause = () => {
    isPausing = true;
    showState("pausing");
    send("pause");
  };
  handle.signIn = () => send("login");
  /** @type {(link: string) => void} */
  const logIn = (link) => {
    if (link) (loginWindow ?? window).location.assign(link);
    else loginWindow?.close();
    if (onlySignsIn) handle.pause();
  };
  let needsLogin = onlySignsIn;
  send("start", Number(cores.value));
  showState("connecting");
  return new Promise((resolve, reject) => {
    worker.onerror = ({ message }) => reject(message);
    worker.onmessage = ({ data: { topic, number, text, body }, ports }) => {
      if (topic === "spawn") return onlySignsIn || spawn(number, ports[0]);
      if (topic === "terminate") return slots.get(number)?.terminate(), slots.delete(number);
      if (topic === "preview") return showPreview(body);
      if (topic === "login") return logIn(text);
      if (topic !== "status") return topic === "paused" ? resolve(undefined) : reject(text);
      /** @type {Status} */
      const status = JSON.parse(text);
      if (needsLogin && (status.totals || status.problem)) {
        needsLogin = false;
        if (status.totals) handle.signIn();
        else logIn("");
      }
      if (onlySignsIn) return showTotals(status);
      if (!isPausing) showState(status.state, status.problem);
      showRuns(status.runs);
      showTotals(status);
      computed = status.computed;
    };
  }).finally(() => {
    [worker, ...slots.values()].forEach((thread) => thread.terminate());
    computedBefore += computed;
    showRuns([]);
    find("#preview").hidden = true;
    // Its results may be verified later.
    if (computed > 0) find("#keep").hidden = false;
  });
}

/** Starts or pauses the agent, so that it computes only while enabled and on mains power. */
async function update() {
  if (!isEnabled || isOnBattery()) {
    return session ? session.pause() : showState(isEnabled ? "battery" : "paused");
  }
  if (!session) await runSession(false);
}

/** @type {(onlySignsIn: boolean) => Promise<void>} */
async function runSession(onlySignsIn) {
  const handle = (session = { pause() {}, signIn() {} });
  try {
    // Tabs of one site share their storage, including the host's key, so only one may compute.
    const hadLock = await navigator.locks.request("host", { ifAvailable: true }, async (lock) => {
      if (lock && (isEnabled || onlySignsIn)) await runAgent(handle, onlySignsIn);
      return Boolean(lock);
    });
    session = undefined;
    if (hadLock) return void update();
    if (onlySignsIn) loginWindow?.close();
    isEnabled = false;
    showState("taken");
  } catch (error) {
    [session, isEnabled] = [undefined, false];
    showState("failed");
    console.error(error);
  }
}

async function start() {
  const power = /** @type {{ getBattery?(): Promise<Battery> }} */ (navigator);
  battery ??= await power.getBattery?.().catch(() => undefined);
  battery?.addEventListener("chargingchange", update);
  // Without persistent storage, the browser may evict the key, and the visitor loses the credit.
  navigator.storage?.persist?.().catch(() => {});
  isEnabled = true;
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
    isEnabled = false;
    void update();
  };
  find("#keep button").onclick = () => {
    loginWindow = open();
    if (session) session.signIn();
    else void runSession(true);
  };
  // A tab that has computed before has its key in a database.
  void indexedDB.databases?.().then((all) => {
    if (all.some(({ name }) => name === "manyhands")) find("#keep").hidden = false;
  });
  find("#controls").hidden = false;
  const { wasDiscarded } = /** @type {{ wasDiscarded?: boolean }} */ (document);
  showState(wasDiscarded ? "discarded" : "ready");
}
