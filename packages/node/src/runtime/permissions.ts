/* Lets a start under `node --permission` fail with the flag to add or drop. */
import { fsyncSync } from 'node:fs';
import net from 'node:net';
import { SmaltiError } from '@smalti/core';
import { explainDenial } from '@smalti/platform-node/internal';

/** No process has this descriptor, so a call with it has no effect. */
const UNUSED_DESCRIPTOR = 2 ** 31 - 1;

export interface NodeNeeds {
  /** The directory of the built-in log store, or null without that store. */
  readonly logDirectory: string | null;
  readonly listens: boolean;
}

/**
 * @throws SmaltiError `STORAGE_ACCESS` or `BAD_OPTION` if the permission model denies something that the node
 * needs.
 */
export function checkPermissions({ logDirectory, listens }: NodeNeeds): void {
  if (process.permission === undefined) return;
  // No flag allows fsync, so this comes before the errors that ask for flags.
  if (logDirectory !== null && isSyncDisabled()) {
    const text = `the data directory ${logDirectory} needs fsync, which Node's permission model disables: start Node.js without --permission and --permission-audit, or run the node in another process and connect as a client`;
    throw new SmaltiError('STORAGE_ACCESS', text, { details: { path: logDirectory } });
  }
  // A denied `listen` throws outside its caller, and ends the process.
  if (listens && !process.permission.has('net') && isBindDenied()) {
    const text =
      "the node cannot listen, because Node's permission model denies it: start Node.js with --allow-net";
    throw new SmaltiError('BAD_OPTION', text);
  }
}

/** Under `--permission-audit` the process lacks the permission too, but the call succeeds. */
function isBindDenied(): boolean {
  // Before Node.js 26.4, no call reports the denial to its caller.
  if (net.BoundSocket === undefined) return !process.execArgv.includes('--permission-audit');
  try {
    new net.BoundSocket({ host: '127.0.0.1', port: 0 }).close();
    return false;
  } catch (error) {
    return explainDenial(error) !== null;
  }
}

function isSyncDisabled(): boolean {
  try {
    fsyncSync(UNUSED_DESCRIPTOR);
    return false;
  } catch (error) {
    return explainDenial(error) !== null;
  }
}

/**
 * Replaces the error of a start if the permission model has caused it. A store would advise checking the
 * device or the path.
 */
export function blamePermissionModel(error: unknown): unknown {
  const denial = explainDenial(error);
  const known = error instanceof SmaltiError ? error : null;
  if (denial === null || (known !== null && !known.code.startsWith('STORAGE_'))) return error;
  const facts = { cause: error, details: known?.details ?? {} };
  return new SmaltiError(
    known === null ? 'BAD_OPTION' : 'STORAGE_ACCESS',
    `the node cannot start. ${denial}`,
    facts,
  );
}
