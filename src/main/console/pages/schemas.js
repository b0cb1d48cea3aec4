// Lists the subjects in the schema registry.
import { html } from '../lib/html.js';
import { path } from '../lib/address.js';
import { get, url } from '../lib/api.js';
import { count } from '../lib/format.js';
import { useAnswer, useLive } from '../lib/live.js';
import { Failure, Header, Status } from '../parts/layout.js';
import { Register, TYPES } from '../parts/register.js';
import { Filter, Table, figure, matches, pageOf } from '../parts/table.js';

const COLUMNS = [
  { label: 'Subject', cell: ({ subject }) => html`<a href=${path`#/schemas/${subject}`}>${subject}</a>` },
  { label: 'Format', cell: row => TYPES[row.schemaType ?? 'AVRO'] },
  figure('Latest version', 'version'),
  figure('ID', 'id', String),
];

function Subjects({ names, query }) {
  const { answer, failure } = useAnswer(async () => {
    const page = pageOf(names.filter(name => matches(name, query)), query);
    return { ...page, rows: await Promise.all(page.rows.map(name => get(path`/subjects/${name}/versions/latest`))) };
  }, [names, query]);
  return html`
    <${Failure} of=${failure} />
    ${answer && html`
      <${Table} label="Subjects" columns=${COLUMNS} page=${answer} id=${row => row.subject}>
        ${query.filter ? 'No subjects match the filter.' : html`No schemas yet. Configure your serializers with <code>schema.registry.url=${url('/').slice(0, -1)}</code>`}
      <//>`}`;
}

export default function Schemas({ query }) {
  const live = useLive('/live/changes');
  const { answer: names, failure } = useAnswer(async () => live.view && get('/subjects', { subjectPrefix: ':*:' }), [live.view?.schemas_offset]);
  return html`
    <${Header} title="Schemas" note=${names && count(names.length, 'subject')}><${Register} label="New schema" /><//>
    <div class="toolbar"><${Filter} label="Filter subjects" query=${query} /></div>
    <${Status} of=${live} />
    <${Failure} of=${failure} />
    ${names && html`<${Subjects} names=${names} query=${query} />`}`;
}
