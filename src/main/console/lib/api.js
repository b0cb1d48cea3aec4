// All HTTP requests go through this module. The console uses only the public API, which docs/reference/http.md describes.

import { toBase64 } from './format.js';
import { search } from './route.js';

/** The sessionStorage key of the credentials. They are private to the tab and, unlike a cookie, are never sent with cross-site requests. */
const CREDENTIALS_KEY = 'milena.login';

/** The key of the rest of a single sign-on session: the response of the node, with the times in the browser's clock. */
const SIGN_ON_KEY = 'milena.sign-on';

/** The key of a message for the login page. */
export const NOTICE_KEY = 'milena.notice';

/** How long before its expiry a session is renewed, and how long a failed renewal is not repeated. */
const RENEWAL_LEAD_MS = 60_000;
const RENEWAL_PAUSE_MS = 5000;

/** The address to which the identity provider sends the browser back. */
export const CONSOLE_URL = location.origin + location.pathname;

/** The response of GET /session. */
export const session = {};

/** Returns the path of a resource of this cluster in the REST Proxy v3 API. */
export const v3 = path => `/v3/clusters/${session.cluster_id}${path}`;

/** Returns the URL of an API path. It is relative to the console's URL, so that it also works behind a reverse proxy with a path prefix. */
export const url = (path, query) => new URL(`..${path}${search(query)}`, CONSOLE_URL).href;

const failure = (status, message, details) => Object.assign(new Error(message), { status, details });

/**
 * @param {{query?: object, body?: object|string, headers?: object, signal?: AbortSignal}} options a string body must already be JSON
 * @returns {Promise<Response>} on failure, rejected with the node's error message, its whole body as `details`, and a `status`, which is
 *   0 if the node did not respond
 */
export async function request(method, path, options) {
  if (/\/\.\.?(\/|$)/.test(path)) throw failure(400, 'Browsers cannot request a resource named "." or "..". Use bin/milena instead.');
  const { renewsAt, expiresAt } = signOn();
  const renewed = Date.now() >= renewsAt && renew();
  if (Date.now() >= expiresAt - RENEWAL_PAUSE_MS) await renewed;
  let response = await send(method, path, options);
  if (response.status === 401 && (await renew())) response = await send(method, path, options); // The provider may have withdrawn a key.
  if (response.status === 401 && isLoggedIn() && session.user) leave('Your session has ended. Log in again.');
  return checked(response);
}

function send(method, path, { query, body, headers, signal } = {}) {
  const credentials = sessionStorage.getItem(CREDENTIALS_KEY);
  return fetch(url(path, query), {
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
}

async function checked(response) {
  if (response.ok) return response;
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
  forget();
  sessionStorage.setItem(CREDENTIALS_KEY, credentials);
}

/** Runs a step of single sign-on, which needs no credentials. */
export const signOnStep = async (step, body) => (await checked(await send('POST', `/login/${step}`, { body }))).json();

const signOn = () => JSON.parse(sessionStorage.getItem(SIGN_ON_KEY)) ?? {};

/** Stores a session that the step `complete` or `renew` has returned. */
export function keepSignOn(issued) {
  const expiresAt = Date.now() + issued.valid_ms;
  const renewsAt = expiresAt - Math.min(RENEWAL_LEAD_MS, issued.valid_ms / 2);
  sessionStorage.setItem(CREDENTIALS_KEY, `Session ${issued.session}`);
  sessionStorage.setItem(SIGN_ON_KEY, JSON.stringify({ ...issued, renewsAt, expiresAt }));
}

let renewing;

/** Renews the session, and returns whether that has succeeded. Requests share one attempt, because a provider may accept each refresh token only once. */
function renew() {
  const { renewal } = signOn();
  if (!renewal) return false;
  renewing ??= signOnStep('renew', { renewal })
    .catch(() => null)
    .then(issued => {
      renewing = undefined;
      if (signOn().renewal !== renewal) return false; // The user has logged out meanwhile.
      if (issued) keepSignOn(issued);
      else sessionStorage.setItem(SIGN_ON_KEY, JSON.stringify({ ...signOn(), renewsAt: Date.now() + RENEWAL_PAUSE_MS }));
      return Boolean(issued);
    });
  return renewing;
}

function forget() {
  sessionStorage.removeItem(CREDENTIALS_KEY);
  sessionStorage.removeItem(SIGN_ON_KEY);
}

function leave(notice = '') {
  forget();
  sessionStorage.setItem(NOTICE_KEY, notice);
  location.reload();
}

/** Forgets the credentials. A single sign-on session also ends on all nodes, and at the provider. */
export async function logOut() {
  const ending = signOn().session;
  forget();
  try {
    const ended = ending && (await signOnStep('end', { session: ending, redirect_uri: CONSOLE_URL }));
    if (ended?.url) location.assign(ended.url);
    else leave();
  } catch (failure) {
    leave(`This tab has forgotten your session, but it could not be ended: ${failure.message}. Log out at your identity provider too.`);
  }
}
