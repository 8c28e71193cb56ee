// The load of the shards, and the reassignments of partitions between them.
import { switchBalancer } from '../actions/cluster.js';
import { call } from '../api/client.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { badge, loaded, notice, section } from '../components/parts.js';
import { numeric, table } from '../components/table.js';
import { byteRate, bytes, count, percent } from '../format.js';
import { html, when } from '../view.js';

const EXCLUSIONS = new Map([
  ['off', 'set by an operator'],
  ['upgraded', 'created before the upgrade to formats 3, so colocation is unknown'],
  ['atomic-write', 'an atomic write covered partitions that are not colocated'],
]);

/**
 * Returns why the balancer does not move a topic.
 * @param {string} balance
 */
export const exclusion = (balance) => EXCLUSIONS.get(balance) ?? balance;

/** @param {Api.ExcludedTopics} topics */
function excluded(topics) {
  const more = topics.count - topics.names.length;
  const names = more > 0 ? [...topics.names, `${count(more)} not shown`] : topics.names;
  const remedy =
    topics.balance === 'upgraded'
      ? ' If no application uses transform or atomic writes on them, run: millrace topic alter --all --balance on'
      : '';
  return `Excluded topics (${exclusion(topics.balance)}): ${names.join(', ')}.${remedy}`;
}

/** @param {Api.ShardBalance[]} rows */
const loadTable = (rows) =>
  table(rows, {
    id: 'load',
    label: 'Load of the shards',
    columns: [
      {
        name: 'Shard',
        value: (row) => row.shard,
        cell: ({ shard, state }) => [`Shard ${shard} `, when(state !== 'active', () => badge(state, 'warn'))],
        style: 'title',
      },
      numeric('Load vs. mean', (row) => (row.load < 0 ? NaN : row.load), percent),
      numeric('Writes', (row) => (row.load < 0 ? NaN : row.bytesPerSecond), byteRate),
      numeric('Size', (row) => (row.load < 0 ? NaN : row.bytes), bytes),
      numeric('Partitions', (row) => row.partitions, count, 'minor'),
      numeric('Slots', (row) => row.slots, count, 'minor'),
    ],
  });

/** @param {Api.DescribeBalanceResponse} balance */
const reassignmentTable = ({ reassignments, enabled, working }) =>
  table(reassignments, {
    id: 'reassignments',
    label: 'Reassignments',
    empty: `No partitions are moving. The balancer is ${enabled ? `on${working ? ', and is preparing a change' : ''}` : 'off'}.`,
    columns: [
      { name: 'Shards', value: (row) => `Shard ${row.source} → ${row.target}`, style: 'title' },
      { name: 'Reason', value: (row) => row.reason },
      numeric('Partitions', (row) => row.partitions),
      numeric('Slots', (row) => row.slots, count, 'minor'),
      numeric('Remaining', (row) => row.remainingBytes, bytes),
      { name: 'Step', value: (row) => row.step, cell: (row) => html`${row.step}<small>${row.waitsFor}</small>`, style: 'prose' },
    ],
  });

/** @type {(signal: AbortSignal) => View} */
export function balancing(signal) {
  const described = poll(signal, 5, (options) => call('Balance.DescribeBalance', {}, options));
  return () =>
    loaded(
      described,
      (balance) => html`
    ${section(
      'Reassignments',
      [
        reassignmentTable(balance),
        [...balance.waits, ...balance.excluded.map(excluded), ...balance.cancellations].map((line) => notice(line)),
      ],
      button(switchBalancer(balance)),
    )}
    ${section('Load', loadTable(balance.shards))}`,
    );
}
