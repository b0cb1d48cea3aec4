// The login page. It accepts the same credentials as the Kafka listeners.

import { Field, Form } from '../components/form.js';
import { Header } from '../components/layout.js';
import { logIn } from '../lib/api.js';
import { html, useEffect } from '../lib/html.js';

export default function Login({ onDone }) {
  useEffect(() => document.querySelector('input').focus(), []);
  const submit = ({ user, password }) =>
    logIn(user, password).then(onDone, failure => {
      throw failure.status === 401 ? new Error('Invalid user name or password') : failure;
    });
  return html`
    <img src="icon.svg" alt="" width="40" />
    <${Header} title="Log in to Milena" note="Use the same credentials as your Kafka clients." />
    <${Form} submit="Log in" onSubmit=${submit}>
      <${Field} label="User" name="user" autocomplete="username" />
      <${Field} label="Password" name="password" type="password" autocomplete="current-password" required hint="To use an OAuth token, enter it here and leave the user empty" />
    <//>
    <p class="muted">If the node was started with <code>--secure</code>, the admin password is in <code>client.properties</code> in the data directory.</p>`;
}
