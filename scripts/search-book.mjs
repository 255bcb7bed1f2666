// Prints the address of the first hit of each question, as the search box of the built book finds it.
//
//     node scripts/search-book.mjs target/book "how do I time out an ask?"

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { argv } from "node:process";
import { createContext, runInContext } from "node:vm";

/**
 * The globals that the book's scripts define.
 * @typedef {object} Globals
 * @property {{Index: {load(index: object): Index}}} elasticlunr
 * @property {{index: object, search_options: object, doc_urls: string[]}} search
 */

/** @typedef {{search(question: string, options: object): {ref: string}[]}} Index */

/**
 * Runs the book's search library and its index, as a browser does.
 * @param {string} book
 * @returns {Globals}
 */
function load(book) {
  const window = createContext({ search: {} });
  window.window = window;
  for (const file of readdirSync(book).filter((name) => /^(elasticlunr|searchindex).*\.js$/.test(name))) {
    runInContext(readFileSync(join(book, file), "utf8"), window);
  }
  return /** @type {Globals} */ (window);
}

const [book, ...questions] = argv.slice(2);
const { elasticlunr, search } = load(book);
const index = elasticlunr.Index.load(search.index);
for (const question of questions) {
  const hit = index.search(question, search.search_options).at(0);
  console.log(hit ? search.doc_urls[Number(hit.ref)] : "nothing");
}
