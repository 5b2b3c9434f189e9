// questions_panel.js - one question at a time. A wrong answer opens the history that refutes it in the player.
//
// `page.practice` is {topic, seed, number, chosen, phase}. The question follows from the first three. The phase is
// 'open', 'right', 'wrong', or 'watching' while the player has the history of the mistake. Then
// `language` is that of the history's words.
import { h, put, say, set } from '../dom.js';
import { LogCheck } from '../log_check.js';
import { logRows } from '../panels/log_rows.js';
import { EXERCISE_LESSON, mistakeIn, questionOf, TOPICS } from './questions.js';

export function create(page) {
  const ask = h('p', { class: 'practice-ask', tabindex: '-1' });
  const logs = h('div', {});
  const status = h('p', { class: 'practice-status', tabindex: '-1' });
  const buttons = h('div', { class: 'row' });
  const element = h('div', {}, ask, logs, status, buttons);
  let checker = null;
  let drawn = {}; // {practice, language, which, question, chosen}; `chosen` is the Set that the buttons change.

  page.backToQuestion = () => become({ phase: 'wrong' }, ask);

  async function load() {
    try {
      checker ??= await LogCheck.create();
    } catch (error) {
      page.oncomplain(page.t('error.core', error.message));
    }
    return checker !== null;
  }

  async function open(topic, seed) {
    const { scenario } = page.lessons.find(({ id }) => id === topic);
    if (!(await load()) || (page.source === null && !(await page.loadNamed(scenario)))) return false;
    become({ topic, seed, number: 0, chosen: [], phase: 'open' }, ask);
    return true;
  }

  // The focus goes to the words that are new, so that a screen reader reads them.
  function become(changes, focus) {
    page.player.stop();
    page.practice = { ...page.practice, ...changes };
    page.onupdate();
    focus?.focus();
  }

  async function answer(chosen) {
    const mistake = mistakeIn(drawn.question, chosen);
    become({ chosen, phase: mistake ? 'wrong' : 'right' }, mistake?.history ? null : status);
    if (!mistake?.history) return;
    await page.trail.go(location.hash, () => watch(mistake.history));
    status.focus();
  }

  function watch(history, step = 0) {
    const text = history.text ?? checker.history(drawn.question.rows, { ...history, language: page.language });
    return page.load(text, { step, practice: { ...page.practice, phase: 'watching', language: page.language } });
  }

  const button = (key, onclick, looks) => h('button', { type: 'button', class: looks, onclick }, page.t(key));

  function buttonsOf({ topic, number, phase }, { what, choices }, chosen) {
    if (phase === 'watching') return button('practice.back', page.backToQuestion);
    const next = () => become({ number: number + 1, chosen: [], phase: 'open' }, ask);
    const looks = phase === 'right' ? 'primary' : 'quiet';
    const isLast = number + 1 === TOPICS[topic].length;
    const more = () => page.practise(topic);
    const again = choices ? 'network.again' : 'practice.more';
    const onward = isLast ? button(again, more, looks) : button('practice.next', next, looks);
    if (phase === 'right') {
      const hasExercise = isLast && topic === EXERCISE_LESSON;
      return [onward, hasExercise && button('network.invite', () => page.practise('network'))];
    }
    const choice = (words, key) => h('button', { type: 'button', onclick: () => answer([key]) }, words);
    if (choices) return [choices.map(choice), onward];
    if (what !== 'verdict') return [button('practice.check', () => answer([...chosen]), 'primary'), onward];
    return [['possible', 'impossible'].map((one) => button(`practice.${one}`, () => answer([one]))), onward];
  }

  // Why the answer is right, or what its first mistake is: {words, marks}.
  function verdictOf({ phase, chosen }, question) {
    if (phase === 'open') return { words: [page.t(`practice.how.${question.what}`)], marks: [] };
    if (phase === 'right') {
      const { text, marks } = question.about(question.telling ?? question.right[0]);
      const words = [h('strong', {}, page.t('practice.right')), ' ', text];
      return { words, marks: question.what === 'verdict' ? marks : [] };
    }
    const { text, also, marks, isLeftOut } = mistakeIn(question, chosen);
    const lead = h('strong', {}, page.t(isLeftOut ? 'practice.left-out' : 'practice.wrong'));
    return { words: [lead, ' ', text, also && ` ${page.t(...also)}`], marks };
  }

  function update() {
    const { practice, language } = page;
    if (checker === null) return void load().then((isLoaded) => isLoaded && page.onupdate()); // After a reload.
    if (drawn.practice === practice && drawn.language === language) return;
    const isTranslated = drawn.practice === practice;
    const chosen = isTranslated ? drawn.chosen : new Set(practice.chosen);
    const which = JSON.stringify([practice.topic, practice.seed, practice.number, language]);
    const question = which === drawn.which ? drawn.question : questionOf(checker, practice, language);
    drawn = { practice, language, which, question, chosen };
    if (practice.phase === 'watching' && practice.language !== language)
      void watch(mistakeIn(question, practice.chosen).history, page.position);
    const { words, marks } = verdictOf(practice, question);
    const pick = question.what === 'verdict' ? null : { what: question.what, among: question.among, chosen };
    say(ask, page.t(...question.ask));
    put(logs, question.servers && logRows(page, question.servers, { marks, pick }));
    for (const one of logs.querySelectorAll('button')) one.disabled = ['right', 'watching'].includes(practice.phase);
    set(put(status, words), { 'data-verdict': practice.phase });
    put(buttons, buttonsOf(practice, question, chosen));
  }

  function title() {
    const { topic, number } = page.practice;
    return page.t('practice.count', number + 1, TOPICS[topic].length);
  }

  return { element, open, update, title, mode: () => (page.practice.phase === 'watching' ? 'watching' : 'asking') };
}
