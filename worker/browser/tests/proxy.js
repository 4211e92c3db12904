// A reverse proxy for the site, which replaces the runtime that the coordinator has embedded. The
// scripts, the headers and the WebSocket are the site's own.

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, request } from "node:http";
import { connect } from "node:net";
import { pipeline } from "node:stream";

export class RuntimeProxy {
  /** How often it has served the runtime. */
  served = 0;
  #server = createServer();
  #sockets = new Set();

  static async start(sitePort, runtimePath) {
    const proxy = new RuntimeProxy();
    const runtime = readFileSync(runtimePath);
    proxy.#server
      .on("connection", (socket) => proxy.#sockets.add(socket))
      .on("request", (asked, reply) => proxy.#forward(sitePort, runtime, asked, reply))
      .on("upgrade", (asked, socket, head) => tunnel(sitePort, asked, socket, head));
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  get address() {
    return `http://127.0.0.1:${this.#server.address().port}`;
  }

  #forward(port, runtime, asked, reply) {
    const { method, url: path, headers } = asked;
    const site = request({ host: "127.0.0.1", port, method, path, headers, agent: false });
    site.on("error", () => reply.destroy());
    site.on("response", (answer) => {
      if (answer.statusCode !== 200 || !path.endsWith("/runtime.wasm.gz")) {
        return pipeline(answer, reply.writeHead(answer.statusCode, answer.rawHeaders), () => {});
      }
      this.served++;
      answer.destroy();
      reply.writeHead(200, { ...answer.headers, "content-length": runtime.length }).end(runtime);
    });
    reply.on("close", () => site.destroy());
    asked.pipe(site);
  }

  stop() {
    this.#server.close();
    this.#sockets.forEach((socket) => socket.destroy());
  }
}

function tunnel(port, { method, url, headers }, socket, head) {
  const site = connect({ host: "127.0.0.1", port, noDelay: true });
  const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
  site.write(`${method} ${url} HTTP/1.1\r\n${lines.join("")}\r\n`);
  site.write(head);
  pipeline(socket, site, socket, () => [socket, site].forEach((it) => it.destroy()));
}
