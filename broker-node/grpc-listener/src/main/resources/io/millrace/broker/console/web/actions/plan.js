// Previews a change with the broker's dry run, and makes it only while that preview still holds.
import { call } from '../api/client.js';
import { PlanChanged } from '../components/dialog.js';
import { warnings } from '../components/findings.js';
import { html, when } from '../view.js';

/** @param {Api.PlanChangeResponse} impact */
export const impactView = (impact) => html`
  ${when(impact.effects.length, () => html`<ul>${impact.effects.map((effect) => html`<li>${effect}</li>`)}</ul>`)}
  ${when(impact.warnings.length, () => html`<div class="stack">${warnings(impact.warnings)}</div>`)}`;

/**
 * Returns the plan for a change. `note` explains what follows from its effects.
 * @param {Api.Request<'Policy.PlanChange'>} change
 * @param {Omit<Plan, 'effect'> & {note?: (impact: Api.PlanChangeResponse) => Content}} plan
 * @returns {Promise<Plan>}
 */
export async function dryRun(change, { note, ...plan }) {
  const shown = await call('Policy.PlanChange', change);
  const isIdle = !shown.effects.length && !shown.queues;
  return {
    ...plan,
    hasWarnings: shown.warnings.length > 0,
    effect: isIdle ? ['Changes nothing: it is already so.', impactView(shown)] : [impactView(shown), when(note?.(shown), (text) => html`<div>${text}</div>`)],
    async run(progress, signal) {
      const { effects } = await call('Policy.PlanChange', change);
      if (JSON.stringify(effects) !== JSON.stringify(shown.effects)) throw new PlanChanged();
      return plan.run(progress, signal);
    },
  };
}

/**
 * As `dryRun`, for a call that has none. `effectNow` reads the broker's state, and throws if the call would be refused.
 * @param {() => Promise<string>} effectNow
 * @param {Omit<Plan, 'effect'>} plan
 * @returns {Promise<Plan>}
 */
export async function fromState(effectNow, plan) {
  const effect = await effectNow();
  return {
    ...plan,
    effect,
    async run(progress, signal) {
      if ((await effectNow()) !== effect) throw new PlanChanged();
      return plan.run(progress, signal);
    },
  };
}
