// Shows groups of related changes, such as the deletion of a namespace.
import { html } from './libraries.js';
import { shown } from './bytes.js';
import { ChangeBadge, KeyDiff } from './change.js';
import { ago, count, plural, tally, time } from './format.js';
import { Icon } from './icons.js';
import { EditInGroup } from './last-edit.js';
import { Badge, Disclosure, link } from './parts.js';
import { mayChange } from './permissions.js';

const KINDS_SHOWN = 5;

export const total = ({ created = 0, changed = 0, deleted = 0 }) => Number(created) + Number(changed) + Number(deleted);

export const isNamespaceDeletion = ({ type }) => type === 'NAMESPACE_DELETION';

/** Returns whether a restore would bring anything back. */
export const isPending = group => group.restorable > 0 || !!group.terminating;

const isDeletion = group => isNamespaceDeletion(group) || group.type === 'DELETIONS';

const prefixOf = group => atob(group.prefix ?? '');

export const idOf = group => [group.type, group.prefix, group.namespace, group.restore_revision].join();

/** Returns the kind of change that all keys of a group have in common, or "changed". */
const verbOf = ({ counts }) => ['created', 'deleted'].find(verb => Number(counts[verb]) === total(counts)) ?? 'changed';

function titleOfCause({ causes: [{ resource, name }], resources, namespace, counts, terminating }) {
  const kind = resources.find(one => one.resource === resource)?.kind || resource;
  const related = total(counts) > 1 ? `, with ${plural(total(counts) - 1, 'related object')}` : '';
  return `${kind} ${name} ${terminating ? 'is being ' : ''}deleted${namespace ? ` in ${namespace}` : ''}${related}`;
}

export function titleOf(group) {
  const { kubernetes, namespace, counts, members = [], resources = [], truncated } = group;
  if (isNamespaceDeletion(group)) return `Namespace ${namespace} ${group.terminating ? 'is being ' : ''}deleted`;
  if (group.causes?.length === 1) return titleOfCause(group);
  if (group.type === 'HEARTBEATS') return `Heartbeats${namespace ? ` in ${namespace}` : ''}`;
  const subject = total(counts) > 1 || members.length === 0
    ? `${truncated ? 'At least ' : ''}${plural(total(counts), kubernetes ? 'object' : 'key')}`
    : kubernetes ? `${resources[0].kind || resources[0].resource} ${members[0].name}` : shown(atob(members[0].key));
  const place = kubernetes ? namespace && ` in ${namespace}`
    : total(counts) > 1 && group.prefix && ` in ${shown(prefixOf(group))}`;
  const edited = verbOf(group) === 'created' && group.created_then_changed;
  const later = edited && (total(counts) > 1 ? `, ${count(edited)} of them then changed` : ', then changed');
  return `${subject} ${verbOf(group)}${place || ''}${later || ''}`;
}

/** Formats "2 NetworkPolicies" by combining the kind's capitalization with the resource's plural ending. */
function countOfKind({ kind = '', resource, counts }) {
  const stem = kind.slice(0, -1);
  const many = resource.startsWith(stem.toLowerCase()) ? stem + resource.split('.')[0].slice(stem.length) : kind;
  return plural(total(counts), kind || many, many).replace(' ', '\u00a0');
}

function detailsOf(group) {
  const { counts, resources = [], restore_revision: before, last_revision: last } = group;
  const kinds = resources.slice(0, KINDS_SHOWN).map(countOfKind);
  if (resources.length > KINDS_SHOWN) kinds.push(plural(resources.length - KINDS_SHOWN, 'other kind'));
  const isMixed = verbOf(group) === 'changed' && Number(counts.changed) !== total(counts);
  return [
    isNamespaceDeletion(group)
      ? `${group.truncated ? 'At least ' : ''}${plural(counts.deleted, 'object')}`
      : isMixed && tally([counts.created, 'created'], [counts.changed, 'changed'], [counts.deleted, 'deleted']),
    total(counts) > 1 && kinds.join(', '),
    time(group.first_time_ms) && time(group.first_time_ms) !== time(group.last_time_ms)
      && `since ${time(group.first_time_ms)}`,
    group.has_later_versions && 'A restore omits what was written between these deletions',
  ].filter(part => part).join(' \u00b7 ')
    || (last - before > 1 ? `Up to revision ${count(last)}` : `Revision ${count(last)}`);
}

function restoreObjects(group, undo) {
  const title = isNamespaceDeletion(group) ? `Restore namespace ${group.namespace}` : 'Restore deleted objects';
  undo.restoreObjects(title, { group });
}

/** Objects are restored through the Kubernetes API server, which has its own permissions. */
export const mayRestore = ({ kubernetes, members = [] }) =>
  kubernetes || members.every(({ key }) => mayChange({ key }));

function Action({ group, undo, place }) {
  if (isDeletion(group) && isPending(group))
    return mayRestore(group) && html`
      <button type="button" class=${isNamespaceDeletion(group) ? 'main' : ''}
        onClick=${() => (group.kubernetes ? restoreObjects(group, undo) : undo.restoreDeletion(group, place))}>
        Restore
      </button>`;
  return isNamespaceDeletion(group) && html`<${Badge} level="ok">exists again<//>`;
}

function Members({ group, undo, isNetEffect }) {
  const { members = [], resources = [], kubernetes, restore_revision: from, last_revision: to } = group;
  const kinds = Object.fromEntries(resources.map(({ resource, kind }) => [resource, kind || resource]));
  const nameOf = ({ key, name, namespace }) =>
    name === undefined ? shown(atob(key)) : namespace && namespace !== group.namespace ? `${namespace}/${name}` : name;
  const row = member => html`
    <${Disclosure} key=${member.key} kind="change" isOpen=${members.length === 1} summary=${html`
      ${member.created_then_changed ? html`<${Badge} level="warning">created, then changed<//>`
        : html`<${ChangeBadge} kind=${member.kind ?? 'CHANGED'} />`}
      ${kubernetes && html`<span class="kind">${kinds[member.resource] ?? member.resource}</span>`}
      <code>${nameOf(member)}</code>`}>
      ${isNetEffect ? html`
        <p class="bar">${!isNamespaceDeletion(group) && undo.button({ ...member, kubernetes }, from, '')}</p>
        <${KeyDiff} name=${member.key} from=${from} to=${to} />` : html`
      <${EditInGroup} name=${member.key} after=${from} until=${member.revision ?? to}
        undo=${isNamespaceDeletion(group) ? undefined : undo}>
        <a class="button" href=${link('changes', atob(member.key), { view: 'revisions', only: 'key' })}>
          Show each change
        </a>
      <//>`}
    <//>`;
  const hidden = total(group.counts) - members.length;
  return html`
    <div class="list">${members.map(row)}</div>
    ${hidden > 0 && html`
      <p class="faint">
        And ${count(hidden)} more. To see them, filter by prefix${isNamespaceDeletion(group) && ' and show heartbeats'}.
      </p>`}`;
}

/** With `isNetEffect`, the group compares the two ends of a gap, whose single changes are unknown. */
export function Group({ group, undo, place, isNetEffect }) {
  const icon = group.type === 'HEARTBEATS' ? 'overview' : isDeletion(group) ? 'deleted' : verbOf(group);
  const summary = html`
    <span class="avatar ${isDeletion(group) ? 'critical' : ''}"><${Icon} name=${icon} /></span>
    <span class="text"><strong>${titleOf(group)}</strong><small>${detailsOf(group)}</small></span>
    <span class="when">${time(group.last_time_ms)}<small>${ago(group.last_time_ms)}</small></span>`;
  return html`
    <${Disclosure} kind="group" summary=${summary}
      action=${html`<span class="action"><${Action} ...${{ group, undo, place }} /></span>`}>
      <${Members} ...${{ group, undo, isNetEffect }} />
    <//>`;
}
