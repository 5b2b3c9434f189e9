// transcript.mjs depends on details of Node.js, so this checks that a failed assertion still shows a command's output.
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';

import './transcript.mjs';

const words = ['-c', 'echo $((6 * 7)) >&2; exit 3'];
const runners = {
  spawn: (name) => once(spawn('sh', [...words, name]), 'close'),
  spawnSync: (name) => spawnSync('sh', [...words, name]),
  execFile: (name) => new Promise((done) => execFile('sh', [...words, name], done)),
};

for (const [name, run] of Object.entries(runners))
  test(`a failed assertion shows the output of ${name}`, async () => {
    await run(name);
    const shown = new RegExp(`first:\n.* ${name} {2}\\(exit 3\\)\n {2}\\| 42`);
    assert.throws(() => assert.equal(3, 0), { message: shown, stack: shown });
  });
