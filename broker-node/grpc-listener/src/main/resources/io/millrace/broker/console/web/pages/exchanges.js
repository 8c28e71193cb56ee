// The list of exchanges.
import { createExchange, exportDefinitions, importDefinitions } from '../actions/exchanges.js';
import { call } from '../api/client.js';
import { fieldText } from '../api/fields.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { missingBrokers } from '../components/findings.js';
import { badge, heading, loaded } from '../components/parts.js';
import { exchangeLink } from '../components/record.js';
import { filterBox, filtered, nameColumn, numeric, table } from '../components/table.js';
import { count } from '../format.js';
import { html } from '../view.js';

/** @param {string} name */
export const isBuiltIn = (name) => !name || name.startsWith('amq.');

/** @param {Api.ExchangeInfo} exchange */
export const exchangeFeatures = (exchange) =>
  [
    isBuiltIn(exchange.name) && 'built in',
    exchange.durable ? 'durable' : 'transient',
    exchange.internal && 'internal',
    exchange.autoDelete && 'auto-delete',
    ...exchange.arguments.map((field) => `${field.name}: ${fieldText(field)}`),
  ]
    .filter(Boolean)
    .join(', ');

/** @param {import('../api/client.js').Options} options */
async function load(options) {
  const [{ exchanges }, { bindings }, unroutable] = await Promise.all([
    call('Exchange.ListExchanges', {}, options),
    call('Exchange.ListBindings', {}, options),
    call('Exchange.ListUnroutable', {}, options),
  ]);
  const bySource = Map.groupBy(bindings, (binding) => binding.source);
  const lost = new Map(unroutable.exchanges.map(({ exchange, messages }) => [exchange, messages]));
  const rows = exchanges.map((exchange) => ({
    ...exchange,
    bindings: bySource.get(exchange.name)?.length ?? 0,
    unroutable: lost.get(exchange.name) ?? 0,
  }));
  return { rows: rows.sort((a, b) => Number(isBuiltIn(a.name)) - Number(isBuiltIn(b.name))), missing: unroutable.missingBrokers };
}

/** @type {Page} */
export function exchangesPage(_, signal) {
  const list = poll(signal, 5, load);
  return () => html`
    ${heading('Exchanges', { actions: [button(createExchange, 'primary'), button(importDefinitions), button(exportDefinitions)] })}
    ${filterBox()}
    ${loaded(list, ({ rows, missing }) => [
      missingBrokers(missing),
      table(
        filtered(rows, (exchange) => exchange.name),
        {
          label: 'Exchanges',
          key: (exchange) => exchange.name,
          empty: 'There are no exchanges that you may describe.',
          columns: [
            { ...nameColumn('exchange'), cell: (exchange) => exchangeLink(exchange.name) },
            { name: 'Type', value: (exchange) => exchange.type },
            { name: 'Features', value: exchangeFeatures, style: 'minor' },
            numeric('Bindings', (exchange) => (exchange.name ? exchange.bindings : NaN)),
            numeric(
              'Unroutable',
              (exchange) => exchange.unroutable,
              (messages) => (messages ? badge(count(messages), 'warn') : '0'),
            ),
          ],
        },
      ),
    ])}`;
}
