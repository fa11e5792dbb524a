// Requests through `$HTTP_PROXY` and `$HTTPS_PROXY`, which `fetch` of Node.js 20 ignores.
//
// The proxy gets a request of HTTP with its whole address. For HTTPS it opens a tunnel, and sees only host and port.

import type { ClientRequest, IncomingMessage, RequestOptions } from "node:http";
import type { Duplex } from "node:stream";
import { AgentError } from "../errors.js";
import { builtin, env } from "../find.js";

/** A request without its address. */
export interface Outgoing {
  method: string;
  headers: Record<string, string>;
  body: string | undefined;
  signal: AbortSignal;
}

/** A response whose body is not read yet. */
export interface Incoming {
  status: number;
  location: string | null | undefined;
  hasLength: boolean;
  body: AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

const variable = (name: string): string | undefined => env(name.toLowerCase()) ?? env(name);
const hostOf = (url: URL): string => url.hostname.replace(/^\[|\]$/g, "");

function isExempt(url: URL): boolean {
  const entries = (variable("NO_PROXY") ?? "").toLowerCase().split(",");
  const names = [url.host, url.hostname, hostOf(url)];
  return entries
    .map((entry) => entry.trim().replace(/^\.+/, ""))
    .some((entry) => entry === "*" || (entry && names.some((name) => `.${name}`.endsWith(`.${entry}`))));
}

/** The proxy that the environment names for an address. */
export function proxyFor(url: URL): URL | undefined {
  const name = url.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const given = variable(name);
  if (!given || isExempt(url)) return undefined;
  const address = given.includes("://") ? given : `http://${given}`;
  // The value may have a password.
  if (!/^https?:/i.test(address) || !URL.canParse(address))
    throw new AgentError(`$${name} is no address of an HTTP proxy; give one such as http://proxy.example:3128`);
  return new URL(address);
}

async function toProxy(proxy: URL, options: RequestOptions): Promise<ClientRequest> {
  const { request } = await builtin<typeof import("node:http")>(proxy.protocol.slice(0, -1));
  const { isIP } = await builtin<typeof import("node:net")>("net");
  // Otherwise the certificate of the proxy would be checked against the header `host`.
  const name = { servername: isIP(hostOf(proxy)) ? "" : proxy.hostname };
  const login = Buffer.from(decodeURIComponent(`${proxy.username}:${proxy.password}`)).toString("base64");
  const begun = request(proxy.origin, { ...options, ...name, agent: false });
  return proxy.username ? begun.setHeader("proxy-authorization", `Basic ${login}`) : begun;
}

async function inTunnel(proxy: URL, url: URL, options: RequestOptions): Promise<ClientRequest> {
  const { request } = await builtin<typeof import("node:http")>("http");
  const { isIP } = await builtin<typeof import("node:net")>("net");
  const { connect } = await builtin<typeof import("node:tls")>("tls");
  const [host, path] = [hostOf(url), `${url.hostname}:${url.port || 443}`];
  const opening = await toProxy(proxy, { method: "CONNECT", path, headers: { host: path }, signal: options.signal });
  const [{ statusCode = 0 }, socket] = await new Promise<[IncomingMessage, Duplex]>((done, fail) =>
    opening
      .on("connect", (response, own) => done([response, own]))
      .on("error", fail)
      .end(),
  );
  if (statusCode >= 300) {
    socket.destroy();
    throw new Error(`the proxy ${proxy.host} has answered ${statusCode}`);
  }
  const createConnection = (): Duplex => connect({ socket, host, servername: isIP(host) ? undefined : host });
  return request({ ...options, createConnection });
}

/** Sends a request through a proxy. */
export async function through(proxy: URL, url: URL, { body: sent, ...given }: Outgoing): Promise<Incoming> {
  const options = { ...given, headers: { ...given.headers, host: url.host }, path: url.pathname + url.search };
  const request = await (url.protocol === "https:"
    ? inTunnel(proxy, url, options)
    : toProxy(proxy, { ...options, path: url.origin + options.path }));
  const body = await new Promise<IncomingMessage>((done, fail) =>
    request.on("response", done).on("error", fail).end(sent),
  );
  return {
    status: body.statusCode!,
    location: body.headers.location,
    hasLength: "content-length" in body.headers,
    body,
  };
}
