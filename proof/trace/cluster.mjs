// cluster.mjs - one run of the model, and the names by which the cores know its entries.
import { Run } from '../model/interpreter.mjs';
import { Refusal } from '../model/values.mjs';

/** @typedef {import('../model/values.mjs').Log} Log */

/** @type {(holds: unknown, text: string) => asserts holds} */
export function expect(holds, text) {
  if (!holds) throw new Refusal(text);
}

export class Cluster extends Run {
  /** @type {Map<number, Log[]>} The entries of each term, without gaps. */
  #entries = new Map();
  /** @type {Log[]} The newest committed entry of each term that has one. */
  #commits = [];
  /** @type {Map<number, import('./replica.mjs').Replica>} */
  replicas = new Map();
  /** Up to this term, history.mjs has invented the votes, and the cores do not remember them. */
  inventedTerm = 0;

  /** @type {(index: number, term: number) => Log} */
  entry(index, term) {
    const entries = this.#entries.get(term), entry = index === 0 ? this.empty : entries?.[index - entries[0].length];
    if (!entry) throw new Refusal(`no leader has created an entry ${index} of term ${term}`);
    return entry;
  }

  /** @type {(log: Log, length: number, term: number, voters?: number[][]) => Log} Creates entries. */
  grow(log, length, term, voters) {
    const entries = this.#entries.get(term) ?? [];
    while (log.length < length) entries.push((log = this.extend(log, term, voters)));
    if (entries.length > 0) this.#entries.set(term, entries);
    return log;
  }

  /** @param {Log} entry A step has just committed it. */
  noteCommit(entry) {
    const others = this.#commits.filter((other) => !(other.term === entry.term && other.isPrefixOf(entry)));
    this.#commits = [...others, entry].sort((a, b) => a.term - b.term);
  }

  /** @type {(entry: Log) => Log} The commit of the earliest term that covers the entry; else the entry itself. */
  commitOf(entry) {
    return this.state.committed(entry) ? entry : (this.#commits.find((other) => entry.isPrefixOf(other)) ?? entry);
  }

  /** @type {(node: number, term: number) => void} */
  reachTerm(node, term) {
    if (term > this.state.currentTerm(node)) this.step('NewTerm', node, term);
  }

  /** @type {(node: number, term: number, vote: number) => void} A vote of -1 is none. */
  save(node, term, vote) {
    this.step('SaveTerm', node, term);
    if (vote >= 0) this.step('SaveVote', node, vote);
  }
}
