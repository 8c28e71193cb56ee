// Topics, and what one of them holds.
import { brokerIds, call, history } from './api.js';
import { exclusion } from './balancing.js';
import { figures, h, link, live, table } from './dom.js';
import { spark } from './chart.js';
import { filtered, pages } from './list.js';
import { publisher } from './publisher.js';
import { records } from './records.js';
import { bytes, count, plural, rate, time, words } from './format.js';

const PAGE = 50;
const RATE = 'topic.appended.records.per.second';

export function topics(_, signal) {
  // The names before which the pages seen so far began.
  let starts = [''];
  let seenFilter = '';
  const page = filtered('Topics', signal, 5, async (contains) => {
    if (contains !== seenFilter) {
      seenFilter = contains;
      starts = [''];
    }
    const found = await call('admin.ListTopics',
      { withoutPartitions: true, contains, after: starts[starts.length - 1], limit: PAGE }, { signal });
    const names = found.topics.map((one) => one.name);
    const brokers = names.length ? await brokerIds(signal) : [];
    const [past, now] = names.length ? await Promise.all([
      history({ figures: [RATE], of: names, samples: 80 }, { signal, brokers }),
      history({ figures: ['topic.records', 'topic.bytes'], of: names, samples: 1 }, { signal, brokers }),
    ]) : [];
    const turn = (next) => () => {
      starts = next;
      page.lastChild.refresh();
    };
    const isLast = names.length < PAGE;
    return h('div', {},
      table('Topics', ['Topic', '>~Partitions', '>Records', '>Size', '>Records in', '~Last 20 minutes'],
        found.topics.map((one) => [
          link(['topic', one.name], one.name),
          count(one.partitionCount),
          count(now.last('topic.records', one.name)),
          bytes(now.last('topic.bytes', one.name)),
          rate(past.last(RATE, one.name)),
          spark(past.values(RATE, one.name), rate),
        ]),
        contains ? 'No topics match the filter.' : 'No topics yet. Create one with: millrace topic create NAME'),
      (starts.length > 1 || !isLast) && h('p', { class: 'pages' },
        h('button', { type: 'button', 'data-key': 'back', disabled: starts.length === 1, onclick: turn(starts.slice(0, -1)) }, 'Back'),
        h('button', { type: 'button', 'data-key': 'on', disabled: isLast, onclick: turn([...starts, names[names.length - 1]]) }, 'Next'),
        h('span', { class: 'quiet' }, plural(found.total, 'topic'))));
  });
  return page;
}

const TABS = { records: 'Records', partitions: 'Partitions', settings: 'Settings', publish: 'Publish' };

export function topic([name, tab = 'records'], signal) {
  const head = live(10, signal, async () => {
    const past = await history({ figures: [RATE, 'topic.records', 'topic.bytes'], of: [name] }, { signal });
    return figures(
      ['Records', count(past.last('topic.records', name))],
      ['Size', bytes(past.last('topic.bytes', name)), spark(past.values('topic.bytes', name), bytes)],
      ['Records in', rate(past.last(RATE, name)), spark(past.values(RATE, name), rate)]);
  });
  const body = {
    records: () => records(name, signal),
    partitions: () => partitions(name, signal),
    settings: () => settings(name, signal),
    publish: () => publisher(name),
  }[tab] ?? (() => records(name, signal));
  return h('div', {},
    h('p', { class: 'path' }, link(['topics'], 'Topics')),
    h('h1', {}, name),
    head,
    h('nav', { class: 'tabs', 'aria-label': 'Topic sections' }, Object.entries(TABS).map(([key, text]) => h('a',
      { href: `#/topic/${encodeURIComponent(name)}/${key}`, 'aria-current': key === tab && 'page' }, text))),
    body());
}

function partitions(name, signal) {
  let from = 0;
  const list = live(5, signal, async () => {
    const found = (await call('admin.DescribeTopic', { name, fromPartition: from, maxPartitions: PAGE }, { signal })).topic;
    return h('div', {},
      table('Partitions', ['Partition', '>Leader', '>~Shard', '>Start offset', '>End offset', '>Records', '>Size', '~Oldest record', '~Expires'],
        found.partitions.map((one) => [
          one.partition, one.leader < 0 ? h('span', { class: 'bad' }, 'none') : one.leader, one.shard,
          count(one.logStart), count(one.logEnd), count(one.records), bytes(one.bytes),
          time(one.retention?.oldestMillis), time(one.retention?.expiresMillis),
        ])),
      pages(found.partitionCount, from, PAGE, (next) => {
        from = next;
        list.refresh();
      }));
  });
  return list;
}

function settings(name, signal) {
  return live(30, signal, async () => {
    const found = (await call('admin.DescribeTopic', { name, withoutBounds: true, maxPartitions: 1 }, { signal })).topic;
    const set = new Set(Object.keys(found.config));
    return h('div', {},
      figures(['Partitions', count(found.partitionCount)], ['Replication factor', String(found.replicas)], ['Key placement', words(found.placement)]),
      found.balance !== 'on' && h('p', {}, `Excluded from balancing: ${exclusion(found.balance)}.`),
      found.colocated.length > 0 && h('p', {}, `Colocated with ${found.colocated.join(', ')}.`),
      table('Settings', ['Setting', 'Value', ''],
        Object.entries(found.effectiveConfig).sort().map(([key, value]) => [key, value, set.has(key) ? 'set' : h('span', { class: 'quiet' }, 'default')])),
      h('p', { class: 'quiet' }, `To change a setting, run: millrace topic alter ${name} --set KEY=VALUE`));
  });
}
