import { cpSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { FIRST } from '@smalti/config/certificates';
import { freePort } from '@smalti/integration-tests/processes';
import { expect, it } from 'vitest';
import { LibraryProcess } from '../../src/library-process.ts';
import type { Api } from '../../src/loading-program.ts';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { LAST_RELEASE, releasedPackage, scratchFolder } from '../../src/released.ts';

const TODAY = join(import.meta.dirname, '../../src/loading-program.ts');
/** Together these files exceed the size from which a load is deferred. */
const [FILES, FILE_BYTES] = [100, 100_000];

const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: WAIT_TIMEOUT_MS });

/** Returns a member with TLS on all ports. */
async function createMember(folder: string, path: string) {
  const [listen, http] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const id = listen.replace(':', '-');
  const tls = { certFile: join(folder, 'tls.crt'), keyFile: join(folder, 'tls.key') };
  writeFileSync(tls.certFile, FIRST.cert);
  writeFileSync(tls.keyFile, FIRST.key, { mode: 0o600 });
  let child = new LibraryProcess<Api>({ path });
  return {
    id,
    listen,
    call: ((name, ...args) => child.call(name, ...args)) as typeof child.call,
    async restart(peers: string[], isHeld = false) {
      await child.kill();
      child = new LibraryProcess<Api>({ path });
      await child.call(
        'open',
        { key: 'k'.repeat(32), listen, http, peers, tls, data: join(folder, id) },
        isHeld,
      );
    },
    /** Returns the status and the body of a response. */
    ask: (method: string, route: string) =>
      new Promise<string>((resolve, reject) => {
        request(`https://${http}${route}`, { method, rejectUnauthorized: false }, (response) =>
          resolve(text(response).then((body) => `${response.statusCode} ${body}`)),
        )
          .on('error', reject)
          .end();
      }),
    [Symbol.asyncDispose]: () => child.kill(),
  };
}

it.each(['today', LAST_RELEASE.version])(
  'a member of a service loads its state over TLS, beside peers of %s',
  { timeout: 300_000 },
  async (release) => {
    using scratch = scratchFolder();
    const peerProgram =
      release === 'today' ? TODAY : join(releasedPackage(LAST_RELEASE, scratch.path), 'program.ts');
    if (peerProgram !== TODAY) cpSync(TODAY, peerProgram);
    await using leader = await createMember(scratch.path, peerProgram);
    await using other = await createMember(scratch.path, peerProgram);
    await using member = await createMember(scratch.path, TODAY);
    const all = [leader, other, member];
    const peers = all.map(({ listen }) => listen);
    let count = 0;
    const put = (bytes = 1) => leader.call('put', `file ${count++}`, bytes);
    const untilLoading = async () => {
      await eventually(() => member.ask('GET', '/readyz')).toMatch(
        /^503 .*is loading its state: \d+ of \d+ bytes/,
      );
      const seen = async () => (await leader.call('status')).members.find(({ id }) => id === member.id);
      await eventually(seen).toMatchObject({ heard: true, stalled: true, lag: 0 });
    };
    await Promise.all(all.map((each) => each.restart(peers)));
    await eventually(() => leader.call('transfer', leader.id)).toBeUndefined();
    while (count < FILES) await put(FILE_BYTES);
    await Promise.all(all.map((each) => each.call('checkpoint')));
    await put();

    // The signal ends a load.
    const aborted = expect(member.restart(peers, true)).rejects.toThrow('aborted by its caller');
    await untilLoading();
    await member.call('abort');
    await aborted;

    // The loading member forms a quorum, but neither leads nor answers.
    const opened = member.restart(peers, true);
    await untilLoading();
    await expect(leader.call('transfer', member.id)).rejects.toThrow('stalled');
    await other[Symbol.asyncDispose]();
    for (let i = 0; i < 20; i++) await put();
    expect(await member.ask('POST', '/queries/count?consistency=weak')).toMatch(/^503 /);
    expect(await member.ask('GET', '/status')).toMatch(/^503 .*is loading its state/);

    await member.call('resume');
    await opened;
    expect(await member.call('count')).toBe(count);
    await eventually(() => member.ask('GET', '/readyz')).toMatch(/^200 /);
    await eventually(() => leader.call('transfer', member.id)).toBeUndefined();
    await other.restart(peers);
    await put();
    // A strong read makes each member apply the last write first.
    for (const each of all) expect(await each.call('count')).toBe(count);
    await Promise.all(all.map((each) => each.call('checkpoint')));
    const distinctRoots = async () => {
      const statuses = await Promise.all(all.map((each) => each.call('status')));
      return [...new Set(statuses.map(({ checkpoints }) => checkpoints?.kept.at(-1)?.root))];
    };
    await eventually(distinctRoots).toEqual([expect.any(String)]);
  },
);
