// What is told in the playground, in a browser: every scenario plays to its end, every lesson opens, and its links act.
// That needs FL_TEST_LONG=1. Otherwise, one of each kind runs; stories.mjs and content_test.mjs cover them all.
//
//   node scenarios.mjs BINARY [--port 23400]
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

import { until } from '../process/until.mjs';
import {
  check, choose, complaint, find, findAll, finish, key, launch, learn, mustBeQuiet, openPlayground, openTab, place,
  press, settled, storyText,
} from './browser.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 23400;
const LINES_MAX = 300;

const root = new URL('../../', import.meta.url);
const read = (path) => readFileSync(new URL(path, root), 'utf8');

function listed(path, field, samples) {
  const all = JSON.parse(read(path));
  return process.env.FL_TEST_LONG === '1' ? all : samples.map((name) => all.find((one) => one[field] === name));
}

const scenarios = listed('web/scenarios/index.json', 'file', ['figure-8.txt', 'forgotten-vote.txt']);
const lessons = listed('docs/learn/index.json', 'id', ['log-replication']);

const server = await learn(binary, port);
const browser = await launch({ networkEnabled: false });
const tab = await openTab(browser);

// ---- scenarios

async function playToTheEnd() {
  await tab.evaluate(() => document.activeElement?.blur());
  await tab.keyboard.down('Shift');
  let { step, last } = await place(tab);
  for (let k = 0; step !== last; k++) {
    assert.ok(k < LINES_MAX, `not at the end after ${LINES_MAX} lines`);
    await tab.keyboard.press('ArrowRight');
    const next = await place(tab);
    assert.ok(next.step > step, `still at step ${step}`);
    ({ step, last } = next);
  }
  await tab.keyboard.up('Shift');
}

// What the core in the page says of the text, played whole: each branch's expectations, and what did not hold.
function judge(text) {
  return tab.evaluate(async (text) => {
    const { PlaygroundSource } = await import('./web/playground.js');
    const first = await PlaygroundSource.open(text);
    const branches = first.branches.length > 0 ? first.branches : [null];
    first.close();
    return Promise.all(branches.map(async (branch) => {
      const source = await PlaygroundSource.open(text, { branch });
      const { expectations, failure } = source;
      const told = Array.from({ length: source.length }, (_, k) => source.events(k)).flat();
      source.close();
      return { expectations, failure, notHeld: told.filter(({ event }) => event === 'not-held').length };
    }));
  }, text);
}

async function checkScenario({ file, title }) {
  const name = file.replace('.txt', '');
  await openPlayground(tab, server.site, name === 'first-election' ? 'replication' : 'first-election');
  await choose(tab, 'Scenario', title.en);
  await until(`#${name}`, () => tab.evaluate((wanted) => location.hash === wanted, `#${name}`));
  for (const branch of await branchesShown()) {
    if (branch) await choose(tab, 'Branch', branch);
    assert.equal((await place(tab)).step, 0);
    await playToTheEnd();
    if (name.startsWith('forgotten-') && !/^promised\b/.test(branch))
      assert.match(await complaint(tab), /Safety is broken/);
    else if (name !== 'figure-8-unsafe' && !/^direct\b|in one step/.test(branch))
      assert.equal(await complaint(tab), '');
  }
  for (const { expectations, failure, notHeld } of await judge(read(`web/scenarios/${file}`))) {
    assert.ok(expectations > 0);
    assert.deepEqual({ failure, notHeld }, { failure: null, notHeld: 0 });
  }
}

async function branchesShown() {
  const [chooser] = await findAll(tab, 'combobox', 'Branch');
  return chooser
    ? (await chooser.elementHandle()).evaluate((list) => [...list.options].map(({ text }) => text))
    : [null];
}

for (const scenario of scenarios)
  await check(`the scenario ${scenario.file} plays to its end`, () => checkScenario(scenario));

await check('the story with the rule of Figure 8 off says what is broken', async () => {
  await openPlayground(tab, server.site, 'figure-8-unsafe');
  await key(tab, 'End');
  assert.match(await complaint(tab), /Safety is broken: (State Machine Safety|Leader Completeness)$/);
});

await check('Play plays, and Pause stays', async () => {
  await openPlayground(tab, server.site, 'first-election');
  await choose(tab, 'Speed', '1×');
  await press(tab, 'Play');
  await until('step 11', async () => (await place(tab)).step > 10);
  await press(tab, 'Pause');
  const { step } = await place(tab);
  await new Promise((resolve) => setTimeout(resolve, 300));
  assert.equal((await place(tab)).step, step);
});

await check('from the end on, time goes by', async () => {
  await openPlayground(tab, server.site, 'first-election');
  await key(tab, 'End');
  const { last } = await place(tab);
  await choose(tab, 'Speed', '1×');
  await press(tab, 'Play');
  await until('a new step', async () => (await place(tab)).last > last);
  await press(tab, 'Pause');
  assert.match(await storyText(tab), /at you +flow \d+/);
});

// ---- lessons

async function checkLesson(lesson, language) {
  const reader = await openTab(browser, { language });
  try {
    await openPlayground(reader, server.site, lesson.id);
    const text = read(`docs/learn/${lesson.file[language]}`);
    await find(reader, 'heading', /^# (.*)$/m.exec(text)[1]);
    for (const [, words] of text.replaceAll('\n', ' ').matchAll(/\[([^\]]+)\]\((?:scenario|step):[^)]+\)/g)) {
      await press(
        reader,
        new RegExp(`^(?:▸\\s)?${words.replace(/[.*+?^${}()|[\]\\]/g, '\\$&').replace(/ +/g, '\\s+')}$`),
      );
      await settled(reader);
      assert.doesNotMatch(await complaint(reader), /step|步/);
    }
    await mustBeQuiet(reader);
  } finally {
    await reader.close();
  }
}

for (const lesson of lessons)
  for (const language of ['en', 'zh'])
    await check(`lesson ${lesson.id} (${language}) opens, and its links act`, () => checkLesson(lesson, language));

await check("a lesson's step is one of the scenario that the lesson speaks of there, whatever is open", async () => {
  await openPlayground(tab, server.site, 'state-machine-replication');
  await press(tab, /waits until it has applied that much$/);
  await until('the scenario',
    async () => (await (await find(tab, 'combobox', 'Scenario')).evaluate((list) => list.value)) === 'read-index');
  await until('the step', async () => (await place(tab)).step > 0);
});

await check('words that lead to another lesson are a link, and it opens', async () => {
  await openPlayground(tab, server.site, 'leader-election');
  await press(tab, 'lesson 4', 'link');
  await find(tab, 'heading', 'Repairing inconsistent logs');
});

await check('the language is switched where one is', async () => {
  await openPlayground(tab, server.site);
  await press(tab, '中文');
  assert.equal(await tab.$eval('a[href="#main"]', (skip) => skip.textContent), '跳到集群');
  await find(tab, 'heading', '节点与消息');
  assert.equal(await tab.evaluate(() => document.documentElement.lang), 'zh-Hans');
  await press(tab, 'English');
  await find(tab, 'heading', 'Nodes and messages');
});

await check('nothing went wrong meanwhile', () => mustBeQuiet(tab));

await browser.close();
await server.stop();
finish();
