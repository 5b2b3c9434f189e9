// questions.js - the questions at the end of a lesson: generated logs, the right answer, and what refutes a wrong one.
//
// LogCheck makes the logs, and gives every answer and every reason. This file chooses logs that are worth a question.
// An answer is a list of keys as in log_rows.js: a server's number, or "SERVER:INDEX" for an entry.
// The questions of fixed.js have no generated logs, and their key is the place of a choice.
import { languages } from '../strings.js';
import { FIXED } from './fixed.js';

// The questions of each lesson, by its id: their kinds, or the questions themselves.
export const TOPICS = {
  'leader-election': ['elect', 'elect-long', 'elect-short'],
  'state-machine-replication': ['safe', 'elect', 'safe'],
  'log-replication': ['occur', 'miss', 'occur', 'safe'],
  'repairing-inconsistent-logs': ['miss-long', 'delete', 'safe-majority', 'occur'],
  ...FIXED,
};

// The lesson that the exercise "be the network" belongs to.
export const EXERCISE_LESSON = 'repairing-inconsistent-logs';

const TRIES_MAX = 2000; // Logs for one question. The rarest kind needs far fewer.

const entriesOf = (server, first, last) => Array.from({ length: last - first + 1 }, (_, k) => `${server}:${first + k}`);
const placeOf = (key) => ({ server: Number(key.split(':')[0]), index: Number(key.split(':')[1]) });
const winnersOf = ({ servers }) => [...servers.keys()].filter((server) => servers[server].election.wins);

// Each kind takes LogCheck's answer, and returns null if the logs make a dull question. Otherwise it returns
//   ask      the sentence, as [key, ...values]
//   what     what the learner picks: 'servers', 'entries' or 'verdict'; `among`: only in these servers' rows
//   right    the keys of the right answer
//   telling  the key whose reason is given after a right answer, if not the first of these
//   about    a function of a key: {text, also, marks, history}, which says why the key is or is not in the right
//            answer; `also` is a further sentence, or missing

function elect(answer, isWorth) {
  const { servers } = answer;
  const right = winnersOf(answer);
  const lengths = (wins) => servers.filter(({ election }) => election.wins === wins).map(({ terms }) => terms.length);
  if (right.length === servers.length || !isWorth(lengths(true), lengths(false))) return null;
  const about = (server) => ({
    text: servers[server].election.text,
    marks: [{ server }],
    history: { kind: 'election', server },
  });
  const losers = [...servers.keys()].filter((server) => !right.includes(server));
  const telling = losers.find((server) => servers[server].terms.length === Math.max(...lengths(false)));
  return { ask: ['practice.ask.elect'], what: 'servers', right, telling, about };
}

// The question is about one server's log. `isWorth` takes a run of entries that can still be overwritten.
// `safeMin` keeps "only the first entry" from being the answer each time.
function safe({ servers, entries }, isWorth, safeMin) {
  const trap = entries.unsafe.find(isWorth);
  if (!trap) return null;
  const server = trap.holders.reduce((a, b) => (servers[b].terms.length > servers[a].terms.length ? b : a));
  const { name, safe: count } = servers[server];
  if (count < safeMin) return null;
  const about = (key) => {
    const { index } = placeOf(key);
    const run = entries.unsafe.find((one) => one.holders.includes(server) && one.first <= index && index <= one.last);
    const history = { kind: run ? 'overwrite' : 'survive', server, index };
    const also = !run && count < entries.safe ? ['practice.shares', name, count] : null;
    return { text: (run ?? entries).text, also, marks: [{ server, index }], history };
  };
  const right = entriesOf(server, 1, count);
  const telling = `${server}:${trap.first}`;
  return { ask: ['practice.ask.safe', name], what: 'entries', among: [server], right, telling, about };
}

// What the two questions on a leader's repair have in common.
function repair({ servers, repair: { leader, followers } }, kind, what, right) {
  const about = (key) => {
    const place = what === 'servers' ? { server: key } : placeOf(key);
    const { text } = followers.find(({ server }) => server === place.server);
    return { text, marks: [place], history: { kind: 'repair', server: leader, index: place.server + 1 } };
  };
  const among = followers.map(({ server }) => server);
  return { ask: [`practice.ask.${kind}`, servers[leader].name], what, among, right, about };
}

function miss(answer, isWorth) {
  const { followers } = answer.repair;
  const behind = followers.filter(({ missing }) => missing > 0);
  if (behind.length === followers.length || !behind.some(isWorth)) return null;
  return repair(answer, 'miss', 'servers', behind.map(({ server }) => server));
}

function remove(answer) {
  const { followers } = answer.repair;
  const right = followers.flatMap(({ server, match, extra }) => entriesOf(server, match + 1, match + extra));
  const hasCommonStart = followers.some(({ match, extra }) => match > 0 && extra > 0);
  return hasCommonStart && right.length <= 6 ? repair(answer, 'delete', 'entries', right) : null;
}

function occur({ verdict: { outcome, text, marks } }) {
  if (outcome === 'undecided') return null;
  const about = () => ({ text, marks, history: outcome === 'possible' ? { kind: 'origin' } : null });
  return { ask: ['practice.ask.occur'], what: 'verdict', right: [outcome], about };
}

const KINDS = {
  elect: (answer) => elect(answer, () => true),
  'elect-long': (answer) => elect(answer, (winners, losers) => Math.max(...losers) > Math.min(...winners)),
  'elect-short': (answer) => elect(answer, (winners) => winners.length > 2 && new Set(winners).size > 1),
  safe: (answer) => safe(answer, ({ holders }) => holders.length < answer.majority, 2),
  // Figure 8: on a majority, yet not safe.
  'safe-majority': (answer, seed) => safe(answer, ({ holders }) => holders.length >= answer.majority, 1 + (seed % 2)),
  miss: (answer) => miss(answer, () => true),
  'miss-long': (answer) => miss(answer, ({ extra }) => extra > 0),
  delete: remove,
  occur,
};

// A question of fixed.js, in the form of the others. Its `history` is {text}, a whole scenario.
function fixed({ ask, given, outcome, choices, right, why }, language) {
  const words = languages[language];
  const lines = [
    `title ${words['practice.title']}`,
    ...given,
    `say ${words['practice.given']}`,
    ...outcome,
    `say ${words['practice.outcome'].replace('{0}', choices[right][language])}`,
  ];
  return {
    ask: ['practice.ask.fixed', ask[language]],
    what: 'choice',
    choices: choices.map((one) => one[language]),
    right: [right],
    about: () => ({ text: why[language], marks: [], history: { text: `${lines.join('\n')}\n` } }),
  };
}

// The question `number`, from 0, of the round `seed` of a lesson: what its kind returns, with its `rows` and `servers`.
export function questionOf(checker, { topic, seed, number }, language) {
  const kind = TOPICS[topic][number];
  if (topic in FIXED) return fixed(kind, language);
  const first = (seed * TOPICS[topic].length + number) * TRIES_MAX;
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const rows = checker.generate((first + tries) % 2 ** 31, { mayBeImpossible: kind === 'occur' });
    const answer = checker.check(rows, { language, leader: null });
    const question = KINDS[kind](answer, seed);
    if (question) return { ...question, rows, servers: answer.servers };
  }
  throw new Error(`no logs were found for the question ${kind}`);
}

// What refutes the first mistake in `chosen`, as about() returns it; null if the answer is right. A key that is chosen
// wrongly comes before one that is left out.
export function mistakeIn({ right, about }, chosen) {
  const extra = chosen.find((key) => !right.includes(key));
  const key = extra ?? right.find((one) => !chosen.includes(one));
  return key === undefined ? null : { ...about(key), isLeftOut: extra === undefined };
}
