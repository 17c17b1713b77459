import { html } from './libraries.js';
import { metrics, userName } from './api.js';
import { LineChart, STEPS } from './chart.js';
import { size } from './format.js';
import { useQuery } from './query.js';

const SECONDS = 2;
const SPAN_MS = 120000;
const MIN_SPAN_MS = 20000;
const FSYNC = 'etcd_disk_wal_fsync_duration_seconds';

/** etcd_mvcc_range_total would also count the comparisons of writes. */
const READS = ['grpc_server_started_total/Range', 'grpc_server_started_total/RangeStream'];

/** The samples outlive the page, so that the charts continue after a visit to another page. */
let recent = [];
let sampledBy = '';

async function sample(signal) {
  const sums = await metrics(signal);
  if (sampledBy !== userName()) [recent, sampledBy] = [[], userName()];
  const at = Date.now();
  recent = sums ? [...recent.filter(old => old.at > at - SPAN_MS), { at, sums }] : [];
  return recent;
}

const rounded = number => number.toLocaleString(undefined, { maximumFractionDigits: number < 10 ? 1 : 0 });

/** Charts the member's load over the last two minutes, if the user may read its metrics. */
export function Load() {
  const { value: samples = [], error } = useQuery(sample, [], SECONDS);
  if (error || samples.length === 0) return null;
  const increase = (at, name) => Math.max(0, (samples[at].sums[name] ?? 0) - (samples[at - 1].sums[name] ?? 0));
  const between = compute => samples.map((_, at) => (at === 0 ? null : compute(at)));
  const seconds = at => (samples[at].at - samples[at - 1].at) / 1000;
  const rate = (...names) => between(at => names.reduce((sum, name) => sum + increase(at, name), 0) / seconds(at));
  const latency = between(at => (1000 * increase(at, `${FSYNC}_sum`)) / (increase(at, `${FSYNC}_count`) || 1));
  const memory = samples.map(({ sums }) => sums.process_resident_memory_bytes ?? null);
  const times = samples.map(({ at }) => at);
  const shared = { times, spanMs: Math.max(MIN_SPAN_MS, times.at(-1) - times[0]) };
  return html`
    <div class="charts">
      <${LineChart} title="Requests" ...${shared} format=${value => `${rounded(value)}/s`} series=${[
        { label: 'Writes', tone: 'main', values: rate('etcd_mvcc_put_total', 'etcd_mvcc_delete_total') },
        { label: 'Reads', tone: 'second', values: rate(...READS) },
      ]} />
      <${LineChart} title="Disk latency" ...${shared} format=${value => `${rounded(value)} ms`}
        series=${[{ label: 'Mean fsync', tone: 'main', values: latency }]} />
      <${LineChart} title="Memory" ...${shared} format=${size} steps=${STEPS.bytes}
        series=${[{ label: 'Resident', tone: 'main', values: memory }]} />
    </div>`;
}
