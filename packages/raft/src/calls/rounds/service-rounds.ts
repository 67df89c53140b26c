import { ByteWriter, type Cursor, EntryKind, type Index, type Timer } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { RoundCall, RoundHooks, RoundReview } from '@smalti/core-internal';
import { MAX_BATCH_BYTES } from '../../api/defaults.ts';
import type { ProposalPosition } from '../../engine/io.ts';
import { decodeEnvelope, encodeEnvelope } from '../../formats/command-envelope.ts';
import type { RunPart } from '../../machine/run-assembly.ts';
import type { Health } from '../../status/health.ts';
import type { Capacity } from '../backlog.ts';
import { ENVELOPE_BUFFER_BYTES, MAX_LOST_LEADERS } from '../commands.ts';
import { type ForkedReplica, reserveLogEnd } from './log-end-fork.ts';
import type { RoundDeps } from './prepared-round.ts';
import { PLAIN_ROUND, type QueuedCommands, type Round, type Rounds } from './rounds.ts';
import { WaitingCalls, type WaitingDeps } from './waiting-calls.ts';

interface ServiceRoundDeps extends WaitingDeps, Pick<RoundDeps, 'options' | 'replica' | 'wake'> {
  readonly health: Pick<Health, 'isReadable'>;
}

/** A command of a proposal, with its envelope and its position among the drafts. */
interface DraftedCall extends RoundCall {
  readonly envelope: RunPart;
  readonly at: number;
}

/**
 * Opens the rounds in which a leader runs the handlers of a service, and replaces each call with its writes.
 * Every command of a service passes a round, so the calls wait whenever no round can open.
 * {@link WaitingCalls} decides their order.
 */
export class ServiceRounds implements Rounds {
  readonly holdsLog = false;
  readonly #deps: ServiceRoundDeps;
  readonly #service: RoundHooks;
  readonly #envelopeWriter = new ByteWriter(ENVELOPE_BUFFER_BYTES);
  readonly #waiting: WaitingCalls;
  /** The term in which the waiting calls were deferred. */
  #term = 0;
  #wakeTimer: Timer | null = null;

  constructor(deps: ServiceRoundDeps, service: RoundHooks) {
    this.#deps = deps;
    this.#service = service;
    this.#waiting = new WaitingCalls(deps, service.turns());
  }

  needsPreparation(): boolean {
    return true;
  }

  endTurn(): void {
    const driver = this.#deps.replica?.driver;
    if (!driver?.leads || driver.term !== this.#term) this.#waiting.clear();
    this.#term = driver?.term ?? 0;
  }

  open(capacity: Capacity, queued: QueuedCommands): Round | null {
    const nextMs = queued.isEmpty() ? this.#waiting.nextMs : 0;
    if (nextMs > 0) {
      this.#wakeAfter(nextMs);
      // This round stays empty, and only lets the backlog see that nothing is queued.
      return PLAIN_ROUND;
    }
    const { replica } = this.#deps;
    if (replica === null || !this.#isStateUsable(replica)) return null;
    // Later leaders count this one by its committed entry, even if its first handler ends the process.
    if (replica.applier.at.term !== replica.driver.term) return null;
    if (this.#service.pauseMs() > 0) {
      this.#wakeAfter(this.#service.pauseMs());
      return null;
    }
    const position = reserveLogEnd(replica)?.position;
    return position === undefined ? null : this.#createRound(replica, position, capacity);
  }

  close(): void {
    this.#wakeTimer?.cancel();
    this.#waiting.clear();
  }

  #createRound(replica: ForkedReplica, position: ProposalPosition, capacity: Capacity): Round {
    const waiting = this.#waiting;
    let [offered, kept] = [0, 0];
    const round: Round = {
      takesAll: false,
      position,
      begin: (drafts) => waiting.begin(drafts, capacity),
      add: (drafts, envelope, keepsHandleOrder) => waiting.add(drafts, envelope, keepsHandleOrder),
      finish: (given) => {
        const drafts = [...given];
        waiting.addCostly(drafts);
        offered = drafts.length;
        const calls = listCalls(replica, position, drafts, waiting, (command) =>
          this.#abandons(replica, command),
        );
        const keep = (commands: readonly Uint8Array[]): EntryDraft[] => {
          kept = this.#replaceCalls(drafts, calls, commands);
          return drafts.slice(0, kept);
        };
        const onProvisional = (review: RoundReview): void => {
          round.review = () => keep(review());
        };
        return keep(calls.length === 0 ? [] : this.#prepare(replica, calls, capacity, onProvisional));
      },
      end: (outcome) => {
        const nextMs = waiting.end(outcome === 'appended' ? kept : 0, offered);
        // Without a proposal, nothing else would start the next round.
        if (outcome === 'empty') this.#wakeAfter(nextMs);
      },
    };
    return round;
  }

  /** Writes that were computed from a wrong state would spread to every replica. */
  #isStateUsable({ applier: { stopped, paused, version } }: ForkedReplica): boolean {
    const { health, options } = this.#deps;
    if (stopped || paused || version.current < version.supported.oldest) return false;
    return health.isReadable && !options.machine.isDamaged;
  }

  /**
   * Returns true, and logs a warning, if too many leaders were lost since a client first sent the command. A
   * client resends through other nodes, so only the log has that count.
   */
  #abandons({ driver }: ForkedReplica, command: Uint8Array): boolean {
    const sentAtIndex = this.#service.sentAtIndex(command);
    if (sentAtIndex === 0) return false;
    let end: Cursor | null = driver.last;
    for (let lost = 0; lost < MAX_LOST_LEADERS && end !== null; lost++) end = driver.lastBeforeTerm(end.term);
    if (end === null || end.index < sentAtIndex) return false;
    this.#service.reportAbandoned(command);
    return true;
  }

  /** Returns the commands to log for the first calls. */
  #prepare(
    { applier }: ForkedReplica,
    calls: readonly RoundCall[],
    { bytes }: Capacity,
    onProvisional: (review: RoundReview) => void,
  ): readonly Uint8Array[] {
    try {
      // Until the log carries writes, no command grows, and a member that runs `defineMachine` may forward
      // a `feed`, whose batch must stay in one piece.
      const maxBytes = this.#service.logsWrites ? Math.min(MAX_BATCH_BYTES, bytes) : Number.POSITIVE_INFINITY;
      const { machine } = this.#deps.options;
      const commands = this.#service.prepare(calls, maxBytes, (review) => {
        if (!machine.isDamaged) onProvisional(review);
      });
      // A handler may have caught a failed read of a chunk, and written a fallback value.
      const hasMetDamage = machine.isDamaged;
      return /* mark: round-damage */ hasMetDamage ? [] : commands;
    } catch (error) {
      applier.fail(error);
      return [];
    }
  }

  /** Returns the number of drafts that precede the first call without a command. */
  #replaceCalls(
    drafts: EntryDraft[],
    calls: readonly DraftedCall[],
    commands: readonly Uint8Array[],
  ): number {
    for (const [i, { envelope, at }] of calls.entries()) {
      const command = commands[i];
      if (command === undefined) return at;
      const payload = encodeEnvelope({ ...envelope, command }, this.#envelopeWriter);
      drafts[at] = { kind: EntryKind.command, payload };
    }
    return drafts.length;
  }

  #wakeAfter(ms: number): void {
    this.#wakeTimer?.cancel();
    this.#wakeTimer = Number.isFinite(ms)
      ? this.#deps.platform.clock.setTimer(Math.ceil(ms), () => this.#deps.wake())
      : null;
  }
}

/**
 * Lists the commands among the drafts, and predicts which of them the client sessions will let take effect.
 * The draft of an abandoned command becomes a no-op (a fill).
 */
function listCalls(
  { applier, driver }: ForkedReplica,
  { after, stamp }: ProposalPosition,
  drafts: EntryDraft[],
  waiting: Pick<WaitingCalls, 'isShed'>,
  abandons: (command: Uint8Array) => boolean,
): DraftedCall[] {
  const sessions = applier.sessions.preview(stamp);
  const entry = { term: driver.term, stamp };
  const calls: DraftedCall[] = [];
  for (const [at, { kind, payload }] of drafts.entries()) {
    if (kind === EntryKind.empty) continue;
    const envelope = decodeEnvelope(payload);
    const index = (after + 1 + at) as Index;
    if (envelope.type === 'close') sessions.close(envelope.session);
    else if (envelope.type === 'fill') sessions.take(envelope, index);
    else {
      const place = envelope.type === 'command' ? envelope : null;
      // An atomic run uses up its sequence number at its last part.
      const isNext = place !== null && place.part === place.of - 1 && sessions.take(place, index);
      if (isNext && abandons(place.command)) {
        drafts[at] = { kind: EntryKind.command, payload: encodeEnvelope({ ...place, type: 'fill' }) };
        continue;
      }
      const isShed = waiting.isShed(at);
      calls.push({
        command: envelope.command,
        context: applier.createContext(index, entry),
        mayRun: /* mark: call-is-next */ isNext && envelope.of === 1 && !isShed,
        isShed,
        session: place?.session,
        envelope,
        at,
      });
    }
  }
  return calls;
}
