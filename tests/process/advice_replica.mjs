// Situations for advice.mjs in which the nodes are replicas with TLS (replica_faulty.c): the faults of
// advice_lasting.mjs, and those that only an application has.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { archiverStops } from './advice_archive.mjs';
import { FAULTS, situationOf } from './advice_lasting.mjs';
import { Site, WAITING } from './advice_site.mjs';
import { withClient } from './connect.mjs';
import { ONE_CONNECTION } from './proxy_site.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const GUESSES = /kernel|disk works|network|firewall|recover|empty directory/;

class ReplicaSite extends Site {
  user = ['--tls-cert', this.path('tls', 'admin.crt'), '--tls-key', this.path('tls', 'admin.key')];
  waiting = { ...WAITING, pauseMs: 1000 }; // Each look costs three TLS handshakes.
  writeCount = 0;

  certify(...names) {
    return super.certify('--client', 'admin', ...names);
  }

  startNode(name) {
    const members = this.asked.map((each) => `${each}=${this.peer(each)}`).join();
    const words = [name, this.path(name), members, this.peer(name), this.address(name), this.path('tls'), '400'];
    if (this.releaseName) words.push(this.releaseName);
    if (this.buildOf) words.push(this.buildOf(name));
    this.processes.set(name, start(this.faulty, words, { log: this.path(`${name}.log`), stdin: 'pipe' }));
    this.processes.get(name).child.stdin.on('error', () => {});
  }

  async restartCleanly(name) {
    const { child } = this.processes.get(name);
    child.stdin.end();
    await until(`the end of ${name}`, () => child.exitCode !== null, { ...WAITING, pauseMs: 20 });
    this.startNode(name);
  }

  async call(name, ...words) {
    const [ca, cert, key] = ['ca.crt', 'admin.crt', 'admin.key'].map((file) => readFileSync(this.path('tls', file)));
    const options = { ...ONE_CONNECTION, tls: { ca, cert, key, checkServerIdentity() {} } };
    return withClient(this.address(name), options, (client) => client.call(...words));
  }

  async status(name) {
    return JSON.parse(await this.call(name, 'FAIRLEAD', 'STATUS'));
  }

  async increment(name, size = 1) {
    const id = ++this.writeCount;
    this.processes.get(name).child.stdin.write(`${id} ${size}\n`);
    const [, reply] = await until(`the reply of ${name}`,
      () => new RegExp(`reply ${id}: (\\w+)\n`).exec(this.log(name)), { ...WAITING, pauseMs: 20 });
    return reply === 'error' ? null : Number(reply);
  }

  writeLarge(name, count) {
    return until('large writes', async () => (await this.increment(name, 100000)) && --count === 0,
      { ...WAITING, pauseMs: 10 });
  }
}

async function blockApply(site, code, cause) {
  await site.found();
  for (const name of site.asked) site.fault(name, 'blocked');
  site.processes.get('n1').child.stdin.write('0 1\n');
  await site.finding(code, cause, [4008]);
  for (const verb of ['doctor', 'status']) {
    const { text } = await site.run(verb);
    assert.match(text, /apply\(\)/);
    assert.doesNotMatch(text, GUESSES);
  }
  for (const name of site.asked) site.mend(name, 'blocked');
  await site.healthy(code);
}

async function quarantinedWithFullDisk(site) {
  await site.found();
  const [name] = await site.followers();
  for (const fault of ['flip', 'crowded']) site.fault(name, fault);
  await until('a write', () => site.write(name), WAITING);
  site.mend(name, 'flip');
  await until('a quarantine', async () => {
    await site.run('snapshot', '--timeout', '2s');
    return (await site.status(name)).outvoted;
  }, WAITING);
  await site.finding(4020, new RegExp(`${name} is quarantined[^]*follow FL4025: the disk of ${name} ha[sd] no space`));
  await site.expect(5, new RegExp(`${name} has a full disk`), 'status');
  site.mend(name, 'crowded');
  // A comparison without a file may have caused the quarantine. Then no snapshot has failed, and none is advised.
  await until('the quarantine ends, and no snapshot is missing', async () => {
    const { text } = await site.run('doctor');
    if (text.includes('[FL4057]')) await site.paste(text, 'snapshot');
    return !text.includes('[FL4057]') && !(await site.status(name)).outvoted;
  }, site.waiting);
  await site.healthy(4025, 4057);
  assert.ok(await site.write(name));
}

async function replayDiffersAndIsFixed(site) {
  site.releaseName = 'v1';
  await site.found();
  site.fault('n1', 'flip');
  await site.restartCleanly('n1');
  await site.finding(4059, /n1 has replayed its log to another state[^]*a new release name/);
  site.mend('n1', 'flip');
  site.releaseName = 'v2';
  await site.restartCleanly('n1');
  await site.finding(4058, /n1 stands by[^]*a majority of the voters has its build/);
  await site.restartCleanly('n2');
  await until('a write of the new release', () => site.write('n1'), WAITING);
  await site.restartCleanly('n3');
  await site.healthy(4058, 4059);
}

async function buildsDifferAndAreMadeEqual(site) {
  site.releaseName = 'v1';
  site.buildOf = (name) => `the settings of ${name}`;
  await site.found();
  await site.finding(4061, /different builds[^]*n2 has v1 \w{8}[^]*to the same text/);
  site.buildOf = () => 'one commit';
  for (const name of site.asked) {
    await site.restartCleanly(name);
    await site.healthy();
  }
  await site.healthy(4061);
}

export const situations = [
  { name: 'apply() blocks for long', codes: [4057], isLong: true,
    run: (site) => blockApply(site, 4057, /apply\(\) has not returned/) },
  { name: 'apply() blocks', codes: [4029],
    run: (site) => blockApply(site, 4029, /waiting for the application's apply\(\)/) },
  { name: 'a quarantined member has a full disk', codes: [4020], run: quarantinedWithFullDisk },
  { name: 'a replay differs, and a new release follows', codes: [4058, 4059], run: replayDiffersAndIsFixed },
  { name: 'each machine has its own build', codes: [4061], run: buildsDifferAndAreMadeEqual },
  { name: 'the archiver of replicas stops', codes: [4065], run: archiverStops },
  ...FAULTS.flatMap((fault) => fault[1].map((place, k, places) =>
    ({ ...situationOf(fault, place), isLong: k !== Math.min(1, places.length - 1) || /MTU/.test(fault[0]) }))),
].map((situation) => ({ ...situation, Site: ReplicaSite }));
