// replica_upgrade.mjs BINARY BUILD_DIRECTORY OLD_BINARY --port N
//
// examples/replica_kv.c goes from the previous release to this one. OLD_BINARY lies in that release's build directory.
// The program sets neither `release` nor `build`, unless its environment has BUILD.
import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { compile, edit, staticFlags } from './compile.mjs';
import { LEVEL_MAX } from './levels.mjs';
import { start, stopAll } from './start.mjs';
import { answerTo } from './terminal.mjs';
import { DESPITE_ERRORS, until } from './until.mjs';

const [binary, built, oldBinary, , firstPort] = process.argv.slice(2);
const root = fileURLToPath(new URL('../..', import.meta.url));
const home = mkdtempSync(join(tmpdir(), 'fairlead-replica-upgrade-'));
const NUMBERS = [1, 2, 3];
const peer = (number) => `127.0.0.1:${Number(firstPort) + number}`;
const admin = (number) => `127.0.0.1:${Number(firstPort) + 10 + number}`;
const members = [];
const waiting = { explain: () => members.map((member, number) => `n${number}: ${member.stderr}`).join('\n') };

async function make(name, source, build, change = (text) => text) {
  const text = edit(readFileSync(join(source, 'examples/replica_kv.c'), 'utf8'), 'options = {0}',
    'options = {.build = getenv("BUILD")}');
  return compile(change(text), join(home, 'programs', name, 'kv'), await staticFlags(source, build));
}

async function fairlead(...words) {
  const job = start(resolve(binary), words, { cwd: home });
  return { code: await job.ended, stdout: job.stdout, output: job.output };
}

const ask = (...words) => fairlead(...words, '--node', NUMBERS.map(admin).join(), '--timeout', '60s');

const says = (code, pattern, ...words) => until(`${words[0]} says ${pattern}`, async () => {
  const result = await ask(...words);
  assert.match(result.output, pattern);
  assert.equal(result.code, code, result.output);
  return true;
}, { ...waiting, pauseMs: 200, ...DESPITE_ERRORS });

function launch(number, program, { directory = `n${number}`, numbers = NUMBERS, build } = {}) {
  const list = numbers.map((each) => `n${each}=${peer(each)}`).join();
  members[number] = start(program, ['--admin', admin(number), directory, `n${number}`, list],
    { cwd: home, stdin: 'pipe', env: { ...process.env, BUILD: build } });
}

const stop = async (number) => assert.equal(await members[number].stop('SIGTERM'), 0, members[number].output);

// On a busy machine a call may time out. Both commands can be repeated.
const expect = (number, line, answer) =>
  until(`"${answer}" from n${number}`, async () => (await answerTo(members[number], line)) === answer, waiting);

let written = 0;

// Each of these members takes a write, and has all earlier ones.
async function expectService(numbers) {
  for (const number of numbers) {
    await expect(number, `set key${written} ${written++}`, 'ok');
    for (let k = 0; k < written; k++) assert.equal(await answerTo(members[number], `get key${k}`), `value ${k}`);
  }
}

// The other members serve throughout, and no member ever stands by.
async function roll(number, program) {
  await stop(number);
  assert.doesNotMatch(members[number].stderr, /stands by|has taken over/);
  await expectService(NUMBERS.filter((other) => other !== number));
  launch(number, program);
  await expectService(NUMBERS);
}

async function upgradeWithoutAPause(programs) {
  for (const number of NUMBERS) launch(number, programs.old);
  await expectService(NUMBERS);
  for (const program of [programs.now, programs.old]) for (const number of NUMBERS) await roll(number, program);

  // Below the new level, even a member with another executable runs as it did before the upgrade.
  await roll(1, programs.now);
  assert.doesNotMatch((await ask('doctor')).output, /FL4061/);
  await roll(2, programs.now);
  await roll(3, programs.edited);
  await says(5, /different builds, so the upgrade to level 19 waits \[FL4061\][^]*the option `build`/, 'doctor');
  await says(1, /different builds[^]*"state":\s*"waiting"/, 'upgrade', 'finish', '-o', 'json');
  await roll(3, programs.now);
  await says(0, new RegExp(`level ${LEVEL_MAX}`), 'upgrade', 'finish');
  await expectService(NUMBERS);
}

async function anEditedProgramStandsBy(programs) {
  const build = (await fairlead('build', programs.now)).stdout.trim();
  await until('the record names the build', async () => {
    await ask('backup', 'save', 'kv.backup');
    const { stdout } = await fairlead('backup', 'show', 'kv.backup');
    rmSync(join(home, 'kv.backup'), { force: true });
    return stdout.includes(`build    ${build}\n`);
  }, waiting);
  await stop(3);
  launch(3, programs.edited);
  await says(5, new RegExp(`n3 stands by[^]*the build that the cluster runs \\(${build}\\)`), 'status');
  await expectService([1, 2]);

  await stop(2);
  launch(2, programs.edited);
  await expectService([2, 3]);
  await expect(3, 'get nothing', 'absent');
  for (const number of NUMBERS) await stop(number);
}

// In 0.11.0, both builds may run the log. The cluster that is made from that log has only the later one.
async function aNewClusterKeepsOneBuild(programs) {
  const alone = (program, directory, build) => launch(1, program, { directory, numbers: [1], build });
  let label;
  for (const build of ['earlier', 'later']) {
    alone(programs.old, 'alone', build);
    await expect(1, `set key ${build}`, 'ok');
    label = JSON.parse((await ask('status', '-o', 'json')).stdout).nodes[0].build;
    await stop(1);
  }
  cpSync(join(home, 'alone'), join(home, 'recovered'), { recursive: true });
  const restored = await fairlead('backup', 'restore', 'alone', '--dir', 'restored', '--name', 'n1', '-o', 'json');
  assert.equal(JSON.parse(restored.stdout).source.build, label);
  const recovered = await fairlead('recover', '--dir', 'recovered', '--yes');
  assert.match(recovered.output, new RegExp(`needs the build ${label}`));

  alone(programs.now, 'restored', 'earlier');
  await until('the earlier build waits', () => members[1].stderr.includes(`previous build (${label})`), waiting);
  assert.equal(JSON.parse((await ask('status', '-o', 'json')).stdout).nodes[0].build_state, 'stands_by');
  await stop(1);
  assert.doesNotMatch(members[1].stderr, /has the build/);
  alone(programs.now, 'restored', 'later');
  await expect(1, 'get key', 'value later');
  await stop(1);

  // The recovered directory has a checkpoint with all writes, which the earlier build may take over.
  alone(programs.now, 'recovered', 'earlier');
  await expect(1, 'get key', 'value later');
  await stop(1);
  assert.match(members[1].stderr, /has taken over the data/);
}

try {
  const oldBuild = dirname(oldBinary);
  const programs = {
    old: await make('old', dirname(oldBuild), oldBuild),
    now: await make('now', root, built),
    edited: await make('edited', root, built, (text) => edit(text, '"missing"', '"absent"')),
  };
  await upgradeWithoutAPause(programs);
  await anEditedProgramStandsBy(programs);
  await aNewClusterKeepsOneBuild(programs);
  console.log('ok: a replica in C is upgraded, rolled back, and then keeps one build');
} finally {
  await stopAll();
  rmSync(home, { recursive: true, force: true });
}
