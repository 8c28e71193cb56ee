// Reads single records, and pages backwards from the end of a topic.
import { sum } from '../format.js';
import { stream } from './client.js';

/** @import { Options } from './client.js' */

export const PAGE_RECORDS = 50;
/** Lists load only the beginning of longer values. */
export const LISTED_VALUE_BYTES = 8192;
/** The number of records that are read to find those of one page. */
const MAX_CANDIDATES = 800;

/** @param {{partition: number, offset: string}} record */
export const placeOf = ({ partition, offset }) => `${partition}:${offset}`;

/** @param {string} offset */
export const nextOffset = (offset) => String(BigInt(offset) + 1n);

/** @param {Api.PartitionRange[]} ranges */
export const formatRanges = (ranges) => ranges.map(({ partition, from, to = '' }) => `${partition}_${from}-${to}`).join('.');

/** @type {(text: string) => Api.PartitionRange[]} */
export const parseRanges = (text) =>
  [...text.matchAll(/(\d+)_(\d+)-(\d+)?/g)].map(([, partition, from, to]) => ({ partition: Number(partition), from, to }));

/** @type {(request: Api.Request<'Fetch.Search'>, options?: Options) => Promise<{records: Api.SubscribedRecord[], isComplete: boolean}>} */
async function searchOnce(request, options) {
  const responses = await Array.fromAsync(stream('Fetch.Search', request, options));
  return { records: responses.flatMap((response) => response.records), isComplete: responses.at(-1)?.end === 'SEARCH_COMPLETE' };
}

/** @type {(topic: string, range: Api.PartitionRange, options?: Options) => Promise<Api.SubscribedRecord | undefined>} */
export const firstRecord = async (topic, range, options) => (await searchOnce({ topic, ranges: [range], limit: 1 }, options)).records[0];

/** @type {(topic: string, place: {partition: number, offset: string}, options?: Options) => Promise<Api.SubscribedRecord>} */
export async function readRecord(topic, { partition, offset }, options) {
  const record = await firstRecord(topic, { partition, from: offset, to: nextOffset(offset) }, options);
  if (!record)
    throw new Error(
      `Partition ${partition} has no committed record at offset ${offset}. It may have expired, or been compacted or erased.`,
    );
  return record;
}

/**
 * Reads the last `width` offsets of each range.
 * @param {string} topic
 * @param {Api.PartitionRange[]} ranges
 * @param {number} width
 * @param {Options} options
 */
async function readTails(topic, ranges, width, options) {
  const windows = ranges.map((range) => ({ ...range, from: String(Math.max(Number(range.from), Number(range.to) - width)) }));
  const { records, isComplete } = await searchOnce(
    { topic, ranges: windows, limit: MAX_CANDIDATES + 1, maxValueBytes: LISTED_VALUE_BYTES },
    options,
  );
  const tails = ranges.map((range, index) => ({
    range,
    start: windows[index].from,
    records: records.filter(({ partition }) => partition === range.partition),
  }));
  return isComplete ? tails : undefined;
}

/**
 * Returns one page of the newest records in the ranges, and the ranges of the older ones.
 * @type {(topic: string, ranges: Api.PartitionRange[], options: Options) => Promise<{records: Api.SubscribedRecord[], older: Api.PartitionRange[]}>}
 */
export async function readNewest(topic, ranges, options) {
  if (!ranges.length) return { records: [], older: [] };
  let width = Math.min(PAGE_RECORDS, Math.floor(MAX_CANDIDATES / ranges.length)) || 1;
  let tails = await readTails(topic, ranges, width, options);
  if (!tails) throw new Error('Reading the newest records took too long. Select one partition.');
  // Compaction and transactions leave offsets without a record.
  while (sum(tails, (tail) => tail.records.length) < PAGE_RECORDS && tails.some((tail) => tail.start !== tail.range.from)) {
    const wider = await readTails(topic, ranges, (width *= 8), options);
    if (!wider) break;
    tails = wider;
  }
  const newestTime = (/** @type {{records: StoredRecord[]}} */ tail) => Number(tail.records.at(-1)?.timestampMillis ?? -Infinity);
  const records = [];
  while (records.length < PAGE_RECORDS) {
    const record = tails.reduce((best, tail) => (newestTime(tail) > newestTime(best) ? tail : best)).records.pop();
    if (!record) break;
    records.push(record);
  }
  const older = tails.map(({ range, start, records: rest }) => ({
    ...range,
    to: rest.length ? nextOffset(rest[rest.length - 1].offset) : start,
  }));
  return { records, older: older.filter(({ from, to }) => from !== to) };
}
