// Charts of one metric over time.
import { html } from '../view.js';

/** @import { Format } from '../format.js' */
/** @typedef {[title: string, metric: string, format: Format]} Chart */

const WIDTH = 600;
const HEIGHT = 100;

/**
 * Splits the samples into runs of points, with a gap where values are unknown.
 * @type {(values: number[], top: number) => number[][][]}
 */
function runs(values, top) {
  /** @type {number[][][]} */
  const all = [[]];
  values.forEach((value, index) => {
    if (Number.isNaN(value)) all.push([]);
    else all[all.length - 1].push([Math.round(WIDTH * (index / (values.length - 1 || 1))), Math.round(HEIGHT * (1 - value / top))]);
  });
  return all.filter((run) => run.length > 0);
}

/** @type {(values: number[], format: Format) => Content} */
export function spark(values, format) {
  const known = values.filter(Number.isFinite);
  const top = Math.max(0, ...known);
  const lines = runs(values, top || 1);
  const label = known.length ? `from ${format(known[0])} to ${format(known.at(-1))}, maximum ${format(top)}` : 'no data yet';
  return html`
    <svg class="spark ${top ? '' : 'idle'}" viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" role="img" aria-label=${label}>
      <path class="area" d=${lines.map((run) => `M${run.join('L')}V${HEIGHT}H${run[0][0]}Z`).join('')}></path>
      <path class="line" d=${lines.map((run) => `M${run.join('L')}h0`).join('')}></path>
    </svg>`;
}

/** @type {(title: string, values: number[], format: Format, stepMillis: number) => Content} */
function chart(title, values, format, stepMillis) {
  const known = values.filter(Number.isFinite);
  const minutes = Math.round((values.length * stepMillis) / 60000);
  return html`
    <figure class="card chart">
      <figcaption>${title} <small>${known.length > 1 ? `max ${format(Math.max(...known))}` : 'no history yet'}</small></figcaption>
      ${spark(values, format)}
      <div><small>${minutes ? `${minutes} min ago` : ''}</small><small>now</small></div>
    </figure>`;
}

/** @type {(metrics: import('../api/cluster.js').Metrics, of: string, charts: Chart[]) => Content} */
export const chartsOf = (metrics, of, charts) => html`
  <div class="columns">${charts.map(([title, figure, format]) => chart(title, metrics.values(figure, of), format, metrics.stepMillis))}</div>`;
