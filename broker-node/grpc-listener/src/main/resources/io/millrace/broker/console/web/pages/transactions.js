// Open transactions, oldest first.
import { abortTransaction } from '../actions/clients.js';
import { call } from '../api/client.js';
import { command } from '../api/command.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { NONE_KNOWN, warnings } from '../components/findings.js';
import { badge, heading, loaded, notice, properties } from '../components/parts.js';
import { actions, filterBox, filtered, numeric, table } from '../components/table.js';
import { count, duration, period, some, words } from '../format.js';
import { link } from '../router.js';
import { html, outlet, when } from '../view.js';

/** @type {Page} */
function partitionsOf(transactionalId, signal) {
  const described = poll(signal, 5, (options) => call('Transaction.DescribeTransaction', { transactionalId }, options));
  return () =>
    loaded(described, ({ transaction, topics }) =>
      properties([
        ['Producer', `${transaction?.producer?.id}, epoch ${transaction?.producer?.epoch}`],
        ...topics.map(({ topic, partitions }) => [link(['topic', topic]), `partition ${some(partitions)}`]),
      ]),
    );
}

/** @type {Page} */
export function transactionsPage(_, signal) {
  const list = poll(signal, 5, (options) => call('Transaction.ListTransactions', {}, options));
  const showDetail = outlet(signal);
  return () => html`
    ${heading('Transactions', { about: 'Consumers that read committed records wait for the oldest open transaction of a partition.' })}
    ${filterBox()}
    ${loaded(
      list,
      ({ transactions, problems, more }) => html`
      ${warnings(problems)}
      ${when(more, () => notice(html`These are the first ${count(transactions.length)} by ID. To see all, run <code>${command('transaction list')}</code>.`))}
      ${table(
        filtered(transactions, (row) => row.transactionalId),
        {
          label: 'Open transactions',
          key: (row) => row.transactionalId,
          sort: '-Age',
          empty: problems.length ? NONE_KNOWN : 'No open transactions.',
          detail: ({ transactionalId: id }) => showDetail(id, (own) => partitionsOf(id, own)),
          columns: [
            { name: 'Transactional ID', value: (row) => row.transactionalId, style: 'title' },
            { name: 'State', value: (row) => row.state, cell: (row) => badge(words(row.state)) },
            numeric('Age', (row) => row.ageMillis, duration),
            numeric('Timeout', (row) => row.timeoutMillis, period),
            numeric('Partitions', (row) => row.partitions, count, 'minor'),
            actions((row) => when(row.state === 'ONGOING', () => button(abortTransaction(row.transactionalId)))),
          ],
        },
      )}`,
    )}`;
}
