// Groups: how far they are behind, and why.
import { call, history } from './api.js';
import { careful, figures, h, link, live, table } from './dom.js';
import { chart, spark } from './chart.js';
import { filtered, pages } from './list.js';
import { bytes, count, duration, micros, plural, words } from './format.js';

const PAGE = 50;
const LAG = 'group.lag.records';

export function groups(_, signal) {
  let from = 0;
  let seenFilter = '';
  const page = filtered('Groups', signal, 5, async (contains) => {
    if (contains !== seenFilter) from = 0;
    seenFilter = contains;
    const answer = await call('group.ListGroups', {}, { signal });
    const found = answer.groups.filter((one) => one.name.includes(contains));
    const shown = found.slice(from, from + PAGE);
    const of = shown.map((one) => one.name);
    const past = of.length && await history({ figures: [LAG, 'group.lag.seconds'], of, samples: 80 }, { signal });
    return h('div', {},
      answer.problems.map((text) => h('p', { class: 'problem' }, text)),
      table('Groups', ['Group', 'State', '>~Members', '>Lag', '>Time lag', '~Lag, last 20 minutes'],
        shown.map((one) => [
          link(['group', one.name], one.name),
          (one.state === 'EMPTY' ? 'no members' : words(one.state)) + (one.pausedPartitions ? `, ${one.pausedPartitions} paused` : '')
            + (one.protocol === 'share' ? ' (share)' : ''),
          one.members,
          count(past.last(LAG, one.name)),
          duration(past.last('group.lag.seconds', one.name)),
          spark(past.values(LAG, one.name), count),
        ]),
        contains ? 'No groups match the filter.' : 'No groups yet. Create one with: millrace consume TOPIC --group NAME'),
      pages(found.length, from, PAGE, (next) => {
        from = next;
        page.lastChild.refresh();
      }));
  });
  return page;
}

/** Partitions that have the same reason, in one line. */
function reasons(explained) {
  const same = new Map();
  for (const one of explained) {
    const key = `${one.reason} ${one.message}`;
    if (!same.has(key)) same.set(key, { ...one, partitions: [] });
    same.get(key).partitions.push(`${one.topic}/${one.partition}`);
  }
  return [...same.values()];
}

/** Reasons that somebody has to do something about. */
const BAD = new Set(['UNAVAILABLE', 'NO_MEMBERS', 'NOT_SUBSCRIBED', 'OWNER_IDLE', 'PAUSED', 'OWNER_AWAY']);

const some = (names) => (names.length > 6 ? `${names.slice(0, 5).join(', ')} and ${names.length - 5} more` : names.join(', '));

const isCommitted = (partition) => Number(partition.changedAtMicros) > 0;

export function group([name], signal) {
  const actions = h('div', { class: 'actions' });
  let isPaused;
  const now = live(3, signal, async () => {
    const found = await call('group.DescribeGroup', { group: name, maxPartitions: PAGE, explain: true }, { signal });
    offer(found.group.kafka ? null : found.group.pausedPartitions > 0);
    const isShare = found.group.protocol === 'share';
    const members = new Map(found.members.map((one) => [one.id, one.instance || one.clientId || one.host || one.id.slice(0, 8)]));
    return h('div', {},
      figures(
        ['State', found.group.state === 'EMPTY' ? 'no members' : words(found.group.state)],
        ['Lag', plural(found.lagRecords, 'record') + (isShare ? '' : `, ${bytes(found.lagBytes)}`)],
        ['Time lag', isShare ? '–' : duration(Number(found.lagMillis) / 1000)],
        ['Protocol', found.group.protocol || '–'],
        ['Members', count(found.members.length)]),
      h('h2', {}, 'Delivery status'),
      h('ul', { class: 'reasons' }, reasons(found.partitions.map((one) => one.reason).filter(Boolean)).map((one) => h('li', { class: BAD.has(one.reason) ? 'bad' : null },
        one.message, ' ', h('span', { class: 'quiet' }, some(one.partitions))))),
      h('h2', {}, 'Partitions', found.partitionCount > PAGE && h('span', { class: 'quiet' }, ` showing the ${PAGE} of ${count(found.partitionCount)} with the highest lag`)),
      table('Partitions', ['Partition', '>Lag', '>Time lag', '>~Committed offset', '>~End offset', '~Member', '~Last commit'],
        found.partitions.map((one) => (one.error
          ? [`${one.topic}/${one.partition}`, h('span', { class: 'bad', title: one.error.message }, words(one.error.code))]
          : [`${one.topic}/${one.partition}`, count(one.lagRecords), isShare ? '–' : duration(Number(one.lagMillis) / 1000), isShare || isCommitted(one) ? count(one.position) : '–',
            count(one.logEnd), (members.get(one.owner) ?? '–') + (one.paused ? ' (paused)' : ''), isCommitted(one) ? micros(one.changedAtMicros) : isShare ? '–' : 'no commit yet']))),
      h('h2', {}, 'Members'),
      table('Members', ['Member', 'Host', '>Partitions', 'Last seen'],
        found.members.map((one) => [members.get(one.id), one.host || '–', one.partitions,
          (one.lastHeardMillisAgo < 0 ? '–' : `${duration(Number(one.lastHeardMillisAgo) / 1000)} ago`) + (one.connected ? '' : ', disconnected')]),
        'The group has no active members.'));
  });
  const past = live(15, signal, async () => {
    await now.isThere;
    const lag = await history({ figures: [LAG, 'group.lag.seconds'], of: [name] }, { signal });
    return h('div', { class: 'columns' },
      chart('Lag in records', lag.values(LAG, name), count, lag.stepMillis),
      chart('Age of the oldest unread record', lag.values('group.lag.seconds', name), duration, lag.stepMillis));
  });
  const change = (method, done) => async () => {
    await call(method, { group: name }, {});
    now.refresh();
    return done;
  };
  /** The one of the two that changes something; what was done last stays beside it. null: neither, for Kafka's clients. */
  function offer(paused) {
    if (paused === isPaused) return;
    isPaused = paused;
    if (paused === null) {
      actions.replaceChildren();
      return;
    }
    const said = [...actions.querySelectorAll('.done')].slice(-1);
    actions.replaceChildren(paused
      ? careful('Resume', 'Resume all paused partitions?', change('group.ResumeGroup', 'Resumed.'))
      : careful('Pause', 'Pause this group? Its members receive no records until you resume it.', change('group.PauseGroup', 'Paused.')), ...said);
  }
  return h('div', {},
    h('p', { class: 'path' }, link(['groups'], 'Groups')),
    h('div', { class: 'title' }, h('h1', {}, name), actions),
    h('div', { class: 'charts' }, past), now);
}
