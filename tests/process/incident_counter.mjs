// The verbs and situations of incidents.mjs for an embedded cluster: examples/counter_node.c, with TLS.
//
// The example announces the addresses that it listens on, and no relay can read its encrypted greetings. So the
// situations with blocked ports and cut links are the server's alone.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { createSecureContext } from 'node:tls';

import { connect } from './connect.mjs';
import { SITUATIONS, Scene, VOTERS } from './incident_situations.mjs';
import { ROWS } from './incident_verbs.mjs';
import { ONE_CONNECTION } from './proxy_site.mjs';
import { until } from './until.mjs';

const NAMES = [1, 2, 3, 4, 5, 6].map((number) => `node-${number}`);
const LOGIN = 'FAIRLEAD_TLS_CA=tls/ca.crt FAIRLEAD_TLS_CERT=tls/admin.crt FAIRLEAD_TLS_KEY=tls/admin.key';

// TLS handshakes run on a node's thread, and those of many commands at once would cause elections.
class CounterScene extends Scene {
  constructor({ counter, ...options }) {
    super(options);
    Object.assign(this, { counter: resolve(counter), asOperator: '', togetherMax: 3 });
    Object.assign(this, { nextSpare: 4, clients: new Map() });
    for (const name of NAMES) this.place(name);
  }

  begin(line) {
    return super.begin(line.replace(/^fairlead (?!tls)/, `env ${LOGIN} ${this.fairlead} `));
  }

  // A handshake takes as much CPU time as a hundred questions, so each connection is kept until it fails.
  ask(address, words) {
    if (!this.clients.has(address)) {
      const tls = { secureContext: this.secureContext, checkServerIdentity: () => undefined };
      this.clients.set(address, connect(address, { ...ONE_CONNECTION, tls }));
    }
    const client = this.clients.get(address);
    return client.call(...words).catch((error) => {
      if (client.status !== 'ready') this.clients.delete(address);
      return error;
    });
  }

  // The same command bootstraps, restarts and joins. It lists the first `count` nodes, and at least itself.
  startNode(name, count) {
    const number = NAMES.indexOf(name) + 1;
    const list = NAMES.slice(0, Math.max(count || VOTERS.length, number)).map((each) => this.peer(each)).join(' ');
    const words = `--tls tls --admin ${this.address(name)} ${name} ${number} ${list}`;
    this.jobs.set(name, this.serve(`${this.counter} ${words}`));
  }

  async found(names = VOTERS) {
    await this.must(`fairlead tls init --dir tls --client admin ${NAMES.join(' ')}`);
    const [ca, cert, key] = ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFileSync(this.path(`tls/${file}`)));
    this.secureContext = createSecureContext({ ca, cert, key });
    for (const name of names) this.startNode(name, names.length);
    await this.settle(names);
  }

  // The example joins by itself, and only as a voter.
  async addLearner() {
    const name = NAMES[this.nextSpare++];
    this.startNode(name);
    await until(`${name} votes`, async () => (await this.member(name))?.kind === 'voter', this.waiting);
    return name;
  }
}

// ------------------------------------------------------------------------------------------------------------ verbs

const commitOf = async (scene) => (await scene.statusOf(scene.leader)).commit;

function refused(words) {
  return {
    needs: 'any',
    words,
    codes: () => [1],
    check: (scene, { output }) =>
      assert.match(output, /^error: .* embedded node.*\[FL1069\]\n.* the application counter/),
  };
}

// Only these rows differ from the server's. null: the row needs a node that waits to be added, or `fairlead serve`.
const CHANGED_ROWS = {
  log: {
    ...ROWS.log,
    before: (scene) => until('a command', () => /the counter is [1-9]/.test(scene.jobs.get(scene.leader).stdout)),
    check: (scene, { stdout }) => assert.match(stdout, /1 byte.*\\x01/),
  },
  snapshot: { ...ROWS.snapshot, before: commitOf },
  'backup save': {
    ...ROWS['backup save'],
    before: commitOf,
    async check(scene, result, commit) {
      const backup = JSON.parse(await scene.must('fairlead backup verify night.backup -o json'));
      assert.deepEqual([backup.application, backup.state_size], ['counter', 8]);
      assert.ok(backup.index >= commit, 'the backup lacks the last write');
    },
  },
  'cli GET': { ...refused('cli'), last: () => 'GET key' },
  watch: refused('watch changes'),
  bench: refused('bench --count 5'),
  import: { ...ROWS.import, ...refused(ROWS.import.words), happened: undefined },
  export: refused('export keys.resp --resp'),
  'cli INCR': null,
  'backup verify': null,
  'member add': null,
  'member replace': null,
  serve: null,
};

const REFUSED = ['cli GET', 'watch', 'bench', 'import', 'export']; // One situation is enough for these.

const rowsWithout = (...names) => Object.fromEntries(
  Object.entries({ ...ROWS, ...CHANGED_ROWS }).filter(([name, row]) => row !== null && !names.includes(name)));

// ------------------------------------------------------------------------------------------------------- situations

// The former cluster was recovered on node-1. Then its member node-4 has come back with its old data.
async function recoverWithoutOne(scene) {
  await scene.found(NAMES.slice(0, 4));
  await scene.killAll();
  scene.remove('node-2', 'node-3');
  await scene.must('fairlead recover --dir node-1 --yes');
  for (const name of VOTERS) scene.startNode(name);
  await scene.settle();
  scene.startNode('node-4');
  await until('node-4 runs', () => scene.statusOf('node-4'), scene.waiting);
}

// Each round of questions begins with TLS handshakes, so the commands get more time.
const ofCounter = (name, changes) =>
  ({ ...SITUATIONS[name], Scene: CounterScene, rows: rowsWithout(), timeout: 5, ...changes });

export const COUNTER_SITUATIONS = {
  'counter-stale': ofCounter('stale', {
    contacts: (scene) => ['node-4', ...VOTERS].map((name) => scene.address(name)),
    prepare: recoverWithoutOne,
    stranger: 'node-4',
  }),
  // While a voter is down, the cluster rightly refuses a fourth one.
  'counter-frozen': ofCounter('frozen', { rows: rowsWithout(...REFUSED, 'member remove', 'member keep') }),
  'counter-election': ofCounter('election', { rows: rowsWithout(...REFUSED, 'member keep', 'leader prefer') }),
};
