// Layout components that all pages share.

import { time } from '../lib/format.js';
import { html, useEffect } from '../lib/html.js';

/** A page header. `parent` is the parent page as [URL, label], and the children are the page's actions. */
export function Header({ title, parent, note, children }) {
  useEffect(() => {
    document.title = `${title} · Milena`;
  }, [title]);
  return html`
    <div class="header">
      <div>
        ${parent && html`<a class="breadcrumb" href=${parent[0]}>${parent[1]}</a>`}
        <h1>${title}</h1>
        ${note && html`<p class="muted">${note}</p>`}
      </div>
      <div class="actions">${children}</div>
    </div>`;
}

export const Section = ({ title, actions, children }) => html`
  <section>
    <div class="heading"><h2>${title}</h2><div class="actions">${actions}</div></div>
    ${children}
  </section>`;

/** @param {{of: [label: string, value: any, note?: any][]}} properties */
export const Figures = ({ of }) => html`
  <dl class="figures">
    ${of.map(([label, value, note]) => html`<div><dt>${label}</dt><dd>${value}${note && html`<small>${note}</small>`}</dd></div>`)}
  </dl>`;

/** @param {{tone?: 'good'|'warning'|'critical'}} properties */
export const Badge = ({ tone = '', children }) => html`<span class="badge ${tone}">${children}</span>`;

/** Renders text, formatting the parts in `backticks` as code. */
export const TextWithCode = ({ of }) => of.split('`').map((part, i) => (i % 2 ? html`<code>${part}</code>` : part));

export const Failure = ({ of }) => of && html`<p class="notice critical" role="alert">${of.message}</p>`;

/** Shows a notice if a live view is loading, has failed, or is stale or incomplete. */
export function Status({ of: { view, failure } }) {
  if (!view) return failure ? html`<${Failure} of=${failure} />` : html`<p class="loading" role="status">Loading…</p>`;
  if (failure)
    return html`<p class="notice warning" role="alert">${failure.message}. Showing data from ${time(view.at_ms)} and retrying.</p>`;
  return (
    !view.complete &&
    html`<p class="notice warning" role="status">Not all nodes have sent a complete report. Some metrics and groups may be missing.</p>`
  );
}
