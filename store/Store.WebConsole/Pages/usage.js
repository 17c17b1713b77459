import { html } from './libraries.js';
import { updateAddress } from './address.js';
import { collect } from './api.js';
import { shown } from './bytes.js';
import { count, plural, size } from './format.js';
import { Card, Empty, Failure, Heading, Loading, Meter, Switch, Table, link } from './parts.js';
import { useQuery } from './query.js';
import { useReadableRange } from './ranges.js';

const GROUPINGS = { PREFIX: 'Prefix', RESOURCE: 'Resource', NAMESPACE: 'Namespace' };
const SECONDS = 60;

const isDirectory = ({ prefix = '' }) => atob(prefix).endsWith('/');

const readLargest = (fields, limit, signal) => collect('history/usage', { ...fields, limit, with_parts: true }, signal);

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
    html`<span class=${entry.depth && 'part'} style=${{ '--depth': entry.depth }}>${nameOf(entry, by)}</span>`,
    count(entry.keys),
    html`<span class="share"><span>${size(entry.bytes)}</span><${Meter} value=${entry.bytes / total.bytes} /></span>`,
  ]);
  const rest = field => entries.reduce((left, entry) => left - (entry.depth ? 0 : entry[field] ?? 0), total[field]);
  if (rest('keys') > 0)
    rows.push([html`<span class="faint">All others</span>`, count(rest('keys')), size(rest('bytes'))]);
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

export function Usage({ path, parameters, user }) {
  const { place, fallBackIfDenied, choice } = useReadableRange(user, path);
  const by = Object.hasOwn(GROUPINGS, parameters.by) ? parameters.by : 'PREFIX';
  const read = signal =>
    by === 'PREFIX'
      ? readLargest(place.fields, 100, signal)
      : collect('history/usage', { ...place.fields, by }, signal);
  const { value, error, busy } = useQuery(signal => read(signal).catch(fallBackIfDenied), [place, by], SECONDS);
  const title = !busy && value?.total && `${size(value.total.bytes)} in ${plural(value.total.keys, 'key')}`;
  return html`
    <${Heading} title="Usage">
      ${choice}
      <${Switch} title="Group by" options=${GROUPINGS} value=${by} onChange=${next => updateAddress({ by: next })} />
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
