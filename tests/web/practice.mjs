// The practice: its questions and the exercise "be the network", first in Node.js on the served core, then in
// a browser, where they are answered rightly and wrongly. FL_TEST_LONG=1 tries more rounds and more random moves.
//
//   node practice.mjs BINARY [--port 23710]
import assert from 'node:assert/strict';

import { LogCheck } from '../../web/log_check.js';
import { PlaygroundSource } from '../../web/playground.js';
import { FIXED } from '../../web/practice/fixed.js';
import { hintOf, moveOf, movesOf, outcomeOf, scenarioOf, SERVERS } from '../../web/practice/network.js';
import { mistakeIn, questionOf, TOPICS } from '../../web/practice/questions.js';
import { languages } from '../../web/strings.js';
import { until } from '../process/until.mjs';
import { violations } from './axe.mjs';
import { check, find, finish, launch, learn, mustBeQuiet, openTab, press } from './browser.mjs';

const [binary, ...options] = process.argv.slice(2);
const port = options[0] === '--port' ? Number(options[1]) : 23710;
const ROUNDS = process.env.FL_TEST_LONG === '1' ? 200 : 3;
const REPAIR = 'repairing-inconsistent-logs';

const server = await learn(binary, port);
const core = await (await fetch(`${server.site}/web/core.wasm`)).arrayBuffer();
const checker = await LogCheck.create({ core });
const open = (text) => PlaygroundSource.open(text, { core });
const newest = (source) => source.view(source.length - 1);

// ---- without a browser

// All keys that the learner can choose.
function keysOf({ what, servers, among = [...servers.keys()] }) {
  if (what === 'verdict') return ['possible', 'impossible'];
  return what === 'servers' ? among : among.flatMap((one) => servers[one].terms.map((_, k) => `${one}:${k + 1}`));
}

// What the history of a mistake about `key` shows is the opposite of what the learner said.
async function mustRefute(question, key, history) {
  const source = await open(checker.history(question.rows, { ...history, language: 'en' }));
  const { nodes } = newest(source);
  const [server, index] = String(key).split(':').map(Number);
  const isRight = question.right.includes(key);
  const isKept = () => nodes[server].log[index - 1]?.[0] === question.servers[server].terms[index - 1];
  const shown = {
    'practice.ask.elect': () => (nodes[server].role === 'leader') === isRight,
    'practice.ask.safe': () => isKept() === isRight,
    'practice.ask.delete': () => isKept() !== isRight,
    'practice.ask.miss': () => nodes[server].last === nodes[history.server].last,
    'practice.ask.occur': () => nodes.every(({ last }, k) => last === question.servers[k].terms.length),
  };
  assert.ok(shown[question.ask[0]](), `${question.ask} about ${key}:\n${source.text}`);
  source.close();
}

await check('each question has right and wrong choices, and the history of a mistake shows the opposite', async () => {
  for (let seed = 0; seed < ROUNDS; seed++)
    for (const [topic, kinds] of Object.entries(TOPICS).filter(([id]) => !(id in FIXED)))
      for (const number of kinds.keys()) {
        const question = questionOf(checker, { topic, seed, number }, 'en');
        const { right, rows, what } = question;
        const wrong = keysOf(question).filter((key) => !right.includes(key));
        assert.ok(right.length > 0 && wrong.length > 0, rows);
        assert.equal(mistakeIn(question, [...right].reverse()), null);
        const [extra, lacking] = [wrong[seed % wrong.length], right[seed % right.length]];
        const answers = [[extra, what === 'verdict' ? [extra] : [...right, extra]]];
        if (what !== 'verdict') answers.push([lacking, right.filter((key) => key !== lacking)]);
        for (const [key, chosen] of answers) {
          const { text, history } = mistakeIn(question, chosen);
          assert.ok(text && (history || right[0] === 'impossible'), rows);
          if (history) await mustRefute(question, key, history);
        }
      }
});

// Whether the scenario plays to its end, and these expectations hold there.
async function holds(text, expectations) {
  const source = await open(text + expectations.map((one) => `expect ${one}\n`).join(''));
  const { failure } = source;
  const events = Array.from({ length: source.length }, (_, k) => source.events(k)).flat();
  source.close();
  return failure === null && !events.some(({ event }) => event === 'not-held');
}

for (const [topic, questions] of Object.entries(FIXED))
  for (const [number, { choices }] of questions.entries())
    await check(`${topic}, question ${number + 1}: the core confirms the right answer, and no other`, async () => {
      for (const language of ['en', 'zh']) {
        const { ask, right, about } = questionOf(checker, { topic, seed: 0, number }, language);
        const { text, history } = about();
        assert.ok(ask[1] && text, language);
        const confirmed = [];
        for (const [key, { expect }] of choices.entries())
          if (await holds(history.text, expect.split('; '))) confirmed.push(key);
        assert.deepEqual(confirmed, right, history.text);
      }
    });

await check("each round of the lesson on repair has Figure 8's trap, and rounds differ", () => {
  const seen = new Set();
  for (let seed = 0; seed < 4 * ROUNDS; seed++) {
    const { servers, among, right, rows } = questionOf(checker, { topic: REPAIR, seed, number: 2 }, 'en');
    const next = servers[among[0]].terms[right.length];
    assert.ok(servers.filter(({ terms }) => terms[right.length] === next).length > servers.length / 2, rows);
    seen.add(rows);
  }
  assert.ok(seen.size > 2 * ROUNDS);
});

await check('random moves never fail, are all told, and lose no committed entry under the right rule', async () => {
  let state = 44;
  const random = (list) => list[((state = (state * 48271) % 2147483647) >> 8) % list.length];
  for (let round = 0; round < ROUNDS; round++) {
    const source = await open(scenarioOf('Title', 'Words.', 'never'));
    for (let k = 0; k < 30; k++) {
      const verb = random(['campaign', 'campaign', 'send', 'send', 'send', 'send', 'power']);
      const { event, refusal } = moveOf(newest(source), verb, random(SERVERS));
      if (event) source.act(source.length - 1, event);
      const moves = movesOf(source);
      const { sentences, ending } = outcomeOf(moves);
      for (const [key, ...values] of [...sentences, ...hintOf(newest(source), moves), ...(refusal ? [refusal] : [])])
        assert.ok(key in languages.en && values.every((value) => value || value === 0), `${key}\n${source.text}`);
      assert.deepEqual([source.failure, ending === 'lost'], [null, false], source.text);
    }
    source.close();
  }
});

await check('a server that knows its entry to be committed keeps it, until a restart makes it forget', async () => {
  const source = await open(scenarioOf('Title', 'Words.', 'unsafe'));
  const play = (moves) => {
    for (const move of moves.split(', '))
      source.act(source.length - 1, moveOf(newest(source), ...move.split(' ')).event);
    return outcomeOf(movesOf(source));
  };
  play('campaign S1, send S2, campaign S5, campaign S1, send S3, send S2, campaign S5');
  assert.deepEqual(play('send S2'), { sentences: [['network.keeps', 'S2', 2]], ending: null });
  assert.equal(play('power S2, power S2, send S2').ending, 'lost');
  source.close();
});

await check('a lost election is told with the reason of each server that gave no vote', async () => {
  const loses = (name, term, votes) => ['network.loses', name, term, votes, 3];
  const told = {
    'power S4, power S5, campaign S1, send S2, power S4, power S5, power S3, campaign S4': [
      loses('S4', 2, 2), ['network.no-vote.voted', ['S1', 'S2'], 'S1', 2], ['network.no-vote.down', ['S3']],
    ],
    'power S4, power S5, campaign S1, power S4, power S5, send S4, campaign S5': [
      loses('S5', 2, 1),
      ['network.no-vote.voted', ['S1', 'S2', 'S3'], 'S1', 2],
      ['network.no-vote.follows', ['S4'], 'S1', 2],
    ],
    'campaign S1, send S2, send S3, campaign S5': [
      loses('S5', 3, 2), ['network.no-vote.log', ['S1', 'S2', 'S3'], 'S5'],
    ],
    'power S5, campaign S1, campaign S2, power S5, campaign S5': [
      loses('S5', 2, 1), ['network.no-vote.later', ['S1', 'S2', 'S3', 'S4'], 3, 2],
    ],
  };
  for (const [moves, sentences] of Object.entries(told)) {
    const source = await open(scenarioOf('Title', 'Words.', 'unsafe'));
    for (const move of moves.split(', '))
      source.act(source.length - 1, moveOf(newest(source), ...move.split(' ')).event);
    assert.deepEqual(outcomeOf(movesOf(source)).sentences, sentences);
    source.close();
  }
});

// ---- in a browser

const browser = await launch({ networkEnabled: false });
const textOf = (tab, selector) =>
  tab.$$eval(selector, (all) => all.find((one) => one.checkVisibility())?.textContent ?? '');
const shows = (tab, selector, wanted) =>
  until(`${selector}: ${wanted}`, async () => (await textOf(tab, selector)).includes(wanted));
const tells = (tab, wanted) => shows(tab, '.practice-status', wanted);

async function mustBeUsable(tab) {
  assert.deepEqual(await violations(tab), []);
  assert.ok(await tab.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth), 'too wide');
}

async function pressByKey(tab, name) {
  await (await find(tab, 'button', name)).focus();
  await tab.keyboard.press('Enter');
}

const tab = await openTab(browser, { width: 360, height: 740, tools: false });

await check('the end of a story leads to the exercise; its hints lose an entry, and the right rule does not', async () => {
  await tab.goto(`${server.site}/learn#figure-8-unsafe`);
  await shows(tab, '.guide-words', 'Figure 8 again');
  await tab.keyboard.press('End');
  await press(tab, 'Practise');
  await pressByKey(tab, "Deliver the leader's next entry to S2");
  await tells(tab, 'There is no leader.');
  await pressByKey(tab, 'Crash S4');
  await find(tab, 'button', 'Restart S4');
  await pressByKey(tab, 'Hint');
  await tells(tab, 'undo 1 move');
  await pressByKey(tab, 'Undo');
  await tells(tab, 'Nothing happens');
  for (let moves = 0; moves < 7; moves++) {
    assert.doesNotMatch(await textOf(tab, '.practice-status'), /You did it/);
    await pressByKey(tab, 'Hint');
    const [, move] = /Next move: (.*)\./.exec(await textOf(tab, '.practice-status'));
    await pressByKey(tab, new RegExp(`^${move}$`, 'i'));
  }
  await tells(tab, 'You did it');
  await mustBeUsable(tab);
  await press(tab, "Same moves, with Raft's rule");
  await tells(tab, 'That is a majority, but S1 does not commit');
  await press(tab, 'Start an election at S5');
  await press(tab, "Deliver the leader's next entry to S3");
  await tells(tab, 'it was never committed');
  for (const before of ['S5 wins', 'That is a majority']) await press(tab, 'Undo').then(() => tells(tab, before));
  for (const name of ['S2', 'S3']) await press(tab, `Deliver the leader's next entry to ${name}`);
  await tells(tab, 'The leader commits entry 3.');
  await press(tab, 'Start an election at S5');
  await tells(tab, "This is how Raft's rule stops you.");
  await press(tab, 'Leave');
  await shows(tab, '.guide-words', 'a committed entry is gone');
});

async function choose(keys) {
  for (const key of keys) {
    const [server, index = 0] = String(key).split(':').map(Number);
    await tab.click(`.practice tbody tr:nth-child(${server + 1}) > :nth-child(${index + 1}) button`);
  }
}

await check('a wrong answer plays its refutation, and leads back to the same question; then all are answered', async () => {
  const question = (number, language = 'en') => questionOf(checker, { topic: REPAIR, seed: 7, number }, language);
  await tab.goto(`${server.site}/learn#practice=${REPAIR}&seed=7`);
  for (const number of [0, 1]) {
    await shows(tab, '.practice h2', `question ${number + 1} of 4`);
    await choose(question(number).right);
    await press(tab, 'Check my answer');
    await tells(tab, 'Right.');
    await press(tab, 'Next question');
  }
  const { right, telling, rows, about } = question(2);
  await choose([...right, telling]);
  await mustBeUsable(tab);
  await pressByKey(tab, 'Check my answer');
  await tells(tab, `That is wrong. ${about(telling).text}`);
  const firstWords = (language) =>
    /^say\s+(.*)/m.exec(checker.history(rows, { ...about(telling).history, language }))[1].replaceAll('*', '');
  await shows(tab, '.guide-words', firstWords('en'));
  await mustBeUsable(tab);
  await tab.reload();
  await tells(tab, 'That is wrong.');
  await tab.evaluate(() => history.back());
  await find(tab, 'button', 'Check my answer');
  await press(tab, '中文');
  await tab.evaluate(() => history.forward());
  await shows(tab, '.guide-words', firstWords('zh'));
  await press(tab, 'English');
  await shows(tab, '.guide-words', firstWords('en'));
  await press(tab, '中文');
  await tells(tab, question(2, 'zh').about(telling).text);
  await shows(tab, '.guide-words', firstWords('zh'));
  await tab.keyboard.press('End');
  await shows(tab, '.guide-next', '回到题目');
  await tab.keyboard.press('ArrowRight');
  await choose([telling]);
  await press(tab, '检查答案');
  await tells(tab, '答对了。');
  await press(tab, 'English');
  await press(tab, 'Next question');
  await press(tab, question(3).right[0] === 'possible' ? /^Yes/ : /^No/);
  await tells(tab, 'Right.');
  await press(tab, 'More questions');
  await shows(tab, '.practice h2', 'question 1 of 4');
});

await check('a wrong choice plays the scenario of a fixed question, and the right one leads on', async () => {
  const [{ ask, why }] = FIXED.clients;
  await tab.goto(`${server.site}/learn#practice=clients`);
  await shows(tab, '.practice-ask', ask.en);
  await mustBeUsable(tab);
  await press(tab, 'x=1');
  await tells(tab, `That is wrong. ${why.en}`);
  await shows(tab, '.guide-words', 'the situation of the question');
  await press(tab, '中文');
  await shows(tab, '.guide-words', '题目里的局面');
  await tab.keyboard.press('End');
  await shows(tab, '.guide-words', '答案是：得不到答复');
  await press(tab, 'English');
  await press(tab, 'Back to the question');
  for (const [number, { choices, right }] of FIXED.clients.entries()) {
    await shows(tab, '.practice h2', `question ${number + 1} of 4`);
    await press(tab, choices[right].en);
    await tells(tab, 'Right.');
    await press(tab, number < 3 ? 'Next question' : 'Start again');
  }
  await shows(tab, '.practice h2', 'question 1 of 4');
});

await check('on a telephone, the sentence does not cover the voters after a wrong answer', async () => {
  await tab.goto(`${server.site}/learn#practice=membership-changes`);
  await tab.setViewport({ width: 360, height: 640 });
  await press(tab, 'The old one');
  await shows(tab, '.voters', 'new voters');
  const [voters, guide] = await Promise.all(['.voters', '.guide'].map(async (one) => (await tab.$(one)).boundingBox()));
  await tab.setViewport({ width: 360, height: 740 });
  assert.ok(voters.y + voters.height <= guide.y, `the voters end at ${voters.y + voters.height}`);
  await press(tab, 'Back to the question');
});

await check('a lesson ends with its questions, and Leave returns to it and its tools', async () => {
  await tab.goto(`${server.site}/learn#leader-election`);
  await press(tab, 'All tools');
  await press(tab, /Answer questions on this lesson/);
  await find(tab, 'button', 'All tools');
  await shows(tab, '.practice-ask', 'win an election');
  await press(tab, 'Leave');
  await shows(tab, '.lesson h2', 'Leader election');
  await find(tab, 'button', 'Only the story');
  await mustBeQuiet(tab);
});

await check("the exercise shows each server's current term, and why a candidate lost, in both languages", async () => {
  const phone = await openTab(browser, { width: 375, height: 667, tools: false });
  const terms = () =>
    phone.$$eval('.current-term', (all) => all.filter((one) => one.checkVisibility()).map((one) => one.textContent));
  await phone.goto(`${server.site}/learn#practice=network`);
  for (const name of ['Crash S5', 'Start an election at S1', 'Restart S5']) await press(phone, name);
  await tells(phone, 'S5 restarts');
  assert.deepEqual(await terms(), ['term 2', 'term 2', 'term 2', 'term 2', 'term 1']);
  const button = await find(phone, 'button', 'Start an election at S5');
  assert.equal((await phone.accessibility.snapshot({ root: button })).description, 'current term 1');
  await phone.evaluate(() => window.scrollTo(0, 0));
  await button.click();
  await tells(phone, 'S1, S2, S3, and S4 already voted for S1 in term 2.');
  const end = await phone.$eval('.practice-status[role=status]', (status) => status.getBoundingClientRect().bottom);
  assert.ok(end <= 668, `the reason ends at ${end}`);
  await press(phone, '中文');
  await tells(phone, '在任期 2 已经把票投给了 S1');
  assert.deepEqual(await terms(), Array(5).fill('任期 2'));
  await mustBeUsable(phone);
  await mustBeQuiet(phone);
  await phone.close();
});

await browser.close();
await server.stop();
finish();
