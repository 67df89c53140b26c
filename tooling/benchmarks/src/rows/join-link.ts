import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from '../systems/child.ts';
import type { JoinTask } from '../systems/link-join.ts';
import { programPath } from '../systems/program.ts';
import { BARE_TRANSFER, listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Prerequisite, Row } from './row.ts';

const LINKS: ReadonlyMap<string, JoinTask> = new Map([
  ['100 Mbit/s', { mbitPerSecond: 100 }],
  ['1 Gbit/s', { mbitPerSecond: 1_000 }],
  ['loopback', { mbitPerSecond: null }],
]);

const PREREQUISITES: readonly Prerequisite[] = [
  { what: 'unshare', install: 'apt-get install util-linux' },
  { what: 'tc', install: 'apt-get install iproute2, and add /usr/sbin to PATH' },
];

/** The user namespace allows `tc` without root. The process namespace ends all members if the program is killed. */
const UNSHARE_FLAGS = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];

/** Builds a system that is filled in its first round and then keeps running, idle while the others are measured. */
function contender(peer: Pick<Contender, 'name' | 'about' | 'needs'>, system: string, path = ''): Contender {
  let running: { readonly worker: Worker; readonly directory: string } | null = null;
  const start = (share: number) => {
    const directory = makeScratch();
    const program = [process.execPath, programPath('link-join.ts'), system, String(share), path];
    return {
      directory,
      worker: new Worker('unshare', [...UNSHARE_FLAGS, ...program], { SMALTI_BENCH_DIR: directory }),
    };
  };
  const close = async (): Promise<void> => {
    if (running === null) return;
    const { worker, directory } = running;
    running = null;
    await worker.finish();
    removeScratch(directory);
  };
  return {
    ...peer,
    needs: [...peer.needs, ...PREREQUISITES],
    close,
    async measure({ share }) {
      running ??= start(share);
      const { worker } = running;
      const lines = new Map<string, Measured>();
      try {
        for (const [line, task] of LINKS) {
          worker.send(task);
          lines.set(line, await worker.next<Measured>());
        }
      } catch (error) {
        await close();
        throw error;
      }
      return lines;
    },
  };
}

export function joinLinkRow(builds: readonly Build[]): Row {
  return {
    name: 'join-link',
    title:
      'Catch-up of a new member over a slow link, 90 MB of JSON records and jobs, timed from process start',
    unit: 'ms',
    each: 'item',
    lines: [...LINKS.keys()],
    contenders: [
      ...builds.map(({ name, about, root }) => contender({ name, about, needs: [] }, 'smalti', root)),
      ...listEtcds().map((etcd) => contender(etcd, 'etcd', etcd.program)),
      contender({ ...BARE_TRANSFER, about: 'the time that the uncompressed keys and values need' }, 'bare'),
    ],
  };
}
