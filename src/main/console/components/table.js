// Tables and their controls. The filter, sort order and page are stored in the URL and are usually applied by the node.

import { number } from '../lib/format.js';
import { html, useEffect, useRef } from '../lib/html.js';
import { setQuery } from '../lib/route.js';

export const PAGE_ROWS = 50;

/** Selects the URL parameters that are passed on to a live view. */
export const paging = ({ filter, sort, offset }) => ({ filter, sort, offset });

/** Paginates rows in the browser, and returns a page in the same shape as the node does. */
export function pageOf(rows, query) {
  const offset = Number(query.offset) < rows.length ? Number(query.offset) : 0;
  return { total: rows.length, offset, rows: rows.slice(offset, offset + PAGE_ROWS) };
}

/** Checks whether a text contains the page's filter string, ignoring case. */
export const matches = (text, query) => text.toLowerCase().includes((query.filter ?? '').toLowerCase());

/** Returns a column that shows a numeric field of each row. */
export const figure = (label, field, format = number) => ({
  label,
  field,
  isNumber: true,
  cell: row => html`<span class=${row[field] ? '' : 'muted'}>${format(row[field])}</span>`,
});

/** Makes a column sortable by its field. The node does the sorting. */
export const sorted = column => ({ ...column, sort: column.field });

/** Returns a column of action buttons. */
export const actions = cell => ({ label: html`<span class="visually-hidden">Actions</span>`, isNumber: true, cell });

function Heading({ column: { label, sort, isNumber }, order }) {
  if (!sort || order === undefined) return html`<th class=${isNumber && 'number'}>${label}</th>`;
  const [first, second] = isNumber ? [`-${sort}`, sort] : [sort, `-${sort}`];
  return html`
    <th class=${isNumber && 'number'} aria-sort=${order === sort ? 'ascending' : order === `-${sort}` ? 'descending' : undefined}>
      <button onClick=${() => setQuery({ sort: order === first ? second : first, offset: null })}>${label}</button>
    </th>`;
}

export function Pager({ page: { total, offset, rows } }) {
  const end = offset + rows.length;
  const pageButton = (label, to, isEnabled) =>
    html`<button aria-disabled=${!isEnabled} onClick=${() => isEnabled && setQuery({ offset: to || null })}>${label}</button>`;
  return (
    total > rows.length &&
    html`
    <div class="pager">
      <span class="muted">${number(offset + 1)}–${number(end)} of ${number(total)}</span>
      ${pageButton('Previous', Math.max(0, offset - PAGE_ROWS), offset > 0)} ${pageButton('Next', end, end < total)}
    </div>`
  );
}

/**
 * @param {object} properties
 * @param {{label: any, cell: (row) => any, sort?: string, isNumber?: boolean}[]} properties.columns
 * @param {{total: number, offset: number, rows: object[]}} [properties.page] omit it and pass `rows` for a table without pagination
 * @param {(row) => string} properties.id returns a stable key, so that a row keeps its focus and open dialog when rows are reordered
 * @param {string} [properties.order] the current sort order, such as "-lag"; omit it to disable sorting
 * @param {any} properties.children the message for an empty table
 */
export function Table({ label, columns, page, rows = page.rows, id, order, children }) {
  if (!rows.length) return html`<div class="card empty">${children}</div>`;
  // On a phone, each row of a wide table becomes a block of labelled values. That needs labels that are plain text.
  const isStacked = columns.length > 4 && typeof columns[0].label === 'string';
  return html`
    <div class="card scrollable ${isStacked ? 'stacked' : ''}" role="group" aria-label=${label} tabindex="0">
      <table>
        <thead><tr>${columns.map(column => html`<${Heading} column=${column} order=${order} />`)}</tr></thead>
        <tbody>
          ${rows.map(
            row => html`
            <tr key=${id(row)}>${columns.map(column => html`<td class=${column.isNumber && 'number'} data-label=${typeof column.label === 'string' ? column.label : undefined}>${column.cell(row)}</td>`)}</tr>`,
          )}
        </tbody>
      </table>
    </div>
    ${page && html`<${Pager} page=${page} />`}`;
}

/** A search box that sets the `filter` URL parameter when the user pauses typing. */
export function Filter({ label, query }) {
  const input = useRef();
  const timer = useRef();
  useEffect(() => () => clearTimeout(timer.current), []);
  useEffect(() => {
    if (document.activeElement !== input.current) input.current.value = query.filter ?? '';
  }, [query.filter]);
  const typed = () => {
    clearTimeout(timer.current);
    timer.current = setTimeout(() => setQuery({ filter: input.current.value, offset: null }), 150);
  };
  return html`<input ref=${input} type="search" aria-label=${label} placeholder=${label} aria-keyshortcuts="/" onInput=${typed} />`;
}

/** A checkbox that adds or removes a URL parameter. */
export const Switch = ({ name, query, children }) => html`
  <label class="check">
    <input type="checkbox" checked=${name in query} onChange=${event => setQuery({ [name]: event.target.checked || null, offset: null })} />${children}
  </label>`;
