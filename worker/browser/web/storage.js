// The tab's IndexedDB: its key, its spool, and a cache of blobs and prepared programs.

/** @typedef {import("./runtime.js").Bytes} Bytes */
/** @typedef {{ key: string, bytes: number, usedAt: number }} Usage */

const CACHE_BYTES_MAX = 512 << 20;
const STORES = ["state", "blobs", "usage"];

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const promisify = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export class Storage {
  #database;
  /** @type {string[]} The blobs that the spool refers to, which are never evicted. */
  #pinned = [];

  /** @param {IDBDatabase} database */
  constructor(database) {
    this.#database = database;
  }

  static async open() {
    const request = indexedDB.open("manyhands", 1);
    request.onupgradeneeded = () => STORES.forEach((key) => request.result.createObjectStore(key));
    return new Storage(await promisify(request));
  }

  /** @type {(store: "state" | "blobs", key: string) => Promise<Bytes | undefined>} */
  get(store, key) {
    return promisify(this.#database.transaction(store).objectStore(store).get(key));
  }

  /** @type {(key: string, value: Bytes, pinned?: string[]) => Promise<void>} */
  saveState(key, value, pinned = this.#pinned) {
    this.#pinned = pinned;
    return this.#write("strict", ([state]) => state.put(value, key));
  }

  /** @type {(key: string) => Promise<Bytes>} */
  async load(key) {
    const blob = await this.get("blobs", key);
    if (!blob) throw new Error("not cached");
    const entry = { key, bytes: blob.length, usedAt: Date.now() };
    this.#write("relaxed", ([, , usage]) => usage.put(entry, key)).catch(() => {});
    return blob;
  }

  /**
   * Adds a blob, and evicts the least recently used ones above the limit.
   * @type {(key: string, blob: Bytes) => Promise<void>}
   */
  store(key, blob) {
    return this.#write("relaxed", async ([, blobs, usage]) => {
      /** @type {Usage[]} */
      const entries = await promisify(usage.getAll());
      let excess = entries.reduce((sum, { bytes }) => sum + bytes, blob.length - CACHE_BYTES_MAX);
      for (const old of entries.sort((a, b) => a.usedAt - b.usedAt)) {
        if (excess <= 0 || this.#pinned.includes(old.key)) continue;
        [blobs, usage].forEach((store) => store.delete(old.key));
        excess -= old.bytes;
      }
      blobs.put(blob, key);
      // Charging a minimum size also limits the number of entries.
      usage.put({ key, bytes: Math.max(blob.length, 256 << 10), usedAt: Date.now() }, key);
    });
  }

  /** @type {(key: string) => Promise<void>} */
  remove(key) {
    return this.#write("relaxed", ([, ...cache]) => cache.forEach((store) => store.delete(key)));
  }

  /**
   * @param {IDBTransactionDurability} durability
   * @param {(stores: IDBObjectStore[]) => unknown} change
   * @returns {Promise<void>}
   */
  #write(durability, change) {
    return new Promise((resolve, reject) => {
      const transaction = this.#database.transaction(STORES, "readwrite", { durability });
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error);
      Promise.resolve(change(STORES.map((name) => transaction.objectStore(name)))).catch(reject);
    });
  }
}
