// `fairlead learn --export`: what it does to a directory, and the page on a server that only has files.
// first_visit.mjs runs these checks.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import {
  appendFileSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync,
} from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { check, find, findAll, mustBeQuiet, openTab, settled } from './browser.mjs';

const LIST = 'fairlead-export.sha256';
const TYPES = { '.html': 'text/html', '.css': 'text/css', '.js': 'text/javascript', '.svg': 'image/svg+xml' };

const filesOf = (directory) =>
  readdirSync(directory, { withFileTypes: true }).flatMap((one) =>
    one.isDirectory() ? filesOf(join(directory, one.name)).map((path) => `${one.name}/${path}`) : one.name);
const lineOf = (directory, path) =>
  `${createHash('sha256').update(readFileSync(join(directory, path))).digest('hex')}  ${path}\n`;
const stateOf = (directory) => filesOf(directory).map((path) => lineOf(directory, path)).sort();

// Makes a file look as if an earlier release had exported it.
function plant(site, path, content) {
  writeFileSync(join(site, path), content);
  appendFileSync(join(site, LIST), lineOf(site, path));
}

// It does not redirect /raft to /raft/, and knows no type of .wasm, .md, .txt and .json.
export async function serve(home, missing) {
  const server = createServer(({ url }, answer) => {
    const named = join(home, url.split('?')[0]);
    const path = existsSync(join(named, 'index.html')) ? join(named, 'index.html') : named;
    if (!existsSync(path)) {
      missing.push(url);
      return answer.writeHead(404).end();
    }
    answer.writeHead(200, { 'Content-Type': TYPES[extname(path)] ?? 'text/plain; charset=iso-8859-1' });
    return answer.end(readFileSync(path));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

async function checkFiles(binary, home, site) {
  const exported = (...more) => spawnSync(binary, ['learn', '--export', site, ...more], { encoding: 'utf8' });
  const mustRefuse = (run, words) => {
    const before = stateOf(home);
    const { status, stderr } = run();
    assert.match(stderr, words);
    assert.deepEqual([status, stateOf(home)], [1, before]);
  };

  await check('an export has every file of the page, and lists them', () => {
    assert.equal(exported('figure-7').status, 2);
    assert.equal(exported().status, 0);
    const sources = (folder) => filesOf(fileURLToPath(new URL(`../../${folder}`, import.meta.url)));
    const lessons = sources('docs/learn').filter((path) => !/^(own-logs|catalogue|real-cluster)\.md$/.test(path));
    const page = [...sources('web'), ...lessons.map((path) => `learn/${path}`), 'core.wasm'];
    const wanted = page.filter((path) => !['index.html', 'package.json'].includes(path));
    assert.deepEqual(filesOf(join(site, 'web')).sort(), wanted.sort());
    const listed = readFileSync(join(site, LIST), 'utf8').split(/(?<=\n)/);
    assert.deepEqual([...listed, lineOf(site, LIST)].sort(), stateOf(site));
  });

  await check("an export replaces an earlier one, and keeps the user's files", () => {
    const fresh = stateOf(site);
    const own = ['CNAME', 'web/changed.js', '../outside.js'];
    for (const path of ['web/main.js', 'web/dropped.js', 'web/changed.js', 'web/../../outside.js'])
      plant(site, path, 'old');
    for (const path of own.slice(0, 2)) writeFileSync(join(site, path), 'mine');
    writeFileSync(join(site, 'web/main.js.fairlead-new'), 'of an export that was killed');
    assert.equal(exported().status, 0);
    for (const path of own) rmSync(join(site, path));
    assert.deepEqual(stateOf(site), fresh);
  });

  await check('an export that would overwrite a changed file or a link writes nothing', () => {
    const page = join(site, 'index.html');
    plant(site, 'web/main.js', 'old');
    appendFileSync(page, 'mine');
    mustRefuse(exported, /index.html would be overwritten/);
    rmSync(page);
    symlinkSync('mode.json', page);
    mustRefuse(exported, /index.html would be overwritten/);
    rmSync(page);
  });

  await check('an export that cannot write a file leaves the earlier one as it was', () => {
    const limited = ['-c', 'trap "" XFSZ; ulimit -f 80; exec "$0" learn --export "$1"', binary, site];
    mustRefuse(() => spawnSync('sh', limited, { encoding: 'utf8' }), /cannot be written[^]*File too large/);
    assert.equal(exported().status, 0);
  });
}

async function checkPage(browser, home, site) {
  const missing = [];
  const server = await serve(home, missing);
  const address = `http://127.0.0.1:${server.address().port}/course/raft`;
  const tab = await openTab(browser, { language: 'zh' });

  await check('an exported page works below a path, without the slash at its end', async () => {
    await tab.goto(`${address}#leader-election`);
    await find(tab, 'heading', '领导者选举');
    await settled(tab);
    assert.deepEqual(missing, []);
    await mustBeQuiet(tab);
    const links = await tab.$$eval('a[href]', (all) => all.map(({ href }) => href.split('#')[0]));
    assert.deepEqual([...new Set(links)], [`${address}/`]);
    assert.deepEqual(await findAll(tab, 'alert'), []);
  });

  await check('an exported page has the policy of the web port', async () => {
    const hasRun = await tab.evaluate(() => {
      document.head.append(Object.assign(document.createElement('script'), { text: 'window.hasRun = true' }));
      return window.hasRun === true;
    });
    assert.equal(hasRun, false);
  });

  await check('an exported page that is opened as a file says that it needs a server', async () => {
    await tab.goto(pathToFileURL(join(site, 'index.html')).href);
    assert.match(await tab.evaluate(() => document.body.innerText), /^This page needs a web server[^]*Web 服务器/);
  });

  await tab.close();
  server.close();
}

export async function checkExport(binary, browser) {
  const home = mkdtempSync(join(tmpdir(), 'fairlead-export-'));
  const site = join(home, 'course', 'raft');
  try {
    await checkFiles(binary, home, site);
    await checkPage(browser, home, site);
  } finally {
    rmSync(home, { recursive: true });
  }
}
