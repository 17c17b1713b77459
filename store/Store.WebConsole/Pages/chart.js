import { html, uPlot, useEffect, useRef } from './libraries.js';
import { time } from './format.js';

/** Returns a function that resolves a color of the current theme, because a canvas cannot use CSS variables. */
export const color = name => plot => {
  plot.root.style.color = `var(--${name})`;
  return getComputedStyle(plot.root).color;
};

const axis = () => ({
  stroke: color('faint'),
  font: `11px ${getComputedStyle(document.body).fontFamily}`,
  grid: { stroke: color('line'), width: 1 },
  ticks: { show: false },
});

/** Labels times with the precision that the distance between the ticks requires. */
const timeLabels = (plot, ticks, index, space, step) =>
  ticks.map(tick => {
    const [day, clock] = new Date(tick).toLocaleString('sv').split(' ');
    return step >= 86400e3 ? day : step >= 60e3 ? clock.slice(0, 5) : clock;
  });

export const STEPS = {
  whole: Array.from({ length: 12 }, (_, power) => [1, 2, 5].map(factor => factor * 10 ** power)).flat(),
  bytes: Array.from({ length: 50 }, (_, power) => 2 ** power),
};

/**
 * Draws columns of data with uPlot. The first column contains times in milliseconds, and the y axis starts at zero.
 * `format` and `steps` define the labels of the y axis, and `options` is read only once.
 */
export function Plot({ data, from, to, height, format, steps, options }) {
  const [element, plot, span] = [useRef(), useRef(), useRef()];
  span.current = [from, to];
  useEffect(() => {
    const size = () => ({ width: element.current.clientWidth, height });
    const chart = (plot.current = new uPlot({
      ...size(),
      ms: 1,
      padding: [10, 24, 0, 0],
      legend: { show: false },
      cursor: { show: false },
      scales: { x: { range: () => span.current }, y: { range: (_, least, most) => [0, Math.max(1, most * 1.15)] } },
      axes: [
        { ...axis(), size: 26, space: 84, grid: { show: false }, values: timeLabels },
        { ...axis(), size: 60, space: 26, ...(steps && { incrs: steps }), values: (_, ticks) => ticks.map(format) },
      ],
      ...options,
    }, data, element.current));
    const resizes = new ResizeObserver(() => element.current && chart.setSize(size()));
    resizes.observe(element.current);
    const redraw = () => chart.redraw();
    addEventListener('themechange', redraw);
    return () => (removeEventListener('themechange', redraw), resizes.disconnect(), chart.destroy());
  }, []);
  useEffect(() => plot.current.setData(data), [data]);
  return html`<div class="plot" ref=${element} style=${{ height: `${height}px` }} />`;
}

/** A line chart whose legend shows the latest value of each series. Each series is { label, tone, values }. */
export function LineChart({ title, times, series, spanMs, format, steps }) {
  const to = times.at(-1) ?? Date.now();
  const lines = series.map(({ tone }) => ({ stroke: color(tone), width: 2, points: { show: false } }));
  const latest = ({ values }) => values.findLast(value => value !== null);
  return html`
    <figure class="card chart">
      <figcaption>
        <h3>${title}</h3>
        ${series.map(one => html`
          <span class="legend ${one.tone}">
            ${one.label} <strong>${latest(one) === undefined ? '\u2013' : format(latest(one))}</strong>
          </span>`)}
      </figcaption>
      <div role="img" aria-label="${title} from ${time(to - spanMs)} to ${time(to)}">
        <${Plot} data=${[times, ...series.map(({ values }) => values)]} from=${to - spanMs} to=${to} height=${130}
          ...${{ format, steps }} options=${{ series: [{}, ...lines] }} />
      </div>
    </figure>`;
}
