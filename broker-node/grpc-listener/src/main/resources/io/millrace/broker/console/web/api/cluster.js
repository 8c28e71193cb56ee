// Calls that involve every broker, and the history of their metrics.
import { call } from './client.js';

/** @import { Method, Options } from './client.js' */
/** @typedef {ReturnType<typeof combine>} Metrics */

/** @param {Api.DescribeClusterResponse} cluster */
export const members = (cluster) => cluster.brokers.filter((broker) => broker.state !== 'removed');

/**
 * Makes the same call on each broker, and omits those that do not respond.
 * @type {<M extends Method>(method: M, request: Api.Request<M>, options: Options) => Promise<Api.Response<M>[]>}
 */
export const callAll = async (method, request, options) => {
  const brokers = members(await call('Admin.DescribeCluster', {}, options)).filter((broker) => broker.reachable);
  const results = await Promise.allSettled(brokers.map(({ id }) => call(method, request, { ...options, broker: id })));
  const responses = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  if (!responses.length && results[0]?.status === 'rejected') throw results[0].reason;
  return responses;
};

/**
 * Adds up the series of several brokers. For times and fractions it takes the maximum.
 * @param {Api.ReadHistoryResponse[]} responses
 */
export function combine(responses) {
  const all = responses.flatMap((response) => response.series);
  const length = all.reduce((longest, series) => Math.max(longest, series.values.length), 0);
  /** @type {Map<string, number[]>} */
  const totals = new Map();
  for (const { figure, of, values } of all) {
    const total = totals.get(`${figure} ${of}`) ?? new Array(length).fill(NaN);
    totals.set(`${figure} ${of}`, total);
    const isMaximum = /(seconds|part)$/.test(figure);
    values.map(Number).forEach((value, index) => {
      const at = index + length - values.length; // a broker that started later has fewer samples
      if (!Number.isNaN(value)) total[at] = isMaximum ? Math.max(total[at] || 0, value) : (total[at] || 0) + value;
    });
  }
  /** @param {string} figure */
  const values = (figure, of = '') => totals.get(`${figure} ${of}`) ?? [];
  /** @param {string} figure */
  const last = (figure, of = '') => values(figure, of).findLast((value) => !Number.isNaN(value)) ?? NaN;
  return { stepMillis: responses[0]?.stepMillis ?? 0, values, last };
}

export const NO_METRICS = combine([]);

/** @type {(request: Api.Request<'Admin.ReadHistory'>, options: Options) => Promise<Metrics>} */
export async function readMetrics(request, options) {
  const read = async (samples = request.samples) => combine(await callAll('Admin.ReadHistory', { ...request, samples }, options));
  if (!request.of) return read();
  if (!request.of.length) return NO_METRICS;
  // A broker keeps the history of a limited number of objects, but the newest value of all.
  const [{ values, stepMillis }, { last }] = await Promise.all([read(), read(1)]);
  return { values, stepMillis, last };
}
