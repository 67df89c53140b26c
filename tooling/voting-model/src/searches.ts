/** The bounds of one search. Each key is a macro of `voting.pml`. */
export interface Bounds {
  /** The number of nodes, from 2 to 4. A node that is neither a voter nor a learner can be added later. */
  readonly NODES: number;
  /** A bit mask that includes node 0, the first leader. */
  readonly FIRST_VOTERS: number;
  /** A bit mask. */
  readonly FIRST_LEARNERS: number;
  /** The highest term, at most 7. The search starts in term 1. */
  readonly TERMS: number;
  /** The maximum number of entries after the first. */
  readonly ENTRIES: number;
  /** 1 if leaders append commands, besides configurations and the empty entry of each term. */
  readonly COMMANDS?: 1;
  /** The maximum number of membership changes, each to any voters and learners. */
  readonly CHANGES?: number;
  /** How often a node may find the end of its log damaged. */
  readonly DAMAGES?: number;
  /** 1 if a directory may be restored from a copy. */
  readonly RESTORES?: 1;
  /** 1 if a node may lose its disk. The last node is then its new incarnation. */
  readonly WIPES?: 1;
}

const THREE_VOTERS = { NODES: 3, FIRST_VOTERS: 0b111, FIRST_LEARNERS: 0 };
const TWO_VOTERS = { NODES: 3, FIRST_VOTERS: 0b011, FIRST_LEARNERS: 0b100 };
const SOLE_VOTER = { NODES: 3, FIRST_VOTERS: 0b001, FIRST_LEARNERS: 0b010 };
const TWO_NODES = { NODES: 2, FIRST_VOTERS: 0b01, FIRST_LEARNERS: 0 };
const WITH_SUCCESSOR = { NODES: 4, FIRST_VOTERS: 0b0111, FIRST_LEARNERS: 0b1000 };

/** The searches of the complete model. */
export const SEARCHES = {
  damage: { ...THREE_VOTERS, TERMS: 3, ENTRIES: 3, COMMANDS: 1, DAMAGES: 2 },
  'damage-change': { ...THREE_VOTERS, TERMS: 3, ENTRIES: 3, CHANGES: 1, DAMAGES: 1 },
  'damage-two': { ...TWO_VOTERS, TERMS: 3, ENTRIES: 3, CHANGES: 1, DAMAGES: 2 },
  'damage-sole': { ...SOLE_VOTER, TERMS: 2, ENTRIES: 4, CHANGES: 2, DAMAGES: 1 },
  restore: { ...THREE_VOTERS, TERMS: 3, ENTRIES: 2, COMMANDS: 1, RESTORES: 1 },
  'restore-change': { ...THREE_VOTERS, TERMS: 2, ENTRIES: 3, CHANGES: 1, RESTORES: 1 },
  'restore-two': { ...TWO_VOTERS, TERMS: 2, ENTRIES: 2, CHANGES: 1, RESTORES: 1 },
  'restore-sole': { ...TWO_NODES, TERMS: 3, ENTRIES: 4, CHANGES: 2, RESTORES: 1 },
  wipe: { ...WITH_SUCCESSOR, TERMS: 2, ENTRIES: 3, CHANGES: 1, DAMAGES: 1, WIPES: 1 },
} as const satisfies Record<string, Bounds>;

/** The removal of a rule or an assumption from the model. */
export interface RuleRemoval {
  readonly search: keyof typeof SEARCHES;
  /** True if that search finds no counterexample without the rule. */
  readonly staysSafe?: true;
}

/** Each key is a macro of `voting.pml`, and has a row in docs/internals/voting-model.md. */
export const RULE_REMOVALS: Readonly<Record<string, RuleRemoval>> = {
  // Rules
  NO_DOUBTFUL_VOTE: { search: 'damage' },
  NO_OWN_DOUBT: { search: 'damage' },
  NO_STORED_DOUBT: { search: 'damage' },
  NO_UNANIMITY: { search: 'damage' },
  NO_LOG_END: { search: 'damage' },
  NO_FOLLOWER_COMMIT: { search: 'damage', staysSafe: true },
  NO_LEADER_COMMIT: { search: 'damage', staysSafe: true },
  NO_SOLE_VOTER: { search: 'damage-sole' },
  NO_AWAIT_VOTERS: { search: 'restore' },
  NO_WITNESS_VOTE: { search: 'restore-sole' },
  NO_WITNESS_TERM: { search: 'restore-two' },
  NO_INCARNATION: { search: 'wipe' },
  NO_JOINT_ELECTION: { search: 'damage-change' },
  NO_JOINT_COMMIT: { search: 'damage-change' },
  NO_LEARNER_FIRST: { search: 'damage-sole' },
  NO_ONE_CHANGE: { search: 'damage-sole' },
  NO_OWN_TERM_FIRST: { search: 'damage-sole', staysSafe: true },
  // Assumptions
  NO_NEW_VOTER_KEEPS: { search: 'damage-two' },
  NO_OLD_VOTER_KEEPS: { search: 'damage-two' },
  NO_SLOW_RESTORE: { search: 'restore' },
  NO_SEVERAL_VOTERS: { search: 'restore-two' },
  NO_EARLY_WITNESSES: { search: 'restore-sole' },
};

/** Returns all macros of the model, for a search with the removal `removed`, or with none. */
export function buildMacros(bounds: Bounds, removed: string | null): Record<string, number> {
  const removals = Object.keys(RULE_REMOVALS).map((name) => [name, name === removed ? 1 : 0]);
  const defaults = { COMMANDS: 0, CHANGES: 0, DAMAGES: 0, RESTORES: 0, WIPES: 0 };
  return { ...defaults, ...bounds, ...Object.fromEntries(removals) };
}

export interface Check {
  readonly name: string;
  readonly macros: Record<string, number>;
  readonly expected: 'safe' | 'counterexample';
}

/** The complete model in every search, and then the model without each rule or assumption. */
export const CHECKS: readonly Check[] = [
  ...Object.entries(SEARCHES).map(
    ([name, bounds]): Check => ({ name, macros: buildMacros(bounds, null), expected: 'safe' }),
  ),
  ...Object.entries(RULE_REMOVALS).map(
    ([name, removal]): Check => ({
      name,
      macros: buildMacros(SEARCHES[removal.search], name),
      expected: removal.staysSafe ? 'safe' : 'counterexample',
    }),
  ),
];
