// Whether all is well, and if not what to do.
import { call, history } from './api.js';
import { figures, h, link, live, table } from './dom.js';
import { spark } from './chart.js';
import { byteRate, count, duration, percent, plural, rate } from './format.js';

/** What to do about a problem, by what its sentence says. */
const ADVICE = [
  [/not formed|not registered/, 'Nothing, if brokers are just starting. Else look whether all run, and reach each other.'],
  [/does not answer/, 'Look whether its machine and its process run, and start it again. It catches up by itself.'],
  [/has no leader/, 'Nobody can write to its partitions until a majority of its brokers runs. Start those that are missing.'],
  [/out of use/, 'In a cluster it is filled from the other brokers by itself. A broker that stands alone needs its backup.'],
  [/entries behind/, 'It catches up by itself. If the number does not fall, its disk or its network is too slow.'],
  [/damaged/, 'They are fetched from another replica where there is one. If more and more are found, replace the disk.'],
  [/cop(y|ied|ies)/, 'Nothing: it goes on by itself. If the same error stays, look into the log of that broker.'],
  [/disk is full/, 'Delete or trim topics, shorten their retention, or make room. Appends go on by themselves then.'],
  [/no replica/, 'Nothing, if it was just told to: the cluster makes one. Else look into the log of that broker.'],
];

export const advice = (text) => (ADVICE.find(([pattern]) => pattern.test(text)) ?? [null, 'Look into the log of that broker.'])[1];

function verdict(cluster, problems) {
  const members = cluster.brokers.filter((one) => one.state !== 'removed');
  if (!cluster.shards.length) {
    return h('div', { class: 'title' }, h('div', {}, h('h1', {}, 'Overview'),
      h('p', { class: 'quiet' }, 'You see the topics, groups and queues that rules allow to you. The state of the cluster needs the right DESCRIBE on it.')));
  }
  if (!problems.length) {
    return h('div', { class: 'verdict good' },
      h('h1', {}, 'All is well'),
      h('p', {}, members.length === 1
        ? `The broker leads its ${plural(cluster.shards.length, 'shard')}.`
        : `${members.length} brokers carry ${plural(cluster.shards.length, 'shard')}, and every replica is up to date.`));
  }
  return h('div', { class: 'verdict bad' },
    h('h1', {}, problems.length === 1 ? 'One thing needs attention' : `${problems.length} things need attention`),
    h('ul', {}, problems.slice(0, 20).map((text) => h('li', {}, h('strong', {}, text), ' ', advice(text)))));
}

/** For each broker its replicas: filled where it leads. */
export function map(cluster) {
  const rows = cluster.brokers.filter((one) => one.state !== 'removed').map((broker) => {
    const replicas = cluster.shards.flatMap((shard) => shard.replicas
      .filter((replica) => replica.broker === broker.id)
      .map((replica) => {
        const isLeader = shard.leader === broker.id;
        const state = replica.problem || (Number(replica.lag) > 2000 ? `${count(replica.lag)} entries behind` : '');
        const text = `Shard ${shard.id}${shard.kind === 'metadata' ? ' (metadata)' : ''}: ${isLeader ? 'leads' : 'follows'}${state && `, ${state}`}`;
        return h('li', { class: `${isLeader ? 'leads' : 'follows'} ${replica.problem ? 'bad' : state ? 'late' : ''}`, title: text },
          h('span', { 'aria-hidden': 'true' }, shard.id), h('span', { class: 'unseen' }, text));
      }));
    return [
      link(['brokers'], `Broker ${broker.id}`),
      h('span', { class: broker.reachable ? 'good' : 'bad' }, broker.reachable ? (broker.state === 'draining' ? 'draining' : 'well') : 'silent'),
      h('ul', { class: 'replicas' }, replicas),
    ];
  });
  return [table('Brokers and their shards', ['Broker', 'State', 'Shards'], rows),
    h('p', { class: 'legend', 'aria-hidden': 'true' }, h('span', { class: 'leads' }, '1'), ' leads ', h('span', { class: 'follows' }, '1'), ' follows')];
}

/** Shards that are on their way to other brokers. */
export const moves = (cluster) => cluster.moves.length > 0 && h('section', {},
  h('h2', {}, 'Moves in progress'),
  table('Moves', ['Shard', 'From', 'To', 'State'],
    cluster.moves.map((move) => [String(move.shard), move.from.join(', '), move.to.join(', '), move.state])));

export function overview(_, signal) {
  return live(5, signal, async () => {
    const cluster = await call('admin.DescribeCluster', { withHealth: true }, { signal });
    const brokers = cluster.brokers.filter((one) => one.reachable && one.state !== 'removed').map((one) => one.id);
    const own = ['records.per.second', 'broker.read.bytes.per.second', 'broker.force.p99.seconds', 'machine.cpu.part', 'disk.full'];
    const [past, now] = await Promise.all([
      history({ figures: own }, { signal, brokers }),
      history({ figures: ['group.lag.records', 'group.lag.seconds', 'queue.dead.messages'], samples: 1 }, { signal, brokers }),
    ]);
    const problems = [...cluster.problems];
    if (past.last('disk.full') > 0) problems.push('A disk is full: appends are refused.');
    const tile = (name, figure, format) => [name, format(past.last(figure)), spark(past.values(figure), format)];
    const behind = top(now.all('group.lag.records'));
    const dead = top(now.all('queue.dead.messages'));
    return h('div', {},
      verdict(cluster, problems),
      cluster.shards.length > 0 && figures(
        tile('Records in', 'records.per.second', rate),
        tile('Read by clients', 'broker.read.bytes.per.second', byteRate),
        tile('Disk force, p99', 'broker.force.p99.seconds', duration),
        tile('Processors', 'machine.cpu.part', percent)),
      cluster.shards.length > 0 && h('section', {}, h('h2', {}, 'Cluster'), map(cluster)),
      moves(cluster),
      h('div', { class: 'columns' },
        h('section', {}, h('h2', {}, 'Groups that are behind'),
          table('Groups that are behind', ['Group', '>Records', '>Oldest'],
            behind.map(([name, lag]) => [link(['group', name], name), count(lag), duration(now.last('group.lag.seconds', name))]),
            'Every group has read all there is.')),
        h('section', {}, h('h2', {}, 'Queues with dead messages'),
          table('Queues with dead messages', ['Queue', '>Dead'],
            dead.map(([name, value]) => [link(['queue', name], name), count(value)]),
            'No queue has given up a message.'))));
  });
}

const top = (all) => [...all].map(([name, values]) => [name, values[values.length - 1]])
  .filter(([, value]) => value > 0).sort((a, b) => b[1] - a[1]).slice(0, 8);
