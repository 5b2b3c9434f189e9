// eslint.config.js - the recommended rules, for scripts of the browser and of Node.js. Older files are exempt
// from them, but no test may define its own until(), start() or connect().
import { readFileSync } from 'node:fs';
import js from '@eslint/js';

const names = (text) => Object.fromEntries(text.split(' ').map((name) => [name, 'readonly']));
const ANYWHERE = names('console TextDecoder TextEncoder URL setTimeout clearTimeout setInterval clearInterval fetch performance');
const BROWSER = names('document window location localStorage navigator history requestAnimationFrame cancelAnimationFrame '
  + 'matchMedia EventSource WebAssembly AbortController FileReader Blob CSS getComputedStyle HTMLElement '
  + 'URLSearchParams queueMicrotask');
const NODE = names('process Buffer');
const OLDER = readFileSync(new URL('older-files', import.meta.url), 'utf8').match(/^\S+\.m?js$/gm);
const SHARED = '/^(until|start|connect)$/';
const OWN_COPY = {
  selector: `FunctionDeclaration[id.name=${SHARED}], VariableDeclarator[id.name=${SHARED}] > :function, `
    + `MethodDefinition[key.name=${SHARED}]`,
  message: 'Import this function from until.mjs, start.mjs or connect.mjs in tests/process.',
};

export default [
  { ...js.configs.recommended, ignores: OLDER },
  {
    files: ['**/tests/**/*.mjs'],
    ignores: ['**/tests/process/{until,start,connect}.mjs'],
    rules: { 'no-restricted-syntax': ['error', OWN_COPY] },
  },
  { languageOptions: { ecmaVersion: 2022, sourceType: 'module', globals: ANYWHERE } },
  { files: ['**/web/**/*.js'], ignores: ['**/tests/**'], languageOptions: { globals: BROWSER } },
  { files: ['**/tests/**', '**/bench/**', '**/*.mjs'], languageOptions: { globals: { ...NODE, ...BROWSER } } },
];
