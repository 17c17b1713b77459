// Shows groups of related changes, such as the deletion of a namespace.
import { html } from './libraries.js';
import { shown } from './bytes.js';
import { ChangeBadge, KeyDiff } from './change.js';
import { ago, count, plural, tally, time } from './format.js';
import { Icon } from './icons.js';
import { Badge, Disclosure, link } from './parts.js';

const KINDS_SHOWN = 5;
/** The request for a command must fit into a URL. Without causes, the command selects the period of the group. */
const MAX_CAUSES_LENGTH = 3000;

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

/** Selects only the causes. The restore finds their dependents, and leaves out members that only appear to be one. */
function restoreObjects(group, undo) {
  const { prefix, namespace, causes = [], restore_revision: revision } = group;
  const { type, kubernetes, terminating, last_revision } = group;
  const named = JSON.stringify(causes).length <= MAX_CAUSES_LENGTH ? causes : [];
  const selection = {
    ...(causes.length > 0 && { keys: causes.map(({ key }) => key) }),
    group: {
      ...{ type, kubernetes, terminating, prefix, namespace, last_revision },
      causes: named,
      restore_revision: revision,
    },
  };
  const title = isNamespaceDeletion(group) ? `Restore namespace ${namespace}` : 'Restore deleted objects';
  undo.restoreObjects(title, { prefix, namespace, ...selection, revision, only_deleted: true });
}

function Action({ group, undo, place }) {
  if (isDeletion(group) && isPending(group))
    return html`
      <button type="button" class=${isNamespaceDeletion(group) ? 'main' : ''}
        onClick=${() => (group.kubernetes ? restoreObjects(group, undo) : undo.restoreDeletion(group, place))}>
        Restore
      </button>`;
  return isNamespaceDeletion(group) && html`<${Badge} level="ok">exists again<//>`;
}

function Members({ group, undo }) {
  const { members = [], resources = [], kubernetes, restore_revision: from, last_revision: to } = group;
  const kinds = Object.fromEntries(resources.map(({ resource, kind }) => [resource, kind || resource]));
  const isRestorable = group.type !== 'HEARTBEATS' && !isNamespaceDeletion(group);
  const nameOf = ({ key, name, namespace }) =>
    name === undefined ? shown(atob(key)) : namespace && namespace !== group.namespace ? `${namespace}/${name}` : name;
  const row = member => {
    // The net effect of a creation would hide a later edit, so the latest update is shown instead.
    const isEdited = member.created_then_changed;
    const [kind, before] = isEdited ? ['CHANGED', String(member.revision - 1)] : [member.kind ?? 'CHANGED', from];
    return html`
      <${Disclosure} key=${member.key} kind="change" isOpen=${members.length === 1}
        action=${isRestorable && undo.button({ key: member.key, kind, kubernetes }, before)} summary=${html`
          ${isEdited ? html`<${Badge} level="warning">created, then changed<//>`
            : html`<${ChangeBadge} kind=${kind} />`}
          ${kubernetes && html`<span class="kind">${kinds[member.resource] ?? member.resource}</span>`}
          <code>${nameOf(member)}</code>`}>
        <p class="bar faint">
          ${isEdited && html`<span>The diff shows its last change in this group.</span>`}
          <a class="button" href=${link('changes', atob(member.key), { view: 'revisions', only: 'key' })}>
            Show each change
          </a>
        </p>
        <${KeyDiff} name=${member.key} from=${before} to=${member.revision ?? to} />
      <//>`;
  };
  const hidden = total(group.counts) - members.length;
  return html`
    <div class="list">${members.map(row)}</div>
    ${hidden > 0 && html`<p class="faint">And ${count(hidden)} more. Filter by prefix to see them.</p>`}`;
}

export function Group({ group, undo, place }) {
  const icon = group.type === 'HEARTBEATS' ? 'overview' : isDeletion(group) ? 'deleted' : verbOf(group);
  const summary = html`
    <span class="avatar ${isDeletion(group) ? 'critical' : ''}"><${Icon} name=${icon} /></span>
    <span class="text"><strong>${titleOf(group)}</strong><small>${detailsOf(group)}</small></span>
    <span class="when">${time(group.last_time_ms)}<small>${ago(group.last_time_ms)}</small></span>`;
  return html`
    <${Disclosure} kind="group" summary=${summary}
      action=${html`<span class="action"><${Action} ...${{ group, undo, place }} /></span>`}>
      <${Members} group=${group} undo=${undo} />
    <//>`;
}
