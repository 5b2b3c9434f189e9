// Compressed backups, backups on stdin, and the manual's commands for age and rclone, with the real programs.
//
//   node backup_pipe.mjs BINARY [--port N]
//
// Exit: 0 as it should be, 1 not. Without zstd, age or rclone, the steps that need it are skipped.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { Cluster } from './cluster.mjs';
import { start } from './start.mjs';

const binary = resolve(process.argv[2]);
const port = Number(process.argv[4] ?? 21900);
const directory = mkdtempSync(join(tmpdir(), 'fairlead-backup-pipe-'));
const path = (name) => join(directory, name);
const cluster = new Cluster({ binary, directory: path('cluster'), size: 1, port });
const restored = new Cluster({ binary, directory: path('up'), size: 1, port: port + 50 });
const manual = readFileSync(fileURLToPath(new URL('../../docs/server/backup.md', import.meta.url)), 'utf8');
const env = {
  ...process.env,
  PATH: `${dirname(binary)}:${process.env.PATH}`,
  TMPDIR: path('temporary'),
  FAIRLEAD_NODE: `127.0.0.1:${port}`,
  RCLONE_CONFIG: path('rclone.conf'),
};

// Node.js gives its children a socket as stdin. Bash may then assume a remote login, and read the user's ~/.bashrc.
function shell(script, input = '') {
  const options = { cwd: directory, env, input, encoding: 'utf8', timeout: 120000 };
  return spawnSync('bash', ['--norc', '-c', script], options);
}

function must(script) {
  const result = shell(`set -o pipefail; ${script}`);
  assert.equal(result.status, 0, `${script}: ${result.stderr}`);
  return result.stdout;
}

function has(...programs) {
  const absent = programs.filter((program) => shell(`command -v ${program}`).status !== 0);
  if (absent.length > 0) console.log(`skipped: some steps, because ${absent[0]} is not installed`);
  return absent.length === 0;
}

const documented = (text) => [...manual.matchAll(/```sh\n([^`]*)```/g)].find(([, code]) => code.includes(text))[1];
const recordedDate = () => JSON.parse(must('fairlead cli FAIRLEAD STATUS')).backup_date_s;

// The state is larger than the part of a compressed backup that a reader keeps in memory.
async function fill() {
  await cluster.up();
  must('fairlead cli SETRANGE large 2500000 end && fairlead cli SET small value');
  must('fairlead backup save - --compress > packed && fairlead backup save - > plain');
  assert.equal(recordedDate(), 0, 'a backup on stdout was recorded');
}

async function allReadersUnpack() {
  const shown = JSON.parse(must('fairlead backup show packed -o json'));
  assert.equal(shown.keys, 2);
  assert.equal(shown.size, readFileSync(path('packed')).length);
  assert.ok(shown.unpacked_size > 100 * shown.size);
  assert.match(must('fairlead backup verify packed'), /is valid/);
  assert.match(must('fairlead export - --resp --from-backup packed | tr -d "\\0"'), /small\r\n\$5\r\nvalue/);
  await restored.must('up', '1', '--restore', path('packed'), '--dir', restored.directory, '--port', `${port + 50}`);
  assert.match(await restored.must('cli', '--dir', restored.directory, 'GETRANGE', 'large', '-3', '-1'), /end/);
  const fresh = shell('cat packed | fairlead up 1 --fresh --restore - --dir up');
  assert.match(fresh.stderr, /reads no pipe/);
  assert.match(await restored.must('cli', '--dir', restored.directory, 'GET', 'small'), /value/);
  await restored.down();
  must('cp packed replaced && fairlead backup save replaced --no-record');
}

function streamsAreWholeOrRefused() {
  for (const name of ['plain', 'packed']) {
    const bytes = readFileSync(path(name));
    assert.match(must(`cat ${name} | fairlead backup verify -`), /on stdin is valid.*2 keys/);
    must(`fairlead backup verify - < ${name} && fairlead backup show <(cat ${name})`);
    const cuts = [0, 3, bytes.length >> 1, bytes.length - 4096, bytes.length - 1].filter((size) => size >= 0);
    const longer = [Buffer.alloc(1), bytes].map((more) => Buffer.concat([bytes, more]));
    for (const input of [...cuts.map((size) => bytes.subarray(0, size)), ...longer])
      for (const verb of ['verify - --record', 'restore - --dir cut/node']) {
        const result = shell(`cat | fairlead backup ${verb}`, input);
        assert.equal(result.status, 1, `${name}, ${input.length} bytes, ${verb}: ${result.stderr}`);
        assert.match(result.stderr, /the backup on stdin cannot be used/);
      }
    assert.ok(!existsSync(path('cut')));
    assert.match(must(`cat ${name} | fairlead backup restore - --dir from-${name}`), /has 2 keys/);
  }
  assert.match(shell('yes | fairlead backup verify -').stderr, /it is not a backup/);
  for (const verb of ['verify -', 'restore - --dir plain/node'])
    assert.match(shell(`cat plain | TMPDIR=plain fairlead backup ${verb}`).stderr, /in plain.*\n +do +.*TMPDIR.*--dir/);
  assert.equal(recordedDate(), 0);
  assert.deepEqual(readdirSync(env.TMPDIR), []);
}

// The write ends only when the command has read more than a pipe holds, so its copy exists by then.
async function aKilledReaderLeavesNothing() {
  for (const words of [['verify', '-'], ['restore', '-', '--dir', join(env.TMPDIR, 'node')]]) {
    const { child, stop } = start(binary, ['backup', ...words], { env, stdin: 'pipe', stderr: 'inherit' });
    await new Promise((done) => child.stdin.write(readFileSync(path('plain')), done));
    assert.deepEqual([await stop(), child.signalCode], [null, 'SIGKILL']);
    assert.deepEqual(readdirSync(env.TMPDIR), []);
  }
}

// Each packer is the real program. The error names it, and does not cast doubt on the backup.
function wrappersAreNamed() {
  const gpg = 'gpg --homedir . --batch --no-autostart --no-symkey-cache --s2k-count 65536 --passphrase a -c';
  const packers = [
    ...['gzip', 'xz', 'bzip2', 'lz4', 'base64'].map((name) => [name, `${name} < packed`]),
    ['base64', 'head -c 9000 plain | base64'],
    ['zip', 'zip -q - packed'],
    ['tar', 'tar -c packed'],
    ['tar', 'tar -c packed | zstd'],
    ['openssl', 'openssl enc -aes-256-cbc -pbkdf2 -k a < packed'],
    ['gpg', `${gpg} < packed`],
    ['gpg', `${gpg} --armor < packed`],
  ];
  const readers = ['backup verify wrapped', 'backup show wrapped', 'backup restore wrapped --dir cut'];
  readers.push('backup restore - --dir cut < <(cat wrapped)', 'up 1 --restore wrapped --dir none');
  for (const [name, packer] of packers) {
    if (shell(`set -o pipefail; ${packer} > wrapped`).status === 127) continue;
    for (const reader of readers) {
      const { status, stderr } = shell(`fairlead ${reader}`);
      assert.equal(status, 1, stderr);
      assert.match(stderr, new RegExp(`cannot be used: it is .*${name}.*\\n +do +unpack it with `), packer);
      assert.doesNotMatch(stderr, /damaged/);
    }
  }
  must(`{ head -c 257 plain; printf ustar; tail -c +263 plain; } > wrapped`);
  assert.match(shell('fairlead backup verify wrapped').stderr, /damaged/);
}

function zstdAgrees() {
  assert.match(must('zstd -lv packed 2>&1'), /Frames: 1\b[^]*Check: XXH64/);
  must('zstd -dc packed > unpacked && fairlead backup verify unpacked');
  must('pzstd -qc plain > frames && fairlead backup verify frames && cat frames | fairlead backup verify -');
  must('{ head -c 5000 plain | zstd; tail -c +5001 plain | zstd; } | fairlead backup verify -');
  assert.equal(shell('cat packed packed | fairlead backup verify -').status, 1);
  assert.match(shell('fairlead import --check ./frames').stderr, /compressed with zstd/);
  must('zstd -c --long plain | fairlead backup verify -');
  assert.equal(shell('head -c -4096 plain | zstd | fairlead backup verify -').status, 1);
  assert.match(shell('cat plain | zstd --long=30 | fairlead backup verify -').stderr, /window is larger/);
}

function ageAgrees() {
  must(documented('age-keygen'));
  must('age -R backup.pub packed > secret && age -d -i backup.key secret | fairlead backup verify -');
  assert.match(shell('fairlead backup verify secret').stderr, /it is encrypted/);
  const cut = 'age -R backup.pub plain | head -c 1000000 | age -d -i backup.key | fairlead backup restore - --dir cut';
  assert.equal(shell(cut).status, 1);
  assert.ok(!existsSync(path('cut')));
}

function theManualsPipesWork() {
  const objects = () => readdirSync(path('bucket/backups')).filter((name) => name.endsWith('.age'));
  mkdirSync(path('bucket/backups'), { recursive: true });
  writeFileSync(env.RCLONE_CONFIG, `[remote]\ntype = alias\nremote = ${path('bucket')}\n`);
  assert.notEqual(shell(`export FAIRLEAD_NODE=127.0.0.1:${port + 50}\n${documented('rclone rcat')}`).status, 0);
  assert.deepEqual(objects(), []);
  const saved = shell(documented('rclone rcat'));
  assert.equal(saved.status, 0, saved.stderr);
  assert.ok(recordedDate() > 0);
  assert.match(must(`object=remote:backups/${objects()[0]}\n${documented('backup restore - ')}`), /has 2 keys/);
}

async function verifyRecordsOnlyInItsCluster() {
  const verify = (more = '') => JSON.parse(must(`cat plain | fairlead backup verify - --record -o json ${more}`));
  const elsewhere = `--node 127.0.0.1:${port + 50}`;
  assert.equal(verify(elsewhere).recorded, false);
  await restored.up();
  assert.equal(verify(elsewhere).recorded, false);
  const { recorded, wall_us: date } = verify();
  assert.equal(recorded, true);
  assert.ok(recordedDate() >= Math.floor(date / 1e6));
}

try {
  mkdirSync(env.TMPDIR);
  await fill();
  await allReadersUnpack();
  streamsAreWholeOrRefused();
  await aKilledReaderLeavesNothing();
  wrappersAreNamed();
  if (has('zstd')) zstdAgrees();
  if (has('age')) ageAgrees();
  if (has('age', 'rclone')) theManualsPipesWork();
  await verifyRecordsOnlyInItsCluster();
  console.log('backups pass through pipes, and no broken stream is accepted');
} catch (error) {
  console.error(error);
  process.exitCode = 1;
} finally {
  await cluster.down();
  await restored.down();
  rmSync(directory, { recursive: true, force: true });
}
