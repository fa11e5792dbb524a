// What the plugins that `synod setup` writes use of their hosts. `cargo xtask test clients` runs them in the real ones.

declare module "@github/copilot-sdk/extension" {
  export function joinSession(options: object): Promise<{
    on(event: "assistant.turn_start" | "session.idle", listener: (event: { data?: { aborted?: boolean } }) => void): void;
    send(message: { prompt: string }): Promise<unknown>;
  }>;
}

declare namespace OpenCode {
  type Part = { type: string; text?: string };
  type Path = { path: { id: string | undefined } };

  /** The first version of the interface. */
  type Server = (input: {
    directory: string;
    client: {
      session: {
        get(request: Path): Promise<{ data?: { parentID?: string } }>;
        prompt(request: Path & { body: { agent?: string; parts: Part[] } }): Promise<unknown>;
      };
    };
  }) => Promise<{
    "chat.message"(input: { sessionID: string; agent?: string }): Promise<void>;
    "tool.execute.before"(input: { tool: string }, output: { args: unknown }): Promise<void>;
    "tool.execute.after"(input: { tool: string }, output: { output: string; content?: object[] }): Promise<void>;
    event(input: { event: { type: string; properties?: { sessionID?: string } } }): Promise<void>;
  }>;

  type ToolEvent = { tool: string; input: unknown; status: string; result: { content?: string | Part[] } };

  /** The second version. */
  type Setup = (context: {
    location: { directory: string };
    tool: { hook(name: "execute.before" | "execute.after", run: (event: ToolEvent) => Promise<void>): Promise<unknown> };
    session: {
      get(request: { sessionID: string }): Promise<{ parentID?: string; location?: { directory: string } }>;
      synthetic(request: { sessionID: string; text: string; delivery: "queue"; resume: boolean }): Promise<unknown>;
    };
    event: { subscribe(options: { signal: AbortSignal }): AsyncIterable<{ type: string; data: { sessionID: string } }> };
  }) => Promise<() => void>;
}
