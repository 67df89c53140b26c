/** Sends this process SIGTERM once the `sh -c` or the package manager that waits for it has been killed. */

// The source is loaded by its path, because the package may not be built yet.
const source = new URL('../../../packages/cli/src/start/waiting-callers.ts', import.meta.url);
const { watchWaitingCallers } = await import(source.href);
watchWaitingCallers(() => process.kill(process.pid, 'SIGTERM'));
