import { HistoryRecorder, type KvInput, type KvOutput, type Operation } from '@smalti/simulator';
import type { Outcome } from './outcome.ts';

export type KvOperation = Operation<KvInput, KvOutput>;

/** The number of operations by outcome. */
export interface OutcomeCounts {
  readonly ok: number;
  readonly refused: number;
  readonly open: number;
  /** Unanswered reads. They carry no information and are omitted from the history. */
  readonly dropped: number;
}

/** Records all client operations. */
export class OperationRecorder {
  readonly #recorder = new HistoryRecorder<KvInput, KvOutput>({ now: () => performance.now() });
  readonly #counts = { ok: 0, refused: 0, open: 0, dropped: 0 };
  /** Responses that no server should give. */
  readonly invalidResponses: string[] = [];

  get counts(): OutcomeCounts {
    return { ...this.#counts };
  }

  /** Call this just before sending a request, then call the returned function once with the outcome. */
  begin(client: string, input: KvInput): (outcome: Outcome) => void {
    const handle = this.#recorder.begin(client, input);
    const isRead = input.op === 'get' || input.op === 'mget';
    return (outcome) => {
      if (outcome.kind === 'ok') {
        handle.ok(outcome.output);
        this.#counts.ok++;
      } else if (outcome.kind === 'refused') {
        handle.failed();
        this.#counts.refused++;
      } else {
        if (outcome.kind === 'wrong')
          this.invalidResponses.push(`${client}: ${input.op} was answered with ${outcome.why}`);
        if (isRead) handle.failed();
        else handle.unknown();
        this.#counts[isRead ? 'dropped' : 'open']++;
      }
    };
  }

  history(): KvOperation[] {
    return this.#recorder.history();
  }
}
