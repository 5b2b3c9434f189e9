// What applications in Node.js are built from, on a cluster of three whose leader dies meanwhile: sessions
// (connect-redis), rate limits (rate-limit-redis), locks (redlock), and a leader board in a sorted set.
//
//   node applications.mjs BINARY [--port N]
//
// Each of three web servers has another node. Exit: 0 as it should be, 1 not, 2 usage.
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { RedisStore as SessionStore } from 'connect-redis';
import express from 'express';
import { rateLimit } from 'express-rate-limit';
import session from 'express-session';
import { RedisStore as LimitStore } from 'rate-limit-redis';
import Redlock from 'redlock';
import { Cluster } from './cluster.mjs';
import { connect, connectNodeRedis } from './connect.mjs';

const [binary, option, value] = process.argv.slice(2);
if (!binary || (option && option !== '--port')) {
  console.error('usage: node applications.mjs BINARY [--port N]');
  process.exit(2);
}
const directory = mkdtempSync(join(tmpdir(), 'fairlead-applications-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port: Number(value ?? 21800) });
const LIMIT = 10;
const clients = [];
const servers = [];
const sites = []; // The address of each web server.

// A web server that knows one node alone.
async function serve(port) {
  const client = await connectNodeRedis(port, { socket: { reconnectStrategy: undefined } }); // The library's default.
  clients.push(client);
  const app = express();
  const limits = new LimitStore({ sendCommand: (...words) => client.sendCommand(words), prefix: 'limit:' });
  app.use('/limited', rateLimit({ windowMs: 60000, limit: LIMIT, store: limits, legacyHeaders: false }));
  app.get('/limited', (request, response) => response.send('welcome'));
  const store = new SessionStore({ client, prefix: 'session:', ttl: 600 });
  app.use(session({ store, secret: 'cat', resave: false, saveUninitialized: false }));
  app.get('/login/:name', (request, response) => {
    request.session.name = request.params.name;
    response.send('in');
  });
  app.get('/who', (request, response) => response.send(request.session.name ?? 'nobody'));
  app.get('/logout', (request, response) => request.session.destroy(() => response.send('out')));
  app.get('/count', (request, response) => store.length().then((count) => response.send(String(count))));
  const server = await new Promise((resolve) => {
    const made = app.listen(0, '127.0.0.1', () => resolve(made));
  });
  servers.push(server);
  sites.push(`http://127.0.0.1:${server.address().port}`);
}

async function ask(site, path, cookie) {
  const response = await fetch(sites[site] + path, { headers: cookie ? { cookie } : {} });
  const [given] = (response.headers.get('set-cookie') ?? '').split(';');
  return { status: response.status, text: await response.text(), cookie: given || cookie };
}

// Who asks too often is refused, whichever server is asked.
async function limits() {
  const answers = await Promise.all(Array.from({ length: 3 * LIMIT }, (_, k) => ask(k % 3, '/limited')));
  assert.equal(answers.filter(({ status }) => status === 200).length, LIMIT);
  assert.equal(answers.filter(({ status }) => status === 429).length, 2 * LIMIT);
}

async function sessions(lost) {
  const [first, second] = [0, 1, 2].filter((site) => site !== lost);
  const { cookie } = await ask(first, '/login/ann');
  assert.equal((await ask(second, '/who', cookie)).text, 'ann');
  assert.equal((await ask(second, '/who')).text, 'nobody');
  assert.equal((await ask(second, '/logout', cookie)).text, 'out');
  assert.equal((await ask(first, '/who', cookie)).text, 'nobody');
}

// A counter that is read and written in two steps counts right if the lock excludes.
async function locks(ports) {
  const masters = ports.map((port) => connect(port));
  clients.push(...masters.map((master) => ({ destroy: () => master.disconnect() })));
  await masters[0].set('counter', 0);
  const count = async (master) => {
    const locker = new Redlock([master], { retryCount: -1, retryDelay: 10, retryJitter: 10 });
    for (let turn = 0; turn < 10; turn++) {
      const lock = await locker.lock('lock:counter', 5000);
      await master.set('counter', Number(await master.get('counter')) + 1);
      await (turn % 2 ? lock : await lock.extend(5000)).unlock();
    }
  };
  await Promise.all([...masters, ...masters].map(count));
  assert.equal(await masters[0].get('counter'), String(20 * masters.length));
}

// All points arrive; the ranks follow from them.
async function board(lost) {
  const players = Array.from({ length: 50 }, (_, k) => `player ${String(k).padStart(2, '0')}`);
  const [first, second] = clients.filter((_, k) => k !== lost);
  await Promise.all(players.map((name, k) => (k % 2 ? first : second).zAdd('board', { score: 100, value: name })));
  await Promise.all(players.map((name, k) => (k % 2 ? second : first).zIncrBy('board', k / 4, name)));
  const best = await second.zRangeWithScores('board', 0, 2, { REV: true });
  assert.deepEqual(best, [
    { value: 'player 49', score: 112.25 },
    { value: 'player 48', score: 112 },
    { value: 'player 47', score: 111.75 },
  ]);
  const rank = await first.zRevRank('board', 'player 40');
  assert.equal(rank, 9);
  const around = await first.zRange('board', rank - 1, rank + 1, { REV: true });
  assert.deepEqual(around, ['player 41', 'player 40', 'player 39']);
  assert.equal(await second.zCount('board', 110, '+inf'), 10);
  await second.zRemRangeByRank('board', 0, -11);
  assert.equal(await first.zCard('board'), 10);
}

try {
  await cluster.up();
  for (const port of cluster.ports) await serve(port);
  await limits();
  await sessions();
  const { cookie } = await ask(0, '/login/bob');
  const { name, pid } = await cluster.awaitLeader();
  const lost = cluster.names.indexOf(name);
  process.kill(pid, 'SIGKILL');
  const left = [0, 1, 2].filter((site) => site !== lost);
  assert.equal((await ask(left[0], '/who', cookie)).text, 'bob');
  assert.equal((await ask(left[1], '/count')).text, '1');
  await sessions(lost);
  await locks(left.map((site) => cluster.ports[site]));
  await board(lost);
  console.log('sessions, limits, locks and ranks are right');
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  for (const client of clients) client.destroy();
  for (const server of servers) server.close();
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
