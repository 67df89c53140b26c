import {
  type Anchor,
  DecodeError,
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  payloadOf,
} from '@smalti/core';
import { call, type Steps } from '@smalti/core/steps';
import { decodeMachineVersion, decodeOutcome, type KnownVersions } from '@smalti/core-internal';

/** The number of bytes of log entries to read in one batch. */
const READ_BYTES = 1024 * 1024;

/**
 * Searches the log for an agreed checkpoint that can replace the state at `after`, whose machine version is
 * dropped. Returns null if no checkpoint follows a switch to a supported version, or if the log can be
 * replayed from its start because no command precedes the switch.
 */
export function* findSupportedCheckpoint(
  log: GroupLog,
  after: Index,
  versions: KnownVersions,
): Steps<Anchor | null> {
  let isNeeded = after > 0;
  let supportedFrom = Number.POSITIVE_INFINITY;
  for (let next = after + 1; next <= log.last.index;) {
    const entries = yield* call<readonly Entry[]>((done) =>
      log.read(next as Index, log.last.index, READ_BYTES, done),
    );
    for (const entry of entries) {
      isNeeded ||= entry.kind === EntryKind.command;
      if (entry.index < supportedFrom && activatesSupportedVersion(entry, versions))
        supportedFrom = entry.index;
      if (entry.index < supportedFrom) continue;
      if (!isNeeded) return null;
      const anchor = decodeAgreedAnchor(entry, log);
      if (anchor !== null && anchor.at.index > supportedFrom) return anchor;
    }
    next = (entries.at(-1)?.index ?? log.last.index) + 1;
  }
  return null;
}

function activatesSupportedVersion(entry: Entry, { oldest, newest }: KnownVersions): boolean {
  const version = entry.kind === EntryKind.version ? tryDecode(entry, decodeMachineVersion) : null;
  return version !== null && version >= oldest && version <= newest;
}

function decodeAgreedAnchor(entry: Entry, log: GroupLog): Anchor | null {
  const outcome = entry.kind === EntryKind.outcome ? tryDecode(entry, decodeOutcome) : null;
  if (outcome?.verdict !== 'agreed') return null;
  const term = log.termAt(outcome.marker);
  return term === undefined ? null : { at: { index: outcome.marker, term }, root: outcome.root };
}

/** An invalid entry is reported when it is applied. */
function tryDecode<T>(entry: Entry, decode: (payload: Uint8Array) => T): T | null {
  try {
    return decode(payloadOf(entry));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
