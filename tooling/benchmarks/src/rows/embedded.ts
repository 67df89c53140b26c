import { join } from 'node:path';
import { EmbeddedCluster, type EmbeddedTask } from '../systems/embedded.ts';
import { buildHashicorpRaft } from '../systems/hashicorp-raft.ts';
import { ORDER_MACHINES } from '../systems/order-machines.ts';
import { ROOT } from '../systems/smalti.ts';
import { BARE_PIPELINE, HASHICORP_RAFTS } from './peers.ts';
import type { Build, Contender, Measured, Row, RunSize } from './row.ts';
import { toThroughput } from './throughput.ts';

const COMMAND_BYTES = 128;
const MIB = 1024 * 1024;

type CommandLine = readonly [string, ...string[]];
type Work = Pick<EmbeddedTask, 'inFlight' | 'bytes'>;
type WorkByLabel = ReadonlyMap<string, Work>;

function nodeCommandLine(name: string, ...args: readonly string[]): CommandLine {
  return [process.execPath, join(import.meta.dirname, '../systems', name), ...args];
}

/** Returns the command for nodes that each run `groups` groups. */
function smaltiCommandLine(groups = 1): CommandLine {
  return nodeCommandLine('embedded-smalti.ts', String(groups));
}

async function measure(
  command: CommandLine,
  root: string,
  works: WorkByLabel,
  { warmMs, settleMs, ms }: RunSize,
): Promise<Map<string, Measured>> {
  const embedded = await EmbeddedCluster.start(command, root);
  try {
    const measured = new Map<string, Measured>();
    for (const [line, work] of works) {
      const isFirst = measured.size === 0;
      const figures = await embedded.load({ ...work, warmMs: isFirst ? warmMs : settleMs, ms });
      measured.set(line, toThroughput(figures, false));
    }
    return measured;
  } finally {
    await embedded.close();
  }
}

function listContenders(builds: readonly Build[], works: WorkByLabel): Contender[] {
  return [
    ...builds.map(({ name, about, root }) => ({
      name,
      about,
      needs: [],
      measure: (size: RunSize) => measure(smaltiCommandLine(), root, works, size),
    })),
    ...HASHICORP_RAFTS.map(
      (raft): Contender => ({
        ...raft,
        measure: async (size) => measure([await buildHashicorpRaft(raft.release)], ROOT, works, size),
      }),
    ),
    { ...BARE_PIPELINE, measure: (size) => measure(nodeCommandLine('bare-pipeline.ts'), ROOT, works, size) },
  ];
}

export function embeddedRow(builds: readonly Build[]): Row {
  const works = new Map(
    [256, 1_024].map((inFlight): [string, Work] => [
      `${inFlight.toLocaleString('en-US')} in flight`,
      { inFlight, bytes: COMMAND_BYTES },
    ]),
  );
  return {
    name: 'embedded',
    title: `execute in the leader's own process, ${COMMAND_BYTES} B, three processes`,
    unit: 'a second',
    each: 'command',
    lines: [...works.keys()],
    contenders: listContenders(builds, works),
  };
}

export function sizesRow(builds: readonly Build[]): Row {
  const works: WorkByLabel = new Map([
    ['1 KiB, 256 in flight', { inFlight: 256, bytes: 1024 }],
    ['64 KiB, 64 in flight', { inFlight: 64, bytes: 64 * 1024 }],
    ['1,024 KiB, 8 in flight', { inFlight: 8, bytes: MIB }],
  ]);
  const withBytes = ({ measure, ...contender }: Contender): Contender => ({
    ...contender,
    measure: async (size) =>
      new Map(
        [...(await measure(size))].map(([line, measured]) => {
          const bytes = works.get(line)?.bytes ?? Number.NaN;
          return [line, { ...measured, more: { 'MiB a second': (measured.value * bytes) / MIB } }];
        }),
      ),
  });
  return {
    name: 'sizes',
    title: "Larger commands, execute in the leader's own process, three processes",
    unit: 'a second',
    each: 'command',
    lines: [...works.keys()],
    contenders: listContenders(builds, works).map(withBytes),
  };
}

/** The members generate their own commands. */
const ORDER_WORK: Work = { inFlight: 256, bytes: 0 };

async function measureMachine(machine: string, folder: string, size: RunSize): Promise<Measured> {
  const command = nodeCommandLine('order-member.ts', machine, folder);
  return (await measure(command, ROOT, new Map([[machine, ORDER_WORK]]), size)).get(machine) as Measured;
}

export function machinesRow(builds: readonly Build[]): Row {
  const lines = Object.keys(ORDER_MACHINES);
  return {
    name: 'machines',
    title: `Custom state machines, objects of six fields, ${ORDER_WORK.inFlight} in flight on the leader, three processes`,
    unit: 'a second',
    each: 'command',
    lines,
    contenders: builds.map(({ name, about, root }) => ({
      name,
      about,
      needs: [],
      async measure(size) {
        const all = new Map<string, Measured>();
        for (const line of lines)
          all.set(line, await measureMachine(line, join(root, 'packages/smalti'), size));
        return all;
      },
    })),
  };
}

export function groupsRow(builds: readonly Build[]): Row {
  const work: Work = { inFlight: 1_000, bytes: COMMAND_BYTES };
  const lines = new Map(
    [1, 10, 100].map((groups) => [groups === 1 ? '1 group' : `${groups} groups`, groups]),
  );
  return {
    name: 'groups',
    title: `More groups in three processes, ${COMMAND_BYTES} B, 1,000 in flight in all groups together`,
    unit: 'a second',
    each: 'command',
    lines: [...lines.keys()],
    contenders: builds.map(({ name, about, root }) => ({
      name,
      about,
      needs: [],
      measure: async (size) => {
        const all = new Map<string, Measured>();
        for (const [line, groups] of lines) {
          for (const [, measured] of await measure(
            smaltiCommandLine(groups),
            root,
            new Map([[line, work]]),
            size,
          ))
            all.set(line, measured);
        }
        return all;
      },
    })),
  };
}
