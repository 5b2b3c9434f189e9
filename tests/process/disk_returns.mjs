// A server's directory is moved away and back, and its file system is frozen and thawed. The freeze needs root.
//
//   node disk_returns.mjs BINARY
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { createInterface } from 'node:readline';
import { serveLine } from './cluster.mjs';
import { Operator } from './operator.mjs';
import { Connection, encode } from './redis_compare.mjs';
import { until } from './until.mjs';

const site = new Operator(process.argv[2]);
const NODES = [0, 1, 2];
const portOf = (node) => 24360 + 3 * node;
const members = NODES.map((k) => `n${k}=127.0.0.1:${portOf(k) + 1}`);
const at = (node) => `--node 127.0.0.1:${portOf(node)} --password-file password --timeout 30s`;
const lineOf = (node, dir, passwordFile) => serveLine({
  name: `n${node}`, dir, port: portOf(node), members, passwordFile, busyPoll: 'off', segmentSize: '1MiB',
}).replace(/^fairlead/, site.fairlead);
const healthy = () => site.healthy(`fairlead status ${at(2)}`, 3);
const awaitLines = (job, text, count) => until(`${count} times "${text}"`, () => {
  assert.equal(job.child.exitCode, null, job.output);
  return job.output.split(text).length > count;
}, site.waiting);

// `fairlead cli` would go to the leader.
async function ask(node, ...words) {
  const connection = await Connection.open(`127.0.0.1:${portOf(node)}`);
  connection.send(Buffer.concat([encode(['AUTH', 'secret']), encode(words)]));
  const replies = `${await connection.receive()}${await connection.receive()}`;
  connection.close();
  return replies;
}

const awaitReply = (pattern, node, ...words) =>
  until(`${pattern} from n${node}`, async () => pattern.test(await ask(node, ...words)), site.waiting);

// This shell owns the mount. It thaws the file system when its input ends, so also if the test is killed.
const keeper = spawn('unshare', ['-m', 'sh', '-c', `trap '' PIPE; mkdir disk && truncate -s 300M image &&
  mkfs.ext4 -q image && mount -o loop image disk && echo mounted || exit
  while read -r option; do fsfreeze "$option" disk; echo $?; done; fsfreeze -u disk`],
{ cwd: site.directory, detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
const answers = createInterface({ input: keeper.stdout })[Symbol.asyncIterator]();

async function fsfreeze(option) {
  keeper.stdin.write(`${option}\n`);
  assert.equal((await answers.next()).value, '0');
}

async function answersWhileFrozen(job, round) {
  await site.must(`fairlead leader move n0 ${at(2)}`);
  await fsfreeze('-f');
  await site.must(`fairlead cli ${at(2)} set key value${round}`);
  await awaitLines(job, 'the disk hangs', round);
  await awaitReply(/raft_role:follower/, 0, 'INFO', 'raft');
  await fsfreeze('-u');
  await awaitLines(job, 'the disk no longer hangs', round);
  await healthy();
  assert.match(await ask(0, 'GET', 'key'), new RegExp(`value${round}`));
}

async function resumes(job, round, isDrained) {
  await site.must(`fairlead drain n1 ${isDrained ? '' : '--undo'} ${at(2)}`);
  fs.renameSync(site.path('n1'), site.path('moved'));
  await until('n1 misses its files', async () =>
    /"damaged":\s*true/.test((await site.run(`fairlead status ${at(2)} -o json`)).stdout), site.waiting);
  fs.renameSync(site.path('moved'), site.path('n1'));
  await awaitLines(job, ' runs: ', round + 1);
  await awaitReply(new RegExp(`raft_drained:${Number(isDrained)}`), 1, 'INFO', 'raft');
}

try {
  const canFreeze = (await answers.next()).value === 'mounted';
  const password = site.path('password');
  fs.writeFileSync(password, 'secret\n');
  const frozen = site.serve(canFreeze
    ? `nsenter -t ${keeper.pid} -m ${lineOf(0, site.path('disk/n0'), password)}` : lineOf(0, 'n0', password));
  const piped = site.serve(`bash -c 'exec "$@" 3< <(cat password)' - ${lineOf(1, 'n1', '/dev/fd/3')}`);
  site.serve(lineOf(2, 'n2', password));
  await healthy();
  await resumes(piped, 1, true);
  await resumes(piped, 2, false);
  await healthy();
  if (!canFreeze) console.log('skipped: a frozen file system, because no loop device can be mounted here');
  for (const round of canFreeze ? [1, 2] : []) await answersWhileFrozen(frozen, round);
} finally {
  keeper.stdin.destroy();
  await site.close();
}
