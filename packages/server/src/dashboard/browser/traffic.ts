import type { ClusterView } from '@smalti/node/view';
import { byId, make, setText } from './dom.ts';
import { count } from './format.ts';
import { describeLatency, WriteRates } from './history.ts';

/** The number of seconds shown, and the height of the busiest second in tiles. */
const SHOWN_SECONDS = 60;
const MAX_BAR_TILES = 8;
const TILE_PX = 7;

const rates = new WriteRates(SHOWN_SECONDS);

/** Draws the cluster's write rate, and returns the current number of log entries per second. */
export function showTraffic(view: ClusterView): number {
  rates.addSample(view);
  const { all, newest } = rates;
  drawBars(byId('bars'), all, SHOWN_SECONDS, 'Writes');
  setText(byId('rate'), newest === null ? '…' : `${count(newest)} per second`);
  setText(byId('latency'), describeLatency(view, all));
  return rates.entriesPerSecond;
}

/** Draws the rates of the last `seconds` as one column of tiles each, with the newest on the right. */
export function drawBars(place: HTMLElement, all: readonly number[], seconds: number, subject: string): void {
  while (place.children.length < seconds) place.append(make('span'));
  const scale = Math.max(10, ...all);
  for (const [at, bar] of [...place.querySelectorAll('span')].entries()) {
    const rate = all[at - (seconds - all.length)] ?? 0;
    bar.style.height = `${Math.ceil((rate / scale) * MAX_BAR_TILES) * TILE_PX}px`;
  }
  const peak = count(Math.max(0, ...all));
  place.setAttribute(
    'aria-label',
    `${subject} per second over the last ${seconds} seconds, peaking at ${peak}`,
  );
}
