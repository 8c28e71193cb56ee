// The address of each protocol, with a snippet for its clients.
import { call } from '../api/client.js';
import { command } from '../api/command.js';
import { poll } from '../api/poll.js';
import { session } from '../api/session.js';
import { snippet } from '../components/clipboard.js';
import { loaded, properties, section } from '../components/parts.js';
import { address } from '../format.js';
import { html } from '../view.js';

/** @type {[name: string, title: string, example: (at: string, secured: boolean) => string][]} */
const PROTOCOLS = [
  [
    'grpc',
    'gRPC',
    (at, secured) => command(secured ? 'login' : 'topic list', [], { bootstrap: at, ca: secured && 'ca.pem', user: session.user }),
  ],
  [
    'kafka',
    'Kafka',
    (at, secured) => `bootstrap.servers=${at}${secured ? '\nsecurity.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512' : ''}`,
  ],
  [
    'amqp',
    'AMQP',
    (at, secured) =>
      `${secured ? `amqps://${encodeURIComponent(session.user)}:PASSWORD@` : 'amqp://'}${at}` +
      (session.namespace === 'default' ? '' : `/${encodeURIComponent(session.namespace)}`),
  ],
  ['schema-registry', 'Schemas', (at, secured) => `schema.registry.url=${secured ? 'https' : 'http'}://${at}`],
];

/** @type {(signal: AbortSignal) => View} */
export function connectPanel(signal) {
  const broker = poll(signal, 0, (options) => call('Broker.DescribeBroker', {}, options));
  return () =>
    section(
      'Connect',
      loaded(broker, ({ listeners, secured }) =>
        properties(
          PROTOCOLS.map(([name, title, example]) => {
            const listener = listeners.find((each) => each.name === name);
            return listener?.port
              ? [html`<strong>${title}</strong> ${address(listener)}`, snippet(`${title} snippet`, example(address(listener), secured))]
              : [
                  html`<strong>${title}</strong> disabled`,
                  html`To enable it, set <code>${listener?.setting ?? `${name}.port`}</code> and restart the broker.`,
                ];
          }),
          'connect',
        ),
      ),
    );
}
