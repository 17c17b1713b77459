import { html, useState } from './libraries.js';
import { call, collect } from './api.js';
import { bytesOfText, range, shown } from './bytes.js';
import { KeyDiff, Reveal } from './change.js';
import { Diff } from './diff.js';
import { count, readable, size, time } from './format.js';
import { Disclosure, Failure, Loading, Notice } from './parts.js';
import { useQuery } from './query.js';
import { ReadOnly, useStandby } from './standby.js';
import { useUndo } from './undo.js';

/** Reads a key and its last change. Unlike kv/range, these requests decode Kubernetes objects and mask Secrets. */
async function read(name, reveal, signal) {
  const request = { ...range(name, true), yaml: true };
  const [{ kvs, masked, kubernetes }, { changes }] = await Promise.all([
    collect('history/content', { ...request, reveal }, signal),
    collect('history/changes', { ...request, limit: 1 }, signal),
  ]);
  return { found: kvs?.[0], last: changes?.[0], masked, kubernetes, isRevealed: reveal };
}

/** Shows a missing key and offers to restore it if possible. Unsaved text stays visible. */
function Missing({ last, undo, draft }) {
  const isDeleted = last?.kind === 'DELETED';
  return html`
    <p class="faint">
      ${isDeleted ? `Deleted ${time(last.time_ms)} in revision ${count(last.position.revision)}.`
        : 'This key does not exist.'}
    </p>
    ${isDeleted && undo.button(last, String(last.position.revision - 1), 'main')}
    ${draft !== null && html`<p>Your edits were not saved:</p><pre class="value">${draft}</pre>`}`;
}

function LastChange({ last, undo }) {
  const [from, to] = [String(last.position.revision - 1), last.position.revision];
  return html`
    <div class="list">
      <${Disclosure} kind="change" summary="Last change"
        action=${!last.heartbeat && undo.button({ ...last, isLast: true }, from)}>
        <${KeyDiff} name=${last.key} change=${last} from=${from} to=${to} />
      <//>
    </div>`;
}

/** Restores CRLF line endings, which a text area normalizes to \n. */
const withEndingsOf = (stored, text) =>
  /\r\n/.test(stored) && !/[^\r]\n/.test(stored) ? text.replace(/\n/g, '\r\n') : text;

function Editor({ stored = '', draft, onInput, onSave }) {
  const edited = withEndingsOf(stored, draft);
  return html`
    <textarea aria-label="Value" rows="14" value=${draft} onInput=${event => onInput(event.target.value)} />
    ${edited !== stored && html`<${Diff} before=${stored} after=${edited} />`}
    <div class="actions">
      <button type="button" onClick=${() => onInput(null)}>Cancel</button>
      <button type="button" class="main" disabled=${edited === stored} onClick=${() => onSave(edited)}>Save</button>
    </div>`;
}

const describe = ({ found, last, kubernetes }) => [
  `Revision ${count(found.mod_revision)}`,
  last?.time_ms && `written ${time(last.time_ms)}`,
  `version ${count(found.version)}`,
  !kubernetes && size(atob(found.value ?? '').length),
  found.lease && `lease ${BigInt(found.lease).toString(16)}`,
].filter(part => part).join(' \u00b7 ');

/** Shows and edits a key. Saving compares the revision that was read, so it never overwrites a concurrent change. */
export function Value({ name, proxy, onChanged }) {
  const [draft, setDraft] = useState(null);
  const [state, setState] = useState({});
  const [reveal, setReveal] = useState(false);
  const { value, error, busy, reload } = useQuery(signal => read(name, reveal, signal), [name, reveal]);
  const readAgain = () => (setState({}), reload(), onChanged());
  const undo = useUndo(proxy, readAgain);
  const standby = useStandby();
  const { found, last, masked, kubernetes, isRevealed } = value ?? {};
  const { text, raw } = readable(found?.value);

  const write = async operation => {
    setState({});
    undo.setWritten(null);
    try {
      const compare = [{ key: found.key, target: 'MOD', result: 'EQUAL', mod_revision: found.mod_revision }];
      const { succeeded, header } = await call('kv/txn', { compare, success: [operation] });
      if (!succeeded) return setState({ conflict: true });
      setDraft(null);
      undo.setWritten([header.revision]);
      readAgain();
    } catch (failure) {
      setState({ error: failure });
    }
  };
  const save = edited =>
    write({ request_put: { key: found.key, value: btoa(bytesOfText(edited)), lease: found.lease } });
  const remove = () => confirm(`Delete ${shown(name)}?`) && write({ request_delete_range: { key: found.key } });
  const isReadOnly = kubernetes || masked || isRevealed;

  return html`
    <h2><code>${shown(name)}</code></h2>
    <${Failure} error=${error ?? state.error} />
    ${state.conflict && html`
      <${Notice} level="critical">
        Another client changed this key after you loaded it. Nothing was written, and your edits are kept.${' '}
        <button type="button" onClick=${() => (setState({}), reload())}>Reload</button>
      <//>`}
    ${undo.view}
    ${!value ? !error && html`<${Loading} />` : !found ? html`<${Missing} ...${{ last, undo, draft }} />` : html`
      <p class="faint">${describe(value)}</p>
      ${(masked || isRevealed) && html`<${Reveal} isRevealed=${isRevealed} onChange=${setReveal} />`}
      ${draft !== null ? html`<${Editor} stored=${raw} draft=${draft} onInput=${setDraft} onSave=${save} />` : html`
        ${last?.kubernetes && last.kind === 'CHANGED' && html`<${LastChange} last=${last} undo=${undo} />`}
        <pre class="value" tabindex="0">${text}</pre>
        ${isReadOnly ? html`<p class="faint">This is a Kubernetes object. Use kubectl to change it.</p>`
          : standby ? html`<${ReadOnly} standby=${standby} />` : html`
          <div class="actions">
            <button type="button" disabled=${raw === undefined || busy}
              onClick=${() => setDraft(raw.replace(/\r\n/g, '\n'))}>Edit</button>
            <button type="button" class="bad" disabled=${busy} onClick=${remove}>Delete</button>
          </div>`}`}`}`;
}
