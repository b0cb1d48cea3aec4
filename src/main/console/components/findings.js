// Lists diagnostic findings, each with its cause, start time and remedy. The node supplies the text.

import { ago, number, time } from '../lib/format.js';
import { html } from '../lib/html.js';
import { path, search } from '../lib/route.js';
import { Badge, TextWithCode } from './layout.js';

const PAGES = { node: 'cluster', topic: 'topics', group: 'groups' };

/** A pipeline of a worker group other than the default is named GROUP/NAME. */
function link(about, name) {
  if (about === 'query') return '#/sql';
  if (about !== 'pipeline') return path`#/${PAGES[about]}/${name}`;
  const [pipeline, group] = name.split('/').reverse();
  return path`#/pipelines/${pipeline}` + search({ group });
}

/** The node writes times in UTC, whereas the console shows them in the browser's zone. */
const withLocalTimes = text => text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, utc => time(Date.parse(utc)));

/** @param {{of: object[], nowMs: number, hasLinks?: boolean}} properties */
export const Findings = ({ of, nowMs, hasLinks }) =>
  of.length > 0 &&
  html`
  <ul class="card findings">
    ${of.map(
      ({ severity, about, title, cause, remedy, since_ms, names, names_count }) => html`
      <li>
        <${Badge} tone=${severity}>${severity}<//>
        <div>
          <p class="heading"><b>${title}</b><span class="muted">since ${time(since_ms)} (${ago(since_ms, nowMs)})</span></p>
          <p>${withLocalTimes(cause)}</p>
          ${remedy && html`<p class="muted"><${TextWithCode} of=${remedy} /></p>`}
          ${
            hasLinks &&
            html`
            <p class="links">
              ${names.map(name => html`<a href=${link(about, name)}>${about === 'node' && 'Node '}${name}</a>`)}
              ${names_count > names.length && html`<span class="muted">and ${number(names_count - names.length)} more</span>`}
            </p>`
          }
        </div>
      </li>`,
    )}
  </ul>`;
