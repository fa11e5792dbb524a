// Signed votes: the key of an agent, and the statement that it signs.
//
// The key is in `keys/NAME.json` in the data directory of the agent's machine, where `synod agent key` stores it. Only public keys and signatures leave the machine.

import { SetupError } from "../errors.js";
import { builtin, dataDir } from "../find.js";
import { blake3, hex } from "../values/blake3.js";
import { canonical } from "../values/canonical.js";
import type { CastReply, ShowReply, VotesVote } from "../verbs/ballot.js";
import type { Synod } from "./client.js";

const BASE58 = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz";
/** What precedes the seed in the PKCS #8 form of an Ed25519 key. */
const PKCS8 = "302e020100300506032b657004220420";

/** A key pair that signs votes. */
export class Key {
  private constructor(
    private readonly key: CryptoKey,
    /** The public key, `did:key:z6Mk…`. */
    readonly did: string,
  ) {}

  /** The key pair of a seed of 32 bytes, in hexadecimal. */
  static async fromSeed(seed: string): Promise<Key> {
    const key = await crypto.subtle.importKey("pkcs8", unhex(PKCS8 + seed), "Ed25519", true, ["sign"]);
    const { x = "" } = await crypto.subtle.exportKey("jwk", key);
    const point = Uint8Array.from(atob(x.replace(/-/g, "+").replace(/_/g, "/")), (letter) => letter.charCodeAt(0));
    let number = BigInt(`0xed01${hex(point)}`);
    let digits = "";
    for (; number; number /= 58n) digits = BASE58[Number(number % 58n)]! + digits;
    return new Key(key, `did:key:z${digits}`);
  }

  /** Loads the stored key of an agent on this machine. Creates and stores one if there is none. */
  static async of(agent: string, data = dataDir()): Promise<Key> {
    const fs = await builtin<typeof import("node:fs/promises")>("fs/promises");
    const bytes = [...new TextEncoder().encode(agent)];
    const name = bytes
      .map((byte) =>
        /[\w-]/.test(String.fromCharCode(byte)) ? String.fromCharCode(byte) : `%${byte.toString(16).padStart(2, "0")}`,
      )
      .join("");
    const path = `${data}/keys/${name}.json`;
    const isMissing = await fs.access(path).then(
      () => false,
      () => true,
    );
    if (isMissing) {
      const seed = hex(crypto.getRandomValues(new Uint8Array(32)));
      const kept = JSON.stringify({ agent, key: (await Key.fromSeed(seed)).did, seed });
      await fs.mkdir(`${data}/keys`, { recursive: true, mode: 0o700 });
      const fresh = `${data}/keys/${seed.slice(0, 8)}${Date.now()}.new`;
      await fs.writeFile(fresh, `${kept}\n`, { mode: 0o600, flag: "wx" });
      await fs.link(fresh, path).catch(() => undefined); // Of two processes, one wins.
      await fs.unlink(fresh);
    }
    if ((await fs.stat(path)).mode & 0o077) {
      throw new SetupError(`other users can read ${path}, so its key proves nothing; remove it, and create a new one`);
    }
    return Key.fromSeed((JSON.parse(await fs.readFile(path, "utf8")) as { seed: string }).seed);
  }

  /** Signs a text with Ed25519. */
  async sign(text: string): Promise<string> {
    return hex(new Uint8Array(await crypto.subtle.sign("Ed25519", this.key, new TextEncoder().encode(text))));
  }
}

function unhex(text: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(text.match(/../g) ?? [], (byte) => parseInt(byte, 16));
}

/** Everything that a signed vote covers. */
export function terms(shown: ShowReply, votes: VotesVote[]): object {
  const {
    ballot,
    name,
    question,
    rule,
    needed,
    deadline,
    round,
    changes,
    signed,
    sharedPrincipals,
    value,
    k,
    thenDigest,
  } = shown;
  return {
    domain: "synod/ballot/terms/1",
    ballot,
    name,
    question,
    rule,
    needed,
    deadline,
    round,
    changes,
    signed,
    value,
    k,
    shared_principals: sharedPrincipals,
    then: thenDigest,
    options: shown.options.map((option) => option.choice),
    electorate: votes.map(({ voter, weight, key, principal }) => ({ voter, weight, key, principal })),
  };
}

/** Votes, with a signature if the ballot needs one. */
export async function vote(synod: Synod, number: number, choice: string, key?: Key): Promise<CastReply> {
  const shown = await synod.ballot.show(number);
  if (!shown.signed) return synod.ballot.cast(number, choice);
  const voter = synod.agentName?.split("@")[0];
  if (!voter) throw new SetupError("a signed vote needs an agent: use synod.asAgent(NAME)");
  const votes: VotesVote[] = [];
  for await (const one of synod.ballot.votes(number, { limit: 1000 })) votes.push(one);
  const digest = hex(blake3(canonical(terms(shown, votes))));
  if (digest !== shown.terms) {
    throw new SetupError(
      `the digest of ballot ${number} does not match its terms; try again, and do not sign if this persists`,
    );
  }
  key ??= await Key.of(voter);
  const { id: space } = await synod.space.show();
  const { round } = shown;
  const statement = canonical({
    domain: "synod/ballot/vote/1",
    space,
    ballot: number,
    round,
    terms: digest,
    choice,
    voter,
  });
  return synod.ballot.cast(number, choice, {
    round,
    terms: digest,
    key: key.did,
    signature: await key.sign(statement),
  });
}
