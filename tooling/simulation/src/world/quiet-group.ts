import type { SmaltiError } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { Group, JoinOptions, SmaltiNode } from '@smalti/raft';
import { type KvCommand, KvMachine, type KvResult } from './kv-machine.ts';
import type { Member } from './member.ts';
import { TIMING } from './settings.ts';
import type { World } from './world.ts';

type Quiet = Group<KvCommand, string, KvResult>;

/** Of the group; the other one has another. */
export const QUIET_KEY = new TextEncoder().encode('the key of the quiet group');

const KEY = 'quiet';
const TIMEOUT_MS = 1_500;

/**
 * Another group on the nodes that found the cluster, in which little happens. It needs old segments of the log that both
 * share, so that the store has to write its entries again, and everything that a node has once serves two groups. One text
 * has all that was ever written, so that it can be told what is missing, or there twice.
 */
export class QuietGroup {
  readonly #world: World;
  readonly #groups = new Map<string, Quiet>();
  /** By number, what clients were told: whether it was applied. */
  readonly #told = new Map<number, boolean>();
  /** Nodes that have shown the text, in the end. */
  readonly #seen = new Set<string>();
  #asked = 0;
  #last = 0;

  constructor(world: World) {
    this.#world = world;
    world.onEnd(({ id }) => this.#groups.delete(id));
  }

  /** The node takes part in it as well. */
  async join(member: Member, node: SmaltiNode, founders: readonly string[]): Promise<void> {
    const { process } = member.sim;
    const group = await node.join({
      keys: [QUIET_KEY],
      machine: new KvMachine(
        () => {},
        () => {},
      ),
      sync: [logReplay()] as readonly unknown[] as JoinOptions<KvCommand, string, KvResult>['sync'],
      peers: Object.fromEntries(founders.map((each) => [each, each])),
      bootstrap: member.id === founders[0],
      policy: null,
      timing: TIMING,
    });
    if (member.sim.process === process && process.alive) this.#groups.set(member.id, group);
  }

  /** Writes a little through some node. */
  write(): void {
    const group = this.#groups.get(this.#world.random.pick(this.#world.members).id);
    if (group === undefined) return;
    this.#last += 1;
    const id = this.#last;
    const command: KvCommand = { id, op: 'append', key: KEY, value: `${id}.`, expected: null, more: 0 };
    group.execute(command, { timeoutMs: TIMEOUT_MS }).then(
      () => this.#told.set(id, true),
      ({ outcome }: SmaltiError) => {
        if (outcome === 'not-applied') this.#told.set(id, false);
      },
    );
  }

  /** To be asked again and again when everything has healed: true when all nodes have shown what there is. */
  get isWhole(): boolean {
    const { now } = this.#world.sim;
    const left = [...this.#groups].filter(([id]) => !this.#seen.has(id));
    if (left.length === 0) return true;
    if (now < this.#asked + TIMEOUT_MS) return false;
    this.#asked = now;
    for (const [id, group] of left) {
      group.ask(
        KEY,
        (_, answer) => {
          if (answer !== null) this.#look(id, answer.result.value ?? '');
        },
        { timeoutMs: TIMEOUT_MS },
      );
    }
    return false;
  }

  #look(id: string, text: string): void {
    this.#seen.add(id);
    const there = text.split('.').slice(0, -1).map(Number);
    const wrong = [
      ...there.filter((number, i) => there.indexOf(number) !== i || this.#told.get(number) === false),
      ...[...this.#told].flatMap(([number, applied]) => (applied && !there.includes(number) ? [number] : [])),
    ];
    if (wrong.length > 0)
      this.#world.truth.violate(
        'a quiet group keeps what it has',
        `${id} shows ${text}, which is wrong about ${wrong.join(', ')}`,
      );
  }
}
