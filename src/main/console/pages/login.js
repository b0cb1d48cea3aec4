// By the users of the Kafka listeners.
import { html, useEffect } from '../lib/html.js';
import { logIn } from '../lib/api.js';
import { Field, Form } from '../parts/form.js';
import { Header } from '../parts/layout.js';

export default function Login({ onDone }) {
  useEffect(() => document.querySelector('input').focus(), []);
  const submit = ({ user, password }) => logIn(user, password).then(onDone, failure => {
    throw failure.status === 401 ? new Error('This user or password is wrong') : failure;
  });
  return html`
    <img src="icon.svg" alt="" width="40" />
    <${Header} title="Log in to Milena" note="With the same user as your Kafka clients." />
    <${Form} submit="Log in" onSubmit=${submit}>
      <${Field} label="User" name="user" autocomplete="username" />
      <${Field} label="Password" name="password" type="password" autocomplete="current-password" required hint="Or an OAuth token, without a user" />
    <//>
    <p class="muted">After <code>start --secure</code>, the password of admin is in the data directory's <code>client.properties</code>.</p>`;
}
