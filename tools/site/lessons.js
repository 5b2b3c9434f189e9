// lessons.js - joins the exported lessons to the manual around them: a link in the page's head, and the lessons' links.
//
// A lesson shows only absolute addresses as links, but the site does not know its own address. So tools/site/build writes
// PLACEHOLDER in its place, and this script replaces that before the link is drawn.
/* global document, MutationObserver */
const PLACEHOLDER = 'https://site.invalid/';
const manual = Object.assign(document.createElement('a'), { className: 'tool', href: '../docs/index.html' });

new MutationObserver(() => {
  for (const link of document.querySelectorAll(`a[href^="${PLACEHOLDER}"]`))
    link.href = link.href.replace(PLACEHOLDER, '../');
  manual.lang = document.documentElement.lang; // The story's head shows only links that have a language.
  const label = manual.lang === 'en' ? 'Manual' : '手册';
  if (manual.textContent !== label) manual.textContent = label;
  if (!manual.isConnected) document.querySelector('nav.tools')?.append(manual);
}).observe(document.documentElement, { childList: true, subtree: true });
