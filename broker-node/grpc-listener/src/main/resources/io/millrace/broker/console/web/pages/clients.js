// The connections of all protocols, and what the brokers have refused.
import { disconnect } from '../actions/clients.js';
import { call } from '../api/client.js';
import { clientAddress, clientName, listClients, unackedOf } from '../api/clients.js';
import { poll } from '../api/poll.js';
import { may, session } from '../api/session.js';
import { button } from '../components/dialog.js';
import { NONE_KNOWN, missingBrokers } from '../components/findings.js';
import { badge, commas, heading, loaded, properties, tabs } from '../components/parts.js';
import { actions, filterBox, filtered, numeric, table } from '../components/table.js';
import { byteRate, bytes, count, time } from '../format.js';
import { link } from '../router.js';
import { html, when } from '../view.js';

/** @param {Api.ConnectionInfo} client */
const details = (client) => html`
  <div class="columns">
    ${properties([
      ['ID', html`<code>${client.id}</code>`],
      ['Broker', link(['broker', client.broker])],
      ['Namespace', client.namespace],
      ['Connected', time(client.connectedMillis)],
      ['Received from it', bytes(client.receivedBytes?.total)],
      ['Sent to it', bytes(client.sentBytes?.total)],
      ...Object.entries(client.properties),
    ])}
    ${when(client.channels.length, () =>
      table(client.channels, {
        id: 'channels',
        label: 'Channels',
        columns: [
          { name: 'Channel', value: (channel) => channel.number },
          {
            name: 'Consumes',
            cell: ({ consumers }) =>
              commas(consumers.map(({ queue }) => (client.namespace === session.namespace ? link(['queue', queue, 'consumers']) : queue))),
          },
          numeric(
            'Prefetch',
            (channel) => channel.prefetch,
            (prefetch) => prefetch || 'unlimited',
          ),
          numeric('Unacked', (channel) => channel.unacked),
        ],
      }),
    )}
  </div>`;

/** @type {Page} */
function connectionsTab(_, signal) {
  const list = poll(signal, 5, listClients);
  return () => html`
    ${filterBox('Filter by name, user or address')}
    ${loaded(list, (response) => [
      missingBrokers(response.missingBrokers),
      table(
        filtered(response.connections, (client) =>
          [client.id, client.clientName, client.user, clientAddress(client), client.protocol, client.library].join('\n'),
        ),
        {
          label: 'Connections',
          key: (client) => client.id,
          sort: 'Client',
          empty: response.missingBrokers.length ? NONE_KNOWN : 'No clients are connected.',
          detail: details,
          columns: [
            {
              name: 'Client',
              value: clientName,
              cell: (client) =>
                html`${clientName(client)} ${when(client.blocked, () => badge('blocked', 'warn'))}<small>${client.library}</small>`,
              style: 'title',
            },
            { name: 'Protocol', value: (client) => client.protocol },
            session.secured && { name: 'User', value: (client) => client.user },
            { name: 'Address', value: clientAddress, style: 'double' },
            { name: 'TLS', value: (client) => (client.tls ? 'yes' : 'no'), style: 'minor' },
            numeric('In', (client) => client.receivedBytes?.perSecond, byteRate),
            numeric('Out', (client) => client.sentBytes?.perSecond, byteRate),
            numeric('Unacked', (client) => (client.channels.length ? unackedOf(client) : NaN)),
            actions((client) => button(disconnect(client.id, client))),
          ],
        },
      ),
    ])}`;
}

/** @type {Page} */
function refusalsTab(_, signal) {
  const list = poll(signal, 5, (options) => call('Connection.ListRefusals', {}, options));
  return () => html`
    ${filterBox('Filter by client or reason')}
    ${loaded(list, (response) => [
      missingBrokers(response.missingBrokers),
      table(
        filtered(response.refusals, (row) => [row.clientName, row.user, row.peerHost, row.reason].join('\n')),
        {
          label: 'Refusals',
          sort: '-Last',
          empty: response.missingBrokers.length ? NONE_KNOWN : 'No connection, login or request was refused recently.',
          columns: [
            {
              name: 'Client',
              value: (row) => row.peerHost,
              cell: (row) => html`${row.peerHost}<small>${row.clientName}</small>`,
              style: 'title',
            },
            { name: 'Reason', value: (row) => row.reason, style: 'prose' },
            { name: 'Protocol', value: (row) => row.protocol },
            session.secured && { name: 'User', value: (row) => row.user },
            numeric('Broker', (row) => row.broker, count, 'minor'),
            numeric('Count', (row) => row.count),
            numeric('Last', (row) => row.lastMillis, time),
          ],
        },
      ),
    ])}`;
}

/** @type {Page} */
export function clientsPage(_, signal) {
  const showTabs = tabs(['clients'], signal);
  return () => html`
    ${heading('Clients', { about: !may(['monitor', 'cluster']) && 'You see your own clients. Those of other users require the monitor permission on the cluster.' })}
    ${showTabs({ Connections: connectionsTab, Refusals: refusalsTab })}`;
}
