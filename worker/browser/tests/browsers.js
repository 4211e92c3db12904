// Starts the real browsers, and runs cases of `manyhands-twin browser` in a slot's Web Worker.

import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import puppeteer from "puppeteer-core";

export const BROWSERS = ["chromium", "firefox"];

export function launch(name, overrides = {}) {
  const program = name === "firefox" ? "firefox-esr" : "chromium";
  const executablePath = execFileSync("which", [program], { encoding: "utf8" }).trim();
  // Chromium does not start as root with its sandbox.
  const rootFlags = process.getuid?.() === 0 ? ["--no-sandbox"] : [];
  const options = name === "firefox"
    ? { browser: "firefox" }
    : { args: [...rootFlags, "--disable-background-networking"] };
  return puppeteer.launch({ executablePath, protocolTimeout: 1_800_000, ...options, ...overrides });
}

/** Returns `{ name, native, nativeMs, topic, text, isEqual, ms }` for each case in `folders`. */
export async function runCases(browserName, runtime, folders, signal = undefined) {
  const server = createServer(({ url }, response) => {
    const [, folder, name] = url.match(/^\/(\d+)\/(.*)/) ?? [];
    const file = folder ? `${folders[folder]}/${name}` : `web${url}`;
    const path = url.endsWith(".gz") ? runtime : url !== "/" && existsSync(file) && file;
    const type = { js: "text/javascript", gz: "application/wasm" }[url.split(".").pop()];
    response.setHeader("content-type", type ?? "text/html");
    if (url.endsWith(".gz")) response.setHeader("content-encoding", "gzip");
    response.end(path ? readFileSync(path) : "");
  });
  const browser = await launch(browserName);
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  signal?.addEventListener("abort", () => browser.connected && browser.close());
  try {
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${server.address().port}/`);
    const results = [];
    for (const folder of folders.keys()) {
      results.push(...JSON.parse(await page.evaluate(runInPage, folder)));
    }
    return results;
  } finally {
    await browser.close();
    server.close();
  }
}

async function runInPage(folder) {
  const runtime = await WebAssembly.compileStreaming(fetch("runtime.wasm.gz"));
  let worker, port;
  const request = (message) =>
    new Promise((resolve, reject) => {
      if (!worker) {
        const { port1, port2 } = new MessageChannel();
        [worker, port] = [new Worker("slot.js", { type: "module" }), port1];
        worker.postMessage(null, [port2]);
      }
      worker.onerror = ({ message }) => reject(new Error(message));
      port.onmessage = ({ data }) => {
        if (["prepared", "finished", "failed"].includes(data.topic)) resolve(data);
      };
      port.postMessage({ number: 0, text: "", runtime, ...message });
    });
  const results = [];
  const lines = (await (await fetch(`${folder}/cases.tsv`)).text()).trimEnd().split("\n");
  for (const [number, line] of lines.entries()) {
    const [name, native, memory, nativeMs, moduleBytes, orderBytes] = line.split("\t");
    const data = new Uint8Array(await (await fetch(`${folder}/${number}.case`)).arrayBuffer());
    const module = data.slice(0, +moduleBytes);
    const order = data.slice(+moduleBytes).slice(0, +orderBytes);
    const expected = data.slice(module.length + order.length);
    let reply = await request({ topic: "prepare", text: memory, body: module });
    let ms = 0;
    if (reply.topic === "prepared") {
      const program = await WebAssembly.compile(reply.body).catch((error) => String(error));
      const start = performance.now();
      reply = typeof program === "string"
        ? { topic: "failed", text: program, body: [] }
        : await request({ topic: "run", body: order, program });
      ms = performance.now() - start;
    }
    const { topic, text, body } = reply;
    const isEqual = body.length === expected.length && expected.every((b, i) => b === body[i]);
    results.push({ name, native, nativeMs: +nativeMs, topic, text, isEqual, ms });
    if (topic === "failed" && !/^engine: [a-z]/.test(text)) worker = void worker.terminate();
  }
  worker?.terminate();
  return JSON.stringify(results);
}
