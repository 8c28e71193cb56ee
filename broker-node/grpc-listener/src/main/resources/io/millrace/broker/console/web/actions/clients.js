// Interrupts clients.
import { call, required } from '../api/client.js';
import { clientAddress, clientName, unackedOf } from '../api/clients.js';
import { command } from '../api/command.js';
import { session } from '../api/session.js';
import { plural, some } from '../format.js';
import { fromState } from './plan.js';

/**
 * @param {string} id
 * @param {Api.ConnectionInfo | undefined} client undefined if the user may not see the connection
 * @param {number} held the unacked messages that it is known to hold
 * @returns {Action}
 */
export const disconnect = (id, client, held = 0) => ({
  label: 'Disconnect',
  title: `Disconnect ${client ? clientName(client) : id}`,
  rights: client?.user === session.user ? [] : ['administrator'],
  danger: true,
  fields: [{ name: 'reason', label: 'Reason', hint: 'Optional. It is logged, and sent to an AMQP client.' }],
  plan({ reason }) {
    const unacked = Math.max(held, client ? unackedOf(client) : 0);
    const condition = client?.protocol.startsWith('AMQP') ? '' : ' unless the client reconnects before its leases end';
    return {
      effect:
        `Closes 1 connection${client ? ` from ${clientAddress(client)}` : ''}${unacked ? `, and requeues ${plural(unacked, 'unacked message')}${condition}` : ''}.` +
        ' Most clients reconnect automatically.',
      command: command('client close', [id], { reason }),
      run: () => call('Connection.Disconnect', { id, reason }).then(() => 'The connection is being closed.'),
    };
  },
});

/** @param {string} transactionalId */
async function abortEffect(transactionalId) {
  const { transaction, topics } = await call('Transaction.DescribeTransaction', { transactionalId });
  const { state, partitions } = required(transaction);
  if (state !== 'ONGOING') throw new Error('The transaction has ended, and can no longer be aborted.');
  return (
    `Discards the records, offsets and acks of the transaction that is open when you confirm, now in ${plural(partitions, 'partition')}` +
    `${topics.length ? ` of ${some(topics.map(({ topic }) => topic))}` : ''}. Consumers that wait for it continue.`
  );
}

/** @type {(transactionalId: string) => Action} */
export const abortTransaction = (transactionalId) => ({
  label: 'Abort',
  title: `Abort the transaction of ${transactionalId}`,
  rights: [['write', 'transaction', transactionalId]],
  danger: true,
  plan: () => fromState(() => abortEffect(transactionalId), {
    command: command('transaction abort', [transactionalId]),
    run: () => call('Transaction.AbortTransaction', { transactionalId }).then(() => 'Aborted the transaction.'),
  }),
});
