import { type Cursor, type Index, RejectCommand, type SmaltiError } from '@smalti/core';
import { outOfOrder, rejected, replyGone, sequenceConsumed, unreadableResult } from '../api/errors.ts';
import type { CommandResult } from '../machine/pending-commands.ts';
import { idOf, type Request, type Settlement } from './request.ts';

/** The end of a request: an error or a settlement. */
export interface RequestEnd {
  readonly error: SmaltiError | null;
  readonly settlement: Settlement | null;
}

/** Converts a command's result into the request's error or settlement. */
export function endOf(request: Request, result: CommandResult): RequestEnd {
  switch (result.type) {
    case 'applied':
      return endOfApplied(result.at, result.results);
    case 'unreadable':
      return { error: unreadableResult(result.cause, idOf(request)), settlement: null };
    case 'filled':
      // For a `Group.outcome` request, this result is not an error: it means that the command was not applied.
      return {
        error: request.kind.type === 'fill' ? null : sequenceConsumed(idOf(request)),
        settlement: null,
      };
    case 'gone':
      return { error: replyGone(idOf(request)), settlement: null };
    case 'out-of-order': {
      // The command may still be applied once its predecessors arrive, if another copy of it was sent or if this request only asks for
      // its outcome.
      const mayCome = request.copies || request.kind.type === 'fill';
      const outcome = mayCome ? 'unknown' : 'not-applied';
      return { error: outOfOrder(result.next, outcome, idOf(request)), settlement: null };
    }
  }
}

function endOfApplied(at: Cursor, results: readonly unknown[]): RequestEnd {
  if (!results.some((result) => result instanceof RejectCommand)) {
    const first = (at.index - results.length + 1) as Index;
    return { error: null, settlement: { results, first, last: at.index, term: at.term } };
  }
  const refused = results.flatMap((result, part) => (result instanceof RejectCommand ? [part] : []));
  const reason = results[refused[0] ?? 0] as RejectCommand;
  return { error: rejected(reason, refused, results.length), settlement: null };
}
