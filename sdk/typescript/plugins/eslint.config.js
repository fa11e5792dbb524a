// For JavaScript outside of this folder: the plugins that `synod setup` writes, the client without an SDK, and the benchmark.
import js from "@eslint/js";

const globals = ["AbortController", "AbortSignal", "TextDecoderStream", "console", "crypto", "fetch", "process"];

export default [
  js.configs.recommended,
  { languageOptions: { globals: Object.fromEntries(globals.map((name) => [name, "readonly"])) } },
];
