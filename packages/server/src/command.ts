import { runCommand as runWith } from '@smalti/cli';
import { SERVER_NODE_DEPS } from './served-node.ts';

/** Runs the `smalti` command with this process's arguments. Its nodes serve Redis and HTTP clients. */
export function runCommand(): Promise<void> {
  return runWith(SERVER_NODE_DEPS);
}
