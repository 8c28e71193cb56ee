// The list of consumer groups.
import { listGroups, protocolOf } from '../api/groups.js';
import { poll } from '../api/poll.js';
import { NONE_KNOWN, warnings } from '../components/findings.js';
import { badge, heading, loaded } from '../components/parts.js';
import { filterBox, filtered, nameColumn, numeric, table } from '../components/table.js';
import { shownMetrics } from '../components/trend.js';
import { count, duration, plural, some, words } from '../format.js';
import { html } from '../view.js';

/** @param {Api.GroupSummary} group */
export function groupState({ state, pausedPartitions }) {
  if (pausedPartitions) return badge(`${plural(pausedPartitions, 'partition')} paused`, 'warn');
  if (state === 'EMPTY') return badge('no members');
  return state === 'STABLE' ? badge('stable', 'good') : badge(state === 'HANDING_OVER' ? 'rebalancing' : words(state), 'warn');
}

/** @type {Column<import('../api/groups.js').Group>[]} */
export const GROUP_COLUMNS = [
  nameColumn('group'),
  { name: 'State', value: (group) => group.state, cell: groupState },
  { name: 'Protocol', value: protocolOf },
  { name: 'Topics', value: (group) => some(group.topics.map(({ topic }) => topic)) },
  numeric('Members', (group) => group.members),
  numeric('Lag', (group) => group.lagRecords),
  numeric('Time lag', (group) => group.lagMillis, duration),
];

/** @type {Page} */
export function groupsPage(_, signal) {
  const list = poll(signal, 5, listGroups);
  const shown = shownMetrics(signal, ['group.lag.records']);
  return () => html`
    ${heading('Groups')}
    ${filterBox()}
    ${loaded(list, ({ groups, problems }) => [
      warnings(problems),
      table(
        filtered(groups, (group) => group.name),
        {
          label: 'Groups',
          key: (group) => group.name,
          sort: '-Lag',
          onShow: shown.select,
          empty: problems.length
            ? NONE_KNOWN
            : html`<p>No groups yet. A group appears when its first consumer starts.</p><code>millrace consume TOPIC --group NAME</code>`,
          columns: [...GROUP_COLUMNS, shown.column('group.lag.records', count)],
        },
      ),
    ])}`;
}
