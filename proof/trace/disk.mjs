// disk.mjs - follows the writes that a core hands out and its host confirms. The model's saved term and synced log
// come from these, and not from what the core believes about its disk.

/** @typedef {import('./cluster.mjs').Log} Log */

export class Disk {
  /** @type {{ticket: number, term: number, vote: number}[]} */
  #votes = [];
  /** @type {{ticket: number, log: Log}[]} Each write makes this much of the present log synced. */
  #logs = [];

  /** @param {import('./cluster.mjs').Cluster} cluster @param {number} node */
  constructor(cluster, node) {
    this.cluster = cluster;
    this.node = node;
    /** @type {Log} The log on the disk once all writes are complete. */
    this.written = cluster.empty;
  }

  /** @param {import('./calls.mjs').Call} call */
  explain({ name, ticket = 0, saveVote, saveLog }) {
    const { cluster, node } = this, log = cluster.state.log(node);
    if (name === 'create') [this.#votes, this.#logs, this.written] = [[], [], log];
    if (saveVote) this.#votes.push(saveVote);
    if (saveLog) {
      const { installed, truncateFrom, first, last } = saveLog;
      if (installed > 0) this.written = log.prefix(installed);
      if (truncateFrom > 0) this.written = this.written.prefix(truncateFrom - 1);
      if (first > 0 && this.written === log.prefix(first - 1)) this.written = log.prefix(last);
      this.#logs.push({ ticket: saveLog.ticket, log: this.written.fork(log) });
    }
    while (name.endsWith('persisted') && this.#votes[0]?.ticket <= ticket) {
      const [{ term, vote }] = this.#votes.splice(0, 1);
      cluster.save(node, term, vote);
    }
    while (name === 'persisted' && this.#logs[0]?.ticket <= ticket) {
      const [write] = this.#logs.splice(0, 1);
      if (write.log.length > cluster.state.synced(node).length) cluster.step('Sync', node, write.log);
    }
  }

  /** @param {Log} fork The log has lost what came after it. */
  truncate(fork) {
    for (const write of this.#logs) write.log = write.log.fork(fork);
  }
}
