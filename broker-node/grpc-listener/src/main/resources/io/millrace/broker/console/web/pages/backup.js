// From when to when a restore is possible, and what is in the object store.
import { cancelRestore, createBackup, restoreTopic } from '../actions/backup.js';
import { call, required } from '../api/client.js';
import { poll } from '../api/poll.js';
import { hasRight, may } from '../api/session.js';
import { button } from '../components/dialog.js';
import { findingList } from '../components/findings.js';
import { badge, empty, figures, heading, loaded, notice, properties, section } from '../components/parts.js';
import { numeric, table } from '../components/table.js';
import { bytes, count, duration, period, plural, time } from '../format.js';
import { href } from '../router.js';
import { html, when } from '../view.js';

/** @import { Finding } from '../components/findings.js' */
/** @import { Options } from '../api/client.js' */

const LATE_MILLIS = 15 * 60000;

/** @type {(status: Api.BackupStatus) => Finding[]} */
function findingsOf({ state, error, lagMillis, intervalMillis, verification }) {
  if (state === 'FENCED') {
    const advice = 'This cluster was recovered or rolled back, or a copy of it uses its repository. Run: millrace backup init';
    return [{ tone: 'bad', text: 'Backups have stopped.', advice }];
  }
  if (verification?.damaged) return [{ tone: 'bad', text: 'The backup is damaged.', advice: error }];
  if (error) return [{ tone: 'bad', text: state === 'WAITING' ? 'Backups cannot start.' : 'Backups are failing.', advice: error }];
  if (Number(lagMillis) <= LATE_MILLIS + Number(intervalMillis)) return [];
  const advice = 'Check that all shards have a leader, and that the object store keeps up with the writes.';
  return [{ tone: 'warn', text: `The changes of the last ${duration(lagMillis)} are not backed up.`, advice }];
}

/**
 * Returns the problems for the overview.
 * @type {(options: Options) => Promise<Finding[]>}
 */
export const loadBackupFindings = async (options) =>
  (await hasRight(['monitor', 'cluster']))
    ? findingsOf(await call('Backup.DescribeBackup', {}, options)).map((finding) => ({ ...finding, href: href(['backup']) }))
    : [];

/** @param {Api.RestoreStatus} restore */
function restoreState({ state, topic, restorePoint, partitions, restoredPartitions, error }) {
  const what = `${topic ? `topic ${topic}` : 'the cluster'} as of ${time(required(restorePoint).timeMillis)}`;
  if (state === 'DONE') return notice(`Restored ${what}.`);
  if (state === 'FAILED') return notice(`Failed to restore ${what}. ${error}`, 'warn');
  return notice(html`
    Restoring ${what}: ${count(restoredPartitions)} of ${plural(partitions, 'partition')}.
    <progress aria-label="Restored partitions" value=${Number(restoredPartitions) / Math.max(1, Number(partitions))}></progress>
    ${when(error, () => `Retrying: ${error}`)} ${button(cancelRestore)}`);
}

/** @param {Api.BackupVerification} verification */
function verificationText({ restorePoint, checkedBytes, totalBytes, damaged }) {
  const read = Number(checkedBytes) < Number(totalBytes) ? `a sample of ${bytes(checkedBytes)}` : 'all records';
  return `Restore point ${restorePoint}${damaged ? ' is damaged' : `, ${read}, no damage`}`;
}

/** @param {Api.OffloadStatus} offload */
function offloadText({ complete, offloadedBytes }) {
  if (complete) return Number(offloadedBytes) ? bytes(offloadedBytes) : 'Nothing';
  return `${Number(offloadedBytes) ? `At least ${bytes(offloadedBytes)}` : 'Unknown'}; some shards could not be checked`;
}

/** @param {Api.BackupStatus} status */
const storeProperties = (status) =>
  properties([
    ['URL', status.url],
    ['Repository', status.repository || undefined],
    ['Interval', period(status.intervalMillis)],
    ['Retention', period(status.retentionMillis)],
    ['Last verification', status.verification && verificationText(status.verification)],
    ['Used by the newest restore point', Number(status.liveBytes) ? bytes(status.liveBytes) : undefined],
    ['Other data', Number(status.deadBytes) ? bytes(status.deadBytes) : undefined],
    ['Offloaded', status.offload && offloadText(status.offload)],
    ['To recall', Number(status.offload?.recallBytes) ? bytes(required(status.offload).recallBytes) : undefined],
    ['Topics with erased records in the store', status.pendingErasures ? count(status.pendingErasures) : undefined],
  ]);

/** @param {Api.RepositoryInfo[]} repositories */
const repositoryTable = (repositories) =>
  table(repositories, {
    id: 'repositories',
    label: 'Repositories',
    empty: 'The object store has no repositories.',
    columns: [
      {
        name: 'Repository',
        value: ({ id }) => id,
        cell: ({ id, current, error }) => [
          id,
          ' ',
          when(current, () => badge('this cluster')),
          when(error, () => html`<small>${error}</small>`),
        ],
        style: 'title',
      },
      numeric('Restore points', (row) => row.restorePoints),
      numeric('Oldest', (row) => row.oldest?.timeMillis, time),
      numeric('Newest', (row) => row.newest?.timeMillis, time),
    ],
  });

/** @param {Api.BackupStatus} status */
const lockNotices = ({ locks, url }) =>
  locks.map(({ cluster, number, createdMillis, key, own }) =>
    notice(
      own
        ? `This cluster keeps restore point ${number} since ${time(createdMillis)} for a restore, and deletes the lock itself.`
        : `Cluster ${cluster} keeps restore point ${number} since ${time(createdMillis)}. If it no longer exists, delete ${url}/${key}`,
    ),
  );

/** @param {Api.RepositoryDependency} dependency */
function dependencyNotice({ repository, remainingBytes, locked, checked }) {
  if (!checked) {
    return notice(`Do not delete repository ${repository}. It has not been checked yet, and may still be needed.`);
  }
  const remaining = Number(remainingBytes) < 0 ? 'Its records are' : `${bytes(remainingBytes)} are`;
  const need = Number(remainingBytes) === 0 ? 'Earlier restore points need it.' : `${remaining} not copied yet.`;
  const text = `Do not delete repository ${repository}. ${need}`;
  return locked ? notice(text) : notice(`${text} It is not locked, because it is read-only, full or missing.`, 'warn');
}

/** @type {Page} */
export function backupPage(_, signal) {
  const described = poll(signal, 3, (options) => call('Backup.DescribeBackup', {}, options));
  // Each listing costs requests to the object store.
  const listed = poll(signal, 0, async (options) =>
    (await hasRight('administrator')) && (await call('Backup.DescribeBackup', {}, options)).state !== 'OFF'
      ? (await call('Backup.ListRepositories', {}, options)).repositories
      : [],
  );
  const sources = () =>
    (listed.value ?? [])
      .filter(({ current, newest }) => current || newest)
      .sort((a, b) => Number(b.current) - Number(a.current))
      .map(({ id }) => id);
  return () => html`
    ${heading('Backup', {
      about: 'Restore points of the whole cluster, in an object store.',
      actions: when(described.value?.state === 'ACTIVE', () => [button(restoreTopic(sources())), button(createBackup, 'primary')]),
    })}
    ${loaded(described, (status) =>
      status.state === 'OFF'
        ? empty(html`<p>Backups are off. Set <code>object-store.url</code> on all brokers to an S3 bucket or a shared directory.</p>`)
        : [
            findingList(findingsOf(status)),
            (status.offload?.recallObstacles ?? []).map((reason) => notice(`A recall waits. ${reason}`, 'warn')),
            when(status.restore, restoreState),
            figures([
              ['Restorable from', time(status.oldest?.timeMillis)],
              ['Restorable to', time(status.newest?.timeMillis)],
              ['Newest restore point', Number(status.newestAgeMillis) ? `${duration(status.newestAgeMillis)} ago` : '–'],
              ['Verified', status.verification ? `${duration(status.verification.ageMillis)} ago` : 'not yet'],
              ['Lag', duration(status.lagMillis)],
              ['To upload', bytes(status.backlogBytes)],
            ]),
            section('Object store', [storeProperties(status), lockNotices(status), status.dependencies.map(dependencyNotice)]),
            when(may('administrator'), () => section('Repositories', loaded(listed, repositoryTable))),
          ],
    )}`;
}
