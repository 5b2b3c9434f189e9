// voters.js - the configurations that the nodes of a playground use, and how near a candidate or an entry is to the
// majorities that it needs. The view names the voters and the size of each majority; this panel only draws them.
import { h, put, set } from '../dom.js';

const FIRST = 1; // The entry in which the first leader records the initial members.

// Whether all nodes vote and the members have never changed. This panel is hidden then.
export const hasPlainMembers = ({ nodes }) =>
  nodes.every(({ voter, configuration }) => voter && configuration <= FIRST);

// The nodes by the configuration that they use: [{index, users, counter, sets: [{names, needs, counted}]}]. `counted`
// has the voters that count for the node `counter`; it is null where nobody counts. While a story counts, only the
// configurations of the nodes that it points at are listed.
export function configurationsOf({ nodes }, show) {
  const groups = new Map();
  for (const node of nodes.filter(({ voters }) => voters.length > 0)) {
    const key = JSON.stringify([Math.max(FIRST, node.configuration), node.voters]);
    groups.set(key, [...(groups.get(key) ?? []), node]);
  }
  const isWanted = (users) => !isCounting(show) || users.some(({ name }) => show.nodes.has(name));
  return [...groups.values()].filter(isWanted).map((users) => {
    const counter = counterOf(users, show);
    const all = counter && (show?.copies ? holdersOf(counter, show.copies) : counter.votes);
    return {
      index: users[0].configuration,
      users: users.map(({ name }) => name),
      counter: counter?.name ?? null,
      sets: users[0].voters.map((one) => ({ ...one, counted: all && one.names.filter((name) => all.includes(name)) })),
    };
  });
}

const isCounting = (show) => show !== null && (show.votes || show.copies > 0);

// A story counts for a node that it points at. Without a story, a candidate counts its votes.
function counterOf(users, show) {
  const isCounter = ({ name, role, votes }) =>
    show ? isCounting(show) && show.nodes.has(name) && votes.length > 0 : role === 'candidate';
  return users.filter(isCounter).sort((a, b) => b.term - a.term)[0] ?? null;
}

// The nodes that have the entry on their disks, as far as their leader knows.
function holdersOf({ name, durable, peers }, index) {
  return [{ name, match: durable }, ...peers].filter(({ match }) => match >= index).map((holder) => holder.name);
}

export function create(element, page) {
  let drawn = '';

  function update() {
    const { nodes } = page.view;
    const show = page.isGuided ? page.moment.show : null;
    const isPlain = hasPlainMembers(page.view);
    const groups = isPlain ? [] : configurationsOf(page.view, show);
    const state = JSON.stringify([page.language, groups, show?.copies, nodes.map(({ name }) => name)]);
    if (state === drawn) return;
    drawn = state;
    set(element, { hidden: isPlain, 'aria-label': page.t('voters.title') });
    put(element, h('table', {}, groups.map((group) => bodyOf(group, nodes, show?.copies))));
  }

  function bodyOf({ index, users, counter, sets }, nodes, copies) {
    const who = page.t(index > FIRST ? 'voters.use' : 'voters.use-first', users.join(' '), index);
    const what = counter && page.t(copies ? 'voters.copies' : 'voters.votes', counter, copies);
    const labels = sets.length > 1 ? ['voters.old', 'voters.new'] : ['voters.all'];
    return h(
      'tbody',
      {},
      h('tr', {}, h('th', { scope: 'rowgroup', colspan: nodes.length + 2 }, who, what && h('span', {}, ` · ${what}`))),
      sets.map((one, k) => rowOf(page.t(labels[k]), one, nodes)),
    );
  }

  function rowOf(label, { names, needs, counted }, nodes) {
    const voter = (name) =>
      counted?.includes(name)
        ? h('b', { class: 'voter' }, name, h('span', { class: 'unseen' }, ' ✓'))
        : h('span', { class: 'voter' }, name);
    const outcome = !counted ? 'needs' : counted.length >= needs ? 'enough' : 'few';
    return h(
      'tr',
      {},
      h('th', { scope: 'row' }, label),
      nodes.map(({ name }) => h('td', {}, names.includes(name) && voter(name))),
      h('td', { class: `sum ${outcome}` }, page.t(`voters.${outcome}`, counted?.length, needs)),
    );
  }

  return { update };
}
