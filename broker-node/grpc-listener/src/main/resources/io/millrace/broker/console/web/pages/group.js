// A consumer group: how far it is behind, and why.
import { deleteGroup, pauseGroup, resetGroup, resumeGroup, skipRecord } from '../actions/groups.js';
import { call, required } from '../api/client.js';
import { NO_METRICS, readMetrics } from '../api/cluster.js';
import { memberName, protocolOf } from '../api/groups.js';
import { poll } from '../api/poll.js';
import { placeOf } from '../api/records.js';
import { chartsOf } from '../components/chart.js';
import { button } from '../components/dialog.js';
import { deliveryStatus } from '../components/findings.js';
import { badge, figures, heading, loaded, section } from '../components/parts.js';
import { PAGE_ROWS, actions, numeric, pageNumber, table } from '../components/table.js';
import { bytes, count, duration, microTime, seconds } from '../format.js';
import { link, param } from '../router.js';
import { html, when } from '../view.js';
import { groupState } from './groups.js';

/** @type {Api.DeliveryReason[]} */
const NEED_ATTENTION = [
  'UNAVAILABLE',
  'OUT_OF_RANGE',
  'OPEN_TRANSACTION',
  'NO_MEMBERS',
  'NOT_SUBSCRIBED',
  'OWNER_IDLE',
  'PAUSED',
  'OWNER_AWAY',
  'NO_COMMIT',
];

/** @type {(row: Api.GroupPartition) => boolean} */
const canSkip = ({ lagRecords, reason }) => Number(lagRecords) > 0 && reason?.reason !== 'OUT_OF_RANGE';

/** A group with more partitions is loaded page by page, in the broker's order, until the user sorts it. */
const MAX_SORTED = 1000;

/** @type {(name: string, described: Api.DescribeGroupResponse) => Content} */
function groupButtons(name, described) {
  const { kafka, protocol, pausedPartitions } = required(described.group);
  const { partitions, partitionCount } = described;
  return [
    when(partitionCount && protocol !== 'share', () => button(resetGroup(name, [...new Set(partitions.map(({ topic }) => topic))]))),
    when(!kafka && pausedPartitions < partitionCount, () => button(pauseGroup(name, partitionCount))),
    when(pausedPartitions, () => button(resumeGroup(name, pausedPartitions))),
    button(deleteGroup(name, described)),
  ];
}

/** @type {(name: string, described: Api.DescribeGroupResponse) => Content} */
function partitionTable(name, described) {
  const isShare = described.group?.protocol === 'share';
  const owners = new Map(described.members.map((member) => [member.id, memberName(member)]));
  return table(described.partitions, {
    label: 'Partitions',
    total: described.partitionCount,
    key: (row) => `${row.topic}/${row.partition}`,
    sort: described.partitionCount > MAX_SORTED ? '' : '-Lag',
    empty: 'The group has no offsets yet.',
    columns: [
      {
        name: 'Partition',
        style: 'title',
        value: (row) => `${row.topic}/${row.partition}`,
        cell: (
          row,
        ) => html`${link(['topic', row.topic], `${row.topic}/${row.partition}`)} ${when(row.paused, () => badge('paused', 'warn'))}
          ${when(row.error, (error) => html`<small>${error.message}</small>`)}`,
      },
      numeric('Lag', (row) => (row.error ? NaN : row.lagRecords)),
      !isShare && numeric('Time lag', (row) => row.lagMillis, duration),
      {
        name: 'Next offset',
        style: 'number',
        value: (row) => Number(row.position),
        cell: ({ topic, partition, position, error }) =>
          error
            ? ''
            : link(['topic', topic, 'records'], count(position), {
                more: 'on',
                partition,
                range: 'offset',
                from: position,
                open: placeOf({ partition, offset: position }),
              }),
      },
      numeric('End offset', (row) => (row.error ? NaN : row.logEnd), count, 'minor'),
      !isShare &&
        numeric(
          'Last commit',
          (row) => (row.error ? NaN : row.changedAtMicros),
          (micros) => (micros === 0 ? 'none yet' : microTime(micros)),
        ),
      !isShare && { name: 'Member', value: (row) => owners.get(row.owner) },
      !isShare && actions((row) => when(canSkip(row), () => button(skipRecord(name, row)))),
    ],
  });
}

/** @param {Api.GroupMember[]} rows */
const memberTable = (rows) =>
  table(rows, {
    id: 'members',
    label: 'Members',
    columns: [
      {
        name: 'Member',
        value: memberName,
        cell: (member) => [memberName(member), ' ', when(!member.connected, () => badge('disconnected', 'warn'))],
        style: 'title',
      },
      { name: 'Host', value: (member) => member.host },
      numeric('Partitions', (member) => member.partitions),
      numeric(
        'Last heartbeat',
        (member) => member.lastHeardMillisAgo,
        (millis) => (millis < 0 ? '–' : `${duration(millis)} ago`),
      ),
    ],
  });

/** @type {Page} */
export function groupPage(name, signal) {
  const wanted = () => (param('sort') ? 0 : Math.max(MAX_SORTED, pageNumber() * PAGE_ROWS));
  const group = poll(
    signal,
    3,
    (options) => call('Group.DescribeGroup', { group: name, maxPartitions: wanted(), explain: true }, options),
    wanted,
  );
  const metrics = poll(signal, 15, (options) => readMetrics({ figures: ['group.lag.records', 'group.lag.seconds'], of: [name] }, options));
  return () => html`
    ${heading(name, {
      parent: 'Groups',
      about: group.value?.group && [groupState(group.value.group), ` ${protocolOf(group.value.group)} protocol`],
      actions: when(group.value, (described) => groupButtons(name, described)),
    })}
    ${loaded(
      group,
      (described) => html`
      ${figures([
        ['Lag', count(described.lagRecords)],
        ['Time lag', described.group?.protocol === 'share' ? '–' : duration(described.lagMillis)],
        ['Lag in bytes', described.group?.protocol === 'share' ? '–' : bytes(described.lagBytes)],
        ['Members', count(described.members.length)],
      ])}
      ${deliveryStatus(
        described.partitions.flatMap((partition) => partition.reason ?? []),
        NEED_ATTENTION,
      )}
      ${section('Partitions', partitionTable(name, described))}
      ${when(described.members.length, () => section('Members', memberTable(described.members)))}
      ${chartsOf(metrics.value ?? NO_METRICS, name, [
        ['Lag', 'group.lag.records', count],
        ['Time lag', 'group.lag.seconds', seconds],
      ])}`,
    )}`;
}
