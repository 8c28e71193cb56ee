// Brokers: their disks, processors and forces; the shards, and who has them.
import { call, history } from './api.js';
import { balancing } from './balancing.js';
import { h, live, table } from './dom.js';
import { spark } from './chart.js';
import { bytes, byteRate, count, duration, percent } from './format.js';
import { map, moves } from './overview.js';

const FIGURES = ['machine.cpu.part', 'disk.usable.bytes', 'disk.total.bytes', 'broker.force.p50.seconds', 'broker.force.p99.seconds',
  'broker.appended.bytes.per.second', 'broker.heap.bytes', 'broker.heap.max.bytes'];

export function brokers(_, signal) {
  return live(5, signal, async () => {
    const cluster = await call('admin.DescribeCluster', { withHealth: true }, { signal });
    const members = cluster.brokers.filter((one) => one.state !== 'removed');
    const pasts = new Map(await Promise.all(members.filter((one) => one.reachable).map(async (one) => {
      try {
        return [one.id, await history({ figures: FIGURES, samples: 80 }, { signal, brokers: [one.id] })];
      } catch {
        return [one.id, null];
      }
    })));
    const balance = cluster.shards.length > 0 && cluster.formats >= 3 && await call('balance.DescribeBalance', {}, { signal });
    return h('div', {},
      h('h1', {}, 'Brokers'),
      table('Brokers', ['Broker', 'Address', '~Rack', 'State', '>Disk free', 'Fsync p99', 'CPU', '~Disk writes', '>~Heap'],
        members.map((one) => {
          const past = pasts.get(one.id);
          const both = (figure, format) => past && h('span', { class: 'both' }, format(past.last(figure)), spark(past.values(figure), format));
          return [one.id, `${one.endpoint?.host}:${one.endpoint?.port}`, one.rack || '–',
            h('span', { class: one.reachable ? null : 'bad' }, one.reachable ? one.state : 'unreachable'),
            past && h('span', { title: `of ${bytes(past.last('disk.total.bytes'))}` },
              `${bytes(past.last('disk.usable.bytes'))} (${percent(past.last('disk.usable.bytes') / past.last('disk.total.bytes'))})`),
            both('broker.force.p99.seconds', duration), both('machine.cpu.part', percent), both('broker.appended.bytes.per.second', byteRate),
            past && bytes(past.last('broker.heap.bytes'))];
        })),
      moves(cluster),
      // Without shards, the user may not see them.
      cluster.shards.length > 0 && h('section', {}, h('h2', {}, 'Shards'), map(cluster), table('Shards', ['Shard', 'Kind', '>Leader', '>~Term', '>~Entries', 'Replicas'],
        cluster.shards.map((shard) => [shard.id, shard.kind, shard.leader < 0 ? h('span', { class: 'bad' }, 'none') : shard.leader, count(shard.term),
          count(shard.appliedIndex),
          shard.replicas.map((one) => `${one.broker}${one.problem ? ` (${one.problem})` : Number(one.lag) ? ` (${count(one.lag)} behind)` : ''}`).join(', ')]))),
      balance && balancing(balance));
  });
}
