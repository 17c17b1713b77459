import { html, useEffect, useRef, useState } from './libraries.js';
import { updateAddress } from './address.js';
import { describeRange, keyOfText, range, shown, shownBelow, unescaped } from './bytes.js';
import { draftsOf } from './drafts.js';
import { count } from './format.js';
import { KeyList } from './key-list.js';
import { childOf, readableBelow } from './key-rows.js';
import { Check, Empty, Failure, Filter, Heading, Loading, Notice, link } from './parts.js';
import { covers, fieldsOf, mayChange, mayChangeSome, readPermissions, spanOf } from './permissions.js';
import { useQuery } from './query.js';
import { useStandby } from './standby.js';
import { Value } from './value.js';

const RANGES_SHOWN = 5;

const directoryOf = path => path.slice(0, path.lastIndexOf('/') + 1);

/**
 * The path in the address is the selected key, or else the listed prefix. If the path does not imply both, `depth` is
 * the length of the prefix.
 */
function placeOf(path, depth) {
  if (/^\d+$/.test(depth) && path) return { prefix: path.slice(0, Number(depth)), selected: path };
  return { prefix: directoryOf(path), selected: path === directoryOf(path) ? null : path };
}

function addressOf(prefix, key) {
  if (key === null) return { path: prefix, depth: '' };
  return { path: key, depth: prefix === directoryOf(key) && prefix !== key ? '' : String(prefix.length) };
}

/** Returns the directories that lead to a prefix, including the prefix itself. */
function ancestorsOf(prefix) {
  const directories = [];
  for (let parent = ''; parent !== prefix; ) directories.push((parent = childOf(parent, prefix).key));
  return directories;
}

function Path({ prefix, onOpen }) {
  const directories = ancestorsOf(prefix);
  return html`
    <nav class="path" aria-label="Current prefix">
      <button type="button" onClick=${() => onOpen('')}>all keys</button>
      ${directories.map((directory, at) => html`
        <button type="button" onClick=${() => onOpen(directory)}>
          ${shownBelow(directories[at - 1] ?? '', directory)}
        </button>`)}
    </nav>`;
}

/** Explains that the list is incomplete, unless the user may read the whole prefix. */
function Restriction({ prefix, readable }) {
  if (covers(readable, spanOf(range(prefix)))) return null;
  const spans = readableBelow(readable, prefix);
  return html`
    <p class="list-note faint">
      ${spans.length === 0 ? 'You do not have permission to read these keys.' : html`
        You may read only ${spans.slice(0, RANGES_SHOWN).map(span => describeRange(fieldsOf(span))).join('; ')}
        ${spans.length > RANGES_SHOWN && `; and ${count(spans.length - RANGES_SHOWN)} more`}.`}
    </p>`;
}

function NewKey({ prefix, onDone, onCancel }) {
  const [text, setText] = useState(shown(prefix));
  const [isDenied, setIsDenied] = useState(false);
  const input = useRef();
  useEffect(() => input.current.focus(), []);
  const submit = event => {
    event.preventDefault();
    if (mayChange(range(keyOfText(text), true))) onDone(keyOfText(text));
    else setIsDenied(true);
  };
  return html`
    <form onSubmit=${submit}>
      <h2>New key</h2>
      ${isDenied && html`<${Notice} level="critical">You do not have permission to write this key.<//>`}
      <div class="bar">
        <input class="wide" ref=${input} aria-label="Name of the new key" required spellcheck=${false} value=${text}
          onInput=${event => (setText(event.target.value), setIsDenied(false))} />
      </div>
      <p class="faint">Write any byte as <code>${'\\xNN'}</code>.</p>
      <div class="actions">
        <button type="button" onClick=${onCancel}>Cancel</button>
        <button class="main">Continue</button>
      </div>
    </form>`;
}

function UnsavedEdits({ user, selected, onOpen }) {
  const keys = [...draftsOf(user).keys()].filter(key => key !== selected);
  return keys.length > 0 && html`
    <${Notice} level="warning">
      You have unsaved edits:
      ${keys.map(key => html`<button type="button" onClick=${() => onOpen(key)}><code>${shown(key)}</code></button>`)}
    <//>`;
}

export function Keys({ path, parameters: { depth, search = '', deleted }, user, proxy }) {
  const { prefix, selected } = placeOf(path, depth);
  const withDeleted = !!deleted;
  const [typed, setTyped] = useState(null);
  const [loads, setLoads] = useState({ list: 0, value: 0 });
  // It is true while the user enters the name of a new key, and then that name.
  const [creating, setCreating] = useState(null);
  const [focusesList, setFocusesList] = useState(false);
  const { value: permissions, error, busy } = useQuery(signal => readPermissions(user, signal), [user, loads.list]);
  const standby = useStandby();
  const reload = (...parts) =>
    setLoads(before => ({ ...before, ...Object.fromEntries(parts.map(part => [part, before[part] + 1])) }));

  // Changing the address renders the page at once, so it comes last.
  const open = (directory, key, { isNew = false, movesFocus = false, ...changes } = {}) => {
    setTyped(null);
    setCreating(isNew ? key : null);
    setFocusesList(movesFocus);
    reload('value');
    updateAddress({ ...addressOf(directory, key), ...changes }, { isStep: true });
  };
  const openKey = (key, isNew) => open(directoryOf(key), key, { isNew, search: '' });
  const openDirectory = directory => open(directory, null, { movesFocus: true });
  const filter = changes => (setFocusesList(false), updateAddress(changes));
  const go = event => {
    event.preventDefault();
    const place = typed === null ? { prefix, selected } : placeOf(keyOfText(typed));
    reload('list');
    open(place.prefix, place.selected, typed === null ? {} : { search: '' });
  };

  return html`
    <${Heading} title="Keys">
      ${!standby && mayChangeSome(range(prefix)) && html`
        <button type="button" onClick=${() => setCreating(true)}>New key</button>`}
      <a class="button" href=${link('changes', selected ?? prefix, selected && { view: 'revisions', only: 'key' })}>
        Show changes
      </a>
      ${mayChangeSome(range(prefix)) && html`
        <a class="button" href=${link('restore', prefix)}>Restore to a point in time</a>`}
    <//>
    <${UnsavedEdits} user=${user} selected=${creating === true ? null : selected} onOpen=${openKey} />
    <form class="bar" onSubmit=${go}>
      <input class="wide" aria-label="Key or prefix" placeholder="/prefix/ or /prefix/key" spellcheck=${false}
        value=${typed ?? shown(selected ?? prefix)} onInput=${event => setTyped(event.target.value)} />
      <button>Go</button>
      <${Check} value=${withDeleted} onChange=${value => filter({ deleted: value })}>Show deleted<//>
    </form>
    <div class="browser">
      <section class="card flush">
        <${Path} prefix=${prefix} onOpen=${openDirectory} />
        <div class="bar key-search" role="search">
          <${Filter} kind="wide" title="Search by part of a name" value=${search}
            onChange=${text => filter({ search: text })} />
        </div>
        <${Failure} error=${error} />
        ${busy ? html`<div class="rows"><${Loading} /></div>` : permissions && html`
          <${Restriction} prefix=${prefix} readable=${permissions.readable} />
          ${readableBelow(permissions.readable, prefix).length > 0 && html`
            <${KeyList} key=${JSON.stringify([prefix, search, withDeleted])} ...${{ prefix, withDeleted, selected }}
              search=${unescaped(search)} readable=${permissions.readable} takesFocus=${focusesList}
              onOpen=${row => (row.isDirectory ? openDirectory(row.key) : open(prefix, row.key))} />`}`}
      </section>
      <section class="card">
        ${creating === true ? html`
          <${NewKey} prefix=${prefix} onCancel=${() => setCreating(null)} onDone=${key => openKey(key, true)} />`
        : selected === null ? html`<${Empty}>Select a key to see its value.<//>` : html`
          <${Value} key=${JSON.stringify([user, selected])} name=${selected} isNew=${creating === selected}
            loads=${loads.value} ...${{ user, proxy }} onChanged=${() => (setFocusesList(false), reload('list'))} />`}
      </section>
    </div>`;
}
