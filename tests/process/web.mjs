// The web port of three real nodes: every node serves the page and shows them all; what happens to one is seen on the
// others; and while nobody watches, nobody is asked.
//
//   node web.mjs BINARY [--port 21800]
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { get } from 'node:http';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';

import { LiveSource } from '../../web/live.js';
import { Cluster } from './cluster.mjs';
import { connect } from './connect.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 21800;
const directory = join(mkdtempSync(join(tmpdir(), 'fairlead-web-')), 'data');
const cluster = new Cluster({ binary, directory, size: 3, port });
const site = (name) => `http://127.0.0.1:${cluster.ports[cluster.names.indexOf(name)] + 2}`;

const POLICY = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'";

// As much of a browser's EventSource as LiveSource uses.
globalThis.EventSource = class extends EventTarget {
  static CLOSED = 2;
  readyState = 0;
  #abort = new AbortController();

  constructor(address) {
    super();
    void this.#run(address);
  }

  close() {
    this.readyState = EventSource.CLOSED;
    this.#abort.abort();
  }

  async #run(address) {
    while (this.readyState !== EventSource.CLOSED) {
      try {
        const answer = await fetch(address, { signal: this.#abort.signal });
        await this.#read(answer.body);
      } catch {
        // The connection is lost, or is not to be had.
      }
      if (this.readyState === EventSource.CLOSED) return;
      this.readyState = 0;
      this.onerror?.();
      await pause(200);
    }
  }

  async #read(body) {
    let rest = '';
    for await (const part of body.pipeThrough(new TextDecoderStream())) {
      const messages = (rest + part).split('\n\n');
      rest = messages.pop();
      for (const message of messages) this.#tell(message);
    }
  }

  #tell(message) {
    const [, name, data] = /^event: (\w+)\ndata: (.*)$/.exec(message) ?? [];
    if (name) this.dispatchEvent(new MessageEvent(name, { data }));
  }
};

// What the page of that node is told, once it is told something.
async function watch(name) {
  const source = new LiveSource(new URL(`${site(name)}/live`));
  await until('a first view', () => source.length > 0);
  return source;
}

const newest = (source) => source.view(source.length - 1);
const node = (source, name) => newest(source).nodes.find((one) => one.name === name);
const leader = (source) => newest(source).nodes.find((one) => one.role === 'leader');
const texts = (one) => one.log.map((entry) => entry[2]);

// All events, each with the step that brought it.
function* told(source) {
  for (let step = source.first; step < source.length; step++)
    for (const event of source.events(step)) yield { ...event, step };
}

async function checkPage(name) {
  const mode = await (await fetch(`${site(name)}/mode.json`)).json();
  assert.equal(mode.live, true);
  assert.equal(mode.admin, false);
  assert.equal(mode.name, name);
  for (const path of ['/', '/learn', '/web/live.js', '/help', '/metrics', '/nothing']) {
    const answer = await fetch(site(name) + path);
    assert.equal(answer.headers.get('content-security-policy'), POLICY, path);
    assert.equal(answer.headers.get('x-content-type-options'), 'nosniff', path);
    assert.equal(answer.status, path === '/nothing' ? 404 : 200, path);
  }
  const page = await (await fetch(`${site(name)}/`)).text();
  for (const [, path] of page.matchAll(/(?:src|href)="(web\/[^"]+)"/g))
    assert.equal((await fetch(`${site(name)}/${path}`)).status, 200, path);
  assert.equal((await fetch(`${site(name)}/`, { method: 'POST' })).status, 405);
  assert.equal((await fetch(`${site(name)}/live`, { method: 'DELETE' })).status, 405);
  const headers = { 'X-Fairlead': '1', 'Content-Type': 'application/json' };
  const write = { method: 'POST', headers, body: JSON.stringify({ key: 'a', value: '1' }) };
  assert.equal((await fetch(`${site(name)}/admin/write`, write)).status, 403);
}

// The status of a request that a browser would send for a page of that host, which it takes this node for.
async function statusAs(host, name, path) {
  const [answer] = await once(get(site(name) + path, { headers: { host } }), 'response');
  answer.resume();
  return answer.statusCode;
}

async function checkHosts(name) {
  for (const path of ['/', '/live', '/status.json', '/metrics', '/web/live.js', '/mode.json'])
    assert.equal(await statusAs('evil.example', name, path), 403, path);
  for (const host of ['localhost', 'localhost:1', '127.0.0.1:80', '[::1]'])
    assert.equal(await statusAs(host, name, '/livez'), 200, host);
}

// How often a node was asked for its view.
async function timesAsked(name) {
  const text = await (await fetch(`${site(name)}/metrics`)).text();
  return Number(/commands_total\{cmd="fairlead\|view"\} (\d+)/.exec(text)?.[1] ?? 0);
}

// Whether the counts stand still. A node sees that its last page is closed when it has asked once more, and a slow one
// (under a sanitizer) takes its time over that.
async function isNobodyAsked() {
  const asked = await Promise.all(cluster.names.map(timesAsked));
  await pause(1500);
  return isDeepStrictEqual(await Promise.all(cluster.names.map(timesAsked)), asked);
}

async function checkWrite(sources, client, key) {
  await client.set(key, '1');
  for (const source of Object.values(sources)) {
    await until(`set ${key}`,
      () =>
        newest(source)
          .nodes.filter((one) => one.up)
          .every((one) => texts(one).includes(`set ${key} 1`)));
    await until(`${key} applied`,
      () =>
        newest(source)
          .nodes.filter((one) => one.up)
          .every((one) => one.applied === one.last));
    assert.equal(newest(source).committed, leader(source).last);
  }
}

async function checkStopAndStart(sources, client) {
  await cluster.must('leader', 'move', 'n1', '--dir', directory); // Its end is to cause an election.
  await cluster.must('stop', 'n1', '--dir', directory);
  const others = { n2: sources.n2, n3: sources.n3 };
  for (const source of Object.values(others)) {
    await until('a leader without n1', () => !node(source, 'n1').up && leader(source));
    assert.equal(node(source, 'n1').role, 'down');
    assert.ok(node(source, 'n1').last > 0, 'its last numbers stay');
    await until('its election',
      () => [...told(source)].some((event) => event.event === 'leader' && event.node === leader(source)?.name));
  }
  await until('that the page of n1 knows', () => !sources.n1.connected);
  await checkWrite(others, client, 'without');
  await cluster.start('n1');
  for (const source of Object.values(sources)) {
    await until('n1 again',
      () => source.connected && node(source, 'n1').up && texts(node(source, 'n1')).includes('set without 1'));
    await until('its repair',
      () => [...told(source)].some((event) => event.event === 'repaired' && event.peer === 'n1'));
  }
}

// Each node numbers its events in each life of its process; no source tells one twice.
function checkEvents(source) {
  const names = [...told(source)].map((event) => `${event.node} ${event.sequence} ${event.wall_us}`);
  assert.equal(new Set(names).size, names.length);
  for (let step = source.first; step < source.length; step++) assert.equal(source.view(step).live, true);
}

// While its clients are paused a node is seen as ever.
async function checkPaused(sources, client) {
  await client.set('名', '你好');
  await until('text beyond ASCII', () => texts(node(sources.n1, 'n2')).includes('set "名" "你好"'));
  await client.client('PAUSE', 60000, 'ALL');
  await pause(1500); // Longer than an answer may take.
  const isWell = (one) => one.up && one.founded && one.leaderless_us === 0;
  await until('all are up', () => newest(sources.n1).nodes.every(isWell));
  const late = await watch('n3');
  await until('for whoever comes meanwhile, too', () => newest(late).nodes.every((one) => one.up));
  late.close();
  await client.client('UNPAUSE');
}

// A process that hangs holds up nobody's view, and is shown as down.
async function checkHanging(sources, client) {
  const { pid } = await cluster.node('n3');
  process.kill(pid, 'SIGSTOP');
  await until('n3 is down', () => !node(sources.n2, 'n3').up);
  assert.equal(node(sources.n2, 'n3').problem, 'it does not answer');
  await until('another leads', () => leader(sources.n2) && leader(sources.n2).name !== 'n3');
  const before = sources.n2.length;
  for (let k = 0; k < 5; k++) {
    await client.set(`hanging${k}`, '1');
    await pause(250);
  }
  await until('views as before', () => sources.n2.length >= before + 4);
  process.kill(pid, 'SIGCONT');
  await until('n3 again', () => node(sources.n2, 'n3').up && texts(node(sources.n2, 'n3')).includes('set hanging4 1'));
}

async function checkTypedLogs() {
  const path = join(cluster.directory, 'logs.txt');
  const check = (text, ...options) => {
    writeFileSync(path, text);
    return cluster.command('learn', '--check', path, ...options);
  };
  const expect = async (answer, code, words) => {
    const { code: got, stdout, stderr } = await answer;
    assert.match(stdout + stderr, words);
    assert.equal(got, code);
    return stdout;
  };
  const figure8 = 'S1: 1 2 4\r\nS2: 1 2\r\nS3: 1 2\r\nS4: 1\r\nS5: 1 3\r\n';
  await expect(check(Buffer.from(`\ufeff${figure8}`, 'utf16le')), 2, /is in UTF-16[^]*save it as UTF-8/);
  const said = await expect(check(`\ufeff${figure8}`), 0, /Term 3: S5 is elected by/);
  const link = new URLSearchParams(/learn#(\S+)/.exec(said)[1]);
  assert.equal(link.get('logs'), figure8.replaceAll('\r', '').trim());
  await expect(check(figure8, '--leader', 'S5'), 0, /S5 asks whether entry 2 has term 3; S1 rejects[^]*&leader=4\n/);
  await expect(check(figure8, '--leader', 'S6'), 2, /want +S1, S2, S3, S4, S5/);
  assert.equal(JSON.parse(await expect(check(figure8, '-o', 'json'), 0, /^{/)).entries.safe, 1);
  for (const [which, title] of [['origin', /come about/], ['S1:2', /be overwritten/], ['S1:1', /is safe/]]) {
    writeFileSync(path, await expect(check(figure8, '--history', which), 0, title));
    await cluster.must('sim', 'run', path);
  }
  await expect(check(figure8, '--history', 'S4:2'), 2, /no entry of S4/);
  await expect(check(figure8, '--history', 'origin', '-o', 'json'), 2, /--history prints a scenario file/);
  await expect(check(figure8, '--history', 'origin', '--leader', 'S1'), 2, /--history prints a scenario file/);
  // Node.js gives a child a socket as its standard input, which cannot be opened by its name.
  const piped = (input, ...words) => execFileSync(binary, words, { input, encoding: 'utf8' });
  const history = piped(figure8, 'learn', '--check', '-', '--history', 'origin');
  assert.match(piped(history, 'sim', 'run', '-'), /expectations were met/);
  await expect(check('1 1 3\n1 2 3\n'), 1, /Log\s+Matching/);
  await expect(check('1 1 3\n1 2 3\n', '--history', 'origin'), 1, /Log\s+Matching/);
  const part = 'L: 1 1 3 3 3 5\nc: 1 1 6 6 6 6 6\n';
  await expect(check(part, '--leader', 'L'), 0, /cluster of 3 or more[^]*c: yes/);
  await expect(check(part, '--servers', '2'), 1, /Leader\s+Completeness/);
  await expect(check(part, '--servers', '1'), 2, /at least 2/);
  await expect(check(part, '--history', 'L:1'), 2, /logs of all servers/);
  const inChinese = { input: figure8, encoding: 'utf8', env: { LANG: 'en_US.UTF-8', LC_MESSAGES: 'zh_CN.UTF-8' } };
  assert.match(execFileSync(binary, ['learn', '--check', '-'], inChinese), /谁能当选？\n {2}S1 可以当选/);
  await expect(check('1;1;2 2;2 3;5 5;5 6;5 6'), 6, /The search gave up/);
  await expect(check('1\n1x21\n'), 2, /logs.txt, line 2, column 1: this log has more than 20 entries/);
  await expect(check('甲: 1 1 2\r\n乙:     2\r\n'), 2, /\n {5}乙: {5}2\n {13}\^\n.*For example:\n/);
  await expect(check('S1: 1 2 4    S2: 1 2\n'), 2, /\^\n.*For example:\n {5}a: 1 1 2\n {5}b: 1 1\n$/);
  await expect(check('a: 1 \u202ex \x1b[1m\n'), 2, /\n {5}a: 1 {2}x {2}\[1m\n/);
  const twoReadings = 'a: (1,1,5) (2,1,5) (3,2,7)\nb: (1,1,5)\n';
  await expect(check(twoReadings), 2, /--term-field 2\n.*\n +a +1 +1 +2\n[^]*--term-field 3\n.*\n +a +5 +5 +7\n/);
  await expect(check(twoReadings, '--term-field', '3'), 0, /a +5 +5 +7\n[^]*Field 3 of each entry/);
  const escaped = await expect(check('{"\\u7532": [1, 1.0], "\\u4e59": [1]}', '-o', 'json'), 0, /^{/);
  assert.deepEqual(JSON.parse(escaped).servers.map(({ name, terms }) => [name, ...terms]), [['甲', 1, 1], ['乙', 1]]);
  await expect(cluster.command('learn', '--leader', 'a'), 2, /options of --check/);
}

// `fairlead learn`: the page without a node.
async function checkLearn() {
  const place = `127.0.0.1:${port + 40}`;
  const said = await cluster.command('learn', 'nosuch', '--web', place);
  assert.equal(said.code, 2);
  for (const words of [
    /no lesson or scenario "nosuch"/,
    /want +leader-election, /,
    /more +first-election, [^]*figure-7,/,
  ])
    assert.match(said.stderr, words);
  assert.doesNotMatch(said.stderr, / $/m);
  if (!(await (await fetch(`${site('n1')}/mode.json`)).json()).playground) {
    assert.match((await cluster.command('learn', '--web', place)).stderr, /without the playground \[FL1022\]/);
    return;
  }
  for (const number of ['0', '8', '44', '4.'])
    assert.equal((await cluster.command('learn', number, '--web', place)).code, 2, number);
  const fourth = start(binary, ['learn', '4', '--web', place, '--no-open']);
  assert.match(String(await once(fourth.child.stdout, 'data')), /\/learn#repairing-inconsistent-logs\n/);
  assert.equal(await fourth.stop('SIGINT'), 0);
  const { child, stop } = start(binary, ['learn', 'figure-7', '--web', place, '--no-open']);
  const [line] = await once(child.stdout, 'data');
  assert.match(String(line), new RegExp(`http://${place}/learn#figure-7`));
  const mode = await (await fetch(`http://${place}/mode.json`)).json();
  assert.deepEqual([mode.live, mode.admin, mode.playground], [false, false, true]);
  const core = await fetch(`http://${place}/web/core.wasm`);
  assert.equal(core.headers.get('content-type'), 'application/wasm');
  assert.ok(await WebAssembly.compile(await core.arrayBuffer()));
  assert.equal((await fetch(`http://${place}/learn`)).headers.get('content-security-policy'), POLICY);
  assert.equal((await fetch(`http://${place}/live`)).status, 404);
  const second = await cluster.command('learn', '--web', place);
  assert.equal(second.code, 1);
  assert.match(second.stderr, /FL1022/);
  assert.equal(await stop('SIGINT'), 0);
}

async function main() {
  await cluster.up();
  await checkLearn();
  await checkTypedLogs();
  for (const name of cluster.names) await checkPage(name);
  for (const name of cluster.names) await checkHosts(name);
  assert.equal(await timesAsked('n1'), 0);
  const sources = {};
  for (const name of cluster.names) sources[name] = await watch(name);
  for (const [name, source] of Object.entries(sources)) {
    assert.equal(newest(source).name, name);
    await until(`${name} sees all`,
      () => newest(source).nodes.length === 3 && newest(source).nodes.every((one) => one.up));
    await until('one leader', () => newest(source).nodes.filter((one) => one.role === 'leader').length === 1);
    assert.equal(leader(source).peers.length, 2);
  }
  const client = connect(cluster.ports[1], { maxRetriesPerRequest: null });
  await checkWrite(sources, client, 'web');
  await checkPaused(sources, client);
  await checkStopAndStart(sources, client);
  await checkHanging(sources, client);
  for (const source of Object.values(sources)) checkEvents(source);
  client.disconnect();
  for (const source of Object.values(sources)) source.close();
  assert.ok((await timesAsked('n2')) > 10);
  await until('nobody watches, nobody is asked', isNobodyAsked);
}

try {
  await main();
  console.log('web: every page showed all nodes');
} finally {
  await cluster.down();
  rmSync(join(directory, '..'), { recursive: true, force: true });
}
