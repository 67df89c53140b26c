import {
  type ClusterId,
  type Entry,
  EntryKind,
  fromHex,
  type GroupId,
  type Hasher,
  type Index,
  type NetworkId,
  ORIGIN,
  type PeerId,
  payloadOf,
  type SmaltiError,
  silentLogger,
  type Term,
  toIncarnation,
} from '@smalti/core';
import { DEFAULT_CHECKPOINT_FORMAT } from '@smalti/core/checkpoint';
import { type EntryDraft, Framer } from '@smalti/core/internal';
import { type SessionKey, sessionKeyOf, toClientSessionId } from '@smalti/core-internal';
import { type SimNode, Simulation } from '@smalti/simulator';
import { resolveLimits } from '../../../src/api/defaults.ts';
import { type GenesisEntry, openGenesisEntry } from '../../../src/bootstrap/bootstrap.ts';
import { Admission } from '../../../src/calls/admission.ts';
import { Commands } from '../../../src/calls/commands.ts';
import { CheckedMachine } from '../../../src/checked/checked-machine.ts';
import { type CapturedState, captureState } from '../../../src/checkpoints/capture.ts';
import { SessionTable } from '../../../src/client-sessions/session-table.ts';
import { decodeMarker, encodeMarker, type Marker } from '../../../src/cutting/marker.ts';
import { encodeEnvelope } from '../../../src/formats/command-envelope.ts';
import { encodeGenesis } from '../../../src/formats/genesis.ts';
import { type AppliedState, Applier } from '../../../src/machine/applier.ts';
import { SkipsInLog } from '../../../src/machine/skips-in-log.ts';
import { Watches } from '../../../src/machine/watches.ts';
import { ListMachine } from './list-machine.ts';

export const CLUSTER = 'c'.repeat(32) as ClusterId;
export const GROUP = 'e'.repeat(64) as GroupId;

/** Entry 1 of a cluster of one node. */
export function createGenesisEntry(hasher: Hasher, machineVersion = 1, ids = ['n1']): GenesisEntry {
  const incarnation = toIncarnation('1'.repeat(32));
  const voters = ids.map(
    (id) => ({ id: id as PeerId, incarnation, address: id, preference: 'normal' }) as const,
  );
  const configuration = { voters, outgoing: [], learners: [] };
  const payload = encodeGenesis({ cluster: CLUSTER, group: GROUP, configuration, machineVersion });
  const draft = { kind: EntryKind.genesis, payload };
  const [entry] = new Framer(CLUSTER, hasher).seal([draft], 1 as Index, 1 as Term, 1_000);
  return openGenesisEntry((entry as Entry).frame, hasher);
}

export function numberedSessionKey(n: number): SessionKey {
  return sessionKeyOf(toClientSessionId(n.toString(16).padStart(32, '0')));
}

/** The id of a handle's client session. */
const HANDLE_SESSION_ID = fromHex((1_000).toString(16).padStart(32, '0'));

/** A log without a leader, which turns drafts into entries. */
export class ScriptedLog {
  readonly genesisEntry: GenesisEntry;
  readonly entries: Entry[];
  readonly #nextSequences = new Map<number, number>();

  /** @param machineVersion the machine version at bootstrap. */
  constructor(hasher: Hasher, machineVersion = 1, ids = ['n1']) {
    this.genesisEntry = createGenesisEntry(hasher, machineVersion, ids);
    this.entries = [this.genesisEntry.entry];
  }

  get last(): Index {
    return this.entries.length as Index;
  }

  add(kind: EntryKind, payload: Uint8Array): Entry {
    const drafts: EntryDraft[] = [{ kind, payload }];
    const index = (this.last + 1) as Index;
    const [entry] = this.genesisEntry.framer.seal(drafts, index, 2 as Term, 1_000 + 10 * index);
    this.entries.push(entry as Entry);
    return entry as Entry;
  }

  /** Appends the next command of a client session. */
  addCommand(word: string, session = 1): Entry {
    const sequence = (this.#nextSequences.get(session) ?? 0) + 1;
    this.#nextSequences.set(session, sequence);
    const opening = sequence === 1 ? this.last : null;
    const place = { session: numberedSessionKey(session), sequence, through: 0, opening };
    const command = new TextEncoder().encode(word);
    return this.add(
      EntryKind.command,
      encodeEnvelope({ type: 'command', ...place, part: 0, of: 1, command }),
    );
  }

  /** Appends a late duplicate of a command. */
  addDuplicate(entry: Entry): Entry {
    return this.add(entry.kind, payloadOf(entry));
  }

  addMarker(marker: Partial<Marker> = {}): Entry {
    const { format = DEFAULT_CHECKPOINT_FORMAT } = marker;
    return this.add(EntryKind.marker, encodeMarker({ format }));
  }
}

/** A state machine and the replica that applies a script to it. */
export class ApplierHarness {
  readonly machine: ListMachine;
  readonly node: SimNode;
  readonly script: ScriptedLog;
  readonly commands: Commands;
  readonly applier: Applier;
  readonly watches = new Watches();
  /** The states at all checkpoint marker entries. */
  readonly markers: CapturedState[] = [];
  readonly faults: SmaltiError[] = [];
  readonly failures: unknown[] = [];

  constructor(
    script: ScriptedLog,
    options: {
      sim?: Simulation;
      from?: AppliedState;
      batch?: number;
      machine?: ListMachine;
      window?: boolean;
    } = {},
  ) {
    const { sim = new Simulation(), from = { at: ORIGIN, sessions: new SessionTable() } } = options;
    const { batch = Number.POSITIVE_INFINITY, window = false } = options;
    this.script = script;
    this.machine = options.machine ?? new ListMachine();
    this.node = sim.node(`n${sim.nodes.length}`);
    const { clock, scheduler, hasher } = this.node.ports;
    const limits = resolveLimits();
    const context = {
      platform: { ...this.node.ports, random: { next: () => 0, bytes: () => HANDLE_SESSION_ID } } as never,
      limits,
      applied: () => this.applier.at,
      offlineReason: () => null,
      wake: () => {},
    };
    const admission = new Admission(clock, limits, {
      isFull: false,
      refusal: () => null,
      timeoutError: () => null,
    });
    this.commands = new Commands('0'.repeat(16), context, admission);
    const names = { group: GROUP, network: 'test' as NetworkId };
    const read = (first: Index, last: Index): readonly Entry[] =>
      script.entries.slice(first - 1, Math.min(last, first - 1 + batch));
    const termAt = (index: Index) => script.entries[index - 1]?.term;
    const skipsInLog = new SkipsInLog({
      termAt,
      get commit() {
        return script.last;
      },
    });
    skipsInLog.search(
      { log: { base: ORIGIN, last: ORIGIN, read: () => {} }, scheduler },
      0 as Index,
      () => {},
    );
    skipsInLog.written(script.entries);
    this.applier = new Applier({
      machine: CheckedMachine.of(this.machine),
      from,
      framer: script.genesisEntry.framer,
      names,
      commands: this.commands,
      watches: this.watches,
      skipsInLog,
      platform: { clock, scheduler, logger: silentLogger },
      driver: { entriesInMemory: (first, last) => (window ? read(first, last) : null) },
      log: {
        read: (first, last, _maxBytes, done) => scheduler.nextTurn(() => done(null, read(first, last))),
      },
      onSyncEntryApplied: () => {},
      onEntryApplied: (entry) => {
        if (entry.kind === EntryKind.marker) this.markers.push(this.#capture(entry, hasher));
      },
      applied: () => {},
      failed: (error) => this.failures.push(error),
      fault: (error) => this.faults.push(error),
    });
  }

  #capture(entry: Entry, hasher: Hasher): CapturedState {
    const { machine, script, applier } = this;
    const log = { configurations: [script.genesisEntry.entry] };
    const { version, sessions } = applier;
    const deps = {
      machine,
      version: version.current,
      activation: applier.activation,
      sessions,
      genesisEntry: script.genesisEntry,
      log,
      hasher,
    };
    return captureState(deps, decodeMarker(payloadOf(entry)), entry);
  }

  /** Applies the script up to `through`, by default all of it. */
  async run(sim: Simulation, through: Index = this.script.last): Promise<this> {
    this.applier.advance(through);
    await sim.runUntil(() => this.applier.at.index >= through || this.applier.stopped, sim.now + 60_000);
    return this;
  }

  /** The state snapshot taken at the last checkpoint marker entry. */
  get captured(): CapturedState {
    return this.markers.at(-1) as CapturedState;
  }
}
