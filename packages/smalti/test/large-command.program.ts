// Opens a paged sole member, makes one call, and prints its result or its error as JSON.
import { defineMachine, defineService, mapOf, type WritableState } from '@smalti/machine';
import { openSmalti } from '../src/index.ts';

/** The argument of this program, as JSON. */
export interface Task {
  readonly options: { readonly data: string; readonly http?: string; readonly adminToken?: string };
  readonly isService?: boolean;
  /**
   * Writes this many values of this length in one command. Without it, the program only counts the values.
   */
  readonly fill?: readonly [count: number, length: number];
}

const state = { texts: mapOf<string>() };
const definition = {
  name: 'example.com/texts',
  state,
  commands: {
    fill({ texts }: WritableState<typeof state>, [count, length]: readonly [number, number]) {
      for (let i = 0; i < count; i++) texts.set(`document ${i}`, `${i}`.padEnd(length, '.'));
      return texts.size;
    },
  },
};

const { options, isService, fill = [0, 0] }: Task = JSON.parse(process.argv[2] as string);
const common = { ...options, paging: true, logger: { error: (text: string) => console.error(text) } };
try {
  const member = isService
    ? await openSmalti({ ...common, machine: defineService(definition) })
    : await openSmalti({ ...common, machine: defineMachine(definition) });
  console.log(JSON.stringify({ size: await member.commands.fill(fill, { timeoutMs: 120_000 }) }));
} catch (error) {
  console.log(JSON.stringify({ ...(error as object), message: (error as Error).message }));
}
process.exit();
