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
 * Returns the plan for the broker's response to `ask`. Before the plan runs it asks again, and changes nothing if `affected` then
 * lists something new. That list must not have counts of messages, which change all the time.
 * @type {<T>(ask: () => Promise<T>, affected: (response: T) => unknown[], planOf: (shown: T) => Plan) => Promise<Plan>}
 */
export const previewed = async (ask, affected, planOf) => {
  const shown = await ask();
  const plan = planOf(shown);
  return {
    ...plan,
    async run(progress, signal) {
      const known = new Set(affected(shown));
      if (affected(await ask()).some((item) => item && !known.has(item))) throw new PlanChanged();
      return plan.run(progress, signal);
    },
  };
};

/** @param {string} sentence */
const withoutCounts = (sentence) => sentence.replace(/(?<=^| )[\d,]+ ([a-z]+?)s?\b/g, '$1');

/** @param {Api.PlanChangeResponse} impact */
export const affectedByChange = (impact) => [
  ...impact.effects,
  ...impact.warnings.map(withoutCounts),
  Number(impact.dropped) + Number(impact.deadLettered) > 0,
];

/**
 * Returns the plan for a change. `note` explains what follows from its effects.
 * @param {Api.Request<'Policy.PlanChange'>} change
 * @param {Omit<Plan, 'effect'> & {note?: (impact: Api.PlanChangeResponse) => Content}} plan
 */
export const dryRun = (change, { note, ...plan }) =>
  previewed(() => call('Policy.PlanChange', change), affectedByChange, (shown) => ({
    ...plan,
    hasWarnings: shown.warnings.length > 0,
    effect:
      shown.effects.length || shown.queues
        ? [impactView(shown), when(note?.(shown), (text) => html`<div>${text}</div>`)]
        : ['Changes nothing: it is already so.', impactView(shown)],
  }));

/**
 * As `dryRun`, for a call that has none. `effectNow` reads the broker's state, and throws if the call would be refused.
 * @param {() => Promise<string>} effectNow
 * @param {Omit<Plan, 'effect'>} plan
 */
export const fromState = (effectNow, plan) => previewed(effectNow, (effect) => [effect], (effect) => ({ ...plan, effect }));
