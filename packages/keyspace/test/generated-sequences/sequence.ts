import { SimRandom } from '@smalti/simulator';
import type {
  KvCommand,
  KvCondition,
  KvMachine,
  KvPlainCommand,
  KvQuery,
  KvResult,
} from '../../src/index.ts';
import { kvCommands, kvQueries } from '../../src/machine/codecs.ts';
import { demandsOf } from '../../src/machine/demands.ts';
import { guardConditions } from '../../src/machine/key-watch.ts';
import { isQueryOpcode, operationOf } from '../../src/machine/operations.ts';
import type { KvStep } from '../../src/machine/types.ts';
import { FAMILIES, GENERATORS, type Op } from './generators.ts';
import { database, key, record, Source, text, type Value } from './values.ts';

/**
 * One log entry: a command, or a tick that may record a jump of group time or a new lead over the calendar.
 */
export interface Entry {
  readonly context: {
    readonly time: number;
    readonly at: { readonly index: number };
    readonly version: number;
  };
  readonly command: KvCommand | null;
  readonly jumpMs: number;
  readonly leadMs?: number;
}

export const AMPLE_LIMITS = { work: 400_000, allowance: 2 ** 40, spare: 0 };
const TIGHT_LIMITS = { work: 20, allowance: 600, spare: 600 };

const ALL_OPS = Object.keys(GENERATORS) as Op[];
const QUERIES = ALL_OPS.filter(isQuery);
const COMMANDS = ALL_OPS.filter((op) => !isQuery(op));
const SCRIPT_WRITES = COMMANDS.filter(isScriptStep);

export function isQuery(op: string): boolean {
  return isQueryOpcode(operationOf(op).number);
}

export function isStep(op: string): boolean {
  return op !== 'transaction' && operationOf(op).allowedInTransaction !== false;
}

/** Returns true for an operation that a script can issue. */
export function isScriptStep(op: string): boolean {
  return isStep(op) && op !== 'eval' && op !== 'effects';
}

/**
 * Generates the log of one run. A run uses only a small random subset of the operations (swarm testing), so
 * that rare operations meet and are not undone by the others.
 */
export class Sequence {
  readonly source: Source;
  readonly #machine: KvMachine;
  readonly #commands: readonly Op[];
  readonly #queries: readonly Op[];
  /** Conditions that held earlier in the run. */
  readonly #conditions: KvCondition[] = [];

  /** @param leading is the operation that the run uses most. */
  constructor(leading: Op, seed: number, machine: KvMachine) {
    const random = new SimRandom(`${leading} ${seed}`);
    this.source = new Source(
      random,
      () => this.#randomOperation(random.pick(SCRIPT_WRITES)) as KvPlainCommand,
    );
    this.#machine = machine;
    const other = random.chance(0.3) ? random.pick(COMMANDS) : leading;
    const share = random.pick([0.3, 0.6, 1]);
    const chosen = FAMILIES.filter(([family]) => leading in family || other in family).flatMap(
      ([family, creators]) => [
        ...creators,
        ...(Object.keys(family) as Op[]).filter(() => random.chance(share)),
      ],
    );
    const ops = [leading, leading, other, ...chosen];
    this.#commands = ops.filter((op) => !isQuery(op));
    this.#queries = [...ops.filter(isQuery), random.pick(QUERIES)];
  }

  next(): Entry {
    const { source } = this;
    const { random } = source;
    const jumpMs = random.chance(0.02) ? 20_000 : 0;
    source.time += jumpMs + random.pick([0, 0, 0, 1, 1, 40, 500]);
    source.index += 1;
    const context = { time: source.time, at: { index: source.index }, version: this.#machine.version };
    if (jumpMs > 0 || random.chance(0.03)) return { context, command: null, jumpMs };
    if (random.chance(0.02)) {
      source.leadMs = random.pick([0, 200, 86_400_000]);
      return { context, command: null, jumpMs, leadMs: source.leadMs };
    }
    source.due = this.#machine.dueSchedules(Number.POSITIVE_INFINITY, 1).due[0] ?? source.due;
    source.unneededRun = this.#machine.unneededResults(null).runs[0]?.run ?? source.unneededRun;
    const command = random.chance(0.15)
      ? this.#randomTransaction()
      : this.#randomOperation(random.pick(this.#commands));
    return {
      context,
      command: kvCommands.decode(kvCommands.encode(this.#withLimits(command as KvCommand))),
      jumpMs,
    };
  }

  query(): KvQuery {
    const query = this.#randomOperation(this.source.random.pick(this.#queries));
    return kvQueries.decode(kvQueries.encode(query as KvQuery));
  }

  /** Remembers the ids, tokens and conditions that later operations may use. */
  learn(command: KvCommand, result: KvResult): void {
    const { source } = this;
    source.learn('name' in command ? command.name : '', result);
    if (command.op === 'guard') this.#conditions.push(...guardConditions(command.keys, result, command.db));
    const member = source.random.chance(0.3) ? text(source) : undefined;
    if (source.random.chance(0.2))
      this.#conditions.push(this.#machine.conditionOn(key(source), member, database(source)));
  }

  #randomOperation(op: Op): KvStep {
    const { source } = this;
    source.chooseLease();
    const fields = record(GENERATORS[op] as Record<string, Value<unknown>>)(source);
    // Locks, queues and rate limiters belong to no database.
    return { op, ...fields, db: 'name' in fields ? 0 : database(source) } as KvStep;
  }

  #randomTransaction(): KvCommand {
    const { random } = this.source;
    const ops = Array.from({ length: 1 + random.below(3) }, () =>
      random.pick(random.chance(0.7) ? this.#commands : this.#queries),
    );
    return {
      op: 'transaction',
      conditions: this.#conditions.slice(-2).filter(() => random.chance(0.4)),
      steps: ops.filter(isStep).map((op) => this.#randomOperation(op)),
      ...(random.chance(0.5) ? { whole: true } : {}),
    };
  }

  /** Adds limits to a command whose cost depends on the state, as the gateway does. */
  #withLimits(command: KvCommand): KvCommand {
    if (!demandsOf(command).dependsOnState) return command;
    const limits = this.source.random.chance(0.1) ? TIGHT_LIMITS : AMPLE_LIMITS;
    return { ...command, limits: { ...limits, spent: this.#machine.spentBytes } };
  }
}

export function apply(machine: KvMachine, { command, context, jumpMs, leadMs }: Entry): KvResult | null {
  if (command !== null) return machine.apply(command, context);
  if (jumpMs > 0) machine.timeJumped(jumpMs, context);
  if (leadMs !== undefined) machine.setCalendarLead(leadMs, context);
  machine.tick(context);
  return null;
}
