// Policies, and the values that are in force for a queue or an exchange.
import { deletePolicy, setPolicy } from '../actions/policies.js';
import { call, required } from '../api/client.js';
import { fieldText } from '../api/fields.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { badge, heading, loaded, section } from '../components/parts.js';
import { actions, filterBox, filtered, numeric, table } from '../components/table.js';
import { period, words } from '../format.js';
import { link } from '../router.js';
import { html, when } from '../view.js';

/** @param {Api.TableField} field */
export function ruleValue(field) {
  if (Number(field.integer) < 0) return 'unlimited';
  const isTime = /(ttl|expires|timeout)$/.test(field.name) && Number(field.integer);
  return isTime ? period(field.integer) : html`<code>${fieldText(field) || '""'}</code>`;
}

/** @type {(effective: Api.DescribeEffectivePolicyResponse, source: Api.EffectiveSource) => Content} */
function sourceOf({ policy, operatorPolicy }, source) {
  if (source === 'FROM_POLICY') return link(['policies'], `Policy ${policy}`);
  if (source === 'FROM_OPERATOR_POLICY') return link(['policies'], `Operator policy ${operatorPolicy}`);
  if (source === 'FROM_IMPORT') return 'Imported argument';
  return source === 'FROM_ALTER' ? html`<code>queue alter</code>` : 'Argument';
}

/** @param {Api.DescribeEffectivePolicyResponse} effective */
export const effectiveSection = (effective) =>
  when(effective.values.length, () =>
    section(
      'Effective values',
      table(effective.values, {
        id: 'effective',
        label: 'Effective values',
        columns: [
          { name: 'Rule', value: ({ field }) => field?.name, style: 'title' },
          { name: 'Value', cell: ({ field }) => ruleValue(required(field)) },
          { name: 'Source', cell: ({ source }) => sourceOf(effective, source) },
        ],
      }),
    ),
  );

/** @param {Api.PolicyInfo[]} policies */
const policyTable = (policies) =>
  table(policies, {
    label: 'Policies',
    key: ({ operator, name }) => `${operator} ${name}`,
    empty: 'There are no policies that you can see.',
    columns: [
      {
        name: 'Name',
        value: ({ name }) => name,
        cell: ({ name, operator }) => [name, ' ', when(operator, () => badge('operator'))],
        style: 'title',
      },
      { name: 'Pattern', value: ({ pattern }) => pattern, cell: ({ pattern }) => (pattern ? html`<code>${pattern}</code>` : 'all names') },
      { name: 'Applies to', value: ({ applyTo }) => words(applyTo) },
      numeric('Priority', ({ priority }) => priority),
      {
        name: 'Definition',
        cell: ({ definition }) => definition.map((field) => html`<div>${field.name}: ${ruleValue(field)}</div>`),
        style: 'prose',
      },
      actions((policy) => [button(setPolicy(policy.operator, policy)), button(deletePolicy(policy))]),
    ],
  });

/** @type {Page} */
export function policiesPage(_, signal) {
  const list = poll(signal, 5, (options) => call('Policy.ListPolicies', {}, options));
  return () => html`
    ${heading('Policies', {
      about: 'Limits and dead-lettering for AMQP queues, by name. Only the matching policy with the highest priority applies.',
      actions: [button(setPolicy(false), 'primary'), button(setPolicy(true))],
    })}
    ${filterBox()}
    ${loaded(list, ({ policies }) => policyTable(filtered(policies, ({ name }) => name)))}`;
}
