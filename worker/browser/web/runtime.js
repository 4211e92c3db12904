// Instantiates the Rust runtime, and copies messages and guest memory in and out of it.

/**
 * @typedef {Uint8Array<ArrayBuffer>} Bytes
 * @typedef {{ topic: string, number: number, text: string, body: Bytes }} Envelope
 * @typedef {{
 *   memory: WebAssembly.Memory,
 *   inbox(bytes: number): number,
 *   to_agent(bodyBytes: number, nowMs: bigint): void,
 *   to_slot(bodyBytes: number, nowMs: bigint): void,
 *   entry(): number,
 *   returned(value: number): void,
 *   call(index: number, ...args: bigint[]): number,
 * }} Exports
 * @typedef {{ memory: WebAssembly.Memory } & Record<string, Function>} Guest
 */

export const EMPTY = new Uint8Array(0);

/** @type {(topic: string, number?: number, text?: string, body?: Bytes) => Envelope} */
export const envelope = (topic, number = 0, text = "", body = EMPTY) =>
  ({ topic, number, text, body });

/** @type {(memory: WebAssembly.Memory, ptr: number, bytes: number) => Bytes} */
const view = (memory, ptr, bytes) => new Uint8Array(memory.buffer, ptr >>> 0, bytes >>> 0);

/** @type {(module: WebAssembly.Module) => Bytes} */
export const layoutOf = (module) =>
  new Uint8Array(WebAssembly.Module.customSections(module, "manyhands:layout")[0]);

export class Runtime {
  exports = /** @type {Exports} */ ({});
  /** The exports of the guest that is running. */
  guest = /** @type {Guest} */ ({});
  /** @type {Envelope[]} */
  #emitted = [];

  /** @param {WebAssembly.Module} module */
  static async instantiate(module) {
    const runtime = new Runtime();
    const { exports } = await WebAssembly.instantiate(module, { host: runtime.#imports() });
    runtime.exports = /** @type {Exports} */ (exports);
    return runtime;
  }

  /**
   * Delivers a message to the runtime, and returns the messages that it emits.
   * @param {"to_agent" | "to_slot"} receiver
   * @param {Envelope} message
   */
  deliver(receiver, { topic, number, text, body }) {
    const head = new TextEncoder().encode(`${topic} ${number} ${text}`);
    const bytes = body.length + head.length;
    const inbox = view(this.exports.memory, this.exports.inbox(bytes), bytes);
    inbox.set(body);
    inbox.set(head, body.length);
    this.exports[receiver](body.length, BigInt(Math.floor(performance.now())));
    return this.takeEmitted();
  }

  takeEmitted() {
    return this.#emitted.splice(0);
  }

  #imports() {
    /** @type {(ptr: number, bytes: number) => Bytes} */
    const heap = (ptr, bytes) => view(this.exports.memory, ptr, bytes);
    return {
      /** @type {(head: number, headBytes: number, body: number, bodyBytes: number) => void} */
      emit: (head, headBytes, body, bodyBytes) => {
        const [topic, number, ...text] = new TextDecoder().decode(heap(head, headBytes)).split(" ");
        const copy = heap(body, bodyBytes).slice();
        this.#emitted.push(envelope(topic, Number(number), text.join(" "), copy));
      },
      /** @type {(ptr: number, to: number, bytes: number) => void} */
      read: (ptr, to, bytes) => heap(to, bytes).set(view(this.guest.memory, ptr, bytes)),
      /** @type {(ptr: number, from: number, bytes: number) => void} */
      write: (ptr, from, bytes) => view(this.guest.memory, ptr, bytes).set(heap(from, bytes)),
      pages: () => this.guest.memory.buffer.byteLength / 65536,
      /** @type {(pages: number) => void} */
      grow: (pages) => this.guest["manyhands:grow"](pages),
      /** @type {(word: number) => bigint} */
      get: (word) => this.guest["manyhands:get"](word),
      /** @type {(word: number, value: bigint) => void} */
      set: (word, value) => this.guest["manyhands:set"](word, value),
    };
  }
}
