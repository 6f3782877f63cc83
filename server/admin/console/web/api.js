// Requests to /api/v1. All addresses are relative, so that a reverse proxy can serve the console under any path.

// Matches one string, number, word or punctuation mark of a JSON text.
export const JSON_TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[\w.+-]+|\S/g;

// The response of GET /api/v1/console. main.js fills it before the first screen opens.
export const session = { writable: false };

// Parses JSON. An integer that a Number cannot hold exactly, such as a large offset, becomes a string of digits.
function parse(text) {
  const isInexact = (token) => /^-?\d{16,}$/.test(token) && !Number.isSafeInteger(Number(token));
  return JSON.parse(text.replace(JSON_TOKEN, (token) => (isInexact(token) ? `"${token}"` : token)));
}

// Browsers remove the segments "." and ".." from a path, and both are valid names of groups and users.
function address(segments, query) {
  const parameters = new URLSearchParams(Object.entries(query).filter(([, value]) => value !== undefined));
  const path = segments.map((segment) => {
    if (!/^\.{0,2}$/.test(segment)) return encodeURIComponent(segment);
    parameters.set("name", segment);
    return "-";
  });
  const search = String(parameters).replaceAll("+", "%20");
  return `api/v1/${path.join("/")}${search && "?"}${search}`;
}

// Kafka's name of an error is shown only if the reason says no more than that a request has failed.
export function inPlainWords(code, reason) {
  if (!code || !/^The request for .* failed\.$/.test(reason)) return reason;
  return code.endsWith("_AUTHORIZATION_FAILED") ? reason.replace(/failed\.$/, "is not allowed for this user.") : `${reason} (${code})`;
}

// Browsers forget the password of Basic authentication only when a request with another one is rejected. Returns
// whether that has happened: a client certificate stays valid.
export function signOut() {
  return new Promise((resolve) => {
    const request = new XMLHttpRequest();
    request.open("GET", new URL("api/v1/console", location.origin + location.pathname), true, "signed-out", "-");
    request.onloadend = () => resolve(request.status === 401);
    request.send();
  });
}

// Returns the body of the response. If the request fails, throws an Error with the server's `code` and `reason`.
export async function fetchText(url, options) {
  let response;
  try {
    // fetch() rejects a relative address if the address of the page contains a user name.
    response = await fetch(new URL(url, location.origin + location.pathname), options);
  } catch (error) {
    throw error.name === "AbortError" ? error : new Error("The node does not respond.");
  }
  const text = await response.text();
  if (response.ok) return text;
  const isJson = response.headers.get("Content-Type")?.startsWith("application/json");
  const { error, code } = isJson ? JSON.parse(text) : { error: text };
  const reason = error || `HTTP status ${response.status}`;
  throw Object.assign(new Error(inPlainWords(code, reason)), { code, reason });
}

export async function get(view, segments, query = {}) {
  return parse(await fetchText(address(segments, query), { signal: view.signal }));
}

export async function send(method, segments, body = {}) {
  // The second header shows that this page has sent the request, also if a reverse proxy replaces Host.
  const headers = { "Content-Type": "application/json", "X-Requested-With": "fetch" };
  return parse(await fetchText(address(segments, {}), { method, headers, body: JSON.stringify(body) }));
}
