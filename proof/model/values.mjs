// values.mjs - concrete values for the types of raft.model, and the meaning of its `fixed` symbols.
//
// Nodes, terms and reads are whole numbers. Quorums and voters are arrays of nodes. Logs and instants are made here,
// and cannot be changed. So every axiom holds of all values, except `drift`, which is an assumption about the clocks.

/** A value is ill-formed, or a guard does not hold. */
export class Refusal extends Error {}

/** @type {(value: any) => boolean} */
const isNumber = (value) => Number.isSafeInteger(value) && value >= 0;

/** @typedef {readonly number[]} Nodes */

/** A sequence of entries. Each new one differs from all others, as if its last entry had a command of its own. */
export class Log {
  /** @type {Log[]} The prefixes, by their lengths. Logs that extend each other share the array. */
  #path;

  /** @param {Log | null} parent @param {number} term @param {Nodes[] | null} voters The old and the new set. */
  constructor(parent, term, voters) {
    this.parent = parent;
    this.term = term;
    /** @type {number} */
    this.length = parent ? parent.length + 1 : 0;
    /** @type {Log} The prefix that ends in the newest configuration. */
    this.config = voters || !parent ? this : parent.config;
    /** @type {Nodes[]} */
    this.voters = voters ?? this.config.voters;
    const path = parent ? parent.#path : [];
    this.#path = path.length === this.length ? path : path.slice(0, this.length);
    this.#path.push(this);
    Object.freeze(this);
  }

  /** @param {Log} other */
  isPrefixOf(other) {
    return this.length <= other.length && other.#path[this.length] === this;
  }

  /** @type {(other: Log) => Log} The longest common prefix. */
  fork(other) {
    let common = this.prefix(Math.min(this.length, other.length));
    while (!common.isPrefixOf(other)) common = common.prefix(common.length - 1);
    return common;
  }

  /** @param {number} length */
  prefix(length) {
    if (length > this.length) throw new Refusal(`the log that ends in ${this} has no index ${length}`);
    return this.#path[length];
  }

  toString() {
    return this.parent ? `entry ${this.length} of term ${this.term}` : 'no entry';
  }
}

/**
 * What a node's clock shows. A promise that begins now lasts for `lease`, and ends no sooner than an earlier one.
 * `stops` counts the times that the clock may have stood still; no lease runs across one.
 * @typedef {{node: number, clock: number, lease: number, stops?: number}} Clock
 * @typedef {Omit<Clock, 'node'> & {sequence: number, promisedUntil: number, previous?: Reading}} Reading
 */

/** The values that are known so far. Quantifiers range over them. */
export class Values {
  /** @type {Record<string, Set<any>>} */
  known = { node: new Set(), term: new Set([0]), read: new Set(), log: new Set(), voters: new Set(), time: new Set() };
  /** @type {Map<number, Reading>[]} The clocks of all nodes. An instant is a place in this list. */
  moments = [new Map()];

  /** @param {Nodes} founders */
  constructor(founders) {
    this.empty = new Log(null, 0, [this.voters(founders), this.voters(founders)]);
    this.known.log.add(this.empty);
    this.known.time.add(0);
  }

  /** @type {(type: string, value: any) => void} Refuses what is no value of the type. */
  admit(type, value) {
    if (type === 'quorum' && Array.isArray(value)) return value.forEach((node) => this.admit('node', node));
    if (this.known[type]?.has(value)) return;
    if (!['node', 'term', 'read'].includes(type) || !isNumber(value)) throw new Refusal(`${value} is no ${type}`);
    this.known[type].add(value);
  }

  /** @type {(type: string) => Iterable<any>} */
  all(type) {
    if (type !== 'quorum') return this.known[type];
    /** @type {Nodes[]} */
    let sets = [[]];
    for (const node of this.known.node) sets = sets.flatMap((set) => [set, [...set, node]]);
    return sets;
  }

  /** @type {(nodes: Nodes) => Nodes} Equal sets are the same object. */
  voters(nodes) {
    this.admit('quorum', nodes);
    const sorted = Object.freeze([...new Set(nodes)].sort((a, b) => a - b));
    const set = [...this.known.voters].find((other) => `${other}` === `${sorted}`) ?? sorted;
    this.known.voters.add(set);
    return set;
  }

  /** @type {(log: Log, term: number, sets?: Nodes[]) => Log} */
  extend(log, term, sets) {
    this.admit('log', log);
    this.admit('term', term);
    if (term === 0 || term < log.term) throw new Refusal(`an entry of term ${term} cannot follow ${log}`);
    const longer = new Log(log, term, sets ? [this.voters(sets[0]), this.voters(sets[1])] : null);
    this.known.log.add(longer);
    return longer;
  }

  /** @type {(clocks: Clock[]) => number} */
  instant(clocks) {
    const sequence = this.moments.length;
    const readings = new Map(this.moments[sequence - 1]);
    for (const { node, clock, lease, stops } of clocks) {
      const previous = readings.get(node);
      this.admit('node', node);
      if (!isNumber(lease) || !isNumber(clock - (previous?.clock ?? 0)))
        throw new Refusal(`the clock of node ${node} cannot show ${clock}, with a lease of ${lease}`);
      const promisedUntil = Math.max(clock + lease, previous?.promisedUntil ?? 0);
      readings.set(node, { sequence, clock, lease, stops, promisedUntil, previous });
    }
    this.moments.push(readings);
    this.known.time.add(sequence);
    return sequence;
  }

  /** @type {(node: number, instant: number) => {clock: number, promisedUntil: number, stops?: number}} */
  reading(node, instant) {
    return this.moments[instant].get(node) ?? { clock: 0, promisedUntil: 0 };
  }

  /** @type {(node: number, since: number) => number} A restart can change a node's lease. */
  longestLease(node, since) {
    let lease = 0;
    let reading = this.moments[this.moments.length - 1].get(node);
    for (; reading && reading.sequence >= since; reading = reading.previous) lease = Math.max(lease, reading.lease);
    return lease;
  }
}

/** @type {Record<string, (values: Values, ...args: any[]) => unknown>} */
export const FIXED = {
  zero: () => 0,
  empty: (values) => values.empty,
  lastTerm: (_, log) => log.term,
  noLonger: (_, a, b) => a.length <= b.length,
  isConfig: (_, log) => log.config === log,
  configOf: (_, log, config) => log.config === config,
  old: (_, log) => log.voters[0],
  new: (_, log) => log.voters[1],
  votesIn: (_, node, voters) => voters.includes(node),
  member: (_, node, quorum) => quorum.includes(node),
  majority: (_, quorum, /** @type {Nodes} */ voters) =>
    2 * voters.filter((node) => quorum.includes(node)).length > voters.length,
  promiseRuns: (values, node, from, to) => values.reading(node, to).clock < values.reading(node, from).promisedUntil,
  leaseRuns: (values, leader, voter, from, to) => {
    const first = values.reading(leader, from), last = values.reading(leader, to);
    return first.stops === last.stops && 10 * (last.clock - first.clock) < 9 * values.longestLease(voter, from);
  },
};
