import { readFile } from 'node:fs/promises';
import type { Discovery } from '@smalti/core';

/** Creates a discovery plugin that reads addresses from a file, one `HOST:PORT` on each line. */
export function fileDiscovery(file: string): Discovery {
  return {
    descriptor: { name: 'address-file', version: '0.1.0', contract: 'discovery', contractVersion: 1 },
    async lookup(signal) {
      // A failure must reject: an empty list would mean that no node is registered.
      const text = await readFile(file, { encoding: 'utf8', signal });
      return [...new Set(text.split(/\s+/).filter((address) => address !== ''))];
    },
  };
}
