// Reads and checks what the processes of replica_member.c record. The journal gives the order of the writes, so the
// check needs no search.
import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';

const EVENT_SIZE = 32;
const [READ, END, LOAD] = [2, 3, 4];
const [IS_LATE, IS_STOPPING] = [1, 2];
const OUTCOMES = { 0: 'ok', '-8': 'skipped', '-9': 'unknown', '-10': 'unavailable', '-11': 'stopped' };
const idAt = (bytes, at) => `${bytes.readUInt32LE(at)}.${bytes.readUInt32LE(at + 4)}`;

export function readJournal(path) {
  const bytes = readFileSync(path);
  return Array.from({ length: bytes.length / 8 }, (_, k) => idAt(bytes, 8 * k));
}

export class History {
  calls = new Map(); // By id. `began` and `ended` are numbers of events.
  latestSuccess = new Map(); // For each client, when its last successful call began.
  eventCount = 0;
  loadCount = 0;
  acknowledged = 0; // The longest journal that any call has seen.

  constructor(path) {
    this.file = openSync(path, 'a+');
  }

  // Reads the events that have been appended since.
  update() {
    const bytes = Buffer.alloc(EVENT_SIZE);
    while (readSync(this.file, bytes, 0, EVENT_SIZE, this.eventCount * EVENT_SIZE) === EVENT_SIZE) {
      const id = idAt(bytes, 0), kind = bytes.readUInt32LE(8), now = this.eventCount++;
      if (kind === LOAD) this.loadCount++;
      else if (kind === END) this.end(this.calls.get(id), bytes, now);
      else {
        const [client, sequence] = id.split('.').map(Number);
        this.calls.set(id, { id, client, sequence, isRead: kind === READ, began: now, mustSee: this.acknowledged });
      }
    }
    return this;
  }

  end(call, bytes, now) {
    assert.equal(call.ended, undefined, `${call.id} has ended twice`);
    const code = bytes.readInt32LE(16);
    Object.assign(call, { ended: now, flags: bytes.readUInt32LE(12), outcome: OUTCOMES[code] ?? `error ${code}`,
      length: bytes.readUInt32LE(20), last: idAt(bytes, 24) });
    this.acknowledged = Math.max(this.acknowledged, call.length);
    if (code === 0) this.latestSuccess.set(call.client, call.began);
  }

  // Returns the number of calls for each outcome.
  check(journal) {
    const require = (condition, call, what) => condition || assert.fail(`${what}: ${JSON.stringify(call)}`);
    const sequences = new Map(), counts = {};
    const latestBegin = [-1]; // Of the first so many writes.
    for (const id of journal) {
      const call = this.calls.get(id);
      require(call && !call.isRead, id, 'nobody has written this command');
      require(!call.place, call, 'a command was applied twice');
      call.place = latestBegin.push(Math.max(latestBegin.at(-1), call.began)) - 1;
      require(call.sequence > (sequences.get(call.client) ?? 0), call, 'a command was applied after a later one');
      sequences.set(call.client, call.sequence);
      require(call.place > call.mustSee, call, 'a write went before what was acknowledged when it began');
    }
    for (const call of this.calls.values()) {
      const { outcome = 'open', flags, isRead, length } = call;
      counts[outcome] = (counts[outcome] ?? 0) + 1;
      const isAllowed = { ok: true, open: true, unknown: flags !== 0 && !isRead, unavailable: flags & IS_LATE,
        stopped: flags & IS_STOPPING };
      require(isAllowed[outcome], call, 'this outcome needs a deadline or a stop, or is never expected');
      if (outcome === 'unavailable' || outcome === 'stopped')
        require(!call.place, call, 'a command was applied after a definite error');
      if (outcome !== 'ok') continue;
      require(isRead || call.place === length, call, 'an acknowledged write is lost, or has the result of another');
      require(length === 0 || journal[length - 1] === call.last, call, 'a call has seen another journal');
      require(length >= call.mustSee, call, 'a read is stale');
      require(latestBegin[length] < call.ended, call, 'a call has seen a write that began after its end');
    }
    return counts;
  }

  close() {
    closeSync(this.file);
  }
}
