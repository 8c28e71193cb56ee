// Takes restore points, and restores topics.
import { ApiError, call, required, stream } from '../api/client.js';
import { command } from '../api/command.js';
import { TIME_ZONE, bytes, plural, time } from '../format.js';
import { fromState } from './plan.js';

async function backupEffect() {
  const { state, error, newest } = await call('Backup.DescribeBackup', {});
  if (state !== 'ACTIVE') throw new Error(`The cluster cannot take a restore point now. ${error}`);
  const upload = newest ? 'Uploads the changes since the last restore point, and takes a new one.' : 'Uploads the data, and takes the first restore point.';
  const effect = `${upload} New records of topics with backup=off are left out.`;
  return error ? `${effect} This may fail, because the backup reports a problem, which its page shows.` : effect;
}

/** @type {Action} */
export const createBackup = {
  label: 'Back up now',
  rights: ['administrator'],
  plan: () => fromState(backupEffect, {
    command: command('backup create'),
    run: async () => `Created restore point ${required((await call('Backup.CreateBackup', {})).newest).number}.`,
  }),
};

/** The fields of the form, by the options that the broker's errors name. */
const LABELS = new Map([
  ['--as', 'New name'],
  ['--at', 'Time'],
  ['--from', 'Repository'],
  ['--skip-damaged', 'Skip damaged records'],
  ['--with-erased-records', 'Include erased records'],
]);

/** @param {unknown} error */
const withLabels = (error) =>
  error instanceof ApiError
    ? new ApiError({ ...error.detail, message: error.message.replace(/(?<=with |use )--[a-z-]+/g, (option) => (LABELS.has(option) ? `“${LABELS.get(option)}”` : option)) })
    : error;

/**
 * Returns the first response. A restore continues without the call.
 * @param {Api.Request<'Backup.RestoreBackup'>} request
 */
async function planOf(request) {
  try {
    for await (const { plan } of stream('Backup.RestoreBackup', request)) return required(plan);
  } catch (error) {
    throw withLabels(error);
  }
  throw new Error('The broker sent no plan. Reload the page.');
}

/** @type {(repositories: string[]) => Action} */
export const restoreTopic = (repositories) => ({
  label: 'Restore topic',
  submit: 'Restore',
  rights: ['administrator'],
  fields: [
    { name: 'topic', label: 'Topic', half: true, required: true, hint: 'Its name at that time.' },
    { name: 'newName', label: 'New name', half: true, hint: 'Needed if the topic still exists.' },
    { name: 'at', label: `Time (${TIME_ZONE})`, type: 'datetime-local', hint: 'Empty: the newest restore point.' },
    { name: 'repository', label: 'Repository', options: repositories, when: () => repositories.length > 0 },
    { name: 'skipDamaged', label: 'Skip damaged records', type: 'checkbox', half: true },
    { name: 'withErased', label: 'Include erased records', type: 'checkbox', half: true },
  ],
  async plan({ topic, newName, at, repository, skipDamaged, withErased }) {
    const request = { topic, newName, skipDamaged: !!skipDamaged, withErasedRecords: !!withErased };
    const plan = await planOf({ ...request, repository, atMillis: at ? String(new Date(at).getTime()) : undefined, dryRun: true });
    const [damage] = plan.damage;
    const damaged = damage ? [`The restore point has ${plural(plan.damagedRanges, 'damaged range')}: ${damage.cause}.`] : [];
    if (damage && !skipDamaged) throw new Error(`${damaged[0]} Choose another time, or select “Skip damaged records”.`);
    // Newer restore points may appear while the dialog is open.
    const atMillis = required(plan.restorePoint).timeMillis;
    return {
      effect: [
        `Creates topic ${newName || topic} as ${topic} was at ${time(atMillis)}, with ${plural(plan.records, 'record')} (${bytes(plan.bytes)}).`,
        ...damaged,
        ...plan.warnings,
      ].join(' '),
      command: command('backup restore', [], {
        topic,
        as: newName,
        from: repositories.length > 1 && repository,
        at: new Date(Number(atMillis)).toISOString(),
        'skip-damaged': request.skipDamaged,
        'with-erased-records': request.withErasedRecords,
      }),
      run: () => planOf({ ...request, repository: plan.repository, atMillis }).then(() => 'The restore has begun.'),
    };
  },
});

/** The text identifies the restore, so that a later one is not cancelled in its place. */
async function cancelEffect() {
  const { restore } = await call('Backup.DescribeBackup', {});
  if (restore?.state !== 'RUNNING') throw new Error('No restore is running any more.');
  const [what, created] = restore.topic ? [`topic ${restore.topic}`, 'that topic'] : ['the cluster', 'the topics that it has created'];
  return `Ends the restore of ${what} as of ${time(required(restore.restorePoint).timeMillis)}, and deletes ${created}. The backup is not changed.`;
}

/** @type {Action} */
export const cancelRestore = {
  label: 'Cancel restore',
  submit: 'End the restore',
  rights: ['administrator'],
  plan: () => fromState(cancelEffect, {
    command: command('backup cancel'),
    run: () => call('Backup.CancelRestore', {}).then(() => 'Cancelled the restore.'),
  }),
};
