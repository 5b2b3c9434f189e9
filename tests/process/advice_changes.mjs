// Situations for advice.mjs in which the members or their versions change.
import assert from 'node:assert/strict';
import { WAITING, execute, optionsIn } from './advice_site.mjs';
import { LEVEL_FLOOR } from './levels.mjs';
import { until } from './until.mjs';

const MEMBERS_MAX = 16;

async function removalWeakens(site) {
  await site.found();
  await site.expect(1, /FL2006[^]*n3, peer port[^]*name one of these/, 'member', 'remove', 'n9');
  const refusal = await site.expect(1, /FL2003[^]*1 may fail[^]*none may fail/, 'member', 'remove', 'n3');
  await site.paste(refusal, 'status');
  await site.paste(refusal, 'member remove n3 --force');
  await site.finding(4027, /n3 is running, but is no longer a member[^]*stop it/, [4017, 4030]);
  await site.stop('n3');
  site.asked = ['n1', 'n2'];
  assert.match(await site.paste(await site.finding(4056, /only two voters/), 'help member'), /member add/);
  await site.join('n4');
  await site.expect(0, /3 of 3 up/, 'status');
  await site.healthy(4056, 4027);
}

async function removalWouldStopWrites(site) {
  await site.found();
  await site.stop('n3');
  await site.expect(5, /2 of 3 up/, 'status');
  const cause = /afterwards no majority.*FL2002[^]*writes would stop[^]*start n3/;
  const refusal = await site.expect(1, cause, 'member', 'remove', 'n2');
  await site.paste(refusal, 'member remove n3');
  await site.healthy(4001);
}

async function lastVoter(site) {
  await site.found(['n1']);
  await site.paste(await site.expect(1, /only voter/, 'leader', 'move'), 'help member add');
  await site.paste(await site.expect(1, /nowhere to go/, 'drain', 'n1'), 'doctor');
  await site.paste(await site.expect(1, /FL2004/, 'member', 'remove', 'n1', '--force'), 'help member add');
  await site.join('n2');
  await site.expect(0, /2 of 2 up/, 'status');
  await site.expect(0, /n1 is no longer a member/, 'member', 'remove', 'n1', '--force');
  site.asked = ['n2'];
  await site.healthy();
}

async function replacedNodeWorks(site) {
  await site.found();
  await site.join('n4', '--learner');
  await site.expect(0, /n4.*never votes/, 'member', 'list');
  await site.paste(await site.expect(1, /FL2005/, 'member', 'replace', 'n3', 'n4', site.peer('n4')), 'member replace');
  site.asked = ['n1', 'n2', 'n4'];
  await site.healthy();
}

async function wrongNodeAnswers(site) {
  await site.found();
  await site.certify('n4', 'n5');
  site.places.set('n5', site.place('n4'));
  site.startNode('n5', [...site.founding.slice(0, 3), `n5=${site.peer('n5')},n6=${site.peer('n6')}`]);
  const refusal = await site.expect(1, /FL2010[^]*n5 answers at/, 'member', 'add', 'n4', site.peer('n4'), '--learner');
  await site.stop('n5');
  await site.rejoin('n4', refusal.replace('--name n4 ', ''));
  await site.pasteUntilDone(refusal, 'member add');
  await site.healthy();
}

async function removedNodeComesBack(site) {
  await site.found();
  await site.stop('n3');
  await site.expect(0, /no longer a member/, 'member', 'remove', 'n3');
  site.asked = ['n1', 'n2'];
  site.startNode('n3');
  const refusal = await site.expect(1, /FL2011/, 'member', 'add', 'n3', site.peer('n3'));
  assert.deepEqual(optionsIn(refusal).slice(0, 2), ['--name', 'n3']);
  await site.rejoin('n3', refusal.replace('--name n3 ', ''));
  await site.pasteUntilDone(refusal, 'member add');
  await site.expect(0, /3 of 3 up/, 'status');
}

async function anotherChangeIsUnderWay(site) {
  // The second command waits 4 s for the first change. The leader must not give up on the stuck disks by then.
  site.options = ['--election-timeout', '10000'];
  await site.found();
  const leader = await site.leader();
  const [first, second] = await site.followers();
  for (const name of [first, second]) site.fault(name, 'stuck');
  const unknown = await site.expect(6, /FL1050/, 'member', 'remove', first, '--force', '--timeout', '1500ms');
  const refusal = await site.expect(1, /FL2001/, 'member', 'remove', second, '--force', '--timeout', '20s');
  for (const name of [first, second]) site.mend(name, 'stuck');
  const isOut = new RegExp(`^${first} .*not a member`, 'm');
  await until(`${first} is out`, async () => isOut.test(await site.paste(refusal, 'member list')), WAITING);
  assert.match(unknown, /if it was done, it finds no such member/);
  assert.match(await site.paste(unknown, 'member remove', { code: 1 }), /no such member/);
  await site.paste(refusal, 'member remove');
  site.asked = [leader];
  await site.healthy();
}

// The command gives up after a minute without progress.
async function newMemberDoesNotCatchUp(site) {
  await site.found();
  site.fault('n4', 'broken');
  await site.join('n4');
  await site.expect(0, /n4.*votes once it has caught up/, 'member', 'list');
  const refusal = await site.expect(5, /n4 is a member, but does not catch up/, 'member', 'add', 'n4', site.peer('n4'));
  assert.match(await site.paste(refusal, 'doctor', { code: 5 }), /n4[^]*restart the node/);
  site.mend('n4', 'broken');
  await site.restart('n4', ['--advertise', site.place('n4').host]);
  await site.expect(0, /4 of 4 up/, 'status');
}

// The nodes come one by one: all their TLS handshakes at once would overload a small machine.
async function tooManyMembers(site) {
  site.options = ['--election-timeout', '5000'];
  await site.found(['n1']);
  const awaitMember = (name) => site.awaitLine(name, /is ready/);
  for (let number = 2; number <= MEMBERS_MAX; number++) {
    await site.join(`n${number}`, '--learner');
    await awaitMember(`n${number}`);
  }
  await site.join('n17', '--learner');
  const refusal = await site.expect(1, /FL2008[^]*remove a/, 'member', 'add', 'n17', site.peer('n17'), '--learner');
  await site.paste(refusal, 'member list');
  await site.expect(0, /no longer a member/, 'member', 'remove', 'n16');
  await awaitMember('n17');
  await site.healthy();
}

async function upgrade(site) {
  for (const name of [...site.asked, 'n4']) {
    site.fault(name, 'level', LEVEL_FLOOR);
    site.fault(name, 'version', '0.11.0');
  }
  await site.found();
  const renew = async (name) => {
    for (const fault of ['level', 'version']) site.mend(name, fault);
    await site.restart(name);
    await site.healthy();
  };
  await renew('n3');
  await site.finding(4009, /n1: 0\.11\.0[^]*upgrade the older nodes/);
  await site.expect(0, /n1/, 'leader', 'move', 'n1');
  await site.finding(4019, /uses level 18, and n3 knows/);
  const old = /n1 runs an older version[^]*n2 runs an older version/;
  await site.paste(await site.expect(0, /an upgrade is not complete/, 'status'), 'upgrade check', { code: 1 });
  await site.expect(1, old, 'upgrade', 'check');
  const unfinished = await site.expect(1, old, 'upgrade', 'finish');
  const json = await site.json('upgrade', 'check');
  assert.deepEqual([json.state, json.level, json.old], ['waiting', LEVEL_FLOOR, ['n1', 'n2']]);
  await renew('n2');
  await renew('n1');
  await site.expect(0, /all members know level/, 'upgrade', 'check');
  assert.equal((await site.json('upgrade', 'check')).state, 'ready');
  await site.paste(await site.paste(await site.finding(4019, /uses level 18/), 'upgrade check'), 'upgrade finish');
  await site.paste(unfinished, 'upgrade finish');
  assert.equal((await site.json('upgrade', 'check')).state, 'complete');
  await site.healthy(4009, 4019);

  // The previous release cannot join any more.
  await site.join('n4');
  await site.awaitLine('n4', /was not added to the cluster/);
  await site.expect(1, /FL2012/, 'member', 'add', 'n4', site.peer('n4'));
  for (const fault of ['level', 'version']) site.mend('n4', fault);
  await site.stop('n4');
  await site.join('n4');
  await site.expect(0, /4 of 4 up/, 'status');
}

async function buildsDiffer(site) {
  await site.found();
  site.fault('n4', 'scripts', 'abcd');
  await site.join('n4');
  await site.awaitLine('n4', /was not added to the cluster.*Lua scripts differently/);
  const refusal = await site.expect(1, /FL2013[^]*leave n4 with other data/, 'member', 'add', 'n4', site.peer('n4'));
  await site.expect(1, /FL2005/, 'member', 'replace', 'n3', 'n4', site.peer('n4')); // That danger is named first.
  assert.doesNotMatch(await site.paste(refusal, 'doctor'), /FL4060/);
  await site.paste(refusal, 'member add n4');
  for (const name of ['n1', 'n2', 'n3']) await site.awaitLine(name, /Lua scripts differently from n4 .*0000abcd there/);
  await site.awaitLine('n4', /Lua scripts differently from n1 /);
  const finding = await site.finding(4060, /n1 has the script hash \w+, that of the standard[^]*n4 .* 0000abcd\n/);
  assert.ok(await site.write('n4'), 'the cluster goes on serving');
  await site.paste(finding, 'snapshot');
  site.mend('n4', 'scripts');
  await site.restart('n4');
  await site.healthy(4060);
}

async function mistypedCommands(site) {
  await site.found();
  await site.paste(await site.expect(2, /does not know "n2"/, 'leader', 'n2'), 'leader move n2');
  await site.paste(await site.expect(2, /does not know "chek"/, 'upgrade', 'chek'), 'upgrade check');
  const { name, listen, peer, term } = await site.json('leader', 'move', 'n3');
  assert.deepEqual([name, listen, peer, term > 1], ['n3', site.address('n3'), site.peer('n3'), true]);
  const anywhere = await execute(site.binary, ['member', 'add', 'n4', `0.0.0.0:${site.port}`]);
  assert.deepEqual([anywhere.code, /not a valid address to connect to/.test(anywhere.text)], [2, true]);
}

export const situations = [
  { name: 'a removal would weaken the cluster', codes: [2003, 2006, 4056, 4027], run: removalWeakens },
  { name: 'a removal would stop writes', codes: [2002], run: removalWouldStopWrites },
  { name: 'the last voter is removed', codes: [2004], run: lastVoter },
  { name: 'a node that works is replaced', codes: [2005], run: replacedNodeWorks },
  { name: 'another node answers at the new address', codes: [2010], run: wrongNodeAnswers },
  { name: 'a removed node comes back with its data', codes: [2011], run: removedNodeComesBack },
  { name: 'another change is under way', codes: [2001], run: anotherChangeIsUnderWay },
  { name: 'a new member does not catch up', codes: [], run: newMemberDoesNotCatchUp, isLong: true },
  { name: 'there are too many members', codes: [2008], run: tooManyMembers, isLong: true },
  { name: 'an upgrade is under way', codes: [2012, 4009, 4019], run: upgrade },
  { name: 'builds run scripts differently', codes: [2013, 4060], run: buildsDiffer },
  { name: 'commands are mistyped', codes: [], run: mistypedCommands },
];
