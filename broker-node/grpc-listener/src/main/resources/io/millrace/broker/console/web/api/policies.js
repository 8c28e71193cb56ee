// Reads the effect of policies.
import { call } from './client.js';
import { fieldText } from './fields.js';

/**
 * @param {Api.Request<'Policy.DescribeEffectivePolicy'>} target
 * @param {import('./client.js').Options} [options]
 */
export const effectivePolicy = (target, options) => call('Policy.DescribeEffectivePolicy', target, options);

/** @type {(effective: Api.DescribeEffectivePolicyResponse, key: string) => string | undefined} */
export const effectiveText = (effective, key) => fieldText(effective.values.find(({ field }) => field?.name === key)?.field);
