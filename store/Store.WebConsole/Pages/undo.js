import { html, useState } from './libraries.js';
import { shown } from './bytes.js';
import { count } from './format.js';
import { KeyPlanDialog, Written } from './key-plan.js';
import { ObjectPlan } from './object-plan.js';
import { Dialog } from './parts.js';
import { mayChange } from './permissions.js';

/** The label of the button that reverses one kind of change. */
const UNDO_LABELS = { CREATED: 'Delete key', CHANGED: 'Restore old value', DELETED: 'Restore key' };
const OBJECT_LABELS = { CHANGED: 'Restore the previous version', DELETED: 'Restore object' };

/** Provides a page with the restore dialogs. The page must render `view`, and reloads its data in `onChanged`. */
export function useUndo(proxy, onChanged) {
  const [dialog, setDialog] = useState(null);
  const [written, setWritten] = useState(null);
  const close = () => setDialog(null);
  const revert = (revisions, below) => {
    const title = `Undo revision${revisions.length > 1 ? 's' : ''} ${revisions.join(', ')}`;
    setDialog({ title, path: 'history/revert', requests: revisions.map(revision => ({ revision })), below });
  };
  const restoreKeys = (title, request) => setDialog({ title, path: 'history/restore', requests: [request] });
  const restoreDeletion = (group, place) =>
    setDialog({ title: 'Restore deleted keys', path: 'history/restore', deletion: { group, searched: place.fields } });
  const restoreObjects = (title, scope) => setDialog({ title, scope });

  /** Returns the button that reverses a change by restoring one key to a revision, unless the store rules that out. */
  const button = ({ key, kind, kubernetes, position, undo_obstacle: obstacle }, revision, style = 'quiet') => {
    if (obstacle) return style === 'main' && html`<p class="faint">${obstacle}</p>`;
    const isOlder = kubernetes && kind === 'CHANGED' && position?.revision - revision !== 1;
    const label = isOlder ? `Restore revision ${count(revision)}` : (kubernetes ? OBJECT_LABELS : UNDO_LABELS)[kind];
    if (!label || (!kubernetes && !mayChange({ key }))) return null;
    const title = `${label}: ${shown(atob(key))}`;
    const open = kubernetes
      ? () => restoreObjects(title, { keys: [key], revision })
      : () => restoreKeys(title, { key, to: { revision }, delete_new: true });
    return html`<button type="button" class=${style} onClick=${open}>${label}</button>`;
  };

  const view = html`<div>
    ${written && html`<${Written} revisions=${written} onUndo=${() => revert(written)} />`}
    ${dialog?.path && html`
      <${KeyPlanDialog} ...${dialog} key=${dialog.title} onRevert=${revision => revert([revision])} onClose=${close}
        onDone=${revisions => (setWritten(revisions), onChanged())} />`}
    ${dialog?.scope && html`
      <${Dialog} title=${dialog.title} onClose=${close}>
        <${ObjectPlan} scope=${dialog.scope} proxy=${proxy} onDone=${onChanged} onClose=${close} />
      <//>`}
  </div>`;
  return { revert, restoreKeys, restoreDeletion, restoreObjects, button, setWritten, view };
}
