/** The kinds of plugin that can be created. */
export type PluginKind =
  | 'storage'
  | 'transport'
  | 'state-sync'
  | 'state-machine'
  | 'discovery'
  | 'ticket-validator'
  | 'archive'
  | 'checkpoint-store';

/** The starting point for a new plugin of one kind. */
export interface KindFacts {
  readonly title: string;
  /** The plugin name used in the template. */
  readonly example: string;
  /** The Smalti packages that the plugin needs besides the contracts, and those that only its tests need. */
  readonly needs: readonly string[];
  readonly testsNeed: readonly string[];
  /**
   * The oldest version of `@smalti/core` that has what the template and its `needs` use. The default is
   * the first version.
   */
  readonly oldestCore?: string;
  /** The page in `@smalti/core` that explains this kind. */
  readonly guide: string;
}

export const KINDS: Readonly<Record<PluginKind, KindFacts>> = {
  storage: {
    title: 'where a node keeps its log',
    example: 'tiny',
    oldestCore: '0.1.1',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/storage.md',
  },
  transport: {
    title: 'how messages travel between nodes',
    example: 'tcp',
    oldestCore: '0.1.8',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/transports.md',
  },
  'state-sync': {
    title: 'how a node catches up',
    example: 'mirror',
    oldestCore: '0.1.6',
    needs: ['@smalti/sync-kit'],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/state-sync.md',
  },
  'state-machine': {
    title: 'what the nodes agree on',
    example: 'word-counter',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/hand-written-machines.md',
  },
  discovery: {
    title: 'how nodes find each other',
    example: 'address-file',
    oldestCore: '0.1.2',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/plugins.md',
  },
  'ticket-validator': {
    title: 'how the tickets of clients are verified',
    example: 'token-table',
    oldestCore: '0.1.2',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/plugins.md',
  },
  archive: {
    title: 'where backups are stored',
    example: 'table-archive',
    oldestCore: '0.1.2',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/plugins.md',
  },
  'checkpoint-store': {
    title: 'where a node keeps its checkpoints',
    example: 'chunk-files',
    oldestCore: '0.1.8',
    needs: [],
    testsNeed: ['@smalti/compliance'],
    guide: 'docs/toolkit/checkpoint-stores.md',
  },
};

export const kinds = Object.keys(KINDS) as readonly PluginKind[];

/** The version of `@smalti/core` beside this package. `pnpm release:copy-versions` updates it. */
const CORE_VERSION = '0.1.8';

/**
 * Returns the range of `@smalti/core` that a new plugin accepts. It includes every later release that
 * supports version 1 of the plugin contracts. Until the next release, the additions to `core` carry its
 * `current` version.
 */
export function coreRangeOf(kind: PluginKind, current = CORE_VERSION): string {
  const { oldestCore = '0.1.0' } = KINDS[kind];
  return `^${oldestCore.localeCompare(current, 'en', { numeric: true }) < 0 ? oldestCore : current}`;
}

/**
 * Parses a kind leniently: `State sync`, `state_sync` or a unique prefix.
 * @throws Error if no kind or several kinds match.
 */
export function parseKind(answer: string): PluginKind {
  const normalized = answer
    .trim()
    .toLowerCase()
    .replace(/[\s_]+/g, '-');
  // Two kinds start with `t`, but a released version already accepts `t` as the abbreviation of `transport`.
  if (normalized === 't') return 'transport';
  const meant = kinds.filter((kind) => normalized !== '' && kind.startsWith(normalized));
  if (meant[0] === undefined || meant.length > 1)
    throw new Error(`${answer || 'that'} is not one of ${kinds.join(', ')}`);
  return meant[0];
}
