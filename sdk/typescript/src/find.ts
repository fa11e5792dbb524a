// Finds the address of the node and the token for it, on machines with files.
//
//   $SYNOD_URL + $SYNOD_TOKEN                given explicitly: one address, or several separated by commas
//   $SYNOD_DATA, else the state directory    DIR/node.json (address, certificate) and DIR/token
//
// The token of a directory is sent only to the node that the directory names.
// It is the owner's, so it never replaces a token that was given, also not with the option `data`.

import { SetupError, UnavailableError } from "./errors.js";

/** Where a node is, and how to reach it. */
export interface Where {
  /** The address, or several separated by commas. Default: `$SYNOD_URL`, else the node of `data`. */
  url?: string | undefined;
  /** The token. Default: `$SYNOD_TOKEN`, also with `data`; else the owner's token in `data`. */
  token?: string | undefined;
  /** The data directory of a node on this machine. Default: `$SYNOD_DATA`, else that of `synod serve`. */
  data?: string | undefined;
  /** A file with the authority that signed the certificate of the node. Default: `$SYNOD_CA`. */
  ca?: string | undefined;
}

/** The addresses of a node, and what it needs to be trusted. */
export interface Target {
  urls: string[];
  token: string;
  /** The BLAKE3 hash of the certificate, if the data directory names it. */
  certificate?: string;
  ca?: string;
}

/** Whether this program runs in Node.js, Bun or Deno, not in a browser. */
export const isServer = typeof process !== "undefined" && typeof process.versions?.node === "string";

/** An environment variable. */
export function env(name: string): string | undefined {
  return isServer ? process.env[name] || undefined : undefined;
}

/** Loads a module of Node.js. Bundlers for browsers do not follow it. */
export async function builtin<M>(name: string): Promise<M> {
  return (await import(/* @vite-ignore */ /* webpackIgnore: true */ `node:${name}`)) as M;
}

/** The default data directory: that of `synod serve` without arguments. */
export function dataDir(): string {
  const state = env("XDG_STATE_HOME");
  const home = state?.startsWith("/") ? state : `${env("HOME") ?? "."}/.local/state`;
  return env("SYNOD_DATA") ?? `${home}/synod`;
}

/** Looks up addresses and token. Arguments take precedence over the environment. */
export async function find(where: Where): Promise<Target> {
  const data = where.data ?? dataDir();
  let url = where.url ?? (where.data ? undefined : env("SYNOD_URL"));
  let token = where.token ?? env("SYNOD_TOKEN");
  let certificate: string | undefined;
  if (url === undefined || token === undefined) {
    if (!isServer) throw new SetupError("give the address and the token: new Synod({ url, token })");
    const { readFile } = await builtin<typeof import("node:fs/promises")>("fs/promises");
    const own = await readFile(`${data}/node.json`, "utf8").catch((error: Error) => {
      if (url !== undefined) throw new SetupError(`no token for ${url}; set SYNOD_TOKEN to a token of that node`);
      throw new UnavailableError(
        `no node is running here (${error.message}); start one with: synod serve, or give a worker the option startNode: true`,
      );
    });
    const about = JSON.parse(own) as { http: string; certificate?: string };
    if (url !== undefined && normal(url) !== normal(about.http)) {
      throw new SetupError(
        `no token for ${url}: the token in ${data} belongs to ${about.http}; set SYNOD_TOKEN to a token of the node at ${url}`,
      );
    }
    url = about.http;
    certificate = about.certificate;
    token ??= await readFile(`${data}/token`, "utf8").catch((error: Error) => {
      throw new SetupError(`cannot read the token: ${error.message}; set SYNOD_TOKEN`);
    });
  }
  const urls = url.split(",").map((one) => one.trim().replace(/\/+$/, ""));
  for (const one of urls) {
    if (!/^https?:\/\/[^/\s][^?#\s]*$/.test(one) || !URL.canParse(one)) {
      throw new SetupError(`\`${one}\` is not a valid address; use one like http://127.0.0.1:7171`);
    }
  }
  token = token.trim();
  if (!/^[\x21-\x7e]+$/.test(token)) {
    throw new SetupError("the token is empty or has invalid characters; set SYNOD_TOKEN");
  }
  return { urls, token, certificate, ca: where.ca ?? env("SYNOD_CA") };
}

/** Whether a node has run in the data directory: it leaves its token there, and may be restarting. */
export async function hasRun(where: Where): Promise<boolean> {
  const { access } = await builtin<typeof import("node:fs/promises")>("fs/promises");
  return access(`${where.data ?? dataDir()}/token`).then(
    () => true,
    () => false,
  );
}

function normal(url: string): string {
  return URL.canParse(url) ? new URL(url).href.replace("//localhost", "//127.0.0.1").replace(/\/+$/, "") : url;
}
