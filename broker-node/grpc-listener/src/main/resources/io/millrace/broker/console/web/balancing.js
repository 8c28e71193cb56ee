// The load of the shards, and what the balancer is doing.
import { h, table } from './dom.js';
import { bytes, byteRate, count, percent } from './format.js';

const REASONS = new Map([
  ['off', 'set by an operator'],
  ['upgraded', 'created before the upgrade to formats 3, so colocation is unknown'],
  ['atomic-write', 'an atomic write covered partitions that are not colocated'],
]);

/** Returns why a topic with this value of `balance` is excluded. */
export const exclusion = (balance) => REASONS.get(balance) ?? balance;

const shards = (all) => table('Load of the shards', ['Shard', 'State', '>Load', '>Writes', '>~Size', '>Partitions', '>~Slots'],
  all.map((one) => [one.shard, one.state,
    ...(one.load < 0 ? ['–', '–', '–'] : [percent(one.load), byteRate(one.bytesPerSecond), bytes(one.bytes)]),
    count(one.partitions), count(one.slots)]));

const reassignments = (all) => table('Reassignments', ['Shards', '~Reason', '>Partitions', '>~Slots', '>Left', 'Step'],
  all.map((one) => [`${one.source} → ${one.target}`, one.reason, count(one.partitions), count(one.slots), bytes(one.remainingBytes),
    one.waitsFor ? `${one.step}: ${one.waitsFor}` : one.step]));

function excluded(topics) {
  const more = topics.count - topics.names.length;
  const names = more > 0 ? [...topics.names, `${count(more)} not shown`] : topics.names;
  const remedy = topics.balance === 'upgraded'
    ? ' If no application uses transform or atomic writes on them, run: millrace topic alter --all --balance on' : '';
  return `Excluded topics (${exclusion(topics.balance)}): ${names.join(', ')}.${remedy}`;
}

export function balancing(balance) {
  const activity = balance.working ? 'working' : 'idle';
  return h('section', {},
    h('h2', {}, 'Balancing'),
    h('p', {}, `The balancer is ${balance.enabled ? activity : 'off'}. Load is relative to the mean of all shards.`),
    shards(balance.shards),
    ...[...balance.waits, ...balance.excluded.map(excluded)].map((line) => h('p', {}, line)),
    balance.reassignments.length > 0 && h('section', {}, h('h2', {}, 'Reassignments'), reassignments(balance.reassignments)),
    ...balance.cancellations.map((line) => h('p', { class: 'quiet' }, line)));
}
