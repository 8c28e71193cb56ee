// Looks at the records of a topic: a window of offsets on each partition, which moves up and down.
import { ApiError, call, collect } from './api.js';
import { h, problem, table } from './dom.js';
import { bytes, content, count, preview, time } from './format.js';

const SHOWN = 50;
/** More than that are looked at one at a time. */
const MOST_TOGETHER = 16;

export function records(name, signal) {
  const output = h('div', {}, h('p', { class: 'loading' }, 'Loading…'));
  const partition = h('select', { 'aria-label': 'Partition' });
  const place = h('select', { 'aria-label': 'Start position' },
    h('option', { value: 'end' }, 'newest records'), h('option', { value: 'start' }, 'oldest records'),
    h('option', { value: 'offset' }, 'records from offset'), h('option', { value: 'time' }, 'records from time'));
  const offset = h('input', { type: 'number', min: 0, value: 0, 'aria-label': 'Offset', hidden: true });
  const at = h('input', { type: 'datetime-local', step: 1, 'aria-label': 'Time', hidden: true });
  let known = 0;
  /** By partition: { from, to, start, end }; the records shown are in [from, to). */
  let windows = new Map();
  let turns = 0;

  const chosen = () => (partition.value === 'all' ? [...Array(known).keys()] : [Number(partition.value)]);
  const size = () => Math.max(4, Math.ceil(SHOWN / chosen().length));

  async function begin() {
    offset.hidden = place.value !== 'offset';
    at.hidden = place.value !== 'time';
    if (place.value === 'time' && !at.value) return;
    await showing(async () => {
      const point = {
        end: { end: true }, start: { start: true }, offset: { offset: String(offset.value || 0) },
        time: { timestampMillis: String(new Date(at.value).getTime()) },
      }[place.value];
      const queries = chosen().map((number) => ({ topic: name, partition: number, point }));
      const answers = (await call('fetch.ListOffsets', { queries }, { signal })).answers;
      // Of several partitions some may be shorter than the offset.
      const isShort = (one) => one.error?.code === 'OFFSET_OUT_OF_RANGE' && answers.some((other) => !other.error);
      const failed = answers.find((one) => one.error && !isShort(one));
      if (failed) throw new ApiError(failed.error);
      windows = new Map(answers.flatMap((one, i) => {
        if (one.error) return [];
        const bounds = { start: Number(one.logStart), end: Number(one.logEnd) };
        const from = place.value === 'end' ? Math.max(bounds.start, bounds.end - size()) : Number(one.offset);
        return [[queries[i].partition, { ...bounds, from, to: Math.min(bounds.end, from + size()) }]];
      }));
    });
  }

  const move = (by) => () => showing(async () => {
    for (const window of windows.values()) {
      const from = by < 0 ? Math.max(window.start, window.from - size()) : window.to;
      const to = by < 0 ? window.from : Math.min(window.end, window.to + size());
      Object.assign(window, { from, to: Math.max(from, to) });
    }
  });

  async function showing(prepare) {
    const own = ++turns;
    let shown;
    try {
      await prepare();
      const found = await Promise.all([...windows].filter(([, window]) => window.to > window.from).map(([number, window]) => read(number, window)));
      shown = view(found.flat().sort((a, b) => Number(b.timestampMillis) - Number(a.timestampMillis) || Number(b.offset) - Number(a.offset)));
    } catch (error) {
      if (signal.aborted) return;
      shown = problem(error);
    }
    if (own === turns && !signal.aborted) output.replaceChildren(shown);
  }

  async function read(number, window) {
    const answers = await collect('fetch.Subscribe', {
      topic: name, partitions: [number], from: { offset: String(window.from) }, stopAtEnd: true, limit: String(window.to - window.from),
    }, { signal });
    // Where offsets miss, the limit reaches further than the window.
    return answers.flatMap((one) => one.records).filter((one) => Number(one.offset) < window.to);
  }

  function view(found) {
    const canGoBack = [...windows.values()].some((window) => window.from > window.start);
    const canGoOn = [...windows.values()].some((window) => window.to < window.end);
    return h('div', {},
      table('Records', ['Partition', '>Offset', '~Time', 'Key', 'Value'], found.flatMap(rows), 'No records found.'),
      h('p', { class: 'pages' },
        h('button', { type: 'button', disabled: !canGoBack, onclick: move(-1) }, 'Older'),
        h('button', { type: 'button', disabled: !canGoOn, onclick: move(1) }, 'Newer'),
        h('button', { type: 'button', onclick: begin }, 'Refresh')));
  }

  const controls = h('form', { class: 'controls', onsubmit: (event) => event.preventDefault() },
    'Show ', place, offset, at, ' in partition ', partition);
  for (const one of [partition, place, offset, at]) one.addEventListener('change', begin);

  call('admin.DescribeTopic', { name, withoutBounds: true, maxPartitions: 1 }, { signal }).then((answer) => {
    known = answer.topic.partitionCount;
    if (known <= MOST_TOGETHER) {
      partition.append(known > 1 ? h('option', { value: 'all' }, 'all') : '',
        ...[...Array(known).keys()].map((number) => h('option', { value: number }, number)));
    } else {
      // A list of thousands helps nobody.
      const number = h('input', { type: 'number', min: 0, max: known - 1, value: 0, 'aria-label': `Partition, 0 to ${known - 1}` });
      partition.hidden = true;
      partition.append(h('option', { value: 0 }, 0));
      partition.after(number, h('span', { class: 'quiet' }, ` (0 to ${count(known - 1)})`));
      number.addEventListener('change', () => {
        partition.replaceChildren(h('option', { value: number.value }, number.value));
        begin();
      });
    }
    begin();
  }).catch((error) => signal.aborted || output.replaceChildren(problem(error)));
  return h('div', {}, controls, output);
}

/** A line, and below it, when it is opened, all of the record. */
function rows(record) {
  const detail = h('tr', { class: 'detail', hidden: true });
  const toggle = () => {
    if (!getSelection().isCollapsed) return; // it was text that was marked
    if (!detail.childNodes.length) detail.append(h('td', { colspan: 5 }, whole(record)));
    detail.hidden = !detail.hidden;
    button.setAttribute('aria-expanded', String(!detail.hidden));
  };
  const button = h('button', { type: 'button', class: 'open', 'aria-expanded': 'false' }, count(record.offset));
  const line = h('tr', { class: 'opens', onclick: toggle },
    h('td', {}, record.partition), h('td', { class: 'figure' }, button),
    h('td', { class: 'time wide' }, time(record.timestampMillis, true)),
    h('td', { class: 'key' }, preview(record.key, 40)), h('td', { class: 'value' }, preview(record.value)));
  return [line, detail];
}

/** Everything that a record or message has. */
export function whole(record) {
  const part = (title, base64) => {
    const found = content(base64);
    const what = { none: 'none', empty: 'empty', json: 'JSON', text: 'text', binary: 'binary' }[found.kind];
    return [h('h3', {}, title, ' ', h('span', { class: 'quiet' }, found.bytes ? `${what}, ${bytes(found.bytes)}` : what)),
      found.bytes > 0 && h('pre', { tabindex: 0, 'aria-label': title }, found.json ?? found.text)];
  };
  return h('div', {},
    part('Key', record.key),
    part('Value', record.value),
    record.headers?.length > 0 && [h('h3', {}, 'Headers'),
      table('Headers', ['Name', 'Value'], record.headers.map((one) => [one.key, preview(one.value, 1000)]))]);
}
