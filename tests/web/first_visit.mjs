// The everyday test in a browser: the playground plays a story, the page of a real cluster shows its nodes, and an
// exported page works on another web server.
//
//   node first_visit.mjs BINARY [--port 23500]
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '../process/until.mjs';
import {
  check, complaint, finish, key, launch, learn, mustBeQuiet, nodes, openPlayground, openTab,
} from './browser.mjs';
import { checkExport } from './export.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 23500;

const browser = await launch({ networkEnabled: false });
const roles = async (tab) => Object.values(await nodes(tab)).map(({ role }) => role).sort().join(' ');

await check('the playground plays the first election, and a node leads', async () => {
  const server = await learn(binary, port + 50);
  try {
    const tab = await openTab(browser);
    await openPlayground(tab, server.site, 'first-election');
    assert.doesNotMatch(await roles(tab), /leader/);
    await key(tab, 'End');
    await until('a leader', async () => /leader/.test(await roles(tab)));
    assert.equal(await complaint(tab), '');
    await mustBeQuiet(tab);
    await tab.close();
  } finally {
    await server.stop();
  }
});

await check('the page of a cluster shows its leader and its followers', async () => {
  const home = mkdtempSync(join(tmpdir(), 'fairlead-visit-'));
  const fairlead = (...words) => promisify(execFile)(binary, [...words, '--dir', join(home, 'data')]);
  try {
    await fairlead('up', '3', '--port', String(port));
    const tab = await openTab(browser);
    await tab.goto(`http://127.0.0.1:${port + 2}/`);
    await until('a leader and two followers', async () => (await roles(tab)) === 'follower follower leader');
    await mustBeQuiet(tab);
    await tab.close();
  } finally {
    await fairlead('down');
    rmSync(home, { recursive: true });
  }
});

await checkExport(binary, browser);

await browser.close();
finish();
