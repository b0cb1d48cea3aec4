// Manages users and ACLs, and explains authorization decisions.

import { Action, Delete, Field } from '../components/form.js';
import { Badge, Failure, Header, Section, Status } from '../components/layout.js';
import { actions, Filter, matches, pageOf, Table } from '../components/table.js';
import { get, requestJson, session, v3 } from '../lib/api.js';
import { words } from '../lib/format.js';
import { html, useState } from '../lib/html.js';
import { useAsync, useLive } from '../lib/live.js';
import { path, setQuery } from '../lib/route.js';

const choices = names => names.split(' ').map(name => [name, words(name)]);
const OPERATIONS = choices('READ WRITE DESCRIBE CREATE DELETE ALTER DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE CLUSTER_ACTION');

/** The operations that apply to each type of resource, as in ResourceOperations.java. */
const OPERATIONS_BY_RESOURCE = {
  TOPIC: 'READ WRITE CREATE DELETE ALTER DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS',
  GROUP: 'READ DELETE DESCRIBE DESCRIBE_CONFIGS ALTER_CONFIGS',
  TRANSACTIONAL_ID: 'WRITE DESCRIBE',
  CLUSTER: 'CREATE DELETE ALTER DESCRIBE CLUSTER_ACTION DESCRIBE_CONFIGS ALTER_CONFIGS IDEMPOTENT_WRITE',
};
const RESOURCES = choices(Object.keys(OPERATIONS_BY_RESOURCE).join(' '));

const trimmed = fields => Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, value.trim()]));

function Password({ name, ...action }) {
  const submit = async ({ user: typed, password }) => {
    const user = name ?? typed.trim();
    if (!name && user.includes(':')) throw new Error('A user with a colon in the name cannot log in over HTTP. Choose another name');
    await requestJson('PUT', path`/users/${user}`, { body: { password }, headers: name ? {} : { 'If-None-Match': '*' } });
    return `Saved the password for ${user}`;
  };
  return html`
    <${Action} ...${action} submit="Save" onSubmit=${submit}>
      ${!name && html`<${Field} label="Name" name="user" required />`}
      <${Field} label="Password" name="password" type="password" autocomplete="new-password" required />
    <//>`;
}

const USERS = [
  { label: 'User', cell: row => row.name },
  { label: 'SASL mechanisms', cell: row => row.mechanisms.join(', ') },
  actions(
    ({ name }) => html`
    <${Password} label="Set password" variant="plain" title="New password for ${name}" name=${name} />
    <${Delete} kind="user" variant="plain" name=${name} onDelete=${() => requestJson('DELETE', path`/users/${name}`)}>This ends the user's connections, and deletes the user's tokens and the ACLs that allow the user something.<//>`,
  ),
];

/** Selects the fields that identify an ACL. */
const rule = ({ resource_type, resource_name, pattern_type, principal, host, operation, permission }) => ({
  resource_type,
  resource_name,
  pattern_type,
  principal,
  host,
  operation,
  permission,
});
const resource = row => `${words(row.resource_type)} ${row.pattern_type === 'PREFIXED' ? 'with prefix ' : ''}${row.resource_name}`;

const RULES = [
  { label: 'Principal', cell: row => row.principal },
  {
    label: 'Permission',
    cell: ({ permission }) => html`<${Badge} tone=${permission === 'ALLOW' ? 'good' : 'critical'}>${words(permission)}<//>`,
  },
  { label: 'Operation', cell: row => words(row.operation) },
  { label: 'Resource', cell: resource },
  { label: 'Host', cell: ({ host }) => (host === '*' ? 'anywhere' : host) },
  actions(
    row => html`
    <${Action} label="Remove" variant="plain" title="Remove this ACL" isDangerous onSubmit=${() => requestJson('DELETE', v3('/acls'), { query: rule(row) })}>
      <p>${words(row.permission)} ${row.principal}: ${words(row.operation)}, ${resource(row)}</p>
    <//>`,
  ),
];

function NewRule() {
  const [type, setType] = useState('TOPIC');
  const submit = ({ user, name, ...fields }) =>
    requestJson('POST', v3('/acls'), {
      body: {
        ...fields,
        principal: /^(User|Group):/.test(user) ? user : `User:${user}`,
        resource_name: fields.resource_type === 'CLUSTER' ? 'kafka-cluster' : name,
      },
    });
  return html`
    <${Action} label="New ACL" submit="Add" onSubmit=${fields => submit(trimmed(fields))}>
      <div class="fields">
        <${Field} label="User" name="user" required placeholder="* for all" hint="Or Group:NAME for a group in OAuth tokens" />
        <${Field} label="Permission" name="permission" options=${choices('ALLOW DENY')} />
      </div>
      <div class="fields">
        <${Field} label="Resource" name="resource_type" options=${RESOURCES} value=${type} onChange=${event => setType(event.target.value)} />
        <${Field} label="Pattern type" name="pattern_type" options=${[['LITERAL', 'Literal'], ['PREFIXED', 'Prefixed']]} />
        <${Field} label="Name" name="name" placeholder="* for all" />
      </div>
      <${Field} label="Operation" name="operation" options=${choices(`${OPERATIONS_BY_RESOURCE[type]} ALL`)} key=${type} />
      <${Field} label="Host" name="host" value="*" required />
    <//>`;
}

function Explain({ query: { user, groups, operation, resource, name }, version }) {
  const { result, failure } = useAsync(
    async () => user && get('/acls/explain', { user, member_of: groups?.split(/\s*;\s*/).filter(Boolean), operation, resource, name }),
    [user, groups, operation, resource, name, version],
  );
  const submit = event => {
    event.preventDefault();
    setQuery(Object.fromEntries(new FormData(event.target)));
  };
  return html`
    <form class="fields" onSubmit=${submit}>
      <${Field} label="User to check" name="user" value=${user} required />
      <${Field} label="Groups of the user" name="groups" value=${groups} placeholder="one; another" />
      <${Field} label="Operation" name="operation" value=${operation} options=${OPERATIONS} />
      <${Field} label="Resource type" name="resource" value=${resource} options=${RESOURCES} />
      <${Field} label="Resource name" name="name" value=${name} />
      <button>Explain</button>
    </form>
    <${Failure} of=${failure} />
    ${
      result &&
      html`
      <p class="notice ${result.allowed ? 'good' : 'warning'}" role="status">
        <b>${result.allowed ? 'Allowed' : 'Denied'}:</b> ${result.reason}${result.remedy && html`<br /><code>${result.remedy}</code>`}
      </p>`
    }`;
}

function Rules({ query, version }) {
  const { result, failure } = useAsync(() => get(v3('/acls')), [version]);
  const text = row => `${row.principal} ${resource(row)} ${row.operation}`;
  const rows = result?.data.filter(row => matches(text(row), query)).sort((one, other) => text(one).localeCompare(text(other)));
  return html`
    <${Section} title="ACLs" actions=${html`<${NewRule} />`}>
      <${Failure} of=${failure} />
      ${rows && html`<${Table} label="ACLs" columns=${RULES} page=${pageOf(rows, query)} id=${row => JSON.stringify(rule(row))}>No ACLs. Super users do not need any.<//>`}
    <//>
    <${Section} title="Check a permission"><${Explain} query=${query} version=${version} /><//>`;
}

export default function Access({ query }) {
  const live = useLive('/live/changes');
  const version = live.view?.metadata_index;
  const { result, failure } = useAsync(() => get('/users'), [version]);
  return html`
    <${Header} title="Users and ACLs" note="Users and ACLs apply to Kafka clients, the HTTP API and this console." />
    <div class="toolbar"><${Filter} label="Filter by user or resource" query=${query} /></div>
    <${Status} of=${live} />
    <${Section} title="Users" actions=${html`<${Password} label="New user" />`}>
      <${Failure} of=${failure} />
      ${result && html`<${Table} label="Users" columns=${USERS} rows=${result.users.filter(row => matches(row.name, query))} id=${row => row.name}>No users with a password.<//>`}
    <//>
    ${
      session.has_acls
        ? html`<${Rules} query=${query} version=${version} />`
        : html`<p class="notice warning">Authorization is disabled, so every client that can connect has full access. To enable ACLs, run <code>bin/milena start --secure</code>.</p>`
    }`;
}
