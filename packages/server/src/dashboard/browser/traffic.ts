import type { ClusterView } from '@smalti/node/view';
import { arrange, byId, make, say } from './dom.ts';
import { count, milliseconds } from './figures.ts';
import { Rates } from './history.ts';

/** The number of seconds shown, and the height of the busiest second in tiles. */
const SECONDS = 60;
const TILES = 8;
const TILE_PX = 7;

const rates = new Rates(SECONDS);
const bars = Array.from({ length: SECONDS }, () => make('span'));

/** Draws the cluster's write rate as one column of tiles per second, and returns the current rate. */
export function showTraffic(view: ClusterView): number {
  rates.see(view);
  const { all, newest } = rates;
  const place = byId('bars');
  arrange(place, bars);
  const most = Math.max(10, ...all);
  for (const [at, bar] of bars.entries()) {
    const rate = all[at - (SECONDS - all.length)] ?? 0;
    bar.style.height = `${Math.ceil((rate / most) * TILES) * TILE_PX}px`;
  }
  say(byId('rate'), newest === null ? '…' : `${count(newest)} per second`);
  place.setAttribute(
    'aria-label',
    `Writes per second over the last ${SECONDS} seconds, peaking at ${count(most)}`,
  );
  say(byId('latency'), latencyOf(view));
  return newest ?? 0;
}

/** Describes the write latency of the node with the most samples. */
function latencyOf({ members }: ClusterView): string {
  const [busiest] = members
    .flatMap(({ report }) => report?.commands ?? [])
    .sort((a, b) => b.looked - a.looked);
  if (busiest === undefined) return 'No recent writes.';
  const { halfMs, mostMs } = busiest;
  return `Latency: median ${milliseconds(halfMs)} ms, 99th percentile ${milliseconds(mostMs)} ms.`;
}
