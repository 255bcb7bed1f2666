// Paths are relative to the crate, where scripts/check-inspector-page runs ESLint.

import js from "@eslint/js";
import globals from "globals";

const parsesHtml = ["innerHTML", "insertAdjacentHTML", "setHTMLUnsafe"];

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      eqeqeq: ["error", "smart"],
      "prefer-const": ["error", { destructuring: "all" }],
      "no-restricted-properties": ["error", ...parsesHtml.map((property) => ({ property, message: "Use dom.js." }))],
    },
  },
  { files: ["browser-tests/**"], languageOptions: { globals: globals.node } },
];
