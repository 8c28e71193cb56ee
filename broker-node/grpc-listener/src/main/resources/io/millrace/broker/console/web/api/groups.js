// Reads consumer groups.
import { sum } from '../format.js';
import { call } from './client.js';

/** @typedef {Awaited<ReturnType<typeof listGroups>>['groups'][number]} Group */

/**
 * Lists the groups with their total lag, which is NaN if a leader did not respond. The topics of such a group are unknown too.
 * @param {import('./client.js').Options} options
 */
export async function listGroups(options) {
  const { groups, problems } = await call('Group.ListGroups', { withLag: true }, options);
  return {
    problems,
    hasAllLags: !problems.length && groups.every((group) => group.lag),
    groups: groups.map((group) => ({
      ...group,
      topics: group.lag?.topics ?? [],
      lagRecords: group.lag ? sum(group.lag.topics, (topic) => topic.records) : NaN,
      lagMillis: group.lag && group.protocol !== 'share' ? Math.max(0, ...group.lag.topics.map((topic) => Number(topic.millis))) : NaN,
    })),
  };
}

/** @param {Api.GroupSummary} group */
export const protocolOf = ({ kafka, protocol }) => (kafka ? `Kafka ${protocol}` : 'Millrace');

/** @param {Api.GroupMember} member */
export const memberName = (member) => member.instance || member.clientId || member.host || member.id.slice(0, 8);
