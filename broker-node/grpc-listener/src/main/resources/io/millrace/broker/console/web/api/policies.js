// Reads the effect of policies.
import { call, hasCode } from './client.js';
import { fieldText } from './fields.js';

/**
 * Returns undefined if the broker that responds is of a release without policies.
 * @type {<T>(response: Promise<T>) => Promise<T | undefined>}
 */
export const ifSupported = (response) =>
  response.catch((error) => (hasCode(error, 'UNSUPPORTED_VERSION') ? undefined : Promise.reject(error)));

/**
 * @param {Api.Request<'Policy.DescribeEffectivePolicy'>} target
 * @param {import('./client.js').Options} [options]
 */
export const effectivePolicy = (target, options) => ifSupported(call('Policy.DescribeEffectivePolicy', target, options));

/** @type {(effective: Api.DescribeEffectivePolicyResponse | undefined, key: string) => string | undefined} */
export const effectiveText = (effective, key) => fieldText(effective?.values.find(({ field }) => field?.name === key)?.field);
