// Written by `synod setup opencode`. To remove it: `synod setup opencode --remove --write`
// Supports both versions of OpenCode's plugin interface: `server` for the first, `setup` for the second.
import { spawn } from "node:child_process"

const PROGRAM = "@PROGRAM@"
const INSIST = ["@INSIST@"]
const SPACE = ["@SPACE@"]

// Without the program, locks are not checked and nothing is blocked.
/** @type {(name: string, words: string[], event: object) => Promise<{ code: number | null, out: string, err: string }>} */
const hook = (name, words, event) =>
  new Promise((done) => {
    const child = spawn(PROGRAM, ["hook", name, "--client", "opencode", ...words, ...SPACE])
    let out = ""
    let err = ""
    child.stdout.on("data", (text) => (out += text))
    child.stderr.on("data", (text) => (err += text))
    child.stdin.on("error", () => {})
    child.on("error", () => done({ code: 0, out: "", err: "" }))
    child.on("close", (code) => done({ code, out: out.trim(), err: err.trim() }))
    child.stdin.end(JSON.stringify(event))
    // This hook waits for a long time, and must not keep OpenCode from exiting.
    /** @type {{ on: unknown, unref?: () => void }[]} */
    const handles = [child, child.stdout, child.stderr]
    if (name === "wake") for (const handle of handles) handle.unref?.()
  })

/** @type {(tool: string, args: unknown, cwd: string) => Promise<void>} */
const before = async (tool, args, cwd) => {
  const said = await hook("pre-edit", INSIST, { tool_name: tool, tool_input: args, cwd })
  if (said.code === 2) throw new Error(said.err)
}

/** @type {(tool: string, cwd: string) => Promise<string>} */
const after = async (tool, cwd) => (await hook("post-shell", INSIST, { tool_name: tool, cwd })).out

// Sends what waits now, or else what comes while the session is idle.
/** @type {(cwd: string, send: (text: string) => unknown) => Promise<unknown>} */
const idle = async (cwd, send) => {
  const { out } = await hook("idle", [], { cwd })
  if (out) return send(out)
  hook("wake", [], { cwd })
    .then((woken) => woken.out && send(woken.out))
    .catch(() => {})
}

/** @type {OpenCode.Server} */
const server = async ({ client, directory }) => {
  // Sessions that a person or an error stopped; they must not start again.
  const stopped = new Set()
  // A prompt without an agent would switch the session to the default one, and so end plan mode.
  const agents = new Map()
  return {
    "chat.message": async ({ sessionID, agent }) => {
      agents.set(sessionID, agent)
      // Ends the hook that waits.
      await hook("turn", [], { cwd: directory })
    },
    "tool.execute.before": (input, output) => before(input.tool, output.args, directory),
    "tool.execute.after": async (input, output) => {
      const text = await after(input.tool, directory)
      if (!text) return
      // The result of an MCP server has parts.
      if (output.content) output.content.push({ type: "text", text })
      else output.output = `${output.output}\n${text}`
    },
    event: async ({ event }) => {
      const id = event.properties?.sessionID
      if (event.type === "session.error") stopped.add(id)
      if (event.type !== "session.idle" || stopped.delete(id)) return
      if ((await client.session.get({ path: { id } })).data?.parentID) return
      await idle(directory, (text) =>
        client.session.prompt({ path: { id }, body: { agent: agents.get(id), parts: [{ type: "text", text }] } }),
      )
    },
  }
}

/** @type {OpenCode.Setup} */
const setup = async (ctx) => {
  // One service handles all directories, and calls `setup` for each.
  const cwd = ctx.location.directory
  await ctx.tool.hook("execute.before", (event) => before(event.tool, event.input, cwd))
  await ctx.tool.hook("execute.after", async (event) => {
    const text = event.status === "completed" ? await after(event.tool, cwd) : ""
    if (!text) return
    const { content = "" } = event.result
    const parts = typeof content === "string" ? [{ type: "text", text: content }] : content
    event.result = { ...event.result, content: [...parts, { type: "text", text }] }
  })
  /** @param {string} sessionID */
  const ended = async (sessionID) => {
    // Every instance gets the events of all sessions.
    const session = await ctx.session.get({ sessionID })
    if (session.parentID || session.location?.directory !== cwd) return
    await idle(cwd, (text) => ctx.session.synthetic({ sessionID, text, delivery: "queue", resume: true }))
  }
  const unloaded = new AbortController()
  const listen = async () => {
    for await (const event of ctx.event.subscribe({ signal: unloaded.signal })) {
      if (event.type === "session.execution.interrupted") await hook("turn", [], { cwd })
      if (event.type === "session.execution.succeeded") await ended(event.data.sessionID).catch(() => {})
    }
  }
  listen().catch(() => {})
  return () => unloaded.abort()
}

export default { id: "synod", server, setup }
