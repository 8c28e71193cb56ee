// Work queues: what waits, what was given up, and what to do with it.
import { brokerIds, call, history, ofAll, toBase64 } from './api.js';
import { careful, figures, h, link, live, problem, table } from './dom.js';
import { chart, spark } from './chart.js';
import { filtered, pages } from './list.js';
import { whole } from './records.js';
import { count, duration, micros, plural, preview, words } from './format.js';

const PAGE = 50;
const PENDING = 'queue.pending.messages';
const DEAD = 'queue.dead.messages';

export function queues(_, signal) {
  let from = 0;
  let seenFilter = '';
  const page = filtered('Queues', signal, 5, async (contains) => {
    if (contains !== seenFilter) from = 0;
    seenFilter = contains;
    const found = (await call('queue.ListQueues', {}, { signal })).queues.filter((one) => one.queue.includes(contains));
    const shown = found.slice(from, from + PAGE);
    const of = shown.map((one) => one.queue);
    const past = of.length && await history({ figures: [PENDING, DEAD], of, samples: 80 }, { signal });
    return h('div', {},
      table('Queues', ['Queue', '~Topic', '>Pending', '>Dead', '~State', '~Pending, last 20 minutes'],
        shown.map((one) => [
          link(['queue', one.queue], one.queue),
          link(['topic', one.topic], one.topic),
          count(past.last(PENDING, one.queue)),
          past.last(DEAD, one.queue) > 0 ? h('span', { class: 'bad' }, count(past.last(DEAD, one.queue))) : count(past.last(DEAD, one.queue)),
          one.inTransition ? 'updating' : one.settings.paused ? 'paused' : 'live',
          spark(past.values(PENDING, one.queue), count),
        ]),
        contains ? 'No queues match the filter.' : 'No queues yet. Create one with: millrace queue create NAME --topic TOPIC'),
      pages(found.length, from, PAGE, (next) => {
        from = next;
        page.lastChild.refresh();
      }));
  });
  return page;
}

const sum = (all, field) => all.reduce((total, one) => total + Number(one[field]), 0);

/** Of each partition what its leader says; the others only know that they do not lead it. */
async function explain(name, request, signal) {
  const answers = await ofAll(await brokerIds(signal), 'queue.ExplainQueue', { queue: name, ...request }, { signal });
  const known = new Map();
  for (const one of answers.flatMap((answer) => answer.partitions)) {
    if (!known.has(one.partition) || one.reason !== 'LED_ELSEWHERE') known.set(one.partition, one);
  }
  return [...known.values()];
}

const FIRST = { partition: 0, offset: 0 };

/** One page of dead or returned messages, in the order of partition and offset, and where the next page starts, if there is one. */
async function browse(name, isDead, partitions, start, signal) {
  const found = [];
  for (const { partition, leader } of partitions.filter((one) => one.partition >= start.partition && Number(isDead ? one.dead : one.returned) > 0)) {
    if (found.length >= PAGE) return { found, next: { partition, offset: 0 } };
    const fromOffset = partition === start.partition ? start.offset : 0;
    const answer = await call('queue.BrowseQueue',
      { queue: name, dead: isDead, partition, fromOffset, limit: PAGE - found.length, withContent: true }, { signal, broker: leader });
    found.push(...answer.messages);
    if (answer.nextOffset != null) return { found, next: { partition, offset: answer.nextOffset } };
  }
  return { found, next: null };
}

const BAD = new Set(['LED_ELSEWHERE', 'QUEUE_PAUSED', 'NO_WORKERS', 'KEYS_PARKED']);

export function queue([name], signal) {
  let from = 0;
  let latest = null;
  const now = live(3, signal, async () => {
    const part = { fromPartition: from, maxPartitions: PAGE };
    const [found, why] = await Promise.all([
      call('queue.DescribeQueue', { queue: name, ...part }, { signal }), explain(name, part, signal)]);
    const isFirst = latest === null;
    latest = found;
    if (isFirst) messages.refresh();
    const reasons = new Map();
    for (const one of why) reasons.set(one.message, [...(reasons.get(one.message) ?? []), one]);
    const isAll = found.partitionCount <= PAGE;
    return h('div', {},
      figures(
        ['Topic', link(['topic', found.queue.topic], found.queue.topic)],
        isAll && ['Pending', count(sum(found.partitions, 'pending'))],
        isAll && ['Unacked', count(sum(why, 'leased'))],
        isAll && ['Dead', count(sum(found.partitions, 'dead'))],
        isAll && ['Acked', count(sum(found.partitions, 'acked'))]),
      h('h2', {}, 'Delivery status'),
      h('ul', { class: 'reasons' }, [...reasons].map(([message, some]) => h('li', { class: BAD.has(some[0].reason) ? 'bad' : null }, message, ' ',
        h('span', { class: 'quiet' }, `${some.length === 1 ? 'partition' : 'partitions'} ${some.slice(0, 8).map((one) => one.partition).join(', ')}${some.length > 8 ? ` and ${some.length - 8} more` : ''}`)))),
      found.parked.length > 0 && [h('h2', {}, 'Parked keys'),
        table('Parked keys', ['Key', 'Since', 'Reason', ''], found.parked.map((one) => [
          preview(one.key, 60), micros(one.sinceMicros), one.reason || '–',
          careful('Unpark', 'Resume delivery for this key?', act('queue.UnparkKey', { key: one.key }, () => 'Unparked.'), `unpark ${one.key}`)]))],
      !isAll && [h('h2', {}, 'Partitions'),
        table('Partitions', ['Partition', '>Pending', '>Dead', '>Acked'],
          found.partitions.map((one) => [one.partition, count(one.pending), count(one.dead), count(one.acked)])),
        pages(found.partitionCount, from, PAGE, (next) => {
          from = next;
          starts = [FIRST];
          now.refresh().then(messages.refresh);
        })]);
  });
  const past = live(15, signal, async () => {
    await now.isThere;
    const found = await history({ figures: [PENDING, DEAD], of: [name] }, { signal });
    return h('div', { class: 'columns' },
      chart('Pending', found.values(PENDING, name), count, found.stepMillis),
      chart('Dead', found.values(DEAD, name), count, found.stepMillis));
  });

  /** What is done to the queue, and then seen. */
  const act = (method, request, said) => async () => {
    const answer = await call(method, { queue: name, ...request }, {});
    now.refresh().then(messages.refresh);
    return said(answer);
  };

  let isDead = true;
  /** Where each page of messages starts, up to the one that is shown. */
  let starts = [FIRST];
  const messages = live(15, signal, async () => {
    if (!latest) return h('p', { class: 'loading' }, 'Loading…');
    const { partitions, partitionCount } = latest;
    const { found, next } = await browse(name, isDead, partitions, starts.at(-1), signal);
    if (found.length === 0 && starts.length > 1) turn(starts.slice(0, -1)); // the page's messages have left the queue
    const unknown = partitions.filter((one) => one.error).length;
    const pending = sum(partitions, 'pending');
    return h('div', {},
      table('Messages', ['Partition/offset', 'Key', 'Value', '>~Failures', 'Reason', '~Since', ''],
        found.flatMap((one) => message(one, act)),
        isDead ? 'This queue has no dead messages. Dead-lettered messages are in the target queue or topic.'
          : 'No messages are delayed or waiting for a retry.'),
      (next || starts.length > 1) && h('p', { class: 'pages' },
        h('button', { type: 'button', 'data-key': 'earlier', disabled: starts.length === 1, onclick: () => turn(starts.slice(0, -1)) }, 'Back'),
        h('button', { type: 'button', 'data-key': 'later', disabled: !next, onclick: () => turn([...starts, next]) }, 'Next'),
        h('span', { class: 'quiet' }, `Page ${starts.length}; ${plural(sum(partitions, isDead ? 'dead' : 'returned'), 'message')} in total`)),
      partitionCount > PAGE && h('p', { class: 'quiet' }, 'This list covers only the partitions in the table above.'),
      unknown > 0 && h('p', { class: 'bad' }, `This list omits ${plural(unknown, 'partition')} whose state is unknown.`),
      pending > 0 && h('p', { class: 'quiet' },
        `${plural(pending, 'message')} pending. Ready and unacked messages are not listed here; browse the queue's topic to see them.`));
  });
  function turn(to) {
    starts = to;
    messages.refresh();
  }
  const kind = h('select', { 'aria-label': 'Message state', onchange: () => { isDead = kind.value === 'dead'; turn([FIRST]); } },
    h('option', { value: 'dead' }, 'dead messages'), h('option', { value: 'again' }, 'delayed and retrying messages'));

  const key = h('input', { type: 'text', 'aria-label': 'Key to park', placeholder: 'key', autocomplete: 'off', spellcheck: 'false' });
  const said = h('span', { role: 'status' });
  const park = h('form', {
    class: 'controls',
    onsubmit: async (event) => {
      event.preventDefault();
      if (!key.value) return;
      try {
        said.replaceChildren(h('span', { class: 'done' }, await act('queue.ParkKey', { key: toBase64(key.value), reason: 'parked in the console' }, () => 'Parked.')()));
        key.value = '';
      } catch (error) {
        said.replaceChildren(problem(error));
      }
    },
  }, 'Suspend delivery for ', key, h('button', { type: 'submit' }, 'Park'), said);

  return h('div', {},
    h('p', { class: 'path' }, link(['queues'], 'Queues')),
    h('div', { class: 'title' }, h('h1', {}, name), h('div', { class: 'actions' },
      careful('Redrive all', 'Redeliver all dead messages?',
        act('queue.RedriveQueue', {}, (answer) => `${plural(answer.messages, 'message')} queued for redelivery.`)))),
    h('div', { class: 'charts' }, past), now, park,
    h('h2', {}, 'Messages'),
    h('div', { class: 'controls' }, 'Show ', kind), messages);
}

function message(one, act) {
  const place = { partition: one.message.partition, offset: one.message.offset };
  const detail = h('tr', { class: 'detail', hidden: true });
  const button = h('button', {
    type: 'button', class: 'open', 'aria-expanded': 'false', 'data-key': `${place.partition}/${place.offset}`,
    onclick: () => {
      if (!detail.childNodes.length) detail.append(h('td', { colspan: 7 },
        one.message.lastReason && h('div', {}, h('h3', {}, 'Last failure reason'), h('p', {}, one.message.lastReason)), whole(one.message)));
      detail.hidden = !detail.hidden;
      button.setAttribute('aria-expanded', String(!detail.hidden));
    },
  }, `${place.partition}/${count(place.offset)}`);
  const isDead = one.state === 'MESSAGE_DEAD' || one.state === 'MESSAGE_EXPIRED';
  return [h('tr', {},
    h('td', {}, button),
    h('td', { class: 'key' }, preview(one.message.key, 40)),
    h('td', { class: 'value' }, preview(one.message.value, 80)),
    h('td', { class: 'figure wide' }, one.message.failures),
    h('td', { class: 'reason' }, one.message.lastReason || words(one.ended).replace('lease ', '')),
    h('td', { class: 'wide time' }, isDead ? micros(one.changedAtMicros) : Number(one.dueAtMicros)
      ? `due in ${duration(Math.max(0, Number(one.dueAtMicros) / 1e6 - Date.now() / 1e3))}` : '–'),
    h('td', {}, isDead && careful('Redrive', 'Redeliver this message?',
      act('queue.RedriveQueue', { partition: place.partition, offsets: [place.offset] }, () => 'Queued for redelivery.'), `redrive ${place.partition}/${place.offset}`))),
  detail];
}
