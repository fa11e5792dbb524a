// The APIs of providers: how to recognise a request, estimate it, and find the usage in its answer.

import type { Payload } from "../handle.js";

export type Json = Record<string, Payload>;

/** The tokens that an answer is assumed to have, until a longer one is seen. */
const OUTPUT = 4_096;
/** The same for an image or a file. */
const MEDIUM = 1_600;
/** The same for a conversation that the provider keeps, and that this process has not seen. */
const CONTEXT = 8_000;
/** The tokens that budgets keep free for an answer without a limit. */
const LONG_OUTPUT = 32_768;
/** The tokens that such an answer is assumed to have for each second that its client has waited in vain. */
const PACE = 500;
const RESPONSES_MAX = 10_000;

const LIMITS = ["max_completion_tokens", "max_output_tokens", "max_tokens", "maxOutputTokens"];
const MEDIA =
  /(?:;base64,|"data": ?")[\w+/=\\-]{200}[^"]*|"(?:url|image_url|file_url|fileUri)": ?"(?:http|gs)|"file_id"/g;
const TEXT = /(?:content|text|delta|thinking|reasoning|arguments|partial_json)": ?"([^"\\]*(?:\\.[^"\\]*)*)/g;
const LAST = ["message_stop", "response.completed", "response.incomplete", "response.failed"];

const longest = new Map<string, number>();
/** The tokens of the newest responses, for requests that continue them. */
const responses = new Map<string, number>();

/** The tokens of a call. The cached ones are part of the input. */
export interface Tokens {
  input: number;
  output: number;
  cached?: number;
}

/** For each: its names in genai-prices, the ends of its paths, the fields of which a request has one, and those of its tokens. */
const APIS = [
  {
    provider: "openai",
    flavor: "chat",
    paths: ["/chat/completions"],
    fields: ["messages"],
    counts: ["prompt_tokens", "completion_tokens", "cached_tokens"],
  },
  {
    provider: "openai",
    flavor: "responses",
    paths: ["/responses", "/responses/compact"],
    fields: ["input", "prompt"],
    counts: ["input_tokens", "output_tokens", "cached_tokens"],
  },
  {
    provider: "anthropic",
    flavor: "default",
    paths: ["/messages", "awPredict"],
    fields: ["messages"],
    counts: [
      "input_tokens cache_read_input_tokens cache_creation_input_tokens",
      "output_tokens",
      "cache_read_input_tokens",
    ],
  },
  {
    provider: "google",
    flavor: "default",
    paths: ["enerateContent"],
    fields: ["contents"],
    counts: [
      "promptTokenCount toolUsePromptTokenCount",
      "candidatesTokenCount thoughtsTokenCount",
      "cachedContentTokenCount",
    ],
  },
  {
    provider: "openai",
    flavor: "embeddings",
    paths: ["/embeddings"],
    fields: ["input"],
    counts: ["total_tokens"],
  },
  {
    provider: "google",
    flavor: "embeddings",
    paths: [":embedContent", ":batchEmbedContents"],
    fields: ["content", "requests"],
    counts: ["promptTokenCount"],
  },
];
type Api = (typeof APIS)[number];

export const apiOf = (path: string): Api | undefined => APIS.find((api) => api.paths.some((end) => path.endsWith(end)));
export const assumedOutput = (model: string): number => longest.get(model) ?? OUTPUT;

export const eventData = (event: string): string =>
  event
    .split("\n")
    .flatMap((line) => (line.startsWith("data:") ? line.slice(5) : []))
    .join("")
    .trim();

export function parsed(text: string): Json | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value ? value : undefined;
  } catch {
    return undefined;
  }
}

const objectOr = (value: unknown): Json => (typeof value === "object" && value ? value : {});

/** A count of tokens; 0 if the field is missing or is no count. */
function countOf(usage: unknown, name: string): number {
  const count = Math.trunc(Number(objectOr(usage)[name]));
  return Number.isSafeInteger(count) && count > 0 ? count : 0;
}

/** The call of a model. Its `url` has neither query nor credentials. */
export class Call {
  private constructor(
    readonly api: Api,
    readonly url: URL,
    readonly model: string,
    readonly body: string,
    readonly fields: Json,
  ) {}

  /** Returns the call that a POST request is, if it is one. */
  static of({ origin, pathname }: URL, body: string): Call | undefined {
    const [api, fields] = [apiOf(pathname), parsed(body)];
    if (!fields || !api?.fields.some((name) => name in fields)) return undefined;
    const named = /\/(?:models|deployments)\/([^:/@]+)/.exec(pathname)?.[1];
    const isImplied = api.flavor === "chat" || fields.prompt instanceof Object;
    const model: unknown = fields.model || named || (isImplied && "default");
    return typeof model === "string" ? new Call(api, new URL(origin + pathname), model, body, fields) : undefined;
  }

  get isEmbedding(): boolean {
    return this.api.flavor === "embeddings";
  }

  /** What it is expected to use at most, and what counts if its answer is lost. */
  estimates(): [Tokens, Tokens] {
    const earlier: unknown = this.fields.previous_response_id ?? this.fields.conversation;
    let input = earlier ? (responses.get(JSON.stringify(earlier)) ?? CONTEXT) : 0;
    const text = this.body.replace(MEDIA, () => ((input += MEDIUM), ""));
    input += Math.floor(new TextEncoder().encode(text).length / 3);
    const [usual, choices] = [assumedOutput(this.model), this.choices()];
    const limit = this.isEmbedding ? 0 : (this.first(LIMITS) ?? usual);
    return [
      { input, output: limit * choices },
      { input, output: Math.min(limit, OUTPUT) * choices },
    ];
  }

  /** The output that budgets must have room for, if it has no limit of its own. */
  openEnd(): number {
    return this.isEmbedding || this.first(LIMITS) ? 0 : LONG_OUTPUT * this.choices();
  }

  private first(names: string[]): number | undefined {
    const terms = { ...this.fields, ...(this.fields.generationConfig as Json) };
    return names.map((name) => terms[name] as number).find((n) => Number.isInteger(n) && n > 0);
  }

  /** How many answers it asks for. */
  choices(): number {
    return this.first(["n", "candidateCount"]) ?? 1;
  }

  /** How much more its input costs if the provider writes it to a cache. */
  inputFactor(): number {
    return !this.body.includes('"cache_control"') ? 1 : /"ttl":\s*"1h"/.test(this.body) ? 2 : 1.25;
  }

  /** Another body, if the stream of this one would lack its usage. */
  askingForUsage(): string | undefined {
    const options = this.fields.stream_options as Json | undefined;
    if (this.api.flavor !== "chat" || !this.fields.stream || options?.include_usage) return undefined;
    return JSON.stringify({ ...this.fields, stream_options: { ...options, include_usage: true } });
  }
}

/** Reads an answer as it comes. */
export class Reading {
  /** The fields of all events, as those of one answer. */
  summary: Json = {};
  readonly events: Json[] = [];
  /** Whether the model has finished, and whether the last event has come. */
  isWhole = false;
  isOver = false;
  /** All that the program has got. */
  text = "";
  private rest = "";
  /** The indexes of the choices that have ended. */
  private readonly finished = new Set<unknown>();
  private readonly decoder = new TextDecoder();

  constructor(
    private readonly call: Call,
    private readonly isStream = false,
    private readonly hidesUsage = false,
  ) {}

  /** For an answer with this content type. */
  static of(call: Call, type: string, hidesUsage = false): Reading {
    const isStream = type.includes("event-stream") || (call.fields.stream === true && !type.includes("json"));
    return new Reading(call, isStream, hidesUsage);
  }

  /** After the last byte: whether a stream lacks both its end and a reason for that. */
  get isCut(): boolean {
    const { error, type, promptFeedback } = this.summary;
    const isRefused = Boolean(error || type === "error" || objectOr(promptFeedback).blockReason);
    return this.isStream && !(this.isWhole || this.isOver || isRefused);
  }

  /** Takes a part of the answer, or its end. Returns what the program gets now: of a stream, all complete events. */
  feed(data?: Uint8Array): string {
    let passed = this.decoder.decode(data, { stream: Boolean(data) });
    if (this.isStream) {
      const [text, events] = [this.rest + passed, [] as string[]];
      let start = 0;
      for (const end of text.matchAll(/\n\r?\n/g)) events.push(text.slice(start, (start = end.index + end[0].length)));
      this.rest = text.slice(start);
      passed = (data ? events : [...events, this.rest]).filter((event) => this.passes(event)).join("");
    }
    this.text += passed;
    const whole = !data && !this.isStream && parsed(this.text);
    for (const part of whole ? [whole].flat() : []) this.add(objectOr(part));
    this.isWhole ||= Boolean(whole);
    return passed;
  }

  private passes(event: string): boolean {
    const data = eventData(event);
    const fields = parsed(data);
    this.isOver ||= data === "[DONE]";
    // A provider may give fewer choices than were asked for.
    this.isWhole ||= this.isOver && this.finished.size > 0;
    if (fields) this.add(fields);
    return !(this.hidesUsage && fields?.usage && !(fields.choices as Json[] | undefined)?.length);
  }

  private add(event: Json): void {
    this.events.push(event);
    const choices = [event.choices ?? event.candidates].flat() as (Json | undefined)[];
    this.isOver ||= LAST.includes(event.type as string);
    for (const one of choices) if (one?.finish_reason || one?.finishReason) this.finished.add(one.index ?? 0);
    this.isWhole ||= this.isOver || (this.finished.size > 0 && this.finished.size >= this.call.choices());
    const fields = [event.message, event.response, event].find((one) => one && typeof one === "object") as Json;
    // Later counts are totals, not increments.
    const counts = Object.entries(objectOr(fields.usage)).filter(([, count]) => count !== null);
    this.summary = {
      ...this.summary,
      ...fields,
      usage: { ...(this.summary.usage as Json), ...Object.fromEntries(counts) },
    };
  }

  /** The tokens so far. Those that a provider lists apart are added to the summary, for the price. */
  private reported(): Tokens {
    const { api } = this.call;
    const given = objectOr(this.summary[api.provider === "google" ? "usageMetadata" : "usage"]);
    const rounds: unknown[] = Array.isArray(given.iterations) ? given.iterations : [];
    for (const name of rounds.length ? api.counts.join(" ").split(" ") : [])
      given[name] = rounds.reduce<number>((sum, one) => sum + countOf(one, name), 0);
    const withReasoning = Number(given.total_tokens) - Number(given.prompt_tokens);
    if (withReasoning > Number(given.completion_tokens)) given.completion_tokens = withReasoning;
    const usage = { ...given, ...((given.prompt_tokens_details ?? given.input_tokens_details) as Json) };
    const [input = 0, output = 0, cached] = api.counts.map((names) =>
      names.split(" ").reduce((sum, name) => sum + countOf(usage, name), 0),
    );
    return { input, output, cached };
  }

  /** What counts for an answer that lacks its usage. */
  assumed(seconds = 0): Tokens {
    const [[most, ifLost], { input, cached }] = [this.call.estimates(), this.reported()];
    if (["queued", "in_progress"].includes(this.summary.status as string) && this.call.fields.background) return most;
    const [end, soFar] = [this.call.openEnd(), Math.max(ifLost.output, Math.floor(seconds) * PACE)];
    // The provider goes on, and a timeout means a long answer.
    if (!this.text && !this.call.fields.stream) return end ? { ...most, output: Math.min(soFar, end) } : most;
    const words = new TextEncoder().encode([...this.text.matchAll(TEXT)].map(([, text]) => text).join("")).length;
    // Most of a stream is the frames around its words.
    const size = this.isStream ? words : this.text.length;
    const known = Math.min(most.output, assumedOutput(this.call.model) * this.call.choices());
    const output = Math.min(known, this.isWhole ? Math.floor(size / 3) : soFar);
    return { input: Math.max(most.input, input), output: Math.max(output, Math.floor(words / 4)), cached };
  }

  /** Returns the tokens that a whole answer reports, and remembers them for later estimates. */
  tokens(): Tokens | undefined {
    const [{ api, model, fields }, { input, output, cached }] = [this.call, this.reported()];
    if (!(input + output) || !(this.isWhole || this.isOver)) return undefined;
    longest.set(model, Math.max(assumedOutput(model), output));
    if (responses.size >= RESPONSES_MAX) responses.clear();
    if (api.flavor === "responses")
      responses.set(JSON.stringify(fields.conversation ?? this.summary.id), input + output);
    return { input, output, cached };
  }
}
