import { runCommand as runWith } from '@smalti/cli';
import { protocols } from './protocols.ts';

/** Runs the `smalti` command with this process's arguments. Its nodes serve Redis and HTTP clients. */
export function runCommand(): Promise<void> {
  return runWith({ loadProtocols: async () => protocols });
}
