// Takes restore points, and restores topics.
import { ApiError, call, required, stream } from '../api/client.js';
import { command } from '../api/command.js';
import { TIME_ZONE, bytes, plural, time } from '../format.js';

/** @type {Action} */
export const createBackup = {
  label: 'Back up now',
  rights: ['administrator'],
  plan: () => ({
    effect: 'Uploads all changes since the last restore point, and takes a new one.',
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

/** @type {Action} */
export const cancelRestore = {
  label: 'Cancel restore',
  submit: 'End the restore',
  rights: ['administrator'],
  plan: () => ({
    effect: 'Ends the restore, and deletes the topics that it has created. The backup is not changed.',
    command: command('backup cancel'),
    run: () => call('Backup.CancelRestore', {}).then(() => 'Cancelled the restore.'),
  }),
};
