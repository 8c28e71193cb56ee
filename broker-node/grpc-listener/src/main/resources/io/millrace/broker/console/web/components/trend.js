// Loads the recent metrics of only those rows that a table shows.
import { NO_METRICS, readMetrics } from '../api/cluster.js';
import { poll } from '../api/poll.js';
import { spark } from './chart.js';

const SAMPLES = 60;

/**
 * @param {AbortSignal} signal
 * @param {string[]} names of the metrics
 */
export function shownMetrics(signal, names) {
  /** @type {string[]} */
  let of = [];
  const polled = poll(signal, 15, (options) => readMetrics({ figures: names, of, samples: SAMPLES }, options));
  const metrics = () => polled.value ?? NO_METRICS;
  return {
    metrics,
    /** @param {{name: string}[]} rows */
    select(rows) {
      if (rows.every(({ name }) => of.includes(name))) return;
      of = rows.map(({ name }) => name);
      polled.refresh();
    },
    /** @type {(figure: string, format: import('../format.js').Format) => Column<{name: string}>} */
    column: (figure, format) => ({
      name: 'Last 15 min',
      cell: ({ name }) => spark(metrics().values(figure, name), format),
      style: 'trend',
    }),
  };
}
