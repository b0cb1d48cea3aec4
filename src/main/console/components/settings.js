// Lists the settings of a topic, group or node with their Kafka documentation, and edits them inline.

import { get, requestJson, session, v3 } from '../lib/api.js';
import { bytes, duration } from '../lib/format.js';
import { html, useLayoutEffect, useRef, useState } from '../lib/html.js';
import { useAsync } from '../lib/live.js';
import { path } from '../lib/route.js';
import { Action, announce, Field, Form } from './form.js';
import { Badge, Failure, TextWithCode } from './layout.js';
import { Filter, matches, Switch } from './table.js';

const SOURCES = {
  DYNAMIC_TOPIC_CONFIG: 'set for this topic',
  DYNAMIC_GROUP_CONFIG: 'set for this group',
  DYNAMIC_BROKER_CONFIG: 'set for this node',
  DYNAMIC_DEFAULT_BROKER_CONFIG: 'set for all nodes',
  STATIC_BROKER_CONFIG: 'set at startup',
};

/** Converts Kafka's HTML documentation to plain text. */
const plain = documentation =>
  (documentation ?? '')
    .replace(/<\/?code>/g, '`')
    .replace(/<\/?a\b[^>]*>/g, '')
    .replace(/<\/?[a-z][^>]*>/g, ' ');

const UNITS_MS = { ms: 1, seconds: 1000, minutes: 6e4, hours: 36e5 };

/** Formats a duration or size with its unit, for example 604800000 as "7 days". */
function inUnits({ name, value }) {
  const amount = value * (UNITS_MS[name.split('.').at(-1)] ?? 1);
  if (name.endsWith('.ms') && amount > 0 && amount < 1000) return `${amount} ms`;
  if (!(amount >= 1000 && amount < Number.MAX_SAFE_INTEGER)) return null;
  return name.split('.').at(-1) in UNITS_MS ? duration(amount) : name.endsWith('.bytes') && bytes(amount);
}

/** The settings that users change most often. They follow those that have been set. */
const COMMON = ['retention.ms', 'retention.bytes', 'cleanup.policy', 'min.insync.replicas', 'max.message.bytes', 'durability'];

const rank = ({ name, source }, scopes) => (scopes.some(scope => scope.source === source) ? 0 : COMMON.includes(name) ? 1 : 2);

/** Shows the first sentence, and the rest on demand. */
function Documentation({ name, text }) {
  const [isOpen, setOpen] = useState(false);
  const [first] = text.split(/(?<=\.)\s+(?=[A-Z])/);
  const toggle = isOpen ? 'Less' : 'More';
  return html`
    <p class="muted">
      <${TextWithCode} of=${isOpen ? text : first} />
      ${first !== text && html`<button class="plain" aria-label="${toggle} about ${name}" onClick=${() => setOpen(!isOpen)}>${toggle}</button>`}
    </p>`;
}

function Setting({ setting, scopes }) {
  const { name, value, source } = setting;
  const [isEdited, setEdited] = useState(null);
  const element = useRef();
  useLayoutEffect(() => void (isEdited !== null && element.current.querySelector('input, .value button').focus()), [isEdited]);
  const setIn = scopes.find(scope => scope.source === source);
  const inherited = setting.synonyms.find(each => each.source !== source);
  const change = async (method, scope, body) => {
    await requestJson(method, v3(scope + path`/${name}`), { body });
    setEdited(false);
    announce(`Changed ${name}`);
  };
  const isRetention = name.endsWith('retention.ms');
  const save = fields => {
    const typed = fields.value.trim();
    // A number that was meant as days or hours would delete data.
    if (isRetention && typed !== value && /^\d+$/.test(typed)) throw new Error(`Add a unit, as in ${typed}d, ${typed}h or ${typed}ms`);
    return change('PUT', fields.scope ?? scopes[0].path, { value: fields.value });
  };
  const form = html`
    <${Form} submit="Save" onCancel=${() => setEdited(false)} onSubmit=${save}>
      <${Field} label="New value" name="value" value=${value} type=${setting.is_sensitive ? 'password' : 'text'}
        hint=${name.endsWith('.ms') ? `${isRetention ? 'A' : 'Milliseconds, or a'} duration such as 30s, 15m, 12h, 3d` : name.endsWith('.bytes') && 'Bytes, or a size such as 2MB, 512MiB, 1.5GB'} />
      ${scopes.length > 1 && html`<${Field} label="Apply to" name="scope" value=${setIn?.path} options=${scopes.map(scope => [scope.path, scope.label])} />`}
    <//>`;
  return html`
    <li ref=${element} onKeyDown=${event => event.key === 'Escape' && isEdited && setEdited(false)}>
      <div>
        <p><b>${name}</b> ${SOURCES[source] && html`<${Badge} tone=${setIn && 'good'}>${SOURCES[source]}<//>`}</p>
        <${Documentation} name=${name} text=${plain(setting.documentation)} />
      </div>
      ${
        isEdited
          ? form
          : html`
        <div class="value">
          <p>${value ? html`<code>${value}</code>` : html`<i class="muted">${setting.is_sensitive ? 'hidden' : 'none'}</i>`} <span class="muted">${inUnits(setting)}</span></p>
          ${!setting.is_read_only && !session.read_only && html`<button class="plain" aria-label="Change ${name}" onClick=${() => setEdited(true)}>Change</button>`}
          ${
            setIn &&
            html`
            <${Action} label="Unset" variant="plain" title="Unset ${name}" onSubmit=${() => change('DELETE', setIn.path)}>
              <p>The value reverts to ${inherited ? html`<code>${inherited.value}</code>, from <code>${inherited.name}</code>` : 'the default'}.</p>
            <//>`
          }
        </div>`
      }
    </li>`;
}

/**
 * @param {object} properties
 * @param {{path: string, source: string, label?: string}[]} properties.scopes the levels at which values can be set; the first one is displayed
 * @param {number} properties.version changes whenever the settings may have changed
 * @param {(name: string) => boolean} [properties.applies] selects the settings to list
 */
export function Settings({ scopes, version, query, applies = () => true }) {
  const { result, failure } = useAsync(() => get(v3(scopes[0].path), { include_documentation: true }), [version]);
  const shown = result?.data
    .filter(each => applies(each.name) && matches(each.name, query) && !(query.set && each.is_default))
    .sort((one, other) => rank(one, scopes) - rank(other, scopes));
  return html`
    <div class="toolbar"><${Filter} label="Filter settings" query=${query} /><${Switch} name="set" query=${query}>Hide defaults<//></div>
    <${Failure} of=${failure} />
    ${
      shown &&
      (shown.length
        ? html`<ul class="card settings">${shown.map(each => html`<${Setting} key=${each.name} setting=${each} scopes=${scopes} />`)}</ul>`
        : html`<div class="card empty">No matching settings.</div>`)
    }`;
}
