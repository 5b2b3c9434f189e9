// keyboard.js - the page's keys, wherever the focus is, unless it is where keys are typed or mean something else; and
// the dialog that lists them.
import { h, put, set } from './dom.js';
import { icon } from './icons.js';
import { neighbour } from './steps.js';

const TYPED_IN = 'input, textarea, select, [contenteditable]';
const PRESSED = 'button, a, summary, [role=button], [role=tab], label';

export function listen(page, { help }) {
  const step = (way, unit) => {
    if (page.isGuided && unit !== 'line') return way > 0 ? void page.goOn() : page.tellBefore();
    page.jump(neighbour(page.source, page.position, unit, way));
  };
  const keys = {
    ArrowLeft: (event) => step(-1, event.shiftKey ? 'line' : page.unit),
    ArrowRight: (event) => step(1, event.shiftKey ? 'line' : page.unit),
    Home: () => page.jump(page.source.first ?? 0),
    End: () => page.jump(page.last),
    ' ': () => page.play(),
    '?': help,
  };
  document.addEventListener('click', letGo);
  document.addEventListener('change', letGo);
  document.addEventListener('keydown', (event) => {
    const at = event.target instanceof Element ? event.target : document.body;
    const isElsewhere = event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey || !page.source;
    if (isElsewhere || !keys[event.key] || at.closest(TYPED_IN) || document.querySelector('dialog[open]')) return;
    if (page.logsAreOpen && event.key !== '?') return; // No story is shown: the keys scroll.
    if (event.key === ' ' && at.closest(PRESSED)) return;
    event.preventDefault();
    keys[event.key](event);
  });
}

// What was clicked does not keep the keys: they go on with the story, as they do once another one was chosen. Who came
// to a button by the keyboard stays there.
function letGo({ type, target, detail }) {
  const at = target instanceof Element ? target.closest(type === 'change' ? '.scenario' : 'button, .play-link') : null;
  if (type === 'change' || detail > 0) at?.blur();
}

const LIST = [['←', '→'], ['Shift', '←', '→'], ['Space'], ['Home', 'End'], ['Tab'], ['Esc'], ['?']];

export function createHelp(page) {
  const dialog = h('dialog', { class: 'help', onclick: (event) => event.target === dialog && dialog.close() });
  return {
    element: dialog,
    show() {
      set(dialog, { 'aria-label': page.t('help.title') });
      put(
        dialog,
        h(
          'header',
          {},
          h('h2', {}, page.t('help.title')),
          set(h('button', { type: 'button', class: 'quiet', onclick: () => dialog.close() }, icon('close')), {
            'aria-label': page.t('close'),
          }),
        ),
        h(
          'dl',
          {},
          LIST.map((keys, k) =>
            h(
              'div',
              {},
              h(
                'dt',
                {},
                keys.map((key) => h('kbd', {}, key)),
              ),
              h('dd', {}, page.t(`help.${k}`)),
            ),
          ),
        ),
      );
      dialog.showModal();
    },
  };
}
