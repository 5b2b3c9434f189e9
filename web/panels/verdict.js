// verdict.js - the cluster in one line: is it well, who leads, in which term, how much more may fail.
import { h, put, say, set } from '../dom.js';
import { pagesOf } from './elsewhere.js';
import { leaderOf } from './logs.js';
import { clock, seconds } from './numbers.js';
import { gravestOf, nameOf } from './properties.js';

const MARKS = {
  healthy: '●',
  degraded: '◐',
  unavailable: '○',
  starting: '◌',
  leaderless: '◌',
  electing: '◌',
  unknown: '?',
};

export function create(element, page) {
  const badge = h('span', { class: 'badge' });
  const mark = h('span', { class: 'health-mark', 'aria-hidden': 'true' });
  const health = h('strong', { class: 'health' });
  const facts = h('dl', { class: 'facts' });
  const broken = h('p', { class: 'broken', role: 'alert', hidden: true });
  const elsewhere = h('p', { class: 'elsewhere', hidden: true });
  const line = h('div', { class: 'verdict-line' }, h('span', {}, mark, ' ', health), elsewhere, facts);
  element.append(badge, line, broken);
  let latest = null; // The view shown as the newest, and since when.
  let said = null; // The loss that was read out last.
  let timer = null;

  // Of the newest live view; what was seen earlier is judged as it was.
  function ageUs() {
    if (latest?.view !== page.view) latest = { view: page.view, since: performance.now() };
    return page.view.live && page.following ? (performance.now() - latest.since) * 1000 : 0;
  }

  function update() {
    const verdict = judge(page.view, ageUs());
    clearTimeout(timer);
    if (page.view.live && page.following && verdict.patience_us > 0)
      timer = setTimeout(update, verdict.patience_us / 1000 + 1);
    const lost = lossOf(page.source);
    const kind = lost ?? (page.view.live ? 'live' : 'simulation');
    set(badge, { class: `badge ${kind}`, title: page.t(`badge.${kind}.why`) });
    say(badge, page.t(`badge.${kind}`));
    set(element, { 'data-health': lost ?? verdict.health });
    say(mark, MARKS[lost ? 'unknown' : verdict.health]);
    say(health, lost ? lossWords(page, lost) : sentence(page, verdict));
    tellLoss(lost);
    showPages(lost === 'lost' || lost === 'silent' ? pagesOf(page.view, location.hostname) : []);
    put(
      facts,
      fact('verdict.leader', verdict.leader ?? '–'),
      fact('verdict.term', verdict.term),
      fact('verdict.committed', page.view.committed),
    );
    const found = gravestOf(page.view.broken);
    set(broken, { hidden: !found, title: found?.text });
    say(broken, found ? page.t('verdict.broken', nameOf(page, found.rule)) : '');
  }

  // Once, and not each second; and that it is over.
  function tellLoss(lost) {
    if (lost === said || lost === 'waking') return;
    if (lost || said) page.onannounce([lost ? lossWords(page, lost) : page.t('badge.live')]);
    said = lost;
  }

  // Where else the cluster can be seen, while this node does not tell.
  function showPages(pages) {
    const state = JSON.stringify([page.language, pages]);
    if (elsewhere.shown === state) return;
    elsewhere.shown = state;
    elsewhere.hidden = pages.length === 0;
    const links = pages.map(({ name, address }) => h('a', { href: address }, name));
    put(elsewhere, page.t('live.elsewhere'), links.map((link) => [' ', link]));
  }

  function fact(key, value) {
    return h('div', {}, h('dt', {}, page.t(key)), h('dd', {}, String(value)));
  }

  return { update };
}

// Why the view shown may be out of date: `lost`, `silent` or `waking`; null if it is current, or a story's.
function lossOf({ connected, silence_s, isWaking }) {
  if (connected !== false) return null;
  return isWaking ? 'waking' : silence_s > 0 ? 'silent' : 'lost';
}

function lossWords(page, lost) {
  const { source, view } = page;
  if (lost === 'silent') return page.t('live.silent', view.name, seconds(page, source.silence_s));
  return lost === 'waking' ? page.t('live.waking', view.name, clock(page, source.wall_us)) : page.t('verdict.lost');
}

// How long a cluster may take to begin, and its election, before it is said to be unavailable.
const BEGINS_US = 10e6;
const ELECTION_TIMEOUTS = 3;
const STANDS = new Set(['precandidate', 'candidate']);

// The four words that the command line and /readyz use; but while no leader was to be expected yet, `starting` or
// `electing`, and `leaderless` in a playground where nobody stands for election. `term`: the leader's, or without one
// the highest. `parted`: some live, and are cut off. `patience_us`: how long it stays so, if nothing is heard.
export function judge(view, age_us = 0) {
  const leader = leaderOf(view);
  const voters = votersOf(view, leader);
  const living = voters.filter(isLiving);
  const up = together(view, living, leader);
  const serving = together(view, living.filter((node) => isDataNode(node) && !node.drained), leader);
  const needs = Math.floor(voters.length / 2) + 1;
  const term = leader?.term ?? Math.max(0, ...view.nodes.map((node) => node.term));
  // Who is down says nothing.
  const isFounded = !view.live || living.length === 0 || view.nodes.some((node) => node.founded);
  const patience_us = view.live && !leader ? patienceOf(view, up < needs ? [] : living) - age_us : 0;
  let health = 'healthy';
  if (voters.length === 0 || tooOldOf(view)) health = 'unknown';
  else if (!isFounded) health = 'starting';
  else if (up < needs) health = patience_us > 0 ? 'starting' : 'unavailable';
  else if (!leader && view.live) health = patience_us > 0 ? 'electing' : 'unavailable';
  else if (!leader) health = living.some(({ role }) => STANDS.has(role)) ? 'electing' : 'leaderless';
  else if (!living.some(isDataNode)) health = 'unavailable';
  else if (up < voters.length || leader.health.startsWith('degraded') || faultsOf(view)) health = 'degraded';
  else if (notJoinedOf(view)) health = 'degraded';
  const parted = up < living.length;
  return {
    health,
    up,
    parted,
    voters: voters.length,
    needs,
    tolerates: Math.min(up - needs, Math.max(0, serving - 1)), // The last node that takes clients must not fail.
    leader: leader?.name,
    term,
    patience_us,
  };
}

const isDataNode = (node) => !node.witness;
const isLiving = (node) => node.up && !node.paused;

// While members change, nodes disagree about who votes. A playground names the leader's voters; of two sets, the one
// that can lose fewer nodes counts.
function votersOf(view, leader) {
  if (!leader?.voters?.length) return view.nodes.filter((node) => node.voter);
  const sets = leader.voters.map(({ names, needs }) => {
    const nodes = view.nodes.filter(({ name }) => names.includes(name));
    return { nodes, spare: together(view, nodes.filter(isLiving), leader) - needs };
  });
  return sets.sort((a, b) => a.spare - b.spare)[0].nodes;
}

// How much longer there may be no leader, as the one who tells has not been up for long, or those who can elect one
// have not been without for long.
function patienceOf(view, electors) {
  const left = electors.map((node) => ELECTION_TIMEOUTS * node.election_timeout_us - node.leaderless_us);
  return Math.max(BEGINS_US - view.time_us, ...left);
}

// How many of the living count: those whom the leader reaches, and who reach it; without a leader, the most that any
// of them has about itself.
function together(view, living, leader) {
  const isCut = (a, b) => view.cut.some((link) => link.includes(a.name) && link.includes(b.name));
  const around = (one) => living.filter((other) => other === one || !isCut(one, other)).length;
  return leader ? around(leader) : Math.max(0, ...living.map(around));
}

function faultsOf({ nodes }) {
  const faults = new Set(nodes.map(({ fault }) => fault).filter(Boolean));
  const namesWith = (fault) => nodes.filter((node) => node.fault === fault).map(({ name }) => name).join(', ');
  return [...faults].map((fault) => `${namesWith(fault)}: ${fault}`).join('; ');
}

// The nodes of which only the version is known, as in 'n2 (0.10.0)'. They may serve, so they do not count as down.
function tooOldOf({ nodes }) {
  return nodes.filter((node) => node.too_old).map(({ name, too_old }) => `${name} (${too_old})`).join(', ');
}

// The listed nodes that have not joined, in a node's words. Each node has its own list, so any living node may say so.
function notJoinedOf({ nodes }) {
  return nodes.filter(isLiving).map(({ health }) => /; (.* not joined)$/.exec(health ?? '')?.[1]).find(Boolean) ?? '';
}

// Why the cluster is degraded, in the nodes' words; '' if nodes are only down. Refused writes matter most.
export function causeOf(view) {
  const reported = /^degraded: (?!\d+ of )(.*)/.exec(leaderOf(view).health)?.[1] ?? '';
  const cause = reported.includes('writes are refused') ? reported : faultsOf(view) || reported;
  return [cause, notJoinedOf(view)].filter(Boolean).join('; ');
}

function sentence(page, { health, up, parted, voters, needs, tolerates, leader }) {
  if (tooOldOf(page.view)) return page.t('verdict.too-old', tooOldOf(page.view));
  const count = page.t(!parted ? 'verdict.up' : leader ? 'verdict.reach-leader' : 'verdict.reach-others', up, voters);
  if (health === 'unavailable' && leader && up >= needs) return page.t('verdict.no-data', count);
  if (health === 'unavailable') return page.t(up < needs ? 'verdict.no-quorum' : 'verdict.no-leader', count, needs);
  if (health === 'degraded' && causeOf(page.view)) return page.t('verdict.cause', count, causeOf(page.view));
  const tolerance = page.t(`verdict.tolerates-${['none', 'one'][tolerates] ?? 'many'}`, tolerates);
  return page.t(`verdict.${health}`, count, tolerance);
}
