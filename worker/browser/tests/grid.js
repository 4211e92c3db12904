// A test grid on loopback: a real coordinator with its site, a native worker and a scientist.

import { spawn } from "node:child_process";
import { on, once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { BoundSocket, connect } from "node:net";
import { tmpdir } from "node:os";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { RUNTIMES, execute } from "./harness.js";
import { RuntimeProxy } from "./proxy.js";

const { MANYHANDS, REPOSITORY, WORKER = MANYHANDS } = process.env;

/** A worker that is stopped does not wait long for its unit, which may be endless. */
const WORKER_SETTINGS = 'priority = "inherited"\nlan = false\ndrain_grace = "1 s"';

async function isListening(port) {
  const socket = connect(port, "127.0.0.1");
  return once(socket, "connect").then(() => Boolean(socket.destroy()), () => false);
}

/** Starts a program that is killed if it outlives the tests, as after a timeout. */
function spawnOwned(program, args, options) {
  const child = spawn(program, args, options);
  const kill = () => child.kill("SIGKILL");
  process.on("exit", kill);
  return child.on("exit", () => process.off("exit", kill));
}

/** Starts a program, and waits for its first line. */
async function start(program, ...args) {
  const child = spawnOwned(program, args, { stdio: ["ignore", "pipe", "pipe"] });
  let log = "";
  child.stderr.on("data", (chunk) => (log = `${log}${chunk}`.slice(-2000)));
  const [first] = await Promise.race([once(child.stdout, "data"), once(child, "close")]);
  if (!Buffer.isBuffer(first)) throw new Error(`${args[0]} exited with status ${first}:\n${log}`);
  return child;
}

async function stop(child, signal) {
  if (child?.kill(signal)) await once(child, "exit");
}

export class Grid {
  folder = mkdtempSync(`${tmpdir()}/manyhands-tabs-`);
  profile = `${this.folder}/scientist`;

  /** More arguments of the coordinator. */
  flags = [];
  /** The workers that `join` has started, by name. */
  joined = new Map();
  /** Ends the commands of a test that has timed out. */
  #stopping = new AbortController();
  #reservations = [];

  /**
   * `runtime` is a key of `RUNTIMES`, `data` is a coordinator's data folder to start from, and
   * `flags` are more arguments.
   */
  static async start({ browsers = "anonymous", runtime = "built", data, flags = [] } = {}) {
    const grid = Object.assign(new Grid(), { flags });
    if (data) {
      cpSync(data, `${grid.folder}/data`, { recursive: true });
      await execute("chmod", ["-R", "go=", grid.folder]);
    }
    const port = grid.#reservePort();
    if (runtime !== "committed") grid.proxy = await RuntimeProxy.start(port, RUNTIMES[runtime]);
    grid.site = grid.proxy?.address ?? `http://127.0.0.1:${port}`;
    grid.listen = `127.0.0.1:${grid.#reservePort()}`;
    grid.write("grid.toml", `drain = "1 s"\n[site]\nlisten = "127.0.0.1:${port}"\nname = "Primes"
      browsers = "${browsers}"\n${grid.proxy ? `address = "${grid.site}"` : ""}`);
    await grid.restart();
    await grid.run("join", await grid.invite("scientist"), "--name", "<b>Number theory</b>");
    return grid;
  }

  /** Linux assigns a bound port to no other socket, but lets a server listen on it. */
  #reservePort() {
    const socket = new BoundSocket({ host: "127.0.0.1", port: 0 });
    this.#reservations.push(socket);
    return socket.address().port;
  }

  /** Kills the coordinator if it is running, and starts it again. */
  async restart() {
    await stop(this.coordinator, "SIGKILL");
    const settings = ["--data", `${this.folder}/data`, "--config", `${this.folder}/grid.toml`];
    settings.push(...this.flags);
    this.coordinator = await start(MANYHANDS, "coordinator", "--listen", this.listen, ...settings);
  }

  /**
   * Moves the site behind nginx with the shipped configuration, and a self-signed certificate. The
   * grid must have the committed runtime.
   */
  async addNginx() {
    const [inner, port] = [new URL(this.site).host, this.#reservePort()];
    this.site = `https://127.0.0.1:${port}`;
    const settings = readFileSync(`${this.folder}/grid.toml`);
    this.write("grid.toml", `${settings}\naddress = "${this.site}"`);
    await this.restart();
    const request = "req -x509 -newkey rsa:2048 -nodes -subj /CN=127.0.0.1";
    const files = "-keyout privkey.pem -out fullchain.pem";
    await execute("openssl", `${request} ${files}`.split(" "), { cwd: this.folder });
    const shipped = readFileSync(`${REPOSITORY}/deploy/nginx.conf`, "utf8")
      .replace("listen 443", `listen 127.0.0.1:${port}`)
      .replaceAll("127.0.0.1:8080", inner)
      .replaceAll("/etc/ssl/grid.example.org", this.folder);
    const kinds = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    const config = this.write("nginx.conf", `daemon off; master_process off; pid nginx.pid;
      events {} http { access_log off; ${kinds.map((k) => `${k}_temp_path ${k};`).join("")}
      ${shipped} }`);
    const options = { stdio: "inherit" };
    const args = ["-p", this.folder, "-e", "stderr", "-c", config];
    this.nginx = spawnOwned("nginx", args, options);
    while (!(await isListening(port))) {
      if (this.nginx.exitCode !== null) throw new Error("nginx has exited");
      await setTimeout(20);
    }
  }

  async addWorker() {
    this.write("worker.toml", `invite = "${await this.invite("worker")}"
      data_dir = "${this.folder}/worker"\nslots = 1\nslot_memory = "1 GiB"\nalways = true
      ${WORKER_SETTINGS}\n[peers]\nmode = "off"`);
    await this.restartWorker();
  }

  /** Kills the native worker if it is running, and starts it again. */
  async restartWorker() {
    await stop(this.worker, "SIGKILL");
    this.worker = await start(WORKER, "worker", "--yes", "--config", `${this.folder}/worker.toml`);
  }

  /** Starts a volunteer's worker with an invite or an account's code. */
  async join(name, invite) {
    const config = this.write(`${name}.toml`, `nickname = "${name}"\nslots = 1\nalways = true
      ${WORKER_SETTINGS}`);
    const flags = ["--config", config, "--data", `${this.folder}/${name}`, "--join", invite];
    this.joined.set(name, await start(MANYHANDS, "worker", "--yes", ...flags));
  }

  /** Restarts such a worker with another invite or code, and waits until it logs `text`. */
  async rejoin(name, invite, text) {
    const old = this.joined.get(name);
    await stop(old, "SIGTERM");
    const args = [...old.spawnargs.slice(1, -1), invite];
    const child = spawnOwned(MANYHANDS, args, { stdio: ["ignore", "ignore", "pipe"] });
    this.joined.set(name, child);
    const signal = AbortSignal.timeout(60_000);
    for await (const [line] of on(createInterface(child.stderr), "line", { signal })) {
      if (line.includes(text)) break;
    }
  }

  /** Runs a subcommand of `manyhands worker` for a worker that `join` has started. */
  command(name, ...args) {
    return this.run("worker", ...args, "--data", `${this.folder}/${name}`);
  }

  /** Simulates the loss of a computer. */
  async destroy(name) {
    await stop(this.joined.get(name), "SIGKILL");
    rmSync(`${this.folder}/${name}`, { recursive: true, maxRetries: 5 });
  }

  invite(role, ...flags) {
    return this.run("invite", "--data", `${this.folder}/data`, "--role", role, ...flags);
  }

  write(name, text) {
    writeFileSync(`${this.folder}/${name}`, text);
    return `${this.folder}/${name}`;
  }

  async run(...args) {
    const env = { ...process.env, MANYHANDS_PROFILE: this.profile };
    const options = { env, timeout: 600_000, signal: this.#stopping.signal };
    return (await execute(MANYHANDS, args, options)).trim();
  }

  /** Submits a job file, and returns the job's number. */
  async submit(path) {
    return String(JSON.parse(await this.run("submit", "--json", path)).job);
  }

  mersenne(exponents, quorum = 2) {
    return this.submit(this.write("job.toml", `name = "mersenne-${exponents[0]}"
      module = "${REPOSITORY}/tasks/wasm/mersenne.wasm"\nargs = ["{p}"]\noutputs = ["result.txt"]
      memory = "64 MiB"\n[quorum]\nsize = ${quorum}
      [[axis]]\nname = "p"\nvalues = [${exponents}]`));
  }

  stopCoordinator() {
    return stop(this.coordinator, "SIGTERM");
  }

  async stop() {
    this.#stopping.abort();
    this.proxy?.stop();
    await stop(this.nginx, "SIGTERM");
    await Promise.all([this.worker, ...this.joined.values()].map((it) => stop(it, "SIGTERM")));
    await this.stopCoordinator();
    for (const socket of this.#reservations) socket.close();
    rmSync(this.folder, { recursive: true });
  }
}
