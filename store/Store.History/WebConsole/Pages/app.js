import { html, render, useEffect, useState } from './preact.js';
import { call, logIn, logOut, userName, whenLoginEnds } from './api.js';
import { Dialog, Failure } from './parts.js';
import { Access } from './access.js';
import { Backups } from './backups.js';
import { Changes } from './changes.js';
import { Compare } from './compare.js';
import { Keys } from './keys.js';
import { Leases } from './leases.js';
import { Overview } from './overview.js';

const pages = {
  overview: ['Overview', Overview],
  keys: ['Keys', Keys],
  changes: ['Changes', Changes],
  compare: ['Go back in time', Compare],
  backups: ['Backups', Backups],
  leases: ['Leases', Leases],
  access: ['Access', Access],
};

/** "#keys//registry/" is the page and the folder on it: a link that can be sent to others. */
function place() {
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
      <p>Log in as a user of this store.</p>
      <label>Name <input name="name" autocomplete="username" required autofocus /></label>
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
    <select aria-label="Colours" value=${theme} onChange=${event => setTheme(event.target.value)}>
      <option value="">Colours: system</option>
      <option value="light">Colours: light</option>
      <option value="dark">Colours: dark</option>
    </select>`;
}

function App() {
  const [user, setUser] = useState(undefined);
  const [{ page, path }, setPlace] = useState(place);
  const [ended, setEnded] = useState(null);
  const go = (to, key = '') => (location.hash = `${to}/${escape(key)}`);
  useEffect(() => {
    const follow = () => setPlace(place());
    addEventListener('hashchange', follow);
    // Whether one has to log in is found out by asking for something.
    call('history/bounds').then(() => setUser(userName()), error => setUser(error.needsLogin ? null : userName()));
    return () => removeEventListener('hashchange', follow);
  }, []);
  // What somebody was writing stays on the page meanwhile.
  useEffect(
    () => whenLoginEnds(user ? refusal => new Promise((resolve, reject) => setEnded({ resolve, reject: () => reject(refusal) })) : null),
    [user],
  );
  const goOn = name => (setUser(name), setEnded(null), ended.resolve());
  if (user === undefined) return null;
  if (user === null) return html`<${Login} onDone=${setUser} />`;
  const Page = pages[page][1];
  return html`
    <nav class="pages" aria-label="Pages">
      <strong>StoreCluster</strong>
      ${Object.entries(pages).map(([name, [title]]) => html`<a href="#${name}/" aria-current=${name === page && 'page'}>${title}</a>`)}
      <span />
      <${Theme} />
      ${user && html`<button type="button" onClick=${() => (logOut(), setUser(null))}>Log out ${user}</button>`}
    </nav>
    <main><${Page} key=${page + path} path=${path} go=${go} user=${user} /></main>
    ${ended && html`
      <${Dialog} title="Your login has ended" onClose=${() => (setEnded(null), ended.reject())}>
        <${Login} onDone=${goOn} />
      </${Dialog}>`}`;
}

render(html`<${App} />`, document.body);
