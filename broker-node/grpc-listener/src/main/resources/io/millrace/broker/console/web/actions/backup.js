// Takes restore points, and restores topics.
import { call, required, stream } from '../api/client.js';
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

/**
 * Returns the first response. A restore continues without the call.
 * @param {Api.Request<'Backup.RestoreBackup'>} request
 */
async function planOf(request) {
  for await (const { plan } of stream('Backup.RestoreBackup', request)) return required(plan);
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
    { name: 'repository', label: 'Repository', options: repositories, when: () => repositories.length > 1 },
  ],
  async plan({ topic, newName, at, repository }) {
    const plan = await planOf({ topic, newName, repository, atMillis: at ? String(new Date(at).getTime()) : undefined, dryRun: true });
    const [damage] = plan.damage;
    if (damage) {
      throw new Error(`The restore point has ${plural(plan.damagedRanges, 'damaged range')}: ${damage.cause}. Choose another time.`);
    }
    // Newer restore points may appear while the dialog is open.
    const atMillis = required(plan.restorePoint).timeMillis;
    return {
      effect: [
        `Creates topic ${newName || topic} as ${topic} was at ${time(atMillis)}, with ${plural(plan.records, 'record')} (${bytes(plan.bytes)}).`,
        ...plan.warnings,
      ].join(' '),
      command: command('backup restore', [], { topic, as: newName, from: repository, at: new Date(Number(atMillis)).toISOString() }),
      run: () => planOf({ topic, newName, repository: plan.repository, atMillis }).then(() => 'The restore has begun.'),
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
