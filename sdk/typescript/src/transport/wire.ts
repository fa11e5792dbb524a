// HTTP/1.1 over the sockets of Node.js, Bun and Deno.
//
// `fetch` there ends long waits, and cannot be told which certificate to trust. `node:http` takes as long for a request as the node itself.

import type { Socket } from "node:net";
import { SetupError } from "../errors.js";
import { type Target, builtin } from "../find.js";
import { blake3, hex } from "../values/blake3.js";
import type { Answer, Ask, Exchange } from "./http.js";

/** How long connecting may take, and the same if there is another address to try. */
const CONNECT_MS = 5_000;
const CONNECT_SEVERAL_MS = 2_000;
/** After this silence the system asks once a second whether the machine of the node is there, and gives up after 10 s. */
const KEEPALIVE_MS = 1_000;
/** How long a cancelled claim waits for an answer that is on its way. */
const LINGER_MS = 500;
/** The longest head of an answer, and how much of a stream is read ahead, in bytes. */
const AHEAD_MAX = 1 << 16;
/** Idle connections to one address. */
const IDLE_MAX = 256;

/** No connection was made, so nothing was sent. */
export class ConnectError extends Error {}

/** A connection, and the answer that is being read from it. */
export class Wire {
  private unread: Buffer = Buffer.alloc(0);
  private failure?: Error;
  private wake?: () => void;
  /** Ends the use of the signal; only set during a request. */
  private unwatch?: () => void;
  /** Bytes of the body or of its chunk; `Infinity`: all until the connection ends. */
  private left = 0;
  private isChunked = false;
  private isAfterChunk = false;
  private isReusable = false;

  constructor(
    private readonly socket: Socket,
    private readonly idle: Wire[],
  ) {
    socket.on("data", (more: Buffer) => {
      if (!this.unwatch) return this.fail(new Error("an answer without a request"));
      this.unread = this.unread.length ? Buffer.concat([this.unread, more]) : more;
      if (this.unread.length > AHEAD_MAX) socket.pause();
      this.wake?.();
    });
    socket.on("timeout", () => this.fail(new DOMException(`no answer for ${socket.timeout} ms`, "TimeoutError")));
    socket.on("error", (error) => this.fail(error));
    for (const event of ["end", "close"]) socket.on(event, () => this.fail(new Error("the connection broke off")));
  }

  private fail(error: Error): void {
    if (this.idle.includes(this)) this.idle.splice(this.idle.indexOf(this), 1);
    this.failure ??= error;
    this.unwatch?.();
    this.socket.destroy();
    this.wake?.();
  }

  /** Sends a request, and reads the head of its answer. */
  async request(message: Buffer, silenceMs: number, signal?: AbortSignal, lingers = false): Promise<Answer> {
    const { socket } = this;
    let late: ReturnType<typeof setTimeout> | undefined;
    const abort = (): void => this.fail(new DOMException("the call was cancelled", "AbortError"));
    const cancel = (): void =>
      lingers && !socket.writableLength ? void (socket.end(), (late = setTimeout(abort, LINGER_MS))) : abort();
    this.unwatch = () => (clearTimeout(late), signal?.removeEventListener("abort", cancel));
    signal?.addEventListener("abort", cancel);
    if (socket.timeout !== silenceMs) socket.setTimeout(silenceMs);
    if (signal?.aborted) abort();
    else socket.ref().write(message);
    let status, head;
    // A proxy may send news before the answer.
    do status = this.readHead((head = await this.until("\r\n\r\n")));
    while (status < 200);
    const member = /\r\nsynod-(?:leader|member):[ \t]*(\d+)/i.exec(head)?.[1];
    const isDirect = () => Number(/\r\nsynod-client-port: (\d+)/.exec(head)?.[1]) === socket.localPort;
    return {
      status,
      member,
      isDirect,
      lacksLength: this.left === Infinity,
      chunks: { [Symbol.asyncIterator]: () => this.pieces() },
      whole: () => this.whole(),
    };
  }

  private readHead(head: string): number {
    const [, version, status] = /^HTTP\/1\.(\d) (\d{3})/.exec(head) ?? this.refuse(head);
    const length = status === "204" || status === "304" ? "0" : /\r\ncontent-length:(.*)/i.exec(head)?.[1];
    if (length !== undefined && !/^\s*\d{1,15}\s*$/.test(length)) this.refuse(`content-length:${length}`);
    this.isAfterChunk = false;
    this.isChunked = /\r\ntransfer-encoding:.*chunked/i.test(head);
    this.left = this.isChunked ? 0 : Number(length ?? Infinity);
    this.isReusable = version === "1" && this.left < Infinity && !/\r\nconnection:.*close/i.test(head);
    return Number(status);
  }

  private refuse(text: string): never {
    const error = new Error(`the answer is not HTTP: ${JSON.stringify(text.slice(0, 40))}`);
    this.fail(error);
    throw error;
  }

  /** Waits for more bytes, or for the end of the connection. */
  private more(): Promise<void> {
    if (this.failure) throw this.failure;
    if (this.socket.isPaused()) this.socket.resume();
    return new Promise((done) => (this.wake = done));
  }

  private take(length: number): Buffer {
    const taken = this.unread.subarray(0, length);
    this.unread = this.unread.subarray(length);
    return taken;
  }

  private async until(end: string): Promise<string> {
    for (;;) {
      const at = this.unread.indexOf(end);
      if (at >= 0 && at + end.length <= AHEAD_MAX) return this.take(at + end.length).toString("latin1", 0, at);
      if (this.unread.length > AHEAD_MAX) this.refuse(this.unread.toString("latin1", 0, 40));
      await this.more();
    }
  }

  private async whole(): Promise<Uint8Array> {
    // Most answers come in one piece.
    if (!this.isChunked && this.unread.length === this.left) {
      const content = this.take(this.left);
      this.release();
      return content;
    }
    const pieces = [];
    for await (const piece of this.pieces()) pieces.push(piece);
    return Buffer.concat(pieces);
  }

  private async *pieces(): AsyncGenerator<Buffer> {
    let isWhole = false;
    try {
      while (this.left || (this.isChunked && (await this.nextChunk()))) {
        if (this.unread.length) {
          const piece = this.take(this.left);
          this.left -= piece.length;
          yield piece;
        } else if (this.left === Infinity && this.socket.readableEnded) break;
        else await this.more();
      }
      isWhole = true;
    } finally {
      this.isReusable &&= isWhole;
      this.release();
    }
  }

  /** Reads the size of the next chunk. False after the last one. */
  private async nextChunk(): Promise<boolean> {
    const excess = this.isAfterChunk && (await this.until("\r\n"));
    if (excess) this.refuse(excess);
    const line = await this.until("\r\n");
    this.left = /^[\da-f]{1,16}[ \t]*(?:;.*)?$/i.test(line) ? parseInt(line, 16) : this.refuse(line);
    this.isAfterChunk = true;
    // Trailers.
    while (!this.left && (await this.until("\r\n")));
    return this.left > 0;
  }

  /** Keeps the connection for the next request, if that can begin cleanly. */
  private release(): void {
    const { socket } = this;
    const isClean = this.isReusable && socket.writable && !socket.writableLength && !this.unread.length;
    if (!isClean || this.idle.length >= IDLE_MAX) return this.fail(new Error("the connection was closed"));
    this.unwatch?.();
    this.unwatch = undefined;
    socket.unref().resume();
    this.idle.push(this);
  }
}

/** Returns a function that sends requests, over connections that it keeps. */
export async function overSockets(target: () => Target | undefined): Promise<Exchange> {
  const events = await builtin<typeof import("node:events")>("events");
  const places = new Map<string, { address: URL; idle: Wire[] }>();
  return async (url, ask, silenceMs, signal) => {
    // Many calls may share a signal; Node.js warns at the eleventh.
    if (signal) events.setMaxListeners(0, signal);
    const place = places.get(url) ?? { address: new URL(url), idle: [] };
    places.set(url, place);
    const message = encoded(place.address, ask);
    const wire = place.idle.pop() ?? new Wire(await connect(place.address, target(), signal), place.idle);
    return wire.request(message, silenceMs, signal, ask.lingers);
  };
}

function encoded({ host, pathname }: URL, { method, path, headers, body = "" }: Ask): Buffer {
  // The client has checked all other headers.
  if (/[^\x21-\x7e]/.test(path)) throw new SetupError(`${JSON.stringify(path)} is no command or query`);
  if (/[^\x20-\x7e]/.test(headers.authorization ?? ""))
    throw new SetupError("the token has a character that no token has; copy it again");
  const content = typeof body === "string" ? Buffer.from(body) : body;
  let head = `${method} ${pathname.replace(/\/$/, "")}${path} HTTP/1.1\r\nhost: ${host}\r\n`;
  for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
  if (method !== "GET") head += `content-length: ${content.length}\r\n`;
  return Buffer.concat([Buffer.from(`${head}\r\n`, "latin1"), content]);
}

/** Opens a connection. Its certificate is checked before anything is sent. */
async function connect(
  address: URL,
  { urls = [], certificate, ca }: Partial<Target> = {},
  signal?: AbortSignal,
): Promise<Socket> {
  const net = await builtin<typeof import("node:net")>("net");
  const tls = address.protocol === "https:" ? await builtin<typeof import("node:tls")>("tls") : undefined;
  const host = address.hostname.replace(/^\[|\]$/g, "");
  const place = { host, port: Number(address.port || (tls ? 443 : 80)) };
  const trust = certificate
    ? { rejectUnauthorized: false }
    : tls && ca
      ? { ca: (await builtin<typeof import("node:fs")>("fs")).readFileSync(ca) }
      : {};
  signal?.throwIfAborted();
  const secure = tls?.connect({ ...place, ...trust, servername: net.isIP(host) ? undefined : host });
  const socket = secure ?? net.connect(place);
  const limitMs = urls.length > 1 ? CONNECT_SEVERAL_MS : CONNECT_MS;
  const giveUp = (): void => void socket.destroy(new Error(`no connection within ${limitMs} ms`));
  const late = setTimeout(giveUp, limitMs);
  signal?.addEventListener("abort", giveUp);
  try {
    await new Promise((done, failed) => socket.once(secure ? "secureConnect" : "connect", done).once("error", failed));
    if (secure && certificate && hex(blake3(secure.getPeerCertificate().raw)) !== certificate)
      throw new Error("the node has another certificate than the node of this machine");
    return socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS);
  } catch (error) {
    socket.destroy();
    const { code = "", message } = error as NodeJS.ErrnoException;
    if (!/CERT|SELF_SIGNED|UNABLE_TO_VERIFY/.test(code)) throw new ConnectError(message || code);
    throw new SetupError(
      `cannot verify the certificate of ${address.origin}: ${message}; set SYNOD_CA to a file with its authority`,
    );
  } finally {
    clearTimeout(late);
    signal?.removeEventListener("abort", giveUp);
  }
}
