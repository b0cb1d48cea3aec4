// The form that registers a schema or a new version. If the schema is incompatible, the registry's error explains why.

import { get, requestJson } from '../lib/api.js';
import { html } from '../lib/html.js';
import { navigate, path } from '../lib/route.js';
import { indented } from './code.js';
import { Action, Field } from './form.js';

export const TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** Checks for the subject first, because the browser logs a 404 as an error. Returns 0 after a failure, which registering explains. */
async function countVersions(subject) {
  try {
    const subjects = await get('/subjects', { subjectPrefix: subject });
    return subjects.includes(subject) ? (await get(path`/subjects/${subject}/versions`)).length : 0;
  } catch {
    return 0;
  }
}

/** @param {{label: string, after?: object}} properties `after` is the version that prefills the form; its references are retained */
export function Register({ label, after }) {
  const submit = async ({ subject: typed, schemaType, schema }) => {
    const subject = after?.subject ?? typed.trim();
    const body = { schemaType, schema, references: after?.references };
    const before = await countVersions(subject);
    const { id } = await requestJson('POST', path`/subjects/${subject}/versions`, { body });
    const isKnown = before > 0 && before === (await countVersions(subject));
    navigate(path`#/schemas/${subject}`);
    return isKnown ? `Nothing was added: this schema is already registered with id ${id}` : `Registered with id ${id}`;
  };
  return html`
    <${Action} label=${label} variant="primary" submit="Register" onSubmit=${submit}>
      ${!after && html`<${Field} label="Subject" name="subject" required hint="For example, orders-value for the values of the topic orders" />`}
      <${Field} label="Schema" name="schema" value=${after && indented(after.schema)} rows="14" required />
      <${Field} label="Format" name="schemaType" value=${after?.schemaType} options=${Object.entries(TYPES)} />
    <//>`;
}
