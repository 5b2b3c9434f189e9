// How the page is, whatever it shows: accessible (axe-core) at three widths in one of the themes by turns, without a
// request to anywhere else, within its policy, at rest when nothing happens, and small.
// Each state of the page has one size and theme, and each lesson one language; with FL_TEST_LONG=1, each has all.
//
//   node looks.mjs BINARY [--port 23100]
//
// FL_SCREENSHOTS=DIR: pictures of it are written there.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';

import { until } from '../process/until.mjs';
import { violations } from './axe.mjs';
import {
  check, choose, find, findAll, finish, key, launch, learn, mustBeQuiet, openPlayground, openTab, press, settled,
} from './browser.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 23100;
const pictures = process.env.FL_SCREENSHOTS;
const SIZES = [[360, 780], [1024, 768], [1920, 1080]];
const THEMES = ['light', 'dark'];
const BYTES_MAX = 300 * 1024;
const REST_MS = 2000;
const IS_LONG = process.env.FL_TEST_LONG === '1';

// The items for variant number `k` of `count`.
const shareOf = (items, k, count) => items.filter((_, index) => IS_LONG || index % count === k);

const server = await learn(binary, port);
const browser = await launch();
if (pictures) mkdirSync(pictures, { recursive: true });

const shoot = (tab, name) => pictures && tab.screenshot({ path: join(pictures, `${name}.png`) });

// ---- accessible

// What somebody may look at: each is a state of the page, and the picture's name.
const LOOKS = {
  story: async (tab) => {
    await openPlayground(tab, server.site, 'figure-7');
    await press(tab, 'Only the story');
  },
  lessons: (tab) => openPlayground(tab, server.site),
  lesson: (tab) => openPlayground(tab, server.site, 'repairing-inconsistent-logs'),
  repair: async (tab) => {
    await openPlayground(tab, server.site, 'figure-7');
    await key(tab, 'End');
  },
  broken: async (tab) => {
    await openPlayground(tab, server.site, 'figure-8-unsafe');
    await key(tab, 'End');
    await press(tab, 'Safety', 'tab');
  },
  text: async (tab) => {
    await openPlayground(tab, server.site, 'partitioned-leader');
    await key(tab, 'End');
    await press(tab, 'Text');
    await press(tab, 'Events', 'tab');
  },
  table: async (tab) => {
    await openPlayground(tab, server.site, 'figure-7');
    await press(tab, 'As a table');
    await press(tab, 'Keys', 'tab');
  },
};

for (const [k, [width, height]] of SIZES.entries())
  for (const theme of IS_LONG ? THEMES : [THEMES[k % THEMES.length]])
    await check(
      `axe-core finds nothing at ${width} pixels, ${theme}, and nothing is wider than the window`,
      async () => {
        const tab = await openTab(browser, { width, height, theme });
        const found = [];
        for (const [name, look] of shareOf(Object.entries(LOOKS), k, SIZES.length)) {
          await look(tab);
          await shoot(tab, `${name}-${width}-${theme}`);
          found.push(...(await violations(tab)).map((line) => `${name}: ${line}`));
          const wide = await tab.evaluate(() => document.documentElement.scrollWidth - innerWidth);
          if (wide > 0) found.push(`${name}: ${wide} pixels too wide`);
        }
        await mustBeQuiet(tab);
        await tab.close();
        assert.deepEqual(found, []);
      },
    );

// What of the page's cards is cut off by the edge of what scrolls: half a button can still be pressed.
function hiddenParts() {
  const { top, bottom } = document.querySelector('.work').getBoundingClientRect();
  const isSeen = (element) => {
    const { top: above, bottom: below } = element.getBoundingClientRect();
    const middle = (above + below) / 2;
    return top < middle && middle < bottom;
  };
  const wanted = [...document.querySelectorAll('.matrix .row, .ring .node, .actions :is(button, select, input)')];
  return wanted
    .filter((element) => element.checkVisibility() && !isSeen(element))
    .map((element) => element.textContent);
}

for (const language of ['en', 'zh'])
  await check(
    `beside a lesson stand logs, ring and actions, and none is below the fold of 1280 by 900 (${language})`,
    async () => {
      const tab = await openTab(browser, { width: 1280, height: 900, language });
      for (const lesson of [
        'leader-election',
        'state-machine-replication',
        'log-replication',
        'repairing-inconsistent-logs',
      ]) {
        await openPlayground(tab, server.site, lesson);
        await shoot(tab, `${lesson}-1280-${language}`);
        assert.deepEqual(await tab.evaluate(hiddenParts), [], lesson);
      }
      await tab.close();
    },
  );

// Whether an element's middle is seen, and nothing before it.
const isSeen = (element) => {
  const { left, top, width, height } = element.getClientRects()[0]; // A link may have several lines.
  return element.contains(document.elementFromPoint(left + width / 2, top + height / 2));
};

for (const [width, height] of [[360, 780], [768, 1024]])
  await check(`what a lesson's link does is seen together with the link, at ${width} pixels`, async () => {
    const tab = await openTab(browser, { width, height });
    await openPlayground(tab, server.site, 'leader-election');
    await find(tab, 'heading', 'Leader election');
    await press(tab, /A's timer ends first$/);
    await tab.waitForSelector('.matrix .row.role-candidate'); // It is played, not jumped to.
    await shoot(tab, `lesson-link-${width}`);
    assert.ok(await (await find(tab, 'button', /A's timer ends first$/)).evaluate(isSeen), 'the link');
    assert.ok(await (await tab.$('.matrix .row.role-candidate')).evaluate(isSeen), 'the candidate');
    await tab.close();
  });

// The size of the letters that are seen.
const sizes = () => [...document.querySelectorAll('.ring text')].filter((text) => text.textContent).map((text) =>
  parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a);

await check('words in the ring have 11 pixels at least, however small it is', async () => {
  for (const [width, height] of SIZES)
    for (const tools of [true, false]) {
      const tab = await openTab(browser, { width, height, tools });
      await openPlayground(tab, server.site, 'figure-7');
      await until(`11 pixels at ${width}, ${tools}`, async () => Math.min(...(await tab.evaluate(sizes)), 99) >= 10.9);
      await tab.close();
    }
});

// ---- on a telephone

const LESSONS = JSON.parse(readFileSync(new URL('../../docs/learn/index.json', import.meta.url), 'utf8'));
const DIGIT_MIN = 11; // Pixels.

// Runs in the page: the share of the window that shows the lesson's text, the size of the logs' smallest digit, and
// the parts of the picture and its sentence that are cut off or covered.
function measureReading() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.getClientRects().length > 0);
  const isAt = (selector, x, y) => Boolean(document.elementFromPoint(x, y)?.closest(selector));
  const card = document.querySelector('.lessons').getBoundingClientRect();
  const lines = Array.from({ length: innerHeight }, (_, y) => isAt('.lesson', card.left + card.width / 2, y));
  const digits = all('.matrix-frame .digit').map((digit) =>
    parseFloat(getComputedStyle(digit).fontSize) * digit.getScreenCTM().a);
  const parts = all('.matrix .row .name, .ring .node .name, .pair-cell, .pair-way th, .voters .sum, .guide-words')
    .concat(all('.fact th'));
  const covered = parts.filter((part) => {
    const { left, top, width, height } = part.getBoundingClientRect();
    const home = part.closest('.work') ? '.work' : '.guide';
    return [top + 2, top + height - 2].some((y) => !isAt(home, left + width / 2, y));
  });
  return {
    share: (lines.filter(Boolean).length / innerHeight) * (card.width > 0.9 * innerWidth ? 1 : card.width / innerWidth),
    digit: digits.length > 0 ? Math.min(...digits) : 0,
    covered: covered.map((part) => part.textContent),
  };
}

// Runs in the page: the links whose punctuation stands on the next line.
function partedLinks() {
  const isParted = (link) => {
    if (!/^[,.:;?，。：；？、]/.test(link.nextSibling?.data ?? '')) return false;
    const mark = new Range();
    mark.setStart(link.nextSibling, 0);
    mark.setEnd(link.nextSibling, 1);
    return mark.getBoundingClientRect().left < [...link.getClientRects()].at(-1).right - 1;
  };
  return [...document.querySelectorAll('.play-link')].filter(isParted).map((link) => link.textContent);
}

// With reduced motion, a step is shown at once.
async function openStill(width, height, language) {
  const tab = await openTab(browser, { width, height, language, tools: false });
  await tab.emulateMediaFeatures([{ name: 'prefers-reduced-motion', value: 'reduce' }]);
  await tab.evaluateOnNewDocument(() => location.protocol === 'about:' || localStorage.removeItem('fairlead-tools'));
  return tab;
}

async function mustBeReadable(tab, when) {
  await settled(tab);
  const { share, digit, covered } = await tab.evaluate(measureReading);
  assert.ok(share >= 0.5, `${when}: the text has ${Math.round(100 * share)}% of the screen`);
  if (await tab.$('.voters:not([hidden])')) assert.ok(digit >= DIGIT_MIN, `${when}: digits of ${digit} pixels`);
  assert.deepEqual(covered, [], when);
}

for (const [width, height, language] of [[375, 667, 'en'], [375, 667, 'zh'], [740, 360, 'en']])
  await check(`a lesson's text has half of ${width} x ${height}, beside the whole picture (${language})`, async () => {
    const tab = await openStill(width, height, language);
    for (const { id } of width < height ? shareOf(LESSONS, language === 'en' ? 0 : 1, 2) : LESSONS.slice(0, 1)) {
      await openPlayground(tab, server.site, id);
      await tab.waitForSelector('.lesson-nav');
      await mustBeReadable(tab, `${id}, on opening`);
      assert.deepEqual(await tab.evaluate(partedLinks), [], id);
      if (id === 'clients') assert.ok(await (await tab.$('.matrix-panel .legend')).isVisible(), 'the legend');
      const link = (await tab.$$('.lesson :is(p, li) .play-link')).at(-1);
      await link.evaluate((node) => node.scrollIntoView({ block: 'center' }));
      await tab.evaluate(() => scrollBy(0, -40)); // The margin at the end of the page is not text.
      await mustBeReadable(tab, `${id}, after scrolling`);
      await link.click();
      await settled(tab);
      await tab.waitForSelector('.guide:not(.tells)');
      await mustBeReadable(tab, `${id}, after its last link`);
      await shoot(tab, `${id}-${width}-${language}`);
    }
    await tab.close();
  });

for (const language of ['en', 'zh'])
  await check(`the logs of Figure 10 are legible at 375 x 667 (${language})`, async () => {
    const tab = await openStill(375, 667, language);
    const mustBeLegible = async (when) => {
      await settled(tab);
      const { digit, covered } = await tab.evaluate(measureReading);
      assert.ok(digit >= DIGIT_MIN, `${when}: the digits have ${digit.toFixed(1)} pixels`);
      assert.deepEqual(covered, [], when);
    };
    await openPlayground(tab, server.site, 'joint-configuration');
    await mustBeLegible('at the beginning');
    await press(tab, '(b)');
    await tab.waitForSelector('.voters tbody + tbody');
    await mustBeLegible('with two configurations');
    await tab.close();
  });

await check('on a telephone, a broken rule is in sight, and covers nothing of the picture', async () => {
  const tab = await openStill(375, 667, 'en');
  await openPlayground(tab, server.site, 'membership-changes');
  await (await find(tab, 'button', /S5 leads term 2 as well$/)).press('Enter');
  await tab.waitForSelector('.guide:not(.tells) .guide-words::-p-text(two leaders)');
  assert.ok(await (await tab.$('.verdict .broken')).evaluate(isSeen));
  assert.deepEqual((await tab.evaluate(measureReading)).covered, []);
  await tab.close();
});

await check('at 1366 x 768 Figures 8 and 10 are whole, and configurations have their names', async () => {
  const tab = await openStill(1366, 768, 'en');
  const follow = async (lesson, link, words) => {
    await openPlayground(tab, server.site, lesson);
    await (await find(tab, 'button', link)).press('Enter');
    await tab.waitForSelector(`.guide:not(.tells) .guide-words::-p-text(${words})`);
    assert.deepEqual((await tab.evaluate(measureReading)).covered, [], lesson);
  };
  await follow('repairing-inconsistent-logs', /\(d\)$/, 'all three vote');
  await follow('membership-changes', /is refused$/, 'The same split');
  const names = () => tab.$$eval('.matrix .row:last-child .words', (all) => all.map((one) => one.textContent));
  assert.deepEqual(await names(), ['', 'joint', 'new']);
  await press(tab, '中文');
  await until('the Chinese names', async () => (await names()).join() === ',联合,新');
  await tab.close();
});

await check('axe-core finds nothing in Chinese, in the rules and in the list of keys', async () => {
  const tab = await openTab(browser, { language: 'zh' });
  await openPlayground(tab, server.site, 'repairing-inconsistent-logs');
  await shoot(tab, 'chinese-1920-light');
  const found = await violations(tab);
  await (await find(tab, 'DisclosureTriangle', /规则/)).click();
  found.push(...(await violations(tab)));
  await key(tab, 'Escape');
  await tab.keyboard.press('?');
  await until('the dialog', async () => (await findAll(tab, 'dialog')).length > 0);
  found.push(...(await violations(tab)));
  await tab.close();
  assert.deepEqual(found, []);
});

await check('who asked for reduced motion sees none', async () => {
  const tab = await openTab(browser, { moves: true });
  await tab.emulateMediaFeatures([{ name: 'prefers-reduced-motion', value: 'reduce' }]);
  await openPlayground(tab, server.site, 'first-election');
  await press(tab, 'Play');
  await pause(1500);
  assert.equal(await tab.evaluate(() => document.getAnimations().length), 0);
  await tab.close();
});

// ---- at home

await check('no request leaves the server, and its policy forbids nothing that the page does', async () => {
  const tab = await openTab(browser);
  await openPlayground(tab, server.site, 'leader-election');
  await key(tab, 'End');
  const strangers = [...tab.requests].filter(
    (url) => !url.startsWith(`${server.site}/`) && !/^(about|blob|data):/.test(url),
  );
  assert.deepEqual(strangers, []);
  await mustBeQuiet(tab);
  await tab.close();
});

// ---- at rest

// Counts what runs, from the beginning of the document on.
function countWhatRuns() {
  window.ran = { frames: 0, timers: 0 };
  const counted = (make, what) => (call, ...rest) => make.call(window, (...values) => {
    window.ran[what]++;
    call(...values);
  }, ...rest);
  window.requestAnimationFrame = counted(window.requestAnimationFrame, 'frames');
  window.setTimeout = counted(window.setTimeout, 'timers');
  window.setInterval = counted(window.setInterval, 'timers');
}

const WORK = ['LayoutCount', 'RecalcStyleCount', 'ScriptDuration'];

async function work(session, tab) {
  const { metrics } = await session.send('Performance.getMetrics');
  const counts = metrics.filter(({ name }) => WORK.includes(name)).map(({ name, value }) => [name, value]);
  return { ...Object.fromEntries(counts), ...(await tab.evaluate(() => ({ ...window.ran }))) };
}

async function checkRest(tab) {
  const session = await tab.createCDPSession();
  await session.send('Performance.enable');
  await work(session, tab); // The first one runs a script of its own.
  await pause(500);
  const before = await work(session, tab);
  await pause(REST_MS);
  const after = await work(session, tab);
  const script = after.ScriptDuration - before.ScriptDuration; // That of the measurement itself.
  assert.ok(script < 0.005, `scripts ran for ${script} s`);
  delete before.ScriptDuration;
  delete after.ScriptDuration;
  assert.deepEqual(after, before);
}

await check('a page in which nothing happens does nothing', async () => {
  const tab = await openTab(browser, { moves: true });
  await tab.evaluateOnNewDocument(countWhatRuns);
  for (const wanted of ['', 'leader-election', 'figure-7']) {
    await openPlayground(tab, server.site, wanted);
    await checkRest(tab);
  }
  await key(tab, 'End');
  await checkRest(tab);
  await choose(tab, 'Speed', '1×');
  await press(tab, 'Play');
  await pause(300);
  assert.ok((await tab.evaluate(() => window.ran.frames)) > 0, 'what counts does not count');
  await press(tab, 'Pause');
  await checkRest(tab);
  await tab.close();
});

await check('a story that waits for its reader does nothing', async () => {
  const tab = await openTab(browser, { tools: false, moves: true });
  await tab.evaluateOnNewDocument(countWhatRuns);
  await openPlayground(tab, server.site, 'figure-7');
  await checkRest(tab);
  await tab.close();
});

// ---- small

await check('page and core are smaller than 300 kB together', async () => {
  const tab = await openTab(browser);
  await openPlayground(tab, server.site);
  const { sent, whole } = await tab.evaluate(() => {
    const loaded = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')];
    const page = loaded.filter(({ name }) => !/\/(scenarios|learn)\/|mode\.json$/.test(name));
    const sum = (field) => page.reduce((all, one) => all + one[field], 0);
    return { sent: sum('encodedBodySize'), whole: sum('decodedBodySize') };
  });
  console.log(`        ${Math.round(sent / 1024)} kB sent, ${Math.round(whole / 1024)} kB unpacked`);
  assert.ok(sent < BYTES_MAX, `${sent} bytes`);
  await tab.close();
});

await check('the first paint comes', async () => {
  const tab = await openTab(browser);
  await openPlayground(tab, server.site);
  const paint = await until('a paint',
    () => tab.evaluate(() => performance.getEntriesByName('first-contentful-paint')[0]?.startTime));
  const ready = await tab.evaluate(
    () => performance.getEntriesByType('resource').findLast(({ name }) => name.endsWith('core.wasm'))?.responseEnd,
  );
  console.log(`        first paint after ${Math.round(paint)} ms, the core is there after ${Math.round(ready)} ms`);
  await tab.close();
});

await browser.close();
await server.stop();
finish();
