// Situations for advice.mjs in which a disk is full, slow or damaged.
import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { WAITING, execute } from './advice_site.mjs';
import { until } from './until.mjs';

const VALUE = 'x'.repeat(100000);

// Writes values of 100 KB until `isEnough` says so of the answer, or of the node's status.
async function fill(site, name, isEnough, value = VALUE) {
  const client = await site.openSocket(name);
  for (let count = 0; !(await isEnough(await client.ask('set', 'large', value))); count++) assert.ok(count < 1000);
  client.close();
}

async function full(site) {
  await site.found();
  for (const name of site.asked) site.fault(name, 'full');
  // If one follower had already made its next file, small values still fit when a large one is refused.
  for (const value of [VALUE, 'x'.repeat(5000), 'x'.repeat(500)])
    await fill(site, await site.leader(), (answer) => answer.includes('FL3005'), value);
  const verdict = /the disks? of n\d(, n\d)* (is|are) full, writes are refused/;
  await site.paste(await site.expect(5, verdict, 'status'), 'doctor', { code: 5 });
  await site.finding(4018, /(is|are) full[^]*free space on that disk/);
  for (const name of site.asked) site.mend(name, 'full');
  await site.healthy(4018);
}

async function noRoomForSnapshots(site) {
  site.fault('n2', 'free', 8192);
  await site.found();
  await fill(site, 'n1', () => true);
  await site.expect(0, /snapshot of entry/, 'snapshot');
  await site.finding(4025, /n2 has no space for another snapshot[^]*free space/);
  site.mend('n2', 'free');
  site.signal('n2', 'SIGHUP'); // Otherwise the node looks within ten seconds.
  await site.healthy(4025);
}

async function logIsNotCut(site) {
  site.options = ['--log-max', '8MiB'];
  site.fault('n1', 'unsaved');
  await site.found(['n1']);
  await fill(site, 'n1', (answer) => answer.includes('FL3005'));
  const advice = await site.finding(4005, /the log of n1 has[^]*permission denied[^]*run this twice/);
  assert.match(await site.paste(await site.expect(1, /taken no snapshot/, 'snapshot'), 'events'), /permission denied/);
  await site.finding(4057, /the last snapshot of n1 has failed[^]*permission denied[^]*take a snapshot/, [4008]);
  await site.expect(1, /taken no snapshot[^]*--from-memory/, 'backup', 'save', site.path('a.backup'));
  site.mend('n1', 'unsaved');
  for (const round of [1, 2]) assert.match(await site.paste(advice, 'snapshot'), /snapshot of entry/, `round ${round}`);
  await site.healthy(4005, 4057);
}

async function snapshotFails(site) {
  site.fault('n2', 'unsaved');
  await site.found();
  await site.run('snapshot');
  const advice = await site.finding(4057, /the last snapshot of n2 has failed[^]*permission denied/, [4008]);
  await site.expect(5, /degraded: snapshots fail; 3 of 3 up/, 'status');
  assert.match((await site.cli('n2', 'fairlead', 'status')).stdout, /"health":"degraded: n2 could not save/);
  assert.match(await site.paste(advice, 'events'), /permission denied/);
  site.mend('n2', 'unsaved');
  await site.paste(advice, 'snapshot');
  await site.healthy(4057);
}

// A node that is still saving one snapshot skips the marker of the next.
async function busyWithEarlierSnapshot(site) {
  await site.found();
  const leader = await site.leader();
  const [follower] = await site.followers();
  const saved = () => site.log(leader).split('saved a snapshot').length;
  const before = saved();
  site.fault(follower, 'saving');
  await site.cli(leader, 'save');
  const taking = site.run('snapshot');
  await until('two more snapshots', () => saved() === before + 2, WAITING);
  site.mend(follower, 'saving');
  const { code, text } = await taking;
  assert.equal(code, 0, text);
}

// An election takes longer than the default time-outs of a login and of `leader move`, and a write longer than a stop.
async function slow(site) {
  site.options = ['--election-timeout', '1000'];
  await site.found();
  const leader = await site.leader();
  const [follower] = await site.followers();
  for (const name of site.asked) site.fault(name, 'slow', 2000);
  await site.answer(leader, 'set', 'key', 'value');
  await site.finding(4006, /the disk of n3 is slow[^]*what else uses this disk/, [4016]);
  const term = async () => JSON.parse((await site.cli(follower, 'fairlead', 'status')).stdout).term;
  const before = await term();
  const moving = site.run('leader', 'move', follower);
  await until('an election', async () => (await term()) > before, WAITING);
  assert.match((await site.cli(follower, '--timeout', '90', 'get', 'key')).text, /^"?value/);
  assert.match((await moving).text, new RegExp(`^${follower} .* leads`));

  const client = await site.openSocket(leader);
  assert.equal(await client.ask('exists', 'key'), ':1');
  const written = client.ask('incr', 'count');
  await site.cli(leader, 'ping');
  await site.stop(leader, 'SIGTERM');
  assert.equal(await written, ':1');
  for (const name of site.asked) site.mend(name, 'slow');
  site.startNode(leader);
  await site.healthy();
}

async function failed(site) {
  await site.found();
  const [name] = await site.followers();
  site.fault(name, 'broken');
  await site.cli(await site.leader(), 'incr', 'count');
  await site.paste(await site.expect(5, new RegExp(`${name} is damaged`), 'status'), 'doctor', { code: 5 });
  const advice = await site.finding(4008, /is damaged[^]*input or output[^]*restart the node/);
  site.mend(name, 'broken');
  await until('the node exits', () => !site.runs(name), WAITING);
  assert.equal(await site.processes.get(name).ended, 1);
  site.startNode(name);
  await site.healthy(4008);
  await site.rejoin(name, advice);
  await site.healthy(4008);
}

// Each obstacle is in place before the previous one is removed. The node logs the one that it has found.
async function staysUntilItCanStart(site) {
  await site.found(['n1']);
  await site.cli('n1', 'set', 'key', 'acknowledged');
  await site.expect(0, /snapshot of entry/, 'snapshot');
  site.fault('n1', 'broken');
  await site.cli('n1', 'incr', 'count');
  await site.awaitLine('n1', /a test write: /);
  site.fault('n1', 'free', 8192);
  await site.awaitLine('n1', /the next log file: No space/);
  site.mend('n1', 'broken');
  let undo = () => site.fault('n1', 'free', 2 << 20); // Enough for the smallest log file.
  const files = readdirSync(site.path('n1')).sort();
  for (const prefix of ['snapshot-', 'log-0', 'vote-2', 'identity']) {
    const file = files.find((name) => name.startsWith(prefix));
    renameSync(site.path('n1', file), site.path(file));
    undo();
    undo = () => renameSync(site.path(file), site.path('n1', file));
    await site.awaitLine('n1', new RegExp(`intact and writable; ${file}: No such file`));
  }
  undo();
  await until('the node exits', () => !site.runs('n1'), WAITING);
  site.startNode('n1');
  assert.match(await site.answer('n1', 'get', 'key'), /acknowledged/);
}

// The members name the old node's address, at which the new one answers. For a while it is the only one that does.
async function rejoinsAfterAnOutage(site) {
  await site.found();
  await site.loseDisk('n1');
  await site.stop('n3');
  site.startNode('n1', ['--join', site.address('n2'), '--replace', '--advertise', site.place('n1').host]);
  await site.awaitLine('n1', /waits for a leader|was not added|waits to be added/);
  await site.stop('n2');
  const uptime = async () => JSON.parse((await site.cli('n1', 'fairlead', 'status')).stdout).uptime_us;
  const before = await uptime();
  await until('it has asked again', async () => (await uptime()) > before + 3e6, { ...WAITING, pauseMs: 1000 });
  for (const name of ['n2', 'n3']) site.startNode(name);
  await site.healthy();
}

async function damagedSnapshot(site) {
  await site.found();
  for (const round of [1, 2]) {
    await site.cli('n1', 'set', 'round', `${round}${VALUE}`);
    await site.expect(0, /n1, n2 and n3/, 'snapshot');
  }
  await site.stop('n3', 'SIGTERM');
  const snapshots = readdirSync(site.path('n3')).filter((file) => /^snapshot-\w+$/.test(file));
  const newest = site.path('n3', snapshots.sort().at(-1));
  const bytes = readFileSync(newest);
  bytes[bytes.indexOf('xxxx') + 1000] ^= 1;
  writeFileSync(newest, bytes);
  site.startNode('n3');
  await site.healthy();
  await site.paste(await site.finding(4021, /warning: the newest snapshot of n3 is damaged/), 'snapshot');
  await site.finding(4021, /hint: n3 has repaired damage/);
  await site.healthy();
}

async function oldCopy(site) {
  await site.found();
  const [name] = await site.followers();
  await site.stop(name, 'SIGTERM');
  cpSync(site.path(name), site.path('copy'), { recursive: true });
  site.startNode(name);
  await site.healthy();
  await until('a write', async () => (await site.cli(name, 'incr', 'count')).code === 0, WAITING);
  await site.expect(0, /(caught up[^]*){2}/, 'status');
  await site.loseDisk(name);
  renameSync(site.path('copy'), site.path(name));
  site.startNode(name);
  await site.paste(await site.expect(0, /came back with an older state/, 'status'), 'doctor', { code: 5 });
  await site.rejoin(name, await site.finding(4024, /came back with an older state[^]*old copy/));
  await site.healthy(4024);
}

// n2 forgets the term in which it wrote with n3, and goes on with n1.
async function twoHistories(site) {
  const write = async (names, value) => {
    for (const name of names) site.startNode(name);
    await site.answer(names[0], 'set', 'owner', value);
  };
  await site.found();
  await site.answer('n1', 'set', 'owner', 'nobody');
  await site.expect(0, /(caught up[^]*){2}/, 'status');
  await Promise.all(site.asked.map((name) => site.stop(name)));
  cpSync(site.path('n2'), site.path('copy'), { recursive: true });
  await write(['n3', 'n2'], 'first');
  for (let count = 0; count < 10; count++) await site.answer('n3', 'incr', 'count'); // Its log is the longest.
  await site.answer('n3', 'save');
  await site.stop('n3', 'SIGTERM');
  await site.loseDisk('n2');
  renameSync(site.path('copy'), site.path('n2'));
  await write(['n1', 'n2'], 'second');
  site.startNode('n3');

  const advice = await site.finding(4045, /the log of n3 differs from the leader's/);
  await site.expect(0, /n3: has another history/, 'log', '--diff');
  assert.notEqual((await site.cli('n3', 'get', 'owner')).code, 0);
  const saved = await execute('sh', ['-c', site.command(advice, 'backup save')], { cwd: site.root });
  assert.equal(saved.code, 0, saved.text);
  assert.match(saved.text, /known to differ/);
  assert.ok(readFileSync(site.path('rescue.backup')).includes('first'));
  for (const options of [[], ['--from-memory']]) {
    const file = site.path(`majority-${options.length}`);
    await site.run('backup', 'save', file, ...options);
    assert.ok(readFileSync(file).includes('second'));
  }
  await site.rejoin('n3', advice);
  await site.healthy(4045);
  assert.match(await site.answer('n3', 'get', 'owner'), /second/);
}

// First a copy takes the place of one directory. Then one log is emptied, and the third directory is
// deleted, while a client writes.
async function deletedFiles(site) {
  await site.found();
  await site.answer('n1', 'acl', 'setuser', 'app', 'on', 'nopass', '~*', '+@all', '-fairlead|backup');
  await site.answer('n1', 'setrange', 'large', '3000000', 'end');
  site.signal('n1', 'SIGSTOP');
  renameSync(site.path('n1'), site.path('moved'));
  cpSync(site.path('moved'), site.path('n1'), { recursive: true });
  site.signal('n1', 'SIGCONT');
  await site.finding(4008, /n1 is damaged: its files were deleted[^]*--from-memory[^]*--replace/);

  const number = (text) => Number(/\d+/.exec(text)[0]);
  let acknowledged = number(await site.answer('n2', 'incr', 'count'));
  for (const file of readdirSync(site.path('n2')).filter((name) => name.startsWith('log-0')))
    truncateSync(site.path('n2', file));
  rmSync(site.path('n3'), { recursive: true, maxRetries: 5 });
  await until('a write fails', async () => {
    const { code, text } = await site.cli('n2', 'incr', 'count');
    if (code === 0) acknowledged = number(text);
    return code !== 0;
  }, WAITING);
  await site.finding(4008, /n2 is damaged: its files were deleted[^]*log-\w+ in .* was truncated or overwritten/);
  const advice = await site.finding(4008, /n3 is damaged: its files were deleted[^]*restore/);
  assert.doesNotMatch(await site.finding(4002, /follow FL4008/), /recover|stop all/);
  const file = site.path('rescue.backup');
  const saveFirst = (user) => execute(site.binary, ['backup', 'save', site.path(user), '--from-memory', '--compress',
    '--node', site.address('n1'), ...site.login.map((word) => (word === 'default' ? user : word))]);
  assert.match((await saveFirst('app')).text, /NOPERM/);
  assert.match((await saveFirst('default')).text, /saved and checked[^]*memory of n1[^]*has applied more/);
  const saved = await execute('sh', ['-c', site.command(advice, 'backup save')], { cwd: site.root });
  assert.equal(saved.code, 0, saved.text);
  await site.expect(2, /replaces no file/, 'backup', 'save', file, '--from-memory');
  assert.ok(site.asked.every((name) => site.runs(name)));

  for (const name of site.asked) await site.loseDisk(name);
  const restored = await execute(site.binary,
    ['backup', 'restore', file, '--dir', site.path('n1'), '--name', 'n1', '--bootstrap', `n1=${site.peer('n1')}`]);
  assert.equal(restored.code, 0, restored.text);
  site.startNode('n1');
  assert.ok(number(await site.answer('n1', 'get', 'count')) >= acknowledged);
  assert.match(await site.answer('n1', 'getrange', 'large', '-3', '-1'), /end/);
  site.asked = ['n1'];
  await site.healthy(4008);
}

// The node has no supervisor. It keeps its process, and reads its configuration again.
async function returnedFiles(site) {
  writeFileSync(site.path('node.conf'), '');
  site.options = ['--config', site.path('node.conf')];
  await site.found(['n1']);
  await site.answer('n1', 'config', 'set', 'slowlog-max-len', '77');
  await site.answer('n1', 'config', 'rewrite');
  await site.answer('n1', 'set', 'key', 'acknowledged');
  renameSync(site.path('n1'), site.path('moved'));
  const late = await site.cli('n1', 'set', 'late', 'acknowledged'); // It fails if the node has noticed the move.
  await site.finding(4008, /n1 is damaged[^]*put the files back[^]*serves again by itself[^]*only if[^]*gone for good/);
  renameSync(site.path('moved'), site.path('n1'));
  await site.healthy(4008);
  assert.match(await site.answer('n1', 'get', 'key'), /acknowledged/);
  if (late.code === 0) assert.match(await site.answer('n1', 'get', 'late'), /acknowledged/);
  assert.match(await site.answer('n1', 'config', 'get', 'slowlog-max-len'), /77/);
}

export const situations = [
  { name: 'the disks are full', codes: [4018], run: full },
  { name: 'a disk has no room for snapshots', codes: [4025], run: noRoomForSnapshots },
  { name: 'snapshots fail, so the log is not cut', codes: [4005, 4057], run: logIsNotCut },
  { name: 'a snapshot fails', codes: [4057], run: snapshotFails },
  { name: 'a node is busy with an earlier snapshot', codes: [], run: busyWithEarlierSnapshot },
  { name: 'all disks are slow', codes: [4006], run: slow },
  { name: 'a disk fails', codes: [4008], run: failed },
  { name: 'files are deleted', codes: [4008], run: deletedFiles },
  { name: 'files are moved away, and back', codes: [4008], run: returnedFiles },
  { name: 'a failed node stays until it can start again', codes: [], run: staysUntilItCanStart },
  { name: 'a node with a new disk rejoins after an outage', codes: [], run: rejoinsAfterAnOutage },
  { name: 'the newest snapshot is damaged', codes: [4021], run: damagedSnapshot },
  { name: 'an old copy of a data directory is restored', codes: [4024], run: oldCopy },
  { name: 'two logs have different histories', codes: [4045], run: twoHistories },
];
