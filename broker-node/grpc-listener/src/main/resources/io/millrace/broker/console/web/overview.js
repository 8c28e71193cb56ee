// Whether all is well, and if not what to do.
import { call, history } from './api.js';
import { figures, h, link, live, table } from './dom.js';
import { spark } from './chart.js';
import { byteRate, count, duration, percent, plural, rate } from './format.js';

/** What to do about a problem, by what its sentence says. */
const ADVICE = [
  [/not formed|not registered/, 'This is normal while brokers are starting. Otherwise, check that all brokers are running and can reach each other.'],
  [/is not responding/, 'Check the host and restart the broker. It catches up automatically.'],
  [/has no leader/, 'Its partitions are unavailable until a majority of its replicas are online. Start the missing brokers.'],
  [/is quarantined/, 'In a cluster, the replica is rebuilt automatically from other brokers. On a standalone broker, restore a backup.'],
  [/entries behind/, 'The replica catches up automatically. If the lag does not decrease, its disk or network is too slow.'],
  [/damaged/, 'The data is repaired from another replica, if one exists. If corruption keeps occurring, replace the disk.'],
  [/cop(y|ied|ies)/, 'The copy continues automatically. If the same error persists, check the log of that broker.'],
  [/disk is full/, 'Delete or trim topics, shorten their retention, or free disk space. Writes then resume automatically.'],
  [/no replica/, 'A newly assigned replica is created automatically. If the problem persists, check the log of that broker.'],
];

export const advice = (text) => (ADVICE.find(([pattern]) => pattern.test(text)) ?? [null, 'Check the log of that broker.'])[1];

function verdict(cluster, problems) {
  const members = cluster.brokers.filter((one) => one.state !== 'removed');
  if (!cluster.shards.length) {
    return h('div', { class: 'title' }, h('div', {}, h('h1', {}, 'Overview'),
      h('p', { class: 'quiet' }, 'Only the topics, groups and queues that you can access are shown. Viewing the cluster status requires the DESCRIBE permission on the cluster.')));
  }
  if (!problems.length) {
    return h('div', { class: 'verdict good' },
      h('h1', {}, 'Cluster is healthy'),
      h('p', {}, members.length === 1
        ? `One broker hosts ${plural(cluster.shards.length, 'shard')}.`
        : `${members.length} brokers host ${plural(cluster.shards.length, 'shard')}, and all replicas are in sync.`));
  }
  return h('div', { class: 'verdict bad' },
    h('h1', {}, problems.length === 1 ? '1 problem needs attention' : `${problems.length} problems need attention`),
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
        const text = `Shard ${shard.id}${shard.kind === 'metadata' ? ' (metadata)' : ''}: ${isLeader ? 'leader' : 'follower'}${state && `, ${state}`}`;
        return h('li', { class: `${isLeader ? 'leads' : 'follows'} ${replica.problem ? 'bad' : state ? 'late' : ''}`, title: text },
          h('span', { 'aria-hidden': 'true' }, shard.id), h('span', { class: 'unseen' }, text));
      }));
    return [
      link(['brokers'], `Broker ${broker.id}`),
      h('span', { class: broker.reachable ? 'good' : 'bad' }, broker.reachable ? (broker.state === 'draining' ? 'draining' : 'online') : 'unreachable'),
      h('ul', { class: 'replicas' }, replicas),
    ];
  });
  return [table('Brokers and their shards', ['Broker', 'State', 'Shards'], rows),
    h('p', { class: 'legend', 'aria-hidden': 'true' }, h('span', { class: 'leads' }, '1'), ' leader ', h('span', { class: 'follows' }, '1'), ' follower')];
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
    if (past.last('disk.full') > 0) problems.push('A disk is full: writes are rejected.');
    const tile = (name, figure, format) => [name, format(past.last(figure)), spark(past.values(figure), format)];
    const behind = top(now.all('group.lag.records'));
    const dead = top(now.all('queue.dead.messages'));
    return h('div', {},
      verdict(cluster, problems),
      cluster.shards.length > 0 && figures(
        tile('Records in', 'records.per.second', rate),
        tile('Bytes out', 'broker.read.bytes.per.second', byteRate),
        tile('Fsync p99', 'broker.force.p99.seconds', duration),
        tile('CPU', 'machine.cpu.part', percent)),
      cluster.shards.length > 0 && h('section', {}, h('h2', {}, 'Cluster'), map(cluster)),
      moves(cluster),
      h('div', { class: 'columns' },
        h('section', {}, h('h2', {}, 'Groups with lag'),
          table('Groups with lag', ['Group', '>Lag', '>Time lag'],
            behind.map(([name, lag]) => [link(['group', name], name), count(lag), duration(now.last('group.lag.seconds', name))]),
            'No group has lag.')),
        h('section', {}, h('h2', {}, 'Queues with dead messages'),
          table('Queues with dead messages', ['Queue', '>Dead'],
            dead.map(([name, value]) => [link(['queue', name], name), count(value)]),
            'No queue has dead messages.'))));
  });
}

const top = (all) => [...all].map(([name, values]) => [name, values[values.length - 1]])
  .filter(([, value]) => value > 0).sort((a, b) => b[1] - a[1]).slice(0, 8);
