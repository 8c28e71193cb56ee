// Adds up the calls of a search that the user continues.

/**
 * @typedef {object} Scan
 * @property {Api.SubscribedRecord[]} records the last matches
 * @property {number} found
 * @property {number} offsets
 * @property {number} totalOffsets
 * @property {number} bytes
 * @property {{count: number, reason: string, pathsFound: Record<string, boolean>}} unparsed
 * @property {boolean} hasDeleted
 * @property {Api.PartitionRange[]} remaining
 * @property {Api.SearchEnd} end
 */

export const MAX_KEPT_MATCHES = 1000;

/** @type {Scan} */
export const NOT_STARTED = {
  records: [],
  found: 0,
  offsets: 0,
  totalOffsets: 0,
  bytes: 0,
  unparsed: { count: 0, reason: '', pathsFound: {} },
  hasDeleted: false,
  remaining: [],
  end: 'SEARCH_RUNNING',
};

/**
 * A response has new matches, but the totals of its whole call.
 * @type {(scan: Scan, response: Api.SearchResponse, beforeCall: Scan) => Scan}
 */
export function withResponse(scan, response, beforeCall) {
  const { count = 0, reason = '', pathsFound = {} } = response.unparsed ?? {};
  const foundBefore = Object.entries(scan.unparsed.pathsFound).filter(([, isFound]) => isFound);
  return {
    records: scan.records.concat(response.records).slice(-MAX_KEPT_MATCHES),
    found: scan.found + response.records.length,
    offsets: beforeCall.offsets + Number(response.scannedOffsets),
    totalOffsets: beforeCall.offsets + Number(response.totalOffsets),
    bytes: beforeCall.bytes + Number(response.scannedBytes),
    unparsed: {
      count: beforeCall.unparsed.count + Number(count),
      reason: scan.unparsed.reason || reason,
      pathsFound: { ...scan.unparsed.pathsFound, ...pathsFound, ...Object.fromEntries(foundBefore) },
    },
    hasDeleted: scan.hasDeleted || response.hasDeleted,
    remaining: response.remaining,
    end: response.end,
  };
}
