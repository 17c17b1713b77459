import { html, render, useEffect, useState } from './libraries.js';
import { call, logIn, logOut, userName, onSessionExpired } from './api.js';
import { Dialog, Failure, useTask } from './parts.js';
import { Access } from './access.js';
import { Backups } from './backups.js';
import { Changes } from './changes.js';
import { Compare } from './compare.js';
import { Keys } from './keys.js';
import { Leases } from './leases.js';
import { Overview } from './overview.js';
import { Tenants } from './tenants.js';

const pages = {
  overview: ['Overview', Overview],
  keys: ['Keys', Keys],
  changes: ['Changes', Changes],
  compare: ['Point-in-time recovery', Compare],
  backups: ['Backups', Backups],
  leases: ['Leases', Leases],
  tenants: ['Tenants', Tenants],
  access: ['Access', Access],
};

/**
 * Parses a fragment such as "#keys//registry/" into the page and the key prefix, which makes views shareable as links.
 */
function currentRoute() {
  const [, page, path] = /^#?(\w*)\/?(.*)$/s.exec(location.hash);
  return { page: pages[page] ? page : 'overview', path: unescape(path) };
}

function Login({ onDone }) {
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
      <h1>StoreCluster</h1>
      <p>Log in with your store credentials.</p>
      <label>Username <input name="name" autocomplete="username" required autofocus /></label>
      <label>Password <input name="password" type="password" autocomplete="current-password" /></label>
      <${Failure} error=${error} />
      <button class="main">Log in</button>
    </form>`;
}

function Theme() {
  const [theme, setTheme] = useState(localStorage.getItem('theme') ?? '');
  useEffect(() => {
    document.documentElement.dataset.theme = theme;
    localStorage.setItem('theme', theme);
  }, [theme]);
  return html`
    <select aria-label="Theme" value=${theme} onChange=${event => setTheme(event.target.value)}>
      <option value="">Theme: system</option>
      <option value="light">Theme: light</option>
      <option value="dark">Theme: dark</option>
    </select>`;
}

function App() {
  const [user, setUser] = useState(undefined);
  const [{ page, path }, setRoute] = useState(currentRoute);
  const [expired, setExpired] = useState(null);
  const go = (to, key = '') => (location.hash = `${to}/${escape(key)}`);
  useEffect(() => {
    const follow = () => setRoute(currentRoute());
    addEventListener('hashchange', follow);
    // A test request reveals whether authentication is required.
    call('history/bounds').then(() => setUser(userName()), error => setUser(error.needsLogin ? null : userName()));
    return () => removeEventListener('hashchange', follow);
  }, []);
  // Log in again through a dialog, so that unsaved edits stay on the page.
  useEffect(
    () => onSessionExpired(user ? error => new Promise((resolve, reject) => setExpired({ resolve, reject: () => reject(error) })) : null),
    [user],
  );
  const { value: mayListTenants } = useTask(async signal => user && call('tenant/list', { limit: 1 }, signal), [user]);
  const links = Object.entries(pages).filter(([name]) => name !== 'tenants' || mayListTenants);
  const resume = name => (setUser(name), setExpired(null), expired.resolve());
  if (user === undefined) return null;
  if (user === null) return html`<${Login} onDone=${setUser} />`;
  const Page = pages[page][1];
  return html`
    <nav class="pages" aria-label="Pages">
      <strong>StoreCluster</strong>
      ${links.map(([name, [title]]) => html`<a href="#${name}/" aria-current=${name === page && 'page'}>${title}</a>`)}
      <span />
      <${Theme} />
      ${user && html`<button type="button" onClick=${() => (logOut(), setUser(null))}>Log out ${user}</button>`}
    </nav>
    <main><${Page} key=${page + path} path=${path} go=${go} user=${user} /></main>
    ${expired && html`
      <${Dialog} title="Your session has expired" onClose=${() => (setExpired(null), expired.reject())}>
        <${Login} onDone=${resume} />
      </${Dialog}>`}`;
}

render(html`<${App} />`, document.body);
