// soak_site.mjs - the processes of soak.mjs: two data nodes, a witness and an archiver, with their logs and relays.
//
// A node listens on 127.0.0.1, and advertises 127.0.0.2, where relays have the same ports. So the members and the
// archiver reach a node only through a relay, while the load and the checks reach it directly.
import assert from 'node:assert/strict';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { join } from 'node:path';

import { memberList, serveWords } from './cluster.mjs';
import { Network, relay } from './relay.mjs';
import { PATIENCE_MS, SETTINGS } from './soak_settings.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const RELAY_HOST = '127.0.0.2';
const FIRST_PORT = 24700;
const FETCH_MS = 10000;

// No fault of this run damages a disk or a state, so each of these lines and events shows a bug.
const BAD_LINE = /fairlead: bug:|"level":"error"/;
const BAD_EVENTS = ['damaged', 'data-loss', 'contradiction', 'diverged', 'outvoted', 'fatal-entry', 'failed'];
const COUNTED_LINES = {
  snapshots: /saved a (copy of the )?snapshot of entry/,
  elections: /became leader of term/,
  backups: /saved and checked/,
  rotations: /removed \d+ files? of entries/,
  gaps: /the archive has a gap/,
};

// One process, through all its restarts. `role` is the one that it has between two faults.
class Program {
  job = null; // Null while the run has ended the process.
  counts = Object.fromEntries(Object.keys(COUNTED_LINES).map((name) => [name, 0]));
  scannedSize = 0;

  constructor(site, role, name, port) {
    Object.assign(this, { site, role, name, port, directory: site.path(name), log: site.path(`${name}.log`) });
  }

  launch() {
    const job = this.job = start(this.site.binary, this.site.wordsOf(this), { log: this.log });
    job.ended.then((code) => {
      if (this.job === job) this.site.fail(new Error(`${this.name} ended by itself: ${code ?? job.child.signalCode}`));
    }, (error) => this.site.fail(error));
  }

  async end(signal) {
    const { job } = this;
    this.job = null;
    job.child.kill(signal);
    await this.site.wait(`${this.name} ends after ${signal}`, () => !job.isRunning());
    const ending = job.child.exitCode ?? job.child.signalCode;
    assert.equal(ending, signal === 'SIGTERM' ? 0 : signal, `${this.name} ended with ${ending} after ${signal}`);
  }

  // Resolves to undefined if the node does not answer.
  fetchText(path) {
    return fetch(`http://127.0.0.1:${this.port + 2}${path}`, { signal: globalThis.AbortSignal.timeout(FETCH_MS) })
      .then((reply) => (reply.ok ? reply.text() : undefined)).catch(() => undefined);
  }

  async status() {
    return JSON.parse(await this.site.wait(`${this.name} answers`, () => this.fetchText('/status.json')));
  }

  // Resolves to a function that returns the value of a metric. The counters begin anew at each start of the node.
  async metrics() {
    const lines = (await this.site.wait(`${this.name} has metrics`, () => this.fetchText('/metrics'))).split('\n');
    return (name) => {
      const line = lines.find((each) => each.startsWith(`${name} `));
      assert.ok(line, `${this.name} lacks the metric ${name}`);
      return Number(line.slice(name.length));
    };
  }

  async checkEvents() {
    const valueOf = await this.metrics();
    for (const event of BAD_EVENTS)
      assert.equal(valueOf(`fairlead_events_total{event="${event}"}`), 0, `${this.name} has had the event ${event}`);
  }

  // Reads the whole lines that are new in the log.
  scanLog() {
    const file = openSync(this.log, 'r');
    const buffer = Buffer.alloc(fstatSync(file).size - this.scannedSize);
    readSync(file, buffer, 0, buffer.length, this.scannedSize);
    closeSync(file);
    const size = buffer.lastIndexOf('\n') + 1;
    this.scannedSize += size;
    for (const line of buffer.toString('utf8', 0, size).split('\n')) {
      if (BAD_LINE.test(line)) this.site.fail(new Error(`${this.name} has logged: ${line}`));
      for (const [name, pattern] of Object.entries(COUNTED_LINES)) if (pattern.test(line)) this.counts[name]++;
    }
  }
}

export class Site {
  failure = null; // The first error of anything that runs in the background. It ends each wait.
  network = new Network();
  clientRelays = [];
  isArchiverCutOff = false;

  constructor(binary, directory) {
    Object.assign(this, { binary, directory, copyPort: FIRST_PORT + 30 });
    this.leader = new Program(this, 'leader', 'data-node-1', FIRST_PORT);
    this.follower = new Program(this, 'follower', 'data-node-2', FIRST_PORT + 10);
    this.witness = new Program(this, 'witness', 'the-witness', FIRST_PORT + 20);
    this.archiver = new Program(this, 'archiver', 'archive');
    this.dataNodes = [this.leader, this.follower];
    this.nodes = [...this.dataNodes, this.witness];
    this.programs = [...this.nodes, this.archiver];
  }

  path(name) {
    return join(this.directory, name);
  }

  fail(error) {
    this.failure ??= error;
  }

  wait(what, check, options = {}) {
    const guard = () => {
      if (this.failure) throw this.failure;
    };
    return until(what, check, { timeoutMs: PATIENCE_MS, pauseMs: 100, guard, ...options });
  }

  wordsOf(program) {
    const { logMax, segmentSize, backupAfter, keep } = SETTINGS;
    if (program === this.archiver) {
      const addresses = this.dataNodes.map(({ port }) => `${RELAY_HOST}:${port}`).join();
      return ['backup', 'save', '--into', program.directory, '--follow', '--keep', `${keep}`, '--backup-after',
        `${backupAfter}`, '--timeout', '2s', '--node', addresses];
    }
    const { name, port, directory: dir } = program;
    const members = memberList(this.nodes.map((node) => ({ name: node.name, host: RELAY_HOST, port: node.port })));
    return serveWords({ name, port, dir, members, advertise: RELAY_HOST, web: true, logMax, segmentSize,
      electionTimeout: 400, busyPoll: 'off', log: 'json' }, ...(program === this.witness ? ['--witness'] : []));
  }

  async open() {
    for (const { name, port } of this.nodes) await this.network.add(name, `${RELAY_HOST}:${port + 1}`, port + 1);
    for (const { port } of this.dataNodes)
      this.clientRelays.push(await relay(`${RELAY_HOST}:${port}`, port, (bytes) => !this.isArchiverCutOff && bytes));
    for (const node of this.nodes) node.launch();
    await this.settle();
    this.archiver.launch();
    await this.awaitArchive();
  }

  // Drops all bytes to and from a process, until heal().
  cutOff(program) {
    if (program === this.archiver) this.isArchiverCutOff = true;
    else this.network.isolate(program.name);
  }

  async heal(program) {
    if (program !== this.archiver) return this.network.heal();
    for (const { links } of this.clientRelays) for (const link of links) link.cut();
    this.isArchiverCutOff = false;
  }

  // Runs `fairlead WORDS`, and resolves to its exit code and its output.
  async run(...words) {
    const job = start(this.binary, words, { timeout: PATIENCE_MS, killSignal: 'SIGKILL' });
    return { code: await job.ended, stdout: job.stdout, output: job.output };
  }

  async commitIndex(nodes = this.nodes) {
    const statuses = await Promise.all(nodes.map((node) => node.status()));
    return Math.max(...statuses.map(({ commit }) => commit));
  }

  // Waits until all nodes are ready, have what is committed now, and are in their usual roles.
  async settle() {
    const commit = await this.commitIndex();
    let statuses;
    await this.wait('all nodes have caught up, and have their usual roles', async () => {
      statuses = await Promise.all(this.nodes.map((node) => node.status()));
      const hasCaughtUp = (status) => status.ready && status.commit >= commit && status.members.every(({ up }) => up);
      if (!statuses.every(hasCaughtUp)) return false;
      if (statuses[0].role === 'leader') return true;
      await this.run('leader', 'move', this.leader.name, '--node', `127.0.0.1:${this.leader.port}`);
      return false;
    }, { explain: () => JSON.stringify(statuses) });
    await Promise.all(this.nodes.map((node) => node.checkEvents()));
  }

  // The periods that the archive can restore. There are none while a rotation disturbs the command.
  async periods() {
    const { stdout } = await this.run('backup', 'show', this.archiver.directory, '-o', 'json');
    return (stdout && JSON.parse(stdout).clusters?.[0]?.periods) || [];
  }

  // Waits until the archive has what is committed now.
  async awaitArchive() {
    const commit = await this.commitIndex();
    await this.wait(`the archive has entry ${commit}`, async () => (await this.periods()).at(-1)?.last >= commit,
      { pauseMs: 250 });
  }

  // How many lines of a kind in COUNTED_LINES the logs have.
  count(name, programs = this.programs) {
    for (const program of programs) program.scanLog();
    return programs.reduce((sum, { counts }) => sum + counts[name], 0);
  }
}
