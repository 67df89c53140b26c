import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it } from 'vitest';
import { type ArchiveWriterOptions, type ExpiryMemory, planForget } from '../src/internal.ts';
import { DAY, HOUR, KEEP_LITTLE, Leader, MINUTE } from './leader.ts';
import { CLUSTER, signal } from './replica.ts';

/** A program that leads only briefly after each start. */
class Program {
  readonly memory: ExpiryMemory = { expiry: null };
  /** The leaders read these options at each start. */
  readonly options: { -readonly [K in keyof ArchiveWriterOptions]?: ArchiveWriterOptions[K] };
  leader: Leader;

  constructor(options: Program['options'] = KEEP_LITTLE, hasTimestamps = true) {
    const clock = { wallNow: () => this.leader.date };
    this.options = { ...options, memory: this.memory };
    this.leader = new Leader(new MemoryArchive(hasTimestamps ? { clock } : {}), this.options);
  }

  /** Starts the program `count` times. Each start adds `epochs` epochs, a write and a checkpoint. */
  async start(count: number, pauseMs = HOUR, epochs = 1): Promise<void> {
    for (let left = count; left > 0; left--) {
      for (let i = 0; i < epochs; i++) this.leader = this.leader.elect(undefined, pauseMs / epochs);
      this.leader.write(1);
      await this.leader.save();
      // The log remembers only the last of the epochs that the archive has.
      this.leader.epochs = this.leader.epochs.slice(-64);
    }
  }

  count(pattern: string): number {
    return this.leader.keys(pattern).length;
  }
}

describe('a program that never leads for five minutes', () => {
  it('deletes expired backups at a later start', async () => {
    const program = new Program();
    await program.start(60);
    expect(program.count('manifests/')).toBeLessThan(15);
    expect(program.count('segments/')).toBeLessThan(30);
    expect((await program.leader.verifiedRanges()).at(-1)?.[1]).toBe(program.leader.commit);
  });

  it('keeps them in a store without timestamps', async () => {
    const program = new Program(KEEP_LITTLE, false);
    await program.start(30);
    expect(program.count('manifests/')).toBe(30);
  });

  it("as a copy with a shorter retention, spares its idle original's backups", async () => {
    const program = new Program({ ...KEEP_LITTLE, retention: { generations: 3, days: 0 } });
    await program.start(40);
    const original = program.leader;
    const { generations = [] } = program.memory.expiry ?? {};
    const kept = original.keys('manifests/').filter((key) => !generations.some((each) => key.includes(each)));
    expect(new Set(kept.map((key) => key.split('/')[3])).size).toBe(3);
    program.options.retention = KEEP_LITTLE.retention;
    await program.start(1, HOUR);
    await program.start(4, MINUTE);
    expect(original.keys()).toEqual(expect.arrayContaining(kept));
    await original.check();
    await program.start(20, MINUTE);
    expect(original.keys()).toEqual(expect.arrayContaining(kept));
  });
});

describe('the epochs of many starts', () => {
  it('are deleted once no object needs them, and the rest stays one history', async () => {
    const program = new Program();
    await program.start(60, HOUR, 10);
    const { leader } = program;
    expect(program.count('epochs/')).toBe(256);
    expect(await leader.histories()).toMatchObject([{ name: leader.name, branchedAt: null }]);
    expect((await leader.verifiedRanges()).at(-1)?.[1]).toBe(leader.commit);
    expect([await leader.check(), leader.warnings]).toEqual([false, []]);
  });

  it('stay while a checkpoint of an earlier day needs them', async () => {
    const program = new Program({ packBytes: 4_096, retention: { generations: 1, days: 2 } });
    await program.start(50, 3 * HOUR, 20);
    const { leader } = program;
    expect(program.count('epochs/')).toSatisfy((count) => count > 256 && count < 700);
    expect((await leader.history()).checkpoints).toHaveLength(program.count('manifests/'));
    expect((await leader.history()).checkpoints[0]?.time).toBeLessThan(leader.now - DAY);
  });

  it('leave no second history if a deletion fails', async () => {
    const program = new Program();
    const { archive } = program.leader;
    const remove = archive.delete.bind(archive);
    let count = 0;
    archive.delete = (key, stop) =>
      key.includes('epochs/') && ++count % 4 === 0 ? Promise.reject(new Error('lost')) : remove(key, stop);
    await program.start(40, HOUR, 10);
    expect([count > 10, program.leader.warnings]).toEqual([true, []]);
  });

  it('stay beside a second history', async () => {
    const program = new Program();
    await program.start(1);
    await program.leader.elect('staging').save();
    await program.start(40, HOUR, 10);
    expect(program.count('epochs/')).toBe(402);
  });

  it('make forget explain why it keeps a copy that has branched before the oldest kept one', async () => {
    const program = new Program();
    await program.start(8, HOUR, 10);
    const volume = program.leader;
    await program.start(40, HOUR, 10);
    const { leader } = program;
    const copy = volume.elect('staging', leader.now - volume.now);
    await copy.save();
    await expect(planForget(leader.client, CLUSTER, { history: copy.name }, signal)).rejects.toThrow(
      new RegExp(
        `History ${leader.name} lacks the epoch before index \\d+.*--history.*new --archive location`,
      ),
    );
  });

  it.each([
    ['a copy', true],
    ['the earlier half', false],
  ])('do not let forget delete the backups before a lost epoch as those of %s', async (_, hasCopy) => {
    const program = new Program({});
    await program.start(4);
    if (hasCopy) await program.leader.elect('staging').save();
    await program.start(1);
    const lost = `epochs/${program.leader.epochs.at(-1)?.id}`;
    await program.start(27, 10 * MINUTE, 10);
    const { leader } = program;
    leader.lose(lost);
    const histories = await leader.histories();
    expect([histories.length, program.count('epochs/') > 256]).toEqual([2, true]);
    const history = histories[1]?.name as string;
    await expect(planForget(leader.client, CLUSTER, { history }, signal)).rejects.toThrow(
      'nothing can be deleted',
    );
  });

  it('stay if the clock has shown their times again', async () => {
    const program = new Program();
    await program.start(20, HOUR, 10);
    const time = program.leader.date - 18.5 * HOUR;
    program.leader.stepClock(-19 * HOUR);
    await program.start(20, HOUR, 10);
    expect(await program.leader.select(time)).toMatchObject({ jumps: [20, 267] });
    await program.start(30, HOUR, 10);
    expect(program.count('epochs/')).toBe(256);
  });

  it('stay until the backups of layout 1 are forgotten', async () => {
    const program = new Program(KEEP_LITTLE);
    await program.leader.backUp();
    await program.leader.handOver();
    await program.start(30, HOUR, 10);
    expect(program.count('epochs/')).toBeGreaterThan(290);
    await (await planForget(program.leader.client, CLUSTER, 'old-layout', signal)).run(signal);
    await program.start(1);
    expect([program.count('epochs/'), program.count('bridges/|ends/')]).toEqual([256, 0]);
  });
});
