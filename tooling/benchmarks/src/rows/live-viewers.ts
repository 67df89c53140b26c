import { join } from 'node:path';
import { Worker } from '../systems/child.ts';
import { programPath } from '../systems/program.ts';
import type { Build, Contender, Row } from './row.ts';

const LINE = '3,000 unwatched keys';

function withViewers({ name, about, root }: Build, viewers: number): Contender {
  return {
    name: `${name}, ${viewers.toLocaleString('en-US')} viewers`,
    about,
    needs: [],
    async measure({ share, ms }) {
      const args = [programPath('live-viewers.ts'), join(root, 'packages/smalti'), viewers * share, ms];
      const worker = new Worker(process.execPath, args.map(String));
      try {
        const { cpuMs } = await worker.next<{ cpuMs: number }>();
        return new Map([[LINE, { value: cpuMs, latency: null, cpuUs: 1_000 * cpuMs, loadUs: null }]]);
      } finally {
        await worker.kill();
      }
    },
  };
}

export function liveViewersRow(builds: readonly Build[]): Row {
  return {
    name: 'live-viewers',
    title: 'CPU time of a command beside live queries of 50 ranges each, one member in memory',
    unit: 'ms',
    each: 'command',
    lines: [LINE],
    contenders: builds.flatMap((build) => [withViewers(build, 0), withViewers(build, 5_000)]),
  };
}
