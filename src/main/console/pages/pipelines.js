// Lists the connectors that run on Kafka Connect workers.

import { Header, Status } from '../components/layout.js';
import { CAUSE, delay, NewPipeline, pipelineUrl, STATUS_COLUMNS } from '../components/pipeline.js';
import { Filter, figure, matches, pageOf, Table } from '../components/table.js';
import { count } from '../lib/format.js';
import { html } from '../lib/html.js';
import { usePolled } from '../lib/live.js';

export default function Pipelines({ query }) {
  const { group } = query;
  const live = usePolled('/pipelines', { group });
  const { pipelines = [], workers = [] } = live.view ?? {};
  const columns = [
    { label: 'Pipeline', cell: ({ name }) => html`<a href=${pipelineUrl(name, group)}>${name}</a>` },
    { label: 'Type', cell: row => row.type },
    ...STATUS_COLUMNS,
    { label: 'Delay', isNumber: true, cell: delay },
    figure('Skipped', 'skipped'),
    figure('Dead letters', 'dead_letters'),
    CAUSE,
  ];
  return html`
    <${Header} title="Pipelines" note=${workers.length > 0 && `${count(pipelines.length, 'pipeline')} on ${count(workers.length, 'worker')}`}>
      ${live.view && html`<${NewPipeline} group=${group} />`}
    <//>
    <div class="toolbar"><${Filter} label="Filter pipelines" query=${query} /></div>
    <${Status} of=${live} />
    ${workers.length === 0 && pipelines.length > 0 && html`<p class="notice warning">No worker is running, so no records are copied. To start one, run <code>bin/milena connect start --daemon</code></p>`}
    ${
      live.view &&
      html`
      <${Table} label="Pipelines" columns=${columns} page=${pageOf(
        pipelines.filter(({ name }) => matches(name, query)),
        query,
      )} id=${row => row.name}>
        ${
          workers.length === 0 && pipelines.length === 0
            ? html`Pipelines copy data to and from other systems. No worker is running. To start one, run <code>bin/milena connect start --daemon</code>`
            : query.filter
              ? 'No pipelines match the filter.'
              : 'No pipelines yet.'
        }
      <//>`
    }`;
}
