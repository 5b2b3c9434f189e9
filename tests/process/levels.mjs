// levels.mjs - the levels of the version under test, as src/host/common/limits.h defines them.
import { readFileSync } from 'node:fs';

const limits = readFileSync(new URL('../../src/host/common/limits.h', import.meta.url), 'utf8');
const defined = (name) => Number(new RegExp(`#define ${name} (\\d+)`).exec(limits)[1]);

export const LEVEL_FLOOR = defined('FL__LEVEL_FLOOR'); // That of the previous release.
export const LEVEL_MAX = defined('FL__LEVEL_MAX');
