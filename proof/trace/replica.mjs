// replica.mjs - explains the calls into one core as steps of the model.
//
// The arguments of a step are what the core itself believes: its electors, its matchIndex, its configuration. So the
// guards test these beliefs. The interpreter refuses each step whose guards do not hold, whatever this file proposes.
import { MESSAGE, ROLE } from './calls.mjs';
import { expect } from './cluster.mjs';
import { Damage } from './damage.mjs';
import { Disk } from './disk.mjs';

/**
 * @typedef {import('./calls.mjs').Call} Call
 * @typedef {import('./calls.mjs').Core} Core
 * @typedef {import('./cluster.mjs').Log} Log
 * @typedef {Pick<Core, 'configIndex' | 'leaseEnds'>} Before These fields as they were before the call.
 */

const { CANDIDATE, LEADER } = ROLE;

export class Replica {
  core = /** @type {Core} */ ({});
  damage = new Damage();
  /** @type {Map<number, {acknowledged: Log, outlines: Log[]}>} What this node has told the leader of each term. */
  #told = new Map();
  /** The core's clock may go back at a restart. The model's clock is ahead of it by `offset`, and does not. */
  #time = { clock: 0, offset: 0, stops: 0 };

  /** @param {import('./cluster.mjs').Cluster} cluster @param {number} node */
  constructor(cluster, node) {
    this.cluster = cluster;
    this.state = cluster.state;
    this.node = node;
    this.disk = new Disk(cluster, node);
    cluster.replicas.set(node, this);
  }

  /** @returns {Log} */
  get log() {
    return this.state.log(this.node);
  }

  /** The configuration that the core uses. The founders' first entry repeats that of the empty log. */
  get config() {
    return this.log.prefix(this.core.configIndex).config;
  }

  /** @type {(action: string, ...args: any[]) => void} */
  step(action, ...args) {
    this.cluster.step(action, this.node, ...args);
  }

  /**
   * @param {number} lease The length of a promise that the node makes now, if it makes one.
   * @returns {number} The present instant, at which the model's clock shows what the core was last told.
   */
  passTime(lease = 0) {
    const time = this.#time, { clock } = this.core;
    time.offset = Math.max(time.offset, time.clock - clock);
    time.clock = clock + time.offset;
    const instant = this.cluster.instant({ node: this.node, clock: time.clock, lease, stops: time.stops });
    this.cluster.step('TimePasses', instant);
    return instant;
  }

  /** @type {(call: Call, before: Before) => void} */
  explain(call, before) {
    const { name, message } = call, core = Object.assign(this.core, call.changes);
    if (name === 'create') this.#restart();
    if (name === 'forget_lease') this.#time.stops++;
    this.disk.explain(call);
    this.#follow(call);
    if (core.role === LEADER) {
      this.#lead(call, before);
      this.#match();
    }
    if (core.commit !== this.state.commitIndex(this.node).length) this.#commit(call);
    this.#hold();
    if (name === 'take' && message) this.#send(message);
  }

  /** A write may have reached the disk although the core was never told. */
  #restart() {
    const { cluster, core, node } = this;
    const log = cluster.entry(core.last, core.lastTerm), committed = log.prefix(core.commit);
    cluster.reachTerm(node, core.term);
    cluster.save(node, core.term, core.vote);
    this.passTime(core.term > 0 ? core.lease : 0);
    this.step('Restart', log, cluster.entry(core.lost, core.lostTerm), committed, cluster.commitOf(committed));
  }

  /** @param {Call} call One call can fetch entries in a new term, and then campaign in the next. */
  #follow(call) {
    const { cluster, core, node, state } = this;
    const campaigns = core.role === CANDIDATE && core.term > state.currentTerm(node);
    cluster.reachTerm(node, campaigns ? core.term - 1 : core.term);
    if ((campaigns || core.role < CANDIDATE) && (state.leader(node) || state.candidate(node))) this.step('StepDown');
    const last = this.#lastAccepted(call);
    if (last !== this.log) this.#accept(call, last);
    const damaged = this.log.prefix(Math.min(core.damaged, this.log.length));
    if (damaged !== state.damaged(node)) this.step('Damage', damaged);
    if (core.lost === 0 && state.lost(node) !== cluster.empty) this.step('EndLoss');
    if (campaigns) this.#campaign();
    if (core.vote >= 0 && !state.votedFor(node, core.term, core.vote) && call.message) {
      this.passTime();
      this.step('Vote', core.vote, cluster.entry(call.message.prev, call.message.prevTerm));
    }
  }

  /** @type {(call: Call) => Log} One call can fetch the rest of a log, and then win with the votes that it had. */
  #lastAccepted({ name, message }) {
    const { cluster, core } = this;
    if (core.role !== LEADER) return cluster.entry(core.last, core.lastTerm);
    const isFetched = name === 'receive' && message?.type === MESSAGE.FETCH_REPLY && !this.state.leader(this.node);
    return isFetched && message.outline ? cluster.entry(message.outline.low, message.outline.lowTerm) : this.log;
  }

  /** @type {(call: Call, next: Log) => void} */
  #accept({ name, message }, next) {
    const { cluster, log } = this, fork = next.fork(log);
    if (name === 'install') this.step('InstallSnapshot', next, fork, cluster.commitOf(next));
    if (name === 'receive' && message) {
      const { type, prev, prevTerm, outline } = message;
      const entries = [next, cluster.entry(prev, prevTerm), log.prefix(prev), next, fork];
      if (type === MESSAGE.FETCH_REPLY && outline)
        this.step('Fetch', cluster.entry(outline.low, outline.lowTerm), ...entries);
      else this.step('AppendEntries', ...entries);
    }
    this.disk.truncate(fork);
  }

  #campaign() {
    const { core, node } = this;
    this.passTime();
    const isAlone = this.config.voters.flat().every((voter) => voter === node);
    if (core.isInvited || (isAlone && !this.cluster.allows('Campaign', node, core.term)))
      this.step('CampaignExempt', core.term, this.config);
    else this.step('Campaign', core.term);
  }

  /** @type {(call: Call, before: Before) => void} Only a leader creates entries. */
  #lead({ name }, before) {
    const { cluster, core, log, node, state } = this;
    if (state.leader(node) && core.last === log.length) return;
    const voters = name === 'change' ? [core.oldVoters, core.newVoters] : undefined;
    const configIndex = core.configIndex <= log.length ? core.configIndex : before.configIndex; // Perhaps just fetched.
    const next = cluster.grow(log, core.last, core.term, voters), { config } = log.prefix(configIndex);
    if (!state.leader(node)) this.step('BecomeLeader', [node, ...core.electors], config, next);
    else if (name === 'change') this.step('ChangeMembers', config, next);
    else this.step('Propose', next);
  }

  #match() {
    const { cluster, core, state } = this;
    core.peers.forEach((peer, place) => {
      const entry = this.log.prefix(core.matches[place]);
      if (entry === cluster.empty || state.matchIndex(peer, core.term, entry)) return;
      const told = (cluster.replicas.get(peer) ?? new Replica(cluster, peer)).#toldIn(core.term);
      const outline = told.outlines.find((other) => entry.isPrefixOf(other));
      this.step('Match', peer, outline ?? told.acknowledged, entry);
    });
  }

  #hold() {
    const held = this.log.prefix(this.core.held);
    if (this.core.held !== this.state.held(this.node).length) this.step('Hold', held, held);
  }

  /** @param {Call} call A commit index that no message or snapshot has reported is one that the core has counted. */
  #commit({ message, index }) {
    const { cluster, core, node } = this, entry = this.log.prefix(core.commit);
    const reported = message?.type === MESSAGE.VOTE_REPLY ? message.outline?.low : (message?.commit ?? index);
    if (core.commit <= (reported ?? 0)) {
      const isIndexOnly = message?.type === MESSAGE.APPEND || message?.type === MESSAGE.READ_REPLY;
      if (isIndexOnly) this.#hold();
      return this.step(isIndexOnly ? 'FollowLeaderCommit' : 'LearnCommit', entry, cluster.commitOf(entry));
    }
    if (core.role === LEADER) {
      const holders = core.peers.filter((_, place) => core.matches[place] >= core.commit);
      this.step('LeaderCommit', entry, core.durable >= core.commit ? [node, ...holders] : holders, this.config);
    } else {
      this.step('FollowerCommit', core.leader, entry, entry, [node, core.leader], this.config);
    }
    cluster.noteCommit(entry);
  }

  /** @param {number} term */
  #toldIn(term) {
    const told = this.#told.get(term) ?? { acknowledged: this.cluster.empty, outlines: [] };
    this.#told.set(term, told);
    return told;
  }

  /** @param {import('./calls.mjs').Message} message reads.mjs explains the messages about reads and leases. */
  #send({ type, peer, term, granted, prev, prevTerm, last, outline }) {
    const { log, node, state } = this, told = this.#toldIn(term);
    expect(term === this.core.term, 'the message is not of the current term');
    if (type === MESSAGE.VOTE_REPLY && granted) expect(state.savedVote(node, term, peer), 'the vote is not saved');
    if (type === MESSAGE.VOTE || type === MESSAGE.CAMPAIGN) {
      expect(this.cluster.entry(prev, prevTerm) === log, `the message does not name the last entry, ${log}`);
      this.step(type === MESSAGE.VOTE ? 'RequestVote' : 'InviteSuccessor');
    }
    if (type === MESSAGE.APPEND_REPLY && last > 0) {
      this.step('Acknowledge', peer, log.prefix(last));
      if (last > told.acknowledged.length) told.acknowledged = log.prefix(last);
    }
    if ((type === MESSAGE.APPEND_REPLY || type === MESSAGE.VOTE_REPLY) && outline) {
      this.step('SendOutline', log.prefix(outline.durable));
      if (told.outlines.at(-1) !== log.prefix(outline.durable)) told.outlines.push(log.prefix(outline.durable));
    }
    if ((type === MESSAGE.SYNCED || type === MESSAGE.READ_REPLY) && last > 0) this.step('Announce', log.prefix(last));
  }
}
