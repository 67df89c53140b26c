// The page of react.thorough.test.ts. Two components show the same query.
import { createElement, StrictMode, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { createHooks } from 'smalti/react';

const { SmaltiProvider, useClient, useLive } = createHooks();
globalThis.mountCount = 0;

function Column({ name }) {
  const { data, error, isLoading } = useLive('title', { column: name });
  useEffect(() => void globalThis.mountCount++, []);
  return createElement('p', null, isLoading ? 'loading' : (error?.message ?? data));
}

function Board() {
  globalThis.client = useClient().client;
  const [name, setName] = useState('todo');
  const button = createElement('button', { type: 'button', onClick: () => setName('done') }, 'Done');
  return createElement('div', null, button, createElement(Column, { name }), createElement(Column, { name }));
}

const addresses = new URLSearchParams(location.search).get('node');
const page = createElement(SmaltiProvider, { addresses }, createElement(Board));
createRoot(document.querySelector('main')).render(createElement(StrictMode, null, page));
