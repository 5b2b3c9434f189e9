// login_site.mjs - small clusters for the tests of passwords and of options that the nodes must agree on.
//
// A test is a list of scenarios. They mostly wait, so they run side by side, each with a Site of its own.
import assert from 'node:assert/strict';
import fs from 'node:fs';

import { memberList, serveWords } from './cluster.mjs';
import { Operator } from './operator.mjs';
import { Connection, encode } from './redis_compare.mjs';
import { until } from './until.mjs';

// A node has its Redis port, its peer port, its web port, and one for a relay in front of its peer port.
const PORTS_PER_NODE = 4;
const NODES_MAX = 4;
export const RELAY_OFFSET = 3;

// The --password-overlap of a scenario that waits for the end of a password. With the default of ten minutes, no
// password ends by itself during a test.
export const OVERLAP_S = 2;

export const OK = '+OK';
const REFUSED_LOGIN = /^-(WRONGPASS|NOAUTH)/;

// Sends commands in one piece, and resolves to their replies without the last line end. The words of a command are
// separated by single spaces. After the end of the connection, a reply is '(closed)'.
export async function exchange(connection, ...commands) {
  const replies = [];
  connection.send(Buffer.concat(commands.map((command) => encode(command.split(' ')))));
  while (replies.length < commands.length) replies.push(String(await connection.receive() ?? '(closed)').trimEnd());
  return replies;
}

// Runs `action`, and waits until each of the nodes has logged another line that matches `pattern`.
export async function awaitLine(nodes, pattern, action) {
  const printed = nodes.map((node) => node.job.output.length);
  action();
  for (const [k, node] of nodes.entries())
    await node.waitUntil(`logs ${pattern}`, () => pattern.test(node.job.output.slice(printed[k])));
}

class Node {
  constructor(site, number) {
    this.site = site;
    this.name = `node-${number}`; // The relays of relay.mjs need long names.
    this.port = site.port + PORTS_PER_NODE * (number - 1);
    this.address = `127.0.0.1:${this.port}`;
    this.peer = `127.0.0.1:${this.port + 1}`;
    this.web = `http://127.0.0.1:${this.port + 2}`;
    this.dir = site.path(this.name);
    this.file = site.path(`${this.name}-secret/password`);
    this.program = site.fairlead;
    this.options = {}; // These override the site's options.
    this.isAvoided = false; // Clients stay away, as they do from a node that a load balancer finds not ready.
  }

  get isRunning() {
    return this.job?.isRunning() ?? false;
  }

  // The node keeps `options` for its later starts. An undefined one is dropped, and '' stands for a flag.
  launch(options = {}) {
    Object.assign(this.options, options);
    const { name, dir, port } = this;
    const words = serveWords({ name, dir, port, web: true, busyPoll: 'off', segmentSize: '256KiB', log: 'text',
      passwordFile: fs.existsSync(this.file) ? this.file : undefined, ...this.site.options, ...this.options });
    this.job = this.site.serve([this.program, ...words].join(' '));
  }

  async stop(signal = 'SIGTERM') {
    return this.job.stop(signal);
  }

  // The HTTP status of /readyz or /livez, or 0 if the node does not listen.
  probe(path) {
    return fetch(`${this.web}${path}`).then((response) => response.text().then(() => response.status), () => 0);
  }

  waitUntil(what, check) {
    const guard = () => assert.ok(this.isRunning, `${this.name} has ended:\n${this.job.output}`);
    return until(`${this.name} ${what}`, check, { ...this.site.waiting, guard });
  }

  awaitReady() {
    return this.waitUntil('is ready', async () => await this.probe('/readyz') === 200);
  }

  // Waits until the node has loaded its data, and reports that it reaches no leader.
  awaitNoQuorum() {
    return this.waitUntil('has no quorum', async () => {
      const response = await fetch(`${this.web}/readyz?verbose`).catch(() => null);
      return /it knows no leader/.test(await response?.text() ?? '');
    });
  }

  // Sends commands on a new connection.
  async ask(...commands) {
    const connection = await Connection.open(this.address);
    return exchange(connection, ...commands).finally(() => connection.close());
  }

  // The reply to one command after a login, which is "PASSWORD", "USER PASSWORD", or null for none.
  async call(login, command) {
    return (await this.ask(...(login === null ? [] : [`AUTH ${login}`]), command)).at(-1);
  }

  async must(login, command) {
    const reply = await this.call(login, command);
    assert.doesNotMatch(reply, /^[-(]/, `${command} at ${this.name}`);
    return reply;
  }

  // Resolves to 'accepted' if the login can write, to 'refused' if the node refuses it, or else to the replies.
  async judge(login) {
    const replies = await this.ask(...(login === null ? [] : [`AUTH ${login}`]), 'INCR logins');
    if (replies.at(-1).startsWith(':')) return 'accepted';
    return replies.some((reply) => REFUSED_LOGIN.test(reply)) ? 'refused' : replies.join(', ');
  }

  // A leader whose majority is 0.2 s late, as on a busy machine, answers a wrong login with CLUSTERDOWN and the opinion
  // of its own log. That is not the cluster's verdict, so this asks again.
  confirmedVerdict(login) {
    return this.waitUntil(`confirms its verdict on ${login}`, async () => {
      const verdict = await this.judge(login);
      return !/^-CLUSTERDOWN .*its own data says/.test(verdict) && verdict;
    });
  }

  async setting(login, name) {
    return (await this.must(login, `CONFIG GET ${name}`)).split('\r\n')[4];
  }
}

export class Site extends Operator {
  constructor(binary, port) {
    super(binary);
    this.port = port;
    this.all = Array.from({ length: NODES_MAX }, (_, k) => new Node(this, k + 1));
    this.voters = this.all.slice(0, 3);
    this.options = { members: memberList(this.voters) }; // Those of `fairlead serve` that all nodes get.
    this.cleanups = [];
  }

  get waiting() {
    return { ...super.waiting, pauseMs: 50 };
  }

  // The nodes that clients use now.
  get serving() {
    return this.all.filter((node) => node.isRunning && !node.isAvoided && node.options.witness === undefined);
  }

  async startAll(nodes = this.voters) {
    for (const node of nodes) node.launch();
    for (const node of nodes) await node.awaitReady();
  }

  async stopAll(nodes = this.voters) {
    await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  }

  // The options with which a command of the program reaches `nodes`, and logs in.
  reach(login, nodes = this.serving) {
    const addresses = `--node ${nodes.map((node) => node.address)} --timeout 30s`;
    if (login === null) return addresses;
    const [password, user] = login.split(' ').reverse();
    return `${addresses} --password-file ${this.fileWith(password)}${user ? ` --user ${user}` : ''}`;
  }

  fileWith(password) {
    const file = this.path(`${password}.password`);
    if (!fs.existsSync(file)) fs.writeFileSync(file, `${password}\n`);
    return file;
  }

  async verdicts(login) {
    return Promise.all(this.serving.map((node) => node.confirmedVerdict(login)));
  }

  // `verdict` is 'accepted' or 'refused'. All nodes must give it now.
  async expect(verdict, ...logins) {
    await Promise.all(logins.map(async (login) => {
      const verdicts = await this.verdicts(login);
      assert.deepEqual(verdicts, verdicts.map(() => verdict), `the login ${login}: ${verdicts}`);
    }));
  }

  // A node waits half a second before it refuses a password, so a wrong agreement has time to show.
  async expectLastingRefusal(...logins) {
    for (let round = 0; round < 3; round++) await this.expect('refused', ...logins);
  }

  // Waits until one node gives the verdict. From then on all must give it, because each login is linearizable.
  async awaitVerdict(verdict, login) {
    await until(`the login ${login} is ${verdict}`, async () => await this.serving[0].judge(login) === verdict,
      this.waiting);
    await this.expect(verdict, login);
  }

  // Waits until the findings of `doctor` about passwords match `pattern`. For null, there must be no such finding.
  async awaitDoctor(login, pattern) {
    let findings;
    const explain = () => `doctor says:\n${findings}`;
    await until(`doctor says ${pattern ?? 'nothing about passwords'}`, async () => {
      const { stdout } = await this.run(`fairlead doctor ${this.reach(login)} -o json`);
      findings = JSON.parse(stdout).findings.map((one) => JSON.stringify(one)).join('\n');
      return pattern === null ? !/FL404[267]/.test(findings) : pattern.test(findings);
    }, { pauseMs: 200, explain });
  }

  async close() {
    for (const cleanup of this.cleanups.splice(0)) await cleanup();
    await super.close();
  }
}

// Runs the scenarios side by side. The test's first argument is the program, and its last one the first port.
// FL_TEST_SCENARIO selects one scenario by its name.
export async function runScenarios(...scenarios) {
  const [binary, firstPort] = [process.argv[2], Number(process.argv.at(-1))];
  const chosen = scenarios.filter(({ name }) => name === (process.env.FL_TEST_SCENARIO ?? name));
  await Promise.all(chosen.map(async (scenario, k) => {
    const site = new Site(binary, firstPort + k * PORTS_PER_NODE * NODES_MAX);
    try {
      await scenario(site);
      console.log(`ok: ${scenario.name}`);
    } catch (error) {
      console.log(`FAILED: ${scenario.name}: ${error.stack}`);
      for (const { job } of site.all) if (job) console.log(`${job.line}\n${job.output.slice(-1500)}`);
      process.exitCode = 1;
    } finally {
      await site.close();
    }
  }));
  process.exit();
}
