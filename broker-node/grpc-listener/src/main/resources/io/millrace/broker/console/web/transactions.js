// Open transactions, oldest first.
import { call } from './api.js';
import { careful, h, table } from './dom.js';
import { filtered } from './list.js';
import { count, duration, words } from './format.js';

/**
 * @param {string[]} _
 * @param {AbortSignal} signal
 */
export function transactions(_, signal) {
  /** @param {string} id */
  const abort = (id) => careful('Abort', 'Discard its records, offsets and acks?', async () => {
    await call('transaction.AbortTransaction', { transactionalId: id });
    return 'Aborted.';
  }, `abort ${id}`);
  return filtered('Transactions', signal, 5, async (/** @type {string} */ contains) => {
    /** @type {{transactions: Record<string, string>[], problems: string[], more: boolean}} */
    const answer = await call('transaction.ListTransactions', {}, { signal });
    const found = answer.transactions.filter((one) => one.transactionalId.includes(contains))
      .sort((one, other) => Number(other.ageMillis) - Number(one.ageMillis));
    return h('div', {},
      answer.problems.map((text) => h('p', { class: 'problem' }, text)),
      table('Open transactions', ['Transactional ID', 'State', '>Age', '>~Timeout', '>~Partitions', 'Action'],
        found.map((one) => [
          one.transactionalId,
          words(one.state),
          duration(Number(one.ageMillis) / 1000),
          duration(Number(one.timeoutMillis) / 1000),
          count(one.partitions),
          one.state === 'ONGOING' ? abort(one.transactionalId) : null,
        ]),
        contains ? 'No transactions match the filter.' : 'No open transactions.'),
      answer.more && h('p', { class: 'quiet' }, 'There are more transactions. To see all, run: millrace transaction list'));
  });
}
