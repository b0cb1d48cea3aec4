// The only fetch. The console has no API of its own: docs/http.md describes all that it asks for.
import { search } from './address.js';
import { toBase64 } from './format.js';

/** The login is this tab's alone, and no cookie: no other site can have the browser send it. */
const LOGIN = 'milena.login';

/** What GET /session said. */
export const session = {};

/** Where the REST Proxy's version 3 has this cluster. */
export const v3 = path => `/v3/clusters/${session.cluster_id}${path}`;

/** The port's root is above the console, wherever a proxy has put that. */
export const url = (path, query) => new URL(`..${path}${search(query)}`, location.origin + location.pathname).href;

const failure = (status, message) => Object.assign(new Error(message), { status });

/**
 * @param {{query?: object, body?: object|string, headers?: object, signal?: AbortSignal}} options a body that is text is JSON already
 * @returns {Promise<Response>} rejected with the node's own words and a `status`, which is 0 if it did not answer
 */
export async function request(method, path, { query, body, headers, signal } = {}) {
  if (/\/\.\.?(\/|$)/.test(path)) throw failure(400, 'Browsers cannot ask for a name of one or two dots: use bin/milena');
  const login = sessionStorage.getItem(LOGIN);
  const response = await fetch(url(path, query), {
    method,
    signal,
    cache: 'no-store',
    body: typeof body === 'object' ? JSON.stringify(body) : body,
    headers: {
      'X-Requested-With': 'milena-console',
      ...(body && { 'Content-Type': 'application/json' }),
      ...(login && { Authorization: login }),
      ...headers,
    },
  }).catch(() => Promise.reject(failure(0, 'The node does not answer')));
  if (response.ok) return response;
  if (response.status === 401 && login && session.user) logOut(); // The password was changed, or the token is over.
  const said = await response.json().catch(() => ({}));
  throw failure(response.status, said.message ?? `The node answers ${response.status} ${response.statusText}`);
}

/** Parses JSON. An integer that a JavaScript number would round stays text, which `number` formats with all its digits. */
export function parse(json) {
  const exact = (_, value, context) => (Number.isInteger(value) && !Number.isSafeInteger(value) && context ? context.source : value);
  return JSON.parse(json, /\d{16}/.test(json) ? exact : undefined);
}

/** As {@link request}, and yields the JSON of the response if it has any. */
export async function ask(method, path, options) {
  const text = await (await request(method, path, options)).text();
  return text ? parse(text) : null;
}

export const get = (path, query) => ask('GET', path, { query });

/** Saves an answer as a file. A link cannot carry our login: with one, the browser gathers all of it first. */
export async function download(name, path, query) {
  const href = isLoggedIn() ? URL.createObjectURL(await (await request('GET', path, { query })).blob()) : url(path, query);
  Object.assign(document.createElement('a'), { href, download: name }).click();
  URL.revokeObjectURL(href);
}

export async function openSession(headers) {
  Object.assign(session, await ask('GET', '/session', { headers }));
}

export const isLoggedIn = () => sessionStorage.getItem(LOGIN) !== null;

/** Without a user the secret is an OAuth token. */
export async function logIn(user, secret) {
  const login = user ? `Basic ${toBase64(`${user}:${secret}`)}` : `Bearer ${secret}`;
  await openSession({ Authorization: login });
  sessionStorage.setItem(LOGIN, login);
}

export function logOut() {
  sessionStorage.removeItem(LOGIN);
  location.reload();
}
