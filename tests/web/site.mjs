// The site of `make site`, below a path on a server that only has files: its search, generated pages and lessons.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '../process/until.mjs';
import { check, finish, launch, mustBeQuiet, openTab, press } from './browser.mjs';
import { serve } from './export.mjs';

const binary = process.argv[2];
const home = mkdtempSync(join(tmpdir(), 'fairlead-site-'));
process.on('exit', () => rmSync(home, { recursive: true }));
const { status } = spawnSync('tools/site/build', [join(home, 'raft'), '--program', binary], { stdio: 'inherit' });
if (status !== 0) process.exit(status ?? 1);

const missing = [];
const server = await serve(home, missing);
const site = `http://127.0.0.1:${server.address().port}/raft/`;
const browser = await launch();
const tab = await openTab(browser, { width: 1366, height: 768, tools: false });
const arrivesAt = (address) =>
  until(address, () => tab.url() === site + address).then(() => tab.waitForSelector('h1'));

await check('each code and each subcommand has an anchor', () => {
  for (const [verb, name, page] of [
    ['explain', /^FL\d+/gm, 'error-codes'],
    ['help', /(?<=^ {2})[a-z-]+( [a-z]+(?= ))?/gm, 'subcommands'],
  ]) {
    const text = readFileSync(join(home, `raft/docs/reference/${page}.html`), 'utf8');
    for (const one of execFileSync(binary, [verb], { encoding: 'utf8' }).match(name))
      assert.ok(text.includes(` id="${one.toLowerCase().replace(' ', '-')}"`), one);
  }
});

await tab.goto(site);
const searches = [
  ['FL4060', /error-codes.*#fl4060$/],
  ['fl_replica_open', /api-replica.*#fl_replica_open$/],
  ['joint consensus', /6-membership-changes/],
];
if ((await tab.content()).includes('mkdocs-material-8.'))
  searches.push(['backup restore', /subcommands.*#backup-restore$/], ['--tls-ca', /tls/],
    ['--no-open', /subcommands/], ['@fairlead.write', /library\/python\.html/]);
else console.log("skipped: four searches, which need Debian 12's version of the theme");
for (const [query, wanted] of searches)
  await check(`the search finds ${query}`, async () => {
    await tab.click('.md-search__input', { count: 3 });
    await tab.keyboard.sendCharacter(query);
    await tab.keyboard.press('End');
    await until(`${wanted} among the first six results`, async () => {
      const found = await tab.$$eval('.md-search-result__item:nth-child(-n + 6) a', (all) => all.map((a) => a.href));
      return found.some((address) => wanted.test(address));
    });
  });

for (const [words, address] of [
  ['The path of a repair', 'docs/internals/repair.html'],
  ['Figure 7 on a real cluster', 'docs/learn/real-cluster.html'],
  ['Manual', 'docs/index.html'],
])
  await check(`the navigation leads to lesson 4, and that to ${address}`, async () => {
    await tab.goto(`${site}docs/learn/index.html`);
    await tab.click('.md-nav a[href*="4-repairing"]');
    await arrivesAt('lessons/index.html?lang=en#repairing-inconsistent-logs');
    await tab.waitForSelector('.lesson .play-link');
    await press(tab, words, 'link');
    await arrivesAt(address);
  });

await check('nothing is missing, and nothing is loaded from other hosts', async () => {
  assert.deepEqual(missing, []);
  assert.deepEqual([...tab.requests].filter((url) => !url.startsWith(site) && !url.startsWith('data:')), []);
  await mustBeQuiet(tab);
});

await browser.close();
server.close();
finish();
