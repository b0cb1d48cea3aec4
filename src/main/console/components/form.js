// Components for operations that modify the cluster: a button, its dialog, and the error message if the node rejects the request.

import { session } from '../lib/api.js';
import { html, useId, useLayoutEffect, useRef, useState } from '../lib/html.js';
import { Failure } from './layout.js';

/** A labelled input. With `options` (pairs of [value, label]) it is a select, and with `rows` a text area. */
export function Field({ label, hint, options, value, ...rest }) {
  const initial = useRef(value).current; // Live updates of the page must not overwrite the user's input.
  const Input = rest.rows ? 'textarea' : 'input';
  return html`
    <label class="field">
      <span>${label}</span>
      ${
        options
          ? html`<select ...${rest}>${options.map(([each, text]) => html`<option value=${each} selected=${each === initial}>${text ?? each}</option>`)}</select>`
          : html`<${Input} defaultValue=${initial} autocomplete="off" autocapitalize="off" spellcheck=${false} ...${rest} />`
      }
      ${hint && html`<small>${hint}</small>`}
    </label>`;
}

/**
 * @param {object} properties
 * @param {(fields: object, previewed: any) => Promise} properties.onSubmit
 * @param {{run: (fields: object) => Promise, show: (result) => any, label?: string, isRejected?: (result) => boolean}} [properties.preview]
 *   a preview that is shown before the form can be submitted, and is required again after each edit or rejection
 */
export function Form({ submit, isDangerous, onSubmit, onCancel, preview, children }) {
  const [{ isBusy, failure, previewed }, setState] = useState({});
  const needsPreview = preview && (!previewed || preview.isRejected?.(previewed));
  const send = async event => {
    event.preventDefault();
    if (isBusy) return;
    const form = event.target;
    const read = () => Object.fromEntries(new FormData(form));
    const fields = read();
    setState({ isBusy: true, previewed });
    try {
      const result = await (needsPreview ? preview.run(fields) : onSubmit(fields, previewed));
      setState({ previewed: needsPreview && JSON.stringify(fields) === JSON.stringify(read()) && result });
    } catch (error) {
      setState({ failure: error });
    }
  };
  return html`
    <form onSubmit=${send} onInput=${() => setState({ isBusy })}>
      ${children}
      ${previewed && html`<div role="status">${preview.show(previewed)}</div>`}
      <${Failure} of=${failure} />
      <div class="actions">
        ${onCancel && html`<button type="button" onClick=${onCancel}>Cancel</button>`}
        <button class=${isDangerous && !needsPreview ? 'danger' : 'primary'} aria-disabled=${isBusy}>${needsPreview ? (preview.label ?? 'Preview') : submit}</button>
      </div>
    </form>`;
}

/** Shows a notification for five seconds. */
export function announce(text) {
  const toast = document.getElementById('toast');
  toast.textContent = text;
  setTimeout(() => toast.textContent === text && toast.replaceChildren(), 5000);
}

function Dialog({ title, onClose, onSubmit, ...form }) {
  const dialog = useRef();
  const id = useId();
  useLayoutEffect(() => dialog.current.showModal(), []);
  const close = () => dialog.current?.close();
  const submit = async (...args) => {
    const done = await onSubmit(...args);
    close();
    if (typeof done === 'string') announce(done);
  };
  return html`
    <dialog ref=${dialog} aria-labelledby=${id} onClose=${onClose}>
      <h2 id=${id}>${title}</h2>
      <${Form} ...${form} onSubmit=${submit} onCancel=${close} />
    </dialog>`;
}

/**
 * A button that opens a {@link Form} in a dialog. If `onSubmit` returns a string, it is shown as a notification. `onOpen` is awaited first.
 * A read-only console shows the button only if `isReadOnly` is set. If a live update turns the button into another action, such as Pause into
 * Resume, an open dialog keeps the action that the user chose.
 */
export function Action({ label, variant, title = label, submit = label, onOpen, isReadOnly, ...form }) {
  const [isOpen, setOpen] = useState(false);
  const chosen = useRef();
  if (!isOpen || chosen.current.label === label) chosen.current = { label, dialog: { title, submit, ...form } };
  return (
    (isReadOnly || !session.read_only) &&
    html`
    <button class=${variant} onClick=${() => (onOpen ? onOpen().then(() => setOpen(true)) : setOpen(true))}>${label}</button>
    ${isOpen && html`<${Dialog} ...${chosen.current.dialog} onClose=${() => setOpen(false)} />`}`
  );
}

/** A delete button that requires the user to type the resource's name. The children describe what will be lost. */
export function Delete({ kind, name, variant, onDelete, children }) {
  const confirm = async fields => {
    if (fields.name !== name) throw new Error(`The name does not match this ${kind}, so nothing was deleted`);
    await onDelete();
    return `Deleted ${kind} ${name}`;
  };
  return html`
    <${Action} label="Delete" variant=${variant} title="Delete ${kind} ${name}" isDangerous onSubmit=${confirm}>
      <p>${children}</p>
      <${Field} label="Type its name to confirm" name="name" required />
    <//>`;
}
