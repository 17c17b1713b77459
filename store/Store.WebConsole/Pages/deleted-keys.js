// Undoes one group of deleted keys. The code of the command line decides what belongs to the group.
import { stream, syntax } from './api.js';

/**
 * @typedef {{ key: string, range_end?: string }} KeyRange
 * @typedef {object} Group A ChangeGroup of keys that are not Kubernetes objects.
 * @property {string} [prefix]
 * @property {{ deleted?: string }} counts
 * @property {{ key: string }[]} [members]
 * @property {string} restore_revision
 * @property {string} last_revision
 */

/**
 * Returns the restore of the range in which a group has deleted keys, and which of those keys belong to the group.
 * @param {Group} group
 * @param {KeyRange} searched The range whose changes were grouped.
 * @param {AbortSignal} signal
 * @returns {Promise<{ request: object, keys: Set<string> }>}
 */
export async function findDeletedKeys(group, searched, signal) {
  const { prefix, counts, members = [], restore_revision, last_revision } = group;
  // The request must fit into a URL, and only a group with one key is selected by name.
  const named = members.length === 1 ? [{ key: members[0].key }] : [];
  const summary = { prefix, counts, members: named, restore_revision, last_revision };
  const { deleted_keys: selection } = await syntax({ key_deletion: { ...searched, group: summary } }, signal);
  const { key, range_end, at_revision, until_revision, shallow, prefix_length = 0 } = selection;
  const [from, to] = [{ revision: at_revision }, until_revision && { revision: until_revision }];
  const keys = new Set();
  for await (const message of stream('history/difference', { key, range_end, from, to, keys_only: true }, signal))
    for (const change of message.changes ?? [])
      if (change.kind === 'DELETED' && !(shallow && atob(change.key).includes('/', prefix_length)))
        keys.add(change.key);
  return { request: { key, range_end, to: from, only_deleted: true }, keys };
}
