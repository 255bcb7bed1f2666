// Requests to the inspector, with the token.

/** The path of the page as a folder: a router or a proxy may serve it with or without the last slash. */
const BASE = location.pathname.replace(/\/?$/, "/");
const TOKEN_KEY = `zctor-token ${BASE}`;
const TIME_LIMIT_MS = 15_000;

/** The node that the page shows, unless that is the one that serves it. */
export const OTHER_NODE = new URLSearchParams(location.search).get("node");

let token = "";

export class RequestError extends Error {
  /** @param {number} status 0 if no answer came @param {string} text */
  constructor(status, text) {
    super(text);
    this.status = status;
  }
}

/**
 * Sets the token, or without one restores that of this tab.
 * @param {string} [given]
 */
export function useToken(given) {
  token = given ?? token;
  try {
    if (given) sessionStorage.setItem(TOKEN_KEY, given);
    else token = sessionStorage.getItem(TOKEN_KEY) ?? "";
  } catch {
    // Without storage the token lasts until the next reload.
  }
}

/** Takes the token out of the address, where screenshots and copied links would show it. */
export function takeTokenFromAddress() {
  const [, given, view] = /^#token=([^&]+)&?(.*)/.exec(location.hash) ?? [];
  useToken(given);
  if (given) history.replaceState(null, "", location.pathname + location.search + (view && `#${view}`));
}

export function hasToken() {
  return token !== "";
}

/** @param {string} path below `api/` @param {string} method @param {AbortSignal} signal */
export async function request(path, method = "GET", signal = AbortSignal.timeout(TIME_LIMIT_MS)) {
  if (/[^ -~]/.test(token)) throw new RequestError(401, "A token has only ASCII characters.");
  const url = new URL(`${location.protocol}//${location.host}${BASE}api/${path}`);
  if (OTHER_NODE && path !== "nodes") url.searchParams.set("node", OTHER_NODE);
  const response = await fetch(url, {
    method,
    cache: "no-store",
    headers: { "X-Zctor-Inspector": "1", ...(token && { Authorization: `Bearer ${token}` }) },
    signal,
  }).catch(() => {
    throw new RequestError(0, "The inspector does not answer: the program has ended, or cannot be reached.");
  });
  if (response.ok) return response;
  const body = await response.json().catch(() => null);
  // The token does not help against the login of a router or proxy in front of the inspector.
  if (response.status === 401 && body?.error !== "token")
    throw new Error("The server in front of the inspector wants a login (status 401): reload the page.");
  throw new RequestError(response.status, body?.text ?? `The server answers with status ${response.status}.`);
}

/** @template T @param {string} path @param {string} [method] @returns {Promise<T>} */
export async function json(path, method) {
  return (await request(path, method)).json();
}
