import { html } from './libraries.js';
import { call, endOf, shown } from './api.js';
import { Failure, useTask } from './parts.js';

const rolesOf = (names, signal) =>
  Promise.all([...new Set(names)].map(async name => (builtIn[name] ? { name } : { name, ...(await call('auth/role/get', { role: name }, signal)) })));

/** Reads users and roles. Root sees all of them, and other users see only their own. */
async function read(user, signal) {
  if (!user) return null;
  try {
    const { users = [] } = await call('auth/user/list', {}, signal);
    const { roles = [] } = await call('auth/role/list', {}, signal);
    const known = await Promise.all(users.map(async name => ({ name, ...(await call('auth/user/get', { name }, signal)) })));
    return { users: known, roles: await rolesOf([...roles, ...known.flatMap(({ roles: own = [] }) => own)], signal) };
  } catch (error) {
    if (error.code !== 7) throw error;
    const { roles = [] } = await call('auth/user/get', { name: user }, signal);
    return { users: [{ name: user, roles }], roles: await rolesOf(roles, signal) };
  }
}

export function describeRange({ key = '', range_end: end }) {
  const from = atob(key);
  if (!end) return shown(from);
  const to = atob(end);
  if (to === '\0') return from === '\0' || !from ? 'all keys' : `all keys from ${shown(from)}`;
  return to === endOf(from) ? `keys with prefix ${shown(from)}` : `${shown(from)} up to ${shown(to)}`;
}

const builtIn = { root: 'full access', 'store:backup': 'take backups', 'store:history': 'read compacted history', 'store:readwrite': 'read, write and compact all keys' };
const permissionNames = { READ: 'read', WRITE: 'write', READWRITE: 'read and write' };

export function Access({ user }) {
  const { value, error } = useTask(signal => read(user, signal), [user]);
  return html`
    <h1>Access</h1>
    <${Failure} error=${error} />
    ${!user && html`<p>You are not logged in. If authentication is disabled, any client that can reach this store has full access. To enable authentication, run <code>etcdctl auth enable</code>.</p>`}
    ${value && html`
      <table>
        <thead><tr><th>User</th><th>Roles</th></tr></thead>
        <tbody>${value.users.map(({ name, roles = [] }) => html`<tr key=${name}><td>${name}</td><td>${roles.join(', ') || 'none'}</td></tr>`)}</tbody>
      </table>
      <table>
        <thead><tr><th>Role</th><th>Permission</th><th>Keys</th></tr></thead>
        <tbody>
          ${value.roles.flatMap(({ name, perm = [] }) =>
            builtIn[name] ? html`<tr><td>${name}</td><td>${builtIn[name]}</td><td>all keys</td></tr>`
            : name.startsWith('store:tenant:') ? html`<tr><td>${name}</td><td>read, write and compact</td><td>the tenant's keys</td></tr>`
            : perm.map(one => html`<tr><td>${name}</td><td>${permissionNames[one.permType ?? 'READ']}</td><td><code>${describeRange(one)}</code></td></tr>`))}
        </tbody>
      </table>`}`;
}
