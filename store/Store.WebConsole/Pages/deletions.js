import { collect } from './api.js';
import { isNamespaceDeletion, isPending } from './groups.js';

const SEARCHED = 100;
const SHOWN = 5;

/**
 * Returns the deletions that a user most likely wants to undo: deleted namespaces, the latest deletion, and the largest
 * earlier ones. A namespace that has been restored stays listed if there is room, as a confirmation.
 */
export async function notableDeletions(fields, signal) {
  const request = { ...fields, deletions_only: true, limit: SEARCHED };
  const { groups = [] } = await collect('history/activity', request, signal);
  const missing = groups.filter(isPending);
  const ranked = new Set([
    ...missing.filter(isNamespaceDeletion),
    ...missing.slice(0, 1),
    ...missing.toSorted((a, b) => (b.restorable ?? 0) - (a.restorable ?? 0)),
    ...groups.filter(isNamespaceDeletion),
  ]);
  const isUrgent = group => isNamespaceDeletion(group) && isPending(group);
  return [...ranked].slice(0, SHOWN).sort((a, b) => isUrgent(b) - isUrgent(a) || b.last_revision - a.last_revision);
}
