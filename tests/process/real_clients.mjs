// Unmodified client libraries, each in every way it knows to connect, on three real nodes, while nodes go away under
// them.
//
//   node real_clients.mjs BINARY HIREDIS_COUNTER [--port 22000] [--pause MS] [--table] [--only WORD]
//                         [--moved | --members]
//
// An application for each library and way increments a counter of its own, one call after the other. Meanwhile each
// node is stopped and started in its turn. At the end each counter is what was acknowledged: nothing that a node
// refused was done. Then the same again, while the leader is killed, and each node that an application is connected
// to: the counters lie between the acknowledged increments and these plus the tries that ended in an error that leaves
// the outcome open. Who repeats behind ONCE gets no such error, and its counter is exact. Before that, redis-cli and
// redis-benchmark in their modes. --pause is how long a node is away. --moved: nodes with --follower moved, and only
// the ways that can follow.
//
// --members: instead of all that, the cluster grows from three nodes to seven. Then it shrinks again, while the
// applications know all seven, and are connected to one that goes. Again nothing that ended in an error was done.
//
// --table does everything, and prints a table of failover times, which are not checked. Each cell has the errors that
// the application got, and its longest time without a reply; it waits 5 ms between calls. The columns:
//
//   All restarted      each node was stopped (SIGTERM) and started in turn
//   3 to 7 nodes       four nodes were added, and one of these became the leader
//   Back to 3          these four were removed, the leader first
//   Leader killed      SIGKILL to the leader
//   Its node killed    SIGKILL to the node that the application is connected to
//   Counter            after the kills. "+1 of 2 unknown": two increments had an unknown outcome, and one was executed
//
// An error in the first three columns occurs when a node closes the connection just as the library sends a command. In
// the rows, "standalone" knows one node and waits while it is down, "list" tries the addresses in turn, and "with ONCE"
// repeats each command until it is answered, through Sentinel or hiredis' list. To run it by hand:
//
//   (cd tests/process && npm ci) && cmake --build build --target process-tests
//   node tests/process/real_clients.mjs build/fairlead build/tests/hiredis_counter --table
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs, promisify } from 'node:util';
import Redis from 'ioredis';
import { createCluster, createSentinel } from 'redis';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { needPackages } from './needs.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

needPackages('redis-tools', 'python3-redis');

const run = promisify(execFile);
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const inAllWays = (library) => ['standalone', 'sentinel', 'cluster'].map((way) => `${library}/${way}`);
// Longer than anything here takes on a busy machine; without it what hangs would say nothing.
const PATIENCE_MS = 60000;
const PYTHON = '/usr/bin/python3'; // Debian's, which has Debian's python3-redis.

// ------------------------------------------------------------------------------------------------------ tools

async function cli(port, words, input) {
  const child = run('redis-cli', ['-p', String(port), ...words], { timeout: 20000, maxBuffer: 1 << 26 });
  if (input !== undefined) child.child.stdin.end(input);
  return (await child).stdout;
}

// Runs a program that does not end by itself until it has printed what matches.
async function watch(program, words, pattern) {
  const job = start(program, words, { stderr: 'inherit', timeout: PATIENCE_MS / 2 });
  job.child.stdout.on('data', () => pattern.test(job.stdout) && job.child.kill());
  await job.ended;
  assert.match(job.stdout, pattern);
}

const encode = (words) =>
  `*${words.length}\r\n${words.map((word) => `$${Buffer.byteLength(word)}\r\n${word}\r\n`).join('')}`;

const toolChecks = {
  async 'redis-cli'(cluster) {
    assert.equal(await cli(cluster.ports[0], ['set', 'cli:1', 'x']), 'OK\n');
    assert.equal(await cli(cluster.ports[1], ['get', 'cli:1']), 'x\n');
  },
  async 'redis-cli -c'(cluster) {
    for (const follower of ['moved', 'forward']) {
      for (const port of cluster.ports) await cli(port, ['config', 'set', 'follower', follower]);
      for (const port of cluster.ports) {
        assert.equal(await cli(port, ['-c', 'set', 'cli:c', String(port)]), 'OK\n');
        assert.equal(await cli(port, ['-c', 'get', 'cli:c']), `${port}\n`);
      }
    }
  },
  async 'redis-cli --pipe'(cluster) {
    const input = Array.from({ length: 1000 }, (_, k) => encode(['SET', `pipe:${k}`, String(k)])).join('');
    assert.match(await cli(cluster.ports[1], ['--pipe'], input), /errors: 0, replies: 1000/);
    assert.equal(await cli(cluster.ports[2], ['get', 'pipe:999']), '999\n');
  },
  async 'redis-cli --scan'(cluster) {
    const keys = (await cli(cluster.ports[2], ['--scan', '--pattern', 'pipe:*'])).trim().split('\n');
    assert.equal(new Set(keys).size, 1000);
  },
  async 'redis-cli --stat'(cluster) {
    const words = ['-oL', 'redis-cli', '-p', String(cluster.ports[0]), '--stat', '-i', '0.2'];
    await watch('stdbuf', words, /^10\d\d +\d/m);
  },
  async 'redis-cli --latency'(cluster) {
    const text = await cli(cluster.ports[1], ['--latency', '-i', '0.3', '--raw']);
    assert.match(text, /^\d+ \d+ [\d.]+ \d+/);
  },
  async 'redis-cli --bigkeys'(cluster) {
    assert.match(await cli(cluster.ports[1], ['--bigkeys']), /Biggest string found/);
  },
  async 'redis-cli -3'(cluster) {
    assert.match(await cli(cluster.ports[0], ['-3', 'hello']), /proto" => \(integer\) 3|proto 3/);
    assert.equal(await cli(cluster.ports[1], ['-3', 'config', 'get', 'save']), 'save \n');
  },
  async 'redis-cli, MULTI'(cluster) {
    const text = await cli(cluster.ports[1], [], 'MULTI\nSET cli:m 1\nINCR cli:m\nEXEC\n');
    assert.equal(text, 'OK\nQUEUED\nQUEUED\nOK\n2\n');
  },
  async 'redis-cli --cluster check'(cluster) {
    const { stdout } = await run('redis-cli', ['--cluster', 'check', `127.0.0.1:${cluster.ports[1]}`]);
    assert.match(stdout, /All 16384 slots covered/);
  },
  async 'redis-benchmark'(cluster) {
    // Not --cluster: it wants at least two masters.
    const tests = ['-p', String(cluster.ports[1]), '-t', 'set,get,incr,mset', '-n', '2000', '-c', '10', '-q'];
    const { stdout, stderr } = await run('redis-benchmark', tests, { timeout: 120000 });
    for (const name of ['SET', 'GET', 'INCR', 'MSET'])
      assert.match(stdout, new RegExp(`${name}.*: [1-9][0-9.]* requests per second`), stdout + stderr);
    assert.doesNotMatch(stdout + stderr, /error/i);
  },
};

const libraryChecks = {
  async 'ioredis, a follower through Sentinel'(cluster) {
    const sentinels = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
    const redis = new Redis({ sentinels, name: 'mymaster', role: 'slave' });
    assert.equal(await redis.get('cli:1'), 'x');
    assert.notEqual(redis.stream.remotePort, cluster.ports[cluster.names.indexOf((await cluster.leader()).name)]);
    redis.disconnect();
  },
  async 'redis, followers through Sentinel'(cluster) {
    const sentinelRootNodes = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
    const sentinel = createSentinel({ name: 'mymaster', sentinelRootNodes, replicaPoolSize: 1 });
    await sentinel.connect();
    assert.equal(await sentinel.get('cli:1'), 'x');
    await sentinel.destroy();
  },
  async 'redis, followers of a cluster'(cluster) {
    const rootNodes = cluster.ports.map((port) => ({ socket: { host: '127.0.0.1', port } }));
    const client = await createCluster({ rootNodes, useReplicas: true }).connect();
    for (let k = 0; k < 6; k++) assert.equal(await client.get('cli:1'), 'x');
    client.destroy();
  },
  async 'ioredis, followers of a cluster'(cluster) {
    const client = new Redis.Cluster(
      cluster.ports.map((port) => ({ host: '127.0.0.1', port })),
      { scaleReads: 'slave' },
    );
    for (let k = 0; k < 6; k++) assert.equal(await client.get('cli:1'), 'x');
    client.disconnect();
  },
};

// A transaction that is repeated with the same token is not executed again.
const TRANSACTION = `
import sys, redis
pipeline = redis.Redis(port=int(sys.argv[1])).pipeline(transaction=False)
for name, *words in [("MULTI",), ("INCR", "once:py"), ("DEL", "none"), ("ONCE", "py", "EXEC")]:
    pipeline.execute_command(name.encode(), *words)
print(pipeline.execute()[-1])`;

const onceChecks = {
  async 'ioredis, a transaction behind ONCE'(cluster) {
    for (const port of cluster.ports) {
      const redis = connect(port);
      const replies = await redis.pipeline().call('MULTI').incr('once:io').call('ONCE', 'io', 'EXEC').exec();
      assert.deepEqual(replies.at(-1), [null, [1]]);
      redis.disconnect();
    }
  },
  async 'redis, a transaction behind ONCE'(cluster) {
    const sentinelRootNodes = cluster.ports.map((port) => ({ host: '127.0.0.1', port }));
    const sentinel = await createSentinel({ name: 'mymaster', sentinelRootNodes }).connect();
    for (let k = 0; k < 3; k++) {
      const calls = sentinel.multi().addCommand(false, ['MULTI']).incr('once:node');
      const replies = await calls.addCommand(false, ['ONCE', 'node', 'EXEC']).execAsPipeline();
      assert.deepEqual(replies.at(-1), [1]);
    }
    await sentinel.destroy();
  },
  async 'redis-py, a transaction behind ONCE'(cluster) {
    for (const port of cluster.ports)
      assert.equal((await run(PYTHON, ['-c', TRANSACTION, String(port)])).stdout, '[1, 0]\n');
  },
};

// The promise's value; or after PATIENCE_MS an error that says what was waited for, with what `tell` returns.
async function within(what, promise, tell = () => '') {
  let timer;
  const late = new Promise((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: nothing for ${PATIENCE_MS / 1000} s. ${tell()}`)), PATIENCE_MS);
  });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

async function checkTools(cluster) {
  for (const [name, check] of Object.entries({ ...toolChecks, ...libraryChecks, ...onceChecks })) {
    await within(name, check(cluster)).catch((error) => {
      error.message = `${name}: ${error.message}`;
      throw error;
    });
  }
}

// ------------------------------------------------------------------------------------------------------ faults

// Which node each application talks to: where its name did something last.
async function findConnections(cluster) {
  const found = new Map();
  for (const port of cluster.ports) {
    const list = await cli(port, ['client', 'list']).catch(() => '');
    for (const line of list.split('\n')) {
      const field = (name) => new RegExp(`\\b${name}=(\\S*)`).exec(line)?.[1];
      const [name, idle] = [field('name'), Number(field('idle'))];
      if (name && /^(incr|incrby|set)$/.test(field('cmd')) && !(found.get(name)?.idle <= idle))
        found.set(name, { idle, port });
    }
  }
  return found;
}

async function kill(cluster, node, pauseMs) {
  process.kill(node.pid, 'SIGKILL');
  await sleep(pauseMs);
  await cluster.start(node.name);
}

// Each function does one thing after the other to the nodes, and returns them: { name, from, to, port, connections },
// and isOrderly if no outcome is unknown then.

async function restartAll(cluster) {
  const from = Date.now();
  // The leader first: the subscribers of watchEvents() end with their nodes, and one must hear of the new leader.
  const { name: first } = await cluster.awaitLeader();
  for (const name of new Set([first, ...cluster.names])) {
    await cluster.must('stop', name, '--dir', cluster.directory);
    await cluster.start(name);
  }
  return [{ name: 'restarted', isOrderly: true, from, to: Date.now() }];
}

// Who connects after this finds the last node as the leader.
async function grow(cluster) {
  const from = Date.now();
  for (const size of [5, 7]) await cluster.resize(size);
  await cluster.must('leader', 'move', cluster.names.at(-1), '--dir', cluster.directory);
  return [{ name: 'grown', isOrderly: true, from, to: Date.now() }];
}

async function shrink(cluster) {
  const from = Date.now();
  await cluster.resize(3);
  return [{ name: 'shrunk', isOrderly: true, from, to: Date.now() }];
}

async function killAll(cluster, pauseMs) {
  const faults = [];
  const during = async (name, node, act) => {
    const fault = { name, port: cluster.ports[cluster.names.indexOf(node.name)], from: Date.now() };
    fault.connections = await findConnections(cluster);
    await act(node);
    await sleep(pauseMs);
    faults.push({ ...fault, to: Date.now() });
  };
  await during('killed', await cluster.awaitLeader(), (node) => kill(cluster, node, pauseMs));
  for (const name of cluster.names)
    await during('its node', await cluster.node(name), (node) => kill(cluster, node, pauseMs));
  return faults;
}

// ----------------------------------------------------------------------------------------------------- results

// `redis` may forget a call that was on its way through Sentinel (5.9); with others that is our fault: a node always
// answers.
const isForgotten = ({ error }) => error?.startsWith('nothing for');
const mayForget = (name) => name === 'redis/sentinel';
// It also closes its connection when it hears of another leader, with a call on its way or without.
const isDropped = (error) => error.includes('Disconnects client');
// redis-py leaves out the word LOADING.
const DEFINITE = /^(\w+Error: )?(CLUSTERDOWN|TRYAGAIN|LOADING|n\d \w+ its log)/;
const NOT_SENT = /^(MasterNotFoundError|ConnectionError: Error 111 connecting)/; // These errors are redis-py's.
const isDefinite = (error) => DEFINITE.test(error) || NOT_SENT.test(error);
// An application that gave up by itself, as on a busy machine, does not know what the node answered.
const GIVEN_UP = /^Command timed out/;

// Errors, and the longest time without an answer, in milliseconds.
function measure({ tries }, fault) {
  const errors = tries.filter((attempt) => attempt.error && attempt.t >= fault.from && attempt.t <= fault.to);
  const done = tries.filter((attempt) => !attempt.error).map((attempt) => attempt.t);
  let gap = 0;
  for (let k = 1; k < done.length; k++)
    if (done[k] >= fault.from && done[k - 1] <= fault.to) gap = Math.max(gap, done[k] - done[k - 1]);
  return { errors: errors.length, gap };
}

// By the fault's name.
function measureAll(application, faults) {
  const isConcerned = ({ connections, port }) => !connections || connections.get(application.name)?.port === port;
  const times = {};
  for (const fault of faults)
    if (fault.name !== 'its node' || isConcerned(fault)) times[fault.name] ??= measure(application, fault);
  return times;
}

function judge(application, faults, final) {
  const { name, tries } = application;
  const isOrderly = faults.some((fault) => fault.isOrderly);
  const errors = tries.map((attempt) => attempt.error).filter(Boolean);
  const acknowledged = tries.length - errors.length;
  const unknown = errors.filter((error) => !isDefinite(error)).length;
  const dropped = mayForget(name) ? errors.filter(isDropped).length : 0;
  const givenUp = errors.filter((error) => GIVEN_UP.test(error)).length;
  return {
    name,
    final,
    acknowledged,
    unknown,
    times: measureAll(application, faults),
    isRight:
      final >= acknowledged &&
      final <= acknowledged + (isOrderly ? dropped + givenUp : unknown) &&
      !(isOrderly && errors.some((error) => error.includes('outcome unknown'))) &&
      (mayForget(name) || !tries.some(isForgotten)),
    samples: [...new Set(errors.map((error) => error.slice(0, 90)))].slice(0, 5),
  };
}

const library = {
  ioredis: 'ioredis 5',
  redis: '`redis` for Node 5',
  'redis-py': 'redis-py 4 (Debian)',
  hiredis: 'hiredis (Debian)',
};

const columns = {
  restarted: 'All restarted',
  grown: '3 to 7 nodes',
  shrunk: 'Back to 3',
  killed: 'Leader killed',
  'its node': 'Its node killed',
};

// Of one application, in all that was done to the nodes.
function printRow(results) {
  const told = (value) => (value ? `${value.errors}, ${(value.gap / 1000).toFixed(1)} s` : '-');
  const [first, second] = results[0].name.split('/');
  const way = second === 'once' ? 'with ONCE' : second;
  const times = Object.assign({}, ...results.map((result) => result.times));
  const { final, acknowledged, unknown } = results.find((result) => 'killed' in result.times);
  const counter = final === acknowledged ? 'equal' : `+${final - acknowledged} of ${unknown} unknown`;
  const cells = [library[first], way, ...Object.keys(columns).map((name) => told(times[name])), counter];
  console.log(`| ${cells.join(' | ')} |`);
}

function printTable(results) {
  const heads = ['Library', 'Way', ...Object.values(columns), 'Counter'];
  console.log(`| ${heads.join(' | ')} |`);
  console.log('|---'.repeat(heads.length) + '|');
  for (const name of new Set(results.map((result) => result.name)))
    printRow(results.filter((result) => result.name === name));
}

// -------------------------------------------------------------------------------------------------------- main

const local = (name) => new URL(name, import.meta.url).pathname;

// Programs that count, each for some applications, until their input ends.
const programs = ({ counter, ports, run: name }) => [
  {
    names: ['ioredis', 'redis'].flatMap((one) => [...inAllWays(one), `${one}/once`]),
    words: (names) => [process.execPath, local('node_clients.mjs'), name, ports, ...names],
  },
  ...['hiredis/list', 'hiredis/once'].map((only) => ({
    names: [only],
    words: () => [counter, ports, `${name}:${only}`, only],
  })),
  {
    names: [...inAllWays('redis-py'), 'redis-py/once'],
    words: (names) => [PYTHON, local('real_clients.py'), name, ports, ...names],
  },
];

const since = (time) => (time === undefined ? 'never answered' : `silent for ${(Date.now() - time) / 1000} s`);

// What each application did: { name, key, tries: [{ t, error? }] }, with t in milliseconds since 1970.
class Applications {
  constructor(options) {
    Object.assign(this, { list: new Map(), children: [], ends: [] });
    for (const { names, words } of programs(options)) {
      const wanted = names.filter((name) => name.includes(options.only));
      if (wanted.length > 0) this.add(options.run, wanted, words(wanted));
    }
  }

  add(runName, names, [program, ...words]) {
    for (const name of names) this.list.set(name, { name, key: `${runName}:${name}`, tries: [] });
    const { child, ended } = start(program, words, { stdin: 'pipe', stderr: 'inherit' });
    createInterface({ input: child.stdout }).on('line', (line) => {
      const { app = names[0], ...attempt } = JSON.parse(line);
      this.list.get(app).tries.push(attempt);
    });
    this.children.push(child);
    this.ends.push(ended.then((code) => assert.equal(code, 0, `${program} exited with ${code}`)));
  }

  // Returns once each has done something.
  async begun() {
    let isLate = false;
    const wait = async () => {
      while (!isLate && [...this.list.values()].some(({ tries }) => tries.length < 10))
        await Promise.race([sleep(50), ...this.ends]);
    };
    await within('the first counts', wait(), () => this.tell()).finally(() => (isLate = true));
  }

  // Returns once nothing is on its way any more.
  async end() {
    this.children.forEach((child) => child.stdin.end());
    await within('the last counts', Promise.all(this.ends), () => this.tell());
  }

  // How long each has been silent.
  tell() {
    const silence = ({ name, tries }) => `${name} ${tries.length} tries, ${since(tries.at(-1)?.t)}`;
    return [...this.list.values()].map(silence).join('; ');
  }
}

async function count(cluster, harm, { counter, only, pauseMs }) {
  // So that who knows one node only has one that stays, and who has a list begins with one that goes.
  const ports = harm === shrink ? cluster.ports.reverse() : cluster.ports;
  const applications = new Applications({ run: `count:${Date.now()}`, ports: ports.join(','), counter, only });
  await applications.begun();
  const events = await within('the subscriptions', watchEvents(cluster));
  const faults = await harm(cluster, pauseMs);
  await applications.end();
  assert.match(events.end(), /^mymaster 127\.0\.0\.1 \d+ 127\.0\.0\.1 \d+$/m, 'no +switch-master was published');
  const results = [];
  for (const application of applications.list.values()) {
    const values = await Promise.all(cluster.ports.map((port) => cli(port, ['-c', 'get', application.key])));
    assert.equal(new Set(values).size, 1, `${application.name}: the nodes disagree: ${values}`);
    results.push(judge(application, faults, Number(values[0])));
  }
  return results;
}

// A subscriber on each node; whoever's node is killed hears no more.
async function watchEvents(cluster) {
  const jobs = cluster.ports.map((port) => start('redis-cli', ['-p', String(port), 'subscribe', '+switch-master']));
  await until('the subscriptions', () => jobs.every((job) => job.stdout));
  return {
    end() {
      jobs.forEach((job) => job.child.kill());
      return jobs.map((job) => job.stdout).join('');
    },
  };
}

async function main() {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      port: { type: 'string', default: '22000' },
      pause: { type: 'string', default: process.env.FL_TEST_LONG === '1' ? '6000' : '1200' },
      table: { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      moved: { type: 'boolean', default: false },
      members: { type: 'boolean', default: false },
    },
  });
  const [binary, counter] = positionals;
  const directory = fs.mkdtempSync(path.join(os.tmpdir(), 'fairlead-clients-'));
  const cluster = new Cluster({
    binary,
    directory: path.join(directory, 'cluster'),
    size: 3,
    port: Number(values.port),
  });
  const changes = [grow, shrink];
  const harms = values.members ? changes : [restartAll, killAll, ...(values.table ? changes : [])];
  const only = values.moved ? '/cluster' : values.only;
  if (values.moved) process.env.FAIRLEAD_FOLLOWER = 'moved';
  try {
    await cluster.up();
    if (!values.moved && !values.members) await checkTools(cluster);
    const options = { counter, only, pauseMs: Number(values.pause) };
    const results = [];
    for (const harm of harms) results.push(...(await count(cluster, harm, options)));
    if (values.table) printTable(results);
    const wrong = results.filter((result) => !result.isRight);
    assert.deepEqual(wrong, [], 'counters that are not what was acknowledged, or calls that nobody answered');
    assert.ok(results.every((result) => result.acknowledged > 0), 'an application got nothing done');
    if (!values.table) console.log(`ok: ${results.length / harms.length} applications, all counters are right`);
  } catch (error) {
    // For whoever reads that an application hangs: who is connected where.
    for (const port of cluster.ports) console.error(port, await cli(port, ['client', 'list']).catch(String));
    throw error;
  } finally {
    await cluster.down();
    fs.rmSync(directory, { recursive: true, force: true });
  }
}

await main();
