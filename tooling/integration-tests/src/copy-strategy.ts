import {
  type AnyStateMachine,
  type Codec,
  type Cursor,
  type Entry,
  fromHex,
  type Index,
  joinFrames,
  type PeerId,
  type ProviderPoll,
  type SessionPoll,
  type StateSync,
  type SyncContext,
  type SyncProvider,
  type SyncProviderContext,
  type SyncSession,
  type SyncSessionContext,
  textCodec,
  toHex,
} from '@smalti/core';

/** The messages between the sync providers and sync sessions of this strategy. */
export type CopyMessage =
  | { readonly type: 'get'; readonly first: number; readonly last: number }
  | { readonly type: 'give'; readonly first: number; readonly frames: Uint8Array }
  | { readonly type: 'hello'; readonly text: string };

export type CopyProviderContext = SyncProviderContext<AnyStateMachine, CopyMessage>;
export type CopySessionContext = SyncSessionContext<AnyStateMachine, CopyMessage>;

/** One call from the runtime to a sync strategy. */
export interface Call {
  readonly node: string;
  readonly at: number;
  /** The number that identifies the called sync provider or sync session within the call log. */
  readonly owner: number;
  readonly what: string;
  readonly details?: unknown;
}

type Recorder = (what: string, details?: unknown) => void;

/** Records all calls to a cluster's sync strategies, in order. */
export class CallLog {
  readonly calls: Call[] = [];
  readonly providers = new Map<string, CopyProviderContext>();
  readonly sessions: CopySessionContext[] = [];
  /** The number of entries that a sync session requests at a time. */
  batchEntries = 5;
  /** A sync provider returns `again` from this many of its first polls. */
  repeatPolls = 0;
  /** Returns the index up to which a sync provider allows the log to be pruned. */
  prunable: (context: CopyProviderContext) => Index | null = () => null;
  /** If true, sync sessions copy all committed entries but do not report completion. */
  holdsCompletion = false;
  #ownerCount = 0;

  /**
   * Returns the function with which a new sync provider or sync session records the calls that it receives.
   */
  recorder(node: string, clock: { now(): number }): Recorder {
    const owner = ++this.#ownerCount;
    return (what, details) => void this.calls.push({ node, at: clock.now(), owner, what, details });
  }

  callsOn(node: string, what?: string): Call[] {
    return this.calls.filter((call) => call.node === node && (what === undefined || call.what === what));
  }

  /** Returns the details of the last call of type `what` on `node`. */
  last<T>(node: string, what: string): T {
    const call = this.callsOn(node, what).at(-1);
    if (call === undefined) throw new Error(`${node} was not called for ${what}`);
    return call.details as T;
  }

  strategy(node: string): StateSync<AnyStateMachine, CopyMessage> {
    return {
      descriptor: { name: 'copy', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
      name: 'copy',
      wireVersions: { min: 1, max: 1 },
      signature: 'test/copy/1',
      messages: () => codec,
      createProvider: (context) => {
        // Sync providers later receive this same context object.
        this.providers.set(node, context as CopyProviderContext);
        return new CopyProvider(this, node, context);
      },
      createSession: (context, position, leaderCommit, entries) => {
        this.sessions.push(context);
        return new CopySession(this, node, context, { position, leaderCommit, entries });
      },
    };
  }
}

const codec: Codec<CopyMessage> = {
  encode: (message) => {
    const body = message.type === 'give' ? { ...message, frames: toHex(message.frames) } : message;
    return textCodec.encode(JSON.stringify(body));
  },
  decode: (bytes) => {
    const body = JSON.parse(textCodec.decode(bytes));
    return body.type === 'give' ? { ...body, frames: fromHex(body.frames) } : body;
  },
};

class CopyProvider implements SyncProvider<AnyStateMachine, CopyMessage> {
  readonly #callLog: CallLog;
  readonly #recordCall: Recorder;
  #repeatPolls: number;

  constructor(callLog: CallLog, node: string, context: SyncContext<AnyStateMachine, CopyMessage>) {
    this.#callLog = callLog;
    this.#recordCall = callLog.recorder(node, context.clock);
    this.#repeatPolls = callLog.repeatPolls;
    this.#recordCall('createProvider', { leader: context.leader() });
  }

  poll(): ProviderPoll {
    this.#recordCall('provider.poll');
    if (this.#repeatPolls === 0) return 'pending';
    this.#repeatPolls -= 1;
    return 'again';
  }

  receive(message: CopyMessage, sender: PeerId, context: CopyProviderContext): boolean {
    const taken = message.type !== 'give';
    this.#recordCall('provider.receive', { message, sender, taken });
    if (message.type !== 'get') return taken;
    const last = Math.min(message.last, context.committed.index) as Index;
    if (last < message.first) return true;
    context.log.read(message.first as Index, last, 1024 * 1024, (error, entries) => {
      if (error !== null) return;
      context.sendTo(sender, { type: 'give', first: message.first, frames: joinFrames(entries) });
    });
    return true;
  }

  safeToPrunePrefix(context: CopyProviderContext): Index | null {
    return this.#callLog.prunable(context);
  }

  committed(at: Cursor): void {
    this.#recordCall('provider.committed', at);
  }

  close(): void {
    this.#recordCall('provider.close');
  }
}

interface SessionStart {
  readonly position: Cursor;
  readonly leaderCommit: Index;
  readonly entries: readonly Entry[];
}

/** A sync session that copies a few entries at a time, from each peer in turn. */
class CopySession implements SyncSession<AnyStateMachine, CopyMessage> {
  readonly #callLog: CallLog;
  readonly #recordCall: Recorder;
  #peerTurn = 0;
  #askedAt = Number.NEGATIVE_INFINITY;
  #appendsInFlight = 0;

  constructor(callLog: CallLog, node: string, context: CopySessionContext, beginning: SessionStart) {
    this.#callLog = callLog;
    this.#recordCall = callLog.recorder(node, context.clock);
    this.#recordCall('createSession', beginning);
  }

  poll(context: CopySessionContext): SessionPoll {
    this.#recordCall('session.poll');
    const { verified, position, ceiling, log } = context;
    if (this.#appendsInFlight > 0) return 'pending';
    const { holdsCompletion } = this.#callLog;
    if (holdsCompletion && verified.index >= ceiling) return 'pending';
    if (!holdsCompletion && verified.index >= position.index) {
      this.#recordCall('session.done', log.last);
      return { done: log.last };
    }
    const now = context.clock.now();
    const peers = context.bonds;
    const peer = peers[this.#peerTurn % Math.max(1, peers.length)];
    if (peer !== undefined && now - this.#askedAt >= context.timing.heartbeatMs) {
      this.#peerTurn += 1;
      const first = verified.index + 1;
      const sent = context.sendTo(peer.id, {
        type: 'get',
        first,
        last: first + this.#callLog.batchEntries - 1,
      });
      if (sent) this.#askedAt = now;
    }
    context.wakeAfter(context.timing.heartbeatMs);
    return 'pending';
  }

  receive(message: CopyMessage, sender: PeerId, context: CopySessionContext): void {
    this.#recordCall('session.receive', { message, sender });
    if (message.type !== 'give') return;
    this.#askedAt = Number.NEGATIVE_INFINITY;
    const entries = context.verify(message.frames);
    const last = entries.at(-1);
    if (last === undefined || last.index <= context.verified.index) return;
    this.#appendsInFlight += 1;
    context.append(entries, (error) => {
      this.#appendsInFlight -= 1;
      if (error === null) context.setCommitted({ index: last.index, term: last.term });
      this.#recordCall('session.durable', { index: last.index, error });
    });
  }

  buffer(position: Cursor, count: number, bytes: number): void {
    this.#recordCall('session.buffer', { position, count, bytes });
  }

  close(): void {
    this.#recordCall('session.close');
  }
}
