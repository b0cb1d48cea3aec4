// Shows a subject's versions and compatibility level.

import { Code, indented } from '../components/code.js';
import { Difference } from '../components/diff.js';
import { Action, Delete, Field } from '../components/form.js';
import { Failure, Figures, Header, Section, Status } from '../components/layout.js';
import { Register, TYPES } from '../components/register.js';
import { figure, Table } from '../components/table.js';
import { get, requestJson } from '../lib/api.js';
import { words } from '../lib/format.js';
import { html } from '../lib/html.js';
import { useAsync, useLive } from '../lib/live.js';
import { navigate, path, setQuery } from '../lib/route.js';

const LEVELS = Object.entries({
  BACKWARD: 'can read data written with the previous version',
  BACKWARD_TRANSITIVE: 'can read data written with all earlier versions',
  FORWARD: 'the previous version can read its data',
  FORWARD_TRANSITIVE: 'all earlier versions can read its data',
  FULL: 'backward and forward with the previous version',
  FULL_TRANSITIVE: 'backward and forward with all earlier versions',
  NONE: 'no compatibility check',
}).map(([level, description]) => [level, `${words(level)}: ${description}`]);

const REFERENCES = [
  { label: 'Name', cell: row => row.name },
  { label: 'Subject', cell: ({ subject, version }) => html`<a href=${path`#/schemas/${subject}?version=${version}`}>${subject}</a>` },
  figure('Version', 'version'),
];

/** Returns the text to compare: the schema, followed by the other attributes that distinguish versions. */
const comparable = ({ schema, schemaType = 'AVRO', references = [], metadata, ruleSet }) =>
  [
    indented(schema).trimEnd(),
    `format: ${TYPES[schemaType]}`,
    ...references.map(({ name, subject, version }) => `reference ${name}: ${subject}, version ${version}`),
    ...Object.entries({ metadata, ruleSet })
      .filter(([, value]) => value)
      .map(([name, value]) => `${name}: ${indented(JSON.stringify(value))}`),
  ].join('\n');

function Changes({ name, shown, base }) {
  const { result, failure } = useAsync(() => get(path`/subjects/${name}/versions/${base}`), [name, base]);
  return html`
    <${Section} title="Changes from version ${base} to version ${shown.version}">
      <${Failure} of=${failure} />
      ${result && html`<${Difference} before=${comparable(result)} after=${comparable(shown)} />`}
    <//>`;
}

export default function Schema({ name, query }) {
  const live = useLive('/live/changes');
  const { result, failure } = useAsync(
    async () =>
      live.view &&
      Promise.all([
        get(path`/subjects/${name}/versions`),
        get(path`/subjects/${name}/versions/${query.version ?? 'latest'}`),
        get(path`/config/${name}`, { defaultToGlobal: true }),
      ]),
    [live.view?.schemas_offset, query.version],
  );
  const [versions, shown, config] = result ?? [];
  return html`
    <${Header} title=${name} parent=${['#/schemas', 'Schemas']}>
      ${
        result &&
        html`
        <${Action} label="Compatibility" submit="Save" onSubmit=${body => requestJson('PUT', path`/config/${name}`, { body })}>
          <${Field} label="Required compatibility of a new version" name="compatibility" value=${config.compatibilityLevel} options=${LEVELS} />
        <//>
        <${Delete} kind="subject" name=${name} onDelete=${() => requestJson('DELETE', path`/subjects/${name}`).then(() => navigate('#/schemas'))}>
          The subject's versions will no longer be listed. Records that were written with them can still be read.
        <//>
        <${Register} label="New version" after=${shown} />`
      }
    <//>
    <${Status} of=${live} />
    <${Failure} of=${failure} />
    ${
      result &&
      html`
      <nav class="tabs" aria-label="Versions">
        ${versions.toReversed().map(each => html`<a href=${path`#/schemas/${name}?version=${each}`} aria-current=${each === shown.version && 'page'}>Version ${each}</a>`)}
      </nav>
      <${Figures} of=${[['Format', TYPES[shown.schemaType ?? 'AVRO']], ['ID', shown.id], ['Compatibility', words(config.compatibilityLevel)]]} />
      ${
        versions.length > 1 &&
        html`
        <div class="toolbar">
          <${Field} key=${shown.version} label="Compare with" value=${query.compare ?? ''} onChange=${event => setQuery({ compare: event.target.value })}
            options=${[
              ['', 'no other version'],
              ...versions
                .toReversed()
                .filter(each => each !== shown.version)
                .map(each => [String(each), `Version ${each}`]),
            ]} />
        </div>`
      }
      ${query.compare ? html`<${Changes} name=${name} shown=${shown} base=${query.compare} />` : html`<${Code} of=${indented(shown.schema)} />`}
      ${
        shown.references?.length > 0 &&
        html`
        <${Section} title="References"><${Table} label="References" columns=${REFERENCES} rows=${shown.references} id=${row => row.name} /><//>`
      }`
    }`;
}
