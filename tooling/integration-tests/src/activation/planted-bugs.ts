import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  void (await (await import('./scenarios.ts')).SCENARIOS[name](seed));

const values = (switches: boolean) => async (seed: number) =>
  void (await (await import('./values-scenario.ts')).upgradeValues(seed, switches));

const newGroup = async (seed: number) =>
  void (await (await import('./values-scenario.ts')).startSwitched(seed));

/** Bugs in the activation, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(values(false), /gives a unique index bytes/, {
    'changed-bytes-pass-a-unique-index': {
      what: 'A unique index checks only the writes that change its entry, although all bytes have the same one',
      marks: { 'checks-comparable': '(index.isUnique && before !== after)' },
    },
    'duplicate-names-its-rows': {
      what: "A duplicate's message has the keys that only the leader's log may have",
      marks: { 'duplicate-message': 'text' },
      symptom: /names a row/,
    },
  }),
  ...bugsFor(values(true), /defineMachine stores other bytes/, {
    'numeric-keys-change-sorted-bytes': {
      what: 'A replica encodes a sorted result with the keys 9 and 10 as other bytes',
      marks: { 'sorts-index-keys': 'false' },
    },
    'form-is-chosen-before-the-replay': {
      what: 'A node that has not applied the switch sends the form of defineMachine at once',
      marks: { 'command-awaits-switch': 'false' },
      symptom: /has lost the order/,
    },
    'replicated-result-keeps-its-order': {
      what: "A service stores the result of a command of defineMachine in the handler's order",
      marks: { 'sorts-replicated-result': 'result' },
    },
  }),
  ...bugsFor(newGroup, /has lost the order|has the form of defineMachine/, {
    'new-group-does-not-await-reports': {
      what: 'A new leader takes a member that has not reported for an older one',
      marks: { 'switch-awaits-reports': 'false' },
    },
  }),
  ...bugsFor(
    scenario('a leader logs the base activation before its first command, although a member is absent'),
    /wrong activation/,
    {
      'base-activation-waits-for-members': {
        what: 'A leader logs no activation while a member is absent',
        marks: { 'base-activation': '6' },
      },
    },
  ),
  ...bugsFor(
    scenario('no replica differs in a rolling upgrade with rollbacks, on replay, or after a recovery'),
    /in the model/,
    {
      'refuses-before-the-activation': {
        what: 'A replica rejects a mistake in a command from before activation 6',
        marks: { 'refuses-from-activation': '0' },
      },
      'rule-starts-at-the-newest-activation': {
        what: 'A rule of activation 6 starts only at activation 7',
        marks: { 'refuses-from-activation': '7' },
      },
      'replay-uses-new-rules': {
        what: 'Commands get the activation of the release, not that of their position in the log',
        marks: { 'context-activation': '7' },
      },
      'checkpoint-lacks-activation': {
        what: 'A checkpoint does not record the activation',
        marks: { 'captured-activation': 'false' },
      },
      'install-loses-activation': {
        what: 'A replica that starts from a checkpoint returns to the old rules',
        marks: { 'installed-activation': '0' },
      },
      'activation-ignores-protocol': {
        what: 'The leader logs the activation as soon as all members are connected',
        marks: { 'activation-protocol': '7' },
        symptom: /is not upgraded/,
      },
    },
  ),
  ...bugsFor(
    scenario('a new group begins with the newest activation only if all its founders are upgraded'),
    /left out|in the model/,
    {
      'genesis-ignores-older-founder': {
        what: 'A founder activates a group whose other founder runs the older release',
        marks: { 'founders-protocol': '7' },
      },
      'recovery-drops-activation': {
        what: 'The genesis entry of a recovered cluster lacks the activation of the old one',
        seed: 2,
        marks: { 'recovered-genesis': '({ machineVersion: genesis.machineVersion })' },
      },
    },
  ),
  ...bugsFor(
    scenario('an absent learner and a member without a state delay the activation'),
    /is not upgraded/,
    {
      'activation-ignores-learners': {
        what: 'Only the voters must be upgraded',
        marks: { 'activation-members': 'consensus.configuration.voters' },
      },
      'activation-before-the-load': {
        what: 'A member counts as upgraded while its load can still fail',
        marks: { 'activation-report': 'true' },
        symptom: /has not waited for a report/,
      },
    },
  ),
  ...bugsFor(
    scenario('a node refuses an older peer once it has stored the activation, committed or not'),
    /was let in/,
    {
      'older-peer-until-the-commit': {
        what: 'A node accepts older peers until it has applied the activation',
        marks: { 'stored-activation': 'this.applier.activation' },
      },
      'older-peer-after-the-activation': {
        what: 'An activated node accepts older peers',
        marks: { 'activation-gate': '0' },
      },
    },
  ),
  ...bugsFor(
    scenario('a node that was recovered before the activation waits for its older peers'),
    /locked/,
    {
      'recovered-node-activates-alone': {
        what: 'A recovered node activates before it has added its peers',
        marks: { 'activation-invitees': '[]' },
      },
    },
  ),
];
