import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { SimRandom } from '@smalti/simulator';
import type { KvCommand } from '../kv-machine.ts';
import type { Member } from '../member.ts';
import type { PluginSettings } from '../settings.ts';
import type { SyncStrategy, World } from '../world.ts';
import { asyncFetch } from './async-fetch.ts';
import { type ComparisonHooks, type Release, replicaComparison } from './replica-comparison.ts';
import { StrategyFaults } from './strategy-faults.ts';

/** Higher than any id that clients generate. */
const FIRST_COMMAND_ID = 1_000_000_000;

/** The releases of the `replicaComparison` sync strategy, which compares replicas. */
const COMPARISON_RELEASES: readonly Release[] = [
  { name: 'witness', min: 1, max: 1 },
  { name: 'witness', min: 1, max: 2 },
  { name: 'witness', min: 1, max: 2, ignoresState: true },
];
/**
 * Incompatible releases. The first shares no protocol version with `COMPARISON_RELEASES[0]`, and the second
 * has a different name.
 */
const INCOMPATIBLE_RELEASES: readonly Release[] = [
  { name: 'witness', min: 2, max: 2 },
  { name: 'witness-2', min: 2, max: 2 },
];

/** Adds two third-party sync strategies to the built-in ones. Any of them may misbehave on some nodes. */
export class Plugins {
  readonly #world: World;
  readonly #settings: PluginSettings;
  readonly #faults = new Map<string, StrategyFaults>();
  /**
   * The nodes whose state was wrong at one of the entries that the `replicaComparison` sync strategy writes
   * to the log to compare replicas.
   */
  readonly #divergedNodes = new Set<string>();
  readonly #random: SimRandom;
  #commandCount = 0;

  constructor(world: World, settings: PluginSettings) {
    this.#world = world;
    this.#random = new SimRandom(`plugins of ${world.settings.seed}`);
    this.#settings = settings;
  }

  /** Returns all of a node's strategies, in the order in which they are tried. */
  addTo(own: readonly SyncStrategy[], member: Member | null): readonly SyncStrategy[] {
    // If the sync strategies are composed into one, a single strategy that is incompatible with a peer would
    // keep all the others from using that peer.
    const isComposed = this.#world.settings.checkpoints?.auto === true;
    const releases = isComposed ? COMPARISON_RELEASES : [...COMPARISON_RELEASES, ...INCOMPATIBLE_RELEASES];
    const others = [
      asyncFetch(),
      replicaComparison(this.#createHooks(member), this.#random.pick(releases)),
    ] as unknown as readonly SyncStrategy[];
    const all = this.#settings.first ? [...others, ...own] : [...own, ...others];
    return member === null ? all : all.map((strategy) => this.faultsOf(member.id).wrap(strategy));
  }

  /** Returns the object that makes a node's sync strategies misbehave. */
  faultsOf(id: string): StrategyFaults {
    const known = this.#faults.get(id);
    if (known !== undefined) return known;
    const made = new StrategyFaults({
      random: new SimRandom(`unruly ${id} ${this.#world.settings.seed}`),
      framer: () => {
        const cluster = this.#world.member(id).live?.status().cluster ?? null;
        return cluster === null ? null : new Framer(cluster, nodeHasher);
      },
      violated: (what) =>
        this.#world.oracle.violate('forbidden calls of a session are refused', `${id}: ${what}`),
    });
    this.#faults.set(id, made);
    return made;
  }

  /** True if any node's sync providers are misbehaving. */
  get hasFaultyProvider(): boolean {
    return [...this.#faults.values()].some(({ misbehavior }) => misbehavior === 'serves badly');
  }

  #createHooks(member: Member | null): ComparisonHooks {
    const { oracle, settings } = this.#world;
    return {
      sampled: () => {
        if (member !== null && oracle.checkpoints.flippedNodes.includes(member.id))
          this.#divergedNodes.add(member.id);
      },
      differs: (peer, index) => {
        // States may differ in runs with poison commands. A node that has applied a command which the others
        // skip has a different state until it reaches the skip entry.
        const isExcused = settings.poison !== undefined || member === null;
        if (isExcused || this.#divergedNodes.has(member.id) || this.#divergedNodes.has(peer)) return;
        oracle.violate(
          'replicas are equal at every comparison',
          `${member.id} and ${peer} differ at ${index}`,
        );
      },
      createCountCommand: (count): KvCommand => {
        this.#commandCount += 1;
        const id = FIRST_COMMAND_ID + this.#commandCount;
        return { id, op: 'set', key: 'marks', value: `${count}`, expected: null, more: 0 };
      },
    };
  }
}
