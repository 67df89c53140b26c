import type { KvCommand } from '@smalti/keyspace';
import { isQueryOpcode, type KvStep, needsMemory, operations } from '@smalti/keyspace/internal';
import { expect, it } from 'vitest';
import { TABLE } from '../../src/resp/commands/table.ts';
import type { Call, RespCommand } from '../../src/resp/context/command.ts';

/** Arguments for the commands that do not accept `1` everywhere. */
const ARGUMENTS: Readonly<Record<string, string>> = {
  linsert: 'k before 1 1',
  lmove: 'k k left left',
  blmove: 'k k left left 1',
  lmpop: '1 k left',
  blmpop: '1 1 k left',
  zmpop: '1 k min',
  bzmpop: '1 1 k min',
  xadd: 'k * f v',
  xtrim: 'k maxlen 1',
  xread: 'streams k 0',
  xreadgroup: 'group g c streams k >',
  xgroup: 'create k g $',
  xinfo: 'stream k',
  bitop: 'and a b',
  bitfield: 'k set u1 0 1',
  sort: 'k store to',
  memory: 'usage k',
  copy: 'a b',
  getex: 'k persist',
  object: 'encoding k',
  ...Object.fromEntries(
    ['hexpire', 'hpexpire', 'hexpireat', 'hpexpireat'].map((name) => [name, 'k 1 fields 1 f']),
  ),
  ...Object.fromEntries(
    ['httl', 'hpttl', 'hexpiretime', 'hpexpiretime', 'hpersist'].map((name) => [name, 'k fields 1 f']),
  ),
  ...Object.fromEntries(
    ['zremrangebylex', 'zrangebylex', 'zrevrangebylex', 'zlexcount'].map((name) => [name, 'k [a [a']),
  ),
};

/**
 * The commands that are exempt from this check. Session commands send other commands. Scripts go through the
 * log even if they only read. `SMOVE` has the flags that Redis gives it, although it can create a key.
 */
const EXCEPTIONS = ['smalti.session', 'smalti.exec', 'smove', 'eval_ro', 'evalsha_ro'];

/** Returns the operation that a command sends, as `EXEC` collects it. */
function stepOf(command: RespCommand): KvStep | undefined {
  const given =
    ARGUMENTS[command.name]?.split(' ') ?? Array.from({ length: Math.abs(command.arity) - 1 }, () => '1');
  const steps: KvStep[] = [];
  const connection = { protocol: 2, db: 0, server: {} };
  const call = {
    words: [command.name, ...given],
    connection,
    weigh() {},
    collect: (step: KvStep) => steps.push(step),
  };
  command.run(call as unknown as Call);
  return steps[0];
}

const commands = [...TABLE.values()].filter(
  ({ flags, inTransaction, name }) =>
    (flags.includes('write') || flags.includes('readonly')) &&
    inTransaction === undefined &&
    !EXCEPTIONS.includes(name),
);

it('the flags write and denyoom of each command follow from the row of its operation', () => {
  const declared = commands.map(({ name, flags }) =>
    [name, flags.includes('write'), flags.includes('denyoom')].join(),
  );
  const derived = commands.map((command) => {
    const step = stepOf(command);
    if (step === undefined) return `${command.name} sent nothing: add it to ARGUMENTS`;
    const number = operations.find(({ op }) => op === step.op)?.number ?? 0;
    return [command.name, !isQueryOpcode(number), needsMemory(step as KvCommand)].join();
  });
  expect(commands.length).toBeGreaterThan(100);
  expect(declared).toEqual(derived);
});
