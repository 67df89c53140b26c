/** The NODE_OPTIONS that docs/reference/memory.md recommends for node processes. */
export const NODE_OPTIONS = '--max-semi-space-size=16 --v8-pool-size=1';
