// practice.js - the place of the practice on the page: how the learner gets there and back, and which screen is shown.
//
// All state is `page.practice`, which the browser's history keeps with the story, and which ends when another story is
// loaded. It is {topic: 'network'} for the exercise (network_panel.js), or a lesson's questions (questions_panel.js).
// The object is replaced and never changed, so that the trail notices.
import { h, put, say, set } from '../dom.js';
import { icon } from '../icons.js';
import * as network from './network_panel.js';
import { EXERCISE_LESSON, TOPICS } from './questions.js';
import * as questions from './questions_panel.js';

// The lesson whose questions fit a story: by the story's name, or else by its group.
const TOPIC_OF = {
  election: 'leader-election',
  replication: 'state-machine-replication',
  'restarted-follower': 'log-replication',
  network: 'log-replication',
  log: 'repairing-inconsistent-logs',
  commit: 'network',
  growth: 'persistence-and-snapshots',
  'joint-configuration': 'membership-changes',
  'stale-read': 'clients',
  'read-index': 'clients',
  'retried-command': 'clients',
};

// Buttons that open the questions of these lessons; with the lesson on Figure 8 also the exercise.
export function invitations(page, lessons) {
  const button = (topic, words) =>
    h('button', { type: 'button', class: 'play-link', onclick: () => page.practise(topic) }, words);
  const wordsOf = ({ title }) => (lessons.length > 1 ? title[page.language] : page.t('practice.invite'));
  return h(
    'div',
    { class: 'practice-links' },
    h('h3', {}, page.t('practice.title')),
    lessons.filter(({ id }) => id in TOPICS).map((lesson) => button(lesson.id, wordsOf(lesson))),
    lessons.some(({ id }) => id === EXERCISE_LESSON) && button('network', page.t('network.invite')),
  );
}

export function create(page, { stage, foot }) {
  const heading = h('h2', { id: 'practice-title' });
  const shut = h('button', { type: 'button', class: 'quiet', onclick: leave });
  const element = h('section', { class: 'card practice', 'aria-labelledby': 'practice-title', hidden: true });
  const screens = { network: network.create(page), questions: questions.create(page) };
  const offer = h('button', { type: 'button', class: 'practice-offer', onclick: () => page.practise(topicOfStory()) });
  let origin = null; // What lay on the desk before the practice.
  let hadTools = false; // The practice begins without the other tools, and gives them back afterwards.
  element.append(h('header', {}, heading, shut), screens.network.element, screens.questions.element);
  stage.prepend(element);
  foot.querySelector('.guide-others').before(offer);

  // The keys of the player rest while its controls are out of sight.
  document.body.addEventListener('keydown', (event) => {
    const mode = document.body.dataset.practice;
    if (event.key !== '?' && (mode === 'asking' || (mode === 'network' && page.isGuided))) event.stopPropagation();
  });

  page.practise = (topic) => {
    const address = `practice=${topic}${topic === 'network' ? '' : `&seed=${Math.floor(Math.random() * 1e5)}`}`;
    return page.trail.go(`#${address}`, () => page.openPractice(address));
  };

  // Opens "practice=TOPIC[&seed=N]"; false if there is no such topic.
  page.openPractice = async (address) => {
    const { practice: topic, seed } = Object.fromEntries(new window.URLSearchParams(address));
    if (topic !== 'network' && !Object.hasOwn(TOPICS, topic)) return false;
    if (page.source && !page.practice) origin = page.laid;
    hadTools = page.hasTools || (hadTools && page.practice !== null);
    Object.assign(page, { hasTools: false, lessonsAreOpen: false, logsAreOpen: false, logsHistory: null });
    const isOpen = await screenOf(topic).open(topic, /^\d{1,9}$/.test(seed) ? Number(seed) : 0);
    window.scrollTo(0, 0);
    return isOpen;
  };

  const screenOf = (topic) => (topic === 'network' ? screens.network : screens.questions);

  async function leave() {
    const topic = page.practice.topic === 'network' ? EXERCISE_LESSON : page.practice.topic;
    const lesson = page.lessons.find(({ id }) => id === topic);
    const address = origin ? (origin.lessonsAreOpen && origin.lesson) || origin.name : lesson.scenario;
    page.hasTools ||= hadTools;
    await page.trail.go(address && `#${address}`, () => (origin ? page.takeUp(origin) : page.loadNamed(address)));
    document.querySelector('main').focus({ preventScroll: true });
  }

  function topicOfStory() {
    return TOPIC_OF[page.name] ?? TOPIC_OF[page.scenarios.find(({ file }) => file === `${page.name}.txt`)?.group];
  }

  function update() {
    const practice = page.lessonsAreOpen || page.logsAreOpen ? null : page.practice;
    const screen = practice && screenOf(practice.topic);
    document.body.dataset.practice = practice ? screen.mode() : '';
    set(element, { hidden: !practice, role: document.body.dataset.practice === 'asking' ? 'main' : null });
    set(offer, { hidden: !(page.isGuided && page.isTold && !practice && topicOfStory()) });
    say(offer, page.t('practice.offer'));
    for (const one of Object.values(screens)) set(one.element, { hidden: one !== screen });
    if (!practice) return;
    if (shut.textContent !== page.t('practice.leave')) put(shut, page.t('practice.leave'), icon('close'));
    say(heading, screen.title());
    screen.update();
  }

  return { update };
}
