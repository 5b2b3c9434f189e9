// The page of a running cluster: the last hour, the current rates, the time axis, and the links to the other members'
// pages.
//
//   node --test tests/web/vitals_test.mjs
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Hour } from '../../web/hour.js';
import { pagesOf } from '../../web/panels/elsewhere.js';
import { momentsOf } from '../../web/panels/moments.js';
import { sentenceOf } from '../../web/panels/timeline.js';
import { lagOf, rateOf } from '../../web/panels/vitals.js';
import { node, view } from './panels_source.mjs';

const MEMBERS = ['n1', 'n2'];

// Behind end_s: writes with p50 and p99, reads with theirs, sync, memory, disk, and a leader's lags.
const sample = (end_s, writes, p99 = 0, ...lags) => [end_s, writes, 1, p99, 0, 0, 0, 0, 0, 0, ...lags];
const said = (name, ...samples) => ({ name, period_s: 5, members: MEMBERS, samples });

test('what nodes did is added up, the highest time counts, and the newest sample waits for the others', () => {
  const hour = new Hour();
  hour.take(said('n1', sample(1000, 10, 400), sample(1005, 20, 500), sample(1010, 30)));
  hour.take(said('n2', sample(1000, 1, 900), sample(1005, 2)));
  assert.equal(hour.end_s, 1005);
  assert.deepEqual(hour.rates('writes').slice(-3), [null, 11, 22]);
  assert.deepEqual(hour.highest('writes_p99_us').slice(-2), [900, 500]);
});

test('samples that are told again, late or in pieces are known once and in their order', () => {
  const hour = new Hour();
  hour.take(said('n1', sample(1010, 3), sample(1015, 4)));
  hour.take(said('n1', sample(1000, 1), sample(1005, 2), sample(1010, 3)));
  hour.take(said('n1', sample(1020, 5)));
  hour.take(said('n1'));
  assert.deepEqual(hour.rates('writes').slice(-5), [null, 1, 2, 3, 4]);
});

test('a series begins with what is known, five minutes ago at the latest, and is an hour at most', () => {
  const hour = new Hour();
  hour.take(said('n1', sample(1000, 1), sample(1005, 1)));
  assert.equal(hour.rates('writes').length, 60);
  hour.take(said('n1', ...Array.from({ length: 2000 }, (_, k) => sample(1010 + 5 * k, 1))));
  const writes = hour.rates('writes');
  assert.ok(writes.length <= 720, `${writes.length}`);
  assert.ok(!writes.includes(null));
});

test('a gap is no zero, and lags are those that a leader told', () => {
  const hour = new Hour();
  hour.take(said('n1', sample(1000, 1, 0, 0, 40), sample(1005, 1), sample(1015, 1), sample(1020, 1)));
  hour.take(said('n2', sample(1005, 1, 0, 7, 0)));
  assert.deepEqual(hour.rates('writes').slice(-4), [1, 2, null, 1]);
  assert.deepEqual(hour.lags('n2').slice(-4), [40, 0, null, null]);
  assert.deepEqual(hour.lags('n1').slice(-4), [0, 7, null, null]);
});

const busy = (name, writes, p50, p99, fields) =>
  node(name, [], { vitals: { writes, writes_p50_us: p50, writes_p99_us: p99 }, ...fields });

test('the rate of now is of all nodes that are up, its times those of the slowest', () => {
  const nodes = [busy('n1', 100, 10, 20), busy('n2', 5, 30, 90), busy('n3', 1000, 99, 99, { up: false })];
  const rate = { per_second: 105, p50_us: 30, p99_us: 90, slowest: 'n2' };
  assert.deepEqual(rateOf(view(nodes), 'writes'), rate);
  assert.equal(rateOf(view(nodes), 'reads'), null);
  assert.equal(rateOf(view([node('n1', [])]), 'writes'), null); // As in a playground.
});

test('how far a node lags is not known while its leader has not heard of its log', () => {
  const peer = (name, match, up) => ({ name, match, up });
  const peers = [peer('n2', 90, true), peer('n3', 0, false), peer('n4', 70, false)];
  const seen = view([node('n1', [], { role: 'leader', last: 100, peers })]);
  assert.deepEqual(['n1', 'n2', 'n3', 'n4'].map((name) => lagOf(seen, name)), [null, 10, null, 30]);
  const hour = new Hour();
  hour.take(said('n1', sample(1000, 1, 0, 0, -1), sample(1005, 1)));
  assert.equal(hour.lags('n2').at(-1), null);
});

const SECOND_US = 1e6;

// A live source with a view at each of these seconds, heard last at `now`.
const heard = (now, ...seconds) => ({
  first: 0,
  length: seconds.length,
  wall_us: now * SECOND_US,
  view: (k) => ({ wall_us: seconds[k] * SECOND_US }),
});

test('a second has the same room as any other, however many steps it had', () => {
  const moments = momentsOf(heard(200, 100, 101, 102, 150));
  assert.deepEqual([0, 1, 2, 3, 3.5, Infinity].map(moments.partOf), [0, 0.01, 0.02, 0.5, 1, 1]);
  assert.equal(moments.partOf(2.5), 0.26);
  assert.deepEqual([0, 0.015, 0.49, 0.5, 1].map(moments.stepAt), [0, 1, 2, 3, 3]);
});

test('half a minute is shown at least', () => {
  const moments = momentsOf(heard(100, 100));
  assert.equal(moments.begin_us, 70 * SECOND_US);
  assert.equal(moments.partOf(0), 1);
});

test('an event is a headline while it is news, and then says when it was', () => {
  const told = [{ event: 'leader', node: 'n2', term: 4, wall_us: 100 * SECOND_US }];
  const headlineAt = (now) => {
    const source = { ...heard(now, 101), kind: 'live', events: () => told };
    const t = (key, ...values) => [key, ...values].join('|');
    const page = { source, t, position: 0, view: source.view(0), following: true, language: 'en' };
    return sentenceOf({ ...page, tell: ({ node: name }) => `${name} leads` });
  };
  assert.equal(headlineAt(120), 'n2 leads');
  assert.match(headlineAt(160), /^live\.quiet\|60 s\|\d\d:\d\d:40\|n2 leads$/);
});

test('the pages of other members are offered where the reader can open them, those that answer first', () => {
  const at = (name, web, up = true) => node(name, [], { web, up });
  const seen = view(
    [at('n1', '10.0.0.1:7602'), at('n2', '10.0.0.2:7602', false), at('n3', 'db3:7602'), at('n4', ''), node('n5', [])],
    { name: 'n1' },
  );
  assert.deepEqual(pagesOf(seen, 'db1'), [
    { name: 'n3', address: 'http://db3:7602/' },
    { name: 'n2', address: 'http://10.0.0.2:7602/' },
  ]);
  const local = view([at('n2', '127.0.0.1:7612'), at('n3', '[::1]:7622')], { name: 'n1' });
  assert.equal(pagesOf(local, 'localhost').length, 2);
  assert.equal(pagesOf(local, 'db1').length, 0);
  const odd = view([at('n2', 'x/@y:80'), at('n3', 'javascript:1//:80'), at('n4', 'db1')], { name: 'n1' });
  assert.deepEqual(pagesOf(odd, 'db1'), []);
});
