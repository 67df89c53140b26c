import { type Entry, EntryKind, type Manifest, payloadOf } from '@smalti/core';
import type { CheckpointFormat } from '@smalti/core/checkpoint';
import { membersOf } from '@smalti/core/internal';
import type { CheckpointOptions } from '@smalti/raft';
import { decodeMarker } from '@smalti/raft/internal';
import type { Checker } from '../observe/checker.ts';
import { CONVERSION_POINTS } from './crash-points.ts';
import type { Member } from './member.ts';
import type { FormatSwitchSettings } from './settings.ts';
import type { World } from './world.ts';

/** This text sorts after every hexadecimal key. */
const END_FRONTIER = 'the end';

function frontierOf({ version, unconverted }: CheckpointFormat): string {
  return version === 1 ? '' : (unconverted?.fromKey ?? END_FRONTIER);
}

/**
 * Runs and checks a rolling upgrade to checkpoint format 2. An old program has a store that lacks that
 * format. The conversion may start only when every member has been upgraded, and the frontier of agreed
 * checkpoints never moves back.
 */
export class FormatSwitch implements Checker {
  readonly name = 'the checkpoint format advances, and only when every member supports it';
  /** The number of crashes from {@link armCrashes} whose nodes have not restarted yet. */
  pendingCrashes = 0;
  readonly #world: World;
  readonly #settings: FormatSwitchSettings;
  readonly #upgraded = new Set<string>();
  /** A leader cannot know that a member was rolled back until it notices the end of their connection. */
  readonly #everUpgraded = new Set<string>();
  /** The indexes of the markers whose frontier was ahead of the agreed one. */
  readonly #steps = new Set<number>();
  #agreed = { index: 0, frontier: '' };

  constructor(world: World, settings: FormatSwitchSettings) {
    this.#world = world;
    this.#settings = settings;
  }

  /** Adapts the options of a starting node to its program. */
  optionsFor({ id }: Member, options: CheckpointOptions): CheckpointOptions {
    if (!this.#upgraded.has(id)) return { ...options, store: { ...options.store, checkpointVersion: 1 } };
    const { format: _, ...others } = options;
    const { format } = this.#settings;
    return format === null ? others : { ...others, format };
  }

  /**
   * Restarts a node with the new or the old program. Returns false if it has that program, or if it is too
   * late for a rollback.
   */
  deploy(member: Member, isUpgrade: boolean): boolean {
    const { id } = member;
    if (this.#upgraded.has(id) === isUpgrade || (!isUpgrade && this.hasStarted)) return false;
    if (isUpgrade) for (const nodes of [this.#upgraded, this.#everUpgraded]) nodes.add(id);
    else this.#upgraded.delete(id);
    if (member.condition !== 'down') {
      this.#world.kill(member);
      this.#world.bootAfter(member, 0);
    }
    return true;
  }

  upgradeAll(): void {
    for (const member of this.#world.members) this.deploy(member, true);
  }

  /**
   * A rolling upgrade leaves the leadership with the last old node, but only an upgraded leader could start
   * the conversion too early.
   */
  restartOldLeader(): void {
    const { leader } = this.#world;
    if (leader != null && !this.#upgraded.has(leader.id)) this.#world.restart(leader);
  }

  /** Crashes the next paged node that reaches each of the `CONVERSION_POINTS`. */
  armCrashes(): void {
    const { crashPoints, random, sim } = this.#world;
    this.pendingCrashes = CONVERSION_POINTS.length;
    for (const point of CONVERSION_POINTS)
      crashPoints.atPaging(point, random.pick(['power loss', 'kill'] as const), (member) =>
        sim.schedule(random.between(20, 1_000), 'restart', () => {
          this.pendingCrashes -= 1;
          this.#world.boot(member);
        }),
      );
  }

  /** True once a node has written a marker of format 2. */
  get hasStarted(): boolean {
    return this.#steps.size > 0;
  }

  /** Returns true if the checkpoint at this index converts a part of the state. */
  isStep(index: number | undefined): boolean {
    return index !== undefined && this.#steps.has(index);
  }

  /**
   * Returns true once the conversion has ended, or if it rightly waits: for a member that is lost, or because
   * no member pages.
   */
  isSettled(): boolean {
    if (this.#agreed.frontier === END_FRONTIER) return true;
    const { leader, oracle } = this.#world;
    const configuration = leader && oracle.mirror(leader.id).configuration;
    if (configuration == null) return false;
    const members = membersOf(configuration).map(({ id }) => this.#world.member(id));
    if (members.some(({ lost, notStarted }) => lost || notStarted)) return true;
    // Without the autopilot, the incarnation on a lost disk stays a member until an operator removes it.
    if (members.length > new Set(members).size && !this.#world.settings.autopilot) return true;
    return this.#settings.format === null && members.every(({ paged }) => paged === null);
  }

  readonly wrote = (node: string, { entries = [] }: { readonly entries?: readonly Entry[] }): void => {
    for (const entry of entries) {
      if (entry.kind !== EntryKind.marker) continue;
      if (frontierOf(decodeMarker(payloadOf(entry)).format) <= this.#agreed.frontier) continue;
      if (!this.hasStarted) this.#onFirstStep(node, entry);
      this.#steps.add(entry.index);
    }
  };

  readonly checkpointStored = (node: string, { anchor: { index }, root, agreed }: Manifest): void => {
    const { oracle } = this.#world;
    const header = oracle.checkpoints.headers.get(root);
    if (!agreed || index <= this.#agreed.index || header === undefined) return;
    const [before, frontier] = [this.#agreed.frontier, frontierOf(header.format)];
    this.#agreed = { index, frontier };
    if (frontier < before)
      oracle.violate(
        this.name,
        `the frontier of ${node} falls from "${before}" to "${frontier}" at ${index}`,
      );
    if (frontier > before)
      this.#world.count(frontier === END_FRONTIER ? 'conversion ended' : 'conversion step');
  };

  #onFirstStep(node: string, { index }: Entry): void {
    const { oracle, sim } = this.#world;
    const configuration = oracle.mirror(node).configurationAt(index);
    const old = configuration && membersOf(configuration).find(({ id }) => !this.#everUpgraded.has(id));
    if (old != null) oracle.violate(this.name, `${node} writes a marker of format 2, which ${old.id} lacks`);
    // A real node of an older release is refused from here on, until its operator upgrades it.
    sim.schedule(0, 'the remaining nodes are upgraded', () => this.upgradeAll());
  }
}
