// Displays the results of SQL statements, and the persistent queries.

import { count, duration, number, rate, time, words } from '../lib/format.js';
import { html } from '../lib/html.js';
import { ROWS_MAX } from '../lib/sql.js';
import { Code, indented, Text } from './code.js';
import { Badge } from './layout.js';
import { figure, Table } from './table.js';

const TONES = { RUNNING: 'good', STARTING: 'warning', ERROR: 'critical' };
const NUMBER_TYPE = /^(?:INTEGER|BIGINT|DOUBLE|DECIMAL)/;

const lastFailure = ({ queryErrors: [error] }) =>
  error && html`<span class="wrap-text">${time(error.timestamp)}: <${Text} of=${error.errorMessage} /></span>`;

export const QUERY_COLUMNS = [
  { label: 'Query', cell: query => html`<${Text} of=${query.id} />` },
  { label: 'State', cell: query => html`<${Badge} tone=${TONES[query.state]}>${words(query.state)}<//>` },
  figure('Lag', 'lag'),
  figure('Delay', 'delayMs', duration),
  figure('Rate', 'recordsPerSecond', rate),
  figure('Skipped', 'skippedRecords'),
  figure('Late', 'lateRecords'),
  figure('Errors', 'expressionErrors'),
  figure('Checkpoint age', 'checkpointAgeMs', duration),
  { label: 'Last failure', cell: lastFailure },
];

/** Shows a list of objects. `fields` maps each heading to a field name or to a function. */
function List({ of, fields }) {
  const columns = Object.entries(fields).map(([label, field]) => ({
    label,
    cell: row => html`<${Text} of=${String((typeof field === 'string' ? row[field] : field(row)) ?? '')} />`,
  }));
  return html`<${Table} label="Result" columns=${columns} rows=${of} id=${row => of.indexOf(row)}>There are none.<//>`;
}

const list = (of, fields) => html`<${List} of=${of} fields=${fields} />`;
const sources = of => list(of, { Name: 'name', Topic: 'topic', 'Key format': 'keyFormat', 'Value format': 'valueFormat' });
const columns = ({ fields }) => list(fields, { Column: 'name', Type: 'sqlType', Role: ({ type }) => type && words(type) });

const source = description => html`
  <p><b><${Text} of=${description.name} /></b>: ${description.type.toLowerCase()} on the topic ${description.topic}, in ${description.valueFormat}</p>
  ${columns(description)}
  ${description.extended && description.statement && html`<${Code} of=${description.statement} />`}`;

/** The views of the results of /ksql, by their field @type. */
const ENTITIES = {
  currentStatus: ({ commandStatus }) => html`<p class="notice good"><${Text} of=${commandStatus.message} /></p>`,
  streams: ({ streams }) => sources(streams),
  tables: ({ tables }) => sources(tables),
  kafka_topics: ({ topics }) => list(topics, { Name: 'name', Partitions: topic => topic.replicaInfo.length }),
  queries: ({ queries }) =>
    html`<${Table} label="Result" columns=${QUERY_COLUMNS} rows=${queries} id=${query => query.id}>There are none.<//>`,
  function_names: ({ functions }) => list(functions, { Name: 'name', Category: 'category' }),
  describe_function: ({ functions }) => list(functions, { Signature: 'signature', Description: 'description' }),
  properties: ({ properties }) => list(properties, { Name: 'name', Value: 'value' }),
  variables: ({ variables }) => list(variables, { Name: 'name', Value: 'value' }),
  type_list: ({ types }) => list(Object.entries(types), { Name: ([name]) => name, Type: ([, { type }]) => type }),
  sourceDescription: ({ sourceDescription }) => source(sourceDescription),
  source_descriptions: ({ sourceDescriptions }) => sourceDescriptions.map(source),
  queryDescription: ({ queryDescription: query }) => html`
    ${query.queryString && html`<${Code} of=${query.queryString} />`} ${columns(query)} <${Code} of=${query.executionPlan} />`,
};

const Entity = ({ of }) => ENTITIES[of['@type']]?.(of) ?? html`<${Code} of=${indented(JSON.stringify(of))} />`;

function summary({ rows, received, key, isChangelog, isTruncated, isUnbounded }) {
  if (isTruncated && !isUnbounded) return `Only the first ${ROWS_MAX} rows are shown. Use bin/milena sql to get all of them.`;
  if (isTruncated) return `Only the newest ${count(rows.size, 'row')} are shown, after ${number(received)} were received.`;
  if (isChangelog) return `${count(received, 'change')}. Select all key columns to see the rows update in place.`;
  return key ? `${count(rows.size, 'row')} after ${count(received, 'change')}` : count(rows.size, 'row');
}

function Rows({ of: result }) {
  const value = text => (text === null ? html`<i class="muted">NULL</i>` : html`<code class="sql-value"><${Text} of=${text} /></code>`);
  const columns = result.columns.map(({ name, type }, index) => ({
    label: html`<span title=${type}><${Text} of=${name} /></span>`,
    isNumber: NUMBER_TYPE.test(type),
    cell: row => value(row.cells[index]),
  }));
  if (result.isChangelog) columns.push({ label: 'Change', cell: row => (row.isDeleted ? 'Deleted' : 'Updated') });
  return html`
    <${Table} label="Rows" columns=${columns} rows=${[...result.rows.values()]} id=${row => row.id}>
      ${result.isDone ? 'No rows.' : 'Waiting for rows…'}
    <//>
    ${result.received > 0 && html`<p class="muted">${summary(result)}</p>`}`;
}

/** The result of one statement, which is named if the script has several. */
export const Result = ({ of, isNamed }) => html`
  <div class="sql-result">
    ${isNamed && html`<code class="muted sql-statement">${of.statement}</code>`}
    ${of.columns ? html`<${Rows} of=${of} />` : of.entity ? html`<${Entity} of=${of.entity} />` : of.isSuccess && html`<p class="notice good">Done.</p>`}
    ${of.warnings.map(warning => html`<p class="notice warning"><${Text} of=${warning} /></p>`)}
  </div>`;
