import { makeScratch, removeScratch } from '../scratch.ts';
import { Worker } from '../systems/child.ts';
import type { LinkOptions, LinkTask } from '../systems/link-catch-up.ts';
import { programPath } from '../systems/program.ts';
import { BARE_TRANSFER, listEtcds } from './peers.ts';
import type { Build, Contender, Measured, Prerequisite, Row } from './row.ts';

interface Workload extends Pick<LinkOptions, 'hasDefaultOptions'> {
  /** The size of the state, as a multiple of the shop's data. */
  readonly multiple: number;
  readonly tasks: ReadonlyMap<string, LinkTask>;
}

const JOINS: Workload = {
  multiple: 1,
  hasDefaultOptions: false,
  tasks: new Map([
    ['100 Mbit/s', { mbitPerSecond: 100 }],
    ['1 Gbit/s', { mbitPerSecond: 1_000 }],
    ['loopback', { mbitPerSecond: null }],
  ]),
};

/** The variants alternate, so that the updates of several cases never add up to a compaction. */
const RETURNS: Workload = {
  multiple: 10,
  hasDefaultOptions: true,
  tasks: new Map([
    ['a new member, 1 Gbit/s', { mbitPerSecond: 1_000 }],
    ['a return, 100 Mbit/s', { mbitPerSecond: 100, absence: { compactsLogs: false } }],
    ['a return after compaction, 100 Mbit/s', { mbitPerSecond: 100, absence: { compactsLogs: true } }],
    ['a return, 1 Gbit/s', { mbitPerSecond: 1_000, absence: { compactsLogs: false } }],
    ['a return after compaction, 1 Gbit/s', { mbitPerSecond: 1_000, absence: { compactsLogs: true } }],
  ]),
};

/** A case that takes longer is left out of the later rounds. */
const MAX_REPEATED_MS = 90_000;

const PREREQUISITES: readonly Prerequisite[] = [
  { what: 'unshare', install: 'apt-get install util-linux' },
  { what: 'tc', install: 'apt-get install iproute2, and add /usr/sbin to PATH' },
];

/**
 * The user namespace allows `tc` without root. The process namespace ends all members if the program is
 * killed.
 */
const UNSHARE_FLAGS = ['--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];

/** Builds a system that is filled in its first round, and keeps running until its last. */
function contender(
  { tasks, multiple, hasDefaultOptions }: Workload,
  peer: Pick<Contender, 'name' | 'about' | 'needs'>,
  system: LinkOptions['system'],
  path = '',
): Contender {
  const dueTasks = new Map(tasks);
  let running: { readonly worker: Worker; readonly directory: string } | null = null;
  const start = (share: number) => {
    const directory = makeScratch();
    const options: LinkOptions = { system, path, share: share * multiple, hasDefaultOptions };
    const program = [process.execPath, programPath('link-catch-up.ts'), JSON.stringify(options)];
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
        for (const [line, task] of dueTasks) {
          worker.send(task);
          const measured = await worker.next<Measured>();
          lines.set(line, measured);
          // etcd keeps each update as a revision, so further rounds would give it ever more to send.
          const growsState = system === 'etcd' && task.absence !== undefined;
          const isLastRound = growsState || measured.value > MAX_REPEATED_MS;
          if (isLastRound && !measured.isLeftOut) dueTasks.delete(line);
        }
      } catch (error) {
        await close();
        // The finished cases may have taken many minutes, so the failure shows their figures.
        const finished = [...lines].map(([line, figures]) => `\n    ${line}: ${JSON.stringify(figures)}`);
        throw new Error((error as Error).message + finished.join(''), { cause: error });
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
    lines: [...JOINS.tasks.keys()],
    contenders: [
      ...builds.map(({ name, about, root }) =>
        contender(JOINS, { name, about, needs: [] }, 'keyspace', root),
      ),
      ...listEtcds().map((etcd) => contender(JOINS, etcd, 'etcd', etcd.program)),
      contender(
        JOINS,
        { ...BARE_TRANSFER, about: 'the time that the uncompressed keys and values need' },
        'bare',
      ),
    ],
  };
}

export function returnRow(builds: readonly Build[]): Row {
  return {
    name: 'return',
    title:
      'Catch-up of a member that has missed 20,000 scattered updates of 900 MB of JSON, timed from process start',
    unit: 'ms',
    each: 'item',
    timeoutMs: 7_200_000,
    isSequential: true,
    lines: [...RETURNS.tasks.keys()],
    contenders: [
      ...builds.flatMap(({ name, about, root }) => [
        contender(RETURNS, { name, about, needs: [] }, 'keyspace', root),
        contender(
          RETURNS,
          { name: `paged ${name}`, about: about || 'a service with paging', needs: [] },
          'paged',
          root,
        ),
      ]),
      ...listEtcds()
        .slice(-1)
        .map((etcd) => contender(RETURNS, etcd, 'etcd', etcd.program)),
    ],
  };
}
