import { type MemberOptions, openMember } from '@smalti/node';
import { toLogger } from '@smalti/platform-node';
import { Smalti } from './smalti.ts';

/** The import is dynamic, so a program that opens no client port loads no server code. */
const loadProtocols = async () => (await import('@smalti/server')).protocols;

/**
 * Starts this process as a member of a Raft group, and resolves when it can read and write. That needs a majority of the group's
 * processes.
 *
 * @throws SmaltiError `BAD_OPTION`, `ADDRESS_IN_USE`, `STORAGE_*`, `ABORTED`. Nothing is left open then.
 */
export async function openSmalti(options: MemberOptions): Promise<Smalti> {
  return new Smalti(await openMember(options, { loadProtocols }), toLogger(options.logger));
}
