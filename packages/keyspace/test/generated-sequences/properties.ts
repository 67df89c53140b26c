import assert from 'node:assert/strict';
import type { ApplyContext } from '@smalti/core';
import type { CheckpointBase } from '@smalti/raft/internal';
import { type KvCommand, KvMachine, type KvQuery, type KvResult } from '../../src/index.ts';
import { kvCommands } from '../../src/machine/codecs.ts';
import { demandsOf, touchesOf } from '../../src/machine/demands.ts';
import type { ScriptEngine } from '../../src/machine/scripts/engine.ts';
import { ScriptFork } from '../../src/machine/scripts/script-fork.ts';
import type { KvStep } from '../../src/machine/types.ts';
import type { Right, Touches } from '../../src/operation/touches.ts';
import type { Changes } from '../../src/storage/changes/changes.ts';
import { DATA_TYPES } from '../../src/storage/data-types.ts';
import { textItem } from '../../src/storage/items/value.ts';
import { latin1Of } from '../../src/storage/values/latin1-bytes.ts';
import { packedText } from '../../src/types/jobs/packed-text.ts';
import { QUEUE_PARTS } from '../../src/types/jobs/queue-keys.ts';
import { decodeLinks, overlaps, queueKey } from '../../src/wire.ts';
import { cutSnapshot } from '../machine/cut-snapshot.ts';
import type { Op } from './generators.ts';
import { AMPLE_LIMITS, apply, type Entry, isScriptStep, isStep, Sequence } from './sequence.ts';
import { hasSameMembers, idOf, type Place, type StoredKey, StoredState } from './stored-state.ts';

/** One applied entry, with everything that the properties compare. */
interface Step {
  readonly entry: Entry;
  readonly result: KvResult | null;
  /** The machine that never stopped, after the entry. */
  readonly machine: KvMachine;
  /**
   * A replica that has applied the entries before this one, but has taken no snapshot, so that it writes its
   * data in place.
   */
  readonly replica: KvMachine;
  /** Returns a fork of `machine` as it was before the entry. */
  fork(): KvMachine;
  readonly before: StoredState;
  readonly after: StoredState;
  /**
   * The states without the data that has expired by the entry's time, so that they differ only by the
   * command's own writes.
   */
  readonly liveBefore: StoredState;
  readonly liveAfter: StoredState;
  /** A query to run after the entry. */
  readonly query: KvQuery;
  /** The change feeds, with their cursors before the entry. */
  readonly feeds: readonly { readonly place: Place; readonly changes: Changes; readonly from: number }[];
  /** The bytes that the entry charged to its memory allowance. */
  readonly spentBytes: number;
  /** The root of an incremental checkpoint after the entry. */
  readonly root: string;
}

const STEPS_PER_RUN = 40;
/**
 * An operation may add this many bytes, and as many for each item that it changes, without declaring that it
 * adds memory.
 */
const UNDECLARED_BYTES = 128;

const PROPERTIES: Readonly<Record<string, (step: Step) => void>> = {
  'a machine that was restored just before the step behaves the same'({
    entry,
    result,
    machine,
    before,
    after,
    query,
    root,
  }) {
    const restored = before.restore();
    assert.deepEqual(apply(restored, entry), result);
    assertSameState(new StoredState(restored), after);
    assert.equal(
      cutChunks(restored, null).root,
      root,
      'a full checkpoint has the root of an incremental one',
    );
    assert.deepEqual(observe(after.restore(), query), observe(machine, query));
  },

  'the spans of a loaded checkpoint serve as the base of the next'({ entry, before, root }) {
    const restored = new KvMachine();
    const loaded = before.load(restored);
    const { base } = cutSnapshot(loaded, null);
    restored.installSnapshot(loaded);
    loaded.release();
    apply(restored, entry);
    assert.equal(cutChunks(restored, base).root, root);
  },

  'a replica without snapshots and change feeds behaves the same'({
    entry,
    result,
    machine,
    replica,
    query,
  }) {
    assert.deepEqual(apply(replica, entry), result);
    assert.deepEqual(observe(replica, query), observe(machine, query));
  },

  'the memory that the step adds is counted'({
    entry: { command },
    after,
    liveBefore,
    liveAfter,
    spentBytes,
  }) {
    assert.ok(after.memory >= storedBytes(after), 'the memory estimate covers the stored bytes');
    if (command === null) return;
    const { bytes, reserve, elements } = demandsOf(command);
    // No gateway admits a script's effects. The leader measures them when it runs the script.
    if (elements === Number.POSITIVE_INFINITY) return;
    // Pending entries of a stream count as part of the answer, which the command's limits shorten.
    const delivers = stepsOf(command).some(({ op }) => op === 'xreadgroup' || op === 'xautoclaim');
    const answer = delivers ? (command.limits?.allowance ?? 0) : 0;
    // A schedule has one entry in the index of due times at most, which was declared when it was set. A delay
    // can bring that entry back.
    const delays = command.op === 'fireschedules' ? command.delays : [];
    const prepaid = [...new Set(delays.map(({ name, id }) => packedText(name) + id))]
      .filter((member) => !hasDueEntry(liveBefore, member) && hasDueEntry(liveAfter, member))
      .join('').length;
    const declared = bytes + (reserve?.bytes ?? 0) + spentBytes + answer + prepaid;
    const small = UNDECLARED_BYTES * (1 + countChangedItems(liveBefore, liveAfter));
    const stored = storedBytes(liveAfter) - storedBytes(liveBefore);
    // A destination that is replaced also frees the overhead of its members, which only the estimate
    // includes.
    const replaces = stepsOf(command).some(({ op }) => op.endsWith('store') || op.startsWith('copy'));
    const added = replaces ? Math.min(stored, liveAfter.memory - liveBefore.memory) : stored;
    assert.ok(added <= declared + small, `${added} bytes were added, but only ${declared} are declared`);
    // The estimate also covers indexes. It jumps when a collection outgrows its packed form, as that of a
    // queue can when a job moves.
    if (declared > 0 || liveBefore.differences(liveAfter).some(({ place }) => place === 'system')) return;
    assert.ok(liveAfter.memory <= liveBefore.memory, 'the memory estimate grew, but no growth is declared');
  },

  'the step writes and reads only what it touches'({
    entry,
    result,
    machine,
    before,
    after,
    liveBefore,
    liveAfter,
    query,
  }) {
    const mayRead = (touches: Touches) => (key: StoredKey) => isShared(key) || isGranted(touches, key, false);
    assert.deepEqual(
      after.restore(mayRead(effectiveTouches(query, after))).query(query),
      machine.query(query),
    );
    if (entry.command === null) return;
    const touches = effectiveTouches(entry.command, before);
    const written = liveBefore.differences(liveAfter);
    assert.deepEqual(idsOf(written.filter((key) => !isShared(key) && !isGranted(touches, key, true))), []);
    assert.deepEqual(apply(before.restore(mayRead(touches)), entry), result);
  },

  'an error changes nothing'({ entry, result, liveBefore, liveAfter }) {
    if (result?.kind === 'error' && entry.command?.op !== 'effects') assertSameState(liveAfter, liveBefore);
  },

  "the client's overlap test knows every query that the step changes"({
    entry: { command },
    liveBefore,
    liveAfter,
    query,
  }) {
    if (command !== null && !overlaps(query, command))
      assert.deepEqual(liveAfter.restore().query(query), liveBefore.restore().query(query));
  },

  'the change feed, replayed on a copy, gives the new state'({ before, after, feeds }) {
    for (const { place, changes, from } of feeds) {
      for (const { key } of before.differences(after).filter((each) => each.place === place)) {
        const id = idOf(place, key);
        const copy = replayChanges(changes, key, from, before.keys.get(id));
        if (copy !== 'read again')
          assert.ok(
            hasSameMembers(copy, after.keys.get(id)?.members ?? new Map()),
            `the copy of ${id} differs`,
          );
      }
    }
  },

  'a fork behaves the same, also after a transaction that rolled the step back'({
    entry,
    result,
    fork,
    before,
    liveBefore,
    liveAfter,
  }) {
    const machine = fork();
    const steps = stepsOf(entry.command);
    if (steps.length > 0 && steps.every(({ op }) => isStep(op))) {
      const failing = { op: 'rename', key: 'absent', to: 'absent', when: 'always' } as const;
      machine.apply(
        { op: 'transaction', conditions: [], steps: [...steps, failing], whole: true },
        entry.context,
      );
    }
    assert.deepEqual(apply(machine, entry), result);
    // Each command removes some expired data, and a step is charged for the rest. So the extra transaction
    // can lower the charge.
    const hasExpired = before.differences(liveBefore).length > 0;
    const differences = liveState(machine, entry).differences(liveAfter);
    assert.deepEqual(idsOf(differences.filter(({ key }) => !(hasExpired && key === '#allowances'))), []);
  },

  "a script's effects are those of the plain command"({ entry, result, fork, before, liveAfter }) {
    const { command, context } = entry;
    if (
      command === null ||
      !isScriptStep(command.op) ||
      (command.limits?.work ?? AMPLE_LIMITS.work) < AMPLE_LIMITS.work
    )
      return;
    const { effects, seen, state } = runAsScript(fork(), command as KvStep, context as ApplyContext);
    if (result?.kind !== 'error' && effects.op === 'effects' && effects.steps.length === 0)
      assert.deepEqual(
        applyAndListEvents(fork(), command, context),
        [],
        'a no-op has no events, and leaves watches intact',
      );
    assert.deepEqual(seen, result);
    const replica = before.restore();
    replica.apply(effects, context);
    assertSameState(new StoredState(replica), state);
    assert.deepEqual(
      idsOf(
        liveState(replica, entry)
          .differences(liveAfter)
          .filter((key) => !isBookkeeping(key)),
      ),
      [],
    );
  },
};

/**
 * Generates one run, and checks all properties after every step. Returns true if `leading` changed the state,
 * or is a query that had no error.
 * @throws Error that names the property, the seed and the log.
 */
export function checkRun(leading: Op, seed: number): boolean {
  const [machine, replica] = [new KvMachine(), new KvMachine()];
  const sequence = new Sequence(leading, seed, machine);
  const places: Place[] = ['system', ...sequence.source.databases];
  const log: unknown[] = [];
  let tookEffect = false;
  let base: CheckpointBase | null = null;
  let before = new StoredState(machine);
  while (log.length < STEPS_PER_RUN) {
    const [entry, query] = [sequence.next(), sequence.query()];
    log.push(entry.command ?? { jumpMs: entry.jumpMs, leadMs: entry.leadMs });
    const feeds = places.map((place) => {
      const changes = place === 'system' ? machine.systemChanges : machine.changesAt(place);
      return { place, changes, from: changes.place };
    });
    const [earlier, spent] = [machine.fork(), machine.spentBytes];
    const result = apply(machine, entry);
    const after = new StoredState(machine);
    const checkpoint = cutChunks(machine, base);
    base = checkpoint.base;
    const step: Step = {
      entry,
      result,
      machine,
      replica,
      query,
      feeds,
      before,
      fork: () => earlier.fork(),
      after,
      liveBefore: liveState(earlier, entry, before),
      liveAfter: liveState(machine, entry, after),
      spentBytes: machine.spentBytes - spent,
      root: checkpoint.root,
    };
    for (const [name, check] of Object.entries(PROPERTIES)) {
      try {
        check(step);
      } catch (cause) {
        throw new Error(
          `seed ${seed} violates "${name}"\n${log.map(show).join('\n')}\nquery: ${show(query)}`,
          { cause },
        );
      }
    }
    before = step.after;
    tookEffect ||= query.op === leading && machine.query(query).kind !== 'error';
    if (entry.command === null || result === null) continue;
    sequence.learn(entry.command, result);
    tookEffect ||= entry.command.op === leading && step.liveBefore.differences(step.liveAfter).length > 0;
  }
  assert.deepEqual(
    idsOf(new StoredState(replica).differences(before)),
    [],
    `seed ${seed} ends in two states`,
  );
  return tookEffect;
}

function show(value: unknown): string {
  return JSON.stringify(value, (_, part) => {
    if (typeof part === 'string' && part.length > 100) return `${part[0]} × ${part.length}`;
    if (Array.isArray(part) && part.length > 9) return `${part.length} items`;
    return typeof part === 'bigint' ? `${part}n` : part;
  });
}

function observe(machine: KvMachine, query: KvQuery): unknown[] {
  return [machine.memory, machine.keyCounts, machine.nextDeadline(), machine.query(query)];
}

function stepsOf(command: KvCommand | null): readonly KvStep[] {
  return command === null ? [] : command.op === 'transaction' ? command.steps : [command];
}

function idsOf(keys: readonly StoredKey[]): string[] {
  return keys.map(({ place, key }) => idOf(place, key.slice(0, 20)));
}

function assertSameState(first: StoredState, second: StoredState): void {
  assert.deepEqual(idsOf(first.differences(second)), []);
}

/**
 * Returns the machine's state without the data that has expired by the entry's time.
 * @param stored is its state with that data.
 */
function liveState(machine: KvMachine, { context }: Entry, stored?: StoredState): StoredState {
  const hasExpired = (machine.nextDeadline() ?? Number.POSITIVE_INFINITY) <= context.time;
  if (!hasExpired && machine.time === context.time) return stored ?? new StoredState(machine);
  const fork = machine.fork();
  // Until version 5, a tick does nothing but remove expired data.
  fork.tick({ ...context, version: 4 });
  const state = new StoredState(fork);
  fork.release();
  return state;
}

function cutChunks(machine: KvMachine, base: CheckpointBase | null) {
  const snapshot = machine.createSnapshot();
  const checkpoint = cutSnapshot(snapshot, base);
  snapshot.release();
  return checkpoint;
}

/**
 * Returns the bytes of all names, members and values. The collections of one lock or queue, and its alarm,
 * share their name.
 */
function storedBytes({ keys }: StoredState): number {
  const names = new Set<string>();
  let bytes = 0;
  for (const { place, key, members } of keys.values()) {
    names.add(idOf(place, place === 'system' ? key.slice(1) : key));
    for (const [member, value] of members) bytes += (key === '#alarms' ? 0 : member.length) + value.length;
  }
  for (const name of names) bytes += name.length;
  return bytes;
}

function countChangedItems(before: StoredState, after: StoredState): number {
  let count = 0;
  for (const [id, { members }] of after.keys)
    for (const [member, value] of members) if (before.keys.get(id)?.members.get(member) !== value) count++;
  return count;
}

/** The script cache, the memory ledger and the other records that belong to no name. */
function isBookkeeping({ place, key }: StoredKey): boolean {
  return place === 'system' && key.startsWith('#');
}

/** All operations share the bookkeeping, the last fencing token and the guards of `WATCH`. */
function isShared(stored: StoredKey): boolean {
  return isBookkeeping(stored) || (stored.place === 'system' && /^(t|w\d*)$/.test(stored.key));
}

const QUEUE_PREFIXES: readonly string[] = Object.values(QUEUE_PARTS).map(([prefix]) => prefix);

/**
 * Returns an operation's touches. Reading or cancelling a batch also reaches the queues that have jobs of
 * that batch.
 */
function effectiveTouches(operation: KvCommand | KvQuery, state: StoredState): Touches {
  const touches = touchesOf(operation);
  if (touches === 'all' || (operation.op !== 'getbatch' && operation.op !== 'cancelbatch')) return touches;
  const isLinked = (item: string): boolean => {
    const { batch, after } = decodeLinks(item.slice(1));
    return touches.some(([, name]) => name === batch?.name || name === after?.name);
  };
  return [...state.keys.values()]
    .filter(({ place, key }) => place === 'system' && key.startsWith(queueKey('links', '')))
    .filter(({ members }) => [...members.values()].some(isLinked))
    .map(({ key }) => ['work', key.slice(1)]);
}

/** Returns true if a ticket with exactly these rights may read the key, or write it. */
function isGranted(touches: Touches, { place, key }: StoredKey, writes: boolean): boolean {
  if (touches === 'all') return true;
  const has = (name: string, ...rights: Right[]) =>
    touches.some(([right, each]) => each === name && rights.includes(right));
  if (place !== 'system') return place === 0 && (has(key, 'write') || (!writes && has(key, 'read')));
  const [prefix, name] = [key.slice(0, 1), key.slice(1)];
  if (QUEUE_PREFIXES.includes(prefix)) return has(name, 'put', 'work') || (!writes && has(name, 'inspect'));
  return has(name, prefix === 'b' ? 'limit' : 'lock');
}

/** Applies a key's changes to a copy of its members, as a watcher does. */
function replayChanges(
  changes: Changes,
  key: string,
  from: number,
  stored: StoredKey | undefined,
): Map<string, string> | 'read again' {
  let copy = new Map(stored?.members);
  for (let change = changes.next(key, from); change !== null; change = changes.next(key, change.place)) {
    if (change === 'lost' || change.type === null || change.type === 'list') return 'read again';
    const { type, member, item } = change;
    if (type === 'string') copy = new Map([['', latin1Of(textItem('', '', item ?? '').value, 0)]]);
    else if (item === null) copy.delete(member ?? '');
    else copy.set(member ?? '', latin1Of(DATA_TYPES[type].encode('', '', item).value, 0));
  }
  return copy;
}

/**
 * Applies the command, and returns its keyspace events, and `watch` if it invalidates a watch of its keys.
 */
function applyAndListEvents(machine: KvMachine, command: KvCommand, context: Entry['context']): string[] {
  machine.tick(context);
  const signals: string[] = [];
  machine.notifyTo({ defaultFlags: 'KAn', publish: (...event) => signals.push(event.join(' ')), lost() {} });
  const touches = touchesOf({ ...command, db: 0 } as KvCommand);
  const watch = machine.watch();
  for (const [, key] of touches === 'all' ? [] : touches) watch.add(key, (command as KvStep).db);
  machine.apply(command, context);
  return watch.changed ? [...signals, 'watch'] : signals;
}

/**
 * Runs a script that issues one step on a leader. Returns the logged effects, the step's result and the state
 * of the leader's fork.
 */
function runAsScript(leader: KvMachine, step: KvStep, context: ApplyContext) {
  let seen: KvResult | null = null;
  const engine: ScriptEngine = {
    compile: () => null,
    run(_, host) {
      seen = host.run(step);
      return '+OK\r\n';
    },
  };
  const deps = { machine: leader, now: () => 0, loadEngine: async () => engine };
  const fork = new ScriptFork(deps, engine, { maxCommandBytes: 1 << 20, maxMs: 1 });
  const { command } = fork.prepare(
    { op: 'eval', mode: 'write', sha: 'c'.repeat(40), source: '', keys: [], args: [] },
    context,
  );
  return {
    effects: kvCommands.decode(kvCommands.encode(command)),
    seen,
    state: new StoredState(fork.machine),
  };
}

function hasDueEntry({ keys }: StoredState, member: string): boolean {
  return keys.get(idOf('system', '#schedules'))?.members.has(member) === true;
}
