// The page of paged-list.thorough.test.ts. It records the lines of every view that React commits.
import { createElement, Profiler, StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { Cards } from '../../src/react/cards.tsx';
import { client } from '../../src/react/client.ts';

const views = [];
const startCursors = new Set();
/** Has an element for each view since the third page has loaded: true if the view ends with that page. */
const tailChecks = [];
let thirdPage;
Object.assign(globalThis, { views, startCursors, tailChecks });

const { stores } = client;
function cards(input) {
  if (startCursors.add(input.after).size === 3 && input.until === null) thirdPage ??= stores.cards(input);
  if (!globalThis.ignoresUntil || input.until === null) return stores.cards(input);
  // The page has a fixed number of rows, and the next page still starts at the cursor that it first got.
  const store = stores.cards({ ...input, until: null });
  function getSnapshot() {
    const snapshot = store.getSnapshot();
    return snapshot.data ? { ...snapshot, data: { ...snapshot.data, next: input.until } } : snapshot;
  }
  return { subscribe: store.subscribe, getSnapshot };
}
Object.defineProperty(client, 'stores', { value: { cards } });

function onRender() {
  const view = [...document.querySelectorAll('p')].map((line) => line.textContent);
  const lastRow = thirdPage?.getSnapshot().data?.rows.at(-1);
  views.push(view);
  if (lastRow !== undefined || tailChecks.length > 0) tailChecks.push(view.at(-1) === lastRow?.[1].title);
}
const list = createElement(Profiler, { id: 'cards', onRender }, createElement(Cards, { board: 'main' }));
createRoot(document.querySelector('main')).render(createElement(StrictMode, null, list));
