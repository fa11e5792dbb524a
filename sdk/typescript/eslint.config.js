import js from "@eslint/js";
import { globalIgnores } from "eslint/config";
import ts from "typescript-eslint";

export default ts.config(
  globalIgnores(["dist", "plugins"]),
  js.configs.recommended,
  ts.configs.recommendedTypeChecked,
  { languageOptions: { parserOptions: { projectService: { allowDefaultProject: ["*.js", "bin/*.js"] } } } },
  {
    // Payloads are `any`, because their content belongs to the user.
    rules: {
      "@typescript-eslint/no-unsafe-assignment": "off",
      "@typescript-eslint/no-unsafe-return": "off",
      "@typescript-eslint/no-redundant-type-constituents": "off",
      "@typescript-eslint/no-unsafe-member-access": "off",
      "@typescript-eslint/no-unsafe-call": "off",
    },
  },
  {
    // The compiler knows the globals, and the test runner awaits its tests.
    files: ["bin/**", "test/**", "examples/**"],
    rules: { "no-undef": "off", "@typescript-eslint/no-floating-promises": "off" },
  },
  { files: ["*.js", "bin/*.js"], extends: [ts.configs.disableTypeChecked] },
);
