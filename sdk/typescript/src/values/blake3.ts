// The hash function BLAKE3, which names certificates, terms of ballots and states of docs.

const IV = [0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19];
const PERMUTATION = [2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8];
const COLUMNS_AND_DIAGONALS = [
  [0, 4, 8, 12],
  [1, 5, 9, 13],
  [2, 6, 10, 14],
  [3, 7, 11, 15],
  [0, 5, 10, 15],
  [1, 6, 11, 12],
  [2, 7, 8, 13],
  [3, 4, 9, 14],
] as const;
const CHUNK = 1024;
const [CHUNK_START, CHUNK_END, PARENT, ROOT] = [1, 2, 4, 8];

function compress(chaining: number[], words: Uint32Array, length: number, counter: number, flags: number): number[] {
  const v = Uint32Array.from([...chaining, ...IV.slice(0, 4), counter, counter / 2 ** 32, length, flags]);
  for (let round = 0; round < 7; round++) {
    COLUMNS_AND_DIAGONALS.forEach(([a, b, c, d], n) => {
      for (const [word, right, last] of [
        [words[2 * n]!, 16, 12],
        [words[2 * n + 1]!, 8, 7],
      ] as const) {
        v[a]! += v[b]! + word;
        v[d] = rotated(v[d]! ^ v[a]!, right);
        v[c]! += v[d];
        v[b] = rotated(v[b]! ^ v[c]!, last);
      }
    });
    words = Uint32Array.from(PERMUTATION, (n) => words[n]!);
  }
  return Array.from({ length: 8 }, (_, n) => v[n]! ^ v[n + 8]!);
}

function rotated(word: number, right: number): number {
  return (word >>> right) | (word << (32 - right));
}

function node(data: Uint8Array, counter: number, root: number): number[] {
  if (data.length > CHUNK) {
    // The left part has as many chunks as possible: a power of two, and fewer than all.
    const left = CHUNK << (31 - Math.clz32((data.length - 1) / CHUNK));
    const children = [
      ...node(data.subarray(0, left), counter, 0),
      ...node(data.subarray(left), counter + left / CHUNK, 0),
    ];
    return compress(IV, Uint32Array.from(children), 64, 0, PARENT | root);
  }
  let chaining = IV;
  const last = Math.floor(Math.max(0, data.length - 1) / 64);
  for (let n = 0; n <= last; n++) {
    const block = data.subarray(64 * n, 64 * n + 64);
    const bytes = new Uint8Array(64);
    bytes.set(block);
    const view = new DataView(bytes.buffer);
    const words = Uint32Array.from({ length: 16 }, (_, word) => view.getUint32(4 * word, true));
    const flags = (n === 0 ? CHUNK_START : 0) | (n === last ? CHUNK_END | root : 0);
    chaining = compress(chaining, words, block.length, counter, flags);
  }
  return chaining;
}

/** The hash of bytes or of a text: 32 bytes. */
export function blake3(data: Uint8Array | string): Uint8Array {
  const bytes = typeof data === "string" ? new TextEncoder().encode(data) : data;
  const view = new DataView(new ArrayBuffer(32));
  node(bytes, 0, ROOT).forEach((word, n) => view.setUint32(4 * n, word, true));
  return new Uint8Array(view.buffer);
}

/** Bytes as lower-case hexadecimal. */
export function hex(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
