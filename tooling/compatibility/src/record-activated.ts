import { join } from 'node:path';
import { freeAddress } from '@smalti/config/free-port';
import type { StoredOrders } from '../released/0.9.0/library/service.ts';
import type { Stored } from '../released/0.9.0/library/stored.ts';
import { LIBRARY_0_9, LibraryProcess } from './library-process.ts';
import { type Release, releasedProgram } from './released.ts';
import { mustRun } from './surface/run.ts';

/** What is in the checkpoint and its copies, and what is only in the log of the data directory. */
interface Places<T> {
  readonly checkpoint: T;
  readonly log: T;
}

/** The facts about what release 0.9.0 stores from its activation on. */
export interface ActivatedFacts {
  readonly orders: Places<StoredOrders>;
  readonly origins: Places<Stored>;
}

/**
 * Writes a service as the directory `orders`, and as `orders.backup` and `orders.jsonl`. Writes a keyspace as
 * the directory `origins`, and as `origins.backup`.
 */
export async function recordActivated(
  release: Release,
  scratch: string,
  folder: string,
): Promise<ActivatedFacts> {
  const [library, program] = [LIBRARY_0_9.on(release, scratch), releasedProgram(release, scratch)];
  const [ordersHttp, originsHttp] = [await freeAddress(), await freeAddress()];
  await using service = new LibraryProcess(library);
  await using keyspace = new LibraryProcess(library);
  await service.call('open', { data: join(folder, 'orders'), http: ordersHttp });
  await keyspace.call('openKeyspace', { data: join(folder, 'origins'), http: originsHttp });

  const orders = await service.call('storeOrders', 'checkpoint', ordersHttp);
  const origins = await keyspace.call('store', 'checkpoint', originsHttp);
  await mustRun(program, 'backup', join(folder, 'orders.backup'), '--http', ordersHttp);
  await mustRun(program, 'dump', join(folder, 'orders.jsonl'), '--http', ordersHttp);
  await mustRun(program, 'backup', join(folder, 'origins.backup'), '--http', originsHttp);
  return {
    orders: { checkpoint: orders, log: await service.call('storeOrders', 'log', ordersHttp) },
    origins: { checkpoint: origins, log: await keyspace.call('store', 'log', originsHttp) },
  };
}
