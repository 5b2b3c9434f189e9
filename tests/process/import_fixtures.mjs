// Has each server write an RDB file with the values of import_values.mjs. import_files.mjs and the unit tests read
// these files, and the fuzzer begins with them.
//
//   FL_IMPORT_SERVERS=PROGRAM:PROGRAM... node import_fixtures.mjs BINARY [--port N]
import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { FIXTURES, runImportTest } from './import_support.mjs';
import { commonCommands, expiringCommands, knows, LIBRARY, runAll } from './import_values.mjs';

// Types that Fairlead lacks, and what Redis 8.8 has added to streams.
const FOREIGN = [
  ['SELECT', 9], ['ARSET', 'foreign:array', 5, 12345678901, 1.5, 'abc', 'a'.repeat(30)],
  ['ARINSERT', 'foreign:array', 'x'], ['VADD', 'foreign:vectors', 'VALUES', 2, 1, 2, 'element'],
  ['XADD', 'released', '1-1', 'f', 'v'], ['XADD', 'released', 'IDMP', 'producer', 'message', '*', 'f', 'v'],
  ['XGROUP', 'CREATE', 'released', 'g', 0], ['XREADGROUP', 'GROUP', 'g', 'c', 'STREAMS', 'released', '>'],
  ['XNACK', 'released', 'g', 'FAIL', 'IDS', 1, '1-1'],
];

await runImportTest('import_fixtures.mjs', async (bench, program) => {
  const source = await bench.startRedis(program, bench.port + 50, { 'maxmemory-policy': 'allkeys-lfu' });
  const info = await source.info('server');
  const [, name, version] = info.match(/(valkey)_version:(\d+\.\d+)/) ?? info.match(/(redis)_version:(\d+\.\d+)/);
  await runAll(source, commonCommands());
  if (await knows(source, 'hexpire')) await runAll(source, expiringCommands());
  if (await knows(source, 'fcall')) await source.function('LOAD', LIBRARY);
  if (await knows(source, 'xnack')) await runAll(source, FOREIGN);
  mkdirSync(FIXTURES, { recursive: true });
  copyFileSync(await source.saveFile(), join(FIXTURES, `${name}-${version}.rdb`));
  await source.stop();
});
