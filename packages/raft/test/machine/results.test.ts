import { bytesCodec, type Codec, jsonCodec, type SmaltiError } from '@smalti/core';
import { sessionIdOf } from '@smalti/core-internal';
import { Simulation, simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import type { Settlement } from '../../src/calls/request.ts';
import { encodeResults } from '../../src/client-sessions/session-reply.ts';
import { copyAnswer, copyResults } from '../../src/machine/result-copies.ts';
import { ApplierHarness, numberedSessionKey, ScriptedLog } from './support/applier-harness.ts';
import { ListMachine } from './support/list-machine.ts';

interface Outcome {
  readonly error: SmaltiError | null;
  readonly results: Settlement['results'] | undefined;
}

/**
 * Returns a replica whose state machine uses `apply`, and the results that callers receive for command 1 of a
 * session.
 */
function replica(apply: () => unknown, results: Codec<unknown> = jsonCodec()) {
  const sim = new Simulation();
  const script = new ScriptedLog(simHasher);
  const machine = Object.assign(new ListMachine(), { apply, results });
  const one = new ApplierHarness(script, { sim, machine: machine as never });
  const id = { session: sessionIdOf(numberedSessionKey(1)), sequence: 1 };
  const entry = script.addCommand('once');
  const send = async (): Promise<Outcome> => {
    let reported: Outcome | null = null;
    one.commands.send(
      [new Uint8Array(1)],
      { type: 'given', id, through: 0 },
      null,
      {},
      (error, settlement) => {
        reported = { error, results: settlement?.results };
      },
    );
    one.commands.dequeue(1, 1);
    // The result is the same no matter how many times the command is in the log.
    if (one.applier.at.index > 1) script.addDuplicate(entry);
    await one.run(sim);
    if (reported === null) throw new Error('no result was reported');
    return reported;
  };
  return { one, send };
}

it.each([
  ['nothing', () => undefined],
  ['an object', () => ({ a: 1 })],
])('a command that returns %s returns it again when its sequence number is resent', async (_, apply) => {
  const { send } = replica(apply);
  const reported = { error: null, results: [apply()] };
  expect(await send()).toEqual(reported);
  expect(await send()).toEqual(reported);
});

it.each([
  ['a date', new Date(0), '1970-01-01T00:00:00.000Z'],
  ['a map', new Map([[1, 2]]), {}],
  ['no number', Number.NaN, null],
  ['nothing in an object', Object.freeze({ a: undefined }), {}],
])(
  'a result of %s is returned in its decoded form, the first time and on a resend',
  async (_, result, read) => {
    const { send } = replica(() => result);
    expect((await send()).results).toEqual([read]);
    expect((await send()).results).toEqual([read]);
  },
);

describe('results for callers share no data with the state', () => {
  const user = { name: 'Ada', roles: ['admin'] };

  it('nor with the session’s stored results', async () => {
    const bytes = Uint8Array.of(1, 2, 3);
    const { send } = replica(() => bytes, bytesCodec as Codec<unknown>);
    for (let time = 0; time < 3; time++) {
      const [given] = (await send()).results as [Uint8Array];
      expect([...given]).toEqual([1, 2, 3]);
      given.fill(9);
    }
    expect([...bytes]).toEqual([1, 2, 3]);
  });

  it('unless the machine declares them fresh, or they are immutable', async () => {
    const machine = { results: jsonCodec<unknown>() };
    const constant = Object.freeze({ kind: 'ok' });
    expect(copyAnswer(machine, user)).toEqual(user);
    expect(copyAnswer(machine, user)).not.toBe(user);
    expect(copyAnswer({ ...machine, freshResults: true }, user)).toBe(user);
    expect(copyAnswer(machine, constant)).toBe(constant);
    const shallow = Object.freeze({ user });
    expect(copyAnswer(machine, shallow)).not.toBe(shallow);
    const results = [1, user];
    const given = copyResults(machine, results, encodeResults(results, machine.results));
    expect(given).toEqual(results);
    expect(given[1]).not.toBe(user);
    expect(copyResults({ ...machine, freshResults: true }, results, new Uint8Array())).toBe(results);
    const bytes = Uint8Array.of(1);
    expect(copyAnswer({ results: bytesCodec }, bytes)).not.toBe(bytes);
  });

  it('and a query whose answer cannot be encoded fails', () => {
    expect(() => copyAnswer({ results: jsonCodec<unknown>() }, { a: 1n })).toThrow(
      expect.objectContaining({ code: 'ENCODING', outcome: 'none' }),
    );
  });
});

it('a query may return undefined through jsonCodec', () => {
  expect(copyAnswer({ results: jsonCodec<void>() }, undefined)).toBeUndefined();
});

it('an empty command that release 0.2.0 committed through jsonCodec is replayed as undefined', async () => {
  const sim = new Simulation();
  const script = new ScriptedLog(simHasher);
  const applied: unknown[] = [];
  const apply = (command: unknown): string => String(applied.push(command));
  const machine = Object.assign(new ListMachine(), { apply, commands: jsonCodec() });
  const one = new ApplierHarness(script, { sim, machine: machine as never });
  script.addCommand('');
  await one.run(sim);
  expect([applied, one.failures]).toEqual([[undefined], []]);
});

const refuse = (): never => {
  throw new TypeError('not this one');
};

it.each([
  ['write', { ...jsonCodec(), encode: refuse }],
  ['read', { ...jsonCodec(), decode: refuse }],
])('a codec that cannot %s results stops no replica, and callers get an error', async (_, codec) => {
  const { one, send } = replica(() => ({ a: 1 }), codec);
  await send();
  expect((await send()).error).toMatchObject({ code: 'ENCODING', outcome: 'unknown' });
  expect([one.applier.stopped, one.failures, one.faults]).toEqual([false, [], []]);
});

it('a machine that returns a promise is stopped before its state is used', async () => {
  const { one, send } = replica(() => Promise.resolve(1));
  await expect(send()).rejects.toThrow('no result was reported');
  expect(one.failures).toEqual([
    expect.objectContaining({ message: expect.stringContaining('returned a promise') }),
  ]);
});
