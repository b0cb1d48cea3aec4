// The login page. It accepts the same credentials as the Kafka listeners, and offers single sign-on if the node has a provider.

import { Field, Form } from '../components/form.js';
import { Failure, Header } from '../components/layout.js';
import { CONSOLE_URL, get, keepSignOn, logIn, NOTICE_KEY, openSession, signOnStep } from '../lib/api.js';
import { html, useEffect, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';

/** The sessionStorage key of a login that this tab has begun. No other tab can complete it, so a link cannot log the user in to another account. */
const PENDING_KEY = 'milena.pending-login';

function take(key) {
  const value = sessionStorage.getItem(key);
  sessionStorage.removeItem(key);
  return value;
}

async function beginSignOn() {
  const { url, pending } = await signOnStep('begin', { redirect_uri: CONSOLE_URL });
  sessionStorage.setItem(PENDING_KEY, JSON.stringify({ pending, route: location.hash }));
  location.assign(url);
}

async function completeSignOn() {
  const query = location.search.slice(1);
  const { pending = '', route = '' } = JSON.parse(take(PENDING_KEY)) ?? {};
  history.replaceState(null, '', CONSOLE_URL + route);
  keepSignOn(await signOnStep('complete', { pending, query }));
  await openSession();
}

export default function Login({ onDone }) {
  const [notice] = useState(() => take(NOTICE_KEY));
  const [{ isReturning, failure }, setState] = useState({ isReturning: new URLSearchParams(location.search).has('state') });
  const { result: methods } = useAsync(() => get('/login').catch(() => ({})), []);
  const isShown = methods && !isReturning;
  useEffect(() => {
    if (isReturning) completeSignOn().then(onDone, failure => setState({ failure }));
  }, []);
  useEffect(() => document.querySelector('main :is(button, input)')?.focus(), [isShown]);
  const submit = ({ user, password }) =>
    logIn(user, password).then(onDone, failure => {
      throw failure.status === 401 ? new Error('Invalid user name or password') : failure;
    });
  if (!isShown) return isReturning && html`<${Header} title="Logging in" />`;
  return html`
    <img src="icon.svg" alt="" width="40" />
    <${Header} title="Log in to Milena" note=${!methods.single_sign_on && 'Use the same credentials as your Kafka clients.'} />
    ${notice && html`<p class="notice warning" role="status">${notice}</p>`}
    ${
      methods.single_sign_on &&
      html`
      <button class="primary" onClick=${() => beginSignOn().catch(failure => setState({ failure }))}>Log in with single sign-on</button>`
    }
    <${Failure} of=${failure} />
    ${methods.single_sign_on && html`<p class="muted">Or use the same credentials as your Kafka clients.</p>`}
    <${Form} submit="Log in" onSubmit=${submit}>
      <${Field} label="User" name="user" autocomplete="username" />
      <${Field} label="Password" name="password" type="password" autocomplete="current-password" required hint="To use an OAuth token, enter it here and leave the user empty" />
    <//>
    <p class="muted">If the node was started with <code>--secure</code>, the admin password is in <code>client.properties</code> in the data directory.</p>`;
}
