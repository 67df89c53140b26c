import { describe, expectTypeOf, it } from 'vitest';
import {
  type CallsOf,
  type CommandDeclaration,
  defineMachine,
  type Immutable,
  type InputOf,
  type InputSchema,
  type MachineDefinition,
  mapOf,
  type ServiceDefinition,
} from '../src/index.ts';

const parsed: InputSchema<string, number> = {
  '~standard': { version: 1, validate: (value) => ({ value: Number(value) }) },
};
const state = { users: mapOf<{ tags: string[] }>(), counts: mapOf<number>() };

type Calls<D> = D extends MachineDefinition<infer C, infer Q> ? [CallsOf<C, 'o'>, CallsOf<Q, 'o'>] : never;

describe('the types of defineMachine', () => {
  it('keep branded primitives in a value that was read', () => {
    type Branded = (string | number | bigint | boolean) & { readonly brand: 'id' };
    const read = (row: Immutable<{ ids: Branded[] }>): readonly Branded[] => row.ids;
    expectTypeOf(read).returns.toEqualTypeOf<Immutable<Branded[]>>();
  });

  it('keeps `never` as the input of an unknown command, so that the calls of any machine fit its type', () => {
    const machine = defineMachine({ name: 'types', state, commands: { echo: (_, text: string) => text } });
    type AnyCommand = CommandDeclaration<typeof state>;
    expectTypeOf<InputOf<AnyCommand>>().toBeNever();
    expectTypeOf<Calls<typeof machine>[0]>().toExtend<CallsOf<{ echo: AnyCommand }, 'o'>>();
  });

  it('lets a generic function pass on a name with its input', () => {
    type Both = { add(state: unknown, n: number): void; say(state: unknown, text: string): void };
    const encode = <N extends keyof Both>(
      machine: MachineDefinition<Both, Both>,
      service: ServiceDefinition<Both, Both>,
      name: N,
      input: InputOf<Both[N]>,
    ) => [
      machine.command(name, input),
      machine.query(name, input),
      service.command(name, input),
      service.query(name, input),
    ];
    expectTypeOf(encode<'add'>)
      .parameter(3)
      .toBeNumber();
  });

  it('infers the input and result of every form of handler', () => {
    const machine = defineMachine({
      name: 'types',
      version: 2,
      state,
      commands: {
        add: ({ counts }, key: string) => counts.update(key, (count = 0) => count + 1),
        reset: ({ counts }) => counts.clear(),
        guarded: (_, input: { ok: boolean }, { reject }) => (input.ok ? 'yes' : reject('NO')),
        parse: { schema: parsed, run: ({ counts }, n: number) => counts.size > n },
        changed: { run: { 1: ({ counts }, _: string) => counts.size, 2: (_, key: string) => key } },
      },
      queries: { user: ({ users }, id: string) => users.get(id), size: { run: ({ users }) => users.size } },
    });
    type Commands = Calls<typeof machine>[0];
    type Queries = Calls<typeof machine>[1];
    expectTypeOf<keyof Commands>().toEqualTypeOf<'add' | 'reset' | 'guarded' | 'parse' | 'changed'>();
    expectTypeOf<Commands['add']>().toEqualTypeOf<(input: string, options?: 'o') => Promise<number>>();
    expectTypeOf<Commands['reset']>().toBeCallableWith();
    expectTypeOf<Commands['guarded']>().returns.resolves.toExtend<string>();
    expectTypeOf<Commands['parse']>().toEqualTypeOf<(input: string, options?: 'o') => Promise<boolean>>();
    expectTypeOf<Commands['changed']>().parameter(0).toEqualTypeOf<string>();
    expectTypeOf<Commands['changed']>().returns.resolves.toEqualTypeOf<string | number>();
    expectTypeOf<Queries['user']>().returns.resolves.toEqualTypeOf<
      { readonly tags: readonly string[] } | undefined
    >();
    expectTypeOf<Queries['size']>().returns.resolves.toEqualTypeOf<number>();
  });

  it('accepts a result of type any, but not a promise of it', () => {
    const parse = () => JSON.parse('1');
    const base = { name: 'types', state };
    const machine = defineMachine({
      ...base,
      commands: { plain: parse, object: { run: parse }, versioned: { run: { 1: parse } } },
      queries: { parse, unknown: (): unknown => 1 },
    });
    expectTypeOf(machine.queryNames).toEqualTypeOf<readonly ('parse' | 'unknown')[]>();
    // @ts-expect-error a handler must be synchronous
    defineMachine({ ...base, commands: { a: () => Promise.resolve(parse()) } });
    // @ts-expect-error a handler must always be synchronous
    defineMachine({ ...base, commands: { a: (): number | Promise<number> => 1 } });
    const run = (_: unknown, text: string) => JSON.parse(text);
    // @ts-expect-error the schema produces a number
    defineMachine({ ...base, commands: { a: { schema: parsed, run } } });
  });

  it('reports misuse at compile time', () => {
    const misuse = () => {
      const machine = defineMachine({
        name: 'types',
        state,
        commands: {
          // @ts-expect-error the map holds numbers
          add: ({ counts }, key: string) => counts.set(key, 'one'),
          // @ts-expect-error a value that was read is immutable
          tag: ({ users }, id: string) => void users.get(id)?.tags.push('new'),
        },
        // @ts-expect-error a query cannot write
        queries: { write: ({ counts }) => void counts.set('a', 1) },
      });
      // @ts-expect-error the input is a string
      machine.command('add', 1);
      // @ts-expect-error there is no such command
      machine.command('subtract', 'a');
      // @ts-expect-error a handler must be synchronous
      defineMachine({ name: 'types', state, commands: { wait: async ({ counts }) => counts.size } });
      defineMachine({
        name: 'types',
        state,
        // @ts-expect-error the schema produces a number
        commands: { a: { schema: parsed, run: (_, text: string) => text } },
      });
    };
    expectTypeOf(misuse).toBeFunction();
  });
});
