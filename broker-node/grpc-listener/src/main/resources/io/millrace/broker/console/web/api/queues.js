// Reads queues, and resolves their dead messages.
import { call, ifAllowed, required } from './client.js';
import { callAll } from './cluster.js';
import { effectivePolicy } from './policies.js';

/** @import { Options } from './client.js' */
/** @typedef {Awaited<ReturnType<typeof describeQueue>>} Queue */

/**
 * @param {string} name
 * @param {Options} [options]
 */
export async function describeQueue(name, options) {
  const [{ queue, parked, partitionCount }, { queues }, effective] = await Promise.all([
    call('Queue.DescribeQueue', { queue: name, maxPartitions: 1 }, options),
    call('Exchange.ListAmqpQueues', { name }, options),
    effectivePolicy({ queue: name }, options),
  ]);
  return { ...queues[0], topic: required(queue).topic, settings: required(queue?.settings), parked, partitionCount, effective };
}

/** RabbitMQ 4 gives up a message after this many returns. */
const MANY_DELIVERIES = 20;

/**
 * Returns the first message that consumers keep returning to the head of an AMQP queue.
 * @type {(queue: string, options: Options) => Promise<Api.QueueMessage | undefined>}
 */
export async function blockingMessage(queue, options) {
  const returned = await ifAllowed(call('Queue.BrowseQueue', { queue }, options));
  return returned?.messages.map(({ message }) => required(message)).find(({ attempt }) => attempt > MANY_DELIVERIES);
}

/** @param {Options} options */
export async function listQueues(options) {
  const [measured, summaries] = await Promise.all([call('Exchange.ListAmqpQueues', {}, options), call('Queue.ListQueues', {}, options)]);
  const byName = new Map(summaries.queues.map((summary) => [summary.queue, summary]));
  return measured.queues.map((queue) => ({
    ...queue,
    topic: byName.get(queue.name)?.topic,
    paused: byName.get(queue.name)?.settings?.paused,
  }));
}

/**
 * Returns the delivery status of the first partitions, each from its leader.
 * @type {(queue: string, options: Options) => Promise<Api.QueuePartitionReason[]>}
 */
export async function explainQueue(queue, options) {
  const all = (await callAll('Queue.ExplainQueue', { queue, maxPartitions: 100 }, options)).flatMap((response) => response.partitions);
  return [...Map.groupBy(all, (status) => status.partition).values()].map(
    (each) => each.find(({ reason }) => reason !== 'LED_ELSEWHERE') ?? each[0],
  );
}

/**
 * Repeats the request until nothing remains, and adds up the results.
 * @param {Api.Request<'Queue.ResolveDeadMessages'>} request
 * @param {(messages: number) => void} [onProgress]
 */
export async function resolveDead(request, onProgress) {
  const total = { messages: 0, skipped: 0, problems: new Set(), sources: new Set() };
  let { ranges } = request;
  do {
    const response = await call('Queue.ResolveDeadMessages', { ...request, ranges });
    total.messages += Number(response.messages);
    total.skipped += Number(response.skipped);
    response.groups.forEach((group) => (group.problem ? total.problems.add(group.problem) : total.sources.add(group.source)));
    ranges = response.remaining;
    if (ranges.length) onProgress?.(total.messages);
  } while (ranges.length);
  return total;
}
