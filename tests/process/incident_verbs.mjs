// The verbs of incidents.mjs: how each is run, and how its statement is compared with what has really happened.
//
// verb      as `fairlead --help` names it; without this field, the name of the row
// words     the command line, without --node and --timeout; a text, or a function of the scene and of `before`
// last      the words that must follow all options
// line      instead of `words`: the whole command line
// needs     the node that it has to reach: "none", or "any", which forwards its requests. Without one it ends with 4
// changes   it runs alone, because it changes what other commands look at
// elects    it may change the leader
// transient the next election outdates its `check` or `happened`
// before    runs before the situation strikes; its result is passed to the other functions
// codes     the exit codes that are true if the command reaches the node that it needs; [0] without this field
// check     throws if the output is wrong; it is not called if the command could not reach the node that it needs
// isLate    whether a result that `check` would refuse only shows that the command's time ran out
// happened  whether the cluster has changed as the command asks; that must agree with the exit code
// after     takes the change back
// history   the lines of the output that tell of the past, and so may name an election or a lost connection
// runsUntil the command has no end of its own, and gets SIGINT once this holds
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';

import { VOTERS } from './incident_situations.mjs';
import { until } from './until.mjs';

const isElecting = (scene) => scene.situation.strike !== undefined;
const healthCodes = (scene) => (isElecting(scene) ? [3, 5] : scene.faulty ? [5] : [0]);
const EVENT_LINE = /^\s*(\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d/;

// A verb that only looks may report an election instead of waiting for it.
function expectLeader(scene, name) {
  if (name !== null || !isElecting(scene)) assert.equal(name, scene.leader, 'the leader');
}

function expectMembers(scene, members) {
  const voters = members.filter(({ name }) => name !== scene.situation.stranger);
  assert.deepEqual(voters.map(({ name }) => name).sort(), VOTERS, 'the members');
  for (const { name, up } of voters)
    if (name !== scene.faulty || !isElecting(scene)) assert.equal(up, name !== scene.faulty, `whether ${name} is up`);
}

function expectVerdict(scene, text) {
  const word = isElecting(scene) ? 'degraded|unavailable' : scene.faulty ? 'degraded' : 'healthy';
  assert.match(text, new RegExp(`\\b(${word})\\b`), 'the verdict');
}

let keyCount = 0;

// Returns the name of a new key, whose write the cluster has acknowledged.
async function writeKey(scene) {
  const key = `key-${++keyCount}-end`;
  await scene.call('SET', key, `value of ${key}`);
  return key;
}

const hasKey = async (scene, key) => (await scene.call('EXISTS', key)) === 1;

// An RDB file with one string. A checksum of zeros means that there is none.
function writeRdb(scene) {
  const key = `imported-${++keyCount}`;
  const length = String.fromCharCode(key.length);
  writeFileSync(scene.path(`${key}.rdb`), `REDIS0009\xfe\0\0${length}${key}\x01x\xff${'\0'.repeat(8)}`, 'latin1');
  return key;
}

const isRemoved = async (scene, name) => (await scene.member(name)) === undefined;
const dismiss = (scene, name) => scene.dismiss(name);

// The follower to drain or to make the leader: one that the command cannot connect to, if there is one.
const pickFollower = (scene) => scene.followers.find((name) => !scene.reaches(name)) ?? scene.followers[0];

export const ROWS = {
  status: {
    needs: 'any',
    transient: true,
    words: 'status',
    codes: healthCodes,
    check(scene, { stdout }) {
      expectVerdict(scene, stdout);
      for (const name of VOTERS) assert.ok(stdout.includes(name), `${name} is missing`);
    },
  },
  'status as JSON': {
    verb: 'status',
    needs: 'any',
    transient: true,
    words: 'status -o json',
    codes: healthCodes,
    check(scene, { stdout }) {
      const status = JSON.parse(stdout);
      expectLeader(scene, status.leader);
      expectMembers(scene, status.nodes);
    },
  },
  doctor: {
    needs: 'any',
    transient: true,
    words: 'doctor -o json',
    codes: (scene) => (scene.faulty ? [5] : [0, 5]), // A busy machine may earn a warning about its disk.
    check(scene, { stdout }) {
      const { verdict, findings } = JSON.parse(stdout);
      const problems = findings.filter(({ gravity }) => gravity === 'problem').map((one) => JSON.stringify(one));
      const culprit = scene.faulty ?? scene.situation.stranger;
      expectVerdict(scene, verdict);
      if (scene.faulty) assert.ok(problems.some((text) => text.includes(culprit)), `no problem names ${culprit}`);
      if (!isElecting(scene)) assert.deepEqual(problems.filter((text) => !culprit || !text.includes(culprit)), []);
    },
  },
  top: {
    needs: 'any',
    transient: true,
    words: 'top --interval 100ms',
    history: EVENT_LINE,
    check: (scene, { stdout }) => expectVerdict(scene, stdout),
  },
  log: {
    needs: 'any',
    before: writeKey,
    words: 'log --first 1',
    check: (scene, { stdout }, key) => assert.ok(stdout.includes(key), 'the last write is missing'),
  },
  'log --diff': { verb: 'log', needs: 'any', words: 'log --diff' },
  events: {
    needs: 'any',
    words: 'events',
    history: EVENT_LINE,
    check(scene, { stdout }) {
      for (const name of scene.working)
        assert.match(stdout, new RegExp(`^\\S+( \\S+)? +${name} `, 'm'), `the events of ${name}`);
    },
  },
  'member list': {
    needs: 'any',
    transient: true,
    words: 'member list -o json',
    check(scene, { stdout }) {
      const list = JSON.parse(stdout);
      expectVerdict(scene, list.health);
      expectLeader(scene, list.leader);
      expectMembers(scene, list.members);
    },
  },
  leader: {
    needs: 'any',
    transient: true,
    words: 'leader -o json',
    check: (scene, { stdout }) => assert.equal(JSON.parse(stdout).name, scene.leader, 'the leader'),
  },
  completion: {
    needs: 'none',
    words: 'completion nodes',
    check(scene, { stdout }) {
      const names = stdout.split('\n').filter((name) => name !== '' && name !== scene.situation.stranger);
      assert.deepEqual(names.sort(), scene.working.some((name) => scene.reaches(name)) ? VOTERS : []);
    },
  },
  'upgrade check': {
    verb: 'upgrade',
    needs: 'any',
    transient: true,
    words: 'upgrade check -o json',
    check(scene, { stdout }) {
      assert.equal(JSON.parse(stdout).state, 'complete');
      expectMembers(scene, JSON.parse(stdout).members);
    },
  },
  'upgrade finish': { verb: 'upgrade', needs: 'any', words: 'upgrade finish' },
  skip: {
    needs: 'any',
    words: 'skip 1 --yes',
    codes: () => [1],
    isLate: (scene, { output, isTimeOver }) => isTimeOver && !isElecting(scene) && /was not checked/.test(output),
    check(scene, { output }) {
      assert.match(output, /\[FL1063\]/);
      if (!isElecting(scene)) assert.doesNotMatch(output, /was not checked/);
    },
  },
  'cli GET': {
    verb: 'cli',
    needs: 'any',
    before: writeKey,
    words: 'cli',
    last: (key) => `GET ${key}`,
    check: (scene, { stdout }, key) => assert.equal(stdout, `value of ${key}\n`),
  },
  'cli INCR': {
    verb: 'cli',
    needs: 'any',
    words: 'cli',
    last: () => 'INCR counter',
    happened: async (scene) => (await scene.call('GET', 'counter')) === '1',
  },
  watch: {
    needs: 'any',
    async before(scene) {
      await scene.call('FEED', 'CREATE', 'changes', 'PREFIX', 'key-', 'VALUES');
      return writeKey(scene);
    },
    words: 'watch changes --list',
    runsUntil: (scene, { stdout }, key) => stdout.includes(key),
  },
  bench: {
    needs: 'any',
    words: 'bench --incr --keys 1 --writes 100 --count 5 --clients 1 --keep',
    happened: async (scene) => (await scene.call('GET', 'bench:n:0000000000')) === '5',
  },
  import: { needs: 'any', before: writeRdb, words: (scene, key) => `import ${key}.rdb`, happened: hasKey },
  export: {
    needs: 'any',
    changes: true,
    before: writeKey,
    words: 'export keys.resp --resp',
    check: (scene, result, key) =>
      assert.ok(readFileSync(scene.path('keys.resp')).includes(key), 'the export lacks the last write'),
  },
  'backup verify': {
    needs: 'none',
    transient: true,
    changes: true,
    before(scene) {
      const nodes = scene.working.map((name) => scene.address(name));
      return scene.must(`fairlead backup save unrecorded.backup --no-record --node ${nodes} --timeout 60s`);
    },
    words: 'backup verify unrecorded.backup --record',
    async check(scene, { output }) {
      const isRecorded = (await scene.statusOf(scene.leader)).backup_date_s > 0;
      assert.equal(isRecorded, !/^warning: /m.test(output), 'whether the cluster has recorded the backup');
      assert.ok(isRecorded || !scene.working.some((name) => scene.reaches(name)), 'the backup is not recorded');
    },
  },
  'backup save': {
    needs: 'any',
    changes: true,
    before: writeKey,
    words: 'backup save night.backup',
    codes: (scene) => (scene.situation.stranger ? [0, 5] : [0]), // It may warn of the former cluster.
    async check(scene, result, key) {
      const commands = await scene.must('fairlead export - --resp --from-backup night.backup');
      assert.ok(commands.includes(key), 'the backup lacks the last write');
    },
  },
  snapshot: {
    needs: 'any',
    changes: true,
    async before(scene) {
      await writeKey(scene);
      return (await scene.statusOf(scene.leader)).commit;
    },
    words: 'snapshot',
    async check(scene, result, commit) {
      for (const name of scene.working)
        assert.ok((await scene.statusOf(name)).snapshot >= commit, `${name} has no new snapshot`);
    },
  },
  'member add': {
    needs: 'any',
    changes: true,
    before: (scene) => scene.startSpare(),
    // While a voter is down, the cluster rightly refuses a fourth one.
    words: (scene, name) =>
      `member add ${name} ${scene.peer(name)}${scene.asOperator}${scene.faulty ? ' --learner' : ''}`,
    happened: async (scene, name) => !(await isRemoved(scene, name)),
    async check(scene, result, name) {
      assert.equal((await scene.member(name)).kind, scene.faulty ? 'learner' : 'voter');
    },
    after: dismiss,
  },
  'member remove': {
    needs: 'any',
    changes: true,
    before: (scene) => scene.addLearner(),
    words: (scene, name) => `member remove ${name}${scene.asOperator}`,
    happened: isRemoved,
    after: dismiss,
  },
  'member replace': {
    needs: 'any',
    changes: true,
    async before(scene) {
      const old = await scene.addLearner();
      await scene.kill(old);
      await until(`${old} is missed`, async () => !(await scene.member(old)).up, scene.waiting);
      return { old, name: await scene.startSpare() };
    },
    words: (scene, { old, name }) =>
      `member replace ${old} ${name} ${scene.peer(name)} --learner${scene.asOperator}`,
    happened: async (scene, { old, name }) => (await isRemoved(scene, old)) && !(await isRemoved(scene, name)),
    async after(scene, { old, name }) {
      await scene.dismiss(name);
      await scene.dismiss(old);
    },
  },
  'member keep': {
    needs: 'any',
    changes: true,
    before: (scene) => scene.addLearner(),
    words: (scene) => `member keep ${VOTERS.join(' ')}${scene.asOperator}`,
    happened: isRemoved,
    after: dismiss,
  },
  serve: {
    needs: 'any',
    changes: true,
    async before(scene) {
      await scene.call('ACL', 'SETUSER', 'default', '+@all');
      return 'joiner';
    },
    line: (scene, name) => scene.serveLine(name, `--join ${scene.peerContacts} --learner`),
    history: /./,
    runsUntil: async (scene, result, name) => (await scene.statusOf(name))?.ready,
    async after(scene, name) {
      if (await scene.member(name)) await scene.changeMembers('REMOVE', name);
    },
  },
  drain: {
    needs: 'any',
    changes: true,
    elects: true, // The follower may have won the situation's election.
    before: pickFollower,
    words: (scene, name) => `drain ${name}`,
    happened: async (scene, name) => (await scene.statusOf(name)).drained,
    after: (scene, name) => scene.must(`fairlead drain ${name} --undo --node ${scene.address(name)} --timeout 60s`),
  },
  'leader move': {
    verb: 'leader',
    needs: 'any',
    transient: true,
    changes: true,
    elects: true,
    before: pickFollower,
    words: (scene, name) => `leader move ${name}`,
    happened: (scene, name) => scene.leader === name,
  },
  'leader prefer': {
    verb: 'leader',
    needs: 'any',
    changes: true,
    elects: true,
    before: pickFollower,
    words: (scene, name) => `leader prefer ${name}`,
    async happened(scene, name) {
      const shown = await scene.must(`fairlead leader prefer -o json --node ${scene.address(scene.leader)}`);
      return JSON.parse(shown).preference?.members.includes(name) === true;
    },
  },
};

// These take no --node, but wait for the nodes in a directory of this machine. They run in this order on a local
// cluster whose n3 is frozen. `runs` has the nodes whose processes exist afterwards.
export const LOCAL_ROWS = {
  up: { words: 'up --dir local', code: 5, says: /degraded: 2 of 3 up/, runs: 'n1,n2,n3' },
  'reset-password': {
    words: 'reset-password --dir local/n3 --password-file password',
    code: 4,
    says: /nothing was changed/,
    runs: 'n1,n2,n3',
  },
  stop: { words: 'stop n2 --dir local', code: 0, says: /unavailable/, runs: 'n1,n3' },
  start: { words: 'start n2 --dir local', code: 0, says: /degraded: 2 of 3 up/, runs: 'n1,n2,n3', elects: true },
  down: { words: 'down --dir local', code: 1, says: /n3 has not exited/, runs: 'n3' },
};

// These ask no node, and have neither --node nor --timeout.
export const OFFLINE_VERBS = ['recover', 'backup show', 'backup restore', 'tls init', 'learn', 'sim fuzz', 'sim replay',
  'sim run', 'sim shrink', 'sim explore', 'explain', 'config', 'version', 'help'];
