/*
 * This file carries the details of a failed input validation (the schema's *issues*) from the leader to the
 * caller. The log and the client sessions store only the reason and the message of a rejection, and replicas
 * compare those bytes. So the issues are appended to the message as a last line of JSON, and split off again
 * for the caller's error.
 */
import { RejectCommand } from '@smalti/core';

/** Describes one reason for which a schema has refused an input. */
export interface InputIssue {
  readonly message: string;
  readonly path: readonly (string | number)[];
}

const LINE_START = '\nissues: ';

/** Returns the message under which a rejection is logged. */
export function joinIssues(message: string, issues: readonly InputIssue[] | undefined): string {
  return issues === undefined ? message : message + LINE_START + JSON.stringify(issues);
}

/**
 * Reverses {@link joinIssues}, and returns the cause and the details for the caller's error. Any other
 * rejection is left as it is.
 */
export function splitIssues(rejection: RejectCommand): {
  readonly cause: RejectCommand;
  readonly details: { readonly issues?: readonly InputIssue[] };
} {
  const { reason, message } = rejection;
  const isFromSchema = reason === 'invalid-input' && message.startsWith('invalid input for the ');
  const start = isFromSchema ? message.lastIndexOf(LINE_START) : -1;
  const issues = start < 0 ? null : parseIssues(message.slice(start + LINE_START.length));
  if (issues === null) return { cause: rejection, details: {} };
  return { cause: new RejectCommand(reason, message.slice(0, start)), details: { issues } };
}

/** A handler may reject with the same reason and any message, so the text is checked. */
function parseIssues(text: string): InputIssue[] | null {
  try {
    const issues = JSON.parse(text) as InputIssue[];
    return issues.every(({ message, path }) => typeof message === 'string' && Array.isArray(path))
      ? issues
      : null;
  } catch {
    return null;
  }
}
