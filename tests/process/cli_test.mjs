// `fairlead cli` and `fairlead bench` against three real nodes, with the leader stopped under each; and the prompt
// against a server that closes connections at the worst moments, where it can be counted what was sent twice.
//
// node cli_test.mjs BINARY [--port 21600]
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster, serveWords } from './cluster.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { port: { type: 'string', default: '21600' } },
});
const binary = positionals[0];
const directory = mkdtempSync(join(tmpdir(), 'fairlead-cli-'));
const cluster = new Cluster({ binary, directory: join(directory, 'data'), size: 3, port: Number(values.port) });
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const PATIENCE_MS = 100000; // Longer than anything takes on a busy machine.

// Runs the binary on the cluster; never throws.
function run(verb, ...words) {
  return new Promise((resolve) => {
    execFile(binary, [verb, '--dir', cluster.directory, ...words], (error, stdout, stderr) =>
      resolve({ code: error ? error.code : 0, stdout, stderr }),
    );
  });
}

// The binary on the cluster, while it runs.
function startVerb(verb, ...options) {
  const job = start(binary, [verb, '--dir', cluster.directory, ...options], { stdin: 'pipe' });
  job.interrupt = () => job.child.kill('SIGINT');
  job.write = (line) => job.child.stdin.write(`${line}\n`);
  job.end = () => job.child.stdin.end();
  return job;
}

// A session fed by a pipe.
const session = (...options) => startVerb('cli', ...options);

async function stopLeader() {
  const { name } = await cluster.awaitLeader();
  await cluster.must('stop', name, '--dir', cluster.directory);
  return name;
}

// A server of our own: gives what arrives, but for PING, to `answer(socket, text)`.
async function serve(answer) {
  const sockets = new Set();
  const server = createServer((socket) => {
    sockets.add(socket);
    socket.on('error', () => {});
    socket.on('data', (bytes) => {
      const text = bytes.toString();
      if (text.includes('PING')) socket.write('+PONG\r\n');
      else answer(socket, text);
    });
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  const close = () => {
    for (const socket of sockets) socket.destroy();
    server.close();
  };
  return { port: server.address().port, close };
}

async function bench(...words) {
  const result = await run('bench', '-o', 'json', ...words);
  try {
    return { ...result, report: JSON.parse(result.stdout) };
  } catch {
    throw new Error(`bench ${words.join(' ')} ended with ${result.code}: ${result.stderr}`);
  }
}

// What was acknowledged was done once; what is unknown, at most once.
function checkCounter(acknowledged, unknown, counted) {
  const message = `${acknowledged} acknowledged, ${unknown} unknown, ${counted} counted`;
  assert.ok(acknowledged <= counted && counted <= acknowledged + unknown, message);
}

async function checkSession(lines) {
  const code = await lines.ended;
  const answers = lines.stdout.trim().split('\n');
  assert.match(lines.stderr, /n\d .* leads and is asked now/);
  assert.equal(answers.filter((line) => line === '-1').length, 200, `every read was answered: ${lines.stderr}`);
  const unknown = answers.filter((line) => line.startsWith('TIMEOUT')).length + lines.stderr.split('FL1050').length - 1;
  const numbers = answers.filter((line) => /^\d+$/.test(line)).map(Number);
  assert.ok(numbers.length > 150);
  assert.ok(numbers.every((number, k) => k === 0 || number > numbers[k - 1]));
  checkCounter(numbers.length, unknown, Number((await run('cli', 'GET', 'session')).stdout));
  assert.equal(code === 6, unknown > 0);
}

async function checkBench(load, stopped) {
  const code = await load.ended;
  const { stderr } = load;
  const report = JSON.parse(load.stdout);
  assert.match(stderr, new RegExp(`${stopped}: connection lost`));
  assert.match(stderr, /n\d leads, found after/);
  assert.ok(report.writes.longest_gap_ms >= 1, `gap ${report.writes.longest_gap_ms} ms`);
  assert.equal(code === 6, report.unknown > 0);
  checkCounter(
    report.writes.operations,
    report.unknown,
    Number((await run('cli', 'GET', 'bench:n:0000000000')).stdout),
  );
}

const tests = {
  async 'one command is answered, and the exit code is the kind of answer'() {
    assert.deepEqual(await run('cli', 'SET', 'a', '-1'), { code: 0, stdout: 'OK\n', stderr: '' });
    assert.equal((await run('cli', 'GET', 'a')).stdout, '-1\n');
    assert.equal((await run('cli', '-o', 'text', 'MGET', 'a', 'none')).stdout, '1) "-1"\n2) (nil)\n');
    assert.equal((await run('cli', '-o', 'json', 'MGET', 'a', 'none')).stdout, '["-1",null]\n');
    assert.equal((await run('cli', 'INCR', 'a', 'b')).code, 1);
    assert.equal((await run('cli', '--nothing')).code, 2);
  },

  async 'an option after the command is refused on a terminal, and is a value with a warning elsewhere'() {
    const typed = (line) => new Promise((resolve) =>
      execFile('script', ['-qec', `${binary} cli --dir ${cluster.directory} ${line}`, '/dev/null'],
        (error, stdout) => resolve({ code: error ? error.code : 0, stdout })));
    for (const option of ['--node', '--dir=d', '--tls-ca', '--tls-cert=c', '--tls-key', '--password-file', '--user=u',
      '--host', '--port=1']) {
      const { code, stdout, stderr } = await run('cli', 'SET', 'option', option);
      assert.deepEqual([code, stdout], [0, 'OK\n']);
      assert.match(stderr, new RegExp(`^warning: ${option.split('=')[0]} stands after the command`));
    }
    for (const redirection of ['', '</dev/null', '2>&1 | cat']) {
      const { stdout } = await typed(`DEL option --node 127.0.0.1:${values.port} ${redirection}`);
      assert.match(stdout, /error: --node stands after[^]*before the command[^]* -- /);
    }
    assert.equal((await typed('DEL option --user u')).code, 2);
    assert.equal((await run('cli', 'GET', 'option')).stdout, '--port=1\n');
    assert.equal((await typed('-- SET option --node')).code, 0);
    assert.equal((await run('cli', '--', 'SET', 'option', '--node')).stderr, '');
    assert.equal((await run('cli', 'DEL', 'option', '--nodes', '--no', '--timeout')).stderr, '');
  },

  async 'a file of commands may have a byte-order mark and CRLF, and ends at a line that is not UTF-8'() {
    const feed = async (bytes) => {
      const job = session();
      job.child.stdin.end(bytes);
      return [await job.ended, job.stdout, job.stderr];
    };
    assert.deepEqual(await feed('\ufeffSET form 值\r\nGET form\r\n'), [0, 'OK\n值\n', '']);
    for (const [bytes, answers, cause] of [
      [Buffer.from('PING\nSET form é\nDEL form\n', 'latin1'), 'PONG\n', /line 2 is not in UTF-8/],
      [Buffer.from('\ufeffDEL form\r\n', 'utf16le'), '', /line 1 is in UTF-16/],
      ['DEL other\rGET form\r', '', /line 1 ends in a carriage return/],
    ]) {
      const [code, stdout, stderr] = await feed(bytes);
      assert.deepEqual([code, stdout], [2, answers]);
      assert.match(stderr, cause);
    }
    assert.equal((await run('cli', 'GET', 'form')).stdout, '值\n');
  },

  async 'a host and a port are named as for redis-cli'() {
    const said = await new Promise((resolve) =>
      execFile(binary, ['cli', '-h', '127.0.0.1', '-p', values.port, 'PING'], (error, stdout) => resolve(stdout)),
    );
    assert.equal(said, 'PONG\n');
  },

  async 'following events or messages ends with the reader, though nothing happens'() {
    for (const words of [['events', '-f', '--count', '1'], ['cli', 'SUBSCRIBE', 'nothing']]) {
      const { child, ended } = startVerb(...words);
      await new Promise((resolve) => child.stdout.once('data', resolve));
      child.stdout.destroy();
      assert.notEqual(await Promise.race([ended, sleep(PATIENCE_MS).then(() => 'late')]), 'late', words[0]);
    }
  },

  async 'a used directory knows its name, and no signal for log files ends a node'() {
    const base = Number(values.port) + 50;
    const data = join(directory, 'alone');
    for (const founding of [{ name: 'db1', bootstrap: true }, {}]) {
      const { child, stop } = start(binary, serveWords({ dir: data, port: base, web: true, ...founding }));
      const node = ['--node', `127.0.0.1:${base}`, '--to', 'node'];
      await until('the node serves', async () => (await run('cli', ...node, 'EXISTS', 'a')).code === 0);
      for (const signal of ['SIGHUP', 'SIGUSR1', 'SIGUSR2']) child.kill(signal);
      assert.equal((await run('cli', ...node, 'CONFIG', 'GET', 'name')).stdout, 'name\ndb1\n');
      assert.equal(await stop('SIGTERM'), 0);
    }
  },

  async 'a node that cannot use its directory says what the system said'() {
    const data = join(directory, 'odd');
    mkdirSync(data);
    symlinkSync('nowhere/lock', join(data, 'lock'));
    const words = serveWords({ name: 'n1', dir: data, port: Number(values.port) + 60, web: true, bootstrap: true });
    const { code, stderr } = await cluster.command(...words);
    assert.equal(code, 1);
    assert.match(stderr, /odd, or its file `lock`, is a link whose target is missing.*\[FL1006\]/);
  },

  async 'a session answers line by line, and quotes are those of redis-cli'() {
    const lines = session();
    for (const line of [
      'SET q "a\\x0ab"',
      'STRLEN q',
      "SET q 'it\\'s'",
      'GET q',
      '',
      'MULTI',
      'INCR n',
      'EXEC',
      'GET "q',
    ])
      lines.write(line);
    lines.end();
    assert.equal(await lines.ended, 2);
    assert.equal(lines.stdout, "OK\n3\nOK\nit's\nOK\nQUEUED\n1\n");
    assert.match(lines.stderr, /FL1054/);
  },

  async 'a command that waits is waited for, and Ctrl-C ends it quietly'() {
    const impatient = startVerb('cli', '--timeout', '1', 'BLPOP', 'waited', '3');
    assert.equal(await impatient.ended, 0, impatient.stderr);
    const served = startVerb('cli', '--timeout', '1', 'BLPOP', 'waited', '0');
    await sleep(2500);
    await run('cli', 'RPUSH', 'waited', 'x');
    assert.equal(await served.ended, 0, served.stderr);
    assert.equal(served.stdout, 'waited\nx\n');
    const stopped = startVerb('cli', 'BLPOP', 'waited', '0');
    await until('BLPOP waits', async () => (await run('cli', 'CLIENT', 'LIST')).stdout.includes('cmd=blpop'));
    stopped.interrupt();
    assert.equal(await stopped.ended, 6);
    assert.equal(stopped.stdout + stopped.stderr, '');
  },

  async 'a load test counts what it does and leaves no key behind'() {
    const before = (await run('cli', 'DBSIZE')).stdout;
    const { code, report } = await bench('--count', '3000', '--keys', '500', '--depth', '4', '--clients', '10');
    assert.equal(code, 0);
    assert.equal(report.writes.operations + report.reads.operations, 3000);
    assert.ok(report.writes.operations > 1200 && report.reads.operations > 1200);
    const { latency_us: latency } = report.writes;
    assert.ok(latency.p50 > 0 && latency.p50 <= latency.p99 && latency.p99 <= latency.max);
    assert.equal((await run('cli', 'DBSIZE')).stdout, before);
  },

  async 'a rate is kept, counters count, and --keep keeps them'() {
    const what = ['--writes', '100', '--incr', '--keys', '1', '--keep', '--timeout', `${PATIENCE_MS}ms`];
    const { code, report } = await bench('--rate', '500', '--count', '501', ...what);
    const { operations, latency_us: latency } = report.writes;
    assert.equal((await run('cli', 'GET', 'bench:n:0000000000')).stdout, `${operations}\n`);
    assert.equal((await run('cli', 'DEL', 'bench:n:0000000000')).stdout, '1\n');
    assert.deepEqual([code, operations], [0, 501]);
    // The last command is due after one second. Any further time is its latency, however busy the machine is.
    const late = (1.05 * latency.max) / 1e6; // The histogram rounds.
    assert.ok(report.seconds >= 1 && report.seconds <= 1.001 + late, JSON.stringify(report));
  },

  async 'when the leader stops, a load test and a session go on, and nothing is written twice'() {
    const what = ['--writes', '100', '--incr', '--keys', '1', '--keep', '--clients', '5'];
    const load = startVerb('bench', '-o', 'json', '--for', '1000s', ...what);
    const lines = session();
    let stopped;
    for (let k = 0; k < 200; k++) {
      if (k === 80) {
        // Both are at work before the leader stops, and the session has commands left when it has.
        while (lines.stdout === '' || !(Number((await run('cli', 'GET', 'bench:n:0000000000')).stdout) > 0))
          await sleep(10);
        stopped = stopLeader();
      }
      if (k === 180) await stopped;
      lines.write('INCR session');
      lines.write('GET a');
      await sleep(10);
    }
    lines.end();
    const name = await stopped;
    try {
      await checkSession(lines);
      await until('bench finds the leader', () => load.stderr.includes('found after'), { explain: () => load.stderr });
    } finally {
      load.interrupt();
      await cluster.start(name);
    }
    await checkBench(load, name);
  },

  async 'a write whose answer was lost is not sent again, a read is'() {
    const sent = [];
    const { port, close } = await serve((socket, text) => {
      const words = text.split('\r\n').filter((word) => /^[A-Z]/.test(word));
      sent.push(words[0]);
      if (sent.filter((word) => word === 'GET').length === 2) socket.write('$2\r\nok\r\n');
      else socket.destroy();
    });
    const node = ['--to', 'node', '--node', `127.0.0.1:${port}`];
    const written = await run('cli', ...node, 'SET', 'A', 'B');
    assert.equal(written.code, 6);
    assert.match(written.stderr, /outcome unknown.*\[FL1050\]/);
    assert.equal(sent.filter((word) => word === 'SET').length, 1);
    const read = await run('cli', ...node, 'GET', 'A');
    assert.equal(read.code, 0);
    assert.equal(read.stdout, 'ok\n');
    close();
  },

  async 'of the commands that no node answers, only a write has an unknown outcome'() {
    const { port, close } = await serve(() => {});
    const ask = (...words) => run('cli', '--to', 'node', '--node', `127.0.0.1:${port}`, '--timeout', '1s', ...words);
    for (const words of [['GET', 'A'], ['XINFO', 'STREAM', 'A']]) {
      const read = await ask(...words);
      assert.equal(read.code, 4, read.stderr);
      assert.doesNotMatch(read.stderr, /FL1050/);
    }
    for (const words of [['SET', 'A', 'B'], ['ONCE', 't', 'INCR', 'A'], ['NO-SUCH-COMMAND']]) {
      const write = await ask(...words);
      const wasSent = !/FL1030/.test(write.stderr); // A busy machine may need the whole second to connect.
      assert.equal(write.code, wasSent ? 6 : 4, write.stderr);
    }
    close();
  },

  async 'what stands behind ONCE is sent again, but for a transaction, whose commands are lost'() {
    let count = 0;
    const { port, close } = await serve((socket, text) => {
      const [word] = text.split('\r\n').filter((line) => /^[A-Z]/.test(line));
      if (word === 'MULTI') socket.write('+OK\r\n');
      else if (word === 'ONCE' && count++ === 1) socket.write(':7\r\n');
      else if (word === 'ONCE') socket.destroy();
      else socket.write('+QUEUED\r\n');
    });
    const node = ['--to', 'node', '--node', `127.0.0.1:${port}`];
    const done = await run('cli', ...node, 'ONCE', 't', 'INCR', 'A');
    assert.deepEqual([done.code, done.stdout, count], [0, '7\n', 2]);
    const lines = session(...node);
    ['MULTI', 'INCR A', 'ONCE t EXEC'].forEach((line) => lines.write(line));
    lines.end();
    assert.equal(await lines.ended, 6);
    assert.match(lines.stderr, /outcome unknown.*\[FL1050\]/);
    assert.equal(count, 3);
    close();
  },

  async 'with a rate, what waits behind a stall is late since it was due'() {
    let stalls = false;
    let owed = 0;
    let served = 0;
    const { port, close } = await serve((socket, text) => {
      owed += text.split('*3\r\n').length - 1;
      if (stalls) return;
      const answer = () => {
        stalls = false;
        socket.write('+OK\r\n'.repeat(owed));
        owed = 0;
      };
      stalls = served++ === 20;
      setTimeout(answer, stalls ? 400 : 0);
    });
    const load = ['--writes', '100', '--rate', '200', '--count', '200', '--clients', '1', '--keep'];
    const target = ['--to', 'node', '--node', `127.0.0.1:${port}`, '--timeout', `${PATIENCE_MS}ms`];
    const { code, report } = await bench(...target, ...load);
    assert.equal(code, 0);
    // 80 of 200 commands were due during the stall, and came 0 to 400 ms late. A busy machine only adds to that.
    const { latency_us: latency, longest_gap_ms: gap } = report.writes;
    assert.ok(latency.p90 > 250000 && latency.max >= 395000 && gap >= 395, JSON.stringify(report.writes));
    close();
  },

  async 'a load test does not wait for ever for an answer'() {
    const { port, close } = await serve(() => {});
    const load = ['--writes', '100', '--for', '300ms', '--clients', '2', '--keep', '--timeout', '500ms'];
    const { code, report } = await bench('--to', 'node', '--node', `127.0.0.1:${port}`, ...load);
    assert.equal(code, 6);
    assert.deepEqual(report.errors, [{ word: 'no answer', outcome: 'unknown', writes: 2, reads: 0 }]);
    assert.equal(report.unknown, 2);
    close();
  },

  async 'on a terminal there is a prompt, completion, and a history without passwords'() {
    const home = mkdtempSync(join(directory, 'home-'));
    const command = `${binary} cli --dir ${cluster.directory}`;
    const env = { ...process.env, HOME: home, XDG_STATE_HOME: '', TERM: 'xterm' };
    const { child, ended } = start('script', ['-qec', command, '/dev/null'], { env, stdin: 'pipe' });
    let seen = '';
    child.stdout.on('data', (part) => (seen += part));
    const shows = async (text) => {
      await until(text, () => seen.includes(text), { explain: () => seen });
      seen = seen.slice(seen.indexOf(text) + text.length);
    };
    const type = (keys) => child.stdin.write(keys);
    await shows('leader> ');
    type('strl\t');
    await shows('strlen ');
    await shows('key'); // The hint.
    type('a\r');
    await shows('(integer) 2');
    await shows('leader> ');
    type('something\x03'); // Ctrl-C.
    await shows('leader> ');
    type('auth secret\r');
    await shows('(error) ERR AUTH');
    await shows('leader> ');
    type('help get\r');
    await shows('Read a string, or nil');
    await shows('leader> ');
    type('strlen \u{65e5}\r'); // What is not ASCII is not lost.
    await shows('(integer) 0');
    await shows('leader> ');
    type('set letters "\u{65e5}\u{e9}"\r');
    await shows('OK');
    await shows('leader> ');
    assert.equal((await run('cli', 'GET', 'letters')).stdout, '\u{65e5}\u{e9}\n');
    type('\x04');
    await ended;
    const history = readFileSync(join(home, '.fairlead_history'), 'latin1');
    assert.match(history, /strlen/);
    assert.doesNotMatch(history, /secret|something/);
    assert.equal(statSync(join(home, '.fairlead_history')).mode & 0o777, 0o600);
  },

  async 'a session knows which commands CLIENT REPLY leaves without an answer'() {
    const lines = session('-o', 'raw', '--timeout', '60s');
    const skip = ['client reply skip', 'echo skipped', 'echo heard'];
    const off = ['client reply off', 'echo silent', 'client reply skip', 'echo silent', 'client reply on'];
    for (const line of [...skip, ...off, 'echo again', 'client reply off', 'set last written']) lines.write(line);
    lines.end();
    assert.equal(await lines.ended, 0);
    assert.equal(lines.stdout, 'heard\nOK\nagain\n');
    assert.equal((await run('cli', 'GET', 'last')).stdout, 'written\n');
  },

  async 'without a quorum both say so, and without any node too'() {
    await stopLeader();
    await stopLeader();
    const refused = await run('cli', 'SET', 'a', '1');
    assert.equal(refused.code, 3);
    assert.match(refused.stdout, /^CLUSTERDOWN/);
    assert.equal((await run('bench', '--for', '1s')).code, 3);
    await cluster.down();
    assert.equal((await run('cli', '--timeout', '1s', 'GET', 'a')).code, 4);
    assert.equal((await run('bench', '--timeout', '1s')).code, 4);
  },
};

let failed = 0;
try {
  await cluster.up();
  for (const [name, test] of Object.entries(tests)) {
    const begin = Date.now();
    try {
      await test();
      console.log(`ok      ${name} (${((Date.now() - begin) / 1000).toFixed(1)} s)`);
    } catch (error) {
      failed++;
      console.log(`FAILED  ${name}\n${error.stack}`);
    }
  }
} finally {
  await cluster.down();
  rmSync(directory, { recursive: true, force: true });
}
process.exit(failed ? 1 : 0);
