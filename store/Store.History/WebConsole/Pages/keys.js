import { html, useEffect, useRef, useState } from './preact.js';
import { DENIED, bytesOfText, call, endOf, keyOfText, ownOf, range, shown, stream } from './api.js';
import { Difference, Failure, count, readable, size, time, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const ROW = 32;
const PAGE = 100;
/** Of deleted keys, the newest. */
const DELETED = 10000;

/**
 * What lies directly below a prefix, folder by folder: behind the first key of a folder the search goes on after the
 * whole folder, however many keys it has.
 */
async function* childrenOf(prefix, user, withDeleted, signal) {
  try {
    yield* withDeleted ? merge(found(prefix, signal), await deletedBelow(prefix, signal)) : found(prefix, signal);
  } catch (error) {
    if (prefix || !user || error.code !== DENIED) throw error;
    yield* ownOf(user, signal);
  }
}

/** The key, or the folder that it lies in. */
function childOf(prefix, key) {
  const slash = key.indexOf('/', prefix.length + 1);
  return slash < 0 ? { key } : { key: key.slice(0, slash + 1), isFolder: true };
}

async function* found(prefix, signal) {
  for (let next = prefix; ; ) {
    const { kvs = [], more } = await call('kv/range', { key: btoa(next || '\0'), range_end: btoa(endOf(prefix)), limit: PAGE, keys_only: true }, signal);
    let child = {};
    for (const { key } of kvs) {
      child = childOf(prefix, atob(key));
      yield child;
      next = child.isFolder ? endOf(child.key) : child.key + '\0';
      if (child.isFolder) break;
    }
    if ((!more && !child.isFolder) || next === '\0') return;
  }
}

/** Keys and folders that were deleted, in order. Some of them may be there again. */
async function deletedBelow(prefix, signal) {
  const children = new Map();
  for await (const { changes } of stream('history/changes', { ...range(prefix), deletions_only: true, keys_only: true, limit: DELETED }, signal))
    for (const { key } of changes ?? []) {
      const child = childOf(prefix, atob(key));
      children.set(child.key, { ...child, isDeleted: true });
    }
  return [...children.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** In the order of keys. What is there stands for what was deleted under the same name. */
async function* merge(there, deleted) {
  let at = 0;
  for await (const child of there) {
    for (; deleted[at]?.key <= child.key; at++) if (deleted[at].key < child.key) yield deleted[at];
    yield child;
  }
  yield* deleted.slice(at);
}

const Count = ({ folder }) => {
  const { value } = useTask(signal => call('kv/range', { ...range(folder), count_only: true }, signal), [folder]);
  return html`<small>${value ? count(value.count) : ''}</small>`;
};

/** Rows of one height, of which only those in sight exist. More are read as the end comes near. */
function Folder({ prefix, user, withDeleted, selected, onOpen }) {
  const [rows, setRows] = useState([]);
  const [top, setTop] = useState(0);
  const [error, setError] = useState(null);
  const reader = useRef({});
  const list = useRef();
  const height = list.current?.clientHeight ?? 600;
  const first = Math.max(0, Math.floor(top / ROW) - 5);
  const last = Math.ceil((top + height) / ROW) + 5;

  useEffect(() => {
    const stop = new AbortController();
    reader.current = { children: childrenOf(prefix, user, withDeleted, stop.signal), isDone: false };
    setRows([]);
    setTop(0);
    setError(null);
    return () => stop.abort();
  }, [prefix]);

  useEffect(() => {
    const state = reader.current;
    if (state.isDone || state.isReading || last < rows.length) return;
    state.isReading = true;
    (async () => {
      const read = [];
      while (read.length < PAGE && !state.isDone) {
        const { value, done } = await state.children.next();
        if (done) state.isDone = true;
        else read.push(value);
      }
      state.isReading = false;
      if (state === reader.current) setRows(before => [...before, ...read]);
    })().catch(failure => state === reader.current && setError(failure));
  }, [last, rows, prefix]);

  return html`
    <${Failure} error=${error} />
    <div class="rows" ref=${list} onScroll=${event => setTop(event.target.scrollTop)}>
      <div style=${{ height: `${rows.length * ROW}px` }}>
        ${rows.slice(first, last).map(({ key, isFolder, isDeleted }, at) => html`
          <button type="button" key=${key} style=${{ top: `${(first + at) * ROW}px` }} aria-current=${key === selected} onClick=${() => onOpen(key, isFolder)}>
            <code>${shown(key.slice(prefix.length)) || '(the folder itself)'}</code>
            ${isDeleted ? html`<small class="gone">deleted</small>` : isFolder && html`<${Count} folder=${key} />`}
          </button>`)}
      </div>
      ${rows.length === 0 && reader.current.isDone && html`<p>No keys here, or none that you may read.</p>`}
    </div>`;
}

/** The key with its last change, which tells when it was written or deleted. Objects of a Kubernetes come as YAML, too. */
async function readKey(name, signal) {
  const { kvs } = await call('kv/range', range(name, true), signal);
  const found = kvs?.[0];
  let last, yaml;
  for await (const { changes } of stream('history/changes', { ...range(name, true), limit: 1, keys_only: true }, signal)) last ??= changes?.[0];
  if (found && name.startsWith('/registry/'))
    for await (const { kvs: shownAs } of stream('history/content', { ...range(name, true), yaml: true }, signal)) yaml ??= shownAs?.[0].value;
  return { found, last, yaml: yaml === found?.value ? undefined : yaml };
}

/** A key that is not there, and the way back where there is one. What somebody was writing stays in sight. */
function Missing({ name, last, revision, undo, draft }) {
  const isDeleted = last?.kind === 'DELETED';
  const restore = () => undo.restore(`Bring back ${shown(name)}`, { key: btoa(name), to: { revision: String(last.position.revision - 1) } });
  return html`
    <h2><code>${shown(name)}</code></h2>
    <p>${isDeleted ? `Deleted ${time(last.time_ms)}, as revision ${last.position.revision}.` : 'There is no such key.'}</p>
    ${revision
      ? html`<p class="done" role="status">Written as revision ${revision}. <button type="button" onClick=${() => undo.revert(revision)}>Undo</button></p>`
      : isDeleted && html`<button type="button" class="main" onClick=${restore}>Bring it back</button>`}
    ${undo.view}
    ${draft !== null && html`<p>Your text was not saved:</p><pre class="value">${draft}</pre>`}`;
}

/** A text area knows only \n. */
const withEndingsOf = (stored, text) => (/\r\n/.test(stored) && !/[^\r]\n/.test(stored) ? text.replace(/\n/g, '\r\n') : text);

/** A key and its value. Saving compares the revision that was read: nobody's change is overwritten unseen. */
function Value({ name, onChanged }) {
  const [again, setAgain] = useState(0);
  const [draft, setDraft] = useState(null);
  const [state, setState] = useState({});
  const [isStored, setIsStored] = useState(false);
  const read = useTask(signal => readKey(name, signal), [name, again]);
  const readAgain = () => (setAgain(again + 1), onChanged());
  const changed = () => (setDraft(null), readAgain());
  const undo = useRestore(() => (setState({}), readAgain()));
  if (read.error) return html`<${Failure} error=${read.error} />`;
  if (!read.value) return null;
  const { found, last, yaml } = read.value;
  if (!found) return html`<${Missing} ...${{ name, last, undo, draft }} revision=${state.revision} />`;
  const value = yaml && !isStored ? { text: readable(yaml).text, editable: false } : readable(found.value);

  const write = async operation => {
    setState({});
    try {
      const answer = await call('kv/txn', {
        compare: [{ key: found.key, target: 'MOD', result: 'EQUAL', mod_revision: found.mod_revision }],
        success: [operation],
      });
      if (answer.succeeded) changed();
      else setState({ conflict: true });
      setState(answer.succeeded ? { revision: answer.header.revision } : { conflict: true });
    } catch (error) {
      setState({ error });
    }
  };
  const save = () => write({ request_put: { key: found.key, value: btoa(bytesOfText(withEndingsOf(value.raw, draft))), lease: found.lease } });
  const isEdited = draft !== null && withEndingsOf(value.raw, draft) !== value.raw;
  const remove = () => confirm(`Delete ${shown(name)}?`) && write({ request_delete_range: { key: found.key } });

  return html`
    <h2><code>${shown(name)}</code></h2>
    <p>Written ${time(last?.time_ms)} as revision ${count(found.mod_revision)}, version ${count(found.version)}, ${size(atob(found.value ?? '').length)}${found.lease ? `, on lease ${BigInt(found.lease).toString(16)}` : ''}</p>
    <${Failure} error=${state.error} />
    ${state.conflict && html`<p class="failure" role="alert">Somebody has changed this key since you read it. Nothing was written. <button type="button" onClick=${() => (setState({}), setAgain(again + 1))}>Read it again</button> Your text stays.</p>`}
    ${state.revision && html`<p class="done" role="status">Written as revision ${state.revision}. <button type="button" onClick=${() => undo.revert(state.revision)}>Undo</button></p>`}
    ${undo.view}
    ${yaml && draft === null && html`
      <p>A Kubernetes keeps this object here: change it with kubectl. <button type="button" onClick=${() => setIsStored(!isStored)}>${isStored ? 'Show as YAML' : 'Show as stored'}</button></p>`}
    ${draft === null
      ? html`<pre class="value">${value.text}</pre>
          ${(!yaml || isStored) && html`
            <menu>
              <button type="button" disabled=${!value.editable || read.busy} onClick=${() => setDraft((value.raw ?? '').replace(/\r\n/g, '\n'))}>Edit</button>
              <button type="button" class="danger" disabled=${read.busy} onClick=${remove}>Delete</button>
            </menu>`}`
      : html`<textarea aria-label="Value" rows="14" value=${draft} onInput=${event => setDraft(event.target.value)} />
          ${isEdited && html`<${Difference} before=${value.raw} after=${withEndingsOf(value.raw, draft)} />`}
          <menu>
            <button type="button" onClick=${() => setDraft(null)}>Cancel</button>
            <button type="button" class="main" disabled=${!isEdited} onClick=${save}>Save</button>
          </menu>`}`;
}

export function Keys({ path, go, user }) {
  const [prefix, setPrefix] = useState(path);
  const [selected, setSelected] = useState(null);
  const [typed, setTyped] = useState(null);
  const [changes, setChanges] = useState(0);
  const [withDeleted, setWithDeleted] = useState(false);
  const open = (key, isFolder) => (isFolder ? (setPrefix(key), setSelected(null)) : setSelected(key));
  const parts = prefix.match(/^\/?[^/]*\/?|[^/]+\/?/g)?.filter(part => part) ?? [];
  const find = event => {
    event.preventDefault();
    const key = typed === null ? (selected ?? prefix) : keyOfText(typed);
    setPrefix(key.slice(0, key.lastIndexOf('/') + 1));
    setSelected(key.endsWith('/') || !key ? null : key);
  };
  return html`
    <h1>Keys</h1>
    <form class="bar" onSubmit=${find}>
      <input aria-label="Key or folder" placeholder="/folder/ or /a/key" value=${typed ?? shown(selected ?? prefix)} onInput=${event => setTyped(event.target.value)} />
      <button>Go</button>
      <button type="button" onClick=${() => go('changes', selected ?? prefix)}>What changed here</button>
      <button type="button" onClick=${() => go('compare', prefix)}>Go back in time</button>
    </form>
    <nav class="path" aria-label="Folder">
      <button type="button" onClick=${() => open('', true)}>all keys</button>
      ${parts.map((part, at) => html`<button type="button" onClick=${() => open(parts.slice(0, at + 1).join(''), true)}>${shown(part)}</button>`)}
    </nav>
    <div class="two">
      <section>
        <label><input type="checkbox" checked=${withDeleted} onChange=${event => setWithDeleted(event.target.checked)} /> Show deleted</label>
        <${Folder} key=${`${changes} ${withDeleted}`} withDeleted=${withDeleted} prefix=${prefix} user=${user} selected=${selected} onOpen=${(key, isFolder) => (setTyped(null), open(key, isFolder))} />
      </section>
      <section>${selected === null ? html`<p>Choose a key to see its value.</p>` : html`<${Value} key=${selected} name=${selected} onChanged=${() => setChanges(changes + 1)} />`}</section>
    </div>`;
}
