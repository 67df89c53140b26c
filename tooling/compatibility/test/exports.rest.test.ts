import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { breaksBetween } from '../src/exports/compare.ts';
import { readBuiltDeclarations } from '../src/exports/packages.ts';
import { rollUp } from '../src/exports/roll-up.ts';
import { Surface } from '../src/exports/surface.ts';
import { recordedExports } from '../src/record-exports.ts';
import { LAST_RELEASE, scratchFolder } from '../src/released.ts';
import { deliberateChanges } from './deliberate-changes.ts';

const today = Surface.of(readBuiltDeclarations(join(import.meta.dirname, '..', '..', '..')));
const released = recordedExports(LAST_RELEASE);
const surface = Surface.of(released);

it(`packages export everything that release ${LAST_RELEASE.version} documented`, () => {
  // Each difference is a breaking change, or an outdated entry of the list. CONTRIBUTING.md explains what to
  // do.
  expect(breaksBetween(surface, today)).toEqual(deliberateChanges('exports'));
});

// The remaining tests check the comparison itself, on edited copies of the release's exports.

/**
 * Returns the differences found after editing the release's exports. Each text to replace must occur exactly
 * once.
 */
function after(changes: readonly (readonly [module: string, text: string, other: string])[]): string[] {
  const texts = new Map(released);
  for (const [module, text, other] of changes) {
    const before = texts.get(module) ?? '';
    expect(before.split(text).length - 1, `${module} has once: ${text}`).toBe(1);
    texts.set(module, before.replace(text, other));
  }
  const changed = new Set(changes.map(([module]) => module));
  const now = [...changed].reduce((all, module) => all.with(module, texts.get(module) ?? ''), surface);
  return breaksBetween(surface, now);
}

/** Returns an interface's declaration up to its members. */
function headOf(module: string, name: string): string {
  const text = released.get(module) ?? '';
  return new RegExp(`^interface ${name}\\b.*{$`, 'm').exec(text)?.[0] ?? `interface ${name}`;
}

/** Returns an edit that inserts `member` at the start of each of these interfaces. */
function addMember(module: string, names: readonly string[], member: string) {
  return names.map((name) => {
    const head = headOf(module, name);
    return [module, head, `${head}\n    ${member};`] as const;
  });
}

const core = '@smalti/core';
const raft = '@smalti/raft';

describe('a program is broken by', () => {
  const BREAKS = [
    ['an export that is gone', core, '  EntryKind,\n', '', 'EntryKind: is gone'],
    [
      'a member that is gone',
      raft,
      '    at<T>(index: number,',
      '    of<T>(index: number,',
      'Group.at: is gone',
    ],
    [
      'a field that is renamed',
      raft,
      'readonly lag: number | null',
      'readonly behind: number | null',
      'MemberStatus.lag: is gone',
    ],
    [
      'a field that can be missing',
      raft,
      'MachineVersionStatus {\n    readonly inForce: number',
      'MachineVersionStatus {\n    readonly inForce?: number',
      'MachineVersionStatus.inForce: can be missing now',
    ],
    [
      'a result that can be null',
      raft,
      'readonly skippable: boolean',
      'readonly skippable: boolean | null',
      'MachineFailureStatus.skippable: can be null now',
    ],
    [
      'an option that is needed',
      raft,
      'readonly maxVoters?: number',
      'readonly maxVoters: number',
      'AutopilotOptions.maxVoters: is needed now',
    ],
    [
      'an option that takes less',
      raft,
      'id: PeerId | string;\n    readonly incarnation: Incarnation',
      'id: PeerId;\n    readonly incarnation: Incarnation',
      'NewMember.id: is string no more',
    ],
    [
      'a parameter that is new',
      raft,
      'transfer(to?: string, options?: AdminOperationOptions)',
      'transfer(to: string, options: AdminOperationOptions, why: string)',
      'Members.transfer(why): is new, and needed',
    ],
    ['an error code that is gone', core, "'NO_COMMANDS' | ", '', "ErrorCode: is 'NO_COMMANDS' no more"],
    [
      'an event that is gone',
      raft,
      "readonly type: 'disk'",
      "readonly type: 'full'",
      "GroupEvent: is { type: 'disk' } no more",
    ],
    ['a status that is gone', raft, "'pre-candidate' | ", '', "Role: is 'pre-candidate' no more"],
    [
      'another type',
      raft,
      'readonly heardMs: number',
      'readonly heardMs: string',
      'MemberStatus.heardMs: is number no more',
    ],
  ] as const;
  const found = after(BREAKS.map(([, ...change]) => [change[0], change[1], change[2]] as const));
  it.each(BREAKS)('%s', (_, module, _text, _other, line) => {
    expect(found).toContain(`${module} ${line}`);
  });
});

it('an undocumented entry point counts only where a documented export leads to it', () => {
  const modules = (parts: Record<string, string>) =>
    Surface.of(
      new Map(
        Object.entries({ smalti: "import { Job } from '@smalti/collections'; export { Job };", ...parts }),
      ),
    );
  const collections = (members: string, more = '') => ({
    '@smalti/collections': `export { Job, ${more} }; interface Job { ${members} } declare function helper(): void;`,
  });
  const then = modules({
    ...collections('id: string', 'helper'),
    '@smalti/wire': 'export { encode }; declare function encode(): void;',
  });
  expect(breaksBetween(then, modules(collections('id: string')))).toEqual([]);
  expect(breaksBetween(then, modules(collections('')))).toEqual(['@smalti/collections Job.id: is gone']);
});

it('deprecated exports and members are not recorded', () => {
  using scratch = scratchFolder();
  const files = {
    index: `export { Queue, /** @deprecated */ Queue as Line, former } from './queue.ts';
      export * from './aliases.ts';`,
    aliases: "export { /** @deprecated */ type Queue as Row } from './queue.ts';",
    queue: `export declare class Queue {
        /** @deprecated Use \`put\`. */
        add(): void;
        put(): void;
      }
      /** @deprecated */
      export declare function former(): void;`,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(scratch.path, `${name}.d.ts`), text);
  expect(rollUp(join(scratch.path, 'index.d.ts')).replace(/\s+/g, ' ')).toBe(
    'export { Queue, }; declare class Queue { put(): void; } ',
  );
});

it('a constructor is compared only if programs can call it', () => {
  const module = (made: string, hidden: string) =>
    Surface.of(
      new Map([
        [
          'm',
          `export { Made, Given, type Typed };
          declare class Hidden { constructor(${hidden}); }
          declare class Given { constructor(hidden: Hidden, ${hidden}); }
          declare class Typed { constructor(${hidden}); }
          declare class Made { constructor(${made}); }`,
        ],
      ]),
    );
  expect(breaksBetween(module('', ''), module('', 'more: string'))).toEqual([]);
  expect(breaksBetween(module('', ''), module('more: string', ''))).toEqual([
    'm Made.new(more): is new, and needed',
  ]);
});

it('a name that is imported from two packages stands for the documented export', () => {
  const modules = (documented: string, internal: string) =>
    Surface.of(
      new Map([
        [
          'm',
          "import { Member } from '@smalti/core'; import { Member } from 'm/internal'; export { Member };",
        ],
        ['@smalti/core', `export { Member }; interface Member { ${documented} }`],
        ['m/internal', `export { Member }; interface Member { ${internal} }`],
      ]),
    );
  const then = modules('id: string', 'group: string');
  expect(breaksBetween(then, modules('id: string', ''))).toEqual([]);
  expect(breaksBetween(then, modules('', 'group: string'))).toEqual(['@smalti/core Member.id: is gone']);
});

it('an entry point has the exports of a module that it re-exports', () => {
  const modules = (entry: string) =>
    Surface.of(
      new Map([
        ['m', 'export { read }; declare function read(): string;'],
        ['entry', entry],
      ]),
    );
  const forwarding = modules("export * from 'm';");
  expect(breaksBetween(forwarding, modules("import { read } from 'm'; export { read };"))).toEqual([]);
  expect(breaksBetween(forwarding, modules('export {};'))).toEqual(['entry read: is gone']);
});

it('a recursive type that was renamed is compared by its structure', () => {
  const module = (name: string, leaf: string) =>
    Surface.of(
      new Map([
        [
          'm',
          `export { read }; declare function read(): ${name};
          type ${name} = { kind: 'leaf'; value: ${leaf} } | { kind: 'node'; children: ${name}[] };`,
        ],
      ]),
    );
  expect(breaksBetween(module('Tree', 'string'), module('Forest', 'string'))).toEqual([]);
  expect(breaksBetween(module('Tree', 'string'), module('Forest', 'number'))).toHaveLength(1);
});

describe('a renamed type', () => {
  const module = (exported: string, name: string, type = 'string') =>
    Surface.of(
      new Map([
        [
          'm',
          `export { find, type ${exported} }; type ${name} = ${type};
           declare function find(names: Record<string, ${name}>, first: ${name}['length']): ${name} | null;`,
        ],
      ]),
    );
  const released = module('Old', 'Old');

  it('is no break if its old name is an alias', () => {
    expect(breaksBetween(released, module('New, type New as Old', 'New'))).toEqual([]);
  });

  it('is a break without the alias, or if it has also changed', () => {
    expect(breaksBetween(released, module('New', 'New'))).toContain('m Old: is gone');
    expect(breaksBetween(released, module('New, type New as Old', 'New', 'number'))).toEqual([
      'm Old: is number now, and was string',
    ]);
  });

  it('may not gain a required member just because its new name is that of a context', () => {
    const taking = (exported: string, name: string, members: string) =>
      Surface.of(
        new Map([
          [
            'm',
            `export { close, type ${exported} }; interface ${name} { ${members} }
             declare function close(given: ${name}): void;`,
          ],
        ]),
      );
    const now = taking('NewContext, type NewContext as Old', 'NewContext', 'a: string; b: string');
    expect(breaksBetween(taking('Old', 'Old', 'a: string'), now)).toEqual(['m Old.b: is new, and needed']);
  });
});

describe('a type that no entry point exports', () => {
  const TEXT = `export { open, close, watch, type WatchOptions };
    declare function open(options: Options): Handle;
    declare function close(handle: Handle, by: Owner | null): void;
    declare function watch(options: WatchOptions): void;
    interface Options { path: string; onOpen(): void }
    interface WatchOptions { listener: Listener }
    interface Listener { onChange(): void }
    interface Handle { stats(): Stats; flush(): void; reset(stats: Stats): void }
    interface Stats { bytes: number }
    declare class Owner { readonly id: string }
    interface Unused { name: string }`;
  const breaksAfter = (text: string, other: string): string[] => {
    expect(TEXT).toContain(text);
    const [then, now] = [TEXT, TEXT.replaceAll(text, other)].map((each) =>
      Surface.of(new Map([['m', each]])),
    );
    return breaksBetween(then as Surface, now as Surface);
  };

  it.each([
    ['another name', 'Handle', 'Opened'],
    ['another name in a union', 'Owner', 'Holder'],
    [
      'a new method of an object that programs only pass back',
      'flush(): void;',
      'flush(): void; sync(): void;',
    ],
    ['a result where there was none', 'flush(): void', 'flush(): number'],
    ['a callback that may also be asynchronous', 'onOpen(): void', 'onOpen(): void | Promise<void>'],
    ['any change, if no export leads to it', 'name: string', 'count: number'],
  ])('may have %s', (_, text, other) => {
    expect(breaksAfter(text, other)).toEqual([]);
  });

  it.each([
    ['m Options.mode: is new, and needed', 'path: string', 'path: string; mode: number'],
    ['m Options.onOpen(): must return boolean now', 'onOpen(): void', 'onOpen(): boolean'],
    ['m Listener.onEnd: is new, and needed', 'onChange(): void', 'onChange(): void; onEnd(): void'],
    ['m Handle.flush(): is Promise<void> now, and was void', 'flush(): void', 'flush(): Promise<void>'],
    ['m Stats.files: is new, and needed', 'bytes: number', 'bytes: number; files: number'],
    ['m Stats.bytes: is string now, and was number', 'bytes: number', 'bytes: string'],
    ['m Handle.flush: is gone', 'flush(): void;', ''],
    ['m close(by) Owner: is number now, and was Owner', 'Owner | null', 'number | null'],
  ])('is reported where a program notices: %s', (line, text, other) => {
    expect(breaksAfter(text, other)).toEqual([line]);
  });
});

it('a promise may gain optional properties, but no required one, which a mock would lack', () => {
  const module = (result: string, declared = '') =>
    Surface.of(new Map([['m', `export { run }; declare function run(): ${result}; ${declared}`]]));
  const breaksOf = (heritage: string) =>
    breaksBetween(module('Promise<void>'), module('Running', `interface Running extends ${heritage}`));
  expect(breaksOf('Promise<void> { ready?: boolean }')).toEqual([]);
  expect(breaksOf('Promise<void> { ready: boolean }')).toHaveLength(1);
  expect(breaksOf('Promise<string> { ready?: boolean }')).toHaveLength(1);
});

/** The interfaces that authors of plugins and platforms implement. */
const CONTRACTS = [
  'Clock',
  'Codec',
  'Disk',
  'DiskFile',
  'DiskLock',
  'GroupLog',
  'Hasher',
  'Link',
  'LogStore',
  'Logger',
  'Meter',
  'Random',
  'Scheduler',
  'Snapshot',
  'SnapshotLease',
  'SnapshotStateMachine',
  'SnapshotStore',
  'StateMachine',
  'StateSync',
  'SyncProvider',
  'SyncSession',
  'Transport',
];

it('a contract that requires more of its implementations is a break, and one that offers more is not', () => {
  const wanted = CONTRACTS.map((name) => `${core} ${name}.planted: is new, and needed`);
  // The types of other packages that extend a contract are reported too.
  const found = after(addMember(core, CONTRACTS, 'planted(): void'));
  expect(found.filter((line) => line.startsWith(`${core} `))).toEqual(wanted);
  expect(after(addMember(core, CONTRACTS, 'planted?(): void'))).toEqual([]);
});

it('new fields in results, and new optional inputs, are not a break', () => {
  const contexts = addMember(
    core,
    ['ApplyContext', 'SyncProviderContext', 'SyncSessionContext'],
    'planted(): void',
  );
  const results = addMember(raft, ['Answer', 'Group', 'GroupStatus', 'MemberStatus'], 'planted: string');
  const options = addMember(
    raft,
    ['AutopilotOptions', 'JoinOptions', 'NodeOptions', 'Timing'],
    'planted?: string',
  );
  const partial = addMember(raft, ['Limits'], 'planted: number');
  const others = [
    [core, 'type ErrorCode = ', "type ErrorCode = 'PLANTED' | "],
    [raft, 'type Role = ', "type Role = 'planted' | "],
    [
      raft,
      "readonly stage: 'disputed' | 'abandoned';",
      "readonly stage: 'disputed' | 'abandoned';\n    readonly planted: string;",
    ],
    [raft, 'type GroupEventBody =', "type GroupEventBody = { readonly type: 'planted' } |"],
    [
      raft,
      'transfer(to?: string, options?: AdminOperationOptions)',
      'transfer(to?: string, options?: AdminOperationOptions, why?: string)',
    ],
    [
      raft,
      'readonly reason: string;\n}\n\ninterface SkippedCommand',
      'readonly reason?: string;\n}\n\ninterface SkippedCommand',
    ],
  ] as const;
  expect(after([...contexts, ...results, ...options, ...partial, ...others])).toEqual([]);
});

it.each([
  ['to: string', true],
  ['to: string, options: AdminOperationOptions, why: string', false],
  ['to: string, options: { planted: Wider }', true],
  ['to: string, options: { planted: Narrower }', false],
])('an earlier overload with the parameters (%s) breaks a program: %s', (params, isBreak) => {
  const method = 'transfer(to?: string, options?: AdminOperationOptions)';
  const types = 'interface Wider extends Timing { a?: 1 }\ninterface Narrower extends Timing { a: 1 }\n';
  const found = after([
    [raft, method, `transfer(${params}): number;\n${method}`],
    [raft, 'type Role = ', `${types}type Role = `],
  ]);
  expect(found.length > 0).toBe(isBreak);
});
