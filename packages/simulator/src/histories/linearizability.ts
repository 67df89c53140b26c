import { explain } from './explain.ts';
import { checkOperation, isOpen, type Operation } from './operation.ts';
import { OrderSearch } from './order-search.ts';
import { type HistoryPart, partitionHistory } from './partition.ts';
import type { SequentialModel } from './sequential-model.ts';

/** A partition of a history that is not linearizable, with the longest valid order that was found. */
export interface Violation<Input, Output> {
  readonly outcome: 'violation';
  /**
   * The partition's sorted keys, or none if the model has no keys. Other partitions may have violations too.
   */
  readonly keys: readonly string[];
  /**
   * The longest valid order. It includes every operation that returned before {@link stuck} did, and possibly
   * more.
   */
  readonly placed: readonly Operation<Input, Output>[];
  /** The operation that no valid order can include. Operations that returned later are irrelevant. */
  readonly stuck: Operation<Input, Output>;
  /** The operations outside `placed` that could also have taken effect before `stuck` returned. */
  readonly pending: readonly Operation<Input, Output>[];
  /** A human-readable explanation. */
  readonly lines: readonly string[];
  readonly steps: number;
}

/** The result of a check. `steps` is the cost of the search, which is deterministic. */
export type LinearizabilityVerdict<Input, Output> =
  | { readonly outcome: 'linearizable'; readonly steps: number }
  | Violation<Input, Output>
  /**
   * The search reached its `budget` of steps on the partition with these keys, and found no violation in the
   * other partitions.
   */
  | { readonly outcome: 'unknown'; readonly keys: readonly string[]; readonly steps: number };

/** The options of {@link checkLinearizability}. */
export interface LinearizabilityOptions {
  /**
   * The maximum number of search steps for each partition. The default is 1,000,000, which takes a few
   * seconds at most.
   */
  readonly budget?: number;
}

const DEFAULT_STEP_BUDGET = 1_000_000;

/**
 * Checks whether a history is linearizable: whether each operation can be given one instant between its call
 * and its return, such that the model allows the resulting order. Two operations count as concurrent even if
 * one is called at exactly the time at which the other returns. The order of `history` does not matter.
 *
 * @throws InvariantError if an operation returned before it was called, or has an output but never returned.
 */
export function checkLinearizability<State extends NonNullable<unknown>, Input, Output>(
  model: SequentialModel<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
  options: LinearizabilityOptions = {},
): LinearizabilityVerdict<Input, Output> {
  for (const operation of history) checkOperation(operation);
  // Drop open read-only operations, because nothing can reveal whether they took effect.
  const observable = history.filter(
    (operation) => !isOpen(operation) || model.readOnly?.(operation.input, undefined) !== true,
  );
  let steps = 0;
  let unfinished: HistoryPart<Input, Output> | undefined;
  for (const part of partitionHistory(model, observable)) {
    const result = new OrderSearch(model, part.operations, options.budget ?? DEFAULT_STEP_BUDGET).run();
    steps += result.steps;
    if (result.found === 'no order') {
      const { placed, stuck, pending } = result.progress;
      const lines = explain(model, part.keys, result.progress);
      return { outcome: 'violation', keys: part.keys, placed, stuck, pending, lines, steps };
    }
    if (result.found === 'out of steps') unfinished ??= part;
  }
  if (unfinished !== undefined) return { outcome: 'unknown', keys: unfinished.keys, steps };
  return { outcome: 'linearizable', steps };
}
