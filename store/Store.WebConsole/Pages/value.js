import { html, useMemo, useRef, useState } from './libraries.js';
import { call, collect } from './api.js';
import { range, shown } from './bytes.js';
import { Reveal } from './change.js';
import { contentOf, indented, isOneLineOfJson } from './content.js';
import { DraftForm, EscapeNote } from './draft-form.js';
import { bytesOfDraft, draftOf, draftsOf, keepDraft } from './drafts.js';
import { AbsentKey } from './earlier.js';
import { Editor, editorStateOf } from './editor.js';
import { count, size, time } from './format.js';
import { Marked } from './invisible.js';
import { LastEdit } from './last-edit.js';
import { Check, Failure, Loading, Notice } from './parts.js';
import { mayChange } from './permissions.js';
import { useQuery } from './query.js';
import { ReadOnly, useStandby } from './standby.js';
import { useUndo } from './undo.js';

/** A longer text is shown in the editor, which renders only its visible lines. */
const MAX_PLAIN_LENGTH = 20000;
/** The revision of a key that does not exist. */
const MISSING = '0';

/** Reads a key and its last change. Unlike kv/range, these requests decode Kubernetes objects and mask Secrets. */
async function read(name, reveal, signal) {
  const request = { ...range(name, true), yaml: true };
  const [{ kvs, masked, kubernetes }, { changes }] = await Promise.all([
    collect('history/content', { ...request, reveal }, signal),
    collect('history/changes', { ...request, limit: 1 }, signal),
  ]);
  return { found: kvs?.[0], last: changes?.[0], masked, kubernetes, isRevealed: reveal };
}

/** Shows a missing key and offers to restore it if possible. */
function Missing({ name, last, undo }) {
  if (!last) return html`<${AbsentKey} place=${{ name, fields: range(name, true) }} undo=${undo} />`;
  const isDeleted = last?.kind === 'DELETED';
  return html`
    <p class="faint">
      ${isDeleted ? `Deleted ${time(last.time_ms)} in revision ${count(last.position.revision)}.`
        : 'This key does not exist.'}
    </p>
    ${isDeleted && undo.button(last, String(last.position.revision - 1), 'main')}`;
}

/** Shows a value as it is stored. JSON on one line can be indented on request. */
function Stored({ content }) {
  const [isIndented, setIsIndented] = useState(false);
  const canIndent = useMemo(() => !content.isEscaped && isOneLineOfJson(content.text), [content]);
  const text = useMemo(() => (canIndent && isIndented ? indented(content.text) : content.text), [content, isIndented]);
  const state = useMemo(() => text.length > MAX_PLAIN_LENGTH && editorStateOf(text, { isReadOnly: true }), [text]);
  if (text === '') return html`<p class="faint">The value is empty.</p>`;
  return html`
    ${content.isEscaped && html`<${EscapeNote} />`}
    ${canIndent && html`<${Check} value=${isIndented} onChange=${setIsIndented}>Indent JSON<//>`}
    ${state ? html`<${Editor} initial=${state} />`
      : html`<pre class="value" tabindex="0"><${Marked} text=${text} /></pre>`}`;
}

const describe = ({ found, last, kubernetes }) => [
  `Revision ${count(found.mod_revision)}`,
  last?.time_ms && `written ${time(last.time_ms)}`,
  `version ${count(found.version)}`,
  !kubernetes && size(atob(found.value ?? '').length),
  found.lease && `lease ${BigInt(found.lease).toString(16)}`,
].filter(part => part).join(' \u00b7 ');

/** Keeps the unsaved edits of a key. The key starts with an empty draft if it `isNew`. */
function useDraft(user, name, isNew) {
  const initial = () => draftsOf(user).get(name) ?? (isNew ? draftOf(contentOf(''), MISSING) : null);
  const [draft, setDraft] = useState(initial);
  return [draft, next => (keepDraft(user, name, next), setDraft(next))];
}

/**
 * Shows, creates and edits a key, and reads it again when `loads` changes. A write compares the revision that the user
 * has seen, so it never overwrites a concurrent change.
 */
export function Value({ name, isNew, loads, user, proxy, onChanged }) {
  const [draft, setDraft] = useDraft(user, name, isNew);
  const [state, setState] = useState({});
  const [reveal, setReveal] = useState(false);
  // The second click of a double click can arrive before the button is disabled.
  const isWriting = useRef(false);
  const heading = useRef();
  const { value, error, busy, reload } = useQuery(signal => read(name, reveal, signal), [name, reveal, loads]);
  const undo = useUndo(proxy, () => (setState({}), reload(), onChanged()));
  const standby = useStandby();
  const { found, last, masked, kubernetes, isRevealed } = value ?? {};
  const content = useMemo(() => contentOf(atob(found?.value ?? '')), [found?.value]);
  const key = btoa(name);
  const revision = found?.mod_revision ?? MISSING;
  const isObject = kubernetes || masked || isRevealed || content.isEncrypted;
  const isEditable = !isObject && !standby && mayChange({ key });

  const changeDraft = next => {
    setDraft(next);
    if (!next) heading.current?.focus();
  };
  const write = async (operation, expected) => {
    if (isWriting.current) return;
    isWriting.current = true;
    setState({ isWriting: true });
    undo.setWritten(null);
    try {
      const compare = [{ key, target: 'MOD', result: 'EQUAL', mod_revision: expected }];
      const { succeeded, header } = await call('kv/txn', { compare, success: [operation] });
      setState({ isNotDeleted: !succeeded && !operation.request_put });
      reload();
      if (!succeeded) return;
      changeDraft(null);
      undo.setWritten([header.revision]);
      if (!found || !operation.request_put) onChanged();
    } catch (failure) {
      setState({ error: failure });
    } finally {
      isWriting.current = false;
    }
  };
  const save = () => {
    const put = { key, value: btoa(bytesOfDraft(draft)), ignore_lease: draft.revision !== MISSING };
    return write({ request_put: put }, draft.revision);
  };
  // Delete takes the place of Save, so it ignores the second click of a double click.
  const remove = event =>
    event.detail < 2 && confirm(`Delete ${shown(name)}?`) && write({ request_delete_range: { key } }, revision);
  const edit = () => (setState({}), setDraft(draftOf(content, revision)));
  const isIdle = !busy && !state.isWriting;

  const actions = isObject ? html`<p class="faint">This is a Kubernetes object. Use kubectl to change it.</p>`
    : standby ? found && html`<${ReadOnly} standby=${standby} />`
    : isEditable && html`
      <div class="actions">
        <button type="button" disabled=${!isIdle} onClick=${edit}>${found ? 'Edit' : 'Create key'}</button>
        ${found && html`<button type="button" class="bad" disabled=${!isIdle} onClick=${remove}>Delete</button>`}
      </div>`;

  return html`
    <h2 ref=${heading} tabindex="-1"><code>${shown(name)}</code></h2>
    <${Failure} error=${error ?? state.error} />
    ${state.isNotDeleted && html`
      <${Notice} level="critical">Another client changed this key after you loaded it, so it was not deleted.<//>`}
    ${undo.view}
    ${found && html`<p class="faint">${describe(value)}</p>`}
    ${(masked || isRevealed) && html`<${Reveal} isRevealed=${isRevealed} onChange=${setReveal} />`}
    ${draft && (value || error) ? html`
      <${DraftForm} ...${{ draft, isEditable }} stored=${found && content.bytes}
        revision=${value ? revision : draft.revision} isSaving=${!!state.isWriting} onChange=${changeDraft}
        onSave=${save} />`
    : !value ? !error && html`<${Loading} />`
    : !found ? html`<${Missing} ...${{ name, last, undo }} />${actions}` : html`
      ${last?.kubernetes && last.kind === 'CHANGED' && html`<${LastEdit} last=${last} undo=${undo} />`}
      <${Stored} content=${content} />
      ${actions}`}`;
}
