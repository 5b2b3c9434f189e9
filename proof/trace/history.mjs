// history.mjs - takes the model to the logs that the first nodes of a cluster find on their disks.
//
// Most seeds of cores and many scenarios begin with logs. For each term in these logs, a node is elected, creates the
// entries, and crashes. Only committed entries are synced, so the nodes are free to elect the next leader with any
// other log. The guards hold for these steps too, but the steps are not counted.

/**
 * @typedef {import('./cluster.mjs').Cluster} Cluster
 * @typedef {import('./cluster.mjs').Log} Log
 * @typedef {{node: number, term: number, commit: number, last: number, runs: number[][]}} Start
 */

/** @type {(start: Start, term: number) => number} The index of the last entry with at most this term. */
const endOf = ({ runs, last }, term) => (runs.find(([later]) => later > term)?.[1] ?? last + 1) - 1;

/** @type {(start: Start, index: number) => number} */
const termAt = ({ runs }, index) => runs.filter(([, first]) => first <= index).at(-1)?.[0] ?? 0;

/** @type {(cluster: Cluster, leader: number, voters: number[], term: number, log: Log) => void} */
function elect(cluster, leader, voters, term, log) {
  const { empty, state } = cluster, synced = state.synced(leader);
  cluster.reachTerm(leader, term - 1);
  cluster.step('Fetch', leader, log, log, synced, synced, log, synced);
  cluster.step('Campaign', leader, term);
  cluster.save(leader, term, leader);
  cluster.step('RequestVote', leader);
  for (const voter of voters.filter((node) => node !== leader)) {
    cluster.reachTerm(voter, term);
    cluster.step('Vote', voter, leader, log);
    cluster.save(voter, term, leader);
  }
  cluster.step('BecomeLeader', leader, voters, empty, cluster.grow(log, log.length + 1, term));
}

/** @type {(cluster: Cluster, leader: number, holders: number[], entry: Log) => void} */
function commit(cluster, leader, holders, entry) {
  const { empty } = cluster;
  cluster.step('Sync', leader, entry);
  for (const node of holders.filter((holder) => holder !== leader)) {
    cluster.step('AppendEntries', node, entry, empty, empty, entry, entry.fork(cluster.state.log(node)));
    cluster.step('Sync', node, entry);
    cluster.step('Acknowledge', node, leader, entry);
    cluster.step('Match', leader, node, entry, entry);
  }
  cluster.step('LeaderCommit', leader, entry, holders, empty);
  cluster.noteCommit(entry);
}

/** @type {(cluster: Cluster, starts: Start[]) => void} */
export function leadUpTo(cluster, starts) {
  const { empty, state } = cluster;
  const terms = [...new Set(starts.flatMap(({ runs }) => runs.map(([term]) => term)))].sort((a, b) => a - b);
  for (const term of terms) {
    const owners = starts.filter(({ runs }) => runs.some((run) => run[0] === term));
    const longest = owners.reduce((a, b) => (endOf(b, term) > endOf(a, term) ? b : a));
    const voters = starts.filter((start) => start.term >= term).map(({ node }) => node);
    const leader = [longest.node, ...voters].find((node) => empty.voters[0].includes(node)) ?? longest.node;
    const before = endOf(longest, term - 1);
    elect(cluster, leader, voters, term, cluster.entry(before, termAt(longest, before)));
    const log = cluster.grow(state.log(leader), endOf(longest, term), term);
    if (log !== state.log(leader)) cluster.step('Propose', leader, log);
    const index = Math.max(...starts.map((start) => (termAt(start, start.commit) === term ? start.commit : 0)));
    const holders = owners.filter((start) => endOf(start, term) >= index).map(({ node }) => node);
    if (index > 0) commit(cluster, leader, holders, log.prefix(index));
    cluster.step('Restart', leader, state.synced(leader), empty, empty, empty);
    cluster.inventedTerm = term;
  }
  cluster.counts = {};
}
