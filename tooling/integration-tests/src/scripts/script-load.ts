/**
 * The scripts, the load and the checks that the scripting scenarios share. A small engine stands in for Lua.
 */
import type { ApplyContext, SmaltiError } from '@smalti/core';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '@smalti/keyspace';
import type { ScriptEngine, ScriptHost } from '@smalti/keyspace/internal';
import type { GroupHandle } from '@smalti/raft';
import { check } from '../scripted-cluster.ts';
import type { WholeCluster } from '../whole-cluster.ts';

export type Cluster = WholeCluster<KvCommand, KvQuery, KvResult, KvMachine>;
/** @param slowRuns holds the id of a script for each time that it has started as a slow script. */
export type Scenario = (cluster: Cluster, slowRuns: readonly string[]) => Promise<void>;

export const SHA = 'counter';
const LEASE_MS = 15;
export const MAX_COMMAND_BYTES = 4_096;
const ELECTION_MS = 1_000;
const SLOW_SCRIPT_MS = 100;
/** How long a script that `is long` runs. */
export const LONG_SCRIPT_MS = 300;

/** How a script ends after it has incremented the counter. */
export type Ending =
  | 'returns'
  | 'fails'
  | 'loops'
  | 'is slow'
  | 'is long'
  | 'writes much'
  | 'writes too much'
  | 'works too much'
  | 'isolates its leader';
const ABORTED_ENDINGS: readonly Ending[] = ['loops', 'writes too much', 'works too much'];
const ENDINGS: readonly Ending[] = [
  'returns',
  'returns',
  'returns',
  'returns',
  'fails',
  'loops',
  'writes too much',
];

const LIMITS = { work: 1_000, allowance: 2 ** 40, spent: 0, spare: 0 };

export const script = (id: string, ending: Ending) =>
  ({ op: 'eval', mode: 'write', sha: SHA, source: null, keys: [], args: [id, ending] }) as const;
const setCommand = (key: string, value: string, expiry: number | 'never' = 'never') =>
  ({ op: 'set', key, value, expiry, when: 'always', get: false }) as const;

export function textAt(machine: KvMachine, key: string): string {
  const found = machine.query({ op: 'get', key });
  return (found.kind === 'value' && found.value) || '';
}

function digestOf(machine: KvMachine): string {
  return [
    machine.time,
    machine.leadMs,
    machine.memory,
    machine.spentBytes,
    textAt(machine, 'counter'),
    textAt(machine, 'lease'),
    textAt(machine, 'large'),
  ].join();
}

/**
 * Returns a machine that checks prepared entries, which hold the effects of a script. The leader runs each
 * script on a fork of its state. After applying the entry, each replica must have the same state as that
 * fork.
 */
export function checkedMachine(forkDigests: Map<string, string>, problems: string[]): KvMachine {
  const entryOf = ({ at }: ApplyContext) => `entry ${at.index} of term ${at.term}`;
  class Replica extends KvMachine {
    override apply(...args: Parameters<KvMachine['apply']>): KvResult {
      const result = super.apply(...args);
      const entry = entryOf(args[1] as ApplyContext);
      if ((forkDigests.get(entry) ?? digestOf(this)) !== digestOf(this))
        problems.push(`the fork differs from a replica at ${entry}`);
      return result;
    }

    override fork(): KvMachine {
      const fork = super.fork();
      const apply = fork.apply.bind(fork);
      // A script that hits a limit throws, and so leaves no digest.
      fork.apply = (command, context, evaluate) => {
        const result = apply(command, context, evaluate);
        if (evaluate !== undefined) forkDigests.set(entryOf(context as ApplyContext), digestOf(fork));
        return result;
      };
      const applyWithScripts = fork.applyWithScripts.bind(fork);
      fork.applyWithScripts = function* (command, context) {
        const result = yield* applyWithScripts(command, context);
        forkDigests.set(entryOf(context as ApplyContext), digestOf(fork));
        return result;
      };
      return fork;
    }
  }
  return new Replica();
}

/** Makes the writes of a script, and returns the new value of the counter. */
function applyScriptWrites(host: ScriptHost, id: string, ending: Ending): number {
  const count = Number(textAt(host.machine, 'counter')) + 1;
  host.run(setCommand('counter', String(count)));
  host.run({ op: 'incrby', key: id, delta: 1 });
  // Expiring keys make the leader keep writing tick entries.
  host.run(setCommand(`lease ${id}`, '', LEASE_MS));
  if (textAt(host.machine, 'lease') === '') host.run(setCommand('lease', id, LEASE_MS));
  if (ending === 'writes much') host.run(setCommand('large', ''.padEnd(3 * MAX_COMMAND_BYTES, `${count} `)));
  if (ending === 'writes too much') host.run(setCommand('large', 'x'.repeat(4 * MAX_COMMAND_BYTES)));
  if (ending === 'works too much') host.run({ op: 'del', keys: Array(LIMITS.work + 100).fill('') });
  return count;
}

/**
 * Returns an engine that runs slow scripts on virtual time, and adds their ids to `slowRuns` when they start.
 */
export function createPausableEngine(cluster: Cluster, leader: string, slowRuns: string[]): ScriptEngine {
  return {
    ...createEngine(cluster, leader),
    pausable: () => ({
      compile: () => null,
      *run({ args: [id = '', ending] }, host) {
        slowRuns.push(id);
        const count = applyScriptWrites(host, id, ending as Ending);
        const end =
          cluster.sim.now +
          (ending === 'loops' ? Number.POSITIVE_INFINITY : ending === 'is long' ? LONG_SCRIPT_MS : 0);
        for (; cluster.sim.now < end; host.checkTime()) yield;
        return `:${count}\r\n`;
      },
    }),
  };
}

/**
 * Returns the interpreter of the node `leader`. It cannot pause, so a script that exceeds the limits of a
 * round fails.
 */
export function createEngine(cluster: Cluster, leader: string): ScriptEngine {
  // Virtual time stands still within a round, so the node's clock is ahead by the time that its scripts have
  // spent, until the round ends.
  const { clock } = cluster.member(leader).node.ports;
  const now = clock.now.bind(clock);
  let roundMs = 0;
  clock.now = () => now() + roundMs;
  return {
    compile: () => null,
    run({ args: [id = '', ending] }, host) {
      const release = host.machine.release.bind(host.machine);
      host.machine.release = () => {
        roundMs = 0;
        release();
      };
      const count = applyScriptWrites(host, id, ending as Ending);
      if (ending === 'isolates its leader')
        for (const other of cluster.ids) if (other !== leader) cluster.sim.network.cut(leader, other);
      const before = roundMs;
      try {
        const isLong = ending === 'loops' || ending === 'is long';
        for (; isLong && roundMs < before + ELECTION_MS; roundMs++) host.checkTime();
      } finally {
        // The round gets this time back, so that only the fork's divergence ends it.
        roundMs = before;
      }
      if (ending === 'loops') cluster.problems.push('a script ran for a whole election timeout');
      if (ending === 'is slow') roundMs += SLOW_SCRIPT_MS;
      if (roundMs >= ELECTION_MS) cluster.problems.push('a round ran for a whole election timeout');
      return ending === 'fails' ? `-ERR ${count}\r\n` : `:${count}\r\n`;
    },
  };
}

/** A handle, and the counts that its commands have returned, in the order in which they were sent. */
interface Sender {
  readonly handle: GroupHandle<KvCommand, KvQuery, KvResult>;
  readonly counts: (number | undefined)[];
}

/**
 * Sends scripts, transactions and plain writes that all increment one counter, and checks the outcome of
 * each.
 */
export class Load {
  readonly #cluster: Cluster;
  readonly #returnedCounts = new Set<number>();
  /** For each script with a known outcome, how often it must have been applied. */
  readonly #expectedRuns = new Map<string, 0 | 1>();
  readonly #ids: string[] = [];
  readonly #endings: readonly Ending[];
  /** Two senders for each process. */
  readonly #senders = new Map<unknown, Sender[]>();
  timeouts = 0;

  constructor(cluster: Cluster, endings = ENDINGS) {
    this.#cluster = cluster;
    this.#endings = endings;
  }

  /** Sends a burst of commands from one node, in one event loop turn. */
  burst(): void {
    const { random } = this.#cluster.sim;
    const { id: node } = random.pick(this.#cluster.running);
    for (let left = 1 + random.below(8); left > 0; left--) {
      const [id, ending] = [`script ${this.#ids.length}`, random.pick(this.#endings)];
      this.#ids.push(id);
      const increment = { op: 'incrby', key: 'counter', delta: 1 } as const;
      const transaction = {
        op: 'transaction',
        conditions: [],
        steps: [increment, script(id, ending)],
      } as const;
      if (random.chance(0.25)) this.#send(node, increment, null);
      this.#send(node, random.chance(0.2) ? transaction : script(id, ending), { id, ending });
    }
  }

  /** Sends two transactions that are larger than an entry, one of them with a script. */
  sendOversized(): void {
    const { id: node } = this.#cluster.sim.random.pick(this.#cluster.running);
    const id = `script ${this.#ids.length}`;
    this.#ids.push(id);
    const padding = setCommand('padding', 'x'.repeat(2 * MAX_COMMAND_BYTES));
    const increment = { op: 'incrby', key: 'counter', delta: 1 } as const;
    this.#send(node, { op: 'transaction', conditions: [], steps: [padding, increment] }, null);
    const steps = [padding, script(id, 'returns')];
    this.#send(node, { op: 'transaction', conditions: [], steps }, { id, ending: 'returns' });
  }

  /**
   * Sends one script twice with the same client session and sequence number, immediately followed by another
   * script.
   */
  async sendDuplicate(): Promise<void> {
    const { sim, running } = this.#cluster;
    const { id: node, group } = sim.random.pick(running);
    const as = { session: await group.openSession(), sequence: 1 };
    const id = `script ${this.#ids.length}`;
    this.#ids.push(id);
    const first = await group.execute(script(id, 'returns'), { as });
    const again = group.execute(script(id, 'returns'), { as });
    this.#send(node, script(`after ${id}`, 'returns'), { id: `after ${id}`, ending: 'returns' });
    const second = await again;
    check(
      JSON.stringify(first.result) === JSON.stringify(second.result),
      'a resent script got another reply',
    );
  }

  async verify(): Promise<void> {
    const cluster = this.#cluster;
    await cluster.sleep(11_000);
    await cluster.converge();
    check(this.#returnedCounts.size > 20, 'hardly any script was acknowledged');
    for (const { counts } of [...this.#senders.values()].flat()) {
      const known = counts.filter((count) => count !== undefined);
      check(
        known.every((count, at) => count > (known[at - 1] ?? 0)),
        `a handle's commands were reordered: ${known}`,
      );
    }
    for (const { machine } of cluster.running) {
      for (const id of this.#ids) {
        const applied = Number(textAt(machine, id));
        const expected = this.#expectedRuns.get(id) ?? Math.min(applied, 1);
        check(applied === expected, `${id} was applied ${applied} times, and its reply says ${expected}`);
      }
    }
  }

  #send(node: string, command: KvCommand, run: { id: string; ending: Ending } | null): void {
    const { problems } = this.#cluster;
    const { group } = this.#cluster.member(node);
    const senders =
      this.#senders.get(group) ?? [0, 1].map((): Sender => ({ handle: group.handle(), counts: [] }));
    this.#senders.set(group, senders);
    const { handle, counts } = senders[this.#ids.length % 2] as Sender;
    const place = counts.push(undefined) - 1;
    const isStopped = run !== null && ABORTED_ENDINGS.includes(run.ending);
    const acknowledged = ({ result }: { result: KvResult }): void => {
      const message = result.kind === 'error' ? result.message : '';
      const hasWaited = message.includes('TRYAGAIN');
      if (hasWaited) this.timeouts += 1;
      if (run !== null) this.#expectedRuns.set(run.id, isStopped || hasWaited ? 0 : 1);
      if (hasWaited || (isStopped && message.includes('has no effect'))) return;
      for (const each of result.kind === 'results' ? result.results : [result]) {
        if (each.kind === 'ok') continue;
        const text =
          each.kind === 'values' ? each.values[0] : each.kind === 'integer' ? `:${each.value}\r\n` : '';
        const count = Number(/^(?::|-ERR )(\d+)\r\n$/.exec(text ?? '')?.[1]);
        if (Number.isNaN(count)) problems.push(`a script got the reply ${JSON.stringify(each)}`);
        else if (this.#returnedCounts.has(count)) problems.push(`two commands counted ${count}`);
        this.#returnedCounts.add(count);
        counts[place] = count;
      }
    };
    const failed = ({ outcome }: SmaltiError): void => {
      this.timeouts += 1;
      if (run !== null && outcome === 'not-applied') this.#expectedRuns.set(run.id, 0);
    };
    const limits = run?.ending === 'works too much' ? { limits: LIMITS } : {};
    handle.execute({ ...command, ...limits }, { large: true }).then(acknowledged, failed);
  }
}

export async function sendBursts(cluster: Cluster, load: Load, count: number): Promise<void> {
  for (let left = count; left > 0; left--) {
    load.burst();
    await cluster.sleep(cluster.sim.random.below(12));
  }
}

export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(() => 'applied').catch((error: SmaltiError) => error.outcome);
}

/** Sends a script while a tick is in the log, but not applied. */
export async function runBehindTick(cluster: Cluster, ending: Ending): Promise<void> {
  const { group } = await cluster.untilLeader();
  // More keys expire at once than the script's writes remove, so the state depends on whether the tick entry
  // has been applied.
  const steps = Array.from({ length: 100 }, (_, at) => setCommand(`key ${at}`, '', 500));
  const { at } = await group.execute({ op: 'transaction', conditions: [], steps });
  cluster.sim.network.set({ delay: [50, 50] });
  await cluster.until('the tick is in the log', () => group.status().log.last > at.index);
  await group.execute(script('behind', ending));
  await cluster.converge();
}
