import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM } from '@smalti/integration-tests/processes';
import { afterAll, expect, it } from 'vitest';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { findRelease, releasedPackage, releasedProgram, scratchFolder } from '../../src/released.ts';
import { createMember, SECRETS } from '../../src/service-member.ts';
import { run } from '../../src/surface/run.ts';

type Member = Awaited<ReturnType<typeof createMember>>;

const scratch = scratchFolder();
afterAll(() => scratch[Symbol.dispose]());
const release = findRelease('0.7.0');
const TODAY = { command: PROGRAM, program: join(import.meta.dirname, '../../src/indexed-program.ts') };
const OLD = {
  command: releasedProgram(release, scratch.path),
  program: join(releasedPackage(release, scratch.path), 'indexed-program.ts'),
};
const keyFile = join(scratch.path, 'key');
cpSync(TODAY.program, OLD.program);
writeFileSync(keyFile, SECRETS.key, { mode: 0o600 });

const eventually = <T>(read: () => T | Promise<T>) => expect.poll(read, { timeout: WAIT_TIMEOUT_MS });
const newMember = (options = {}) => createMember(scratch.path, TODAY.program, options);

/**
 * Returns `right`, `wrong`, the reason of a rejection, or null if the node could not answer, as without a
 * leader or in time.
 */
async function compare(member: Member, consistency = 'strong'): Promise<unknown> {
  const { result, reason, code } = await member.post(`/queries/compare?consistency=${consistency}`);
  return code === 'REJECTED' && reason !== 'not-run' ? reason : (result ?? null);
}

async function indexStates({ http }: Member): Promise<string[]> {
  const status = await (await fetch(`http://${http}/status?digest=none`)).json();
  return (status as { indexes: { state: string }[] }).indexes.map(({ state }) => state);
}

/** The first answer of the indexes must be right. */
async function expectRecovery(member: Member): Promise<void> {
  let answer: unknown;
  await eventually(async () => (answer = await compare(member))).not.toBeOneOf([null, 'index-not-ready']);
  expect(answer).toBe('right');
  await eventually(() => indexStates(member)).toEqual(['ready', 'ready']);
}

async function write(member: Member, command: string, input: number): Promise<void> {
  await eventually(() => member.post(`/commands/${command}`, input)).toHaveProperty('index');
}

async function smalti({ command }: typeof TODAY, ...words: string[]): Promise<string> {
  const result = await run(command, words, { SMALTI_TOKEN: SECRETS.adminToken });
  expect(result, result.error).toMatchObject({ code: 0 });
  return result.out;
}

it('indexes give no wrong answer while leaders of 0.7.0 come and go', { timeout: 300_000 }, async () => {
  await using a = await newMember();
  await using paged = await newMember({ paging: true });
  await using old = await newMember();
  const peers = [a.listen, paged.listen, old.listen];
  await Promise.all([
    a.start(TODAY.program, peers),
    paged.start(TODAY.program, peers),
    old.start(OLD.program, peers),
  ]);
  const lead = ({ id }: Member) =>
    eventually(() => a.smalti('transfer', id)).toContain(`${id} is the leader`);
  await lead(a);
  await write(a, 'fill', 3_000);

  const answers = new Set<unknown>();
  let [writes, isRunning] = [0, true];
  const repeat = async (work: () => Promise<unknown>): Promise<void> => {
    // The work fails while its node restarts. The request to `a` is only a pause between retries.
    while (isRunning) await work().catch(() => a.post('/queries/none').catch(() => {}));
  };
  const load = Promise.all([
    repeat(async () => 'index' in (await old.post('/commands/change', writes)) && writes++),
    repeat(async () => answers.add(await compare(a))),
    repeat(async () => answers.add(await compare(paged, 'weak'))),
  ]);
  const leadAndWrite = async (member: Member): Promise<void> => {
    await lead(member);
    const before = writes;
    await eventually(() => writes).toBeGreaterThan(before + 3);
  };
  try {
    for (const member of [a, paged]) await expectRecovery(member);

    await leadAndWrite(old);
    for (const member of [a, paged]) await eventually(() => compare(member)).toBe('index-not-ready');
    expect(await old.smalti('status', '--http', a.http)).toMatch(/stale.*make an upgraded node the leader/s);
    expect(await a.smalti('drop-index', 'cards', 'slug')).toMatch(/VERSION_MISMATCH.*upgrade all members/);
    expect(await a.smalti('rows', 'cards', '--index', 'bySlug')).toContain('index-not-ready');
    expect(await old.smalti('rows', 'cards', '--index', 'bySlug')).toContain('upgrade it');
    await leadAndWrite(paged);
    for (const member of [a, paged]) await expectRecovery(member);

    // A member starts from a checkpoint whose entries lack the old leader's writes.
    await leadAndWrite(old);
    expect(await paged.post('/admin/checkpoint')).not.toHaveProperty('code');
    await paged.start(TODAY.program, peers);
    await eventually(() => compare(paged)).toBe('index-not-ready');

    // Leadership moves on without waiting for the rebuilds.
    for (const member of [a, old, paged, old, a]) await leadAndWrite(member);
    for (const member of [a, paged]) await expectRecovery(member);
  } finally {
    isRunning = false;
    await load;
  }
  await old.start(TODAY.program, peers);
  await expectRecovery(old);
  expect([...answers].filter((each) => each !== null).sort()).toEqual(['index-not-ready', 'right']);
});

it('both releases dump and restore a state with indexes', { timeout: 300_000 }, async () => {
  const flagsFor = ({ program }: typeof TODAY, { id, listen, data }: Member) => [
    '--config',
    program,
    '--key-file',
    keyFile,
    '--id',
    id,
    '--listen',
    listen,
    '--data',
    data,
  ];
  const save = async (by: typeof TODAY, kind: 'dump' | 'backup', { id, http }: Member): Promise<string> => {
    const file = join(scratch.path, `${id}.${kind}`);
    await smalti(by, kind, file, '--force', '--http', http);
    return file;
  };
  const restore = async (by: typeof TODAY, file: string): Promise<Member> => {
    const member = await newMember();
    await smalti(by, 'restore', file, ...flagsFor(by, member));
    return member;
  };
  const start = (member: Member, { program }: typeof TODAY) => member.start(program, [member.listen]);

  await using first = await newMember();
  await start(first, TODAY);
  await write(first, 'fill', 3_000);
  await expectRecovery(first);
  const [dump, backup] = [await save(OLD, 'dump', first), await save(OLD, 'backup', first)];
  expect(readFileSync(dump, 'utf8')).toContain('{"map":"@i1",');
  await first.kill();

  for (const [by, file] of [
    [TODAY, dump],
    [OLD, dump],
    [OLD, backup],
  ] as const) {
    await using member = await restore(by, file);
    await start(member, OLD);
    await write(member, 'change', 1);
    await member.post('/admin/checkpoint');
    await start(member, TODAY);
    await expectRecovery(member);
  }

  // This cluster gets a stamp of term 1, which is also the made-up term of the next restore's checkpoint.
  await using stamped = await restore(TODAY, backup);
  await start(stamped, OLD);
  await write(stamped, 'change', 1);
  await stamped.kill();
  await using recovered = await newMember();
  const recover = ['recover', stamped.data, ...flagsFor(TODAY, { ...recovered, id: stamped.id })];
  const { words } = JSON.parse(await smalti(TODAY, ...recover, '--dry-run', '--json'));
  const copy = `${stamped.data}.copy`;
  cpSync(stamped.data, copy, { recursive: true });
  await smalti(TODAY, ...recover.with(1, copy), '--yes', words);
  await start(recovered, TODAY);
  await expectRecovery(recovered);

  await start(stamped, OLD);
  await write(stamped, 'change', 2);
  await using again = await restore(TODAY, await save(TODAY, 'backup', stamped));
  await start(again, TODAY);
  await expectRecovery(again);
});
