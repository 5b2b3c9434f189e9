// Checks the table tests/rights/commands.txt against a real Redis 7.0 and a Fairlead cluster: each key of each command
// with a read-only user, a write-only user and a user to whom the key is foreign.
//
//   node rights.mjs REDIS FAIRLEAD      both are HOST:PORT; their databases are emptied
//
// Both servers must give the table's verdict, in the same words. Exit: 0 they do, 1 they do not.
import { readFileSync } from 'node:fs';
import { Connection, encode } from './redis_compare.mjs';

// All users have every right for the key and the channel "ok". `passes`: the marks for which the user may name "k".
const users = [
  { name: 'owner', rules: '~k &k', passes: '<read> <write> <both> <name> <channel> <pattern>' },
  { name: 'reader', rules: '%R~k', passes: '<read> <name>' },
  { name: 'writer', rules: '%W~k', passes: '<write> <name>' },
  { name: 'stranger', rules: '', passes: '' },
];
// In Redis, a read-only user can change a consumer group with XREADGROUP, and a write-only user can read entries with
// the other two. Fairlead allows neither.
const STRICTER = ['xreadgroup', 'xclaim', 'xautoclaim'];
const isMark = (word) => word.startsWith('<');
const problems = [];
let checks = 0;

async function ask(connection, words) {
  connection.send(encode(words));
  return String(await connection.receive());
}

async function must(connection, line) {
  const reply = await ask(connection, line.trim().split(' '));
  if (!'+:'.includes(reply[0])) throw new Error(`${line}: ${reply}`);
}

async function open(title, address) {
  const admin = await Connection.open(address);
  for (const user of users) await must(admin, `acl setuser ${user.name} on >pw +@all ~ok &ok ${user.rules}`);
  await must(admin, 'acl setuser careful on ~* &* +@all -@dangerous');
  const lines = (await ask(admin, ['command', 'list'])).split('\r\n');
  return { title, address, admin, commands: new Set(lines.filter((line) => /^[a-z]/.test(line))) };
}

async function close(server) {
  await must(server.admin, `acl deluser careful ${users.map((user) => user.name).join(' ')}`);
  for (const line of ['flushall', 'script flush']) await must(server.admin, line);
  server.admin.close();
}

// The server's refusal of a call; empty if the call is allowed.
async function dryRun(server, user, call) {
  const reply = await ask(server.admin, ['acl', 'dryrun', user, ...call]);
  if (reply.startsWith('-')) throw new Error(`${server.title}: acl dryrun ${user} ${call.join(' ')}: ${reply}`);
  return reply === '+OK\r\n' ? '' : reply;
}

// The same for a real call. It gets a connection of its own, because it may subscribe.
async function run(server, user, call) {
  const connection = await Connection.open(server.address);
  await must(connection, `auth ${user} pw`);
  const reply = await ask(connection, call);
  connection.close();
  return reply.startsWith('-NOPERM') ? reply : '';
}

async function check(servers, how, user, call, isAllowed) {
  const refusals = await Promise.all(servers.map((server) => how(server, user, call)));
  checks++;
  if (refusals.every((refusal) => refusal === refusals[0] && (refusal === '') === isAllowed)) return;
  const told = servers.map((server, k) => `${server.title}: ${JSON.stringify(refusals[k] || 'allowed')}`).join('; ');
  problems.push(`${how.name} of ${user}: ${call.join(' ')}: the table ${isAllowed ? 'allows' : 'denies'} it; ${told}`);
}

async function checkRow(servers, words, isDangerous) {
  const callWith = (at) => words.map((word, k) => (isMark(word) ? (k === at ? 'k' : 'ok') : word));
  await check(servers, dryRun, 'careful', callWith(0), !isDangerous);
  for (const user of users) {
    await check(servers, dryRun, user.name, callWith(0), true);
    for (const [at, mark] of [...words.entries()].filter(([, word]) => isMark(word))) {
      for (const how of [dryRun, run]) await check(servers, how, user.name, callWith(at), user.passes.includes(mark));
    }
  }
}

const redis = await open('Redis', process.argv[2]);
const fairlead = await open('Fairlead', process.argv[3]);
const listed = new Set();
const table = readFileSync(new URL('../rights/commands.txt', import.meta.url), 'utf8');
for (const line of table.split('\n').filter((text) => /^[^#]/.test(text))) {
  const words = line.replace(/^! /, '').split(' ');
  const name = fairlead.commands.has(`${words[0]}|${words[1]}`) ? `${words[0]}|${words[1]}` : words[0];
  listed.add(name).add(words[0]);
  const isShared = redis.commands.has(name) && !STRICTER.includes(name);
  await checkRow(isShared ? [redis, fairlead] : [fairlead], words, line.startsWith('!'));
}
for (const name of fairlead.commands) {
  if (!listed.has(name)) problems.push(`add a call of ${name} to tests/rights/commands.txt`);
}
await close(redis);
await close(fairlead);
const shared = [...fairlead.commands].filter((name) => redis.commands.has(name)).length;
for (const problem of problems) console.log(problem);
console.log(`rights: ${checks} checks of ${listed.size} commands, of which Redis has ${shared}: ${problems.length} differ`);
process.exit(problems.length === 0 && shared > 0 ? 0 : 1);
