import { isOpen, type Operation, returnTimeOf } from '../src/histories/operation.ts';
import type { SequentialModel } from '../src/index.ts';

/** Tries every order of a small history, with and without each open operation. Slow, and obviously right. */
export function hasLinearization<State extends NonNullable<unknown>, Input, Output>(
  model: SequentialModel<State, Input, Output>,
  history: readonly Operation<Input, Output>[],
): boolean {
  const from = (state: State, left: readonly Operation<Input, Output>[]): boolean => {
    if (left.every(isOpen)) return true;
    return left.some((next) => {
      if (left.some((other) => returnTimeOf(other) < next.call)) return false;
      const after = model.step(state, next.input, next.output);
      return (
        after !== null &&
        from(
          after,
          left.filter((other) => other !== next),
        )
      );
    });
  };
  return from(model.initial, history);
}
