// A local cluster, run through the command line as a user would.
import { execFile, spawn, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';

import './transcript.mjs';

const run = promisify(execFile);

// Nodes are daemons. A test that is ended by a signal stops them, because the next run needs their ports.
const clusters = new Set();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
  process.on(signal, () => {
    for (const { binary, directory } of clusters) spawnSync(binary, ['down', '--dir', directory], { timeout: 60000 });
    process.exit(1);
  });

export class Cluster {
  constructor({ binary, directory, size, port }) {
    Object.assign(this, { binary, directory, size, port });
    clusters.add(this);
  }

  get names() {
    return Array.from({ length: this.size }, (_, k) => `n${k + 1}`);
  }

  get ports() {
    return this.names.map((_, k) => this.port + 10 * k);
  }

  async command(...words) {
    try {
      const { stdout, stderr } = await run(this.binary, words, { timeout: 60000, maxBuffer: 1 << 28 });
      return { code: 0, stdout, stderr };
    } catch (error) {
      return { code: error.code ?? 1, stdout: error.stdout ?? '', stderr: error.stderr ?? String(error) };
    }
  }

  async must(...words) {
    const result = await this.command(...words);
    if (result.code !== 0) throw new Error(`fairlead ${words.join(' ')}: ${result.stderr || result.stdout}`);
    return result.stdout;
  }

  up() {
    return this.must('up', String(this.size), '--port', String(this.port), '--dir', this.directory);
  }

  // While it runs. The last ones come and go.
  async resize(size) {
    await this.must('up', String(size), '--dir', this.directory);
    this.size = size;
    const nodes = await this.status();
    const voters = nodes.filter((node) => node.up && node.kind === 'voter');
    if (voters.length !== size) throw new Error(`${size} voters were asked for: ${JSON.stringify(nodes)}`);
  }

  down() {
    return this.command('down', '--dir', this.directory);
  }

  start(name) {
    return this.must('start', name, '--dir', this.directory);
  }

  // On a busy machine `status` itself may not get the processor within its usual 2 s, and would call a node down.
  async status() {
    const { stdout } = await this.command('status', '--dir', this.directory, '-o', 'json', '--timeout', '30s');
    try {
      return JSON.parse(stdout).nodes;
    } catch {
      return [];
    }
  }

  async node(name) {
    return (await this.status()).find((node) => node.name === name);
  }

  async leader() {
    return (await this.status()).find((node) => node.role === 'leader');
  }

  // Waits until a node leads and is ready, as after the loss of a leader; returns that node.
  async awaitLeader(seconds = 60) {
    for (const end = Date.now() + seconds * 1000; Date.now() < end; ) {
      const leader = await this.leader();
      if (leader?.ready) return leader;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    throw new Error(`no node leads: ${JSON.stringify(await this.status())}`);
  }

  // Waits until every node answers and all have applied the same entry.
  async settle(seconds = 60) {
    const end = Date.now() + seconds * 1000;
    let nodes = [];
    while (Date.now() < end) {
      nodes = await this.status();
      const up = nodes.filter((node) => Number.isInteger(node.applied));
      if (up.length === this.size && up.every((n) => n.applied === up[0].applied && n.last === up[0].last))
        return nodes;
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
    throw new Error(`the nodes did not become equal: ${JSON.stringify(nodes)}`);
  }
}

// A program that prints lines of JSON; resolves to their array.
export function runLines(program, words) {
  return new Promise((resolve, reject) => {
    const child = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
    let text = '';
    child.stdout.on('data', (part) => (text += part));
    child.on('error', reject);
    child.on('close', (code) => {
      if (code !== 0) return reject(new Error(`${program} exited with ${code}`));
      resolve(
        text
          .split('\n')
          .filter(Boolean)
          .map((line) => JSON.parse(line)),
      );
    });
  });
}
