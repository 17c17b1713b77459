import { html, render, useEffect, useState } from './libraries.js';
import { DENIED, UNAVAILABLE, call, connectToProxy, logIn, logOut, onSessionExpired, userName } from './api.js';
import { Access } from './access.js';
import { currentAddress } from './address.js';
import { Backups } from './backups.js';
import { Changes } from './changes.js';
import { discardDrafts, dropDrafts } from './drafts.js';
import { showUnexpectedErrors } from './errors.js';
import { LagNotice } from './health.js';
import { Icon } from './icons.js';
import { Keys } from './keys.js';
import { Leases } from './leases.js';
import { Overview } from './overview.js';
import { Dialog, Failure, Notice, link } from './parts.js';
import { useCurrentPermissions } from './permissions.js';
import { retryRejected, useQuery } from './query.js';
import { Restore } from './restore.js';
import { Tenants } from './tenants.js';
import { Usage } from './usage.js';

const pages = {
  overview: ['Overview', Overview],
  changes: ['Changes', Changes],
  restore: ['Restore', Restore],
  keys: ['Keys', Keys],
  usage: ['Usage', Usage],
  backups: ['Backups', Backups],
  leases: ['Leases', Leases],
  tenants: ['Tenants', Tenants],
  access: ['Access', Access],
};

const Brand = () => html`<strong class="brand"><${Icon} name="logo" />StoreCluster</strong>`;

function Login({ proxy, onDone }) {
  const [error, setError] = useState(null);
  const submit = async event => {
    event.preventDefault();
    const { name, password } = event.target.elements;
    try {
      await logIn(name.value, password.value);
      onDone(name.value);
    } catch (failure) {
      setError(failure);
    }
  };
  return html`
    <form class="login" onSubmit=${submit}>
      <p class="faint">Log in with your store credentials.</p>
      <label>Username <input name="name" autocomplete="username" required autofocus /></label>
      <label>Password <input name="password" type="password" autocomplete="current-password" /></label>
      <${Failure} error=${error} />
      ${!proxy && error?.code === UNAVAILABLE && html`
        <p class="faint">A login needs a leader. Check that a majority of the members is running and connected.</p>`}
      <button class="main">Log in</button>
    </form>`;
}

const Entrance = ({ children }) => html`<main class="card entrance"><h1><${Brand} /></h1>${children}</main>`;

function applyTheme(theme = localStorage.getItem('theme') ?? '') {
  localStorage.setItem('theme', theme);
  document.documentElement.dataset.theme = theme;
  dispatchEvent(new Event('themechange'));
}

const Theme = () => html`
  <select aria-label="Theme" value=${localStorage.getItem('theme')} onChange=${event => applyTheme(event.target.value)}>
    <option value="">System theme</option>
    <option value="light">Light theme</option>
    <option value="dark">Dark theme</option>
  </select>`;

function App({ proxy, firstUser, visit, address: { page: requested, path, parameters } }) {
  const page = Object.hasOwn(pages, requested) ? requested : 'overview';
  const [user, setUser] = useState(firstUser);
  const [expired, setExpired] = useState(null);
  const [logoutWarning, setLogoutWarning] = useState();
  useEffect(() => void (document.title = `${pages[page][0]} \u00b7 StoreCluster`), [page]);
  // Log in again through a dialog, so that unsaved edits stay on the page.
  const prompt = error => new Promise((resolve, reject) => setExpired({ resolve, reject: () => reject(error) }));
  useEffect(() => onSessionExpired(user !== null && !proxy?.user ? prompt : null), [user]);
  const continueAs = name => {
    if (name !== user) dropDrafts();
    setUser(name);
    setExpired(null);
    expired.resolve();
    if (name === user) retryRejected();
  };
  const leave = async () => {
    if (!discardDrafts()) return;
    onSessionExpired(null);
    setUser(null);
    setLogoutWarning(undefined);
    setLogoutWarning(await logOut());
  };
  const { value: mayListTenants } = useQuery(async signal => user && call('tenant/list', { limit: 1 }, signal), [user]);
  useCurrentPermissions(user, visit);
  if (user === null)
    return html`
      <${Entrance}>
        ${logoutWarning && html`<${Notice} level="warning">You are logged out, but ${logoutWarning}.<//>`}
        <${Login} proxy=${proxy} onDone=${setUser} />
      <//>`;
  const Page = pages[page][1];
  return html`
    <header class="sidebar">
      <${Brand} />
      <nav aria-label="Pages">
        ${Object.entries(pages).filter(([name]) => name !== 'tenants' || mayListTenants).map(([name, [title]]) => html`
          <a href=${link(name)} aria-current=${name === page && 'page'}><${Icon} name=${name} />${title}</a>`)}
      </nav>
      <div class="account">
        ${proxy?.user ? html`<small>Connected as <strong>${proxy.user}</strong></small>` : user && html`
          <button type="button" onClick=${leave}>Log out ${user}</button>`}
        <${Theme} />
      </div>
    </header>
    <main key=${user}>
      ${page !== 'overview' && html`<${LagNotice} key="lag" proxy=${proxy} />`}
      <${Page} key=${visit} ...${{ path, parameters, user, proxy }} />
    </main>
    ${expired && html`
      <${Dialog} title=${user ? 'Your session has expired' : 'Authentication has been enabled'}
        onClose=${() => (setExpired(null), expired.reject())}>
        <${Login} proxy=${proxy} onDone=${continueAs} />
      <//>`}`;
}

showUnexpectedErrors();
applyTheme();
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => applyTheme());
const proxy = await connectToProxy();
// A test request reveals whether the user must log in, or whether the proxy has rejected the link.
const error = await call('history/health').then(() => null, failure => failure);
const firstUser = error?.needsLogin ? null : proxy?.user || userName();
/** Counts the navigations by a link, Back or Forward. Each one mounts the page again. */
let visit = 0;
const show = () => render(
  error?.code === DENIED
    ? html`<${Entrance}><${Failure} error=${error} /><//>`
    : html`<${App} ...${{ proxy, firstUser, visit }} address=${currentAddress()} />`,
  document.body,
);
// An effect would subscribe only after the first paint, and miss a navigation that comes before it.
addEventListener('hashchange', () => (visit++, show(), scrollTo(0, 0)));
addEventListener('addresschange', show);
show();
