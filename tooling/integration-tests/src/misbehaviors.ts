import {
  type AnyStateMachine,
  bytesCodec,
  type Entry,
  EntryKind,
  type Index,
  type SessionPoll,
  type SmaltiError,
  type StateSync,
  type SyncSession,
  type SyncSessionContext,
  type Term,
  toClusterId,
} from '@smalti/core';
import { type EntryDraft, Framer } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';

export type BadContext = SyncSessionContext<AnyStateMachine, Uint8Array>;

/** What a misbehaving sync session does when polled. It may return its own poll result. */
export type Misbehavior = (context: BadContext, tools: Tools) => SessionPoll | undefined;

/** The helpers available to a `Misbehavior`. */
export interface Tools {
  /** Builds an entry that a leader of this cluster could have written. */
  entry(index: number, term: number): Entry;
  /** The callback for the result of an append. */
  done(error: SmaltiError | null): void;
}

const DRAFT: EntryDraft = { kind: EntryKind.empty, payload: new Uint8Array(0) };

/**
 * A sync strategy whose sessions perform one `Misbehavior`. A session gives up once the runtime has rejected
 * that misbehavior.
 */
export class BadStrategy {
  /** The errors that the runtime passed to the strategy's callbacks, or threw from the strategy's calls. */
  readonly errors: SmaltiError[] = [];
  /** The number of requests that succeeded. */
  accepted = 0;
  readonly contexts: BadContext[] = [];
  closed = 0;
  /** If true, a session reports a failure at its second poll. Otherwise it stays pending. */
  givesUp = true;
  /** The cluster id, known only after bootstrap. */
  cluster = '';
  readonly #misbehavior: Misbehavior;

  constructor(misbehavior: Misbehavior) {
    this.#misbehavior = misbehavior;
  }

  get strategy(): StateSync<AnyStateMachine, Uint8Array> {
    return {
      descriptor: { name: 'bad', version: '1.0.0', contract: 'state-sync', contractVersion: 1 },
      name: 'bad',
      wireVersions: { min: 1, max: 1 },
      signature: 'test/bad/1',
      messages: () => bytesCodec,
      createProvider: () => ({ receive: () => false }),
      createSession: (context) => {
        this.contexts.push(context);
        return this.#createSession();
      },
    };
  }

  /** Runs `work` and records any error that it throws. */
  attempt(work: () => unknown): void {
    try {
      work();
      this.accepted += 1;
    } catch (error) {
      this.errors.push(error as SmaltiError);
    }
  }

  #createSession(): SyncSession<AnyStateMachine, Uint8Array> {
    let begun = false;
    return {
      poll: (context) => {
        if (begun && !this.givesUp) return 'pending';
        if (begun) return { failed: this.errors.at(-1) ?? (new Error('nothing came of it') as SmaltiError) };
        begun = true;
        let answer: SessionPoll | undefined;
        try {
          answer = this.#misbehavior(context, this.#createTools());
        } catch (error) {
          this.errors.push(error as SmaltiError);
          return 'again';
        }
        return answer ?? 'pending';
      },
      receive: () => {},
      close: () => {
        this.closed += 1;
      },
    };
  }

  #createTools(): Tools {
    const framer = new Framer(toClusterId(this.cluster), simHasher);
    return {
      entry: (index, term) => {
        const [entry] = framer.seal([DRAFT], index as Index, term as Term, 1);
        if (entry === undefined) throw new Error('nothing was sealed');
        return entry;
      },
      done: (error) => {
        if (error === null) this.accepted += 1;
        else this.errors.push(error);
      },
    };
  }
}
