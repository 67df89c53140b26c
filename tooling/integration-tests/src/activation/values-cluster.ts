import { autoSync } from '@smalti/auto-sync';
import { type ApplyContext, compareBytes, RejectCommand } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import {
  type DefinedMachine,
  defineMachine,
  defineService,
  type MachineCommand,
  type MachineMap,
  type MachineQuery,
  mapOf,
  valueCodec,
} from '@smalti/machine';
import { orderedValueCodec } from '@smalti/machine/internal';
import { snapshotSync } from '@smalti/snapshot-sync';
import { check } from '../scripted-cluster.ts';
import { type JoinExtras, SimCluster } from '../sim-cluster.ts';

/** JavaScript lists the numeric keys in another order than a sort does. */
const KEYS = ['9', '10', 'a', 'b', 'z'];
const SECRET = 'secret row ';

/** `json` is the text of `value`, as its caller has made it. */
type Sample = { readonly value: object; readonly json: string };
type Claim = { readonly key: string; readonly code: string | Uint8Array };
/** A logged command has the keys that it writes, unless every replica runs its handler. */
type Logged = MachineCommand & { readonly keys?: readonly [string, string | undefined][] };

const BASE = {
  name: 'test/values',
  state: { rows: mapOf<Sample>() },
  commands: {
    put({ rows }: { rows: MachineMap<Sample> }, { value, json }: Sample) {
      rows.set('row', { value, json });
      return { value, json };
    },
  },
};
const baseMachine = defineMachine(BASE);
const switchingService = defineService({ ...BASE, version: 2, logWritesSince: 2 });

/** The older code has no index, so it stores values that the index cannot compare. */
function defineValues(isOld: boolean) {
  const codes = mapOf<{ code: string }>();
  return defineService({
    name: BASE.name,
    state: { ...BASE.state, codes: isOld ? codes : codes.unique('byCode', ['code']) },
    commands: {
      ...BASE.commands,
      plan: (_, { value, json }: Sample, { schedule }) => schedule('task', 10, 'put', { value, json }),
      /** Returns true if the unique index must refuse the write. */
      claim({ codes }, { key, code }: Claim) {
        const isChanged = JSON.stringify(codes.get(key)?.code) !== JSON.stringify(code);
        codes.set(key, { code: code as string });
        return !isOld && isChanged && typeof code !== 'string';
      },
    },
  });
}
const [oldService, newService] = [defineValues(true), defineValues(false)];

function hasSortedKeys(bytes: Uint8Array): boolean {
  return compareBytes(bytes, valueCodec.encode(orderedValueCodec.decode(bytes))) === 0;
}

/**
 * A cluster whose nodes run either the older or the newer code of a service. A command of `defineMachine`
 * must have a result with sorted keys, and a command of a service must keep the caller's order. A unique
 * index must admit no bytes, and name no row.
 */
export class ValuesCluster extends SimCluster<MachineCommand, MachineQuery, unknown, DefinedMachine> {
  /** The kinds of events that have occurred. */
  readonly seen = new Set<string>();
  /**
   * If true, the older code uses `defineMachine`, so every replica runs the handlers until all are upgraded.
   */
  readonly #switches: boolean;
  readonly #problems: string[] = [];
  /** The nodes that run the older code from their next start. */
  readonly oldIds = new Set(this.ids);
  /** No entry after this log index may come from a call in the form of `defineMachine`. */
  switchedAfter: number;
  #bootingId = '';

  constructor(seed: number, switches: boolean) {
    super({
      seed,
      size: 3,
      join: { timing: { heartbeatMs: 50, electionMinMs: 250, electionMaxMs: 500 } },
      sync: () => [autoSync([snapshotSync(), logReplay()])],
      // Without a checkpoint, a restarted node knows nothing of the switch.
      checkpoints: { everyEntries: seed % 2 === 0 ? 20 : 1_000_000, keepBytes: 0 },
      machine: () => this.#createMachine(this.oldIds.has(this.#bootingId)),
    });
    this.#switches = switches;
    this.switchedAfter = switches ? Number.POSITIVE_INFINITY : 0;
  }

  override launch(id: string, join: JoinExtras = {}, address = id) {
    this.#bootingId = id;
    return super.launch(id, join, address);
  }

  /** The node sends a command before it has applied its log. */
  async restartAs(id: string, release: 'old' | 'new'): Promise<void> {
    this.crash(id);
    if (release === 'old') this.oldIds.add(id);
    else this.oldIds.delete(id);
    (await this.boot(id)).group.submit(this.#drawCommand(id), () => {});
  }

  /** Sends random commands through random nodes, and throws at the first broken rule. */
  async load(count: number): Promise<void> {
    for (let left = count; left > 0; left--) {
      const { id, group } = this.sim.random.pick(this.running);
      group.submit(this.#drawCommand(id), () => {});
      await this.sim.runFor(this.sim.random.below(40));
      check(this.#problems.length === 0, `${this.#problems[0]}`);
      check(group.status().checkpoints?.diverged == null, `${id} has diverged`);
    }
  }

  #drawCommand(id: string): MachineCommand {
    const { random } = this.sim;
    const isOld = this.oldIds.has(id);
    const drawn = Object.fromEntries(KEYS.map(() => [random.pick(KEYS), 1]));
    const value = isOld ? (valueCodec.decode(valueCodec.encode(drawn)) as object) : drawn;
    const sample = isOld ? { json: JSON.stringify(value), value } : { value, json: JSON.stringify(value) };
    if (this.#switches)
      return isOld ? baseMachine.command('put', sample) : switchingService.command('put', sample);
    if (random.chance(0.6)) return newService.command(random.pick(['put', 'plan'] as const), sample);
    const number = random.below(3);
    const code = random.chance(0.7) ? Uint8Array.of(number) : String(number);
    return newService.command('claim', { code, key: SECRET + random.below(12) });
  }

  #createMachine(isOld: boolean): DefinedMachine {
    const [older, newer] = this.#switches ? [baseMachine, switchingService] : [oldService, newService];
    const machine = isOld ? older() : newer();
    const apply = machine.apply.bind(machine);
    machine.apply = (command, context) => {
      try {
        const result = apply(command, context);
        this.#checkEntry(command, machine.results.encode(result), context);
        return result;
      } catch (error) {
        if (error instanceof RejectCommand) this.#checkRejection(error);
        throw error;
      }
    };
    return machine;
  }

  #checkEntry({ keys }: Logged, result: Uint8Array, { at }: ApplyContext): void {
    const values: [subject: string, bytes: Uint8Array][] = [['a result', result]];
    for (const [key, stored] of keys ?? []) {
      if (stored === undefined) continue;
      const row = Buffer.from(stored, 'latin1');
      values.push(['a row', row]);
      if (key.startsWith('@tasks\0'))
        for (const field of Object.values(orderedValueCodec.decode(row) as object))
          if (field instanceof Uint8Array) values.push(["a task's input", field]);
    }
    const isSwitched = at.index > this.switchedAfter;
    if (keys === undefined && isSwitched)
      this.#problems.push(`entry ${at.index} has the form of defineMachine`);
    if (keys === undefined && !hasSortedKeys(result))
      this.#problems.push(`defineMachine stores other bytes for the result of entry ${at.index}`);
    if (isSwitched) for (const [subject, bytes] of values) this.#checkOrder(subject, bytes);
    if (valueCodec.encode(true)[0] === result[0] && keys?.some(([key]) => key.includes(SECRET)))
      this.#problems.push(`entry ${at.index} gives a unique index bytes`);
  }

  #checkOrder(subject: string, bytes: Uint8Array): void {
    if (!hasSortedKeys(bytes)) this.seen.add(`${subject} with its own order`);
    const { value, json } = Object(orderedValueCodec.decode(bytes)) as Partial<Sample>;
    if (json !== undefined && JSON.stringify(value) !== json)
      this.#problems.push(`${subject} has lost the order of ${json}`);
  }

  #checkRejection({ reason, message }: RejectCommand): void {
    this.seen.add(reason);
    if (message.includes(SECRET)) this.#problems.push(`a rejection names a row: ${message}`);
  }
}
