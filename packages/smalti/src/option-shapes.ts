import {
  type Call,
  type CallOptions,
  type Consistency,
  type ReadOptions,
  readOptions,
} from '@smalti/collections/internal/backend';
import { checkOptionsObject } from '@smalti/core-internal';

/**
 * Checks the shapes of the options that a member passes on to its group, which checks their values.
 * @throws SmaltiError `BAD_OPTION`
 */
export function checkShapes(
  where: string,
  options: CallOptions,
  known: Readonly<Record<string, true>>,
): void {
  checkOptionsObject(where, options, known);
  const { signal } = options;
  if (signal !== undefined) readOptions(where, { signal }, { signal: true });
}

/**
 * Converts the Temporal durations among the options of a call, because a group takes only numbers.
 * @throws SmaltiError `BAD_OPTION`
 */
export function inMilliseconds(options: ReadOptions): Call & { readonly consistency?: Consistency } {
  const { timeoutMs, consistency } = options;
  const durations = {
    ...(typeof timeoutMs === 'object' && timeoutMs !== null && { timeoutMs }),
    ...(typeof consistency === 'object' && consistency !== null && { consistency }),
  };
  if (Object.keys(durations).length === 0) return options as Call;
  return {
    ...(options as Call),
    ...readOptions('a call', durations, { timeoutMs: true, consistency: true }),
  };
}
