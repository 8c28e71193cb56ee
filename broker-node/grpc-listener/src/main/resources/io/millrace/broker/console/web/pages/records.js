// The records of a topic: the newest ones, a search, or a live tail.
import { call, checked, stream } from '../api/client.js';
import { poll } from '../api/poll.js';
import { formatRanges, parseRanges, readNewest } from '../api/records.js';
import { describeTopic } from '../api/topics.js';
import { snippet } from '../components/clipboard.js';
import { queryForm } from '../components/form.js';
import { icon } from '../components/icons.js';
import { badge, loaded, notice, problem } from '../components/parts.js';
import { cursorButtons } from '../components/table.js';
import { bytes, count, plural } from '../format.js';
import { param, setParams } from '../router.js';
import { html, outlet, update, when } from '../view.js';
import { downloadButton, recordTable } from './record-list.js';
import { SEARCH_FIELDS, filterRequest, isSearch, keyFormatHint, searchOf, unparsedNotice } from './record-query.js';

/** @typedef {(topic: string, values: Values, signal: AbortSignal) => View} Mode */

const MAX_MERGED_PARTITIONS = 100;
const TAIL_RECORDS = 500;
/** A tail repeats short calls, so that the broker soon notices a closed page. */
const TAIL_CALL_MILLIS = 5000;

/** @type {Record<Api.SearchEnd, string>} */
const ENDINGS = {
  SEARCH_RUNNING: 'Cancelled.',
  SEARCH_COMPLETE: 'The search is complete.',
  SEARCH_MATCH_LIMIT: 'The page is full.',
  SEARCH_BYTE_LIMIT: 'Stopped at the byte limit.',
  SEARCH_TIME_LIMIT: 'Stopped at the time limit.',
};

/** @type {Mode} */
function newest(topic, { partition }, signal) {
  const page = poll(
    signal,
    0,
    async (options) => {
      const { partitions, partitionCount } = await describeTopic(
        { name: topic, fromPartition: Number(partition), maxPartitions: partition ? 1 : MAX_MERGED_PARTITIONS },
        options,
      );
      const whole = partitions
        .filter((each) => each.logEnd !== each.logStart)
        .map((each) => ({ partition: each.partition, from: each.logStart, to: each.logEnd }));
      return {
        ...(await readNewest(topic, param('at') ? parseRanges(param('at')) : whole, options)),
        isPartial: !partition && partitionCount > partitions.length,
      };
    },
    () => param('at'),
  );
  return () =>
    loaded(
      page,
      ({ records, older, isPartial }) => html`
    <div class="pager">
      <span>Newest first${isPartial ? `, from the first ${MAX_MERGED_PARTITIONS} partitions. For the others, search or select a partition.` : ''}</span>
      ${downloadButton(topic, records)}${cursorButtons(formatRanges(older), 'Newest', 'Older')}
    </div>
    ${recordTable(topic, records, 'No records.')}`,
    );
}

/** @type {Mode} */
function search(topic, values, signal) {
  /** @type {{records: Api.SubscribedRecord[], last?: Api.SearchResponse, line?: string, running?: AbortController}} */
  let scan = { records: [] };
  const result = poll(
    signal,
    0,
    async (options) => {
      const running = new AbortController();
      scan = { records: [], running };
      const own = scan;
      try {
        const { request, line } = await searchOf(topic, values, options);
        const ranges = param('at') ? parseRanges(param('at')) : request.ranges;
        for await (const last of stream(
          'Fetch.Search',
          { ...request, ranges },
          { signal: AbortSignal.any([options.signal, running.signal]) },
        )) {
          Object.assign(own, { last, line, records: own.records.concat(last.records) });
          update();
        }
      } catch (error) {
        if (!running.signal.aborted) throw error;
      } finally {
        own.running = undefined;
      }
    },
    () => param('at'),
  );

  return () => {
    const { records, last, line, running } = scan;
    const ending = result.error ? 'The search failed.' : ENDINGS[last?.end ?? 'SEARCH_RUNNING'];
    const noMatch = last?.end === 'SEARCH_COMPLETE' ? 'No record matches.' : 'No match in the records that were scanned so far.';
    return html`
      <div class="pager" aria-busy=${!!running}>
        <span role="status">
          ${when(last, ({ scannedOffsets, totalOffsets, scannedBytes }) => `Found ${count(records.length)} in ${count(scannedOffsets)} of ${plural(totalOffsets, 'record')} (${bytes(scannedBytes)}).`)}
          ${running ? html`<progress aria-label="Search progress" max=${Number(last?.totalOffsets) || 1} value=${last?.scannedOffsets ?? 0}></progress>` : ending}
        </span>
        ${
          running
            ? html`<button type="button" @click=${() => running.abort()}>Cancel</button>`
            : [downloadButton(topic, records), cursorButtons(formatRanges(last?.remaining ?? []), 'First page', 'Search further')]
        }
      </div>
      ${when(result.error, problem)}
      ${unparsedNotice(last?.unparsed, 'record')}
      ${when(last?.hasDeleted, () => notice('The time range is incomplete: retention or a trim has deleted records that are not older than its start.', 'warn'))}
      ${when(records.length || !result.error, () => recordTable(topic, records, running ? 'Searching…' : noMatch + keyFormatHint(values)))}
      ${when(line, (text) => snippet('command', text))}`;
  };
}

/** @type {Mode} */
function tail(topic, values, signal) {
  /** @type {Api.SubscribedRecord[]} */
  let records = [];
  /** @type {Api.PartitionRange[]} */
  let ranges = [];
  let hasGaps = false;
  let unparsed = { count: 0, reason: '' };
  const isPaused = () => param('live') === 'paused' || !!param('open');

  const following = poll(
    signal,
    1,
    async (options) => {
      while (!isPaused() && !document.hidden) {
        if (values.partition && !ranges.length) {
          const partition = Number(values.partition);
          const [end] = checked(
            (await call('Fetch.ListOffsets', { queries: [{ topic, partition, point: { end: true } }] }, options)).answers,
          );
          ranges = [{ partition, from: end.offset }];
        }
        const request = { ...filterRequest(topic, values), ranges, follow: true, limit: TAIL_RECORDS, maxMillis: TAIL_CALL_MILLIS };
        const unparsedBefore = unparsed.count;
        for await (const response of stream('Fetch.Search', request, options)) {
          records = [...response.records.toReversed(), ...records].slice(0, TAIL_RECORDS);
          ranges = response.remaining;
          if (response.unparsed?.reason) unparsed = { ...response.unparsed, count: unparsedBefore + Number(response.unparsed.count) };
          following.error = undefined;
          update();
          if (response.end === 'SEARCH_MATCH_LIMIT') {
            // Nobody can read this fast. Rest, and continue at the end instead of falling behind.
            [ranges, hasGaps] = [[], true];
            await new Promise((resolve) => setTimeout(resolve, 1000));
          }
        }
      }
    },
    isPaused,
  );
  document.addEventListener('visibilitychange', following.refresh, { signal });

  return () => html`
    <div class="pager">
      <span>
        ${isPaused() ? badge('paused', 'warn') : badge(ranges.length || hasGaps ? 'live' : 'connecting', 'good')}
        ${hasGaps ? 'Records arrive too fast to show them all. Add a filter to see fewer.' : 'New records appear at the top.'}
      </span>
      ${downloadButton(topic, records)}
      <button type="button" @click=${() => setParams({ live: isPaused() ? 'on' : 'paused', open: '' })}>${isPaused() ? 'Resume' : 'Pause'}</button>
    </div>
    ${when(following.error, problem)}
    ${unparsedNotice(unparsed, 'record')}
    ${recordTable(topic, records, 'Waiting for records…')}`;
}

/** @type {Page} */
export function recordsTab(topic, signal) {
  const form = queryForm(SEARCH_FIELDS);
  const show = outlet(signal);
  const restart = { at: '', open: '', page: '' };
  return () => {
    const values = form.submitted();
    const isLive = !!param('live');
    const stored = isSearch(values) ? search : newest;
    return html`
      ${form.view(
        html`
        <button>${icon('search')} Search</button>
        <button type="button" aria-pressed=${isLive} @click=${() => form.submit({ ...restart, live: isLive ? '' : 'on' })}>Live tail</button>`,
        restart,
      )}
      ${show(JSON.stringify([values, isLive]), (own) => (isLive ? tail : stored)(topic, values, own))}`;
  };
}
