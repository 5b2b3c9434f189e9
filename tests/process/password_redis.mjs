// password_redis.mjs BINARY --port BASE - a node with a password file treats the passwords of the default user as a
// Redis with `requirepass` does.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';

import { exchange, runScenarios } from './login_site.mjs';
import { give } from './password_files.mjs';
import { Connection } from './redis_compare.mjs';

const hashOf = (password) => createHash('sha256').update(password).digest('hex');

// A step is a whole command, or the rules of ACL SETUSER default.
const SEQUENCES = [
  ['>new', '>new', '>old', '<missing', '<old', '<old', '>old', '<new'],
  ['>new', '<new', '>new >other', `!${hashOf('old')}`, 'nopass', '>new'],
  ['>new', 'resetpass >other', '>new', 'nopass >old'],
  ['CONFIG SET requirepass other', '>new', '<missing', '<old', '<other', 'CONFIG SET requirepass ',
    'CONFIG SET requirepass old'],
];

async function describe(admin, server, step) {
  const command = step.startsWith('CONFIG') ? step : `ACL SETUSER default ${step}`;
  const [reply, ...users] = await exchange(admin, command, 'ACL GETUSER default', 'ACL LIST');
  const logins = await Promise.all(['AUTH old', 'AUTH new', 'AUTH other', 'GET a'].map((line) => server.ask(line)));
  return [reply[0], ...users, ...logins];
}

async function logIn(server) {
  const admin = await Connection.open(server.address);
  await exchange(admin, 'AUTH old');
  return admin;
}

async function compareWithRedis(site) {
  const [node, redis] = site.all;
  site.options = { bootstrap: true };
  await give([node], 'old');
  for (const steps of SEQUENCES) {
    redis.job = site.serve(`redis-server --bind 127.0.0.1 --port ${redis.port} --save '' --requirepass old`);
    await site.startAll([node]);
    await redis.waitUntil('listens', () => redis.ask('PING').catch(() => false));
    const [ours, theirs] = await Promise.all([node, redis].map(logIn));
    for (const step of steps)
      assert.deepEqual(await describe(ours, node, step), await describe(theirs, redis, step), `${step} of ${steps}`);
    await site.killAll();
    site.remove(node.name);
  }
}

if (!/v=7\.0\./.test(spawnSync('redis-server', ['--version']).stdout)) {
  console.log('skipped: the whole test, because there is no redis-server 7.0');
  process.exit(77);
}
await runScenarios(compareWithRedis);
