import { type Logger, silentLogger } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import type { Platform } from '@smalti/raft';

/**
 * Returns the platform for the stores of a command. `warn` receives the warnings about a method that has not
 * finished, which explain why the command hangs. The command reports other problems as its own errors.
 */
export function storePlatform(warn: (message: string) => void): Platform {
  const logger: Logger = {
    ...silentLogger,
    warn(message, fields) {
      if (fields?.method !== undefined) warn(message);
    },
    with: () => logger,
  };
  return nodePlatform({ logger });
}
