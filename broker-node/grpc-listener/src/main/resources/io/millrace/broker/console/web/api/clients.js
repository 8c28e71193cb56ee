// Reads client connections.
import { address, sum } from '../format.js';
import { href } from '../router.js';
import { call } from './client.js';

/** @param {import('./client.js').Options} options */
export const listClients = (options) => call('Connection.ListConnections', {}, options);

/** @param {Api.ConnectionInfo} client */
export const clientAddress = (client) => address({ host: client.peerHost, port: client.peerPort });

/** @param {Api.ConnectionInfo} client */
export const clientName = (client) => client.clientName || clientAddress(client);

/** @param {Api.ConnectionInfo} client */
export const unackedOf = (client) => sum(client.channels, (channel) => channel.unacked);

/** @param {string} id */
export const clientHref = (id) => href(['clients'], { filter: id, open: id });
