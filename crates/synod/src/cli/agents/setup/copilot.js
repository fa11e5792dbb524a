// Written by `synod setup vscode`. To remove it: `synod setup vscode --remove --write`
// Wakes an idle session of the Copilot CLI when something waits for its agent.
import { execFile } from "node:child_process"
import { joinSession } from "@github/copilot-sdk/extension"

const PROGRAM = "@PROGRAM@"
const SPACE = ["@SPACE@"]

const session = await joinSession({})
/** @type {import("node:child_process").ChildProcess | undefined} */
let waiter

const stopWaiting = () => waiter?.kill()

session.on("assistant.turn_start", stopWaiting)
session.on("session.idle", (event) => {
  stopWaiting()
  // A session that a person has stopped must not start again.
  if (event.data?.aborted) return
  // Without the program there is only an error, and the session stays idle.
  waiter = execFile(PROGRAM, ["hook", "wake", ...SPACE], (error, text) => {
    if (!error && text.trim()) session.send({ prompt: text.trim() }).catch(() => {})
  })
  waiter.stdin?.on("error", () => {}).end()
})
process.on("exit", stopWaiting)
process.on("SIGTERM", () => process.exit())
