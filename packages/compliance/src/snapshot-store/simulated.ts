import type { SnapshotStore } from '@smalti/core';
import { type SimDiskOptions, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';
import { type ControlledHarness, DISK_CONTROL } from '../suite/disk-control.ts';
import { simulatedFiles } from '../suite/refusal.ts';
import { simulatedDiskControl } from '../suite/simulated-disk.ts';
import type { SnapshotStoreAbility, SnapshotStoreFactory, SnapshotStoreHarness } from './harness.ts';

/**
 * The options for testing a snapshot store that does all its I/O through the platform ports (interfaces such
 * as disk and clock).
 */
export interface SimulatedSnapshotStore {
  /**
   * Opens the store with the platform ports of one simulated process. The disk is as the previous process
   * left it.
   */
  readonly open: (ports: SimPorts) => Promise<SnapshotStore>;
  /**
   * The abilities to test. The default is all of them. Omit `damage` if the store does not write chunks
   * verbatim.
   */
  readonly abilities?: readonly SnapshotStoreAbility[];
  /** The options of the simulated disk. */
  readonly disk?: SimDiskOptions;
  /** If true, crashes can also leave torn (partly written) sectors. Default false. */
  readonly tornSectors?: boolean;
}

const ABILITIES: readonly SnapshotStoreAbility[] = [
  'reopen',
  'crash',
  'full',
  'failure',
  'lock',
  'damage',
  'files',
];

/**
 * One put of 5,000 chunks can take hours of virtual time, because the clock jumps to the next timer whenever
 * a store awaits many promises without I/O.
 */
const CALL_LIMIT_MS = 24 * 3_600_000;

/** Creates a factory that runs each store on a simulated node, with virtual time and an exact crash model. */
export function simulatedSnapshotStore(store: SimulatedSnapshotStore): SnapshotStoreFactory {
  return {
    abilities: store.abilities ?? ABILITIES,
    create: (seed) => Promise.resolve(createHarness(store, seed)),
  };
}

function createHarness(
  store: SimulatedSnapshotStore,
  seed: number,
): SnapshotStoreHarness & ControlledHarness {
  const { open, disk, tornSectors = false, abilities = ABILITIES } = store;
  const sim = new Simulation({ seed });
  const node = sim.node('n1', disk === undefined ? {} : { disk });
  return {
    open: () => open(node.ports),
    drive: (work) => sim.complete(work, CALL_LIMIT_MS),
    async pass(steps) {
      for (let i = 0; i < steps; i++) {
        sim.step();
        await sim.settle();
      }
    },
    wait: (ms) => sim.runFor(ms),
    now: () => node.clock.now(),
    async crash(crashSeed) {
      // One crash in four kills only the process, and keeps the page cache.
      const random = new SimRandom(crashSeed);
      if (random.chance(0.25)) node.kill();
      else node.crash({ random, tornSectors });
      node.disk.clearFaults();
      node.restart();
    },
    async fill() {
      node.disk.capacity = node.disk.used;
    },
    async free() {
      node.disk.capacity = Number.POSITIVE_INFINITY;
    },
    async breakDown() {
      const kind = new SimRandom(seed).pick(['write', 'sync'] as const);
      node.disk.fail({ kind, times: Number.POSITIVE_INFINITY });
    },
    async damage(bytes) {
      for (const path of node.disk.paths()) {
        const content = Buffer.from(node.disk.contents(path));
        for (let at = content.indexOf(bytes); at >= 0; at = content.indexOf(bytes, at + 1)) {
          node.disk.corrupt(path, at + (bytes.length >> 1));
        }
      }
    },
    ...simulatedFiles(node.disk),
    [DISK_CONTROL]: simulatedDiskControl(sim, node, abilities),
    async dispose() {},
  };
}
