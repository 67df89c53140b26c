import type { SmaltiError } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { Group, JoinOptions, SmaltiNode } from '@smalti/raft';
import { type KvCommand, KvMachine, type KvResult } from './kv-machine.ts';
import type { Member } from './member.ts';
import { TIMING } from './settings.ts';
import type { World } from './world.ts';

type KvGroup = Group<KvCommand, string, KvResult>;

/** The key of the second, mostly idle group, which differs from the main group's. */
export const IDLE_GROUP_KEY = new TextEncoder().encode('the key of the quiet group');

const KEY = 'quiet';
const TIMEOUT_MS = 1_500;

/**
 * A second, mostly idle group on the initial members. Its entries pin old segments of the shared log, which
 * forces the store to rewrite them. Also, every per-node component has to serve two groups. All writes go to
 * one string, so that lost and duplicated writes are visible.
 */
export class IdleGroup {
  readonly #world: World;
  readonly #groups = new Map<string, KvGroup>();
  /** Whether each write was reported to its client as applied, by write number. */
  readonly #outcomes = new Map<number, boolean>();
  /** The nodes that have returned the string at the end of the run. */
  readonly #checkedNodes = new Set<string>();
  #askedAt = 0;
  #lastWriteNumber = 0;

  constructor(world: World) {
    this.#world = world;
    world.onEnd(({ id }) => this.#groups.delete(id));
  }

  /** Joins the node to the idle group. */
  async join(member: Member, node: SmaltiNode, initialIds: readonly string[]): Promise<void> {
    const { process } = member.sim;
    const group = await node.join({
      keys: [IDLE_GROUP_KEY],
      machine: new KvMachine(
        () => {},
        () => {},
      ),
      sync: [logReplay()] as readonly unknown[] as JoinOptions<KvCommand, string, KvResult>['sync'],
      peers: Object.fromEntries(initialIds.map((each) => [each, each])),
      bootstrap: member.id === initialIds[0],
      policy: null,
      timing: TIMING,
    });
    if (member.sim.process === process && process.alive) this.#groups.set(member.id, group);
  }

  /** Makes a small write through a random node. */
  write(): void {
    const group = this.#groups.get(this.#world.random.pick(this.#world.members).id);
    if (group === undefined) return;
    this.#lastWriteNumber += 1;
    const id = this.#lastWriteNumber;
    const command: KvCommand = { id, op: 'append', key: KEY, value: `${id}.`, expected: null, more: 0 };
    group.execute(command, { timeoutMs: TIMEOUT_MS }).then(
      () => this.#outcomes.set(id, true),
      ({ outcome }: SmaltiError) => {
        if (outcome === 'not-applied') this.#outcomes.set(id, false);
      },
    );
  }

  /** Polled after the cluster has healed. True once all nodes have returned their state. */
  get isVerified(): boolean {
    const { now } = this.#world.sim;
    const left = [...this.#groups].filter(([id]) => !this.#checkedNodes.has(id));
    if (left.length === 0) return true;
    if (now < this.#askedAt + TIMEOUT_MS) return false;
    this.#askedAt = now;
    for (const [id, group] of left) {
      group.ask(
        KEY,
        (_, answer) => {
          if (answer !== null) this.#checkState(id, answer.result.value ?? '');
        },
        { timeoutMs: TIMEOUT_MS },
      );
    }
    return false;
  }

  #checkState(id: string, text: string): void {
    this.#checkedNodes.add(id);
    const there = text.split('.').slice(0, -1).map(Number);
    const wrong = [
      ...there.filter((number, i) => there.indexOf(number) !== i || this.#outcomes.get(number) === false),
      ...[...this.#outcomes].flatMap(([number, applied]) =>
        applied && !there.includes(number) ? [number] : [],
      ),
    ];
    if (wrong.length > 0)
      this.#world.oracle.violate(
        'a quiet group keeps its data',
        `${id} shows ${text}, which is wrong about ${wrong.join(', ')}`,
      );
  }
}
