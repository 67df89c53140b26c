// The page of react.thorough.test.ts. Two components show the same query through the guide's hook.
import { createElement, StrictMode, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { connectService } from 'smalti/client';
import { useLive } from '../../src/react/use-live.ts';

const client = await connectService(new URLSearchParams(location.search).get('node'));
Object.assign(globalThis, { client, mountCount: 0 });

function Column({ name }) {
  const { data, error, isLoading } = useLive(client.stores.title({ column: name }));
  useEffect(() => void globalThis.mountCount++, []);
  return createElement('p', null, isLoading ? 'loading' : (error?.message ?? data));
}

function Board() {
  const [name, setName] = useState('todo');
  const button = createElement('button', { type: 'button', onClick: () => setName('done') }, 'Done');
  return createElement('div', null, button, createElement(Column, { name }), createElement(Column, { name }));
}

createRoot(document.querySelector('main')).render(createElement(StrictMode, null, createElement(Board)));
