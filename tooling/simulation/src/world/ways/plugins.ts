import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { SimRandom } from '@smalti/simulator';
import type { KvCommand } from '../kv-machine.ts';
import type { Member } from '../member.ts';
import type { PluginSettings } from '../settings.ts';
import type { SyncStrategy, World } from '../world.ts';
import { courier } from './courier.ts';
import { Unruly } from './unruly.ts';
import { type Release, type WitnessHooks, witness } from './witness.ts';

/** Higher than any id that clients generate. */
const FIRST_NOTE = 1_000_000_000;

/** The releases of the `witness` sync strategy, which compares replicas. */
const RELEASES: readonly Release[] = [
  { name: 'witness', min: 1, max: 1 },
  { name: 'witness', min: 1, max: 2 },
  { name: 'witness', min: 1, max: 2, isBlind: true },
];
/** Incompatible releases. The first shares no protocol version with `RELEASES[0]`, and the second has a different name. */
const LATER_RELEASES: readonly Release[] = [
  { name: 'witness', min: 2, max: 2 },
  { name: 'witness-2', min: 2, max: 2 },
];

/** Adds two third-party sync strategies to the built-in ones. Any of them may misbehave on some nodes. */
export class Plugins {
  readonly #world: World;
  readonly #settings: PluginSettings;
  readonly #unruly = new Map<string, Unruly>();
  /** The nodes whose state was wrong at one of the entries that the `witness` sync strategy writes to the log to compare replicas. */
  readonly #wrong = new Set<string>();
  readonly #random: SimRandom;
  #notes = 0;

  constructor(world: World, settings: PluginSettings) {
    this.#world = world;
    this.#random = new SimRandom(`plugins of ${world.settings.seed}`);
    this.#settings = settings;
  }

  /** Returns all of a node's strategies, in the order in which they are tried. */
  with(own: readonly SyncStrategy[], member: Member | null): readonly SyncStrategy[] {
    // If the sync strategies are composed into one, a single strategy that is incompatible with a peer would keep all the others from
    // using that peer.
    const isComposed = this.#world.settings.checkpoints?.auto === true;
    const releases = isComposed ? RELEASES : [...RELEASES, ...LATER_RELEASES];
    const others = [
      courier(),
      witness(this.#hooksOf(member), this.#random.pick(releases)),
    ] as unknown as readonly SyncStrategy[];
    const all = this.#settings.first ? [...others, ...own] : [...own, ...others];
    return member === null ? all : all.map((way) => this.of(member.id).of(way));
  }

  /** Returns the object that makes a node's sync strategies misbehave. */
  of(id: string): Unruly {
    const known = this.#unruly.get(id);
    if (known !== undefined) return known;
    const made = new Unruly({
      random: new SimRandom(`unruly ${id} ${this.#world.settings.seed}`),
      framer: () => {
        const cluster = this.#world.member(id).live?.status().cluster ?? null;
        return cluster === null ? null : new Framer(cluster, nodeHasher);
      },
      violated: (what) =>
        this.#world.truth.violate('forbidden calls of a session are refused', `${id}: ${what}`),
    });
    this.#unruly.set(id, made);
    return made;
  }

  /** True if any node's sync providers are misbehaving. */
  get serveBadly(): boolean {
    return [...this.#unruly.values()].some(({ misbehavior }) => misbehavior === 'serves badly');
  }

  #hooksOf(member: Member | null): WitnessHooks {
    const { truth, settings } = this.#world;
    return {
      marked: () => {
        if (member !== null && truth.checkpoints.flipped.includes(member.id)) this.#wrong.add(member.id);
      },
      differs: (peer, index) => {
        // States may differ in runs with poison commands. A node that has applied a command which the others skip has a different state
        // until it reaches the skip entry.
        const isExcused = settings.poison !== undefined || member === null;
        if (isExcused || this.#wrong.has(member.id) || this.#wrong.has(peer)) return;
        truth.violate('replicas are equal at every mark', `${member.id} and ${peer} differ at ${index}`);
      },
      noteOf: (marks): KvCommand => {
        this.#notes += 1;
        const id = FIRST_NOTE + this.#notes;
        return { id, op: 'set', key: 'marks', value: `${marks}`, expected: null, more: 0 };
      },
    };
  }
}
