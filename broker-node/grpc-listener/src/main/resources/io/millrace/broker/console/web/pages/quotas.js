// Quotas, with their current use.
import { QUOTA_KINDS, entityName, isRate, removeQuota, setQuota } from '../actions/quotas.js';
import { call, required } from '../api/client.js';
import { poll } from '../api/poll.js';
import { button } from '../components/dialog.js';
import { badge, heading, loaded } from '../components/parts.js';
import { actions, filterBox, filtered, numeric, table } from '../components/table.js';
import { capitalized, percent } from '../format.js';
import { html, when } from '../view.js';

/** @typedef {Awaited<ReturnType<typeof listQuotas>>[number]} Quota */

export const NEARLY_FULL = 0.9;

/** @param {import('../api/client.js').Options} options */
export const listQuotas = async (options) =>
  (await call('Quota.ListQuotas', {}, options)).quotas.map(({ entity, limit, ...status }) => ({
    ...status,
    ...required(entity),
    ...required(limit),
    share: limit?.value === '0' && status.used ? 1 : Number(status.used) / Number(limit?.value),
  }));

/** @param {Quota} quota */
const usage = ({ share }) =>
  Number.isNaN(share)
    ? ''
    : html`
  <progress class=${share >= NEARLY_FULL ? 'warn' : ''} aria-label="Share of the limit" value=${share}></progress> ${percent(share)}`;

/** @type {(quotas: Quota[], id?: string) => Content} */
export const quotaTable = (quotas, id) =>
  table(quotas, {
    id,
    label: 'Quotas',
    key: ({ type, name, kind }) => `${type} ${kind} ${name}`,
    empty: 'No quotas are set.',
    columns: [
      {
        name: 'For',
        value: entityName,
        cell: (quota) => [capitalized(entityName(quota)), ' ', when(quota.inherited, () => badge('inherited'))],
        style: 'title',
      },
      { name: 'Quota', value: ({ kind }) => QUOTA_KINDS[kind].label },
      { name: 'Limit', value: ({ value }) => Number(value), cell: ({ kind, value }) => QUOTA_KINDS[kind].format(value), style: 'number' },
      { name: 'Used', value: ({ used }) => Number(used), cell: ({ kind, used }) => QUOTA_KINDS[kind].format(used), style: 'number' },
      { name: 'Share', value: ({ share }) => share, cell: usage, style: 'double' },
      numeric('Throttled', ({ kind, used, throttled }) => (isRate(kind) && used ? throttled : NaN), percent),
      !id && actions((quota) => [button(setQuota(quota)), when(!quota.inherited, () => button(removeQuota(quota)))]),
    ],
  });

/** @type {Page} */
export function quotasPage(_, signal) {
  const list = poll(signal, 3, listQuotas);
  return () => html`
    ${heading('Quotas', { about: 'Limits for namespaces and users, over all brokers and protocols.', actions: button(setQuota(), 'primary') })}
    ${filterBox()}
    ${loaded(list, (quotas) => quotaTable(filtered(quotas, entityName)))}`;
}
