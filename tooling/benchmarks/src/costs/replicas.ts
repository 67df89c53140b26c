import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  type Command,
  type Result,
  START_TIME,
  type TypedWorkload,
  type Words,
  type Workload,
} from './workloads.ts';

/** A client sends this many requests at once. */
const PIPELINE_REQUESTS = 16;
/** The server puts a pipeline of these operations into one log entry. */
const BATCHED_OPS = new Set(['set', 'hset', 'hincrby', 'zadd', 'xadd']);
const COMMAND_LIMITS = { work: 400_000, allowance: 2 ** 32, spent: 0, spare: 2 ** 28 };
const FORK_LIMITS = { maxCommandBytes: 1024 * 1024, maxMs: 60_000 };
/** This is the machine version that every build to compare can apply. */
const MACHINE_VERSION = 4;

/* The meter loads any checkout by its path, so these types state what it needs of every build. */
type Context = { readonly time: number; readonly at: { readonly index: number }; readonly version: number };

interface Machine {
  readonly version: number;
  readonly commands: { encode(command: Command): Uint8Array; decode(bytes: Uint8Array): Command };
  apply(command: Command, context: Context): Result & { readonly values?: readonly string[] };
  keepRecentChanges(): void;
}

interface Preparer {
  isReady(loaded: () => void): boolean;
  wants(command: Uint8Array): boolean;
  fork(limits: typeof FORK_LIMITS): {
    prepare(command: Command, context: Context): { readonly command: Command };
    close(): void;
  };
}

/** The modules of a built checkout that the meter runs. */
export interface LoadedBuild {
  readonly KvMachine: new () => Machine;
  readonly ScriptPreparer: new (deps: object) => Preparer;
  readonly TABLE: ReadonlyMap<string, { run(call: object): string | null }>;
  readonly engine: object;
  demandsOf(command: Command): { readonly dependsOnState: boolean };
}

export async function loadBuild(root: string): Promise<LoadedBuild> {
  const load = (path: string) => import(pathToFileURL(join(root, 'packages', path)).href);
  const { LuaEngine } = await load('server/dist/scripts/lua-engine.js');
  const { TABLE } = await load('server/dist/resp/commands/table.js');
  const { KvMachine } = await load('keyspace/dist/index.js');
  const { ScriptPreparer } = await load('keyspace/dist/machine/scripts/preparer.js');
  const { demandsOf } = await load('keyspace/dist/machine/demands.js');
  return { KvMachine, ScriptPreparer, demandsOf, TABLE, engine: new LuaEngine(console) };
}

/** The requests of one pass, and the machine version at which they run. */
export interface Pass {
  readonly setup: readonly Words[];
  readonly requests: readonly (Words | Command)[];
  readonly version?: number;
}

export function preparePass(build: LoadedBuild, workload: Workload | TypedWorkload, count: number): Pass {
  if ('perform' in workload) return recordPass(build, workload, count);
  const requests = Array.from({ length: count }, (_, number) => workload.requests(number)).flat();
  return { setup: workload.setup(count), requests };
}

/** Performs a workload, and returns its commands. Another replica gives them the same results. */
function recordPass(build: LoadedBuild, workload: TypedWorkload, count: number): Pass {
  const { version } = new build.KvMachine();
  const [replica, requests] = [new Follower(build, version), [] as Command[]];
  workload.perform(count, (command) =>
    replica.machine.apply(command, replica.contextOf(requests.push(command))),
  );
  return { setup: [], requests, version };
}

/** A state machine that decodes and applies log entries. */
export class Follower {
  readonly machine: Machine;
  readonly #machineVersion: number;
  #index = 0;

  constructor(build: LoadedBuild, version = MACHINE_VERSION) {
    this.#machineVersion = version;
    this.machine = new build.KvMachine();
    this.machine.keepRecentChanges();
  }

  /** Returns the context of the entry that is `ahead` entries after the last applied one. */
  contextOf(ahead: number): Context {
    const index = this.#index + ahead;
    return { time: START_TIME + (index >> 4), at: { index }, version: this.#machineVersion };
  }

  /** @throws Error if a command fails, because its cost would then mean nothing. */
  apply(entries: readonly Uint8Array[]): void {
    for (const entry of entries) {
      const result = this.machine.apply(this.machine.commands.decode(entry), this.contextOf(1));
      this.#index++;
      // A script of BullMQ reports a failure with a negative integer.
      const reply = result.values?.[0] ?? '';
      if (result.kind === 'error' || result.results?.[0]?.kind === 'error' || /^:?-/.test(reply))
        throw new Error(`entry ${this.#index} failed: ${JSON.stringify(result)}`);
    }
  }
}

/**
 * Does a leader's work on requests, without Raft and sockets: it parses, encodes and checks them, runs their
 * scripts and applies them.
 */
export class Leader {
  readonly #build: LoadedBuild;
  readonly #replica: Follower;
  readonly #preparer: Preparer;
  readonly #connection = { db: 0, protocol: 2, server: {} };

  private constructor(build: LoadedBuild, version?: number) {
    this.#build = build;
    this.#replica = new Follower(build, version);
    const { machine } = this.#replica;
    this.#preparer = new build.ScriptPreparer({
      machine,
      loadEngine: async () => build.engine,
      now: () => 0,
    });
  }

  static start(build: LoadedBuild, version?: number): Promise<Leader> {
    const leader = new Leader(build, version);
    return new Promise((resolve) => leader.#preparer.isReady(() => resolve(leader)));
  }

  /** Runs the requests, and returns their log entries. */
  serve(requests: Pass['requests']): Uint8Array[] {
    const log: Uint8Array[] = [];
    for (let at = 0; at < requests.length; at += PIPELINE_REQUESTS) {
      const entries = this.#propose(
        requests
          .slice(at, at + PIPELINE_REQUESTS)
          .map((each) => this.#withLimits('op' in each ? each : this.#parse(each))),
      );
      this.#replica.apply(entries);
      log.push(...entries);
    }
    return log;
  }

  #parse(words: Words): Command {
    const steps: Command[] = [];
    const call = { words, connection: this.#connection, collect: (step: Command) => steps.push(step) };
    const reply = this.#build.TABLE.get(words[0]?.toLowerCase() ?? '')?.run(call);
    const [command] = steps;
    if (command === undefined) throw new Error(`${words[0]} was refused: ${reply}`);
    return command;
  }

  #withLimits(command: Command): Command {
    return this.#build.demandsOf(command).dependsOnState
      ? ({ ...command, limits: COMMAND_LIMITS } as Command)
      : command;
  }

  #propose(steps: readonly Command[]): Uint8Array[] {
    const { commands } = this.#replica.machine;
    const batch = { op: 'transaction', conditions: [], steps };
    const entries = (steps.every(({ op }) => BATCHED_OPS.has(op)) ? [batch] : steps).map((each) =>
      commands.encode(each),
    );
    // A leader decodes each command before it logs the command, and does so again with a script's effects.
    const decoded = entries.map((entry) => commands.decode(entry));
    if (!entries.some((entry) => this.#preparer.wants(entry))) return entries;
    const fork = this.#preparer.fork(FORK_LIMITS);
    const prepared = decoded.map((command, at) =>
      commands.encode(fork.prepare(command, this.#replica.contextOf(at + 1)).command),
    );
    fork.close();
    for (const entry of prepared) commands.decode(entry);
    return prepared;
  }
}
