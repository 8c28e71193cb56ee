// The settings, arguments and bindings of a queue.
import { addBinding } from '../actions/exchanges.js';
import { editQueue } from '../actions/queues.js';
import { call, ifAllowed } from '../api/client.js';
import { effectiveText } from '../api/policies.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { badge, commas, loaded, properties, quiet, section } from '../components/parts.js';
import { exchangeLink } from '../components/record.js';
import { count, period, size, words } from '../format.js';
import { link } from '../router.js';
import { html, when } from '../view.js';
import { bindingTable } from './exchange.js';
import { effectiveSection, ruleValue } from './policies.js';

/** @import { Queue } from '../api/queues.js' */

/**
 * Returns a view that says where the dead messages of a queue go.
 * @type {(queue: () => Queue, signal: AbortSignal) => View}
 */
export function deadLetterTarget(queue, signal) {
  const [exchange, routingKey] = ['dead-letter-exchange', 'dead-letter-routing-key'].map((key) => effectiveText(queue().effective, key));
  const targets = poll(signal, 0, async (options) => {
    if (exchange === undefined) return [];
    if (routingKey !== undefined)
      return (await ifAllowed(call('Exchange.TestRoute', { message: { exchange, routingKey } }, options)))?.queues ?? [];
    // Each message keeps its own routing key, so any bound queue can receive it.
    const bindings = (await ifAllowed(call('Exchange.ListBindings', { source: exchange }, options)))?.bindings ?? [];
    return [...new Set(bindings.filter((binding) => !binding.toExchange).map((binding) => binding.destination))];
  });
  return () => {
    const {
      settings: { deadLetterTopic },
      nativeQueue,
    } = queue();
    const links = (targets.value ?? []).slice(0, 10).map((name) => link(['queue', name]));
    if (exchange !== undefined)
      return html`Dead letters go to exchange ${exchangeLink(exchange)}${when(links.length, () => html`, which routes to ${commas(links)}`)}.`;
    if (deadLetterTopic) return html`Dead letters go to topic ${link(['topic', deadLetterTopic])}.`;
    return nativeQueue ? 'Dead messages stay in this queue until you redrive or discard them.' : 'This queue has no dead-letter exchange.';
  };
}

/** @type {(value: string | number | undefined, format: import('../format.js').Format) => string} */
const limit = (value, format) => (Number(value) ? format(value) : 'unlimited');

/** @param {Queue} queue */
const nativeSettings = ({ settings }) => [
  ['Ordered by key', settings.keyed ? 'yes' : 'no'],
  ['Lease', period(settings.leaseMillis)],
  ['Maximum failures', limit(settings.maxFailures, count)],
  ['Retry delay', `${period(settings.retryDelayMillis)}, ${words(settings.backoff)}, at most ${period(settings.maxRetryDelayMillis)}`],
  ['Time to live', limit(settings.ttlMillis, period)],
  ['Maximum messages per partition', limit(settings.maxMessages, count)],
  ['Maximum size per partition', limit(settings.maxBytes, size)],
  ['Expired and excess messages', settings.discard ? 'discarded' : 'dead-lettered'],
];

/** @param {Queue} queue */
const amqpSettings = (queue) => [
  [
    'Features',
    [queue.durable ? 'durable' : 'transient', queue.exclusive && 'exclusive', queue.autoDelete && 'auto-delete'].filter(Boolean).join(', '),
  ],
  ...queue.arguments.map((field) => [
    field.name,
    html`
    ${ruleValue(field)}
    ${when(queue.policyArguments.includes(field.name), () => badge('imported'))}`,
  ]),
];

/** @type {(queue: () => Queue) => Page} */
export const queueSettingsTab = (queue) => (name, signal) => {
  const bound = poll(signal, 10, (options) => call('Exchange.ListBindings', { queue: name }, options));
  const target = deadLetterTarget(queue, signal);
  return () => {
    const { nativeQueue, topic } = queue();
    return html`
      ${section(
        'Settings',
        properties([
          ...(nativeQueue ? nativeSettings : amqpSettings)(queue()),
          ['Dead letters', target()],
          ['Topic', link(['topic', topic])],
        ]),
        nativeQueue ? button(editQueue(queue())) : quiet('Arguments are fixed. Change limits with a policy.'),
      )}
      ${effectiveSection(queue().effective)}
      ${section(
        'Bindings',
        loaded(bound, ({ bindings }) => bindingTable(bindings, 'Only the default exchange routes to this queue.')),
        button(addBinding({ queue: name })),
      )}`;
  };
};
