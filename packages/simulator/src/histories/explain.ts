import { isOpen, type Operation } from './operation.ts';
import type { Progress } from './order-search.ts';
import type { SequentialModel } from './sequential-model.ts';

/** The number of operations shown before the one that cannot be linearized. */
const MAX_SHOWN_OPERATIONS = 12;

/** Describes the longest valid order found, and the operation that cannot follow it, as lines of text. */
export function explain<State extends NonNullable<unknown>, Input, Output>(
  model: SequentialModel<State, Input, Output>,
  keys: readonly string[],
  { placed, state, stuck, pending }: Progress<State, Input, Output>,
): string[] {
  const show = (operation: Operation<Input, Output>): string => `  ${describeOperation(model, operation)}`;
  const shown = placed.slice(-MAX_SHOWN_OPERATIONS);
  const hidden = placed.length - shown.length;
  const of = keys.length === 0 ? '' : ` for ${keys.length === 1 ? 'key' : 'keys'} ${keys.join(', ')}`;
  const earlier = hidden === 0 ? '' : `, after ${hidden} that are not shown`;
  return [
    `not linearizable${of}: this is the longest valid order${earlier}:`,
    ...shown.map(show),
    `which leads to the state ${model.stateKey(state)}, from which the model rejects`,
    show(stuck),
    ...(pending.length === 0 ? [] : ['and which cannot be continued with any of']),
    ...pending.map(show),
  ];
}

function describeOperation<Input, Output>(
  model: { describe?(input: Input, output: Output | undefined): string },
  operation: Operation<Input, Output>,
): string {
  const { client, input, output, call } = operation;
  const what =
    model.describe?.(input, output) ??
    `${JSON.stringify(input)}${output === undefined ? '' : ` -> ${JSON.stringify(output)}`}`;
  const end = isOpen(operation) ? 'open' : showTime(operation.return as number);
  return `[${showTime(call)}, ${end}] client ${client}: ${what}`;
}

/** Formats a time with at most three decimal places. */
function showTime(time: number): string {
  return String(Number(time.toFixed(3)));
}
