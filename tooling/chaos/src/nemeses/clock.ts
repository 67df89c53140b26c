import { setTimeout as pause } from 'node:timers/promises';
import { http, until } from '@smalti/integration-tests/processes';
import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import { formatIds, type Nemesis, pick } from './nemesis.ts';

const MINUTE_MS = 60_000;
/** The interval and step of a drifting clock, which runs 10% fast. */
const DRIFT = Object.freeze({ everyMs: 500, byMs: 50 });
/**
 * How long a clock change may take to show in a node's responses. The Date header has whole seconds, and
 * libfaketime rereads the offset once per second.
 */
const SEEN_WITHIN_MS = 10_000;

/** Skews the wall clock of one node or of all. Monotonic clocks are unaffected. */
export const clock: Nemesis = {
  async inject(cluster, { variant, picks }) {
    const leader = await cluster.leader();
    const victims = variant === 'scattered' ? cluster.nodes : [leader];
    const offset = MINUTE_MS * (1 + 14 * (picks[0] ?? 0));
    const mover = new AbortController();
    let description = '';
    switch (variant) {
      case 'ahead':
      case 'behind': {
        const to = variant === 'ahead' ? offset : -offset;
        setOffset(leader, to);
        description = `the clock of ${leader.id} jumps by ${formatOffset(to)}`;
        break;
      }
      case 'scattered':
        for (const [i, node] of cluster.nodes.entries())
          setOffset(node, 2 * offset * ((picks[i] ?? 0) - 0.5));
        description = `clocks are off by ${cluster.nodes.map((each) => formatOffset(each.clock?.offsetMs ?? 0)).join(', ')}`;
        break;
      case 'drift':
        setOffset(leader, 2_000);
        description = `the clock of ${leader.id} runs a tenth too fast`;
        void keepShiftingClock(leader, mover.signal, DRIFT.everyMs, (was) => was + DRIFT.byMs);
        break;
      default:
        setOffset(leader, offset);
        description = `the clock of ${leader.id} jumps to ${formatOffset(offset)} and back, again and again`;
        void keepShiftingClock(leader, mover.signal, 1_200, (was) => -was);
    }
    if (variant !== 'back and forth') await checkClockApplied(cluster, pick(victims, picks[1]));
    return {
      description,
      heal: () => {
        mover.abort();
        for (const node of victims) setOffset(node, 0);
      },
    };
  },
};

/** Checks that the process really sees the changed clock, using the time in its responses. */
async function checkClockApplied(
  cluster: ChaosCluster,
  { server, clock: moved, id }: ChaosNode,
): Promise<void> {
  const wanted = moved?.offsetMs ?? 0;
  await until(
    `${id} sees that its clock is off by ${wanted} ms (of ${formatIds(cluster.nodes)})`,
    async () => {
      if (!server.alive) return true;
      const { date } = await http(server.http, '/healthz', { timeoutMs: 500 });
      return date !== null && Math.abs(date.getTime() - Date.now() - wanted) < 3_000;
    },
    SEEN_WITHIN_MS,
  );
}

function setOffset({ id, clock: moved }: ChaosNode, offsetMs: number): void {
  if (moved === null) throw new Error(`${id} was started with the clock of the machine`);
  moved.set(Math.round(offsetMs));
}

async function keepShiftingClock(
  node: ChaosNode,
  signal: AbortSignal,
  everyMs: number,
  next: (wasMs: number) => number,
): Promise<void> {
  while (!signal.aborted) {
    await pause(everyMs);
    if (!signal.aborted) setOffset(node, next(node.clock?.offsetMs ?? 0));
  }
}

function formatOffset(ms: number): string {
  return `${ms < 0 ? '' : '+'}${Math.round(ms / 1_000)} s`;
}
