// reads.mjs - explains a cluster's reads, and the promises from which leases follow.
//
// The model chooses a read's index in the call in which the leader's core confirms the read. A core may answer only
// such a read, and with at least that index. Reads that share a ticket are represented by the newest of them.
import { MESSAGE, OK } from './calls.mjs';
import { expect } from './cluster.mjs';

/**
 * @typedef {import('./replica.mjs').Replica} Replica
 * @typedef {import('./replica.mjs').Before} Before
 * @typedef {import('./calls.mjs').Message} Message
 * @typedef {{id: number, node: number, ticket: number, term: number, announced: number, index?: number}} Read
 */

export class Reads {
  /** @type {Read[]} Those without an answer, oldest first. */
  #open = [];
  #count = 0;
  /** @type {Map<number, number>} The highest announced index of each term. */
  #announced = new Map();
  /** @type {Map<string, number>} The instant of each request for a promise, by its term and the leader's clock. */
  #requests = new Map();

  /** @param {import('./cluster.mjs').Cluster} cluster */
  constructor(cluster) {
    this.cluster = cluster;
  }

  /** @type {(replica: Replica, call: import('./calls.mjs').Call, before: Before) => void} */
  explain(replica, { name, changes, message, ticket, readAnswer: answer }, before) {
    const { core, node } = replica;
    if (name === 'create') this.#open = this.#open.filter((read) => read.node !== node);
    if (name === 'read' && ticket) this.#ask(node, ticket, core.term);
    if (message && name === 'take') this.#send(replica, message);
    if (message && name === 'receive') this.#receive(replica, message, before);
    const isFromLease = changes.leaseReads !== undefined;
    if (core.leader === node && (changes.readTicket || answer?.outcome === OK))
      this.#confirm(replica, node, answer?.ticket ?? core.readTicket, isFromLease, core.readIndex);
    changes.confirmedReads?.forEach((last, place) => this.#confirm(replica, core.peers[place], last, isFromLease));
    if (answer) this.#answer(node, answer);
  }

  /** @type {(node: number, ticket: number, term: number) => void} */
  #ask(node, ticket, term) {
    const id = ++this.#count;
    this.cluster.step('AskRead', id);
    this.#open = this.#open.filter((read) => read.node !== node || read.ticket !== ticket);
    this.#open.push({ id, node, ticket, term, announced: this.#announced.get(term) ?? 0, index: undefined });
  }

  /** @type {(replica: Replica, read: Read) => void} */
  #echo(replica, { id, term, index }) {
    if (index === undefined && term === replica.core.term && !replica.state.echo(replica.node, id, term))
      replica.step('Echo', id);
  }

  /** @type {(replica: Replica, message: Message) => void} */
  #send(replica, { type, term, last, number }) {
    if (type === MESSAGE.APPEND_REPLY || type === MESSAGE.READ)
      for (const read of this.#open) this.#echo(replica, read);
    if (type === MESSAGE.SYNCED) this.#announced.set(term, Math.max(last, this.#announced.get(term) ?? 0));
    if (type === MESSAGE.LEASE && !this.#requests.has(`${term} ${number}`))
      this.#requests.set(`${term} ${number}`, replica.passTime());
    if (type === MESSAGE.LEASE_REPLY) replica.step('ReplyToLease', this.#requests.get(`${term} ${number}`));
  }

  /** @type {(replica: Replica, message: Message, before: Before) => void} */
  #receive(replica, { type, peer, term, number }, before) {
    const { core } = replica;
    if (type === MESSAGE.LEASE && core.lease > 0 && term === core.term && peer === core.leader) {
      replica.passTime(core.lease);
      replica.step('Promise');
    }
    if (type === MESSAGE.LEASE_REPLY && core.leaseEnds.some((end, place) => end > before.leaseEnds[place]))
      replica.step('CountPromise', peer, this.#requests.get(`${term} ${number}`));
  }

  /**
   * The leader has confirmed a node's reads up to this ticket. For a follower it names the index only in its reply.
   * @type {(leader: Replica, node: number, ticket: number, isFromLease: boolean, index?: number) => void}
   */
  #confirm(leader, node, ticket, isFromLease, index) {
    const { core, state } = leader;
    for (const read of this.#open) {
      if (read.node !== node || read.ticket > ticket || read.term !== core.term || read.index !== undefined) continue;
      if (isFromLease) leader.passTime();
      else this.#echo(leader, read);
      const counted = core.peers.filter((peer, place) =>
        (isFromLease ? core.clock < core.leaseEnds[place] : state.echo(peer, read.id, core.term)));
      read.index = index ?? Math.max(core.commit, read.announced);
      leader.step(isFromLease ? 'ReadFromLease' : 'ReadAfterEchoes', read.id, [leader.node, ...counted], leader.config,
        leader.log.prefix(read.index));
    }
  }

  /** @type {(node: number, answer: {ticket: number, index: number, outcome: number}) => void} */
  #answer(node, { ticket, index, outcome }) {
    this.#open = this.#open.filter((read) => {
      if (read.node !== node || read.ticket > ticket) return true;
      if (outcome !== OK) return false;
      expect(read.index !== undefined, `the core answers read ${read.id}, which no leader has confirmed`);
      expect(read.index <= index, `the core answers read ${read.id} at index ${index}, and the model at ${read.index}`);
      return false;
    });
  }
}
