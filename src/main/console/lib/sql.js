// Runs SQL scripts with ksqlDB's REST API, one statement at a time.

import { request, requestJson } from './api.js';
import { linesOf } from './live.js';

/** Limits that keep the page responsive. */
export const ROWS_MAX = 500;
const CELL_MAX = 1000;

const TOKEN = /(?<blank>\s+|--.*|\/\*[\s\S]*?\*\/)|'[^']*'?|"[^"]*"?|`[^`]*`?|\w+|[\s\S]/g;
const RETURNS_ROWS = /^(?:(?:SELECT|WITH|VALUES|PRINT)\b|\()/i;
const CHANGES_SESSION = /^(?:SET|UNSET|DEFINE|UNDEFINE)\b/i;
const DESCRIBES = /^(?:SHOW|LIST|DESCRIBE|EXPLAIN)\b/i;

/** Splits a script at the semicolons outside quotes and comments. `padded` makes the server report positions in the script. */
export function statementsOf(script) {
  const statements = [];
  let start;
  const endAt = end => {
    if (start === undefined) return;
    const text = script.slice(start, end).trimEnd();
    const before = script.slice(0, start).split('\n');
    statements.push({ text, padded: '\n'.repeat(before.length - 1) + ' '.repeat(before.at(-1).length) + text });
    start = undefined;
  };
  for (const token of script.matchAll(TOKEN)) {
    if (token[0] === ';') endAt(token.index);
    else if (!token.groups.blank) start ??= token.index;
  }
  endAt(script.length);
  return statements;
}

export const isReadOnly = ({ text }) => [RETURNS_ROWS, CHANGES_SESSION, DESCRIBES].some(pattern => pattern.test(text));

/** Returns the range of the token at a position that the server has reported. */
export function rangeAt(script, { line, column }) {
  const start = Math.min(script.length, script.split('\n', line - 1).reduce((sum, each) => sum + each.length + 1, 0) + column - 1);
  return [start, start + (/^(?:\w+|'[^'\n]*'|`[^`\n]*`|\S)/u.exec(script.slice(start))?.[0].length ?? 0)];
}

/** Keeps the digits of numbers, which JavaScript would round. */
const exact = (_, value, context) => (typeof value === 'number' && context ? JSON.rawJSON(context.source) : value);

function cell(value) {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return value === null ? null : text.length > CELL_MAX ? `${text.slice(0, CELL_MAX)}…` : text;
}

/** Adds a row to a result, or replaces or deletes the row with its key. Returns false if a one-shot query has too many rows. */
function addRow(result, { columns, tombstone }) {
  const { rows, key, isUnbounded } = result;
  const id = key ? JSON.stringify(key.map(index => columns[index])) : result.received;
  result.received++;
  if (key && tombstone) rows.delete(id);
  else rows.set(id, { id, cells: columns.map(cell), isDeleted: tombstone });
  if (rows.size <= ROWS_MAX) return true;
  rows.delete(isUnbounded ? rows.keys().next().value : id);
  result.isTruncated = true;
  return isUnbounded;
}

function begin(result, { columnNames, columnTypes, unbounded, keyIndexes }) {
  const isKeyHidden = keyIndexes?.some(index => index >= columnNames.length);
  Object.assign(result, {
    columns: columnNames.map((name, index) => ({ name, type: columnTypes[index] })),
    isUnbounded: unbounded,
    isChangelog: unbounded && isKeyHidden,
    key: unbounded && !isKeyHidden && keyIndexes,
    rows: new Map(),
    received: 0,
  });
}

/** The properties and variables of a user's statements. The server keeps no session, so each request carries them. */
export class Session {
  #properties = {};
  #variables = {};

  /** @param {string} [service] the server's ksql.service.id */
  constructor(service) {
    this.service = service;
  }

  /** Executes a statement, and calls `onChange` whenever it has added to `result`. */
  async run({ text, padded }, result, signal, onChange) {
    if (RETURNS_ROWS.test(text)) return this.#query(padded, result, signal, onChange);
    if (!CHANGES_SESSION.test(text)) {
      [result.entity] = await this.execute(padded, signal);
      return;
    }
    const entities = await this.execute(`${padded}\n; SHOW PROPERTIES; SHOW VARIABLES`, signal);
    const [{ properties }, { variables }] = entities.splice(-2);
    [result.entity] = entities;
    const changed = properties.find(({ name }) => name === result.entity?.property);
    if (changed) this.#properties[changed.name] = changed.value;
    this.#variables = Object.fromEntries(variables.map(({ name, value }) => [name, value]));
  }

  /** Executes statements that return no rows, and returns their results. */
  execute(sql, signal) {
    return requestJson('POST', '/ksql', this.#options(sql, signal));
  }

  #options(ksql, signal) {
    const body = { ksql, streamsProperties: this.#properties, sessionVariables: this.#variables };
    return { query: { service: this.service }, body, signal };
  }

  /** The response is a JSON array with one message per line. */
  async #query(sql, result, signal, onChange) {
    for await (const line of linesOf(await request('POST', '/query', this.#options(sql, signal)))) {
      if (!line) continue;
      const message = JSON.parse(line.slice(line.indexOf('{'), -1), line.startsWith('{"row"') ? exact : undefined);
      if (message.errorMessage) throw new Error(message.errorMessage.message);
      if (message.header) begin(result, message.header);
      if (message.warning) result.warnings.push(message.warning);
      if (message.finalMessage || (message.row && !addRow(result, message.row))) return;
      onChange();
    }
    throw new Error('The connection ended before the result was complete. Run the query again.');
  }
}
