// A minimal program that writes, reads and must then exit on its own.
import { awaitCallback, commands, open, openLog } from './writing.ts';

try {
  const store = await open(process.argv[2] ?? '');
  const log = await openLog(store);
  await awaitCallback<void>((done) =>
    log.write({ entries: commands(log.last.index + 1, log.last.index + 3) }, done),
  );
  console.log(log.last.index);
} catch (error) {
  console.log((error as Error).message);
}
