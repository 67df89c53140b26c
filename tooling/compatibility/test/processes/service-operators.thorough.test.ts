import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { WAIT_TIMEOUT_MS } from '../../src/recorded-group.ts';
import { findRelease, releasedPackage, scratchFolder } from '../../src/released.ts';
import { createMember } from '../../src/service-member.ts';

const TODAY = join(import.meta.dirname, '../../src/mailer-program.ts');

const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: WAIT_TIMEOUT_MS });

it('an operator controls a service beside 0.6.0, through a rollback and another upgrade', {
  timeout: 300_000,
}, async () => {
  using scratch = scratchFolder();
  const old = join(releasedPackage(findRelease('0.6.0'), scratch.path), 'mailer-program.ts');
  cpSync(TODAY, old);
  await using a = await createMember(scratch.path, TODAY);
  await using b = await createMember(scratch.path, TODAY);
  const peers = [a.listen, b.listen];
  const lead = (id: string) => eventually(() => a.smalti('transfer', id)).toContain(`${id} is the leader`);
  const sent = async () => (await b.post('/queries/sent')).result;

  // The old member follows.
  await Promise.all([a.start(TODAY, peers), b.start(old, peers)]);
  await lead(a.id);
  await eventually(() => a.smalti('tasks')).toContain('@repeat/send/');
  const [occurrence = ''] = /@repeat\/send\/\S+/.exec(await a.smalti('tasks')) ?? [];
  expect(await a.smalti('hold-tasks')).toContain(`warning: ${b.id} runs release 0.6.0`);
  await b.post('/commands/plan', 'first');
  expect((await a.post('/commands/plan', 1)).issues).toEqual([{ message: 'not a string', path: ['to'] }]);
  expect((await b.post('/commands/plan', 1)).message).toContain('\nissues: ');
  expect(await b.smalti('rows')).toContain('upgrade it');
  expect(await sent()).toEqual([]);

  // The old member leads.
  await lead(b.id);
  await eventually(sent).toEqual(['first']);
  expect(await a.smalti('status', '--http', b.http)).toMatch(/tasks have been held.*\nwarning: \S+ runs/);
  expect(await a.smalti('release-tasks')).toContain('VERSION_MISMATCH');
  expect(await a.smalti('command', 'send', '"second"', '--http', b.http)).toContain('was applied');
  expect(await a.smalti('rows', 'sent')).toMatch(/second +true/);
  const dump = join(scratch.path, 'dump.jsonl');
  await b.smalti('dump', dump);
  expect(readFileSync(dump, 'utf8')).toContain('{"map":"sent","key":"second","value":true}');

  // After a rollback, tasks run despite the hold.
  await a.start(old, peers);
  await lead(a.id);
  await a.post('/commands/plan', 'third');
  await eventually(sent).toEqual(['first', 'second', 'third']);

  // After another upgrade, the hold, the repetition and the audit log continue.
  for (const member of [a, b]) await member.start(TODAY, peers);
  await a.post('/commands/plan', 'waiting');
  expect(await b.smalti('tasks')).toMatch(/waiting +send +pending.*\n\ntasks have been held.*\n$/);
  expect(await a.smalti('audit')).toMatch(/command send +done/);
  await b.smalti('release-tasks');
  expect(await b.smalti('run-task', occurrence)).toContain('is due now');
  await eventually(sent).toEqual(['digest', 'first', 'second', 'third', 'waiting']);
});

it('the filters of tasks select no other task beside 0.7.0', { timeout: 300_000 }, async () => {
  using scratch = scratchFolder();
  const old = join(releasedPackage(findRelease('0.7.0'), scratch.path), 'mailer-program.ts');
  cpSync(TODAY, old);
  await using a = await createMember(scratch.path, TODAY);
  await using b = await createMember(scratch.path, TODAY);
  const peers = [a.listen, b.listen];
  const lead = (id: string) => eventually(() => a.smalti('transfer', id)).toContain(`${id} is the leader`);
  const keys = async (member: typeof a, ...filter: string[]) =>
    (await member.smalti('tasks', ...filter)).match(/^\w\/\d/gm) ?? [];

  await Promise.all([a.start(TODAY, peers), b.start(old, peers)]);
  await lead(b.id);
  await a.smalti('hold-tasks');
  for (const key of ['a/1', 'b/1', 'b/2']) await b.post('/commands/plan', key);
  for (const member of [a, b]) {
    expect(await keys(member, '--prefix', 'b/', '--state', 'pending')).toEqual(['b/1', 'b/2']);
    expect(await keys(member, '--prefix', 'b/', '--limit', '1')).toEqual(['b/1']);
    expect(await keys(member, '--name', 'send')).toEqual(['a/1', 'b/1', 'b/2']);
    expect(await member.smalti('tasks', '--name', 'plan')).toContain('no such tasks');
  }
  expect(await b.smalti('tasks')).toContain('Inputs are missing');
  for (const command of ['retry-tasks', 'cancel-tasks']) {
    expect(await b.smalti(command, '--prefix', 'b/')).toContain('upgrade it');
    expect(await a.smalti(command, '--prefix', 'b/')).toContain('VERSION_MISMATCH');
  }
  expect(await keys(b)).toEqual(['a/1', 'b/1', 'b/2']);

  await lead(a.id);
  expect(await a.smalti('cancel-tasks', '--prefix', 'b/', '--http', b.http)).toBe('cancelled 2 tasks\n');
  expect(await keys(b)).toEqual(['a/1']);
});
