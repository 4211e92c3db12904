// Translates the page into the browser's language. As on the project's site, a translation maps the
// English text to its replacement, and `{}` stands for a value.
import german from "./words.de.js";

const TRANSLATIONS = new Map([["en", {}], ["de", german]]);
const preferred = navigator.languages.map((tag) => tag.split("-")[0].toLowerCase());

export const language = preferred.find((code) => TRANSLATIONS.has(code)) ?? "en";

export function t(english, ...values) {
  const texts = TRANSLATIONS.get(language);
  const text = Object.hasOwn(texts, english) ? texts[english] : english;
  return text.replaceAll("{}", () => values.shift() ?? "");
}

/** Translates the static texts. It must run before any text from elsewhere is inserted. */
export function translatePage() {
  document.documentElement.lang = language;
  const texts = document.createTreeWalker(document.documentElement, NodeFilter.SHOW_TEXT);
  while (texts.nextNode()) {
    const node = texts.currentNode;
    node.data = node.data.replace(/\S(.*\S)?/s, (text) => t(text.replace(/\s+/g, " ")));
  }
  for (const node of document.querySelectorAll("[aria-label]")) node.ariaLabel = t(node.ariaLabel);
}
