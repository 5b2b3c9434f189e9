#!/usr/bin/env node
// unsafe.mjs - plays runs that break a theorem of raft.model when one guard is dropped.
//
// A failed proof shows only that the argument needs a guard. These runs show that the protocol needs it. Each is
// played twice: the whole model must refuse it, with all invariants true, and the model without the guard must break
// the theorem.
import { Program, Run } from './model/interpreter.mjs';
import { loadModel } from './model/load.mjs';
import { Refusal } from './model/values.mjs';

/** @typedef {import('./model/values.mjs').Log} Log */

/** @type {(log: Log) => string} The terms of the entries. */
const termsOf = (log) => (log.parent ? `${termsOf(log.parent)} ${log.term}` : '');

/** Takes the steps of the model in larger strides, and describes each stride. */
class Cluster {
  /** @type {string[]} */
  story = [];

  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    this.log = run.state.log;
  }

  /** @type {(node: number, term: number) => void} */
  joinTerm(node, term) {
    if (this.run.state.currentTerm(node) < term) this.run.step('NewTerm', node, term);
    this.run.step('SaveTerm', node, term);
  }

  /** @type {(node: number, term: number, voters: number[]) => void} */
  elect(node, term, voters) {
    const { run } = this, log = this.log(node);
    run.step('Campaign', node, term);
    run.step('SaveTerm', node, term);
    run.step('SaveVote', node, node);
    run.step('RequestVote', node);
    for (const voter of voters) {
      this.joinTerm(voter, term);
      run.step('Vote', voter, node, log);
      run.step('SaveVote', voter, node);
    }
    run.step('BecomeLeader', node, [node, ...voters], log.config, run.extend(log, term));
    this.story.push(`S${node} wins term ${term} with S${voters.join(', S')}; its log is${termsOf(this.log(node))}`);
  }

  /** @type {(leader: number, followers: number[], index?: number) => void} */
  replicate(leader, followers, index = this.log(leader).length) {
    const { run } = this, sent = this.log(leader).prefix(index);
    for (const follower of followers) {
      let fork = sent;
      while (!fork.isPrefixOf(this.log(follower))) fork = fork.prefix(fork.length - 1);
      this.joinTerm(follower, run.state.currentTerm(leader));
      run.step('AppendEntries', follower, sent, fork, fork, sent, fork);
      run.step('Sync', follower, sent);
      run.step('Acknowledge', follower, leader, sent);
      run.step('Match', leader, follower, sent, sent);
    }
    this.story.push(`S${leader} replicates up to index ${index} to S${followers.join(', S')}`);
  }

  /** @type {(leader: number, followers: number[], index?: number) => void} */
  commit(leader, followers, index = this.log(leader).length) {
    const log = this.log(leader);
    this.replicate(leader, followers, index);
    this.run.step('Sync', leader, log);
    this.run.step('LeaderCommit', leader, log.prefix(index), [leader, ...followers], log.config);
    this.story.push(`S${leader} commits${termsOf(log.prefix(index))}`);
  }

  /** @type {(leader: number, voters: number[]) => void} */
  switchVoters(leader, voters) {
    const log = this.log(leader);
    this.run.step('ChangeMembers', leader, log.config, this.run.extend(log, log.term, [voters, voters]));
    this.story.push(`S${leader} makes S${voters.join(', S')} the voters, without joint consensus`);
  }

  /** @type {(leader: number, voter: number) => void} No time passes in these runs, so the lease never ends. */
  takeLease(leader, voter) {
    const now = this.run.instant(...[leader, voter].map((node) => ({ node, clock: 0, lease: 100 })));
    this.run.step('TimePasses', now);
    this.run.step('Promise', voter);
    this.run.step('ReplyToLease', voter, now);
    this.run.step('CountPromise', leader, voter, now);
    this.story.push(`S${voter} promises S${leader} not to vote`);
  }

  /** @type {(leader: number, voter: number) => void} */
  readFromLease(leader, voter) {
    const index = this.run.state.commitIndex(leader);
    this.run.step('AskRead', 1);
    this.run.step('ReadFromLease', leader, 1, [leader, voter], index.config, index);
    this.story.push(`S${leader} answers a read from its lease, and from the log${termsOf(index)}`);
  }
}

/** @typedef {{name: string, founders: number[], guard: string, theorem: string, play: (c: Cluster) => void}} Story */

/** @type {Story[]} */
const STORIES = [{
  name: 'The commit rule (Figure 8)',
  founders: [1, 2, 3, 4, 5],
  guard: 'the entry is of the current term',
  theorem: 'StateMachineSafety',
  play(cluster) {
    cluster.elect(1, 1, [2, 3]);
    cluster.commit(1, [2, 3, 4, 5]);
    cluster.elect(1, 2, [2, 3]); // (a)
    cluster.replicate(1, [2]);
    cluster.elect(5, 3, [3, 4]); // (b)
    cluster.elect(1, 4, [2, 3]); // (c)
    cluster.commit(1, [2, 3], 2);
    cluster.elect(5, 5, [2, 3, 4]); // (d)
    cluster.commit(5, [2, 3, 4]);
  },
}, {
  name: 'The vote rule (§5.4.1)',
  founders: [1, 2, 3],
  guard: "the candidate's log is at least as up to date",
  theorem: 'StateMachineSafety',
  play(cluster) {
    cluster.elect(1, 1, [2]);
    cluster.commit(1, [2]);
    cluster.elect(3, 2, [2]);
    cluster.commit(3, [2]);
  },
}, {
  name: 'The member rule (Figure 10)',
  founders: [1, 2, 3],
  guard: 'the two configurations have a set in common',
  theorem: 'ElectionSafety',
  play(cluster) {
    cluster.elect(3, 1, [2]);
    cluster.commit(3, [1, 2]);
    cluster.switchVoters(3, [1, 2, 3, 4, 5]);
    cluster.replicate(3, [4, 5]);
    cluster.elect(1, 2, [2]);
    cluster.elect(5, 2, [3, 4]);
  },
}, {
  name: 'The lease rule (thesis §6.4.1)',
  founders: [1, 2, 3],
  guard: 'no promise holds against the candidate',
  theorem: 'ReadsAreFresh',
  play(cluster) {
    cluster.elect(1, 1, [2]);
    cluster.commit(1, [2, 3]);
    cluster.takeLease(1, 2);
    cluster.elect(3, 2, [2]);
    cluster.commit(3, [2]);
    cluster.readFromLease(1, 2);
  },
}];

/** @type {(story: Story, dropped?: string) => {lines: string[], refusal?: string, holds: boolean}} */
function play(story, dropped) {
  const model = loadModel();
  for (const action of Object.values(model.actions))
    action.guards = action.guards.filter(({ name }) => name !== dropped);
  const cluster = new Cluster(new Run(new Program(model, { withGhosts: true }), story.founders));
  let refusal;
  try {
    story.play(cluster);
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    refusal = error.message;
  }
  const theorems = model.invariants.filter(({ name }) => name === story.theorem || !dropped);
  return { lines: cluster.story, refusal, holds: theorems.every(({ body }) => cluster.run.holds(body)) };
}

let failed = 0;
for (const story of STORIES) {
  const whole = play(story), weakened = play(story, story.guard);
  console.log(`${story.name}, without "${story.guard}":`);
  for (const line of weakened.lines) console.log(`  ${line}`);
  console.log(`  ${weakened.refusal ?? `${story.theorem} is ${weakened.holds}.`}`);
  console.log(`  With the guard: ${whole.refusal ?? 'no step is refused'}.\n`);
  if (weakened.refusal || weakened.holds || !whole.refusal || !whole.holds) failed++;
}
console.log(`${STORIES.length - failed} passed, ${failed} failed`);
process.exitCode = failed > 0 ? 1 : 0;
