// The headers `tracestate` and `baggage` as the objects that OpenTelemetry keeps in its context. None of them changes.

interface Entry {
  value: string;
  /** Its properties. */
  metadata?: { toString(): string } | undefined;
}

/** The state of a trace. */
export class TraceState {
  private readonly entries: string[];

  constructor(header: string) {
    this.entries = header.split(",").flatMap((entry) => entry.trim() || []);
  }

  get(key: string): string | undefined {
    return this.entries.find((entry) => entry.startsWith(`${key}=`))?.slice(key.length + 1);
  }

  set(key: string, value: string): TraceState {
    return new TraceState(`${key}=${value},${this.unset(key).serialize()}`);
  }

  unset(key: string): TraceState {
    return new TraceState(this.entries.filter((entry) => !entry.startsWith(`${key}=`)).join());
  }

  serialize(): string {
    return this.entries.join();
  }
}

/** The baggage of a trace. */
export class Baggage {
  private readonly entries: Map<string, Entry>;

  constructor(entries: [string, Entry][] = []) {
    this.entries = new Map(entries);
  }

  getEntry(key: string): Entry | undefined {
    return this.entries.get(key);
  }

  getAllEntries(): [string, Entry][] {
    return [...this.entries];
  }

  setEntry(key: string, entry: Entry): Baggage {
    return new Baggage([...this.entries, [key, entry]]);
  }

  removeEntry(key: string): Baggage {
    return this.removeEntries(key);
  }

  removeEntries(...keys: string[]): Baggage {
    return new Baggage(this.getAllEntries().filter(([key]) => !keys.includes(key)));
  }

  clear(): Baggage {
    return new Baggage();
  }
}

/** Converts each item, and leaves out those that are no valid Unicode. */
function converted<From, To>(items: From[], convert: (item: From) => To[]): To[] {
  return items.flatMap((item) => {
    try {
      return convert(item);
    } catch {
      return [];
    }
  });
}

export function readBaggage(header: string): Baggage {
  const entry = (text: string): [string, Entry][] => {
    const [, key, value = "", metadata] = /^([^=;]+)=([^;]*)(?:;(.*))?$/.exec(text.trim()) ?? [];
    return key ? [[decodeURIComponent(key.trim()), { value: decodeURIComponent(value.trim()), metadata }]] : [];
  };
  return new Baggage(converted(header.split(","), entry));
}

export function writeBaggage(baggage?: Baggage): string {
  return converted(baggage?.getAllEntries() ?? [], ([key, { value, metadata }]) => [
    `${encodeURIComponent(key)}=${encodeURIComponent(value)}${metadata ? `;${metadata.toString()}` : ""}`,
  ]).join();
}
