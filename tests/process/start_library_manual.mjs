// start_library_manual.mjs c COUNTER --port BASE
// start_library_manual.mjs python PACKAGE_DIRECTORY --port BASE
//
// Follows docs/start/c.md or docs/start/python.md: starts the page's three members, types what its tables say, and
// compares the answers. The example and the package come from the build, so the commands that install them do not run.
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

import { start, stopAll } from './start.mjs';
import { answerTo } from './terminal.mjs';

const [language, built, , base] = process.argv.slice(2);
const SIGNALS = { 'Ctrl-C': 'SIGINT', 'Ctrl-\\': 'SIGQUIT' };

const page = readFileSync(new URL(`../../docs/start/${language}.md`, import.meta.url), 'utf8');
const commands = page.match(/^.* n1=127\.0\.0\.1:.*$/gm);
const rows = [...page.matchAll(/^\| (\d) \| (The start command, then )?`(.+?)` \|(?: `(.+)`)? \|$/gm)];
assert.equal(commands.length, 3);
assert.equal(rows.length, page.match(/^\| \d/gm).length, 'a row of the page has an unknown form');
assert.equal(rows.filter(([, , , typed]) => typed in SIGNALS).length, 3, 'the page must kill each member');

const directory = mkdtempSync(join(tmpdir(), 'fairlead-start-'));
const env = { ...process.env };
if (language === 'c') {
  symlinkSync(resolve(built), join(directory, 'replica_counter'));
} else {
  symlinkSync(new URL('../../examples', import.meta.url), join(directory, 'examples'));
  env.PYTHONPATH = resolve(built);
}

// The page's ports 7701 and 7801 become BASE + 71 and BASE + 81.
function startMember(command) {
  const line = command
    .replace(/:7(\d)0(\d)/g, (_, tens, ones) => `:${Number(base) + Number(tens + ones)}`)
    .replace(/^python /, '/usr/bin/python3 ');
  return start('sh', ['-c', `ulimit -c 0; exec ${line}`], { cwd: directory, env, stdin: 'pipe' });
}

try {
  const members = commands.map(startMember);
  for (const [row, terminal, restarts, typed, printed] of rows) {
    const at = terminal - 1;
    if (restarts) members[at] = startMember(commands[at]);
    if (typed in SIGNALS) assert.equal(await members[at].stop(SIGNALS[typed]), null, `${row} must kill the member`);
    else assert.equal(await answerTo(members[at], typed), printed, `${row}\n${members[at].output}`);
  }
  for (const member of members.filter((one) => one.isRunning())) {
    member.child.stdin.end(); // Ctrl-D
    assert.equal(await member.ended, 0, member.output);
  }
  console.log(`start_library_manual: ${rows.length} steps of ${language}.md print what the page says`);
} finally {
  await stopAll();
  rmSync(directory, { recursive: true, force: true });
}
