// The agent's Web Worker, which performs the I/O that `src/agent.rs` requests.

import { EMPTY, Runtime, envelope, layoutOf } from "./runtime.js";
import { Storage } from "./storage.js";

/**
 * @typedef {import("./runtime.js").Bytes} Bytes
 * @typedef {import("./runtime.js").Envelope} Envelope
 * @typedef {MessagePort & { terminate(): void }} SlotWorker
 */

const TICK_MS = 250;

/** The number of compiled programs that stay in memory. */
const PROGRAMS_MAX = 4;

/** The cache key prefix of this release, since releases may prepare programs differently. */
const RELEASE = new URL(".", import.meta.url).pathname;

class Agent {
  /** @type {Map<number, SlotWorker>} */
  #slots = new Map();
  /** @type {Map<string, WebAssembly.Module>} Least recently used first. */
  #programs = new Map();
  /** @type {WebSocket | undefined} */
  #socket;
  #module;
  #runtime;
  #storage;

  /**
   * @param {WebAssembly.Module} module
   * @param {Runtime} runtime
   * @param {Storage} storage
   */
  constructor(module, runtime, storage) {
    this.#module = module;
    this.#runtime = runtime;
    this.#storage = storage;
  }

  /** @param {number} cores */
  static async start(cores) {
    const download = fetch(new URL("runtime.wasm.gz", import.meta.url));
    const [module, storage] = await Promise.all([
      WebAssembly.compileStreaming(download),
      Storage.open(),
    ]);
    let key = await storage.get("state", "key");
    if (!key) await storage.saveState("key", (key = crypto.getRandomValues(new Uint8Array(32))));
    const spool = (await storage.get("state", "spool")) ?? EMPTY;
    const body = new Blob([key, crypto.getRandomValues(new Uint8Array(16)), spool]);
    const start = envelope("start", cores, self.origin, new Uint8Array(await body.arrayBuffer()));
    const agent = new Agent(module, await Runtime.instantiate(module), storage);
    agent.deliver(start);
    setInterval(() => agent.deliver(envelope("tick")), TICK_MS);
    return agent;
  }

  /** @param {Envelope} message */
  deliver(message) {
    this.#runtime.deliver("to_agent", message).forEach((request) => this.#perform(request));
  }

  /** @param {Envelope} request */
  #perform(request) {
    const { topic, number, text, body } = request;
    /** @type {(work: Promise<Bytes | void>) => void} */
    const reply = (work) =>
      void work.then(
        (bytes) => this.deliver(envelope("done", number, "", bytes ?? EMPTY)),
        (error) => this.deliver(envelope("refused", number, String(error))),
      );
    switch (topic) {
      case "connect":
        return this.#connect();
      case "disconnect":
        return this.#socket?.close();
      case "send":
        return this.#socket?.send(body);
      case "load":
        return reply(this.#storage.load(text));
      case "store":
        return reply(this.#storage.store(text, body));
      case "remove":
        return void this.#storage.remove(text).catch(() => {});
      case "save":
        return void this.#storage.saveState("spool", body, text.split(" ")).then(
          () => this.deliver(envelope("saved")),
          (error) => this.deliver(envelope("saved", 0, `browser storage: ${error}`)),
        );
      case "compile":
        return reply(this.#compile(text, body).then(layoutOf));
      case "run":
        return void this.#run(request);
      case "stop":
        return this.#slots.get(number)?.postMessage(request);
      case "kill":
        this.#slots.get(number)?.terminate();
        return void this.#slots.delete(number);
      default:
        return self.postMessage(request);
    }
  }

  #connect() {
    const socket = new WebSocket(`${self.origin.replace("http", "ws")}/compute/socket`);
    socket.binaryType = "arraybuffer";
    socket.onmessage = ({ data }) => this.deliver(envelope("frame", 0, "", new Uint8Array(data)));
    socket.onclose = () => this.deliver(envelope("closed"));
    this.#socket = socket;
  }

  /**
   * Compiles `module` for the key `DIGEST/MEMORY_LIMIT`. If `module` is empty, uses the cache.
   * @type {(key: string, module: Bytes) => Promise<WebAssembly.Module>}
   */
  async #compile(key, module) {
    let program = this.#programs.get(key);
    if (!program && module.length === 0) {
      program = await WebAssembly.compile(await this.#storage.load(RELEASE + key));
    } else if (!program) {
      const prepared = await this.#prepare(envelope("prepare", 0, key.split("/")[1], module));
      program = await WebAssembly.compile(prepared);
      await this.#storage.store(RELEASE + key, prepared).catch(() => {});
    }
    this.#programs.delete(key);
    this.#programs.set(key, program);
    [...this.#programs.keys()].slice(0, -PROGRAMS_MAX).forEach((old) => this.#programs.delete(old));
    return program;
  }

  /**
   * Prepares a module in a temporary Worker, which keeps the agent responsive and frees memory.
   * @type {(request: Envelope) => Promise<Bytes>}
   */
  #prepare(request) {
    return new Promise((resolve, reject) => {
      const worker = startSlot(({ topic, text, body }) => {
        worker.terminate();
        if (topic === "prepared") resolve(body);
        else reject(new Error(text));
      });
      worker.postMessage({ ...request, runtime: this.#module }, [request.body.buffer]);
    });
  }

  /** @param {Envelope} request */
  async #run(request) {
    const { number, text, body } = request;
    /** @type {(message: Envelope) => void} A killed slot's last messages are dropped. */
    const receive = (message) => {
      if (message.topic === "preview") self.postMessage(message);
      else if (this.#slots.get(number) === worker) this.deliver({ ...message, number });
    };
    const worker = this.#slots.get(number) ?? startSlot(receive);
    this.#slots.set(number, worker);
    try {
      const program = await this.#compile(text, EMPTY);
      worker.postMessage({ ...request, runtime: this.#module, program }, [body.buffer]);
    } catch (error) {
      receive(envelope("failed", 0, `module: ${error}`));
    }
  }
}

/** @type {Map<number, (message: Envelope) => void>} The receivers of the slots' messages. */
const receivers = new Map();
let lastWorker = 0;

/**
 * Asks the page to start a slot's Web Worker. Firefox can deadlock when one Worker starts another.
 * @type {(receive: (message: Envelope) => void) => SlotWorker}
 */
function startSlot(receive) {
  const [number, { port1, port2 }] = [++lastWorker, new MessageChannel()];
  receivers.set(number, receive);
  port1.onmessage = ({ data }) => receive(data);
  self.postMessage(envelope("spawn", number), { transfer: [port2] });
  const terminate = () => {
    receivers.delete(number);
    port1.close();
    self.postMessage(envelope("terminate", number));
  };
  return Object.assign(port1, { terminate });
}

/** @type {Promise<Agent> | undefined} */
let agent;

self.onmessage = (/** @type {MessageEvent<Envelope>} */ { data }) => {
  if (data.topic === "failed") receivers.get(data.number)?.(data);
  else if (agent) void agent.then((instance) => instance.deliver(data));
  else agent = Agent.start(data.number);
};
self.onunhandledrejection = ({ reason }) => self.postMessage(envelope("failed", 0, String(reason)));
