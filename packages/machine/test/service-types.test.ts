import { describe, expectTypeOf, it } from 'vitest';
import {
  type ActionContext,
  type CallsOf,
  defineMachine,
  defineService,
  type InputOf,
  type InputSchema,
  mapOf,
  type ReadableState,
  type ResultOf,
  type ServiceActionContext,
  type ServiceDefinition,
  type WritableState,
} from '../src/index.ts';
import type { PublicCommands } from '../src/internal.ts';

const numeric: InputSchema<string, number> = {
  '~standard': { version: 1, validate: (value) => ({ value: Number(value) }) },
};
const state = { counts: mapOf<number>() };
type Commands<Service> =
  Service extends ServiceDefinition<infer C, infer _> ? CallsOf<PublicCommands<C>, never> : never;
type Queries<Service> = Service extends ServiceDefinition<infer _, infer Q> ? CallsOf<Q, never> : never;
type Call<Input, Result> = (input: Input, options?: never) => Promise<Result>;

describe('the types of a service', () => {
  it('give a handler the output of its schema, and a caller its input', () => {
    const service = defineService({
      name: 'test/types',
      state,
      commands: {
        plain: ({ counts }, key: string) => counts.get(key),
        parsed: { schema: numeric, run: (_, amount) => [amount] },
        method: {
          run({ counts }, amount, { caller }) {
            counts.set('a', amount);
            return caller;
          },
          schema: numeric,
        },
        versioned: { schema: numeric, run: { 1: (_, amount) => amount } },
        hidden: { internal: true, run: ({ counts }, key: string) => counts.delete(key) },
      },
      queries: { parsed: { schema: numeric, run: (_, amount) => amount }, size: ({ counts }) => counts.size },
    });
    type Calls = Commands<typeof service>;
    expectTypeOf<keyof Calls>().toEqualTypeOf<'plain' | 'parsed' | 'method' | 'versioned'>();
    expectTypeOf<Calls['plain']>().toEqualTypeOf<Call<string, number | undefined>>();
    expectTypeOf<Calls['parsed']>().toEqualTypeOf<Call<string, number[]>>();
    expectTypeOf<Calls['method']>().toEqualTypeOf<Call<string, string | null>>();
    expectTypeOf<Calls['versioned']>().toEqualTypeOf<Call<string, number>>();
    expectTypeOf<Queries<typeof service>['parsed']>().toEqualTypeOf<Call<string, number>>();
    expectTypeOf<Queries<typeof service>['size']>().toEqualTypeOf<Call<void, number>>();
  });

  it('are inferred without any schema, and let a caller omit an unused input', () => {
    const service = defineService({
      name: 'test/types',
      state,
      commands: {
        draw: ({ counts }, key: string, { random }) => counts.update(key, random),
        drop: { run: ({ counts }, key: string) => counts.delete(key) },
      },
      queries: { me: (_state, _input, { caller }) => caller },
    });
    expectTypeOf<Commands<typeof service>['draw']>().toEqualTypeOf<Call<string, number>>();
    expectTypeOf<Commands<typeof service>['drop']>().toEqualTypeOf<Call<string, boolean>>();
    expectTypeOf<Queries<typeof service>['me']>().toEqualTypeOf<Call<void, string | null>>();
  });

  it('let a caller omit an input of the type undefined, unlike those of a machine', () => {
    const base = { name: 'test/types', state };
    const service = defineService({ ...base, commands: { now: (_, __: undefined, { time }) => time } });
    const machine = defineMachine({ ...base, commands: { now: (_, __: undefined, { time }) => time } });
    expectTypeOf<Commands<typeof service>['now']>().toEqualTypeOf<Call<void, number>>();
    expectTypeOf<Parameters<typeof machine.command<'now'>>[1]>().toEqualTypeOf<undefined>();
  });

  it('give an action the names of the handlers and the inputs of their schemas, wherever it is declared', () => {
    const service = defineService({
      name: 'test/types',
      state,
      actions: {
        async mail(_: string, { commands, queries }) {
          expectTypeOf(commands.parsed).toEqualTypeOf<(input: string) => Promise<unknown>>();
          expectTypeOf<keyof typeof commands>().toEqualTypeOf<'plain' | 'parsed'>();
          await commands.plain(await queries.size());
        },
        limited: { maxAttempts: 1, run: (key: string, { commands }) => commands.parsed(key) },
        narrow: (_: string, { id }: ActionContext) => id,
        untyped: (_: string, { commands }: ServiceActionContext) => commands.parsed?.('1'),
        named: (_: string, { commands }: ServiceActionContext<{ parsed: typeof numeric }>) =>
          commands.parsed('1'),
      },
      commands: {
        plain: ({ counts }, key: string) => counts.get(key),
        parsed: { schema: numeric, run: (_, amount) => [amount] },
      },
      queries: { size: ({ counts }) => counts.size },
    });
    expectTypeOf<ReturnType<Commands<typeof service>['parsed']>>().toEqualTypeOf<Promise<number[]>>();
    expectTypeOf<ReturnType<Queries<typeof service>['size']>>().toEqualTypeOf<Promise<number>>();
  });

  it('let a caller omit an optional input, and a helper name the state', () => {
    const read = ({ counts }: ReadableState<typeof state>, key = 'a') => counts.get(key) ?? 0;
    const add = (maps: WritableState<typeof state>, key?: string) =>
      maps.counts.update('a', () => read(maps, key));
    const schema = numeric as InputSchema<string | undefined, number>;
    const service = defineService({
      name: 'test/types',
      state,
      commands: { add, read, parsed: { schema, run: (_, n) => n }, needed: (_, key: string) => key },
    });
    type Calls = Commands<typeof service>;
    const use = (calls: Calls) => {
      // @ts-expect-error: this input is required
      void calls.needed();
      // @ts-expect-error: the input is a string
      void calls.add(1);
      return [calls.add(), calls.add('b'), calls.add(undefined), calls.read(), calls.parsed()];
    };
    expectTypeOf(use).returns.toEqualTypeOf<Promise<number>[]>();
    expectTypeOf<Parameters<Calls['add']>[0]>().toEqualTypeOf<string | undefined>();
    expectTypeOf<CallsOf<{ coerced: { schema: InputSchema } }, never>['coerced']>().toBeCallableWith();
    const stubs: Calls['add'][] = [async (key) => key?.length ?? 0, async (_: string | undefined) => 0];
    expectTypeOf(stubs).toBeArray();
  });

  it('let a generic function call, wrap and infer a call', () => {
    type Both = { add(state: unknown, n?: number): number; say(state: unknown, text?: string): string };
    const callAny = <D, N extends keyof D>(
      calls: CallsOf<D, 'o'>,
      name: N,
      input: InputOf<D[N]>,
    ): Promise<ResultOf<D[N]>> => calls[name](input, 'o');
    const callKnown = <N extends keyof Both>(
      calls: CallsOf<Both, 'o'>,
      name: N,
      input: InputOf<Both[N]>,
    ): Promise<ResultOf<Both[N]>> => calls[name](input);
    const wrap =
      <D, N extends keyof D>(calls: CallsOf<D, 'o'>, name: N): CallsOf<D, 'o'>[N] =>
      (input, options) =>
        calls[name](input, options);
    const passOn = <N extends keyof Both>(
      calls: CallsOf<Both, 'o'>,
      name: N,
      input: Parameters<(typeof calls)[N]>[0],
    ) => calls[name](input);
    const retry = <Input, Result>(call: (input: Input) => Result, input: Input) => call(input);
    const use = (calls: CallsOf<Both, 'o'>) => [
      callAny(calls, 'add', 1),
      callKnown(calls, 'add', undefined),
      wrap(calls, 'add')(),
      passOn(calls, 'add', 1),
      retry(calls.add, 1),
    ];
    expectTypeOf(use).returns.toEqualTypeOf<Promise<number>[]>();
    const callEither = (calls: CallsOf<Both, 'o'>, name: keyof Both) => calls[name](undefined);
    expectTypeOf(callEither).returns.toExtend<Promise<string | number>>();
  });

  it('report a mistake in a result only where it is', () => {
    const service = defineService({
      name: 'test/types',
      state,
      commands: { one: () => 1 },
      queries: {
        size: ({ counts }) =>
          // @ts-expect-error: a map has no length
          counts.length,
      },
    });
    expectTypeOf<Commands<typeof service>['one']>().toEqualTypeOf<Call<void, number>>();
  });

  it('refuse a promise, and a handler that does not fit its schema', () => {
    const name = 'test/types';
    // @ts-expect-error: a handler must be synchronous
    defineService({ name, state, commands: { slow: () => Promise.resolve() } });
    // @ts-expect-error: the schema yields a number
    defineService({ name, state, commands: { odd: { schema: numeric, run: (_, text: string) => text } } });
  });
});
