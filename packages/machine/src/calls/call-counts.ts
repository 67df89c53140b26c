// This file counts the commands, queries and actions of a service by name and outcome, for the metrics.
// Undeclared names share one label, and so do the reasons with which handlers reject, so the number of labels
// is bounded.
import { RejectCommand, SmaltiError } from '@smalti/core';
import { ServiceReason, type ServiceStats } from '@smalti/core-internal';
import { type HandlerTable, HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import { Form } from '../formats/raw-call.ts';
import type { ServiceCommand } from '../formats/service-codecs.ts';
import type { Failure } from './failures.ts';

type Kind = ServiceStats['calls'][number]['kind'];

/** All undeclared names share this label, so that no caller can create metrics. */
export const OTHER_NAME = '(other)';
const REASONS: readonly string[] = Object.values(ServiceReason);
/** The `outcome` of logged writes is an index into this list. */
export const OUTCOMES = ['ok', 'rejected', ...REASONS];
/** These counts exist from the start, because an alert on an increase misses the first sample of a series. */
const INITIAL_COUNTS = { ok: 0, rejected: 0, [ServiceReason.exception]: 0, [ServiceReason.timeLimit]: 0 };

/**
 * Counts the calls of one replica. Commands count when they are applied, so a run that a leader has discarded
 * never counts.
 */
export class CallCounts {
  readonly #counts: Readonly<Record<Kind, Map<string, Record<string, number>>>>;
  readonly #startedAt: number;

  /**
   * @param startedAt entries with an earlier time do not count, because their replay would look like a burst
   * of calls.
   */
  constructor({ commands, queries, actions }: HandlerTable, startedAt: number) {
    const zeros = (declared: ReadonlyMap<string, unknown>) =>
      new Map(Array.from(declared.keys(), (name) => [name, { ...INITIAL_COUNTS }]));
    this.#counts = { command: zeros(commands), query: zeros(queries), action: zeros(actions) };
    this.#startedAt = startedAt;
  }

  list(): ServiceStats['calls'] {
    return (['command', 'query', 'action'] as const).flatMap((kind) =>
      Array.from(this.#counts[kind], ([name, outcomes]) => ({ kind, name, outcomes: { ...outcomes } })),
    );
  }

  /** @param rejection is absent if the entry has taken effect. */
  addEntry(entry: ServiceCommand, time: number, rejection?: RejectCommand): void {
    if (time < this.#startedAt) return;
    const { name } = entry;
    if (entry.form === Form.writes)
      this.#add(
        this.#counts.action.has(name) ? 'action' : 'command',
        name,
        OUTCOMES[entry.outcome] ?? 'rejected',
      );
    else this.#add('command', name, rejection === undefined ? 'ok' : outcomeOf(rejection));
  }

  /** @param error is undefined after a success. A fault of the node does not count. */
  addQuery(name: string, error: unknown): void {
    if (error === undefined) this.#add('query', name, 'ok');
    if (!(error instanceof SmaltiError)) return;
    if (error.cause instanceof RejectCommand) this.#add('query', name, outcomeOf(error.cause));
    else if (error.details?.reason === 'query-limit') this.#add('query', name, ServiceReason.timeLimit);
  }

  #add(kind: Kind, name: string, outcome: string): void {
    if (name.startsWith(HIDDEN_PREFIX)) return;
    const byName = this.#counts[kind];
    const label = byName.has(name) ? name : OTHER_NAME;
    const outcomes = byName.get(label) ?? {};
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1;
    byName.set(label, outcomes);
  }
}

/** Returns the label of a failure. All the reasons of handlers share one. */
export function outcomeOf({ reason }: Failure): string {
  return REASONS.includes(reason) ? reason : 'rejected';
}
