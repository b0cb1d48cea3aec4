// Components that both pipeline pages share, and the form for a new pipeline. The `group` URL parameter selects a non-default worker group.

import { get, requestJson } from '../lib/api.js';
import { rate, words } from '../lib/format.js';
import { html, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { navigate, path, search } from '../lib/route.js';
import { Code } from './code.js';
import { Action, Field } from './form.js';
import { Badge, Failure, TextWithCode } from './layout.js';
import { figure } from './table.js';

const TONES = {
  RUNNING: 'good',
  WAITING: 'warning',
  RETRYING: 'warning',
  REJECTED: 'critical',
  FAILED: 'critical',
  GOOD: 'good',
  WARNING: 'warning',
  ERROR: 'critical',
};
const STEPS = { SETTINGS: 'Settings', VALUES: 'Values', TOPICS: 'Topics and permissions', CONNECTION: 'Connection', RECORDS: 'Records' };

export const State = ({ of }) => html`<${Badge} tone=${TONES[of]}>${words(of)}<//>`;

/** Renders a message from a worker. These messages are written for the CLI and quote commands, which are shown as code here. */
export const WorkerMessage = ({ of }) =>
  html`<span class="wrap-text worker-message"><${TextWithCode} of=${of.replace(/'(bin\/milena [^']*)'/g, '`$1`')} /></span>`;

/** The status columns of pipelines and their tasks. */
export const STATUS_COLUMNS = [
  { label: 'State', cell: row => html`<${State} of=${row.state} />` },
  figure('Records', 'records'),
  figure('Rate', 'rate', rate),
];
export const CAUSE = { label: 'Last error', cell: row => html`<${WorkerMessage} of=${row.cause} />` };

export const pipelineUrl = (name, group) => path`#/pipelines/${name}` + search({ group });

function Step({ title, findings }) {
  const worst = ['ERROR', 'WARNING', 'SKIPPED'].find(severity => findings.some(each => each.severity === severity));
  return html`
    <li>
      <${State} of=${worst ?? 'GOOD'} />
      <div><b>${title}</b>${findings.map(({ line, text }) => html`<${WorkerMessage} of=${line ? `Line ${line}: ${text}` : text} />`)}</div>
    </li>`;
}

const stage = ({ name, topic, key, value }) => `${name}: ${topic ? `${topic}  ${key}  ${value}` : 'dropped'}`;

const dryRun = ({ name, change, differences, findings, samples }) => html`
  <section>
    ${change === 'CHANGED' && html`<p class="notice warning">This replaces the pipeline ${name}.</p><${Code} of=${differences.join('\n')} />`}
    <ul class="card findings">
      ${Object.entries(STEPS).map(([step, title]) => html`<${Step} title=${title} findings=${findings.filter(each => each.step === step)} />`)}
    </ul>
    ${samples.length > 0 && html`<${Code} of=${samples.map(stages => stages.map(stage).join('\n')).join('\n\n')} />`}
  </section>`;

function Settings({ group }) {
  const { result, failure } = useAsync(() => get('/pipelines:examples', { group }), [group]);
  const [chosen, choose] = useState();
  if (!result) return html`<${Failure} of=${failure} />`;
  const example = result.examples.find(each => (chosen ? each.name === chosen : each.installed)) ?? result.examples[0];
  return html`
    <${Field} label="Template" value=${example.name} onChange=${event => choose(event.target.value)}
      options=${result.examples.map(({ name, purpose }) => [name, `${name}: ${purpose}`])}
      hint=${!example.installed && html`No worker has this connector. To install it, run <code>bin/milena connect install ${example.name}</code>`} />
    <${Field} key=${example.name} label="Settings" name="text" value=${example.text} rows="10" required
      hint="Use the format of a NAME.properties file. A dry run writes nothing and may take a few seconds." />`;
}

export function NewPipeline({ group }) {
  const put = ({ name, text }, dry_run) => requestJson('PUT', path`/pipelines/${name}`, { query: { group, dry_run }, body: { text } });
  const preview = { label: 'Dry run', run: fields => put(fields, true), show: dryRun, isRejected: ({ change }) => change === 'REJECTED' };
  const submit = async fields => {
    await put(fields);
    navigate(pipelineUrl(fields.name, group));
    return `Applied ${fields.name}`;
  };
  return html`
    <${Action} label="New pipeline" variant="primary" submit="Apply" preview=${preview} onSubmit=${submit}>
      <${Field} label="Name" name="name" required />
      <${Settings} group=${group} />
    <//>`;
}
