// Situations for advice.mjs about zones, the members, regular backups, leases, passwords, and eviction options.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';

async function zones(site) {
  await site.found();
  await site.restart('n1', ['--zone', 'east']);
  await site.finding(4036, /no zone is known for n2, n3[^]*--zone NAME/, [4035]);
  await site.restart('n2', ['--zone', 'east']);
  await site.finding(4035, /if the zone east fails[^]*2 of 3 voters are in east: n1, n2/, [4036]);
  await site.healthy();
  await site.restart('n3', ['--zone', 'west']);
  await site.expect(0, /west/, 'leader', 'prefer', '--zone', 'west');
  await site.restart('n3', ['--zone', 'north']);
  await site.paste(await site.finding(4037, /no voter is a preferred leader[^]*west/), 'leader prefer');
  await site.healthy(4037);
  await site.restart('n2', ['--zone', 'west']);
  await site.healthy(4035, 4036);
}

async function memberList(site) {
  const listOf = (...names) => ['--members', names.map((name) => `${name}=${site.peer(name)}`).join()];
  await site.found();
  await site.restart('n1', listOf('n1', 'n2'));
  await site.finding(4039, /--members on n1 lacks n3[^]*add these voters/);
  await site.restart('n1', listOf('n1', 'n2', 'n3'));
  await site.healthy(4039);

  await site.loseDisk('n3');
  site.startNode('n3', listOf('n3', 'n4'));
  await site.finding(4038, /n3 has not joined or created a cluster yet[^]*has data[^]*add it to --members/);
  await site.restart('n3', listOf('n1', 'n2', 'n3'));
  await site.healthy(4038);
}

// Starts a second node named n3 with an empty directory, and returns the command that forces the replacement.
async function startNamesake(site, number) {
  const first = site.processes.get('n3');
  site.places.set('n3', site.place(`n${number}`));
  const command = ['member', 'replace', 'n3', 'n3', site.peer('n3'), '--force'];
  site.startNode('n3', ['--join', site.address('n1'), '--advertise', site.place('n3').host], `n${number}`);
  site.places.delete('n3');
  site.processes.set(`n${number}`, site.processes.get('n3')).set('n3', first);
  await site.expect(0, /n1/, 'leader', 'move', 'n1');
  await site.awaitLine('n3', new RegExp(`member replace n3 n3 ${command[4]}`));
  return command;
}

// The second node needs a snapshot, which comes slowly at first.
async function namesakes(site) {
  site.options = ['--segment-size', '256KiB', '--catch-up-rate', '16KiB'];
  await site.found();
  await site.cli('n1', 'setrange', 'padding', '8000000', 'x'); // Each new leader sends a first chunk at once.
  for (let round = 0; round < 3; round++) {
    for (let k = 0; k < 6; k++) await site.cli('n1', 'set', `large${k}`, randomBytes(50000).toString('hex'));
    await site.expect(0, /snapshot of entry/, 'snapshot');
  }
  await site.expect(1, /would lose its vote/, 'member', 'replace', 'n3', 'n3', site.peer('n3'), '--learner');
  const replacing = site.run(...(await startNamesake(site, 4)));
  await site.finding(4055, /two members are named n3[^]*runs too[^]*stop the new node/, [4017]);
  await site.expect(0, /n3 .*votes until it is replaced[^]*tolerates 1 failure/, 'member', 'list');
  await site.expect(0, /n3/, 'drain', 'n3');
  assert.match((await site.run('drain', 'n3', '--undo')).text, /n3 accepts clients/);
  await site.expect(0, /^n3 /, 'leader', 'move', 'n3');
  await site.expect(0, /n3/, 'leader', 'prefer', 'n3');
  await site.expect(0, /./, 'leader', 'prefer', '--clear');
  await site.stop('n4');
  await site.healthy(4055);
  assert.match((await replacing).text, /n3 was not replaced/);

  site.options = [];
  for (const name of site.asked) await site.restart(name);
  await site.healthy();
  assert.match((await site.run(...(await startNamesake(site, 5)))).text, /n3 votes again/);
  await site.expect(0, new RegExp(`n3 +${site.peer('n5')} .*votes`), 'member', 'list');
}

async function evenVoters(site) {
  await site.found(['n1', 'n2', 'n3', 'n4']);
  await site.finding(4013, /voters is even: 4/, [4056]);
  await site.expect(0, /no longer a member/, 'member', 'keep', 'n1', 'n2');
  for (const name of ['n3', 'n4']) await site.loseDisk(name);
  site.asked = ['n1', 'n2'];
  await site.join('n3', '--learner');
  await site.paste(await site.finding(4056, /only two voters[^]*member add n3/), 'member add');
  await site.healthy(4056);
}

async function lateBackup(site) {
  await site.found(['n1']);
  await site.cli('n1', 'config', 'set', 'backup-max-age', '3600');
  await site.finding(4040, /backups are expected, and none was recorded/);
  await site.expect(0, /saved and checked/, 'backup', 'save', '--into', site.path('backups'));
  await site.healthy(4040);
  await site.cli('n1', 'config', 'set', 'backup-max-age', '1');
  await site.paste(await site.finding(4040, /the last good backup is too old/), 'cli');
  await site.healthy(4040);
}

async function someLeases(site) {
  await site.found();
  await site.restart('n1', ['--reads', 'lease']);
  await site.finding(4041, /only some voters[^]*n2 runs without[^]*n3 runs without[^]*with: --reads lease/);
  await site.restart('n2', ['--reads', 'lease']);
  await site.restart('n3', ['--reads', 'lease']);
  await site.healthy(4041);
  // The followers' promises end before the next heartbeat of n1.
  await site.restart('n1', ['--reads', 'lease', '--election-timeout', '800', '--heartbeat', '200']);
  await site.expect(0, /n1/, 'leader', 'prefer', 'n1');
  const advice = await site.finding(4041, /n1 cannot keep a lease[^]*a promise of n2 counts for 180 ms/);
  const longer = ['--reads', 'lease', ...advice.match(/--election-timeout \d+/)[0].split(' ')];
  for (const name of ['n2', 'n3']) await site.restart(name, longer);
  await site.restart('n1', [...longer, '--heartbeat', '200']);
  await site.healthy(4041);
}

async function twoPasswords(site) {
  const other = site.path('other-password');
  writeFileSync(other, 'another\n');
  await site.found();
  await site.restart('n3', ['--password-file', other]);
  await site.finding(4042, /n3 has a password that the cluster has not agreed on\s+.*: 1 of n1 and n2 must/);
  await site.answer('n1', 'acl', 'setuser', 'default', '>another');
  await site.finding(4042, /n3 has a password that is valid because ACL SETUSER/);
  writeFileSync(other, readFileSync(site.path('password')));
  await site.finding(4046, /no file has 1 of the passwords[^]*'<PASSWORD'/, [4042]);
  await site.answer('n1', 'acl', 'setuser', 'default', '<another');
  await site.healthy(4042, 4046);
  writeFileSync(other, 'another\n');
  await site.finding(4047, /n3 has a password that ACL SETUSER, .* has revoked/);
  writeFileSync(other, readFileSync(site.path('password')));
  await site.healthy(4042, 4046, 4047);
}

async function twoPolicies(site) {
  const option = ['--maxmemory-policy', 'allkeys-lru'];
  await site.found();
  await site.restart('n3', option);
  await site.finding(4048, /n3 has the option maxmemory-policy allkeys-lru\s+.*: 1 of n1 and n2 must/);
  await site.healthy();
  await site.restart('n2', option);
  await site.healthy(4048);
  await site.answer('n1', 'config', 'set', 'maxmemory-policy', 'volatile-lru');
  await site.paste(await site.finding(4048, /CONFIG SET has overridden[^]*n2 and n3 have the option/), 'cli');
  await site.healthy(4048);
}

export const situations = [
  { name: 'one zone has a majority, and no voter is in the preferred one', codes: [4035, 4036, 4037], run: zones },
  { name: 'the list of --members is wrong', codes: [4038, 4039], run: memberList },
  { name: 'two members have one name', codes: [4055], run: namesakes },
  { name: 'the number of voters is even', codes: [4013, 4056], run: evenVoters },
  { name: 'backups are missing or late', codes: [4040], run: lateBackup },
  { name: 'only some voters have leases', codes: [4041], run: someLeases },
  { name: 'one node has another password', codes: [4042, 4046, 4047], run: twoPasswords },
  { name: 'one node has another eviction policy', codes: [4048], run: twoPolicies },
];
