/** The line at the bottom of the window shows that an action is waiting, and then its outcome. */
import { byId, setText } from './dom.ts';

export const WAITING_TEXT = 'Waiting for the cluster…';
const VISIBLE_MS = { done: 8_000, failed: 20_000 };

let timer = 0;

/** Shows a text, or nothing if it is empty. The text of a waiting action stays until the next one. */
export function showStatus(text: string, state: 'waiting' | 'done' | 'failed' = 'done'): void {
  clearTimeout(timer);
  byId('status').dataset.state = state;
  setText(byId('status'), text);
  if (text !== '' && state !== 'waiting') timer = window.setTimeout(() => showStatus(''), VISIBLE_MS[state]);
}
