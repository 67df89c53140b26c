import {
  type AnyStateMachine,
  type Cursor,
  EntryKind,
  type LogFields,
  type Logger,
  noopMachine,
  type PeerId,
  type PeerIdentity,
  type SmaltiError,
  silentMeter,
  toBootNonce,
  toGroupId,
  toIncarnation,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import { Simulation, simHasher } from '@smalti/simulator';
import type { AnyStateSync } from '../../../src/api/sync.ts';
import type { SyncEnvelope, SyncOffer, SyncPort } from '../../../src/catch-up/port.ts';
import { SyncHost, type SyncHostOptions } from '../../../src/catch-up/sync-host.ts';
import { FakeEngineSession, FakeLog, framer } from './engine-session.ts';

export const peer = (name: string): PeerId => toPeerId(name);

function identity(id: PeerId): PeerIdentity {
  return {
    id,
    incarnation: toIncarnation('0'.repeat(32)),
    boot: toBootNonce('0'.repeat(16)),
    cluster: framer.cluster,
    bootstrapping: false,
    address: '',
    protocol: { min: 1, max: 1 },
  };
}

export interface WorldOptions extends SyncHostOptions {
  readonly machine?: AnyStateMachine;
  /** The terms of the local log. */
  readonly log?: readonly number[];
  /** Modifies the `SyncPort` before the sync host is created. */
  readonly tune?: (port: { -readonly [K in keyof SyncPort]: SyncPort[K] }) => void;
}

/**
 * A simulated group around one sync host, on virtual time. The test plays the engine, the peers and the disk.
 */
export class World {
  readonly sim = new Simulation({ seed: 5 });
  readonly log: FakeLog;
  readonly host: SyncHost;
  readonly logLines: { readonly level: string; readonly text: string; readonly fields: LogFields }[] = [];
  readonly sent: { readonly to: PeerId; readonly envelope: SyncEnvelope }[] = [];
  readonly offers: { readonly to: PeerId; readonly offers: readonly SyncOffer[]; readonly ask: boolean }[] =
    [];
  readonly proposed: EntryDraft[] = [];
  readonly faults: SmaltiError[] = [];
  committed: Cursor;
  leads = false;
  diverged = false;
  leader: PeerId | null = peer('n2');
  /** False while the bulk lanes are full. */
  hasCapacity = true;
  turns = 0;
  #bondedPeers: PeerId[] = [];
  #turnDue = false;
  /** The number of the newest sync session. */
  sessionNumber = 0;
  engineSession: FakeEngineSession | null = null;

  constructor(strategies: readonly AnyStateSync[], options: WorldOptions = {}) {
    const { clock, scheduler, random } = this.sim.node('n1').ports;
    this.log = new FakeLog(options.log ?? [1, 1]);
    this.committed = this.log.last;
    const port: SyncPort = {
      machine: options.machine ?? noopMachine(),
      log: this.log,
      snapshots: null,
      compactsLog: true,
      machineVersion: () => 3,
      framer,
      localId: peer('n1'),
      groupId: toGroupId('d'.repeat(64)),
      networkId: toNetworkId('net'),
      platform: { clock, scheduler, random, hasher: simHasher, logger: this.#logger({}), meter: silentMeter },
      timing: { heartbeatMs: 20, electionMs: 100 },
      maxMessageBytes: 1_000,
      engineSession: () => this.engineSession,
      committed: () => this.committed,
      leader: () => this.leader,
      applied: () => this.committed,
      requestCheckpoint: null,
      leads: () => this.leads,
      diverged: () => this.diverged,
      isMember: (id) => id !== 'stranger',
      bonds: () => this.#bondedPeers.map(identity),
      send: (to, envelope) => {
        if (!this.hasCapacity || !this.#bondedPeers.includes(to)) return false;
        this.sent.push({ to, envelope });
        return true;
      },
      offer: (to, offers, ask) => this.offers.push({ to, offers, ask }),
      propose: (drafts) => {
        if (this.leads) this.proposed.push(...drafts);
      },
      commandDraft: (command) => ({ kind: EntryKind.command, payload: new Uint8Array([Number(command)]) }),
      wake: () => this.#wake(),
      fail: (error) => this.faults.push(error),
    };
    options.tune?.(port);
    this.host = new SyncHost(strategies, port, options);
  }

  /** Runs everything that is due, including promises, and advances time by `ms`. */
  async run(ms = 0): Promise<void> {
    await this.sim.run(this.sim.now + ms);
  }

  /** Runs exactly one event loop turn. */
  turn(): void {
    this.#turnDue = false;
    this.turns += 1;
    this.host.turn();
  }

  bond(name: string, offers?: readonly SyncOffer[]): PeerId {
    const id = peer(name);
    this.#bondedPeers = [...this.#bondedPeers.filter((other) => other !== id), id].sort();
    this.host.bonded(id);
    if (offers !== undefined) this.host.offered(id, offers, false);
    return id;
  }

  unbond(name: string): void {
    this.#bondedPeers = this.#bondedPeers.filter((other) => other !== name);
    this.host.unbonded(peer(name));
  }

  /**
   * Opens a sync session as the engine does. `terms` describes the committed entries, and `position` is the
   * target index.
   */
  open(terms: readonly number[] = [1, 1, 1, 2, 2, 2], position = terms.length): FakeEngineSession {
    this.sessionNumber += 1;
    const engineSession = new FakeEngineSession(this.sessionNumber, this.log, terms, position, () =>
      this.#wake(),
    );
    this.engineSession = engineSession;
    this.host.openSession(engineSession, engineSession.ceiling, []);
    return engineSession;
  }

  logTexts(level: string): readonly string[] {
    return this.logLines.filter((line) => line.level === level).map(({ text }) => text);
  }

  #wake(): void {
    if (this.#turnDue) return;
    this.#turnDue = true;
    this.sim.node('n1').ports.scheduler.endOfTurn(() => {
      if (this.#turnDue) this.turn();
    });
  }

  #logger(fields: LogFields): Logger {
    const line =
      (level: string) =>
      (text: string, more: LogFields = {}): void => {
        this.logLines.push({ level, text, fields: { ...fields, ...more } });
      };
    return {
      debug: line('debug'),
      info: line('info'),
      warn: line('warn'),
      error: line('error'),
      with: (more) => this.#logger({ ...fields, ...more }),
    };
  }
}

/** Returns the code of the error that `work` throws. */
export function catchErrorCode(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    return String((error as { code?: unknown }).code ?? (error as Error).name);
  }
  return 'nothing';
}

/** Returns the message of the error that `work` throws. */
export function catchErrorMessage(work: () => unknown): string {
  try {
    work();
  } catch (error) {
    return (error as Error).message;
  }
  return '';
}
