// vitals.js - a running cluster at first sight: reads and writes per second with their latencies and the last hour, and
// for each node its state, its lag, its use of memory and the size of its log.
//
// The latencies are those of the slowest node: an average would hide it.
import { h, keyed, put, say, set, svg } from '../dom.js';
import { isMatchKnown, leaderOf } from './logs.js';
import { duration, number, seconds, size } from './numbers.js';
import { createPlot } from './plot.js';
import { roleKeyOf } from './ring.js';

const NEARLY_FULL = 0.8;
const BAR = 100;

// Reads or writes of all nodes: {per_second, p50_us, p99_us, slowest}; null if no node tells.
export function rateOf(view, kind) {
  const telling = view.nodes.filter((node) => node.up && node.vitals?.[kind] !== undefined);
  if (telling.length === 0) return null;
  const highest = (field) => Math.max(...telling.map(({ vitals }) => vitals[field] ?? 0));
  const p99_us = highest(`${kind}_p99_us`);
  return {
    per_second: telling.reduce((sum, { vitals }) => sum + vitals[kind], 0),
    p50_us: highest(`${kind}_p50_us`),
    p99_us,
    slowest: telling.find(({ vitals }) => vitals[`${kind}_p99_us`] === p99_us).name,
  };
}

// ---- reads and writes

function ratePart(page, kind) {
  const title = h('h2', {});
  const rate = h('b', { class: 'vitals-number' });
  const times = h('dl', { class: 'vitals-times' });
  const plot = createPlot(page);
  const head = h('div', { class: 'vitals-head' }, title, rate, times);
  const element = h('div', { class: 'vitals-rate' }, head, plot.element);

  function update() {
    const now = rateOf(page.view, kind);
    const perSecond = (value) => page.t('live.rate', number(page, value));
    const time = (us) => (us > 0 ? duration(page, us) : '–');
    const told = (name, us) => h('div', {}, h('dt', {}, name), h('dd', {}, time(us)));
    say(title, page.t(`live.${kind}`));
    say(rate, now ? perSecond(now.per_second) : '–');
    set(times, { title: now?.p99_us > 0 ? page.t('live.slowest', now.slowest) : null });
    const state = JSON.stringify([page.language, now]);
    if (times.shown !== state) put(times, told('p50', now?.p50_us), told('p99', now?.p99_us));
    times.shown = state;
    const { hour } = page.source;
    if (plot.isDrawn(hour)) return;
    const rates = hour.rates(kind);
    const hasSamples = rates.some((value) => value !== null);
    plot.draw(hour, rates, perSecond, hasSamples ? page.t('charts.most', perSecond(Math.max(0, ...rates))) : '');
  }

  return { element, update };
}

// ---- nodes

// How full something is: its size, and a bar if it has a limit. Of a node that was never heard nothing is known.
// A cache is meant to be full, so its bar gives no warning.
function fullness(page, used, max, isKnown, isCache = false) {
  if (!isKnown) return '–';
  if (!max) return [h('span', {}, size(page, used))];
  const part = Math.min(1, used / max);
  const level = part < NEARLY_FULL || isCache ? 'vitals-used' : 'vitals-full';
  const bar = svg(
    'svg',
    { class: 'vitals-bar', viewBox: `0 0 ${BAR} 4`, preserveAspectRatio: 'none', 'aria-hidden': 'true' },
    svg('rect', { class: 'vitals-room', width: BAR, height: 4 }),
    svg('rect', { class: level, width: Math.max(1, part * BAR), height: 4 }),
  );
  return [h('span', {}, size(page, used), ' ', h('small', {}, page.t('live.of', size(page, max)))), bar];
}

function aboutNode(page, node) {
  if (node.too_old) return `${page.t(roleKeyOf(node))} · ${node.too_old}`;
  if (!node.up && !node.problem) return page.t(roleKeyOf(node));
  if (!node.up) return (node.witness ? `${page.t('role.witness')} · ` : '') + page.t('live.down', node.problem);
  const age_us = Math.max(0, (page.following ? page.source.wall_us : page.view.wall_us) - page.view.wall_us);
  const up = node.uptime_us === undefined ? null : page.t('live.up', seconds(page, (node.uptime_us + age_us) / 1e6));
  const away = node.drained ? page.t('live.drained') : null;
  const zone = node.zone ? page.t('live.zone', node.zone) : null;
  const preferred = node.preferred ? page.t('live.preferred') : null;
  return [page.t(roleKeyOf(node)), zone, preferred, away, node.version, up].filter(Boolean).join(' · ');
}

// How many entries the node lags behind its leader; null if that is not known, as of one that has not answered it yet.
export function lagOf(view, name) {
  const leader = leaderOf(view);
  const peer = leader?.peers.find((each) => each.name === name);
  return peer && isMatchKnown(peer) ? Math.max(0, leader.last - peer.match) : null;
}

function fillRow(page, row, node) {
  const lag = lagOf(page.view, node.name);
  const entries = lag === null ? '–' : number(page, lag);
  const { counters, vitals = {} } = node;
  const about = aboutNode(page, node);
  const isKnown = !node.unknown;
  const state = JSON.stringify([page.language, about, node.up, entries, counters.memory, counters.disk, vitals]);
  if (row.shown === state) return;
  row.shown = state;
  row.className = node.up ? '' : 'vitals-down';
  put(
    row,
    h('th', { scope: 'row' }, node.name, ' ', h('small', {}, about)),
    h('td', {}, entries),
    h('td', {}, fullness(page, counters.memory, vitals.memory_max, isKnown && !node.witness, vitals.evicts === true)),
    h('td', {}, fullness(page, counters.disk, vitals.disk_max, isKnown)),
  );
}

function nodesPart(page) {
  const head = h('tr', {});
  const caption = h('caption', { class: 'unseen' });
  const body = h('tbody', {});
  const element = h('table', { class: 'vitals-nodes' }, caption, h('thead', {}, head), body);
  let language = null;

  function update() {
    if (language !== page.language) {
      language = page.language;
      say(caption, page.t('live.nodes'));
      put(head, ['node', 'lag', 'memory', 'log'].map((name) => h('th', { scope: 'col' }, page.t(`live.${name}`))));
    }
    const fill = (row, node) => fillRow(page, row, node);
    keyed(body, page.view.nodes, ({ name }) => name, () => h('tr', {}), fill);
  }

  return { element, update };
}

// ---- together

export function create(element, page) {
  const parts = [ratePart(page, 'writes'), ratePart(page, 'reads'), nodesPart(page)];
  element.append(...parts.map((part) => part.element));

  function update() {
    set(element, { 'aria-label': page.t('live.title') });
    for (const part of parts) part.update();
  }

  return { update, beat: update };
}
