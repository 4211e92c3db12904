// A slot's Web Worker, which instantiates and calls guests. All other logic is in `src/slot.rs`.

import { Runtime, envelope, layoutOf } from "./runtime.js";

/**
 * @typedef {import("./runtime.js").Envelope} Envelope
 * @typedef {Envelope & { runtime: WebAssembly.Module, program?: WebAssembly.Module }} Request
 */

/** In the order of `embedding::Entry`. */
const ENTRIES = ["manyhands:start", "_start", "_initialize", "manyhands_warm", "manyhands_step"];
const PARAMETERS_MAX = 9;

/** How often the slot yields between steps, to receive messages and report progress. */
const YIELD_MS = 250;
const PREVIEW_MS = 1000;

/** @type {Promise<Runtime> | undefined} */
let loading;
let isStopRequested = false;
let nextPreviewAt = 0;

/** @type {MessagePort} */
let agent;

self.onmessage = ({ ports }) => {
  agent = ports[0];
  agent.onmessage = receive;
  agent.onmessageerror = () => agent.postMessage(envelope("failed", 0, "slot: unreadable message"));
};

/** @param {MessageEvent<Request>} event */
async function receive({ data }) {
  isStopRequested = data.topic === "stop";
  if (isStopRequested) return;
  try {
    const runtime = await (loading ??= Runtime.instantiate(data.runtime));
    if (data.program) await run(runtime, data.program, data);
    else deliver(runtime, data);
  } catch (error) {
    agent.postMessage(envelope("failed", 0, `engine: ${error}`));
  }
}

/** @type {(runtime: Runtime, message: Envelope) => void} */
function deliver(runtime, message) {
  for (const reply of runtime.deliver("to_slot", message)) {
    agent.postMessage(reply, { transfer: [reply.body.buffer] });
  }
}

/** @type {(runtime: Runtime, program: WebAssembly.Module, order: Envelope) => Promise<void>} */
async function run(runtime, program, order) {
  /** @type {unknown[]} Errors of the runtime itself, such as a stack overflow inside an import. */
  const errors = [];
  const { exports } = await WebAssembly.instantiate(program, imports(runtime, program, errors));
  runtime.guest = /** @type {import("./runtime.js").Guest} */ (exports);
  deliver(runtime, envelope("layout", 0, "", layoutOf(program)));
  deliver(runtime, order);
  let yieldAt = performance.now() + YIELD_MS;
  for (let entry; (entry = runtime.exports.entry()) >= 0; ) {
    if (performance.now() >= yieldAt) {
      deliver(runtime, envelope("tick"));
      await nextTask();
      if (isStopRequested) return deliver(runtime, envelope("stop"));
      yieldAt = performance.now() + YIELD_MS;
    }
    let value = 0;
    /** @type {Envelope | undefined} */
    let thrown;
    try {
      value = runtime.guest[ENTRIES[entry]]() ?? 0;
    } catch (error) {
      thrown = describe(error);
    }
    if (errors.length > 0) throw errors[0];
    if (thrown) deliver(runtime, thrown);
    else runtime.exports.returned(value);
  }
  deliver(runtime, envelope("finish"));
}

/**
 * @param {Runtime} runtime
 * @param {WebAssembly.Module} program
 * @param {unknown[]} errors
 */
function imports(runtime, program, errors) {
  /** @type {WebAssembly.Imports} */
  const modules = {};
  WebAssembly.Module.imports(program).forEach(({ module, name }, index) => {
    (modules[module] ??= {})[name] = (/** @type {(number | bigint)[]} */ ...params) => {
      try {
        const args = new Array(PARAMETERS_MAX).fill(0n);
        params.forEach((arg, i) => (args[i] = BigInt(arg)));
        const errno = runtime.exports.call(index, ...args);
        if (errno > 0) runtime.takeEmitted().forEach(forwardPreview);
        if (errno >= 0) return errno;
      } catch (error) {
        errors[errors.length] = error;
      }
      return runtime.guest["manyhands:trap"]();
    };
  });
  return modules;
}

/** @type {(preview: Envelope) => void} A guest's write of a preview always returns an error. */
function forwardPreview(preview) {
  if (performance.now() < nextPreviewAt) return;
  nextPreviewAt = performance.now() + PREVIEW_MS;
  agent.postMessage(preview);
}

/** @type {(error: unknown) => Envelope} */
function describe(error) {
  if (error instanceof WebAssembly.RuntimeError) return envelope("trap", 0, error.message);
  const isFromGuest = Object.prototype.toString.call(error) === "[object WebAssembly.Exception]";
  return isFromGuest ? envelope("exception") : envelope("error", 0, String(error));
}

/** Unlike a timer, a message is not delayed in a background tab. */
function nextTask() {
  const { port1, port2 } = new MessageChannel();
  return new Promise((resolve) => {
    port1.onmessage = () => resolve(port1.close());
    port2.postMessage(null);
  });
}
