// Changes of links, and promotions of their topics.
import { call } from '../api/client.js';
import { command } from '../api/command.js';
import { findingList } from '../components/findings.js';
import { capitalized, count, plural, some, time } from '../format.js';

/** @import { Finding } from '../components/findings.js' */

/** @param {string} text */
const patterns = (text) => text.split(/[,\s]+/).filter(Boolean);

/** @type {Action} */
export const createLink = {
  label: 'Create link',
  rights: ['administrator'],
  fields: [
    { name: 'name', label: 'Name', half: true, required: true },
    { name: 'source', label: 'Source', half: true, required: true, hint: 'Its file on the brokers, without .properties.' },
    { name: 'topics', label: 'Topics', required: true, placeholder: 'orders-*, payments', hint: '* matches any characters.' },
    { name: 'groups', label: 'Groups', half: true, placeholder: 'none', hint: 'Their offsets are copied.' },
    { name: 'prefix', label: 'Prefix', half: true, placeholder: 'none', hint: 'Precedes the name of each topic.' },
  ],
  async plan({ name, source, topics, groups, prefix }) {
    const request = { name, source, topics: patterns(topics), groups: patterns(groups), prefix };
    const { topics: found, warnings } = await call('Mirror.CreateLink', { ...request, dryRun: true });
    const copied = found.filter(({ problem }) => !problem).map((topic) => topic.name);
    const skipped = found.filter(({ problem }) => problem).map((topic) => topic.name);
    return {
      effect:
        (copied.length ? `Copies ${plural(copied.length, 'topic')}: ${some(copied)}.` : 'No topic can be copied yet.') +
        (skipped.length ? ` Has problems with: ${some(skipped)}.` : '') +
        ' Matching topics that appear later are copied too.' +
        (warnings.length ? ` ${plural(warnings.length, 'warning')}; the first: ${warnings[0]}` : ''),
      command: command('mirror create', [name], { source, topics: request.topics.join(','), groups: request.groups.join(','), prefix }),
      run: () => call('Mirror.CreateLink', request).then(() => `Created link ${name}.`),
      next: ['mirror', name],
    };
  },
};

/** @type {(link: Api.LinkInfo) => Action} */
export const pauseOrResume = ({ name, paused }) => ({
  label: paused ? 'Resume' : 'Pause',
  title: `${paused ? 'Resume' : 'Pause'} link ${name}`,
  rights: ['administrator'],
  plan: () => ({
    effect: paused
      ? 'Each partition continues at its log end.'
      : 'Stops copying. Records that the source deletes in the meantime are never copied.',
    command: command(paused ? 'mirror resume' : 'mirror pause', [name]),
    run: () => call('Mirror.AlterLink', { name, paused: !paused }).then(() => `${paused ? 'Resumed' : 'Paused'} link ${name}.`),
  }),
});

/** @type {(name: string) => Action} */
export const deleteLink = (name) => ({
  label: 'Delete',
  title: `Delete link ${name}`,
  rights: ['administrator'],
  danger: true,
  confirm: name,
  plan: () => ({
    effect: 'Deletes the link, and keeps its topics, which must be promoted. Late writes to the source are no longer reported.',
    command: command('mirror delete', [name]),
    run: () => call('Mirror.DeleteLink', { name }).then(() => `Deleted link ${name}.`),
    next: ['mirrors'],
  }),
});

/** @param {Api.MirrorPartition} partition */
function missingOffsets({ partition, promotionOffset, sourceEnd, sourceSeenMillis }) {
  if (sourceEnd === undefined || promotionOffset === undefined) return [`Partition ${partition} may lack records.`];
  if (Number(sourceEnd) <= Number(promotionOffset)) return [];
  const range = `${count(promotionOffset)} to ${count(Number(sourceEnd) - 1)}`;
  return [`Partition ${partition} lacks at least the offsets ${range} (source seen ${time(sourceSeenMillis)}).`];
}

/** @param {Api.MirrorPartition[]} partitions */
const lastSeen = (partitions) => time(partitions.reduce((first, one) => Math.min(first, Number(one.sourceSeenMillis)), Infinity));

/** @param {Api.PromoteTopicsResponse} response */
function outcome({ promoted, blockers, warnings }, isFailover = false) {
  /** @type {Finding[]} */
  const blocked = blockers.map(({ topic, reason }) => ({ tone: 'bad', text: `${topic} is not promoted.`, advice: reason }));
  /** @type {Finding[]} */
  const writable = promoted.map(({ name, partitions }) => {
    const missing = partitions.flatMap(missingOffsets);
    const advice = missing.join(' ') || (isFailover ? `It was caught up (source seen ${lastSeen(partitions)}).` : '');
    return { tone: missing.length ? 'warn' : 'good', text: `${name} is writable.`, advice };
  });
  /** @type {Finding[]} */
  const omitted = warnings.map((warning) => ({ tone: 'warn', text: capitalized(warning) }));
  return findingList([...blocked, ...omitted, ...writable]);
}

/**
 * Without a topic, the action applies to all topics of the link.
 * @type {(link: string, topic?: string) => Action}
 */
export const promote = (link, topic) => ({
  label: topic ? 'Promote' : 'Promote all',
  title: `Promote ${topic ?? `all topics of ${link}`}`,
  submit: 'Promote',
  rights: ['administrator'],
  danger: true,
  fields: [{ name: 'accept', label: 'Accept differences: groups may skip or repeat records', type: 'checkbox' }],
  plan: ({ accept }) => ({
    effect:
      'Ends the copy and allows writes, for each topic that has all records and group offsets of the source. Stop the clients at the' +
      ' source first. With a Kafka source this takes ten seconds or more. It cannot be undone.',
    command: command('mirror promote', topic ? [link, topic] : [link], { all: !topic, 'accept-differences': !!accept }),
    run: () =>
      call('Mirror.PromoteTopics', { link, topics: topic ? [topic] : [], all: !topic, acceptDifferences: !!accept }).then(outcome),
    keepOpen: true,
  }),
});

/** @type {(link: string) => Action} */
export const failOver = (link) => ({
  label: 'Fail over',
  title: `Fail over all topics of ${link}`,
  rights: ['administrator'],
  danger: true,
  confirm: link,
  plan: () => ({
    effect:
      'Allows writes without contacting the source. Records that were not copied yet are missing, and new records skip their offsets.' +
      ' It cannot be undone.',
    command: command('mirror failover', [link], { all: true, yes: true }),
    run: () => call('Mirror.FailOverTopics', { link, all: true }).then((response) => outcome(response, true)),
    keepOpen: true,
  }),
});
