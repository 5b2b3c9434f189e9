// witness_servers.mjs BINARY [CASE] - Redis servers with a witness, as separate processes with a password.
//
// No acknowledged write is lost, and service returns by itself, when a data node loses its disk while the other one
// lags, has lost its log's end, or needs a snapshot. The same holds after the witness's disk was full. Clients are
// never sent to a witness, even while it leads.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { Cluster, memberList, serveWords, tlsFiles } from './cluster.mjs';
import { FAIL_FAST, connect, withClient } from './connect.mjs';
import { directory, runInNamespaces } from './namespaces.mjs';
import { start, stopAll } from './start.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

if (!directory) process.exit(await runInNamespaces('true'));

const PASSWORD = 'witness-test-password';
const [binary, only] = process.argv.slice(2);
const passwordFile = join(directory, 'password');
const program = new Cluster({ binary, directory });
writeFileSync(passwordFile, `${PASSWORD}\n`);

// Nodes whose names begin with w are witnesses.
class Site {
  acknowledged = [];

  constructor(name, names, options = {}) {
    this.root = join(directory, name);
    this.options = options;
    mkdirSync(this.root);
    this.nodes = [];
    this.founders = names.map((each) => this.add(each));
    this.waiting = { ...DESPITE_ERRORS, explain: () => this.nodes.map((node) => this.log(node)).join('\n') };
  }

  add(name) {
    const node = { name, port: 7000 + 10 * this.nodes.length, dir: join(this.root, name), isWitness: name[0] === 'w' };
    if (!node.isWitness)
      node.client = connect(node.port, { ...FAIL_FAST, password: PASSWORD, retryStrategy: () => 20 });
    this.nodes.push(node);
    return node;
  }

  log(node) {
    return existsSync(`${node.dir}.log`) ? `${node.name}:\n${readFileSync(`${node.dir}.log`, 'utf8')}` : '';
  }

  launch(node, ...more) {
    const { name, port, dir } = node;
    const words = serveWords({ name, port, dir, web: true, members: memberList(this.founders), passwordFile,
      electionTimeout: 500, segmentSize: '64KiB', log: 'text', ...this.options }, ...more);
    node.job = start(binary, node.isWitness ? [...words, '--witness'] : words, { log: `${dir}.log` });
  }

  async lose(node) {
    await node.job.stop();
    rmSync(node.dir, { recursive: true });
  }

  run(node, ...words) {
    return program.command(...words, '--node', `127.0.0.1:${node.port}`, '--password-file', passwordFile,
      '--timeout', '60s');
  }

  waitFor(what, check) {
    return until(what, check, this.waiting);
  }

  awaitHealth(node) {
    return this.waitFor('the cluster is healthy', async () => (await this.run(node, 'status')).code === 0);
  }

  async begin() {
    this.founders.forEach((node) => this.launch(node));
    await this.awaitHealth(this.founders[0]);
    return this.founders;
  }

  // Each write is repeated until it is acknowledged.
  async write(node, count, size = 10) {
    for (let k = 0; k < count; k++) {
      const key = `key:${this.acknowledged.length}`;
      const value = key.padEnd(size, '.');
      await this.waitFor(`${node.name} takes a write`, () => node.client.set(key, value));
      this.acknowledged.push([key, value]);
    }
  }

  async checkWrites(node) {
    const keys = this.acknowledged.map(([key]) => key);
    const values = await this.waitFor(`${node.name} serves`, () => node.client.mget(keys));
    assert.deepEqual(keys.filter((_, k) => values[k] !== this.acknowledged[k][1]), []);
  }

  // `left` is the only data node with a disk. It serves alone, and then refills `lost`.
  async checkReturn(left, lost) {
    this.launch(left);
    await this.checkWrites(left);
    await this.write(left, 5);
    this.launch(lost);
    await this.checkWrites(lost);
    await this.awaitHealth(lost);
  }

  async end() {
    this.nodes.forEach((node) => node.client?.disconnect());
    await stopAll();
  }
}

const web = (node, path, options) => fetch(`http://127.0.0.1:${node.port + 2}${path}`, options);
const statusOf = async (node) => (await web(node, '/status.json')).json();

// Zeroes the entry with this text, and all later ones, as a disk does that has lied about a sync.
function loseLogEnd(node, text) {
  let isLost = false;
  for (const name of readdirSync(node.dir).filter((each) => /^log-\w{16}$/.test(each)).sort()) {
    const bytes = readFileSync(join(node.dir, name));
    const at = bytes.indexOf(text);
    if (at < 0) continue;
    writeFileSync(join(node.dir, name), bytes.fill(0, at));
    isLost = true;
  }
  assert.ok(isLost);
}

// Returns all that the node tells clients about the members.
async function askForPlaces({ client }) {
  const commands = [['ROLE'], ['CLUSTER', 'NODES'], ['CLUSTER', 'SLOTS'], ['CLUSTER', 'SHARDS'],
    ['INFO', 'replication'],
    ...['MASTER', 'REPLICAS', 'SENTINELS', 'GET-MASTER-ADDR-BY-NAME'].map((word) => ['SENTINEL', word, 'mymaster'])];
  return JSON.stringify(await Promise.all(commands.map((words) => client.call(...words))));
}

async function checkNoWitnessIsNamed(site, node) {
  const told = await askForPlaces(node);
  assert.match(told, new RegExp(`\\b${node.port}\\b`));
  for (const witness of site.nodes.filter(({ isWitness }) => isWitness)) {
    assert.doesNotMatch(told, new RegExp(`\\b(${witness.port}|${witness.port + 1})\\b`));
    assert.ok(!told.includes(witness.id ??= (await statusOf(witness)).id));
  }
}

const cases = {
  async lag(site = new Site('lag', ['n1', 'n2', 'w'])) {
    const [n1, n2] = await site.begin();
    await site.write(n1, 10);
    await n2.job.stop();
    await site.write(n1, 100);
    await site.lose(n1);
    await site.checkReturn(n2, n1);
    return site;
  },

  async logEnd(site = new Site('log-end', ['n1', 'n2', 'w'])) {
    const [n1, n2, w] = await site.begin();
    await site.write(n2, 50);
    await site.waitFor('the witness has all entries',
      async () => (await statusOf(w)).durable >= (await statusOf(n2)).last);
    await n2.job.stop('SIGTERM');
    await site.lose(n1);
    loseLogEnd(n2, 'key:40');
    await site.checkReturn(n2, n1);
    return site;
  },

  async snapshot(site = new Site('snapshot', ['n1', 'n2', 'w'], { logMax: '1MiB' })) {
    const [n1, n2, w] = await site.begin();
    await site.write(n1, 10);
    const { last } = await statusOf(n2);
    await n2.job.stop();
    await site.waitFor('the witness has compacted what n2 lacks', async () => {
      await site.write(n1, 1);
      await n1.client.set('filler', 'x'.repeat(8000));
      return (await statusOf(w)).compacted > last + 10;
    });
    await site.write(n1, 10);
    await site.lose(n1);
    await site.checkReturn(n2, n1);
    assert.match(site.log(n2), /gets the snapshot of entry \d+ from w/);
    return site;
  },

  async fullDisk(site = new Site('full-disk', ['n1', 'n2', 'w'])) {
    const disk = site.founders[2].dir;
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=16m', 'none', disk]);
    const [n1, n2, w] = await site.begin();
    assert.throws(() => writeFileSync(join(disk, 'filler'), Buffer.alloc(16 << 20)), /ENOSPC/);
    await site.write(n1, 150, 8000);
    assert.ok((await statusOf(w)).durable < (await statusOf(n1)).commit, 'the data nodes have gone on alone');
    assert.match(site.log(w), /is full: this witness soon stores no more entries/);

    // Now each write needs the witness. Its log is the shorter one, so it must not win an election.
    await site.checkWrites(n2);
    await site.lose(n1);
    await assert.rejects(n2.client.set('refused', 1));
    rmSync(join(disk, 'filler'));
    await site.write(n2, 5);
    await site.checkWrites(n2);
    site.launch(n1);
    await site.checkWrites(n1);
    await site.awaitHealth(n1);
    return site;
  },

  // The witness shares the data nodes' configuration, with options that would keep a data node from starting.
  async ports(site = new Site('ports', ['n1', 'n2', 'w'])) {
    const [n1, n2, w] = site.founders;
    const config = join(site.root, 'shared.conf');
    writeFileSync(config,
      'maxmemory = 1000GiB\nmaxmemory-policy = allkeys-lru\nredis.timeout = 5\nweb-admin = loopback\n');
    site.launch(n1);
    site.launch(n2);
    site.launch(w, '--config', config, '--listen', `127.0.0.1:${n1.port}`);
    await site.awaitHealth(n1);
    await assert.rejects(withClient(w.port, { retryStrategy: null }, (client) => client.ping()));
    await checkNoWitnessIsNamed(site, n1);
    await checkNoWitnessIsNamed(site, n2);

    for (const path of ['/livez', '/readyz', '/metrics', '/status.json'])
      assert.equal((await web(w, path)).status, 200);
    const headers = { authorization: `Basic ${Buffer.from(`default:${PASSWORD}`).toString('base64')}` };
    const post = { method: 'POST', headers, body: '{"key":"k","value":"v"}' };
    for (const [path, options] of [['/', { headers }], ['/live', {}], ['/live', { headers }], ['/admin/write', post]])
      assert.match(await (await web(w, path, options)).text(), /This node is a witness/);

    await site.write(n1, 1);
    assert.equal(await n1.client.wait(2, 0), 2);
    assert.deepEqual(await n1.client.config('GET', 'maxmemory-policy'), ['maxmemory-policy', 'noeviction']);
    const reset = await program.command('reset-password', '--dir', w.dir, '--password-file', passwordFile);
    assert.match(reset.stderr, /is a witness, which knows no users/);

    // The witness is no substitute for a data node, and has no subscribers to count.
    assert.equal(await w.job.stop('SIGTERM'), 0);
    assert.equal(await n1.client.publish('channel', 'text'), 0);
    assert.match(await (await web(n1, '/metrics')).text(), /^fairlead_\w*incomplete\w* 0$/m);
    site.launch(w);
    await site.awaitHealth(n1);
    await n2.job.stop('SIGTERM');
    await site.write(n1, 1);
    await assert.rejects(n1.client.call('FAIRLEAD', 'DRAIN'), /nowhere to go/);

    const words = serveWords({ name: 'w', port: 7100, dir: n2.dir, members: memberList(site.founders) });
    const refusal = async (...more) => (await program.command(...words, ...more)).stderr;
    assert.match(await refusal('--application', 'queue'), /add --witness/);
    assert.match(await refusal('--application', 'queue', '--witness'), /belongs to the application fairlead-server/);
    return site;
  },

  // The data nodes require TLS of their clients, and the witness lacks that setting. It joins all the same.
  async settings(site = new Site('settings', ['n1', 'n2', 'w'])) {
    const [n1, n2, w] = site.founders;
    const [tls, config, saved] = ['tls', 'w.conf', 'saved'].map((name) => join(site.root, name));
    await program.must('tls', 'init', '--dir', tls, 'n1=127.0.0.1', 'n2=127.0.0.1', 'w=127.0.0.1');
    writeFileSync(config, 'witness = yes\n');
    w.isWitness = false; // Its role comes from the file.
    const launch = (node, ...more) => {
      node.client?.disconnect();
      site.options = tlsFiles(tls, node.name);
      site.launch(node, ...more);
    };
    const atN1 = ['--node', `127.0.0.1:${n1.port}`, '--tls-ca', join(tls, 'ca.crt'), '--password-file', passwordFile];
    for (const node of [n1, n2]) launch(node, '--tls-clients', 'required');
    launch(w, '--config', config);
    await site.waitFor('all are healthy', async () => (await program.command('status', ...atN1)).code === 0);
    assert.match((await program.command('status', '--node', `127.0.0.1:${w.port + 2}`)).stderr,
      /is the web port of w\. This is a witness: name a data node/);

    await w.job.stop('SIGTERM');
    renameSync(w.dir, saved);
    const earlierSize = site.log(w).length; // Its first process may have waited for n1 too.
    launch(w, '--config', config, '--tls-peers', 'off');
    await site.waitFor('w waits for n1', () => /waits for n1 at /.test(site.log(w).slice(earlierSize)));
    assert.match(await (await web(w, '/readyz?verbose')).text(), /leader: none is known; check that the data nodes/);
    for (const verb of ['status', 'doctor'])
      assert.match((await program.command(verb, ...atN1)).stdout, /or waits to join: see its log, or \/readyz/);
    await w.job.stop('SIGTERM');
    launch(w, '--config', config);
    await site.waitFor('w has joined', async () => (await program.command('status', ...atN1)).code === 0);

    await stopAll();
    const text = await program.must('recover', '--dir', saved, '--yes');
    assert.match(text, /w now opens a Redis port.*\n.*lack --tls-clients required.*\n +start /);
    assert.match(text, /removes that line:\n +sed /);
    w.dir = saved;
    launch(w, '--config', config);
    assert.equal(await w.job.ended, 1);
    assert.match(site.log(w), /was started as a witness.*\n +do +remove --witness \(or `witness` in the config/);
    assert.doesNotMatch(site.log(w), /empty directory/);
    return site;
  },

  async noPassword(site = new Site('no-password', ['n1', 'n2', 'w'])) {
    const [, , w] = await site.begin();
    await site.lose(w);
    site.options = { passwordFile: undefined };
    site.launch(w);
    await site.waitFor('w names the cause', () => /this node has no password file/.test(site.log(w)));
    return site;
  },

  // n2 is drained, and n1 is lost. So the cluster has a leader, but no node accepts clients.
  async drained(site = new Site('drained', ['n1', 'n2', 'w'])) {
    const [n1, n2] = await site.begin();
    assert.equal((await site.run(n2, 'drain', 'n2')).code, 0);
    await n1.job.stop();
    await site.waitFor('status names the cause', async () =>
      /^unavailable: .*each data voter that works is drained/m.test((await site.run(n2, 'status')).stdout));
    assert.match((await site.run(n2, 'doctor')).stdout, /end the drain of n2: .* drain n2 --undo/);
    await site.waitFor('n2 names no other node', () => n2.client.set('k', 'v')
      .catch((error) => /knows no node that does/.test(error.message)));
    assert.equal((await site.run(n2, 'drain', 'n2', '--undo')).code, 0);
    await site.write(n2, 1);
    return site;
  },

  // A voter usually ends a replaced password. A witness cannot, because it knows no users, so the learner does.
  async oldPassword(site = new Site('old-password', ['n1', 'n2', 'w1', 'w2', 'w3'], { passwordOverlap: '1s' })) {
    const ownFile = join(directory, 'changing-password');
    writeFileSync(ownFile, `${PASSWORD}\n`);
    site.options = { ...site.options, passwordFile: ownFile };
    const [n1, n2] = await site.begin();
    const learner = site.add('n3');
    site.launch(learner, '--learner');
    await site.waitFor('the learner is ready', async () => (await statusOf(learner)).ready);
    await Promise.all([n1.job.stop(), n2.job.stop()]);
    await site.waitFor('a witness leads', async () => (await statusOf(learner)).leader[0] === 'w');
    await site.write(learner, 1);

    const logIn = (password) => withClient(learner.port, { retryStrategy: null, enableReadyCheck: false },
      (client) => client.auth(password).catch((error) => error.message));
    writeFileSync(ownFile, 'another-test-password\n');
    await site.waitFor('the new password works', async () => await logIn('another-test-password') === 'OK');
    await site.waitFor('the old password has ended', async () => /^WRONGPASS/.test(await logIn(PASSWORD)));
    return site;
  },

  // A learner never leads. So with only witnesses as voters, one of these leads for good.
  async leading(site = new Site('leading', ['n1', 'n2', 'w1', 'w2', 'w3'], { follower: 'moved' })) {
    const [n1, n2, w1] = await site.begin();
    const learner = site.add('n3');
    const { client } = learner;
    site.launch(learner, '--learner');
    await site.waitFor('the learner is ready', async () => (await statusOf(learner)).ready);
    await Promise.all([n1.job.stop(), n2.job.stop()]);
    await site.waitFor('a witness leads', async () => (await statusOf(learner)).leader[0] === 'w');
    await site.write(learner, 5);

    assert.deepEqual(await client.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'mymaster'),
      ['127.0.0.1', String(learner.port)]);
    assert.equal((await client.role())[0], 'master');
    assert.match(JSON.stringify(await client.hello(2)), /"role","master"/);
    await checkNoWitnessIsNamed(site, learner);
    await assert.rejects(client.call('FAIRLEAD', 'TRANSFER'), /the witness w\d takes no clients/);

    await client.set('brief', 1, 'PX', 50);
    await site.waitFor('the key is freed unasked', async () => /expired_keys:1\b/.test(await client.info('stats')));
    assert.equal(await client.blpop('empty', 0.05), null);
    const backup = join(site.root, 'backup');
    for (const words of [['cli', 'set', 'k', 'v'], ['bench', '--count', '20', '--keys', '5', '--clients', '1'],
      ['snapshot'], ['backup', 'save', backup], ['export', `${backup}.rdb`],
      ['import', `${backup}.rdb`, '--replace']]) {
      const where = ['--node', `127.0.0.1:${learner.port}`, '--password-file', passwordFile, '--timeout', '60s'];
      await program.must(...(words[0] === 'cli' ? ['cli', ...where, ...words.slice(1)] : [...words, ...where]));
    }

    // A data node without a disk joins through the learner, and takes the leadership.
    rmSync(n1.dir, { recursive: true });
    site.founders = [...site.founders, learner];
    site.launch(n1);
    await site.waitFor('n1 leads', async () => (await statusOf(w1)).leader === 'n1');
    await site.checkWrites(n1);
    await site.waitFor('the learner redirects again', () => client.set('k', 'v').catch((error) => error)
      .then((error) => error.message?.endsWith(`:${n1.port}`)));
    return site;
  },
};

for (const [name, run] of Object.entries(cases)) {
  if (only && name !== only) continue;
  await (await run()).end();
  console.log(`ok ${name}`);
}
