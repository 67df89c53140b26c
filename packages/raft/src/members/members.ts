import {
  type ClusterId,
  type Index,
  type Member,
  SmaltiError,
  type Transport,
  toIncarnation,
  toPeerId,
} from '@smalti/core';
import { isAddress, MAX_ADDRESS_BYTES, membersOf } from '@smalti/core/internal';
import { MAX_MEMBER_CHANGES } from '@smalti/wire/internal';
import type { AdminOperation, AdminOperationOptions, AuditCallback } from '../api/admin-operations.ts';
import type { ChangeOptions, LeaveOptions, Members, NewMember } from '../api/members.ts';
import type { CallOptions } from '../api/options.ts';
import { checkCallOptions } from '../api/wait-for.ts';
import type { GroupContext } from '../context/context.ts';
import type { MemberChange } from '../engine/membership/membership.ts';
import type { MemberRequests } from './member-requests.ts';
import { describeChanges, runAudited } from './run-audited.ts';
import { checkVoterCount } from './voter-count.ts';

/** The operations of {@link Members} that take more than one request. */
export interface MemberLifecycle {
  leave(options: LeaveOptions): Promise<void>;
  init(options: CallOptions): Promise<ClusterId>;
}

/** Implements {@link Members} with requests to the leader. */
export class GroupMembers implements Members {
  readonly #requests: MemberRequests;
  readonly #context: Pick<GroupContext, 'consensus'>;
  readonly #transport: Pick<Transport, 'isPlace'>;
  readonly #refusalError: () => SmaltiError | null;
  readonly #audit: AuditCallback;
  readonly #lifecycle: MemberLifecycle;

  constructor(
    requests: MemberRequests,
    context: Pick<GroupContext, 'consensus'>,
    transport: Pick<Transport, 'isPlace'>,
    refusal: () => SmaltiError | null,
    audit: AuditCallback,
    lifecycle: MemberLifecycle,
  ) {
    this.#lifecycle = lifecycle;
    this.#requests = requests;
    this.#context = context;
    this.#transport = transport;
    this.#refusalError = refusal;
    this.#audit = audit;
  }

  list(): readonly Member[] {
    return membersOf(this.#context.consensus.configuration);
  }

  async add(member: NewMember, options?: ChangeOptions): Promise<Index> {
    return this.change([{ type: 'add', member: parseNewMember(member, this.#transport) }], options);
  }

  async promote(node: string, options?: ChangeOptions): Promise<Index> {
    return this.change([{ type: 'promote', node }], options);
  }

  async demote(node: string, options?: ChangeOptions): Promise<Index> {
    return this.change([{ type: 'demote', node }], options);
  }

  async remove(node: string, options?: ChangeOptions): Promise<Index> {
    return this.change([{ type: 'remove', node }], options);
  }

  async change(changes: readonly MemberChange[], options: ChangeOptions = {}): Promise<Index> {
    if (!Array.isArray(changes) || !Array.from(changes).every(isChange)) {
      const text = `invalid change of the members: expected an array of { type: 'add', member } or { type, node }, where node is a string and type one of ${NODE_CHANGES.join(', ')}`;
      throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
    }
    return this.#runAdminOperation('members', describeChanges(changes), options, () =>
      this.#requestChanges(changes, options),
    );
  }

  async transfer(to?: string, options: AdminOperationOptions = {}): Promise<void> {
    return this.#runAdminOperation(
      'transfer',
      `transfer to ${to ?? 'the most up-to-date voter'}`,
      options,
      async () => {
        if (to !== undefined) checkName(to);
        await this.#requests.ask({ type: 'transfer', to: to ?? null }, options);
      },
    );
  }

  async setVoters(count: number, options: AdminOperationOptions = {}): Promise<Index> {
    return this.#runAdminOperation('members', `set the voters to ${count}`, options, () => {
      checkVoterCount(count);
      return this.#requests.ask({ type: 'set-voters', count }, options);
    });
  }

  async leave(options: LeaveOptions = {}): Promise<void> {
    return this.#runAdminOperation('members', 'leave', options, () => this.#lifecycle.leave(options));
  }

  async init(options: AdminOperationOptions = {}): Promise<ClusterId> {
    return this.#runAdminOperation('members', 'init', options, () => this.#lifecycle.init(options));
  }

  #runAdminOperation<T>(
    order: AdminOperation['order'],
    detail: string,
    options: AdminOperationOptions,
    work: () => Promise<T>,
  ): Promise<T> {
    return runAudited(this.#audit, { order, detail, by: options?.by }, async () => {
      const refusal = this.#refusalError();
      if (refusal !== null) throw refusal;
      checkCallOptions(options, 'not-applied');
      checkOptionTypes(options);
      return work();
    });
  }

  async #requestChanges(changes: readonly MemberChange[], options: ChangeOptions): Promise<Index> {
    if (changes.length > MAX_MEMBER_CHANGES) {
      const text = `${changes.length} changes at once, at most ${MAX_MEMBER_CHANGES} are allowed`;
      throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
    }
    const parsed = changes.map((change) => {
      if (change.type === 'add') return { ...change, member: parseNewMember(change.member, this.#transport) };
      checkName(change.node);
      return change;
    });
    return this.#requests.ask({ type: 'change', changes: parsed, force: options.force ?? false }, options);
  }
}

/**
 * Returns true if a member may be listed at this address. An empty address marks a node that cannot be
 * dialled.
 */
export function isListableAddress(transport: Pick<Transport, 'isPlace'>, address: string): boolean {
  return address === '' || (transport.isPlace?.(address) ?? true);
}

/** @throws SmaltiError `BAD_OPTION` if `node` is not a valid id or `id@incarnation`. */
function checkName(node: string): void {
  try {
    if (typeof node !== 'string')
      throw new TypeError('a node must be named by a string: ID or ID@INCARNATION');
    const [id = '', incarnation] = node.split('@');
    toPeerId(id);
    if (incarnation !== undefined) toIncarnation(incarnation);
  } catch (error) {
    throw new SmaltiError('BAD_OPTION', (error as Error).message, { outcome: 'not-applied', cause: error });
  }
}

/**
 * A wrong `drain` would fail only after the node has given up its vote, and `force: 'false'` would force.
 * @throws SmaltiError `BAD_OPTION`.
 */
function checkOptionTypes(options: LeaveOptions): void {
  for (const [option, type] of Object.entries({ by: 'string', force: 'boolean', drain: 'function' })) {
    const value: unknown = Reflect.get(options, option);
    if (value == null || typeof value === type) continue;
    const text = `invalid option ${option}: must be a ${type}, but its type is ${typeof value}`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', details: { option } });
  }
}

/** The required fields of a new member. */
const MEMBER_FIELDS = {
  id: "the node's id",
  incarnation:
    "the incarnation that the node's status shows. A node that is started with the option join adds itself",
  address: 'the address at which peers reach the node',
};

/** @throws SmaltiError `BAD_OPTION` if the member is invalid. */
function parseNewMember(member: NewMember, transport: Pick<Transport, 'isPlace'>): Member {
  try {
    for (const [field, meaning] of Object.entries(MEMBER_FIELDS)) {
      const value: unknown = Reflect.get(Object(member), field);
      if (typeof value === 'string') continue;
      const problem = value === undefined ? 'is missing' : 'must be a string';
      throw new RangeError(`its ${field} ${problem}: pass { id, incarnation, address }, with ${meaning}`);
    }
    const { address, preference = 'normal' } = member;
    if (!isAddress(address)) throw new RangeError(`an address must have at most ${MAX_ADDRESS_BYTES} bytes`);
    if (!isListableAddress(transport, address)) {
      throw new RangeError(`${address} is a wildcard address: give an address that peers can reach`);
    }
    if (!['normal', 'reluctant', 'observer'].includes(preference)) {
      throw new RangeError(`invalid preference ${preference}: must be normal, reluctant or observer`);
    }
    return { id: toPeerId(member.id), incarnation: toIncarnation(member.incarnation), address, preference };
  } catch (error) {
    throw new SmaltiError('BAD_OPTION', `cannot add the node: ${(error as Error).message}`, {
      outcome: 'not-applied',
      cause: error,
    });
  }
}

const NODE_CHANGES = ['promote', 'demote', 'remove'];

function isChange(change: MemberChange | undefined): boolean {
  if (change?.type === 'add') return typeof change.member === 'object' && change.member !== null;
  return change != null && NODE_CHANGES.includes(change.type) && typeof change.node === 'string';
}
