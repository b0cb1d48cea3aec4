// All lists. Filter, order and page are in the address, and mostly the node's work.
import { html, useEffect, useRef } from '../lib/html.js';
import { setQuery } from '../lib/address.js';
import { number } from '../lib/format.js';

export const PAGE_ROWS = 50;

/** The parameters of a page's address that its view takes. */
export const paging = ({ filter, sort, offset }) => ({ filter, sort, offset });

/** A page, as the node would make it, of rows that are all here. */
export function pageOf(rows, query) {
  const offset = Number(query.offset) < rows.length ? Number(query.offset) : 0;
  return { total: rows.length, offset, rows: rows.slice(offset, offset + PAGE_ROWS) };
}

/** Whether a text has what the page's filter asks for. */
export const matches = (text, query) => text.toLowerCase().includes((query.filter ?? '').toLowerCase());

/** A column of the numbers in one field of the rows. */
export const figure = (label, field, format = number) => ({
  label,
  field,
  isNumber: true,
  cell: row => html`<span class=${row[field] ? '' : 'muted'}>${format(row[field])}</span>`,
});

/** The same column, by whose field the node can sort. */
export const sorted = column => ({ ...column, sort: column.field });

/** A column of buttons. */
export const actions = cell => ({ label: html`<span class="unseen">Actions</span>`, isNumber: true, cell });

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
  const turn = (label, to, isThere) => html`<button aria-disabled=${!isThere} onClick=${() => isThere && setQuery({ offset: to || null })}>${label}</button>`;
  return total > rows.length && html`
    <div class="pager">
      <span class="muted">${number(offset + 1)}–${number(end)} of ${number(total)}</span>
      ${turn('Previous', Math.max(0, offset - PAGE_ROWS), offset > 0)} ${turn('Next', end, end < total)}
    </div>`;
}

/**
 * @param {object} properties
 * @param {{label: any, cell: (row) => any, sort?: string, isNumber?: boolean}[]} properties.columns
 * @param {{total: number, offset: number, rows: object[]}} [properties.page] or else all `rows`
 * @param {(row) => string} properties.id by which a row keeps the focus, and its dialog, while others move
 * @param {string} [properties.order] such as "-lag", where the user may choose it
 * @param {any} properties.children what to say where there is no row
 */
export function Table({ label, columns, page, rows = page.rows, id, order, children }) {
  if (!rows.length) return html`<div class="card empty">${children}</div>`;
  return html`
    <div class="card scrolls" role="group" aria-label=${label} tabindex="0">
      <table>
        <thead><tr>${columns.map(column => html`<${Heading} column=${column} order=${order} />`)}</tr></thead>
        <tbody>
          ${rows.map(row => html`
            <tr key=${id(row)}>${columns.map(column => html`<td class=${column.isNumber && 'number'}>${column.cell(row)}</td>`)}</tr>`)}
        </tbody>
      </table>
    </div>
    ${page && html`<${Pager} page=${page} />`}`;
}

/** Sets the address's `filter` once typing pauses. */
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

/** A parameter of the address that is there or not. */
export const Switch = ({ name, query, children }) => html`
  <label class="check">
    <input type="checkbox" checked=${name in query} onChange=${event => setQuery({ [name]: event.target.checked || null, offset: null })} />${children}
  </label>`;
