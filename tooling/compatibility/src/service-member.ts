import { join } from 'node:path';
import { freePort, PROGRAM } from '@smalti/integration-tests/processes';
import { LibraryProcess } from './library-process.ts';
import { run } from './surface/run.ts';

export const SECRETS = { key: 'k'.repeat(32), adminToken: 't'.repeat(32) };

const freeAddress = async (): Promise<string> => `127.0.0.1:${await freePort()}`;

/**
 * Returns a member of a service that can be restarted with the program of any release. The program's `open`
 * gets the member's options, and true if the program is `today`.
 */
export async function createMember(folder: string, today: string, options: object = {}) {
  const [listen, http] = [await freeAddress(), await freeAddress()];
  const id = listen.replace(':', '-');
  const data = join(folder, id);
  let child: LibraryProcess<{ open(options: object, isToday: boolean): void }> | undefined;
  const kill = async (): Promise<void> => await child?.kill();
  return {
    id,
    listen,
    http,
    data,
    async start(path: string, peers: string[]) {
      await kill();
      child = new LibraryProcess({ path });
      await child.call('open', { ...SECRETS, ...options, listen, http, peers, data }, path === today);
    },
    /** Runs today's command against this member, and returns all of its output. */
    async smalti(...words: string[]) {
      const { out, error } = await run(PROGRAM, [...words, '--http', http], {
        SMALTI_TOKEN: SECRETS.adminToken,
      });
      return out + error;
    },
    async post(path: string, input: unknown = null) {
      const headers = path.startsWith('/admin/') ? { authorization: `Bearer ${SECRETS.adminToken}` } : {};
      const response = await fetch(`http://${http}${path}`, {
        method: 'POST',
        headers,
        body: JSON.stringify(input),
      });
      return (await response.json()) as Record<string, unknown>;
    },
    kill,
    [Symbol.asyncDispose]: kill,
  };
}
