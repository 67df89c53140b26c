import { registerCases, type StateMachineFactory, stateMachineSuite } from '@smalti/compliance';
import { describe, it } from 'vitest';
import {
  type KvCommand,
  KvMachine,
  type KvPlainCommand,
  type KvQuery,
  type KvResult,
} from '../../src/index.ts';
import type { StringCondition } from '../../src/machine/types.ts';

type Random = Parameters<StateMachineFactory<KvCommand, KvQuery, KvResult>['command']>[0];

const KEYS = ['', 'a', 'b', 'aa', 'ÿ', '\0'];

function keys(random: Random): string[] {
  return Array.from({ length: random.below(4) }, () => random.pick(KEYS));
}

function value(random: Random): string {
  return random.chance(0.5)
    ? String(random.below(2000) - 1000)
    : Buffer.from(random.bytes(5)).toString('latin1');
}

/** Returns a command that machine version 1 supports. */
function oldCommand(random: Random): KvPlainCommand {
  const key = random.pick(KEYS);
  switch (random.below(8)) {
    case 0:
      return { op: 'mset', items: keys(random).map((each) => [each, value(random)] as const) };
    case 1:
      return { op: 'del', keys: keys(random) };
    case 2:
      return { op: 'incrby', key, delta: random.chance(0.9) ? random.below(9) - 4 : 2n ** 63n - 1n };
    case 3:
      return { op: 'append', key, value: value(random) };
    case 4:
      return {
        op: 'expire',
        key,
        in: random.below(2000) - 100,
        when: random.pick(['always', 'nx', 'xx', 'gt', 'xx-lt']),
      };
    case 5:
      return random.chance(0.9) ? { op: 'persist', key } : { op: 'flushall' };
    default:
      return {
        op: 'set',
        key,
        value: value(random),
        when: random.pick(['always', 'nx', 'xx']),
        expiry: random.pick(['keep', 'never', 1 + random.below(1000)]),
        get: random.chance(0.5),
      };
  }
}

/** Returns fields, sometimes enough that the hash outgrows its compact representation. */
function fields(random: Random): [string, string][] {
  return Array.from({ length: random.below(random.chance(0.1) ? 90 : 4) }, () => {
    return [`${random.pick(KEYS)}${random.below(99)}`, value(random)];
  });
}

function plainCommand(random: Random): KvPlainCommand {
  const key = random.pick(KEYS);
  if (random.chance(0.2)) {
    return {
      op: 'hset',
      key,
      when: random.pick(['always', 'nx', 'xx']),
      expiry: random.pick(['keep', 'never', 500]),
      items: fields(random),
    };
  }
  const at = random.below(3000) - 100;
  if (random.chance(0.1)) return { op: 'getdel', key };
  if (random.chance(0.1)) return { op: 'expireat', key, at, when: random.pick(['always', 'nx', 'gt', 'lt']) };
  return oldCommand(random);
}

/** Returns a command that acquires, renews or releases a lock. */
function lockCommand(random: Random): KvCommand {
  const [name, holder] = [random.pick(KEYS), random.pick(KEYS)];
  if (random.chance(0.3)) return { op: 'release', name, holder };
  return {
    op: 'acquire',
    name,
    holder,
    ttl: 1 + random.below(900),
    permits: 1 + random.below(3),
    note: value(random),
    when: random.pick(['always', 'held']),
  };
}

/** Returns a command that adds, takes or finishes jobs. */
function jobCommand(random: Random): KvCommand {
  const name = random.pick(KEYS);
  if (random.chance(0.4)) return { op: 'put', name, delay: random.below(500), payloads: keys(random) };
  const lease = 1 + random.below(500);
  return { op: 'take', name, lease, attempts: 1 + random.below(3), count: random.below(4) };
}

function command(random: Random): KvCommand {
  if (random.chance(0.1)) return jobCommand(random);
  if (random.chance(0.1)) return lockCommand(random);
  if (random.chance(0.7)) return plainCommand(random);
  const held = (): StringCondition['held'] => random.pick([null, null, value(random)]);
  return {
    op: 'transaction',
    conditions: Array.from({ length: random.below(2) }, () => ({ key: random.pick(KEYS), held: held() })),
    steps: Array.from({ length: random.below(5) }, () => {
      return random.chance(0.6) ? plainCommand(random) : step(random);
    }),
  };
}

function query(random: Random): KvQuery {
  const scan = {
    op: 'scan',
    after: random.pick([null, random.pick(KEYS)]),
    count: 1 + random.below(5),
  } as const;
  if (random.chance(0.1)) return { op: 'jobs', name: random.pick(KEYS), after: null, dead: random.below(3) };
  return random.chance(0.15) ? scan : step(random);
}

function step(random: Random): Exclude<KvQuery, { op: 'scan' }> {
  const key = random.pick(KEYS);
  return random.pick<Exclude<KvQuery, { op: 'scan' }>>([
    { op: 'get', key },
    { op: 'mget', keys: keys(random) },
    { op: 'strlen', key },
    { op: 'exists', keys: keys(random) },
    { op: 'dbsize' },
    { op: 'expiry', key },
    { op: 'hget', key, fields: keys(random) },
    { op: 'holders', name: key },
  ]);
}

const cases = stateMachineSuite({
  abilities: ['rejects', 'time', 'snapshot', 'versions'],
  create: () => new KvMachine(),
  // The output of the real version 1 code is checked separately, against a sample of its bytes.
  older: { create: () => Object.assign(new KvMachine(), { version: 1 }), command: oldCommand },
  command,
  query,
});
registerCases({ describe, it }, 'the key-value machine', cases);
