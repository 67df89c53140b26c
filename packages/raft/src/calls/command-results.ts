import { type Cursor, type Index, RejectCommand, type SmaltiError } from '@smalti/core';
import {
  outOfOrderError,
  rejectedError,
  replyGoneError,
  sequenceConsumed,
  unreadableResult,
} from '../api/errors.ts';
import type { CommandResult } from '../machine/pending-commands.ts';
import { commandIdOf, type Request, type Settlement } from './request.ts';

/** The end of a request: an error or a settlement. */
export interface RequestEnd {
  readonly error: SmaltiError | null;
  readonly settlement: Settlement | null;
}

/** Converts a command's result into the request's error or settlement. */
export function toRequestEnd(request: Request, result: CommandResult): RequestEnd {
  switch (result.type) {
    case 'applied':
      return toAppliedRequestEnd(result.at, result.results);
    case 'unreadable':
      return { error: unreadableResult(result.cause, commandIdOf(request)), settlement: null };
    case 'filled':
      // For a `Group.outcome` request, this result is not an error: it means that the command was not
      // applied.
      return {
        error:
          request.kind.type === 'fill' ? null : sequenceConsumed(commandIdOf(request), request.unprepared),
        settlement: null,
      };
    case 'gone':
      return { error: replyGoneError(commandIdOf(request)), settlement: null };
    case 'out-of-order': {
      // The command may still be applied once its predecessors arrive, if another copy of it was sent or if
      // this request only asks for its outcome.
      const mayCome = request.mayHaveCopyInFlight || request.kind.type === 'fill';
      const outcome = mayCome ? 'unknown' : 'not-applied';
      return { error: outOfOrderError(result.next, outcome, commandIdOf(request)), settlement: null };
    }
  }
}

function toAppliedRequestEnd(at: Cursor, results: readonly unknown[]): RequestEnd {
  if (!results.some((result) => result instanceof RejectCommand)) {
    const first = (at.index - results.length + 1) as Index;
    return { error: null, settlement: { results, first, last: at.index, term: at.term } };
  }
  const refused = results.flatMap((result, part) => (result instanceof RejectCommand ? [part] : []));
  const reason = results[refused[0] ?? 0] as RejectCommand;
  return { error: rejectedError(reason, refused, results.length), settlement: null };
}
