import type { LogStore, PeerId } from '@smalti/core';
import { type SimDiskOptions, type SimNode, type SimPorts, SimRandom, Simulation } from '@smalti/simulator';
import { simulatedFiles } from '../suite/refusal.ts';
import { skip } from '../suite/skip.ts';
import {
  type ControlledHarness,
  DISK_CONTROL,
  type DiskControl,
  PARTIAL_WRITE_BYTES,
  SYNCS_BEFORE_FAILURE,
} from './disk-control.ts';
import type { LogStoreAbility, LogStoreFactory } from './harness.ts';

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
): ControlledHarness {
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
    [DISK_CONTROL]: controlOf(sim, node, abilities),
    async dispose() {},
  };
}

function controlOf(sim: Simulation, node: SimNode, abilities: readonly LogStoreAbility[]): DiskControl {
  const { disk } = node;
  const fail: typeof disk.fail = (fault) =>
    abilities.includes('failure') ? disk.fail(fault) : skip('not declared: failure');
  return {
    ...simulatedFiles(disk),
    usedBytes: async () => disk.used,
    preparePowerLoss() {},
    async losePowerAfter(submit) {
      await sim.complete(
        new Promise<void>((resolve, reject) => submit((error) => (error ? reject(error) : resolve()))),
      );
      node.crash({ keep: 'nothing' });
      node.restart();
    },
    async failWrites(when) {
      if (when === 'at once') fail({ kind: 'write', times: Number.POSITIVE_INFINITY });
      else if (abilities.includes('full')) disk.capacity = disk.used + PARTIAL_WRITE_BYTES;
      else skip('not declared: full');
    },
    failSyncs() {
      fail({ kind: 'sync', after: SYNCS_BEFORE_FAILURE, times: Number.POSITIVE_INFINITY });
      let syncs = 0;
      disk.onOperation(({ kind }, stage) => {
        if (kind === 'sync' && stage === 'submitted') syncs += 1;
      });
      return () => Math.max(0, syncs - SYNCS_BEFORE_FAILURE);
    },
    failReads(paths) {
      for (const path of paths) fail({ kind: 'read', path, times: Number.POSITIVE_INFINITY });
    },
    async repair() {
      node.restart();
      disk.clearFaults();
      disk.capacity = Number.POSITIVE_INFINITY;
    },
  };
}
