// Starts a real nginx in front of an inspector.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { until } from "./support.js";

/** @import { Stage } from "./support.js" */

/**
 * Returns the origin of a server with this `location`. nginx cannot choose a free port, so it listens on a socket in
 * its folder, to which a free port forwards.
 * @param {Stage} stage
 * @param {string} location
 */
export async function nginx(stage, location) {
  const folder = await stage.folder();
  const socket = join(folder, "socket");
  const folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((name) => `${name}_temp_path ${name};`);
  const http = `access_log off; ${folders.join(" ")} server { listen unix:${socket}; ${location} }`;
  await writeFile(join(folder, "nginx.conf"), `daemon off; master_process off; pid pid; events {} http { ${http} }`);
  // Debian installs it in a folder that only root has in its path.
  const env = { PATH: `${process.env.PATH}:/usr/sbin` };
  const child = spawn("nginx", ["-e", "errors", "-c", "nginx.conf", "-p", folder], { env, stdio: "inherit" });
  await once(child, "spawn");
  const exited = once(child, "close");
  stage.defer(() => (child.kill("SIGKILL"), exited));
  await until(() => existsSync(join(folder, "pid")));

  const port = createServer((client) => {
    const server = connect(socket);
    client.on("error", () => server.destroy()).pipe(server);
    server.on("error", () => client.destroy()).pipe(client);
  });
  await once(port.listen(0, "127.0.0.1"), "listening");
  stage.defer(() => port.close());
  return `http://127.0.0.1:${port.address().port}`;
}
