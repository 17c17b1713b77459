import { html, uPlot, useMemo, useRef, useState } from './libraries.js';
import { currentAddress, updateAddress } from './address.js';
import { collect } from './api.js';
import { Plot, STEPS, color } from './chart.js';
import { Periods, periodOf } from './coverage.js';
import { count, duration, plural, time } from './format.js';
import { Card, Empty, Loading } from './parts.js';
import { useQuery } from './query.js';

const SPANS = { 900: 'Last 15 minutes', 3600: 'Last hour', 21600: 'Last 6 hours', 86400: 'Last day', 0: 'All history' };

async function read(fields, seconds, signal) {
  const since = seconds > 0 ? { age_ms: seconds * 1000 } : undefined;
  const response = await collect('history/timeline', { ...fields, since }, signal);
  const { buckets = [], bucket_ms: length, header, coverage } = response;
  const lag = periodOf(coverage, 'LAG');
  const all = buckets.map(({ start_ms: start, revision, writes = 0, deletions = 0, heartbeats = 0 }, at) => ({
    start: Number(start),
    end: Number(start) + Number(length),
    revision,
    lastRevision: buckets[at + 1]?.revision ?? header.revision,
    writes: Number(writes),
    deletions: Number(deletions),
    heartbeats: Number(heartbeats),
    isPending: !!lag && Number(start) >= Number(lag.from_ms ?? 0),
  }));
  return { buckets: all, coverage };
}

/** Returns the bucket that a key selects. Page Up and Page Down jump between deletions. */
const target = (key, at, buckets) => ({
  ArrowLeft: at - 1,
  ArrowDown: at - 1,
  ArrowRight: at + 1,
  ArrowUp: at + 1,
  Home: 0,
  End: buckets.length - 1,
  PageDown: buckets.findLastIndex((bucket, index) => index < at && bucket.deletions),
  PageUp: buckets.findIndex((bucket, index) => index > at && bucket.deletions),
})[key];

const describe = ({ start, writes, deletions, isPending }) =>
  isPending && !writes && !deletions ? `${time(start)}: not received yet`
  : `${time(start)}: ${plural(writes, 'write')}, ${plural(deletions, 'deletion')}`;

const bars = tone =>
  ({ fill: color(tone), width: 0, points: { show: false }, paths: uPlot.paths.bars({ size: [0.8] }) });

/** Stacks the series by drawing their running totals, largest first. */
const stacked = (buckets, withHeartbeats) => [
  buckets.map(({ start, end }) => (start + end) / 2),
  buckets.map(({ writes, deletions, heartbeats }) => (withHeartbeats ? writes + deletions + heartbeats : 0)),
  buckets.map(({ writes, deletions }) => writes + deletions),
  buckets.map(({ deletions }) => deletions),
];

function Bars({ buckets, selectedMs, shadesLater, withHeartbeats, onSelect }) {
  const [hovered, setHovered] = useState(-1);
  const area = useRef();
  const data = useMemo(() => stacked(buckets, withHeartbeats), [buckets, withHeartbeats]);
  const selected = buckets.findLastIndex(({ start }) => start <= selectedMs);
  const current = selected < 0 ? buckets.length : selected;
  const share = index => `${(100 * index) / buckets.length}%`;
  const pointedAt = ({ clientX }) => {
    const { left, width } = area.current.getBoundingClientRect();
    return Math.floor(((clientX - left) / width) * buckets.length);
  };
  const select = index => buckets[index] && onSelect(buckets[index]);
  const onKeyDown = event => {
    const index = target(event.key, current, buckets);
    if (index === undefined) return;
    event.preventDefault();
    select(index);
  };
  const pending = buckets.findIndex(({ isPending }) => isPending);
  const described = buckets[hovered] ?? buckets[selected];
  return html`
    <div class="timeline">
      <${Plot} data=${data} from=${buckets[0].start} to=${buckets.at(-1).end} height=${140} format=${count}
        steps=${STEPS.whole} options=${{ series: [{}, bars('quiet'), bars('main'), bars('deletion')] }} />
      <div class="picker" ref=${area} role="slider" tabindex="0" aria-label="Point in time" aria-valuemin="0"
        aria-valuemax=${buckets.length} aria-valuenow=${current}
        aria-valuetext=${selected < 0 ? 'now' : describe(buckets[selected])}
        onKeyDown=${onKeyDown} onClick=${event => select(pointedAt(event))}
        onPointerMove=${event => setHovered(pointedAt(event))} onPointerLeave=${() => setHovered(-1)}>
        ${buckets.map(({ deletions }, at) => deletions > 0 && html`
          <span class="mark" style=${{ left: share(at + 0.5) }} />`)}
        ${pending >= 0 && html`<span class="pending" style=${{ left: share(pending), right: 0 }} />`}
        ${buckets[hovered] && html`<span class="hovered" style=${{ left: share(hovered), width: share(1) }} />`}
        ${selected >= 0 && html`
          <span class="selected"
            style=${{ left: share(selected), width: share(shadesLater ? buckets.length - selected : 1) }} />`}
      </div>
    </div>
    <p class="bar caption">
      <span class="legend main">Writes</span>
      <span class="legend deletion">Deletions</span>
      ${withHeartbeats && html`<span class="legend quiet">Heartbeats</span>`}
      <span>per ${duration(buckets[0].end - buckets[0].start)}</span>
      <span class="end">${described ? describe(described) : 'Click a bar or use the arrow keys to pick a time'}</span>
    </p>`;
}

/**
 * Charts the writes and deletions of a key range, and lets the user pick an interval. `onSelect` receives the interval
 * with `revision` as of its start and `lastRevision` as of its end.
 */
export function Timeline({ title, fields, children, ...selection }) {
  const { span } = currentAddress().parameters;
  const seconds = Object.hasOwn(SPANS, span) ? span : '3600';
  const { value, error } = useQuery(signal => read(fields, seconds, signal), [fields, seconds], 10);
  const { buckets, coverage } = value ?? {};
  const spans = html`
    <select aria-label="Time range" value=${seconds} onChange=${event => updateAddress({ span: event.target.value })}>
      ${Object.keys(SPANS).sort((a, b) => (Number(a) || Infinity) - (Number(b) || Infinity))
        .map(span => html`<option value=${span}>${SPANS[span]}</option>`)}
    </select>`;
  return html`
    <${Card} title=${title} action=${spans}>
      ${buckets?.length && !error ? html`<${Bars} buckets=${buckets} ...${selection} />`
        : error || buckets ? html`<${Empty}>No timeline is available. ${error?.message}<//>`
        : html`<${Loading} />`}
      ${value && !error && html`<${Periods} coverage=${coverage} />`}
      ${children}
    <//>`;
}
