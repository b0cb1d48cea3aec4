// Lists the subjects in the schema registry.

import { Failure, Header, Status } from '../components/layout.js';
import { Register, TYPES } from '../components/register.js';
import { Filter, figure, matches, pageOf, Table } from '../components/table.js';
import { get, url } from '../lib/api.js';
import { count } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useAsync, useLive } from '../lib/live.js';
import { path } from '../lib/route.js';

const COLUMNS = [
  { label: 'Subject', cell: ({ subject }) => html`<a href=${path`#/schemas/${subject}`}>${subject}</a>` },
  { label: 'Format', cell: row => TYPES[row.schemaType ?? 'AVRO'] },
  figure('Latest version', 'version'),
  figure('ID', 'id', String),
];

function Subjects({ names, query }) {
  const { result, failure } = useAsync(async () => {
    const page = pageOf(
      names.filter(name => matches(name, query)),
      query,
    );
    return { ...page, rows: await Promise.all(page.rows.map(name => get(path`/subjects/${name}/versions/latest`))) };
  }, [names, query]);
  return html`
    <${Failure} of=${failure} />
    ${
      result &&
      html`
      <${Table} label="Subjects" columns=${COLUMNS} page=${result} id=${row => row.subject}>
        ${query.filter ? 'No subjects match the filter.' : html`No schemas yet. Configure your serializers with <code>schema.registry.url=${url('/').slice(0, -1)}</code>`}
      <//>`
    }`;
}

export default function Schemas({ query }) {
  const live = useLive('/live/changes');
  const { result: names, failure } = useAsync(
    async () => live.view && get('/subjects', { subjectPrefix: ':*:' }),
    [live.view?.schemas_offset],
  );
  return html`
    <${Header} title="Schemas" note=${names && count(names.length, 'subject')}><${Register} label="New schema" /><//>
    <div class="toolbar"><${Filter} label="Filter subjects" query=${query} /></div>
    <${Status} of=${live} />
    <${Failure} of=${failure} />
    ${names && html`<${Subjects} names=${names} query=${query} />`}`;
}
