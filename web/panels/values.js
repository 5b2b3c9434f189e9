// values.js - what each node holds of the keys that its newest entries changed, and where nodes differ.
//
// A live node tells it itself: `keys` of its view, in docs/reference/web.md. In a playground a command's text is the
// word of its write, `key=value` or `key+N`, so the entries applied say it.
//
// A value is {database, key, id, index, type, count, value}: `index` is the entry that changed it last, `type` is
// `none` if there is no such key any more, and `value` are the first of `count` elements, or the text of a string.
// A stream shows its newest entries, and also has `groups`, the number of its consumer groups. A change feed
// is a stream that also has `feed`, its prefix.

const idOf = ({ database, key, id = '' }) => `${database} ${id} ${key}`;

const COMMAND = /^([^=]+)(?:=(.*)|\+(\d+))$/;

// Whether the word of a playground's write changes a value.
export const isCommand = (word) => COMMAND.test(word);

function written(node) {
  const values = new Map();
  node.log.forEach(([, kind, text], k) => {
    const index = node.first + k;
    const [, name, given, added] = COMMAND.exec(text) ?? [];
    if (kind !== 'c' || index > node.applied || !name) return;
    const value = given ?? String((Number(values.get(idOf({ database: 0, key: name }))?.value) || 0) + Number(added));
    const key = { database: 0, key: name, index, type: 'string', count: value.length, value: [value] };
    values.set(idOf(key), key);
  });
  return values;
}

// A Map from what tells a key from all others to its value; null if the node does not tell: its keys are withheld, or
// it never answered.
export function valuesOf(node, live) {
  if (!live) return written(node);
  return node.keys ? new Map(node.keys.map((key) => [idOf(key), key])) : null;
}

// A row for each key, those changed last first: {id, database, key, cells: [{node, value, state}]}. `value` is null
// where the node tells none. `state` is `same` as on the node whose change is the newest, `behind` (this one has not
// applied that yet), `unseen` (it tells only keys that were changed later), `untold` (it tells none), `silent` (it was
// behind at its last answer), or `differs`.
// And the nodes: [{name, applied, isTold}]. What only a node tells that is far behind is old, and left out.
// A witness has no keys, and so no column.
export function tableOf(view, rowsMax) {
  const nodes = view.nodes.filter((node) => !node.witness).map((node) => ({ node, values: valuesOf(node, view.live) }));
  const newest = new Map();
  for (const { node, values } of nodes)
    for (const [id, value] of values ?? [])
      if (isNewer(value, node, newest.get(id))) newest.set(id, { value, applied: node.applied });
  const shown = Math.max(...view.nodes.map(({ log }) => log.length)); // Entries; those of a new node may be fewer.
  const before = Math.max(...view.nodes.map(({ last }) => last)) - shown;
  const recent = [...newest].filter(([, { value }]) => value.index > before);
  const all = recent.sort(([, a], [, b]) => b.value.index - a.value.index || (a.value.key < b.value.key ? -1 : 1));
  const rows = all.slice(0, rowsMax).map(([id, best]) => ({
    id,
    database: best.value.database,
    key: best.value.key,
    cells: nodes.map(({ node, values }) => {
      const value = values?.get(id) ?? null;
      const state = stateOf(node, value, best, { isTold: values !== null, live: view.live });
      return { node: node.name, value, state };
    }),
  }));
  const heads = nodes.map(({ node, values }) => ({ name: node.name, applied: node.applied, isTold: values !== null }));
  return { nodes: heads, rows, left: Math.max(0, all.length - rowsMax) };
}

function isNewer(value, node, best) {
  if (!best || value.index !== best.value.index) return !best || value.index > best.value.index;
  return node.applied > best.applied; // The key may have expired since.
}

const wordsOf = ({ type, count, groups, feed, value }) => JSON.stringify([type, count, groups, feed, value]);

function stateOf(node, value, best, { isTold, live }) {
  if (!isTold) return 'untold';
  if (value && wordsOf(value) === wordsOf(best.value)) return 'same';
  const hasEnded = best.value.type === 'none' && node.applied < best.applied;
  const wasBehind = best.value.index > node.applied || hasEnded;
  if (wasBehind && live && !node.up) return 'silent'; // The node may have applied the change since its last answer.
  if (wasBehind) return 'behind';
  return !value && (live || best.value.index < node.first) ? 'unseen' : 'differs';
}
