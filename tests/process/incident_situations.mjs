// The situations of incidents.mjs. Each has a cluster of its own, on two loopback hosts of its own.
//
// The nodes announce the outer host. Where a situation blocks a port, the node listens on the inner host instead. There
// the test can still ask it what has really happened.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { serveLine } from './cluster.mjs';
import { withClient } from './connect.mjs';
import { Operator } from './operator.mjs';
import { ONE_CONNECTION } from './proxy_site.mjs';
import { Network, relay } from './relay.mjs';
import { until } from './until.mjs';

export const VOTERS = ['node-1', 'node-2', 'node-3'];
export const HANGING_NAME = 'nodes.incident.test';

export class Scene extends Operator {
  constructor({ binary, name, port, number, situation, timeout }) {
    super(binary);
    Object.assign(this, { name, port, situation, timeout });
    Object.assign(this, { inner: `127.1.${number}.1`, outer: `127.1.${number}.2` });
    this.places = new Map(); // By name: the node's Redis port. Its peer port is the next one.
    this.jobs = new Map();
    this.network = new Network();
    this.silentRelays = [];
    this.faulty = null; // The name of the member that does not work.
    this.togetherMax = Infinity; // Commands that run side by side.
    this.asOperator = ' --user operator'; // The options of a command that changes members.
  }

  address(name, host = this.situation.announced === 'open' ? this.outer : this.inner) {
    return `${host}:${this.places.get(name)}`;
  }

  peer(name, host = this.outer) {
    return `${host}:${this.places.get(name) + 1}`;
  }

  peerListen(name) {
    return this.peer(name, this.situation.cutsLinks ? this.inner : this.outer);
  }

  // In milliseconds. A busy machine must not cause elections.
  get electionTimeout() {
    return this.situation.strike ? 1000 : 3000;
  }

  get working() {
    return VOTERS.filter((name) => name !== this.faulty);
  }

  // The value of --node.
  get contacts() {
    return this.situation.contacts(this).join();
  }

  // The value of --join: the peer ports of the same nodes.
  get peerContacts() {
    return this.situation.contacts(this).map((address) => address.split(':'))
      .map(([host, port]) => `${host === this.inner ? this.outer : host}:${Number(port) + 1}`).join();
  }

  // Whether a command can connect to this working node.
  reaches(name) {
    return this.situation.announced === 'open' || this.situation.contacts(this).includes(this.address(name));
  }

  // -------------------------------------------------------------------------------------------------------- nodes

  place(name) {
    if (this.places.has(name)) return;
    this.places.set(name, this.port + 2 * this.places.size);
    if (this.situation.cutsLinks) this.network.add(name, this.peer(name), this.peer(name, this.inner));
    if (this.situation.announced === 'silent')
      this.silentRelays.push(relay(this.address(name, this.outer), this.address(name), () => null));
  }

  serveLine(name, options, host = this.outer) {
    this.place(name);
    return serveLine({ name, dir: name, listen: this.address(name), peer: this.peerListen(name), advertise: host,
      electionTimeout: this.electionTimeout, busyPoll: 'off', log: 'text' }, options);
  }

  startNode(name, options, host) {
    this.jobs.set(name, this.serve(this.serveLine(name, options, host)));
  }

  // With --members, the peers need no name server, whatever --advertise says. But such nodes take 8 s to begin.
  startFounder(name, names = VOTERS) {
    for (const each of names) this.place(each);
    const members = names.map((each) => `${each}=${this.peer(each)}`).join();
    if (this.situation.announced === 'name') this.startNode(name, `--members ${members}`, HANGING_NAME);
    else this.startNode(name, `--bootstrap ${members} --cluster-id ${'ab'.repeat(16)}`);
  }

  async found(names = VOTERS) {
    for (const name of names) this.startFounder(name, names);
    await this.settle(names);
    await this.call('ACL', 'SETUSER', 'operator', 'on', 'nopass', '+@all');
  }

  // Starts an empty node that waits to be added. It cannot add itself: only the user `operator` may change members.
  async startSpare() {
    const name = `spare-${this.places.size}`;
    await this.call('ACL', 'SETUSER', 'default', '-fairlead|member');
    this.startNode(name, `--join ${this.working.map((each) => this.peer(each))}`);
    await until(`${name} runs`, () => this.statusOf(name), this.waiting);
    return name;
  }

  write() {
    return this.ask(this.address(this.leader), ['INCR', 'visits']);
  }

  isolate(name) {
    this.network.isolate(name);
  }

  kill(name) {
    return this.jobs.get(name).stop();
  }

  async close() {
    this.isClosed = true;
    await super.close();
    await this.network.close();
    for (const server of await Promise.all(this.silentRelays)) server.close();
  }

  // ---------------------------------------------------------------------------------------------------- the truth

  // The reply of a node to one command, or the Error.
  ask(address, words, username) {
    const options = { ...ONE_CONNECTION, username };
    return withClient(address, options, (client) => client.call(...words)).catch((error) => error);
  }

  async statusOf(name) {
    const reply = await this.ask(this.address(name), ['FAIRLEAD', 'STATUS']);
    return typeof reply === 'string' ? JSON.parse(reply) : null;
  }

  // An error shows the last lines of the nodes, and not all that they have printed.
  get waiting() {
    const lastLines = ([name, job]) => `--- ${name}\n${job.output.split('\n').slice(-6).join('\n')}`;
    return { ...super.waiting, explain: () => [...this.jobs].map(lastLines).join('') };
  }

  // Waits until the working voters are ready and follow one of them. Sets `leader`, `followers` and `term`.
  async settle(names = this.working) {
    await until(`${names} have a leader`, async () => {
      const all = await Promise.all(names.map((name) => this.statusOf(name)));
      const leader = all.find((status) => status?.role === 'leader');
      if (!leader || !all.every((status) => status?.ready && status.leader === leader.name)) return false;
      const members = leader.members.filter(({ kind, up }) => kind === 'voter' && up).map(({ name }) => name);
      Object.assign(this, { leader: leader.name, term: leader.term });
      this.followers = names.filter((name) => name !== leader.name);
      return names.every((name) => members.includes(name)) && !members.includes(this.faulty);
    }, this.waiting);
  }

  // Counts the elections that the working voters have won after this term. A split vote does not count.
  async countLeadersAfter(term) {
    const eventsOf = (name) => until(`the events of ${name}`, async () =>
      (await this.ask(this.address(name), ['FAIRLEAD', 'EVENTS', 'COUNT', '1000']))[2], this.waiting);
    const events = (await Promise.all(this.working.map(eventsOf))).flat().map((text) => JSON.parse(text));
    return events.filter((one) => one.event === 'leader' && one.term > term).length;
  }

  async call(...words) {
    let reply;
    await until(words.join(' '), async () => {
      reply = await this.ask(this.address(this.leader), words);
      return !(reply instanceof Error && /^(CLUSTERDOWN|TIMEOUT|TRYAGAIN)/.test(reply.message));
    }, this.waiting);
    assert.ok(!(reply instanceof Error), `${words.join(' ')}: ${reply}`);
    return reply;
  }

  async member(name) {
    return (await this.statusOf(this.leader)).members.find((member) => member.name === name);
  }

  changeMembers(...words) {
    return until(`MEMBER ${words.join(' ')}`, async () => {
      await this.settle();
      const reply = await this.ask(this.address(this.leader), ['FAIRLEAD', 'MEMBER', ...words, 'FORCE'], 'operator');
      return typeof reply === 'string' && JSON.parse(reply).result === 'done';
    }, this.waiting);
  }

  async addLearner() {
    const name = await this.startSpare();
    await this.changeMembers('ADD', name, this.peer(name), 'LEARNER');
    await until(`${name} has caught up`, async () => (await this.statusOf(name))?.ready, this.waiting);
    return name;
  }

  async dismiss(name) {
    if (await this.member(name)) await this.changeMembers('REMOVE', name);
    await this.kill(name);
  }
}

// ------------------------------------------------------------------------------------------------------- situations

const found = (scene) => scene.found();

// The former cluster was recovered on node-1. Then its member node-z has come back with its old data.
async function recoverWithoutOne(scene) {
  const former = ['node-z', 'node-1', 'node-2'];
  await scene.found(former);
  await scene.must(`fairlead snapshot --node ${scene.address(scene.leader)} --timeout 60s`);
  await scene.killAll();
  scene.remove('node-2');
  await scene.must('fairlead recover --dir node-1 --yes');
  scene.startNode('node-1', '');
  await scene.settle(['node-1']);
  for (const name of ['node-2', 'node-3']) scene.startNode(name, `--join ${scene.address('node-1')}`);
  await scene.settle();
  scene.startNode('node-z', '');
  await until('node-z runs', () => scene.statusOf('node-z'), scene.waiting);
}

async function keepWriting(scene) {
  for (; !scene.isClosed; await sleep(100)) await scene.write();
}

async function cutOffLeader(scene) {
  await scene.found();
  scene.faulty = scene.leader;
  await scene.isolate(scene.faulty);
  await scene.settle();
  keepWriting(scene);
}

function freezeLeader(scene) {
  scene.faulty = scene.leader;
  scene.jobs.get(scene.faulty).child.kill('SIGSTOP');
}

function thaw(scene) {
  scene.jobs.get(scene.faulty).child.kill('SIGCONT');
  scene.faulty = null;
}

function killLeader(scene) {
  scene.faulty = scene.leader;
  return scene.kill(scene.faulty);
}

function restartFaulty(scene) {
  scene.startNode(scene.faulty, '');
  scene.faulty = null;
}

const ofLeader = (scene) => [scene.address(scene.leader)];
const ofFollower = (scene) => [scene.address(scene.followers[0])];
const faultyFirst = (scene) => [scene.faulty, ...scene.working].map((name) => scene.address(name));

// announced  what a command meets at the announced Redis addresses: "open", "refused", "silent", or a "name" that the
//            name server does not answer for
// contacts   the addresses in --node
// prepare    builds the situation
// cutsLinks  the peers reach each other through relays
// strike     happens just before each command, and `mend` takes it back afterwards
// Scene      the class of its scene, and `rows` its verbs, if the nodes are no servers: see incident_replica.mjs
export const SITUATIONS = {
  'leader-refused': { announced: 'refused', contacts: ofLeader, prepare: found },
  'leader-silent': { announced: 'silent', contacts: ofLeader, prepare: found },
  'follower-refused': { announced: 'refused', contacts: ofFollower, prepare: found },
  'follower-silent': { announced: 'silent', contacts: ofFollower, prepare: found },
  stale: {
    announced: 'open',
    contacts: (scene) => ['node-z', ...VOTERS].map((name) => scene.address(name)),
    prepare: recoverWithoutOne,
    stranger: 'node-z',
  },
  'cut-off': { announced: 'open', contacts: faultyFirst, prepare: cutOffLeader, cutsLinks: true },
  frozen: {
    announced: 'open',
    contacts: faultyFirst,
    prepare: (scene) => found(scene).then(() => freezeLeader(scene)),
  },
  election: { announced: 'open', contacts: faultyFirst, prepare: found, strike: killLeader, mend: restartFaulty },
  'frozen-election': { announced: 'open', contacts: faultyFirst, prepare: found, strike: freezeLeader, mend: thaw },
  'names-hang': {
    announced: 'name',
    contacts: (scene) => [scene.address(scene.followers[0], HANGING_NAME), ...ofLeader(scene)],
    prepare: found,
  },
  'only-name-hangs': {
    announced: 'name',
    contacts: (scene) => [scene.address(scene.leader, HANGING_NAME)],
    prepare: found,
  },
};
