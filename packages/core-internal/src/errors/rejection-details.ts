/*
 * This file carries the details of a rejection from the leader to the caller: the *issues* of a schema, or
 * the index that has refused a duplicate. The log and the client sessions store only the reason and the
 * message of a rejection, and replicas compare those bytes. So the details are appended to the message as a
 * last line of JSON, and split off again for the caller's error.
 */
import { RejectCommand } from '@smalti/core';

/** Describes one reason for which a schema has refused an input. */
export interface InputIssue {
  readonly message: string;
  readonly path: readonly (string | number)[];
}

/** Names the unique index that has refused a command. It names no row, because callers see it. */
export interface DuplicateDetails {
  readonly map: string;
  /** The name under which the leader's code declares the index, or null. */
  readonly index: string | null;
  /** The paths of the fields, without their directions. */
  readonly fields: readonly string[];
}

interface Details {
  readonly issues?: readonly InputIssue[] | undefined;
  readonly duplicate?: DuplicateDetails | undefined;
}

/** A handler may reject with the same reasons and any message, so `read` returns null for another shape. */
const FORMS = {
  issues: { reason: 'invalid-input', messageStart: 'invalid input for the ', read: readIssues },
  duplicate: { reason: 'duplicate', messageStart: 'another row of ', read: readDuplicate },
};

/** Returns the message under which a rejection is logged. */
export function joinDetails(message: string, { issues, duplicate }: Details): string {
  if (issues !== undefined) return message + lineStartOf('issues') + JSON.stringify(issues);
  return duplicate === undefined ? message : message + lineStartOf('duplicate') + JSON.stringify(duplicate);
}

/**
 * Reverses {@link joinDetails}, and returns the cause and the details for the caller's error. Any other
 * rejection is left as it is.
 */
export function splitDetails(rejection: RejectCommand): {
  readonly cause: RejectCommand;
  readonly details: { readonly issues?: readonly InputIssue[] } & Partial<DuplicateDetails>;
} {
  const { reason, message } = rejection;
  for (const [label, form] of Object.entries(FORMS)) {
    if (reason !== form.reason || !message.startsWith(form.messageStart)) continue;
    const start = message.lastIndexOf(lineStartOf(label));
    try {
      const details =
        start < 0 ? null : form.read(JSON.parse(message.slice(start + lineStartOf(label).length)));
      if (details !== null) return { cause: new RejectCommand(reason, message.slice(0, start)), details };
    } catch {
      // The line is a part of a handler's own message.
    }
  }
  return { cause: rejection, details: {} };
}

/**
 * Returns those members of an error's details, or of an HTTP body, that {@link splitDetails} may have set.
 */
export function pickRejectionDetails(all: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { issues, map, index, fields } = all;
  return { ...(issues !== undefined && { issues }), ...(fields !== undefined && { map, index, fields }) };
}

function lineStartOf(label: string): string {
  return `\n${label}: `;
}

function readIssues(issues: InputIssue[]): { issues: InputIssue[] } | null {
  return issues.every(({ message, path }) => typeof message === 'string' && Array.isArray(path))
    ? { issues }
    : null;
}

function readDuplicate({ map, index, fields }: DuplicateDetails): DuplicateDetails | null {
  return [map, index ?? ''].every(isText) && index !== undefined && fields.every(isText)
    ? { map, index, fields }
    : null;
}

function isText(value: unknown): boolean {
  return typeof value === 'string';
}
