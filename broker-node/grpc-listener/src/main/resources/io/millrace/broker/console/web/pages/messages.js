// The messages of a queue in one state. Browsing takes no lease and changes no order.
import { resolveMessages } from '../actions/dead.js';
import { preview } from '../api/bytes.js';
import { call, ifAllowed, required } from '../api/client.js';
import { clientHref } from '../api/clients.js';
import { poll } from '../api/poll.js';
import { LISTED_VALUE_BYTES, formatRanges, parseRanges, placeOf } from '../api/records.js';
import { hasRight } from '../api/session.js';
import { button } from '../components/dialog.js';
import { loaded, problem } from '../components/parts.js';
import { deathReason, recordViewer } from '../components/record.js';
import { PAGE_ROWS, actions, cursorButtons, numeric, table } from '../components/table.js';
import { count, duration, microTime, time, words } from '../format.js';
import { link, param } from '../router.js';
import { html, nothing, outlet, update, when } from '../view.js';
import { deadLetterTarget } from './queue-settings.js';

/** @import { Queue } from '../api/queues.js' */
/** @import { Resolution } from '../actions/dead.js' */
/** @typedef {Api.BrowsedMessage & Api.QueueMessage} Message */

/** @param {Message} message */
const reasonOf = (message) =>
  message.lastReason || (message.ended === 'LEASE_END_UNSPECIFIED' ? '' : words(message.ended).replace('lease ', ''));

/** @type {Partial<Record<Api.MessageView, Column<Message>[]>>} */
const STATE_COLUMNS = {
  VIEW_READY: [numeric('Published', (message) => message.timestampMillis, time)],
  VIEW_UNACKED: [
    {
      name: 'Consumer',
      value: ({ holder }) => holder?.tag,
      cell: ({ holder }) =>
        holder && html`<a href=${clientHref(holder.connectionId)}>${holder.tag || holder.connectionId || 'unknown'}</a>`,
      style: 'data',
    },
    numeric('Unacked for', (message) => message.unackedMillis, duration),
    numeric('Attempt', (message) => message.attempt),
  ],
  VIEW_DELAYED: [numeric('Due', (message) => message.dueAtMicros, microTime), { name: 'Last failure', value: reasonOf, style: 'prose' }],
  VIEW_DEAD: [
    numeric('Since', (message) => message.changedAtMicros, microTime),
    numeric('Failures', (message) => message.failures, count, 'minor'),
    { name: 'Reason', value: reasonOf, style: 'prose' },
  ],
};

/**
 * @param {string} queue
 * @param {Api.MessageView} view
 * @param {import('../api/client.js').Options} options
 */
async function browse(queue, view, options) {
  const [at] = parseRanges(param('at'));
  const withContent = await hasRight(['read', 'queue', queue]);
  const response = await call(
    'Queue.BrowseQueue',
    {
      queue,
      view,
      withContent,
      allPartitions: true,
      partition: at?.partition,
      fromOffset: at?.from,
      limit: PAGE_ROWS,
      maxValueBytes: LISTED_VALUE_BYTES,
    },
    options,
  );
  const messages = response.messages.map((browsed) => ({ ...browsed, ...required(browsed.message) }));
  const hasDeadLetters = view === 'VIEW_READY' && messages.some((message) => message.deaths.length);
  /** @type {Resolution[]} */
  const resolutions = view === 'VIEW_DEAD' && messages.length ? ['DEAD_REDRIVE', 'DEAD_DISCARD'] : [];
  if (hasDeadLetters) resolutions.push('DEAD_RETURN');
  const next = response.nextOffset === undefined ? '' : formatRanges([{ partition: response.nextPartition, from: response.nextOffset }]);
  return { messages, withContent, hasDeadLetters, resolutions, next };
}

/** @type {(queue: string, resolutions: Resolution[], signal: AbortSignal) => View} */
function byReason(queue, resolutions, signal) {
  const counted = poll(signal, 30, (options) =>
    ifAllowed(call('Queue.ResolveDeadMessages', { queue, action: resolutions[0], dryRun: true }, options)),
  );
  const isReturn = resolutions[0] === 'DEAD_RETURN';
  return () => [
    when(counted.error, problem),
    when(counted.value, ({ groups, remaining }) =>
      table(groups, {
        id: 'reasons',
        label: 'Dead messages by reason',
        columns: [
          {
            name: 'Reason',
            value: (group) => group.reason,
            cell: (group) => html`${deathReason(group.reason) || 'No reason'}<small>${group.problem}</small>`,
            style: 'title',
          },
          isReturn && { name: 'Source', value: (group) => group.source, cell: ({ source }) => source && link(['queue', source]) },
          numeric(
            'Messages',
            (group) => group.messages,
            (amount) => `${remaining.length ? 'at least ' : ''}${count(amount)}`,
          ),
          actions((group) =>
            when(!group.problem, () =>
              resolutions.map((action) =>
                button(resolveMessages(queue, action, { reason: group.reason, source: isReturn ? group.source : undefined }, 'these')),
              ),
            ),
          ),
        ],
      }),
    ),
  ];
}

/** @type {(selected: Set<string>) => Column<Message>} */
const selectColumn = (selected) => ({
  name: 'Select',
  style: 'select',
  cell: (message) =>
    html`<input type="checkbox" aria-label="Select ${placeOf(message)}" .checked=${selected.has(placeOf(message))} @change=${() => {
      if (!selected.delete(placeOf(message))) selected.add(placeOf(message));
      update();
    }}>`,
});

/** @type {(view: Api.MessageView, queue: () => Queue) => Page} */
export const messagesTab = (view, queue) => (name, signal) => {
  /** @type {Set<string>} */
  const selected = new Set();
  /** @type {Polled<Awaited<ReturnType<typeof browse>>>} */
  const page = poll(
    signal,
    5,
    (options) => browse(name, view, options),
    () => param('at'),
    () => page.value?.messages.some((message) => placeOf(message) === param('open')),
  );
  const showReasons = outlet(signal);
  const target = view === 'VIEW_DEAD' ? deadLetterTarget(queue, signal) : () => nothing;

  return () =>
    loaded(page, ({ messages, withContent, hasDeadLetters, resolutions, next }) => {
      const chosen = messages.filter((message) => selected.has(placeOf(message)));
      /** @type {(only: Message[] | undefined, scope?: string) => Content} */
      const buttons = (only, scope) => resolutions.map((action) => button(resolveMessages(name, action, { messages: only }, scope)));
      return html`
      ${showReasons(resolutions.join(), (own) => (resolutions.length ? byReason(name, resolutions, own) : () => nothing))}
      ${when(
        messages.length || next || param('at'),
        () => html`
        <div class="pager">
          <span>${withContent ? 'Browsing does not consume or reorder messages.' : `The content requires the read permission on queue ${name}.`}
            ${when(view === 'VIEW_DELAYED', () => 'The count of ready messages includes these.')}</span>
          ${chosen.length ? buttons(chosen, `${chosen.length} selected`) : buttons(undefined, 'all')}
          ${cursorButtons(next, 'First page', 'Next')}
        </div>`,
      )}
      ${table(messages, {
        label: 'Messages',
        key: placeOf,
        empty: html`<p>No ${words(view).replace('view ', '')} messages${next || param('at') ? ' on this page' : ''}. ${target()}</p>`,
        detail: withContent ? (message) => recordViewer(queue().topic, message) : undefined,
        columns: [
          resolutions.length > 0 && selectColumn(selected),
          queue().partitionCount > 1 ? { name: 'Partition:offset', value: placeOf } : { name: 'Offset', value: (message) => message.offset },
          withContent && {
            name: queue().nativeQueue ? 'Key' : 'Routing key',
            value: (message) => message.amqp?.routingKey ?? preview(message.key),
            style: 'data',
          },
          ...(STATE_COLUMNS[view] ?? []),
          hasDeadLetters && {
            name: 'Reason',
            value: ({ deaths: [death] }) => death && `${death.reason} in ${death.queue}`,
            style: 'prose',
          },
          withContent && { name: 'Value', value: (message) => preview(message.value), style: 'data rest' },
          resolutions.length > 0 && actions((message) => when(!hasDeadLetters || message.deaths.length, () => buttons([message]))),
        ],
      })}`;
    });
};
