import { expect, it } from 'vitest';
import { programsOfReadme, withPrograms } from '../../processes/smalti-programs.ts';

/**
 * Returns a program that waits for a line on stdin, then runs the README's examples of transactions and jobs.
 * If that line is `hang`, sending an email never completes.
 */
function program(): string {
  const work = programsOfReadme()
    .filter((each) => each.includes('mails'))
    .join('');
  return `
    import { createInterface } from 'node:readline';
    import { openSmalti } from 'smalti';
    const { DATA: data, LISTEN: listen, PEERS, SMALTI_KEY: key } = process.env;
    const smalti = await openSmalti({ data, listen, peers: PEERS.split(' '), key });
    const users = smalti.map('users');
    const stop = new AbortController();
    const { signal } = stop;
    const told = createInterface({ input: process.stdin }).on('close', () => stop.abort())[Symbol.asyncIterator]();
    console.log('open');
    const { value: how } = await told.next();
    const send = async ({ to }) => {
      console.log(how + ' ' + to);
      if (how === 'hang') await new Promise(() => {});
    };
    ${work.replace("smalti.queue('mails')", "smalti.queue('mails', { leaseMs: 1_000 })")}
    await smalti.close();`;
}

it('jobs continue in other processes when their worker is killed', { timeout: 60_000 }, async () => {
  await withPrograms(program(), 3, async ([first, ...others]) => {
    if (first === undefined) throw new Error('there are three');
    for (const each of [first, ...others]) expect(await each.readLine()).toBe('open');
    first.writeLine('hang');
    expect(await first.readLine()).toBe('hang ada');
    first.signal('SIGKILL');
    for (const each of others) each.writeLine('send');
    // Each process has queued one mail, and none is lost.
    const sent: string[] = [];
    const ends: Promise<number | null>[] = [];
    const listening = others.map(async (each) => {
      for (let line = await each.readLine(); line !== 'ended'; line = await each.readLine()) {
        if (sent.push(line) === 3) ends.push(...others.map((other) => other.end()));
      }
    });
    await Promise.all(listening);
    expect(sent).toEqual(['send ada', 'send ada', 'send ada']);
    expect(await Promise.all(ends)).toEqual([0, 0]);
  });
});
