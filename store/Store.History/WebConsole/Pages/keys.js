import { html, useEffect, useRef, useState } from './libraries.js';
import { DENIED, bytesOfText, call, endOf, keyOfText, permittedRanges, range, shown, stream } from './api.js';
import { Difference, Failure, count, readable, size, time, useTask } from './parts.js';
import { useRestore } from './restoring.js';

const ROW = 32;
const PAGE = 100;
/** The maximum number of recent deletions to read. */
const DELETED = 10000;

/**
 * Yields the keys and directories directly under a prefix. After the first key of a directory, the scan skips to the
 * end of that directory, regardless of how many keys it contains.
 */
async function* childrenOf(prefix, user, withDeleted, signal) {
  try {
    yield* withDeleted ? merge(found(prefix, signal), await deletedBelow(prefix, signal)) : found(prefix, signal);
  } catch (error) {
    if (prefix || !user || error.code !== DENIED) throw error;
    yield* permittedRanges(user, signal);
  }
}

/** Returns the key itself, or the directory under the prefix that contains it. */
function childOf(prefix, key) {
  const slash = key.indexOf('/', prefix.length + 1);
  return slash < 0 ? { key } : { key: key.slice(0, slash + 1), isDirectory: true };
}

async function* found(prefix, signal) {
  for (let next = prefix; ; ) {
    const { kvs = [], more } = await call('kv/range', { key: btoa(next || '\0'), range_end: btoa(endOf(prefix)), limit: PAGE, keys_only: true }, signal);
    let child = {};
    for (const { key } of kvs) {
      child = childOf(prefix, atob(key));
      yield child;
      next = child.isDirectory ? endOf(child.key) : child.key + '\0';
      if (child.isDirectory) break;
    }
    if ((!more && !child.isDirectory) || next === '\0') return;
  }
}

/** Returns deleted keys and directories in key order. Some of them may have been recreated. */
async function deletedBelow(prefix, signal) {
  const children = new Map();
  for await (const { changes } of stream('history/changes', { ...range(prefix), deletions_only: true, keys_only: true, limit: DELETED }, signal))
    for (const { key } of changes ?? []) {
      const child = childOf(prefix, atob(key));
      children.set(child.key, { ...child, isDeleted: true });
    }
  return [...children.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Merges existing and deleted entries in key order. An existing entry hides a deleted entry with the same name. */
async function* merge(existing, deleted) {
  let at = 0;
  for await (const child of existing) {
    for (; deleted[at]?.key <= child.key; at++) if (deleted[at].key < child.key) yield deleted[at];
    yield child;
  }
  yield* deleted.slice(at);
}

const Count = ({ prefix }) => {
  const { value } = useTask(signal => call('kv/range', { ...range(prefix), count_only: true }, signal), [prefix]);
  return html`<small>${value ? count(value.count) : ''}</small>`;
};

/** A virtualized list of fixed-height rows. More rows are loaded as the user scrolls toward the end. */
function KeyList({ prefix, user, withDeleted, selected, onOpen }) {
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
        ${rows.slice(first, last).map(({ key, isDirectory, isDeleted }, at) => html`
          <button type="button" key=${key} style=${{ top: `${(first + at) * ROW}px` }} aria-current=${key === selected} onClick=${() => onOpen(key, isDirectory)}>
            <code>${shown(key.slice(prefix.length)) || '(key equal to this prefix)'}</code>
            ${isDeleted ? html`<small class="gone">deleted</small>` : isDirectory && html`<${Count} prefix=${key} />`}
          </button>`)}
      </div>
      ${rows.length === 0 && reader.current.isDone && html`<p>No keys found, or you do not have permission to read them.</p>`}
    </div>`;
}

/**
 * Reads a key and its last change, which provides the write or deletion time. Kubernetes objects are also read as YAML.
 */
async function readKey(name, signal) {
  const { kvs } = await call('kv/range', range(name, true), signal);
  const found = kvs?.[0];
  let last, yaml;
  for await (const { changes } of stream('history/changes', { ...range(name, true), limit: 1, keys_only: true }, signal)) last ??= changes?.[0];
  if (found && name.startsWith('/registry/'))
    for await (const { kvs: shownAs } of stream('history/content', { ...range(name, true), yaml: true }, signal)) yaml ??= shownAs?.[0].value;
  return { found, last, yaml: yaml === found?.value ? undefined : yaml };
}

/** Shows a missing key and offers to restore it if possible. Unsaved text stays visible. */
function Missing({ name, last, revision, undo, draft }) {
  const isDeleted = last?.kind === 'DELETED';
  const restore = () => undo.restore(`Restore ${shown(name)}`, { key: btoa(name), to: { revision: String(last.position.revision - 1) } });
  return html`
    <h2><code>${shown(name)}</code></h2>
    <p>${isDeleted ? `Deleted ${time(last.time_ms)} in revision ${last.position.revision}.` : 'This key does not exist.'}</p>
    ${revision
      ? html`<p class="done" role="status">Written as revision ${revision}. <button type="button" onClick=${() => undo.revert(revision)}>Undo</button></p>`
      : isDeleted && html`<button type="button" class="main" onClick=${restore}>Restore key</button>`}
    ${undo.view}
    ${draft !== null && html`<p>Your edits were not saved:</p><pre class="value">${draft}</pre>`}`;
}

/** Restores CRLF line endings, which a text area normalizes to \n. */
const withEndingsOf = (stored, text) => (/\r\n/.test(stored) && !/[^\r]\n/.test(stored) ? text.replace(/\n/g, '\r\n') : text);

/**
 * Shows and edits a key. Saving compares the revision that was read, so concurrent changes are never silently
 * overwritten.
 */
function Value({ name, onChanged }) {
  const [reloads, setReloads] = useState(0);
  const [draft, setDraft] = useState(null);
  const [state, setState] = useState({});
  const [isStored, setIsStored] = useState(false);
  const read = useTask(signal => readKey(name, signal), [name, reloads]);
  const readAgain = () => (setReloads(reloads + 1), onChanged());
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
      const result = await call('kv/txn', {
        compare: [{ key: found.key, target: 'MOD', result: 'EQUAL', mod_revision: found.mod_revision }],
        success: [operation],
      });
      if (result.succeeded) changed();
      else setState({ conflict: true });
      setState(result.succeeded ? { revision: result.header.revision } : { conflict: true });
    } catch (error) {
      setState({ error });
    }
  };
  const save = () => write({ request_put: { key: found.key, value: btoa(bytesOfText(withEndingsOf(value.raw, draft))), lease: found.lease } });
  const isEdited = draft !== null && withEndingsOf(value.raw, draft) !== value.raw;
  const remove = () => confirm(`Delete ${shown(name)}?`) && write({ request_delete_range: { key: found.key } });

  return html`
    <h2><code>${shown(name)}</code></h2>
    <p>Written ${time(last?.time_ms)} as revision ${count(found.mod_revision)}, version ${count(found.version)}, ${size(atob(found.value ?? '').length)}${found.lease ? `, lease ${BigInt(found.lease).toString(16)}` : ''}</p>
    <${Failure} error=${state.error} />
    ${state.conflict && html`<p class="failure" role="alert">Another client changed this key after you loaded it. Nothing was written. <button type="button" onClick=${() => (setState({}), setReloads(reloads + 1))}>Reload</button> Your edits are kept.</p>`}
    ${state.revision && html`<p class="done" role="status">Written as revision ${state.revision}. <button type="button" onClick=${() => undo.revert(state.revision)}>Undo</button></p>`}
    ${undo.view}
    ${yaml && draft === null && html`
      <p>This is a Kubernetes object. Use kubectl to change it. <button type="button" onClick=${() => setIsStored(!isStored)}>${isStored ? 'Show as YAML' : 'Show as stored'}</button></p>`}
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
  const open = (key, isDirectory) => (isDirectory ? (setPrefix(key), setSelected(null)) : setSelected(key));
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
      <input aria-label="Key or prefix" placeholder="/prefix/ or /prefix/key" value=${typed ?? shown(selected ?? prefix)} onInput=${event => setTyped(event.target.value)} />
      <button>Go</button>
      <button type="button" onClick=${() => go('changes', selected ?? prefix)}>Show changes</button>
      <button type="button" onClick=${() => go('compare', prefix)}>Point-in-time recovery</button>
    </form>
    <nav class="path" aria-label="Current prefix">
      <button type="button" onClick=${() => open('', true)}>all keys</button>
      ${parts.map((part, at) => html`<button type="button" onClick=${() => open(parts.slice(0, at + 1).join(''), true)}>${shown(part)}</button>`)}
    </nav>
    <div class="two">
      <section>
        <label><input type="checkbox" checked=${withDeleted} onChange=${event => setWithDeleted(event.target.checked)} /> Show deleted</label>
        <${KeyList} key=${`${changes} ${withDeleted}`} withDeleted=${withDeleted} prefix=${prefix} user=${user} selected=${selected} onOpen=${(key, isDirectory) => (setTyped(null), open(key, isDirectory))} />
      </section>
      <section>${selected === null ? html`<p>Select a key to see its value.</p>` : html`<${Value} key=${selected} name=${selected} onChanged=${() => setChanges(changes + 1)} />`}</section>
    </div>`;
}
