// network_panel.js - the exercise "be the network": its goal, a button for each move, and what the last move did.
// The playground's own panels draw the cluster.
import { h, put, say, set } from '../dom.js';
import { nodeOf } from '../panels/logs.js';
import { hintOf, isUnsafe, moveOf, movesOf, outcomeOf, scenarioOf, SERVERS, untilMistake } from './network.js';
import { EXERCISE_LESSON } from './questions.js';

const VERBS = ['campaign', 'send', 'power'];
const LOST_ELECTION = ['network.loses', 'network.hears-later']; // The reasons must not end below the screen.
const PRACTICE = { topic: 'network' };

export function create(page) {
  const goal = h('p', { class: 'practice-ask', tabindex: '-1' });
  const status = h('p', { class: 'practice-status', role: 'status' });
  const button = (onclick) => h('button', { type: 'button', onclick });
  const rows = VERBS.map((verb) => {
    const [legend, buttons] = [h('legend', {}), SERVERS.map((name) => button(() => move(verb, name)))];
    return { verb, legend, buttons, element: h('fieldset', { class: 'practice-moves' }, legend, buttons) };
  });
  const tools = {
    onward: button(goOn),
    hint: button(() => tell(hintOf(newest(), moves()))),
    undo: button(() => begin(rule(), moves().slice(0, -1))),
    again: button(() => begin(rule(), [])),
  };
  const toolRow = h('div', { class: 'row' }, Object.values(tools));
  const element = h('div', {}, goal, rows.map((row) => row.element), status, toolRow);
  let drawn = '';

  const newest = () => page.source.view(page.last);
  const moves = () => movesOf(page.source);
  const rule = () => newest().options['commit-any-term'];

  function begin(commitRule, kept) {
    const lines = kept.map(({ line }) => line);
    const text = scenarioOf(page.t('network.title'), page.t('network.begin'), commitRule, lines);
    return page.load(text, { step: Infinity, practice: PRACTICE });
  }

  async function open() {
    const isOpen = await begin('unsafe', []);
    goal.focus({ preventScroll: true });
    return isOpen;
  }

  // From the wrong rule to the right one, with the same moves up to the leader's mistake; from there to the questions.
  async function goOn() {
    if (!isUnsafe(newest())) return page.practise(EXERCISE_LESSON);
    await begin('never', untilMistake(moves()));
    goal.focus();
  }

  function move(verb, name) {
    const { event, refusal } = moveOf(newest(), verb, name);
    if (refusal) tell([refusal]);
    else page.change(() => page.source.act(page.last, event));
  }

  function tell(sentences, ending = null) {
    const names = new Intl.ListFormat(page.language, { style: page.language === 'zh' ? 'narrow' : 'long' });
    const listed = (value) => (Array.isArray(value) ? names.format(value) : value);
    put(status, sentences.map((sentence) => [h('span', {}, page.t(...sentence.map(listed))), ' ']));
    set(status, { 'data-verdict': ending && 'right' });
  }

  function update() {
    if (drawn === page.language + page.source.text) return;
    drawn = page.language + page.source.text;
    const view = newest();
    const { sentences, ending } = outcomeOf(moves());
    say(goal, page.t(isUnsafe(view) ? 'network.goal.unsafe' : 'network.goal.never'));
    for (const { verb, legend, buttons } of rows) {
      say(legend, page.t(`network.${verb}`));
      SERVERS.forEach((name, k) => {
        const does = verb === 'power' ? (nodeOf(view, name).up ? 'crash' : 'restart') : verb;
        const isRefused = Boolean(moveOf(view, verb, name).refusal); // It stays a button, and says why.
        const looks = { class: `${does}${isRefused ? ' refused' : ''}` };
        set(say(buttons[k], name), { ...looks, 'aria-label': page.t(`network.do.${does}`, name) });
        set(buttons[k], { 'aria-description': page.t('network.term', nodeOf(view, name).term) });
      });
    }
    for (const name of ['hint', 'undo', 'again']) say(tools[name], page.t(`network.${name}`));
    set(say(tools.onward, ending ? page.t(`network.after-${ending}`) : ''), { class: 'primary', hidden: !ending });
    tell(sentences, ending);
    if (ending) tools.onward.scrollIntoView({ block: 'nearest' });
    else if (LOST_ELECTION.includes(sentences[0]?.[0])) status.scrollIntoView({ block: 'nearest' });
  }

  return { element, open, update, mode: () => 'network', title: () => page.t('network.title') };
}
