// The form that registers a schema or a new version. If the schema is incompatible, the registry's error explains why.

import { requestJson } from '../lib/api.js';
import { html } from '../lib/html.js';
import { navigate, path } from '../lib/route.js';
import { indented } from './code.js';
import { Action, Field } from './form.js';

export const TYPES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' };

/** @param {{label: string, after?: object}} properties `after` is the version that prefills the form; its references are retained */
export function Register({ label, after }) {
  const submit = async ({ subject: typed, schemaType, schema }) => {
    const subject = after?.subject ?? typed.trim();
    const body = { schemaType, schema, references: after?.references };
    const known = await requestJson('POST', path`/subjects/${subject}`, { body }).catch(() => null); // Registering explains any error.
    const { id } = await requestJson('POST', path`/subjects/${subject}/versions`, { body });
    navigate(path`#/schemas/${subject}`);
    return known?.id === id ? `Nothing was added: version ${known.version} already has this schema` : `Registered with id ${id}`;
  };
  return html`
    <${Action} label=${label} variant="primary" submit="Register" onSubmit=${submit}>
      ${!after && html`<${Field} label="Subject" name="subject" required hint="For example, orders-value for the values of the topic orders" />`}
      <${Field} label="Schema" name="schema" value=${after && indented(after.schema)} rows="14" required />
      <${Field} label="Format" name="schemaType" value=${after?.schemaType} options=${Object.entries(TYPES)} />
    <//>`;
}
