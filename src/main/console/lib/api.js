// All HTTP requests go through this module. The console uses only the public API, which docs/reference/http.md describes.

import { toBase64 } from './format.js';
import { search } from './route.js';

/** The sessionStorage key of the credentials. They are private to the tab and, unlike a cookie, are never sent with cross-site requests. */
const CREDENTIALS_KEY = 'milena.login';

/** The response of GET /session. */
export const session = {};

/** Returns the path of a resource of this cluster in the REST Proxy v3 API. */
export const v3 = path => `/v3/clusters/${session.cluster_id}${path}`;

/** Returns the URL of an API path. It is relative to the console's URL, so that it also works behind a reverse proxy with a path prefix. */
export const url = (path, query) => new URL(`..${path}${search(query)}`, location.origin + location.pathname).href;

const failure = (status, message, details) => Object.assign(new Error(message), { status, details });

/**
 * @param {{query?: object, body?: object|string, headers?: object, signal?: AbortSignal}} options a string body must already be JSON
 * @returns {Promise<Response>} on failure, rejected with the node's error message, its whole body as `details`, and a `status`, which is
 *   0 if the node did not respond
 */
export async function request(method, path, { query, body, headers, signal } = {}) {
  if (/\/\.\.?(\/|$)/.test(path)) throw failure(400, 'Browsers cannot request a resource named "." or "..". Use bin/milena instead.');
  const credentials = sessionStorage.getItem(CREDENTIALS_KEY);
  const response = await fetch(url(path, query), {
    method,
    signal,
    cache: 'no-store',
    body: typeof body === 'object' ? JSON.stringify(body) : body,
    headers: {
      'X-Requested-With': 'milena-console',
      ...(body && { 'Content-Type': 'application/json' }),
      ...(credentials && { Authorization: credentials }),
      ...headers,
    },
  }).catch(() => Promise.reject(failure(0, 'The node is not responding')));
  if (response.ok) return response;
  if (response.status === 401 && credentials && session.user) logOut(); // The password has changed or the token has expired.
  const errorBody = await response.json().catch(() => ({}));
  throw failure(response.status, errorBody.message ?? `The node responded with ${response.status} ${response.statusText}`, errorBody);
}

/** Parses JSON. An integer too large for a JavaScript number is returned as a string, which `number` formats without rounding. */
export function parse(json) {
  const exact = (_, value, context) => (Number.isInteger(value) && !Number.isSafeInteger(value) && context ? context.source : value);
  return JSON.parse(json, /\d{16}/.test(json) ? exact : undefined);
}

/** Sends a request like {@link request} and returns the parsed JSON response, or null if the body is empty. */
export async function requestJson(method, path, options) {
  const text = await (await request(method, path, options)).text();
  return text ? parse(text) : null;
}

export const get = (path, query) => requestJson('GET', path, { query });

/** Saves a response as a file. A link cannot carry credentials, so for an authenticated user the browser buffers the whole response first. */
export async function download(name, path, query) {
  const href = isLoggedIn() ? URL.createObjectURL(await (await request('GET', path, { query })).blob()) : url(path, query);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

export async function openSession(headers) {
  Object.assign(session, await requestJson('GET', '/session', { headers }));
}

export const isLoggedIn = () => sessionStorage.getItem(CREDENTIALS_KEY) !== null;

/** Authenticates with a user name and password. If `user` is empty, `secret` is an OAuth token. */
export async function logIn(user, secret) {
  const credentials = user ? `Basic ${toBase64(`${user}:${secret}`)}` : `Bearer ${secret}`;
  await openSession({ Authorization: credentials });
  sessionStorage.setItem(CREDENTIALS_KEY, credentials);
}

export function logOut() {
  sessionStorage.removeItem(CREDENTIALS_KEY);
  location.reload();
}
