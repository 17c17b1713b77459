import { html, useState } from './libraries.js';
import { collect } from './api.js';
import { range, shown } from './bytes.js';
import { count, plural, size } from './format.js';
import { Card, Empty, Failure, Heading, Loading, Meter, Switch, Table, link } from './parts.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';

const GROUPINGS = { PREFIX: 'Prefix', RESOURCE: 'Resource', NAMESPACE: 'Namespace' };
const SECONDS = 60;
/** A directory with this share of the data is shown as its subdirectories, because it is no information on its own. */
const DOMINANT = 0.9;
const MAX_DESCENTS = 3;

const isDirectory = ({ prefix = '' }) => atob(prefix).endsWith('/');

async function readLargest(fields, limit, signal) {
  let { entries = [], total } = await collect('history/usage', { ...fields, limit }, signal);
  const dominates = entry => entry && isDirectory(entry) && entry.bytes / total.bytes > DOMINANT;
  for (let depth = 0; depth < MAX_DESCENTS && dominates(entries[0]); depth++) {
    const inner = await collect('history/usage', { ...range(atob(entries[0].prefix)), limit }, signal);
    entries = [...(inner.entries ?? []), ...entries.slice(1)].sort((a, b) => b.bytes - a.bytes);
  }
  return { entries: entries.slice(0, limit), total };
}

function nameOf(entry, by) {
  if (by === 'RESOURCE') return entry.name;
  if (by === 'NAMESPACE')
    return entry.name
      ? html`<a href=${link('changes', '', { namespace: entry.name })}>${entry.name}</a>`
      : 'Cluster-scoped';
  const prefix = atob(entry.prefix ?? '');
  const name = html`<code>${shown(prefix)}</code>`;
  return isDirectory(entry) ? html`<a href=${link('usage', prefix)}>${name}</a>` : name;
}

function Entries({ usage: { entries = [], total }, by }) {
  if (entries.length === 0) return html`<${Empty}>No ${by === 'PREFIX' ? 'keys' : 'Kubernetes objects'} found.<//>`;
  const rows = entries.map(entry => [
    nameOf(entry, by),
    count(entry.keys),
    html`<span class="share"><span>${size(entry.bytes)}</span><${Meter} value=${entry.bytes / total.bytes} /></span>`,
  ]);
  return html`<${Table} title="Usage" columns=${[GROUPINGS[by], 'Keys', 'Size']} rows=${rows} />`;
}

export function LargestPrefixes({ place }) {
  const { value, error } = useQuery(signal => readLargest(place.fields, 5, signal), [place], SECONDS);
  return html`
    <${Card} title="Usage by prefix" flush action=${html`<a href=${link('usage')}>All usage</a>`}>
      ${value ? html`<${Entries} usage=${value} by="PREFIX" />`
        : error ? html`<${Empty}>${error.message}<//>` : html`<${Loading} />`}
    <//>`;
}

export function Usage({ path, user }) {
  const { place, fallBackIfDenied, choice } = useReadableRange(user, path);
  const [by, setBy] = useState('PREFIX');
  const read = signal =>
    by === 'PREFIX'
      ? readLargest(place.fields, 100, signal)
      : collect('history/usage', { ...place.fields, by }, signal);
  const { value, error, busy } = useQuery(signal => read(signal).catch(fallBackIfDenied), [place, by], SECONDS);
  const title = !busy && value?.total && `${size(value.total.bytes)} in ${plural(value.total.keys, 'key')}`;
  return html`
    <${Heading} title="Usage">
      ${choice}<${Switch} title="Group by" options=${GROUPINGS} value=${by} onChange=${setBy} />
    <//>
    <p class="bar faint">
      <span>Current keys and values${path && html` in <code>${shown(path)}</code>`}, without their history.</span>
      ${path && html`<a href=${link('usage')}>All keys</a><a href=${link('keys', path)}>Browse these keys</a>`}
    </p>
    <${Failure} error=${error} />
    <${Card} title=${title} flush>
      ${busy ? html`<${Loading} />` : value && html`<${Entries} usage=${value} by=${by} />`}
    <//>`;
}
