// The functions that `src/events.rs` imports, in a page or a web worker.

import init, { Page } from "/pkg/browser_tests.js";

const spin = (milliseconds) => {
  for (const end = performance.now() + milliseconds; performance.now() < end;);
};
globalThis.spin = spin;
globalThis.worked = 0;
globalThis.work = () => (spin(1), globalThis.worked++);
globalThis.keep = (key) => localStorage.setItem(key, "kept");

/** How long each event of IndexedDB keeps the thread before it wakes its future, as on a slow machine. */
globalThis.delay = 0;
const result = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => (spin(globalThis.delay), resolve(request.result));
    request.onerror = () => reject(request.error);
  });
const opening = indexedDB.open("notes");
opening.onupgradeneeded = () => opening.result.createObjectStore("notes");
const database = await result(opening);

globalThis.Transaction = class {
  #transaction = database.transaction("notes", "readwrite", { durability: "relaxed" });
  #notes = this.#transaction.objectStore("notes");
  #end = new Promise((resolve, reject) => {
    this.#transaction.oncomplete = () => resolve("committed");
    this.#transaction.onabort = () => reject(this.#transaction.error);
  });
  get = (key) => result(this.#notes.get(key));
  put = (key) => result(this.#notes.put("note", key));
  committed = () => this.#end;
};

await init();
globalThis.page = await Page.start();
