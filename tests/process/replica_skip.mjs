// replica_skip.mjs BINARY MEMBER [--port N]
//
// Three processes of replica_member.c with TLS and admin ports. Wrong certificates are refused. A command ends all
// processes, again after each restart, until they stop at its entry. Then an operator skips it.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { Operator } from './operator.mjs';
import { History, readJournal } from './replica_history.mjs';
import { start } from './start.mjs';
import { until } from './until.mjs';

const { values: options, positionals: [binary, program] } = parseArgs({
  allowPositionals: true,
  options: { port: { type: 'string', default: '24180' } },
});

const shell = new Operator(binary);
const history = new History(shell.path('history'));
const NUMBERS = [1, 2, 3];
const admin = (number) => `127.0.0.1:${Number(options.port) + 2 * number}`;
const peer = (number) => `127.0.0.1:${Number(options.port) + 2 * number + 1}`;
const LIST = NUMBERS.map((number) => `n${number}=${peer(number)}`).join(',');
const LOGIN = '--tls-ca tls/ca.crt --tls-cert tls/admin.crt --tls-key tls/admin.key --timeout 60s';
const CLUSTER = `--node ${admin(1)} ${LOGIN}`;
const filesOf = (name, ca = 'tls') => [`${name}.crt`, `${name}.key`, `${ca}/ca.crt`];
const jobs = [];

function begin(number, files = filesOf(`tls/n${number}`)) {
  const life = shell.nodes.length + 1;
  const words = [`n${number}`, LIST, peer(number), life, 'idle', admin(number), ...files];
  jobs[number] = start(resolve(program), words, { cwd: shell.directory, stdin: 'pipe' });
  shell.nodes.push(Object.assign(jobs[number], { line: words.join(' '), client: 100 * life + 9, sequence: 0 }));
  return jobs[number];
}

// Returns the command's id.
function submit(number, text) {
  const job = jobs[number];
  job.child.stdin.write(`${text}\n`);
  return `${job.client}.${++job.sequence}`;
}

async function write(number) {
  const id = submit(number, 'good');
  assert.equal(await until(`the outcome of ${id}`, () => history.update().calls.get(id)?.outcome, shell.waiting), 'ok');
  return id;
}

async function refuseWrongCertificates() {
  for (const [files, cause] of [
    [filesOf('tls/n2'), /is not the certificate of the member n3/],
    [filesOf('tls/admin'), /is not the certificate of the member n3/],
    [['tls/n3.crt', 'tls/n2.key', 'tls/ca.crt'], /tls\/n2.key/],
    [filesOf('tls/none'), /tls\/none/],
  ]) {
    assert.equal(await begin(3, files).ended, 1);
    assert.match(jobs[3].stderr, cause);
  }
  begin(3, filesOf('foreign/n3', 'foreign'));
  for (const number of [1, 2]) begin(number);
  await until('a refusal in the log', () => /certificate/.test(jobs[1].stderr), shell.waiting);
  await jobs[3].stop();
  begin(3);
  await shell.healthy(`fairlead status ${CLUSTER}`, 3);
  assert.equal((await shell.run(`fairlead status --node ${admin(1)} --tls-ca tls/ca.crt`)).code, 4);
}

// While apply() hangs in the command, n1 retries its pack. Returns the index of the first copy.
async function poison() {
  submit(1, 'poison');
  const copies = await until('two copies in the log', async () => {
    const { entries } = JSON.parse(await shell.must(`fairlead log --first 1 -o json ${CLUSTER}`));
    const found = entries.filter(({ text, committed }) => committed && text.includes('poison'));
    return found.length >= 2 && found;
  }, shell.waiting);
  writeFileSync(shell.path('die'), '');
  return copies[0].index;
}

async function restartUntilHalted(index) {
  const isHalted = (number) => new RegExp(`has stopped at entry ${index}\\b`).test(jobs[number].stderr);
  const deaths = [0, 0, 0, 0];
  await until('all have stopped at the entry', () => {
    for (const number of NUMBERS.filter((each) => !jobs[each].isRunning())) {
      assert.equal(jobs[number].child.exitCode, 3, jobs[number].stderr);
      assert.ok(++deaths[number] <= 6, `n${number} dies again and again:\n${shell.waiting.explain()}`);
      begin(number);
    }
    return NUMBERS.every(isHalted);
  }, shell.waiting);
}

try {
  await shell.must('fairlead tls init --dir tls --client admin n1 n2 n3');
  await shell.must('fairlead tls init --dir foreign n3');
  await refuseWrongCertificates();
  const ids = [await write(1), await write(2)];
  const index = await poison();
  await restartUntilHalted(index);
  const { code, output } = await shell.run(`fairlead skip ${index} --yes ${CLUSTER}`);
  assert.equal(code, 0, output);
  assert.match(output, /\b1 command\b/);
  for (const number of NUMBERS) ids.push(await write(number));
  jobs[3].child.stdin.end();
  assert.equal(await jobs[3].stop('SIGTERM'), 0, jobs[3].stderr);
  assert.deepEqual(readJournal(shell.path('journal-n3')), ids);
  console.log('replica_skip: wrong certificates were refused, and the fatal pack was skipped');
} finally {
  history.close();
  await shell.close();
}
