import type { LogStore, PeerId } from '@smalti/core';
import { type SimDiskOptions, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';
import { type ControlledHarness, DISK_CONTROL } from '../suite/disk-control.ts';
import { simulatedFiles } from '../suite/refusal.ts';
import { simulatedDiskControl } from '../suite/simulated-disk.ts';
import type { LogStoreAbility, LogStoreFactory, LogStoreHarness } from './harness.ts';

/**
 * The options for testing a log store that does all its I/O through the platform ports (interfaces such as
 * disk and clock).
 */
export interface SimulatedLogStore {
  /**
   * Opens the store with the platform ports of one simulated process. The disk is as the previous process
   * left it.
   */
  readonly open: (ports: SimPorts, node: PeerId) => Promise<LogStore>;
  /** The abilities to test. The default is all of them. */
  readonly abilities?: readonly LogStoreAbility[];
  /**
   * The options of the simulated disk. With `ignoreSync`, every store should fail the suite, which shows that
   * the suite detects data loss.
   */
  readonly disk?: SimDiskOptions;
  /** If true, crashes can also leave torn (partly written) sectors. Default false. */
  readonly tornSectors?: boolean;
}

const ABILITIES: readonly LogStoreAbility[] = [
  'reopen',
  'crash',
  'full',
  'failure',
  'lock',
  'foreign',
  'files',
];

/** Creates a factory that runs each store on a simulated node, with virtual time and an exact crash model. */
export function simulatedLogStore(store: SimulatedLogStore): LogStoreFactory {
  return {
    abilities: store.abilities ?? ABILITIES,
    create: (seed) => Promise.resolve(createHarness(store, seed)),
  };
}

function createHarness(
  { open, disk, tornSectors = false, abilities = ABILITIES }: SimulatedLogStore,
  seed: number,
): LogStoreHarness & ControlledHarness {
  const sim = new Simulation({ seed });
  const node = sim.node('n1', disk === undefined ? {} : { disk });
  return {
    open: (name) => open(node.ports, name),
    drive: (work) => sim.complete(work),
    async pass(steps) {
      for (let i = 0; i < steps; i++) {
        sim.step();
        await sim.settle();
      }
    },
    async crash(crashSeed) {
      node.crash({ random: new SimRandom(crashSeed), tornSectors });
      node.restart();
    },
    async fill() {
      node.disk.capacity = node.disk.used;
    },
    async free() {
      node.disk.capacity = Number.POSITIVE_INFINITY;
    },
    async breakDown(faultSeed) {
      const kind = new SimRandom(faultSeed).pick(['write', 'sync'] as const);
      node.disk.fail({ kind, times: Number.POSITIVE_INFINITY });
    },
    ...simulatedFiles(node.disk),
    [DISK_CONTROL]: simulatedDiskControl(sim, node, abilities),
    async dispose() {},
  };
}
