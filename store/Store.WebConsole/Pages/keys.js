import { html, useEffect, useRef, useState } from './libraries.js';
import { DENIED, call, permittedRanges, stream } from './api.js';
import { endOf, keyOfText, range, shown } from './bytes.js';
import { count } from './format.js';
import { Check, Empty, Failure, Heading, link } from './parts.js';
import { useQuery } from './query.js';
import { Value } from './value.js';

const ROW = 32;
const PAGE = 100;
/** The maximum number of recent deletions to read. */
const DELETED = 10000;

/** Reads this member's copy of the keys, because a standby rejects linearizable reads. */
const readKeys = (request, signal) => call('kv/range', { ...request, serializable: true }, signal);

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
    const request = { ...range(prefix), key: btoa(next || '\0'), limit: PAGE, keys_only: true };
    const { kvs = [], more } = await readKeys(request, signal);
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
  const request = { ...range(prefix), deletions_only: true, keys_only: true, limit: DELETED };
  for await (const { changes } of stream('history/changes', request, signal))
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
  const { value } = useQuery(signal => readKeys({ ...range(prefix), count_only: true }, signal), [prefix]);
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
          <button type="button" key=${key} style=${{ top: `${(first + at) * ROW}px` }}
            aria-current=${key === selected} onClick=${() => onOpen(key, isDirectory)}>
            <code>${shown(key.slice(prefix.length)) || '(key equal to this prefix)'}</code>
            ${isDeleted ? html`<small class="bad">deleted</small>`
              : isDirectory && html`<${Count} prefix=${key} />`}
          </button>`)}
      </div>
      ${rows.length === 0 && reader.current.isDone && html`
        <${Empty}>No keys found, or you do not have permission to read them.<//>`}
    </div>`;
}

const directoryOf = path => path.slice(0, path.lastIndexOf('/') + 1);

const keyOf = path => (path === directoryOf(path) ? null : path);

export function Keys({ path, user, proxy }) {
  const [prefix, setPrefix] = useState(directoryOf(path));
  const [selected, setSelected] = useState(keyOf(path));
  const [typed, setTyped] = useState(null);
  const [changes, setChanges] = useState(0);
  const [withDeleted, setWithDeleted] = useState(false);
  const open = (key, isDirectory) => {
    setTyped(null);
    setSelected(isDirectory ? null : key);
    if (isDirectory) setPrefix(key);
  };
  const parts = prefix.match(/^\/?[^/]*\/?|[^/]+\/?/g)?.filter(part => part) ?? [];
  const find = event => {
    event.preventDefault();
    const key = typed === null ? (selected ?? prefix) : keyOfText(typed);
    setPrefix(directoryOf(key));
    setSelected(keyOf(key));
  };
  return html`
    <${Heading} title="Keys">
      <a class="button" href=${link('changes', selected ?? prefix, selected && { view: 'revisions', only: 'key' })}>
        Show changes
      </a>
      <a class="button" href=${link('restore', prefix)}>Restore to a point in time</a>
    <//>
    <form class="bar" onSubmit=${find}>
      <input class="wide" aria-label="Key or prefix" placeholder="/prefix/ or /prefix/key"
        value=${typed ?? shown(selected ?? prefix)} onInput=${event => setTyped(event.target.value)} />
      <button>Go</button>
      <${Check} value=${withDeleted} onChange=${setWithDeleted}>Show deleted<//>
    </form>
    <div class="browser">
      <section class="card flush">
        <nav class="path" aria-label="Current prefix">
          <button type="button" onClick=${() => open('', true)}>all keys</button>
          ${parts.map((part, at) => html`
            <button type="button"
              onClick=${() => open(parts.slice(0, at + 1).join(''), true)}>${shown(part)}</button>`)}
        </nav>
        <${KeyList} key=${`${changes} ${withDeleted}`} ...${{ withDeleted, prefix, user, selected }} onOpen=${open} />
      </section>
      <section class="card">
        ${selected === null
          ? html`<${Empty}>Select a key to see its value.<//>`
          : html`<${Value} key=${selected} name=${selected} proxy=${proxy}
            onChanged=${() => setChanges(changes + 1)} />`}
      </section>
    </div>`;
}
