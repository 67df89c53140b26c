/**
 * Opens an application's member on the main thread, or in a `Worker` as in docs/operating/deployment.md. That
 * worker runs this file.
 */
import { once } from 'node:events';
import { join } from 'node:path';
import { parentPort, Worker, workerData } from 'node:worker_threads';
import { until } from '@smalti/config/until';
import type { Collections, Smalti } from 'smalti';
import type { EmbeddedOptions } from '../systems/embedded.ts';

export interface MemberPlacement extends EmbeddedOptions {
  readonly isInWorker: boolean;
}

export interface LeaderReport {
  readonly term: number;
  readonly leader: string | null;
  readonly leads: boolean;
}

interface OpenedMember {
  readonly smalti: Collections;
  readLeadership(): LeaderReport;
}

const BUILD_FOLDER = 'packages/smalti/dist';

async function openOnThisThread(placement: MemberPlacement): Promise<OpenedMember & { smalti: Smalti }> {
  const { root, ports, index, directory, isInWorker } = placement;
  const { openSmalti }: typeof import('smalti') = await import(join(root, BUILD_FOLDER, 'index.js'));
  const addresses = ports.map((port) => `127.0.0.1:${port}`);
  const smalti = await openSmalti({
    data: directory,
    listen: addresses[index] as string,
    peers: addresses.toSpliced(index, 1),
    key: 'k'.repeat(64),
    ...(isInWorker && { http: '127.0.0.1:0' }),
  });
  const countVoters = () => smalti.group.status().members.filter(({ role }) => role === 'voter').length;
  await until('all members vote', () => countVoters() === ports.length);
  return {
    smalti,
    readLeadership() {
      const { term, leader, role } = smalti.group.status();
      return { term, leader, leads: role === 'leader' };
    },
  };
}

export async function openMember(placement: MemberPlacement): Promise<OpenedMember> {
  if (!placement.isInWorker) return openOnThisThread(placement);
  const worker = new Worker(import.meta.filename, { workerData: placement });
  let [report] = (await once(worker, 'message')) as [{ address: string; leadership: LeaderReport }];
  worker.on('message', (next: typeof report) => {
    report = next;
  });
  const { connectSmalti }: typeof import('smalti/client') = await import(
    join(placement.root, BUILD_FOLDER, 'client.js')
  );
  return { smalti: await connectSmalti(report.address), readLeadership: () => report.leadership };
}

if (parentPort !== null) {
  const { smalti, readLeadership } = await openOnThisThread(workerData as MemberPlacement);
  const report = () =>
    parentPort?.postMessage({ address: smalti.servers.http, leadership: readLeadership() });
  report();
  for await (const { type } of smalti.group.events()) if (type === 'role' || type === 'leader') report();
}
