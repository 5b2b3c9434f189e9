// program_build.mjs BINARY BUILD_DIRECTORY --port N
//
// `fairlead build` on compilations of examples/replica_counter.c: which differences give another build, and whether a
// running program has the digits that the command prints.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { compile, edit, execute, sharedFlags, staticFlags } from './compile.mjs';
import { start, stopAll } from './start.mjs';
import { answerTo } from './terminal.mjs';
import { until } from './until.mjs';

const [binary, built, , port] = process.argv.slice(2);
const root = fileURLToPath(new URL('../..', import.meta.url));
const home = mkdtempSync(join(tmpdir(), 'fairlead-build-'));
const SOURCE = `${readFileSync(join(root, 'examples/replica_counter.c'), 'utf8')}int price = 10;\n`;
const SHARED = sharedFlags(root, built);

let count = 0;
const make = (text, flags, name = 'counter') => compile(text, join(home, `${++count}`, name), flags);

async function buildOf(...files) {
  const { stdout } = await execute(binary, ['build', ...files]);
  assert.match(stdout, /^[0-9a-f]{8}\n$/);
  return stdout.trim();
}

// The build that the program records in a new cluster.
async function recordedBuildOf(program) {
  const directory = join(home, `data-${++count}`);
  const member = start(program, [directory, 'n1', `n1=127.0.0.1:${port}`], { stdin: 'pipe' });
  await until('the member serves', async () => (await answerTo(member, '?')) === '0');
  assert.equal(await member.stop('SIGINT'), 0, member.output);
  const { stdout } = await execute(binary, ['backup', 'show', directory, '-o', 'json']);
  return JSON.parse(stdout).clusters[0].periods.at(-1).builds.at(-1).build;
}

async function strip(program) {
  await execute('strip', [program]);
  return program;
}

async function onlyTheLoadedBytesCount() {
  const plain = await make(SOURCE, SHARED);
  const build = await buildOf(plain);
  assert.equal(await recordedBuildOf(plain), build);
  for (const [difference, isEqual, makeOther] of [
    ['the directory', true, () => make(SOURCE, SHARED)],
    ['a comment', true, () => make(`/* A new\n * comment. */\n${SOURCE}`, SHARED)],
    ['-g', true, () => make(SOURCE, ['-g', ...SHARED])],
    ['a comment, with -g', true, () => make(`/* A new\n * comment. */\n${SOURCE}`, ['-g', ...SHARED])],
    ['strip', true, async () => strip(await make(SOURCE, ['-g', ...SHARED]))],
    ['-O2', false, () => make(SOURCE, ['-O2', ...SHARED])],
    ['a constant in .data', false, () => make(edit(SOURCE, 'price = 10', 'price = 12'), SHARED)],
  ])
    assert.equal((await buildOf(await makeOther())) === build, isEqual, difference);

  const linked = await make(SOURCE, await staticFlags(root, built));
  assert.notEqual(await buildOf(linked), build);
  assert.equal(await recordedBuildOf(linked), await buildOf(linked));
  return plain;
}

async function theLibraryWithApplyCounts() {
  const makeLibrary = (text) => make(text, ['-shared', '-fPIC', '-Dmain=run', ...SHARED], 'libcounter.so');
  const library = await makeLibrary(SOURCE);
  const program = await make('int run(int, char **);\nint main(int c, char **v) { return run(c, v); }\n',
    [`-L${dirname(library)}`, `-Wl,-rpath,${dirname(library)}`, '-lcounter', ...SHARED]);
  const build = await buildOf(program, library);
  assert.equal(await recordedBuildOf(program), build);

  copyFileSync(await makeLibrary(edit(SOURCE, 'price = 10', 'price = 12')), library);
  assert.notEqual(await buildOf(program, library), build);
  assert.equal(await recordedBuildOf(program), await buildOf(program, library));
}

async function otherFilesAreRefused(program) {
  const cut = join(home, 'cut');
  copyFileSync(program, cut);
  truncateSync(cut, 2000);
  const object = await make(SOURCE, ['-c', `-I${join(root, 'include')}`], 'counter.o');
  const cases = [join(root, 'examples/replica_counter.c'), home, cut, object].map((file) => [file, 'no ELF']);
  for (const [file, cause] of [...cases, [join(home, 'absent'), 'No such file']])
    for (const files of [[file], [program, file]]) {
      const { status, stdout, stderr } = spawnSync(binary, ['build', ...files], { encoding: 'utf8' });
      assert.deepEqual([status, stdout], [1, ''], stderr);
      assert.ok(stderr.includes(`${file}: `) && stderr.includes(cause), stderr);
    }
}

try {
  await otherFilesAreRefused(await onlyTheLoadedBytesCount());
  await theLibraryWithApplyCounts();
  console.log('ok: `fairlead build` prints the build of a running program');
} finally {
  await stopAll();
  rmSync(home, { recursive: true, force: true });
}
