import type { Anchor, Index, Preference } from '@smalti/core';
import type { Input } from '../../../src/engine/io.ts';
import type { MemberChange } from '../../../src/engine/membership/membership.ts';
import type { Message } from '../../../src/engine/messages.ts';
import { append } from '../../engine/support/engine-harness.ts';
import { anchorAt, command as draft, key, member } from '../../engine/support/members.ts';
import type { TestNode } from '../../engine/support/test-node.ts';
import { ArgumentReader, toCursor, toNumber } from './argument-reader.ts';
import { entries as describeEntries, status } from './describe.ts';
import { showCommitIndex, showVoteOutcome } from './quorum-tables.ts';
import type { Command } from './script.ts';
import { World } from './world.ts';

/**
 * Returns a function that runs one script's commands in a shared world. It returns each command's trace, and
 * throws on failure.
 */
export function createRunner(): (command: Command) => readonly string[] {
  const state: { world?: World } = {};
  return (command) => {
    const words = new ArgumentReader(command);
    const table = QUORUM_TABLE_COMMANDS[command.name];
    if (table !== undefined) return table(command);
    if (command.name === 'nodes') state.world = createWorld(words);
    const { world } = state;
    const run = command.name === 'nodes' ? traceAllStatuses : COMMANDS[command.name];
    if (run === undefined) {
      const known = ['nodes', ...Object.keys(COMMANDS), ...Object.keys(QUORUM_TABLE_COMMANDS)]
        .sort()
        .join(', ');
      throw new Error(`there is no command ${command.name}; there are ${known}`);
    }
    if (world === undefined) throw new Error('a script begins with its nodes');
    run(world, words);
    words.end();
    const trace = world.trace.take();
    const silent = world.trace.muted || SETUP_COMMANDS.has(command.name);
    return trace.length === 0 && !silent ? ['(nothing)'] : trace;
  };
}

function createWorld(words: ArgumentReader): World {
  const tune: {
    -readonly [key in 'windowBytes' | 'maxAppendBytes' | 'maxInflightBytes' | 'leaseMs']?: number;
  } = {};
  for (const [word, key] of [
    ['window', 'windowBytes'],
    ['append', 'maxAppendBytes'],
    ['inflight', 'maxInflightBytes'],
    ['lease', 'leaseMs'],
  ] as const) {
    const bytes = words.option(word);
    if (bytes !== undefined) tune[key] = toNumber(bytes);
  }
  const disks = words.option('disks') ?? 'slow';
  if (disks !== 'quick' && disks !== 'slow') throw new Error(`disks are quick or slow, not ${disks}`);
  const logs = [...words.each('log')].map(([name, terms]) => [name, terms.split(',').map(toNumber)] as const);
  const terms = [...words.each('term')].map(([name, term]) => [name, toNumber(term)] as const);
  const list = (option: string): string[] => words.option(option)?.split(',') ?? [];
  const learners = list('learners');
  const strangers = list('strangers');
  const names = words.rest();
  if (names.length === 0) throw new Error('there are no nodes');
  return new World({
    names,
    learners,
    nonMembers: strangers,
    logs: new Map(logs),
    terms: new Map(terms),
    quick: disks === 'quick',
    tune,
  });
}

type CommandHandler = (world: World, words: ArgumentReader) => void;

function traceAllStatuses(world: World): void {
  const all = [...world.nodes.values()];
  for (const node of all) world.trace.record(status(node, all));
}

function namedNodesOrAll(world: World, words: ArgumentReader): string[] {
  const names = words.rest();
  return names.length > 0 ? names : [...world.nodes.keys()];
}

/**
 * Selects messages in flight by `a->b`, where `*` is any node, and then either by message type or by a number
 * `n`, which takes the oldest `n`.
 */
function selectMessages(
  world: World,
  words: ArgumentReader,
): { from: string; to: string; message: Message }[] {
  const limit = words.lastIf((word) => !word.includes('->'));
  const max = limit !== undefined && /^\d+$/.test(limit) ? Number(limit) : Number.POSITIVE_INFINITY;
  const type = max === Number.POSITIVE_INFINITY ? limit : undefined;
  return selectLinks(world, words).flatMap(({ from, to }) => {
    const waiting = world.links
      .waiting(from, to)
      .filter((message) => type === undefined || message.type === type);
    return waiting.slice(0, max).map((message) => ({ from, to, message }));
  });
}

function selectLinks(world: World, words: ArgumentReader): { from: string; to: string }[] {
  const all = [...world.nodes.keys()];
  const chosen = (name: string): string[] => (name === '*' ? all : [world.node(name).name]);
  const links = words.rest().flatMap((word) => {
    const [from = '', to] = word.split('->');
    if (to === undefined) throw new Error(`${word} is no link: a->b is`);
    return chosen(from).flatMap((a) => chosen(to).flatMap((b) => (a === b ? [] : [{ from: a, to: b }])));
  });
  if (links.length === 0) throw new Error('a link is missing');
  return links;
}

function forEachMessage(
  take: (world: World, from: string, to: string, message: Message) => void,
): CommandHandler {
  return (world, words) => {
    const selected = selectMessages(world, words);
    if (selected.length === 0) throw new Error('nothing is in flight there');
    for (const { from, to, message } of selected) take(world, from, to, message);
  };
}

function parseNodePair(words: ArgumentReader): [string, string] {
  return [words.next('a node'), words.next('another node')];
}

const DISK_COMMANDS: Readonly<Record<string, (world: World, node: TestNode) => void>> = {
  quick: (world, node) => world.quick(node, true),
  slow: (world, node) => world.quick(node, false),
  full: (_world, node) => {
    node.disk.full = true;
  },
  roomy: (world, node) => {
    node.disk.full = false;
    world.sendInput(node, { type: 'space-back' });
  },
};

function parseAnchor(words: ArgumentReader): Anchor {
  const { index, term } = toCursor(words.next('the entry of a checkpoint'));
  return anchorAt(index, term);
}

type SessionCommand = (world: World, words: ArgumentReader, sessionNumber: number, node: TestNode) => Input;

const SESSION_COMMANDS: Readonly<Record<string, SessionCommand>> = {
  append: (world, words, sessionNumber) => {
    const [first = '', last = first] = words.next('a range').split('..');
    const { disk } = world.node(words.option('from') ?? '');
    const entries = disk.durable.slice(toNumber(first) - 1, toNumber(last));
    return { type: 'session-append', sessionNumber, entries };
  },
  install: (world, words, sessionNumber, node) => {
    const anchor = parseAnchor(words);
    // Mark the checkpoint as agreed first, so that a restart finishes the install.
    if (node.engine.mayInstall(sessionNumber, anchor) === null) node.disk.anchor = anchor;
    return { type: 'session-install', sessionNumber, anchor, ...world.stateAt(anchor.at.index) };
  },
  commit: (_world, words, sessionNumber) => ({
    type: 'session-commit',
    sessionNumber,
    at: toCursor(words.next('an entry')),
  }),
  finish: (_world, words, sessionNumber) => ({
    type: 'session-finish',
    sessionNumber,
    at: toCursor(words.next('an entry')),
  }),
};

/** The setup commands. If one of them has no effect, its trace does not have to say so. */
const SETUP_COMMANDS = new Set(['log-level', 'cut', 'heal', 'disk', 'rot', 'sleep', 'checkpoint']);

const COMMANDS: Readonly<Record<string, CommandHandler>> = {
  'log-level': (world, words) => {
    const level = words.next('none or all');
    if (level !== 'none' && level !== 'all') throw new Error(`${level} is neither none nor all`);
    world.trace.muted = level === 'none';
  },
  campaign: (world, words) => {
    const node = world.alive(words.next('a node'));
    if (node.engine.role === 'leader') throw new Error(`${node.name} leads`);
    world.tickOnce(node);
  },
  tick: (world, words) => {
    const ms = words.lastIf((word) => /^\d+$/.test(word));
    for (const name of namedNodesOrAll(world, words)) {
      const node = world.alive(name);
      if (ms === undefined) world.tickOnce(node);
      else world.tick(node, toNumber(ms));
    }
  },
  sleep: (world, words) => {
    const node = world.alive(words.next('a node'));
    node.clock += words.number('a time');
  },
  deliver: forEachMessage((world, from, to, message) => world.deliver(from, to, message)),
  drop: forEachMessage((world, from, to, message) => world.drop(from, to, message)),
  cut: (world, words) => {
    for (const { from, to } of selectLinks(world, words)) world.links.cut(from, to);
  },
  heal: (world) => world.links.heal(),
  bond: (world, words) => world.bond(...parseNodePair(words)),
  unbond: (world, words) => world.unbond(...parseNodePair(words)),
  persist: (world, words) => {
    const count = words.lastIf((word) => word === 'all' || /^\d+$/.test(word));
    for (const name of words.rest()) {
      const node = world.alive(name);
      const writes = count === 'all' ? node.disk.pending.length : toNumber(count ?? '1');
      for (let i = 0; i < writes; i++) world.persist(node);
    }
  },
  disk: (world, words) => {
    const node = world.alive(words.next('a node'));
    const state = words.next('what it is');
    const set = DISK_COMMANDS[state];
    if (set === undefined)
      throw new Error(`a disk is ${Object.keys(DISK_COMMANDS).join(', ')}, not ${state}`);
    set(world, node);
  },
  propose: (world, words) => {
    const node = world.alive(words.next('a node'));
    world.sendInput(node, { type: 'propose', drafts: words.rest().map(draft) });
  },
  fill: (world, words) => {
    const node = world.alive(words.next('a node'));
    const count = words.number('how many');
    const bytes = toNumber(words.option('bytes') ?? '8');
    for (let i = 1; i <= count; i++) {
      world.sendInput(node, { type: 'propose', drafts: [draft(`fill ${i}`.padEnd(bytes, '.'))] });
    }
  },
  read: (world, words) => {
    const node = world.alive(words.next('a node'));
    node.reads += 1;
    world.sendInput(node, { type: 'read', id: node.reads });
  },
  serve: (world, words) => world.answerLogRead(world.alive(words.next('a node'))),
  stabilize: (world, words) => world.stabilize(namedNodesOrAll(world, words)),
  crash: (world, words) => {
    world.crash(world.alive(words.next('a node')), toNumber(words.option('landed') ?? '0'));
  },
  rot: (world, words) => {
    const node = world.node(words.next('a node'));
    if (node.alive) throw new Error(`${node.name} is up: a disk is found damaged when it is opened`);
    node.disk.loseLastWrite(words.number('how many entries'));
  },
  restart: (world, words) => {
    const node = world.node(words.next('a node'));
    if (node.alive) throw new Error(`${node.name} is up`);
    world.restart(node);
    traceAllStatuses(world);
  },
  session: (world, words) => {
    const node = world.alive(words.next('a node'));
    const what = words.next('what it asks');
    const ask = SESSION_COMMANDS[what];
    if (ask === undefined)
      throw new Error(`sessions ask to ${Object.keys(SESSION_COMMANDS).join(', ')}, not ${what}`);
    const sessionNumber = words.option('number') ?? `${node.engine.session?.sessionNumber ?? 0}`;
    world.sendInput(node, ask(world, words, toNumber(sessionNumber), node));
  },
  /** `checkpoint a 7.2` stores a complete, agreed checkpoint on node a. */
  checkpoint: (world, words) => {
    const node = world.alive(words.next('a node'));
    node.disk.anchor = parseAnchor(words);
    world.sendInput(node, { type: 'anchor', anchor: node.disk.anchor });
  },
  prune: (world, words) => {
    const node = world.alive(words.next('a node'));
    world.sendInput(node, { type: 'prune', through: words.number('an index') as Index });
    node.disk.prune(node.engine.base.index);
    world.trace.record(`${node.name} has a log from ${node.engine.base.index + 1}`);
  },
  repair: (world, words) => {
    const node = world.alive(words.next('a node'));
    world.sendInput(node, { type: 'repair', anchor: parseAnchor(words) });
  },
  /**
   * `change a add=d promote=b,c remove=c` requests a single membership change, whose steps are ordered by
   * kind of option.
   */
  change: (world, words) => {
    const node = world.alive(words.next('a node'));
    const force = words.option('force') === 'yes';
    const changes: MemberChange[] = [];
    const preference = (words.option('as') ?? 'normal') as Preference;
    const names = (kind: string): string[] => words.option(kind)?.split(',') ?? [];
    for (const name of names('add')) {
      changes.push({ type: 'add', member: { ...member(name), preference } });
    }
    for (const name of names('promote')) changes.push({ type: 'promote', node: name });
    for (const name of names('demote')) changes.push({ type: 'demote', node: name });
    for (const name of names('remove')) changes.push({ type: 'remove', node: key(name) });
    world.sendInput(node, { type: 'change', changes, force });
  },
  transfer: (world, words) => {
    const node = world.alive(words.next('a node'));
    const [to] = words.rest();
    world.sendInput(node, { type: 'transfer', to: to === undefined ? null : key(to) });
  },
  'step-down': (world, words) => {
    const node = world.alive(words.next('a node'));
    const reason = words.next('a reason');
    world.sendInput(node, { type: 'step-down', reason, lasting: words.option('lasting') === 'yes' });
  },
  /** Delivers an append that no node sent. */
  forge: (world, words) => {
    const [from, to] = parseNodePair(words);
    const term = toNumber(words.option('term') ?? '');
    const prev = toCursor(words.option('prev') ?? '');
    const terms = words.option('terms')?.split(',').map(toNumber) ?? [];
    world.deliver(from, to, append(term, prev, terms, toNumber(words.option('commit') ?? '0')));
  },
  status: (world, words) => {
    const all = [...world.nodes.values()];
    for (const name of namedNodesOrAll(world, words)) world.trace.record(status(world.node(name), all));
  },
  log: (world, words) => {
    for (const name of namedNodesOrAll(world, words)) {
      world.trace.record(`${name}: ${describeEntries(world.node(name).disk.visible)}`);
    }
  },
};

const QUORUM_TABLE_COMMANDS: Readonly<Record<string, (command: Command) => readonly string[]>> = {
  committed: showCommitIndex,
  vote: showVoteOutcome,
};
