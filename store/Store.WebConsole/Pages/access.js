import { html } from './libraries.js';
import { DENIED, call } from './api.js';
import { describeRange } from './bytes.js';
import { Card, Failure, Heading, Loading, Notice, Table } from './parts.js';
import { useQuery } from './query.js';

const builtIn = {
  root: 'full access',
  'store:backup': 'take backups',
  'store:history': 'read compacted history',
  'store:readwrite': 'read, write and compact all keys',
};
const permissionNames = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

function rolesOf(names, signal) {
  const readRole = async name =>
    ({ name, ...(!builtIn[name] && (await call('auth/role/get', { role: name }, signal))) });
  return Promise.all([...new Set(names)].map(readRole));
}

/** Reads users and roles. Root sees all of them, and other users see only their own. */
async function read(user, signal) {
  if (!user) return null;
  try {
    const { users = [] } = await call('auth/user/list', {}, signal);
    const { roles = [] } = await call('auth/role/list', {}, signal);
    const readUser = async name => ({ name, ...(await call('auth/user/get', { name }, signal)) });
    const known = await Promise.all(users.map(readUser));
    return { users: known, roles: await rolesOf([...roles, ...known.flatMap(one => one.roles ?? [])], signal) };
  } catch (error) {
    if (error.code !== DENIED) throw error;
    const { roles = [] } = await call('auth/user/get', { name: user }, signal);
    return { users: [{ name: user, roles }], roles: await rolesOf(roles, signal) };
  }
}

const permissionRows = ({ name, perm = [] }) =>
  builtIn[name] ? [[name, builtIn[name], 'all keys']]
  : name.startsWith('store:tenant:') ? [[name, 'read, write and compact', "the tenant's keys"]]
  : perm.length === 0 ? [[name, 'none', '']]
  : perm.map(one => [name, permissionNames[one.permType ?? 'READ'], html`<code>${describeRange(one)}</code>`]);

export function Access({ user }) {
  const { value, error, busy } = useQuery(signal => read(user, signal), [user]);
  const { value: status, error: statusError } = useQuery(signal => call('auth/status', {}, signal), []);
  return html`
    <${Heading} title="Access" />
    <${Failure} error=${error ?? statusError} />
    ${busy && html`<${Card}><${Loading} /><//>`}
    ${status && !status.enabled && html`
      <${Notice}>
        <strong>Authentication is disabled.</strong> Any client that can connect has full access, so only client
        certificates and the network restrict it.
      <//>
      <${Notice} level="warning">
        <code>etcdctl auth enable</code> locks out every client that has no user, including a Kubernetes API server.
        First create a user with a role for each client. A certificate's common name is its user name.
      <//>`}
    ${status?.enabled && !user && html`
      <${Notice}><strong>Authentication is enabled.</strong> Your client certificate identifies you.<//>`}
    ${value && html`
      <${Card} title="Users" flush>
        <${Table} title="Users" columns=${['User', 'Roles']}
          rows=${value.users.map(({ name, roles = [] }) => [name, roles.join(', ') || 'none'])} />
      <//>
      <${Card} title="Roles" flush>
        <${Table} title="Roles" columns=${['Role', 'Permission', 'Keys']} rows=${value.roles.flatMap(permissionRows)} />
      <//>`}`;
}
