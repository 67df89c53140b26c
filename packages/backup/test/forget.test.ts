import { SmaltiError } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { planForget } from '../src/internal.ts';
import { DAY, Leader } from './leader.ts';
import { CLUSTER, signal } from './replica.ts';

const OLD_KEY = /^(v1|log)\//;
const POLL_MS = 10_000;

/** Plans with a client whose waits for an answer last for one call of `meanwhile`. */
function plan(at: Leader, name: string | null, meanwhile: () => Promise<unknown> = async () => {}) {
  const client = at.createClient((ms, callback) => {
    if (ms === POLL_MS) void meanwhile().then(callback);
    return { cancel: () => {} };
  });
  return planForget(client, CLUSTER, name === null ? 'old-layout' : { history: name }, signal);
}

async function forget(...args: Parameters<typeof plan>): Promise<void> {
  await (await plan(...args)).run(signal);
}

/** Returns two histories that share the indexes up to 4. The copy has had two terms. */
async function fork(): Promise<{ original: Leader; copy: Leader }> {
  const original = new Leader();
  await original.save();
  const copy = original.elect('staging', 5).elect();
  await copy.save();
  original.write(1);
  await original.save();
  return { original, copy };
}

/** Lets the store refuse the deletion after `count` others, and returns true if `work` needed no more. */
async function interruptAfter(
  { archive }: Leader,
  count: number,
  work: () => Promise<void>,
): Promise<boolean> {
  const remove = archive.delete.bind(archive);
  let left = count;
  archive.delete = (key, stop) =>
    key.includes('probe') || left-- > 0 ? remove(key, stop) : Promise.reject(new Error('interrupted'));
  await work().catch((error) => expect(error.message).toMatch('interrupted'));
  archive.delete = remove;
  return left >= 0;
}

describe('forgetting a history', () => {
  it('deletes exactly the planned objects, beside a running original', async () => {
    const { original, copy } = await fork();
    const before = original.keys();
    const planned = await plan(copy, copy.name, () => original.check());
    expect(original.keys()).toEqual(before);
    expect(planned.ranges).toMatchObject([{ from: { index: 3 }, to: { index: copy.commit } }]);
    expect(Math.min(planned.bytes, planned.sharedBytes)).toBeGreaterThan(0);
    await planned.run(signal);
    expect(original.keys()).toEqual(before.filter((key) => !planned.keys.includes(key)));
    expect(await original.histories()).toHaveLength(1);
    expect(await original.verifiedRanges()).toEqual([[3, original.commit]]);
    expect(await original.check()).toBe(true);
    await original.saveAgain();
    expect(original.writer.checkpoints.warnings).toEqual([]);
  });

  it.each<[string, (copy: Leader) => Promise<unknown>]>([
    ['is idle', (copy) => copy.check()],
    ['has a failed machine', (copy) => Object.assign(copy, { stoppedAt: copy.commit }).check()],
    ['starts during the wait', (copy) => copy.elect().flush()],
  ])('is refused if its leader %s', async (_, run) => {
    const { copy } = await fork();
    const before = copy.keys();
    await expect(forget(copy, copy.name, () => run(copy))).rejects.toThrow('is still written');
    expect([copy.keys(), copy.keys('probe')]).toEqual([expect.arrayContaining(before), []]);
  });

  it.each([
    ['is full', 0, false],
    ['is a full volume, which may recover', 0, true],
    ['has space for the probe alone', 1, false],
  ])('needs the word that the cluster has stopped if the store %s', async (_, space, retryable) => {
    const { original, copy } = await fork();
    const [{ archive }, before] = [copy, copy.keys()];
    const put = archive.put.bind(archive);
    archive.put = (...args) =>
      archive.objects.size < before.length + space
        ? put(...args)
        : Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'the store is full', { retryable }));
    const planned = await plan(copy, copy.name);
    await expect(planned.run(signal)).rejects.toThrow(/the store is full.* add --stopped/);
    expect(copy.keys()).toEqual(before);
    await planned.run(signal, true);
    expect(copy.keys()).toEqual(before.filter((key) => !planned.keys.includes(key)));
    expect(await original.verifiedRanges()).toEqual([[3, original.commit]]);
  });

  it('is refused if its leader answers, although the cluster is said to have stopped', async () => {
    const { copy } = await fork();
    const planned = await plan(copy, copy.name, () => copy.check());
    await expect(planned.run(signal, true)).rejects.toThrow('is still written');
  });

  it("deletes a leader's access check from a full store too", async () => {
    const leader = new Leader();
    await leader.save();
    leader.archive.objects.set(`v2/${CLUSTER}/access-check`, Uint8Array.of(0));
    leader.archive.put = () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'the store is full'));
    await (await plan(leader, leader.name)).run(signal, true);
    expect(leader.keys()).toEqual([]);
  });

  it('is refused if the probe disappears', async () => {
    const { copy } = await fork();
    const removeProbe = async () => copy.archive.objects.delete(copy.keys('probe')[0] ?? '');
    await expect(forget(copy, copy.name, removeProbe)).rejects.toThrow('run the command again');
  });

  it('does not pass the name on to the history that has branched from it', async () => {
    const { original: abandoned, copy: rolledBack } = await fork();
    await forget(abandoned, abandoned.name);
    await expect(forget(abandoned, abandoned.name)).rejects.toThrow('is not the present name');
    expect(await rolledBack.verifiedRanges()).toEqual([[3, rolledBack.commit]]);
  });

  it('spares what a history with a lost epoch may need', async () => {
    const { original, copy } = await fork();
    copy.lose(`epochs/${copy.epochs[1]?.id}`);
    await forget(original, original.name);
    await copy.check();
    expect(await copy.verifiedRanges()).toEqual([[3, copy.commit]]);
  });

  it('is finished by a second run after an interruption at any object', async () => {
    for (let count = 0, isDone = false; !isDone; count++) {
      const { original, copy } = await fork();
      isDone = await interruptAfter(copy, count, () => forget(copy, copy.name));
      if (!isDone) await forget(copy, copy.name);
      expect(copy.epochs.slice(1).flatMap(({ id }) => copy.keys(id))).toEqual([]);
      expect(await original.verifiedRanges()).toEqual([[3, original.commit]]);
    }
  });

  it("warns that a copy includes a stopped original's backups, until the original has run", async () => {
    const original = new Leader();
    await original.save();
    const copy = original.elect('staging');
    await copy.save();
    expect((await plan(copy, copy.name)).warnings).toEqual([
      `no backup of cluster ${CLUSTER} will remain`,
      expect.stringMatching(/written by production, staging\. .* start the original first/),
    ]);
    await original.elect().flush();
    expect((await plan(copy, copy.name)).warnings).toEqual([]);
  });

  it('leaves nothing of the only history', async () => {
    const leader = new Leader();
    await leader.save();
    await forget(leader, leader.name);
    expect(leader.keys()).toEqual([]);
  });
});

describe('forgetting objects of layout 1', () => {
  /** Returns a leader whose store dates each object by that leader's clock. */
  function createLeader(): Leader {
    const archive = new MemoryArchive({ clock: { wallNow: () => leader.date } });
    const leader: Leader = new Leader(archive);
    return leader;
  }

  /**
   * Returns a leader and its stopped copy, which have both archived a checkpoint of their own in layout 1.
   */
  async function forkOld(): Promise<{ leader: Leader; copy: Leader }> {
    const leader = createLeader();
    await leader.backUp();
    const copy = leader.elect('staging', 5);
    await copy.backUp();
    leader.write(1);
    await leader.backUp();
    return { leader, copy };
  }

  /** Compacts entries that the archive lacks. */
  function leaveGap(leader: Leader): void {
    leader.write(5);
    leader.checkpoint();
    leader.compact();
  }

  async function upgrade(): Promise<Leader> {
    const leader = createLeader();
    await leader.backUp();
    leader.write(1);
    await leader.handOver();
    return leader;
  }

  it('leaves only layout 2, also after an interruption at any object', async () => {
    for (let count = 0, isDone = false; !isDone; count++) {
      const leader = await upgrade();
      isDone = await interruptAfter(leader, count, () => forget(leader, null));
      if (!isDone) await forget(leader, null);
      expect([leader.keys(OLD_KEY), await leader.verifiedRanges()]).toEqual([[], [[6, 7]]]);
    }
  });

  it('returns a location to layout 1 that a copy has switched', async () => {
    const original = createLeader();
    await original.backUp();
    const copy = original.elect('rehearsal', 5);
    original.write(3);
    await original.backUp();
    await copy.handOver();
    copy.archive.objects.set(`v2/${CLUSTER}/access-check`, Uint8Array.of(0));
    await forget(copy, copy.name);
    expect(copy.keys(/^v2/)).toEqual([]);
    const own = (await original.histories()).find(({ end }) => end.index === original.commit);
    expect(await original.verifiedRanges(own)).toEqual([[2, original.commit]]);
  });

  it('names the old history that remains after its heir is forgotten', async () => {
    const leader = await upgrade();
    const planned = await plan(leader, leader.name);
    await planned.run(signal);
    const { name } = await leader.history();
    expect(planned.warnings).toEqual([expect.stringContaining(`will remain as history ${name}`)]);
  });

  it('is refused without a whole checkpoint in layout 2', async () => {
    const leader = await upgrade();
    leader.lose(/^v2.*packs/);
    await expect(plan(leader, null)).rejects.toThrow('layout 1 is still needed');
  });

  it('names the folders to delete if the switch has no end, and layout 2 needs nothing in them', async () => {
    const leader = await upgrade();
    leader.lose('ends/');
    await expect(plan(leader, null)).rejects.toThrow(`delete the folders v1/${CLUSTER}/ and log/${CLUSTER}/`);
    leader.lose(OLD_KEY);
    expect(await leader.verifiedRanges()).toEqual([[6, 7]]);
  });

  it('deletes the writes after a rollback only by their name, eight days later', async () => {
    const leader = await upgrade();
    const rolledBack = leader.elect(undefined, 1_000);
    await rolledBack.backUp();
    const name = (await leader.history()).lateOld?.name as string;
    await expect(forget(leader, name)).rejects.toThrow('may still be written');
    leader.now += 9 * DAY;
    await expect(plan(leader, null)).rejects.toThrow(`does not replace, in the histories ${name}`);
    await forget(leader, name);
    expect(await leader.histories()).toMatchObject([{ lateOld: null }]);
    expect(await leader.verifiedRanges()).toEqual([[2, leader.commit]]);
    await expect(plan(leader, name)).rejects.toThrow('is not the present name');
  });

  it('spares an old copy until it is named', async () => {
    const { leader, copy } = await forkOld();
    await leader.handOver();
    await forget(leader, null);
    const [, other, ...rest] = await leader.histories();
    expect([await copy.verifiedRanges(other), rest]).toEqual([[[2, copy.commit]], []]);
    leader.now += 9 * DAY;
    await forget(leader, other?.name ?? '');
    expect(leader.keys(OLD_KEY)).toEqual([]);
  });

  it('joins neither of two old histories across a gap before the switch, even after one is forgotten', async () => {
    const { leader, copy } = await forkOld();
    const oldEnd = leader.commit;
    leaveGap(leader);
    const first = await leader.handOver();
    expect(await leader.verifiedRanges()).toEqual([[first, leader.commit]]);
    expect(await leader.select(copy.date)).toBeNull();
    const old = (await leader.histories()).slice(1);
    const [own, other] = [leader, copy].map(({ entries }) =>
      old.find((each) => each.checkpoints.at(-1)?.time === entries[oldEnd - 1]?.stamp),
    );
    expect([old.length, await leader.verifiedRanges(own), await copy.verifiedRanges(other)]).toEqual([
      2,
      [[2, oldEnd]],
      [[2, copy.commit]],
    ]);
    await expect(plan(leader, null)).rejects.toThrow('does not replace');
    leader.now += 9 * DAY;
    await forget(leader, own?.name ?? '');
    expect(await leader.verifiedRanges()).toEqual([[first, leader.commit]]);
    await forget(leader, (await leader.histories())[1]?.name ?? '');
    expect([leader.keys(OLD_KEY), await leader.verifiedRanges()]).toEqual([[], [[first, leader.commit]]]);
  });

  it('joins the old history that has a bridge before a gap in the handover, and spares the other', async () => {
    const { leader, copy } = await forkOld();
    const put = leader.archive.put.bind(leader.archive);
    leader.archive.put = (key, ...rest) =>
      key.includes('packs/') ? Promise.reject(new Error('full')) : put(key, ...rest);
    await expect(leader.handOver()).rejects.toThrow('full');
    leader.archive.put = put;
    const bridged = leader.commit - 1;
    leaveGap(leader);
    const first = await leader.handOver();
    expect(await leader.verifiedRanges()).toEqual([
      [2, expect.toSatisfy((last) => last >= bridged)],
      [first, leader.commit],
    ]);
    await forget(leader, null);
    expect(await leader.verifiedRanges()).toEqual([[first, leader.commit]]);
    const [, other] = await leader.histories();
    expect(await copy.verifiedRanges(other)).toEqual([[2, copy.commit]]);
  });

  it('refuses an idle history that repeats its upload once a week', async () => {
    const leader = createLeader();
    await leader.backUp();
    const { name } = await leader.history();
    leader.now += 7 * DAY;
    await expect(forget(leader, name)).rejects.toThrow('may still be written');
    await leader.upload();
    leader.now += 7 * DAY;
    await expect(forget(leader, name)).rejects.toThrow('may still be written');
  });

  it('refuses a history in a store without timestamps', async () => {
    const leader = new Leader();
    await leader.backUp();
    leader.now += 30 * DAY;
    await leader.upload();
    await expect(forget(leader, (await leader.history()).name)).rejects.toThrow('has no timestamps');
  });
});
