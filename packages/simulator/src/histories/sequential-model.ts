import type { Operation } from './operation.ts';

/**
 * The specification of a correct server that handles one operation at a time. Every method must be pure and
 * deterministic, and must not modify a state in place.
 */
export interface SequentialModel<State extends NonNullable<unknown>, Input, Output> {
  /**
   * The state before the first operation. With {@link keysOf}, each partition of the history starts from it.
   */
  readonly initial: State;
  /**
   * Returns the state after the operation, or null if the operation cannot produce `output` in this state. An
   * `undefined` output is unknown and matches anything. The operation's effect must then follow from the
   * state and input alone.
   */
  step(state: State, input: Input, output: Output | undefined): State | null;
  /** Returns a string that is equal exactly for equal states. It is shown in explanations. */
  stateKey(state: State): string;
  /**
   * Returns the keys that the operation reads or writes, or `undefined` if it may touch any. Operations that
   * share no key, even transitively, are checked separately, which is much faster. Without this method the
   * history is checked as a whole.
   */
  keysOf?(input: Input): readonly string[] | undefined;
  /**
   * Returns true if the operation leaves the state unchanged in every case in which it has this output. For
   * an `undefined` output, returns true if the operation never changes any state. This makes the check much
   * faster.
   */
  readOnly?(input: Input, output: Output | undefined): boolean;
  /**
   * Returns equal strings for equivalent inputs. Only one of several equivalent open operations is tried at a
   * time.
   */
  inputKey?(input: Input): string;
  /**
   * A pruning hint, needed for histories with many open operations. An open operation has just led to
   * `state`; returns whether that state may be useful to `operation`, which would come next or after further
   * open operations. An open operation is not tried if its state is useful to no operation. Return true if
   * unsure, which is also the default.
   *
   * If `operation` is completed, return false in two cases. Either it overwrites the whole state, or its
   * output cannot match `state`, even after any open operations for which this method returns false. If
   * `operation` is open, return true if it may lead to a state that a completed operation needs. That is
   * unnecessary if this method's result for the completed operation already accounts for the open one.
   */
  mayServe?(state: State, operation: Operation<Input, Output>): boolean;
  /** Describes an operation briefly, for explanations. The default is its input and output as JSON. */
  describe?(input: Input, output: Output | undefined): string;
}
