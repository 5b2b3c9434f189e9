// until.mjs - waits for a condition.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';

// The options for a check that may throw for a while, for example between two leaders.
export const DESPITE_ERRORS = { tolerates: () => true };

// Repeats `check` until its value is truthy, and resolves to that value. After `timeoutMs` it fails, and
// reports `what` with the last value or error.
//
//   tolerates(error)  whether an error of the check counts as false; any other error ends the wait
//   guard()           runs before each check; its errors always end the wait
//   explain()         returns more text for the message after a time-out, such as the output of the nodes
export async function until(what, check, { timeoutMs = 120000, pauseMs = 20, tolerates, guard, explain } = {}) {
  let last;
  for (const end = Date.now() + timeoutMs; ; await sleep(pauseMs)) {
    const isLate = Date.now() >= end; // So the last check begins after the deadline, even if this process has stalled.
    guard?.();
    try {
      const value = await check();
      if (value) return value;
      last = `the last value: ${inspect(value)}`;
    } catch (error) {
      if (!tolerates?.(error)) throw error;
      last = `the last error: ${error.stack}`;
    }
    if (isLate) assert.fail(`waited in vain for: ${what}\n${last}\n${(await explain?.()) ?? ''}`.trimEnd());
  }
}
