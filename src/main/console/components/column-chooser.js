// Lets the user show fields of the records' values as columns. The choice is stored in the URL parameter `columns`.

import { html } from '../lib/html.js';
import { setQuery } from '../lib/route.js';
import { isJson } from './code.js';
import { Action, Field } from './form.js';

const OFFERED_MAX = 60;
const SAMPLES_MAX = 50;

export const chosenColumns = ({ columns = '' }) =>
  columns
    .split(',')
    .map(each => each.trim())
    .filter(Boolean);

const isObject = value => value !== null && typeof value === 'object' && !Array.isArray(value);

/** Returns the paths of an object's fields in the syntax of field filters, down to the second level. */
const paths = (object, parent = '') =>
  Object.entries(object)
    .filter(([name]) => /^[^,']+$/.test(name))
    .flatMap(([name, value]) => {
      const path = /^\w+$/.test(name) ? (parent && `${parent}.`) + name : `${parent}['${name}']`;
      return isObject(value) && !parent ? paths(value, path) : [path];
    });

function Choices({ records, chosen }) {
  const rows = records
    .slice(0, SAMPLES_MAX)
    .filter(({ value }) => isJson(value))
    .map(({ value }) => JSON.parse(value));
  const offered = [...new Set([...chosen, ...rows.filter(isObject).flatMap(row => paths(row))])].slice(0, OFFERED_MAX);
  return html`
    <div class="links">
      ${offered.map(path => html`<label key=${path} class="check"><input type="checkbox" name="field ${path}" value=${path} defaultChecked=${chosen.includes(path)} />${path}</label>`)}
    </div>
    <${Field} label="Other fields" name="others" placeholder="customer.address.city, items[0].price" hint="Choose up to 12 fields, or none to show the whole value." />`;
}

export const ColumnChooser = ({ records, query }) => html`
  <${Action} label="Columns" title="Show fields as columns" submit="Show" isReadOnly onSubmit=${fields => setQuery({ columns: Object.values(fields).filter(Boolean).join(',') })}>
    <${Choices} records=${records} chosen=${chosenColumns(query)} />
  <//>`;
