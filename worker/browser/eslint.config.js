import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: "error", "no-var": "error" } },
  { files: ["tests/*.js"], languageOptions: { globals: globals.node } },
  {
    files: ["tests/*.test.js"],
    // Their counterparts in harness.js have timeouts.
    rules: { "no-restricted-imports": ["error", "node:test", "node:child_process"] },
  },
];
