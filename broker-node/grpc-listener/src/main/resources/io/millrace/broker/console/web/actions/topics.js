// Changes of topics.
import { call, checked, required } from '../api/client.js';
import { command } from '../api/command.js';
import { requireRight } from '../api/session.js';
import { TOPIC_SETTINGS, describeTopic, retention, settingText } from '../api/topics.js';
import { bytes, periodInput, plural, sizeInput, some, sum } from '../format.js';
import { positionFields, positionOf } from './position.js';

/** @type {Action} */
export const createTopic = {
  label: 'Create topic',
  rights: [],
  fields: [
    { name: 'name', label: 'Name', required: true },
    { name: 'partitions', label: 'Partitions', type: 'number', placeholder: 'default', half: true },
    {
      name: 'policy',
      label: 'Cleanup',
      half: true,
      options: [
        ['', 'Delete old records'],
        ['compact', 'Compact by key'],
        ['none', 'Keep all records'],
      ],
    },
    { name: 'age', label: 'Retention', placeholder: 'default', hint: 'For example 12h, 7d or unlimited.', when: ({ policy }) => !policy },
  ],
  async plan({ name, partitions, policy, age }) {
    const config = [
      ['cleanup.policy', policy],
      ['retention.millis', settingValue(age)],
    ].filter(([, value]) => value);
    const request = { name, partitions: Number(partitions), config: Object.fromEntries(config) };
    await requireRight(['create', 'topic', name]);
    const topic = required((await call('Admin.CreateTopic', { ...request, validateOnly: true })).topic);
    return {
      effect: `Creates ${name} with ${plural(topic.partitionCount, 'partition')}. Retention: ${retention(topic)}.`,
      command: command('topic create', [name], { partitions, config: config.map((entry) => entry.join('=')) }),
      run: () => call('Admin.CreateTopic', request).then(() => `Created topic ${name}.`),
      next: ['topic', name],
    };
  },
};

/** @param {string} text */
const settingValue = (text) => (text.trim() === 'unlimited' ? '-1' : text.trim());

/** @type {(topic: Api.TopicDescription, key: string) => Action} */
export const editSetting = ({ name, effectiveConfig, config }, key) => ({
  label: 'Edit',
  title: `Edit ${key}`,
  submit: 'Save',
  rights: [['alter_configs', 'topic', name]],
  danger: /^(retention|retain|cleanup)\./.test(key),
  fields: [
    {
      name: 'value',
      label: 'Value',
      required: true,
      options: TOPIC_SETTINGS[key]?.options,
      value: effectiveConfig[key] === '-1' ? 'unlimited' : settingText(key, effectiveConfig[key], [periodInput, sizeInput]),
      hint: `${TOPIC_SETTINGS[key]?.about ?? ''} ${settingText(key, '', [() => 'For example 90s or 7d.', () => 'For example 64KiB or 10GB.'])}`,
      when: ({ reset }) => !reset,
    },
    { name: 'reset', label: 'Use the default', type: 'checkbox', when: () => key in config },
  ],
  async plan({ value, reset }) {
    const request = reset ? { name, reset: [key] } : { name, set: { [key]: settingValue(value) } };
    const after = required((await call('Admin.AlterTopicConfig', { ...request, validateOnly: true })).topic);
    return {
      effect:
        `Changes ${key} from ${settingText(key, effectiveConfig[key])} to ${settingText(key, after.effectiveConfig[key])}.` +
        (this.danger ? ' Records that the new value does not retain are deleted permanently.' : ''),
      command: command('topic alter', [name], reset ? { reset: key } : { set: `${key}=${settingValue(value)}` }),
      run: () => call('Admin.AlterTopicConfig', request).then(() => `Changed ${key}.`),
    };
  },
});

/** @type {(topic: Api.TopicDescription) => Action} */
export const addPartitions = ({ name, partitionCount }) => ({
  label: 'Add partitions',
  rights: [['alter', 'topic', name]],
  fields: [{ name: 'partitions', label: 'New total', type: 'number', required: true, value: String(partitionCount + 1) }],
  async plan({ partitions }) {
    const request = { name, count: Number(partitions) };
    await call('Admin.AddPartitions', { ...request, validateOnly: true });
    return {
      effect: `Adds ${plural(request.count - partitionCount, 'partition')} to ${name}. Keys may map to other partitions afterwards. Partitions cannot be removed.`,
      command: command('topic alter', [name], { partitions }),
      run: () => call('Admin.AddPartitions', request).then(() => `${name} has ${plural(partitions, 'partition')}.`),
    };
  },
});

/** The number of groups that the preview of a trim checks. */
const MAX_CHECKED_GROUPS = 20;

/**
 * Returns a sentence about the groups that have not read up to the new log starts.
 * @type {(topic: string, starts: {partition: number, logStart: string}[]) => Promise<string>}
 */
async function groupsBehind(topic, starts) {
  const { groups } = await call('Group.ListGroups', { withLag: true });
  const lagging = groups.filter(({ lag }) => lag?.topics.some((one) => one.topic === topic && Number(one.records) > 0));
  const checkedGroups = lagging.slice(0, MAX_CHECKED_GROUPS);
  const described = await Promise.all(checkedGroups.map(({ name }) => call('Group.DescribeGroup', { group: name })));
  const startOf = new Map(starts.map(({ partition, logStart }) => [partition, Number(logStart)]));
  const isPassed = (/** @type {Api.GroupPartition} */ row) =>
    row.topic === topic && Number(row.lagRecords) > 0 && Number(row.position) < (startOf.get(row.partition) ?? 0);
  const behind = checkedGroups.filter((_, index) => described[index].partitions.some(isPassed)).map(({ name }) => name);
  const unchecked = lagging.length - checkedGroups.length;
  return (
    (behind.length ? ` These groups lose unread records: ${some(behind)}.` : '') +
    (unchecked ? ` The topic has ${plural(unchecked, 'further group')} with lag.` : '')
  );
}

/** @type {(topic: Api.TopicDescription) => Action} */
export const trimTopic = ({ name, partitionCount }) => ({
  label: 'Trim',
  title: `Trim ${name}`,
  rights: [['delete', 'topic', name]],
  danger: true,
  confirm: name,
  fields: [
    ...positionFields('Delete records before', ['time', 'offset', 'end']),
    { name: 'partition', label: 'Partition', type: 'number', placeholder: 'all', when: () => partitionCount > 1 },
  ],
  async plan(values) {
    const { point, argument } = positionOf(values);
    const numbers = values.partition ? [Number(values.partition)] : [...Array(partitionCount).keys()];
    if (values.point === 'offset' && numbers.length > 1) throw new Error('An offset applies to one partition. Enter the partition.');
    const answers = checked(
      (await call('Fetch.ListOffsets', { queries: numbers.map((partition) => ({ topic: name, partition, point })) })).answers,
    );
    const partitions = answers.map(({ offset }, index) => ({ partition: numbers[index], logStart: offset }));
    const records = sum(answers, ({ offset, logStart, skippedBefore }) => Number(offset) - Number(logStart) - Number(skippedBefore));
    return {
      effect:
        `Permanently deletes up to ${plural(records, 'record')} from ${plural(numbers.length, 'partition')}, even if a group or queue has not consumed them.` +
        (await groupsBehind(name, partitions)),
      command: command('topic trim', [name], { before: argument, partitions: values.partition }),
      run: () => call('Admin.TrimTopic', { name, partitions }).then(() => `Trimmed ${name}.`),
    };
  },
});

/** @type {(name: string) => Action} */
export const deleteTopic = (name) => ({
  label: 'Delete',
  title: `Delete topic ${name}`,
  rights: [['delete', 'topic', name]],
  danger: true,
  confirm: name,
  async plan() {
    const [{ partitions }, { queues }] = await Promise.all([describeTopic({ name }), call('Queue.ListQueues', {})]);
    const own = queues.filter(({ topic }) => topic === name).map(({ queue }) => queue);
    return {
      effect:
        `Permanently deletes ${plural(
          sum(partitions, (each) => each.records),
          'record',
        )} (${bytes(sum(partitions, (each) => each.bytes))})` +
        ` in ${plural(partitions.length, 'partition')}.${own.length ? ` Its queues are deleted too: ${some(own)}.` : ''}`,
      command: command('topic delete', [name]),
      run: () => call('Admin.DeleteTopic', { name }).then(() => `Deleted topic ${name}.`),
      next: ['topics'],
    };
  },
});
