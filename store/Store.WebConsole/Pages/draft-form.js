// The editor of one value, with the changes that saving it would make.
import { html, useEffect, useState } from './libraries.js';
import { ValueDiff } from './diff.js';
import { bytesOfDraft, isEdited } from './drafts.js';
import { Editor } from './editor.js';
import { Notice } from './parts.js';

/** @typedef {import('./drafts.js').Draft} Draft */

/** Comparing takes time in proportion to the value's size, so it waits for a pause in typing. */
const TYPING_PAUSE_MS = 400;

export const EscapeNote = () => html`
  <p class="faint">
    This value is not UTF-8 text. Bytes other than printable ASCII appear as <code>${'\\xNN'}</code>.
  </p>`;

/**
 * @param {{ draft: Draft, stored?: string, edited: string, onAccept: (() => void) | false }} properties
 */
function Conflict({ draft, stored, edited, onAccept }) {
  if (stored === edited) return html`<${Notice}>The key already has the value that you entered.<//>`;
  return html`
    <${Notice} level="critical">
      ${draft.revision === '0' ? 'This key already exists.'
        : `Another client ${stored === undefined ? 'deleted' : 'changed'} this key after you started editing.`}
      ${' '}Your edits are kept, but have not been saved.${' '}
      ${onAccept && html`<button type="button" onClick=${onAccept}>Reload and compare</button>`}
    <//>`;
}

/**
 * A draft can be saved only over the revision that it is compared with, so it never replaces a change unseen.
 * @param {object} properties
 * @param {Draft} properties.draft
 * @param {string | undefined} properties.stored The bytes of the current value, if the key exists.
 * @param {string} properties.revision The revision of the current value.
 * @param {boolean} properties.isEditable Whether the current value may be replaced.
 * @param {boolean} properties.isSaving
 * @param {(draft: Draft | null) => void} properties.onChange
 * @param {() => void} properties.onSave
 */
export function DraftForm({ draft, stored, revision, isEditable, isSaving, onChange, onSave }) {
  const [initial] = useState(draft.state);
  const [edited, setEdited] = useState(() => bytesOfDraft(draft));
  useEffect(() => {
    const timer = setTimeout(() => setEdited(bytesOfDraft(draft)), TYPING_PAUSE_MS);
    return () => clearTimeout(timer);
  }, [draft.state]);
  const hasConflict = draft.revision !== revision;
  const hasChanges = stored === undefined || isEdited(draft) || stored !== edited;
  const cancel = () => (!isEdited(draft) || confirm('Discard your edits?')) && onChange(null);
  return html`
    ${hasConflict && html`
      <${Conflict} ...${{ draft, stored, edited }}
        onAccept=${isEditable && (() => onChange({ ...draft, revision }))} />`}
    ${draft.isEscaped && html`<${EscapeNote} />`}
    <div inert=${isSaving}>
      <${Editor} initial=${initial} onChange=${(/** @type {any} */ state) => onChange({ ...draft, state })} />
    </div>
    <div class="actions">
      <button type="button" disabled=${isSaving} onClick=${cancel}>Cancel</button>
      <button type="button" class="main" disabled=${hasConflict || !hasChanges || !isEditable || isSaving}
        onClick=${onSave}>Save</button>
    </div>
    ${!hasConflict && stored !== undefined && stored !== edited && html`
      <h3 class="edits">Your changes</h3><${ValueDiff} before=${stored} after=${edited} />`}`;
}
