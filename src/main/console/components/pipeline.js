// Components that both pipeline pages share, and the form for a new pipeline. The `group` URL parameter selects a non-default worker group.

import { get, requestJson } from '../lib/api.js';
import { duration, rate, words } from '../lib/format.js';
import { html, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { navigate, path, search } from '../lib/route.js';
import { Code } from './code.js';
import { Action, Field } from './form.js';
import { Badge, Failure, Section, TextWithCode } from './layout.js';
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
/** Formats the delay of a pipeline, which is negative if it is unknown. */
export const delay = ({ health: { delay_seconds: seconds } }) => duration(seconds < 0 ? null : seconds * 1000);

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

const dryRunOf = put => ({
  label: 'Dry run',
  run: fields => put(fields, true),
  show: dryRun,
  isRejected: ({ change }) => change === 'REJECTED',
});

/** Shows and edits the settings of a pipeline. The worker hides their secrets, so none reaches the browser. */
export function PipelineSettings({ name, group }) {
  const [version, reload] = useState();
  const { result, failure } = useAsync(() => get(path`/pipelines/${name}`, { group }), [group, version]);
  const put = ({ text }, dry_run) =>
    requestJson('PUT', path`/pipelines/${name}`, { query: { group, dry_run }, body: { text, revision: result.revision } });
  const submit = async fields => {
    await put(fields);
    reload({});
    return `Applied ${name}`;
  };
  const edit =
    result &&
    !result.watched &&
    html`
    <${Action} label="Edit" title="Edit ${name}" submit="Apply" preview=${dryRunOf(put)} onSubmit=${submit}>
      ${result.directory && html`<p class="notice warning">Change its file in ${result.directory} too. Applying that file again reverts this edit.</p>`}
      <${Field} label="Settings" name="text" value=${result.text} rows="12" required
        hint="Leave [hidden] in place to keep a secret. If you change a connection setting, you must enter the secret again." />
    <//>`;
  return html`
    <${Section} title="Settings" actions=${edit}>
      ${failure?.status === 403 ? html`<p class="muted">Only users who may change pipelines can see their settings.</p>` : html`<${Failure} of=${failure} />`}
      ${result && html`<${Code} of=${result.text} />`}
      ${result?.watched && html`<p class="muted">To change these settings, edit the pipeline's file in <code>${result.directory}</code>, which the worker watches.</p>`}
    <//>`;
}

export function NewPipeline({ group }) {
  const put = ({ name, text }, dry_run) => requestJson('PUT', path`/pipelines/${name}`, { query: { group, dry_run }, body: { text } });

  const submit = async fields => {
    await put(fields);
    navigate(pipelineUrl(fields.name, group));
    return `Applied ${fields.name}`;
  };
  return html`
    <${Action} label="New pipeline" variant="primary" submit="Apply" preview=${dryRunOf(put)} onSubmit=${submit}>
      <${Field} label="Name" name="name" required />
      <${Settings} group=${group} />
    <//>`;
}
