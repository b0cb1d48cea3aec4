// Components that both pipeline pages share, and the form for a new pipeline. The `group` URL parameter selects a non-default worker group.
import { html, useState } from '../lib/html.js';
import { go, path, search } from '../lib/address.js';
import { ask, get } from '../lib/api.js';
import { rate, words } from '../lib/format.js';
import { useAnswer } from '../lib/live.js';
import { Code } from './code.js';
import { Action, Field } from './form.js';
import { Badge, Failure, Prose } from './layout.js';
import { figure } from './table.js';

const TONES = { RUNNING: 'good', WAITING: 'warning', RETRYING: 'warning', REJECTED: 'critical', FAILED: 'critical', GOOD: 'good', WARNING: 'warning', ERROR: 'critical' };
const STEPS = { SETTINGS: 'Settings', VALUES: 'Values', TOPICS: 'Topics and permissions', CONNECTION: 'Connection', RECORDS: 'Records' };

export const State = ({ of }) => html`<${Badge} tone=${TONES[of]}>${words(of)}<//>`;

/** Renders a message from a worker. These messages are written for the CLI and quote commands, which are shown as code here. */
export const Sentence = ({ of }) => html`<span class="wraps sentence"><${Prose} of=${of.replace(/'(bin\/milena [^']*)'/g, '`$1`')} /></span>`;

/** The status columns of pipelines and their tasks. */
export const HOW_IT_IS = [{ label: 'State', cell: row => html`<${State} of=${row.state} />` }, figure('Records', 'records'), figure('Rate', 'rate', rate)];
export const CAUSE = { label: 'Last error', cell: row => html`<${Sentence} of=${row.cause} />` };

export const addressOf = (name, group) => path`#/pipelines/${name}` + search({ group });

function Step({ title, findings }) {
  const worst = ['ERROR', 'WARNING', 'SKIPPED'].find(severity => findings.some(each => each.severity === severity));
  return html`
    <li>
      <${State} of=${worst ?? 'GOOD'} />
      <div><b>${title}</b>${findings.map(({ line, text }) => html`<${Sentence} of=${line ? `Line ${line}: ${text}` : text} />`)}</div>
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
  const { answer, failure } = useAnswer(() => get('/pipelines:examples', { group }), [group]);
  const [chosen, choose] = useState();
  if (!answer) return html`<${Failure} of=${failure} />`;
  const example = answer.examples.find(each => (chosen ? each.name === chosen : each.installed)) ?? answer.examples[0];
  return html`
    <${Field} label="Template" value=${example.name} onChange=${event => choose(event.target.value)}
      options=${answer.examples.map(({ name, purpose }) => [name, `${name}: ${purpose}`])}
      hint=${!example.installed && html`No worker has this connector. To install it, run <code>bin/milena connect install ${example.name}</code>`} />
    <${Field} key=${example.name} label="Settings" name="text" value=${example.text} rows="10" required
      hint="Use the format of a NAME.properties file. A dry run writes nothing and may take a few seconds." />`;
}

export function NewPipeline({ group }) {
  const put = ({ name, text }, dry_run) => ask('PUT', path`/pipelines/${name}`, { query: { group, dry_run }, body: { text } });
  const preview = { label: 'Dry run', ask: fields => put(fields, true), show: dryRun, isRefusal: ({ change }) => change === 'REJECTED' };
  const submit = async fields => {
    await put(fields);
    go(addressOf(fields.name, group));
    return `Applied ${fields.name}`;
  };
  return html`
    <${Action} label="New pipeline" look="primary" submit="Apply" preview=${preview} onSubmit=${submit}>
      <${Field} label="Name" name="name" required />
      <${Settings} group=${group} />
    <//>`;
}
