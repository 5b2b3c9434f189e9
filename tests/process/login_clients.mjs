// login_clients.mjs - clients that keep working while an operator changes passwords or restarts nodes.
//
// Again and again, they connect to each node of a Site (login_site.mjs), log in with each of their passwords, and
// write. No login may be refused. Any other failure is excused only while the operator restarts a node.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { until } from './until.mjs';

const PAUSE_MS = 50;

export class Clients {
  logins = [];
  failures = [];
  rounds = 0;
  isRestarting = false;
  isOver = false;

  // Resolves to clients that have worked with these logins. A login is as for call() in login_site.mjs.
  static async begin(site, ...logins) {
    const clients = new Clients();
    clients.site = site;
    clients.running = clients.run();
    site.cleanups.push(() => clients.halt());
    await clients.use(...logins);
    return clients;
  }

  async attempt(node, login) {
    const verdict = await node.judge(login).catch(String);
    const isExcused = this.isRestarting && verdict !== 'refused';
    if (verdict !== 'accepted' && !isExcused) this.failures.push(`the login ${login} at ${node.name}: ${verdict}`);
  }

  async run() {
    for (; !this.isOver; this.rounds++, await sleep(PAUSE_MS))
      await Promise.all(this.site.serving.flatMap((node) => this.logins.map((login) => this.attempt(node, login))));
  }

  // Waits for the end of the present round and of the next one, and fails if any attempt so far has failed.
  async check() {
    const { rounds } = this;
    await until('the clients log in again', () => this.rounds > rounds + 1, this.site.waiting);
    assert.deepEqual(this.failures, []);
  }

  // When this resolves, the clients have worked with the new logins, and no attempt with another one is in flight.
  async use(...logins) {
    this.logins = logins;
    await this.check();
  }

  // Runs `action`, which stops or starts nodes. Afterwards all running nodes must serve the clients again.
  async during(action) {
    this.isRestarting = true;
    await action();
    for (const node of this.site.serving) {
      await node.waitUntil('takes writes', async () => {
        const verdicts = await Promise.all(this.logins.map((login) => node.judge(login).catch(String)));
        return verdicts.every((verdict) => verdict === 'accepted');
      });
    }
    await this.check();
    this.isRestarting = false;
    await this.check();
  }

  // Stops a node, runs `change`, and starts the node again, with the options that `change` may return.
  restart(node, change = () => {}) {
    return this.during(async () => {
      await node.stop();
      node.launch(await change());
      await node.awaitReady();
    });
  }

  async halt() {
    this.isOver = true;
    await this.running;
  }

  async end() {
    await this.check();
    await this.halt();
  }
}
