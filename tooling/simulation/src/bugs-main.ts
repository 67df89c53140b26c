import { constants } from 'node:os';
import { loadBugs } from './bugs/catalogue.ts';
import { bugsCommand } from './command/bugs.ts';

// The child processes are killed on the event `exit`, which a signal would skip.
for (const signal of ['SIGINT', 'SIGTERM'] as const)
  process.once(signal, () => process.exit(128 + constants.signals[signal]));

process.exitCode = await bugsCommand(await loadBugs())(process.argv.slice(2), (line) => console.log(line));
