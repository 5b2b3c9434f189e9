// The stories as somebody meets them who knows nothing: Continue is pressed through each story and lesson, in English
// on a large screen or in Chinese on a telephone's, by turns; and at each moment what the words name is on the screen,
// lit, and so. FL_TEST_LONG=1, or a word: each in both ways.
//
//   node stories.mjs BINARY [--port 23300] [WORD]: with a word only the stories whose names have it
//
// FL_SCREENSHOTS=DIR: a picture of each moment is written there.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { showsOf } from '../../web/story.js';
import { until } from '../process/until.mjs';
import { check, finish, launch, learn, mustBeQuiet, openPlayground, openTab, press } from './browser.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 23300;
const wanted = options[0] === '--port' ? (options[2] ?? '') : (options[0] ?? '');
const pictures = process.env.FL_SCREENSHOTS;
const SCREENS = [
  { language: 'en', width: 1280, height: 900 },
  { language: 'zh', width: 360, height: 740 },
];

const root = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, root), 'utf8');
const scenarios = JSON.parse(read('web/scenarios/index.json'));
const lessons = JSON.parse(read('docs/learn/index.json'));
const chinese = JSON.parse(read('web/scenarios/zh.json'));

const server = await learn(binary, port);
const browser = await launch({ networkEnabled: false });
if (pictures) mkdirSync(pictures, { recursive: true });

// What the story says, in the order in which it is told: each branch after the one before.
function momentsOf(text) {
  const named = text.match(/(?<=^(?:nodes|learners) .*)\S+/gm).map((name) => ({ name }));
  return text.split('\n').flatMap((line, k) => {
    const words = /^\s*say\s+(.*?)\s*$/.exec(line)?.[1];
    return words ? [{ words, show: showsOf(text, k + 1, named), names: named.map(({ name }) => name) }] : [];
  });
}

const said = (words, language) => (language === 'zh' ? chinese[words] : words).replaceAll('*', '');
const wordsShown = (tab) => tab.evaluate(() => document.querySelector('.guide-words').textContent);

// The first press shows the words, the next lets happen what they say, the last does not wait for it.
async function goOn(tab) {
  await tab.keyboard.press('ArrowRight');
  const hurry = () => {
    const next = document.querySelector('.guide.tells .guide-next');
    next?.click();
    return next === null;
  };
  await until('the end of a moment', () => tab.evaluate(hurry));
}

// Runs in the page: what of the moment cannot be seen, or is not lit.
function unseen({ entries, nodes: named, votes, copies, repair }) {
  const missing = [];
  const isSeen = (element) => {
    const { left, top, width, height } = element.getBoundingClientRect();
    const at = document.elementFromPoint(left + width / 2, top + height / 2);
    return width > 0 && at !== null && (element.contains(at) || at.contains(element));
  };
  const must = (element, what) => {
    if (!element) missing.push(`${what} is not there`);
    else if (!isSeen(element)) missing.push(`${what} cannot be seen`);
  };
  must(document.querySelector('.guide-words'), 'the sentence');
  must(document.querySelector('.guide-next'), 'Continue');
  if (repair) {
    must(document.querySelector('.pair-cell'), 'the two logs');
    if (repair.ways.length > 0) must(document.querySelector('.pair-way.now th'), 'the way of repair');
    return missing;
  }
  for (const fact of document.querySelectorAll('.facts-panel :is(.fact th, li)')) must(fact, fact.textContent);
  const voters = document.querySelector('.voters:not([hidden])');
  for (const sum of voters?.querySelectorAll('.sum') ?? []) must(sum, 'a majority');
  if (voters && (votes || copies)) must(voters.querySelector('b.voter'), 'a counted voter');
  const rows = [...document.querySelectorAll('.matrix .row')];
  const circles = [...document.querySelectorAll('.ring .node')];
  const nameOf = (group) => group.querySelector('.name').textContent;
  for (const name of named) {
    const lit = [...rows, ...circles].filter((one) => nameOf(one) === name && one.classList.contains('lit'));
    if (!lit.some((one) => isSeen(one.querySelector('.name')))) missing.push(`${name} is not lit`);
  }
  for (const [name, ranges] of Object.entries(entries))
    for (const [first, last] of ranges)
      for (let index = first; index <= last; index++) {
        const row = rows.find((one) => nameOf(one) === name);
        const own = row?.querySelectorAll('.cell')[index - 1];
        const cell = own?.classList.contains('saved') ? row.querySelector('rect.saved') : own;
        must(cell, `${name}'s ${index}`);
        if (!cell?.classList.contains('lit')) missing.push(`${name}'s ${index}: dark`);
      }
  return missing;
}

// The nodes as the picture names them: by name, {role, term, commit}.
async function nodesOf(tab) {
  const told = await tab.evaluate(
    () => [...document.querySelectorAll('.ring .node > title')].map((title) => title.textContent));
  return Object.fromEntries(
    told.map((words) => {
      const [, name, role, term, commit] = /^(\S+), (.+?), term (\d+), .* up to (\d+)/.exec(words);
      return [name, { role, term: Number(term), commit: Number(commit) }];
    }),
  );
}

// What the words say, as far as they say it plainly, is so in the picture.
function mustBeSo(words, now) {
  const last = (pattern) => [...words.matchAll(pattern)].map(([, name, number]) => [name, Number(number)]);
  const crashes = /crash/.test(words);
  for (const [name, term] of last(/\b(\w+) leads term (\d+)/g))
    if (!crashes && now[name]) assert.deepEqual([now[name].role, now[name].term], ['leader', term], words);
  for (const [name] of last(/\b(\w+) crashes/g))
    if (now[name] && !/soon|leads/.test(words)) assert.equal(now[name].role, 'down', words);
  for (const [name] of last(/\b(\w+) (?:is|comes) back\b/g))
    if (now[name]) assert.notEqual(now[name].role, 'down', words);
  for (const [, index] of words.matchAll(/\bentry (\d+) is committed/gi))
    if (!/\?/.test(words))
      assert.ok(Object.values(now).some(({ commit }) => commit >= Number(index)), words);
}

// Runs in the page: the terms that stand with the servers' names, the clients, and all words of the picture.
function drawn() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.getClientRects().length > 0);
  const terms = all('.current-term, .pair-term, .facts-panel small').map(({ parentElement: parent, textContent }) =>
    [(parent.querySelector('.name') ?? parent.firstChild).textContent, Number(/\d+/.exec(textContent))]);
  const words = all('.matrix :is(.words, .saved-words), .facts-panel :is(td, li)').map((one) => one.textContent);
  return { terms: Object.fromEntries(terms), clients: all('.facts-panel li').length, words: words.join(' ') };
}

// Each server's term is drawn, and so are the commands, the values and the client that the sentence speaks of.
async function mustShowSubject(tab, words, { repair }, names) {
  const shown = await tab.evaluate(drawn);
  for (const name of repair ? [repair.follower] : names) assert.ok(name in shown.terms, `no term of ${name}: ${words}`);
  for (const [, name, term] of words.matchAll(/\b(\w+) (?:leads|is in) term (\d+)/g))
    if (names.includes(name)) assert.equal(shown.terms[name], Number(term), words);
  if (words.includes("won term 3 with B's vote")) assert.equal(shown.terms.B, 3, words);
  for (const value of words.match(/\b[a-z]=\d+/g) ?? [])
    assert.ok(shown.words.includes(value), `no ${value}: ${words}`);
  if (/\b(a|the|its) client\b/i.test(words)) assert.ok(shown.clients > 0, `no client: ${words}`);
}

// For some sentences, by their beginnings: the voters that are counted in each set, or the words of each snapshot.
const COUNTS = {
  'The others count five': ['S1 S2 enough', 'S3 S4 S5 enough'],
  'Again entry 2 reaches': ['S3 few', 'S3 S4 S5 enough'],
  'Again S5 gets three': ['S1 S2 enough', 'S3 few', 'S3 S4 S5 enough'],
  '(c) This time the joint': ['S2 S3 enough', 'S2 S3 S4 S5 enough'],
  "S2 gets S1's vote": ['needs', 'S1 S2 enough', 'S1 S2 few'],
  'C is back, and needs': ['x=3 y=2', 'x=3 y=2'],
  'C discards its log': ['x=3 y=2', 'x=3 y=2', 'x=3 y=2'],
};
for (const begin of Object.keys(COUNTS))
  assert.ok(Object.keys(chinese).some((words) => words.startsWith(begin)), begin);

async function mustShowCounts(tab, name, words) {
  const wanted = Object.entries(COUNTS).find(([begin]) => words.startsWith(begin))?.[1];
  if (!wanted) return;
  const shown = await tab.evaluate(() => {
    const all = (selector, parent = document) => [...parent.querySelectorAll(selector)];
    const sets = all('.voters .sum').map((sum) =>
      [...all('b', sum.parentElement).map((voter) => voter.firstChild.data), sum.classList[1]].join(' '));
    return [...sets, ...all('.saved-words').flatMap(({ textContent }) => /\w=.*/.exec(textContent) ?? [])];
  });
  assert.deepEqual(shown, wanted, `${name}: ${words}`);
}

// Runs in the page: the names of the logs that are wholly in sight, and the parts of the guide that are not usable.
function inSight() {
  const all = (selector) => [...document.querySelectorAll(selector)].filter((one) => one.getClientRects().length > 0);
  const box = (selector) => document.querySelector(selector).getBoundingClientRect();
  const isBetween = (element, from, to) => {
    const { top, bottom, left, right } = element.getBoundingClientRect();
    return top >= from && bottom <= to && left >= 0 && right <= window.innerWidth;
  };
  const [from, to] = [Math.max(0, box('.work').top), Math.min(box('.work').bottom, box('.guide').top)];
  const logs = all('.matrix .row, .pair tr:not(.pair-before):has(.pair-cell)')
    .filter((row) => isBetween(row, from, to))
    .map((row) => row.querySelector('.name, th').firstChild.data);
  const faults = [
    ...all('.pair-way').filter((way) => !isBetween(way, from, to)),
    ...all('.guide-words, .guide button').filter((one) => !isBetween(one, to, window.innerHeight)),
    ...all('.guide button').filter((button) => button.offsetHeight < 44),
  ];
  const tally = all('.matrix .tally').map((one) => one.textContent.match(/\d+/g).join('/')).join();
  const voted = all('.matrix .row:has(.voted:not(:empty)) .name').map((one) => one.textContent).join(' ');
  return { logs: logs.join(' '), faults: faults.map((one) => one.textContent), votes: `${tally} ${voted}` };
}

async function mustShowSevenLogs(tab, words) {
  const { logs, faults, votes } = await tab.evaluate(inSight);
  assert.deepEqual({ logs, faults }, { logs: 'L a b c d e f', faults: [] }, words);
  if (words.startsWith('The others vote')) assert.equal(votes, '4/4 L a b e');
}

async function follow(tab, name, language, mustAlso) {
  const moments = momentsOf(read(`web/scenarios/${name}.txt`));
  for (const [k, { words, show, names }] of moments.entries()) {
    if (k > 0) await goOn(tab);
    const at = `moment ${k + 1}: ${words}`;
    await until(at, async () => (await wordsShown(tab)) === said(words, language));
    const wants = { ...show, nodes: [...show.nodes] };
    let missing = await tab.evaluate(unseen, wants);
    if (missing.length > 0 && show.repair) {
      await tab.waitForSelector('.pair-way.now'); // The core is playing the ways.
      missing = await tab.evaluate(unseen, wants);
    }
    assert.deepEqual(missing, [], at);
    if (language === 'en') mustBeSo(words, await nodesOf(tab));
    await mustShowSubject(tab, words, show, names);
    await mustShowCounts(tab, name, words);
    await mustAlso?.(tab, words);
    const { width } = tab.viewport();
    if (pictures) await tab.screenshot({ path: join(pictures, `${name}-${k + 1}-${width}.png`) });
  }
}

async function checkStory(opened, name, { language, width, height }, mustAlso) {
  const tab = await openTab(browser, { width, height, language, tools: false });
  try {
    await openPlayground(tab, server.site, opened);
    await follow(tab, name, language, mustAlso);
    await mustBeQuiet(tab);
  } finally {
    await tab.close();
  }
}

const isThere = (tab, selector) =>
  tab.$$eval(selector, (all) => all.filter((one) => one.checkVisibility({ checkVisibilityCSS: true })).length);

await check('a beginner sees a picture, a sentence and a button; all else is a click away, and stays', async () => {
  const tab = await openTab(browser, { width: 1280, height: 900, tools: false });
  await openPlayground(tab, server.site);
  const seen = () => Promise.all(['main', '.guide-words', 'main button, footer button', '.actions'].map((what) =>
    isThere(tab, what)));
  assert.deepEqual(await seen(), [1, 1, 1, 0]);
  await press(tab, 'All tools');
  assert.equal(await isThere(tab, '.actions'), 1);
  await tab.reload();
  await tab.waitForSelector('.actions', { visible: true });
  await press(tab, 'Only the story');
  assert.deepEqual(await seen(), [1, 1, 1, 0]);
  await (await tab.$('main')).click();
  await until('the next sentence, by a tap', async () => /timer ends first/.test(await wordsShown(tab)));
  await mustBeQuiet(tab);
  await tab.close();
});

const isInBoth = wanted !== '' || process.env.FL_TEST_LONG === '1';
for (const [turn, screen] of SCREENS.entries()) {
  const where = `${screen.language}, ${screen.width} pixels`;
  const isNow = (name, k) => name.includes(wanted) && (isInBoth || k % SCREENS.length === turn);
  for (const { file } of scenarios.filter((one, k) => isNow(one.file, k))) {
    const name = file.replace('.txt', '');
    await check(`${name} is told (${where})`, () => checkStory(name, name, screen));
  }
  for (const { id, scenario } of lessons.filter((one, k) => isNow(one.id, k)))
    await check(`beside the lesson ${id} its story is told (${where})`, () => checkStory(id, scenario, screen));
}

for (const opened of ['figure-7', 'repairing-inconsistent-logs'].filter((name) => name.includes(wanted)))
  for (const language of ['en', 'zh'])
    await check(`${opened}: all seven logs are seen with each sentence (${language}, 375 x 667 pixels)`, () =>
      checkStory(opened, 'figure-7', { language, width: 375, height: 667 }, mustShowSevenLogs));

await browser.close();
await server.stop();
finish();
