// Random commands, scripts and transactions above maxmemory, for redis_compare.mjs. The limit is 1 byte, and it is
// lifted now and then, so that there is data to work on.
//
// The differences that docs/server/memory.md lists are left out. Above the limit, Fairlead queues a command that adds
// no data, as Redis 8 does. It discards a transaction in which a script gets -OOM. It moves elements between lists, and
// runs SORT and GEORADIUS without STORE. Both refuse FCALL_RO of a function that may write, but for different reasons.
const isLeftOut = ([name, ...args]) =>
  ['dbsize', 'lmove', 'rpoplpush', 'blmove', 'brpoplpush', 'fcall_ro'].includes(name)
  || (/^(sort|georadius|georadiusbymember)$/.test(name) && !args.some((word) => /^store/i.test(word)));
const FIRST_LINES = ['', '', '', '', '#!lua\n', '#!lua flags=allow-oom\n', '#!lua flags=no-writes\n'];
const FINISHING_LINES = ['#!lua\n', '#!lua flags=allow-oom\n', "redis.call('del', 'nosuch') "];
const NOT_IN_SCRIPTS = ['lcs', 'pfcount', 'function', 'fcall']; // To Redis, PFCOUNT is a write there.

// Calls the commands in ARGV, each of which follows its number of words. Returns the error of each, or 0.
const runner = (call) => `local errors, at = {}, 1
while at <= #ARGV do
  local reply = redis.${call}(unpack(ARGV, at + 1, at + ARGV[at]))
  errors[#errors + 1] = type(reply) == 'table' and reply.err and reply.err:match('%S+') or 0
  at = at + ARGV[at] + 1
end
return errors`;

export async function compareFullMemory(comparison, openPair, { random, make, mayBeNested, count }) {
  const [pair, operators] = [await openPair(), await openPair()];
  const pick = (list) => list[random(list.length)];
  const limit = (bytes) => comparison.run(operators, [['config', 'set', 'maxmemory', bytes]]);
  const single = () => {
    const command = make(random);
    return isLeftOut(command) ? ['script', 'load', `return ${random(10)}`] : command;
  };
  const some = () => Array.from({ length: 1 + random(4) }, single).filter(mayBeNested);
  const script = (firstLines) => ['eval', pick(firstLines) + runner(pick(['call', 'pcall'])), 0,
    ...some().filter(([name]) => !NOT_IN_SCRIPTS.includes(name)).flatMap((words) => [words.length, ...words])];
  const any = () => (random(2) === 0 ? single() : script(FIRST_LINES));

  await comparison.run(pair, [['flushall'], ['multi'], ['set', 'a', 1], ['get']]);
  await limit(1);
  await comparison.run(pair, [['exec']]); // There are two reasons to discard it.
  await limit(0);
  for (let done = 0; done < count; done += 20) {
    await comparison.run(pair, Array.from({ length: 8 }, single));
    const queued = [...some(), ...(random(2) === 0 ? [script(FINISHING_LINES)] : [])];
    await comparison.run(pair, [['multi'], ...queued]);
    await limit(1);
    await comparison.run(pair, [['exec'], ...Array.from({ length: 20 }, any)]);
    await comparison.run(pair, [['multi'], ['set', 'a', 1], ['exec']]);
    await limit(0);
  }
  await comparison.run(pair, [['function', 'flush']]);
  [...pair, ...operators].forEach((connection) => connection.close());
}
