// inherited.mjs - a restore from a backup and a forced recovery begin a new cluster with entries of the old one.
//
// No majority of the new cluster has committed these entries: the operator has declared them its initial state. So
// the model's empty log stands for them, and their last configuration is the founding one.

/** @typedef {import('./calls.mjs').Call} Call */

const ENDS = new Set(['last', 'folded', 'synced', 'durable', 'held', 'commit', 'lost', 'configIndex', 'readIndex',
  'runStarts', 'matches', 'prev', 'low', 'index', 'apply', 'installed']);
/** These name the first entry of a range, and 0 means that there is no such range. */
const BEGINNINGS = new Set(['first', 'truncateFrom', 'damaged']);

/** @type {(calls: Call[], count: number) => Call[]} Lowers each index by the count of inherited entries. */
export function withoutInherited(calls, count) {
  /** @type {(value: any, name: string) => any} */
  function lower(value, name) {
    if (Array.isArray(value)) return value.map((element) => lower(element, name));
    if (typeof value === 'object')
      return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, lower(field, key)]));
    if (BEGINNINGS.has(name) && value > 0) return Math.max(value - count, 1);
    return ENDS.has(name) ? Math.max(value - count, 0) : value;
  }
  return lower(calls, 'calls');
}
