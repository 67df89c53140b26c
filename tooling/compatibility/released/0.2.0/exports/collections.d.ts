import {
  Clock,
  Codec,
  Cursor,
  Logger,
  OptionNames,
  Random,
  Snapshot,
  SnapshotItem,
  SnapshotStateMachine,
} from '@smalti/core';
export {
  Collections,
  DeadJobs,
  Held,
  Job,
  KvCapture,
  KvMachine,
  Lock,
  MAX_HASH,
  MemberScan,
  MemberScans,
  ReplicatedCell,
  ReplicatedMap,
  ReplicatedOnce,
  ReplicatedPriorityQueue,
  ReplicatedSet,
  ReplicatedVec,
  WorkQueue,
  conditionBytes,
  expiryOf,
  kvCommands,
  kvQueries,
  kvResults,
  needsMemory,
  needsVersion,
  parseInteger,
  textOf,
  type CallOptions,
  type CellChange,
  type CellOptions,
  type Change,
  type Changed,
  type Changes,
  type Cleared,
  type CloseOptions,
  type Condition,
  type DeadJob,
  type ElectOptions,
  type EntryOptions,
  type Exchanged,
  type Holder,
  type InTransaction,
  type KeyspaceClient,
  type KvCommand,
  type KvCondition,
  type KvContext,
  type KvExpireIf,
  type KvInteger,
  type KvItem,
  type KvJob,
  type KvPlainCommand,
  type KvQuery,
  type KvResult,
  type KvScored,
  type KvSetIf,
  type KvStep,
  type KvTransaction,
  type Lagged,
  type Lead,
  type LockOptions,
  type MapChange,
  type Name,
  type Placed,
  type PutOptions,
  type QueueChange,
  type QueueEntry,
  type QueueOptions,
  type ReadConsistency,
  type ReadOptions,
  type RetryOptions,
  type Schema,
  type Seen,
  type SetChange,
  type Taken,
  type Transacted,
  type Transaction,
  type TransactionOptions,
  type TransactionWork,
  type ValueOptions,
  type VecChange,
  type WatchOptions,
  type Work,
  type WorkOptions,
  type WorkQueueOptions,
};

declare class Block {
    #private;
    readonly era: Era;
    constructor(era: Era, room?: number, other?: Block | null);
    copy(era: Era, turn: number, allowance: number): Block;
    own(): void;
    get size(): number;
    get bytes(): number;
    get room(): number;
    get isFull(): boolean;
    find(key: string): number;
    keyAt(i: number): string;
    itemAt(i: number): KvItem;
    expiryAt(i: number): KvInteger | null;
    lengthAt(i: number): number;
    addItems(first: number, last: number, found: SnapshotItem[]): void;
    insert(i: number, key: string, item: KvItem): void;
    isBefore(key: Uint8Array): boolean;
    append(key: Uint8Array, value: Uint8Array): void;
    replace(i: number, item: KvItem): void;
    remove(i: number): void;
    part(from: number, to: number, era: Era, room?: number): Block;
    get isSmall(): boolean;
    takes(next: Block): boolean;
    joined(next: Block, era: Era): Block;
}

interface CallOptions {
    readonly signal?: AbortSignal;
    readonly timeoutMs?: number;
}

type CellChange<V> = CellWritten<V> | Cleared | Lagged<V>;

interface CellOptions extends CallOptions {
    readonly ttlMs?: number;
}

interface CellWritten<V> {
    readonly type: 'set';
    readonly at: number;
    readonly value: V;
}

interface Change {
    readonly place: number;
    readonly index: number;
    readonly member: string | null;
    readonly type: Type | 'string' | null;
    readonly item: KvItem | null;
}

interface ChangeLimits {
    readonly records: number;
    readonly bytes: number;
}

interface Changed {
    readonly at: number;
    readonly changed: boolean;
}

declare class Changes {
    #private;
    constructor(now: () => number, holds: (key: string, type: Type) => boolean, limits?: ChangeLimits);
    get place(): number;
    placeAfter(index: number): number | null;
    next(key: string, place: number, newest?: boolean): Change | 'lost' | null;
    keepsAllAfter(place: number): boolean;
    stateOf(key: string): object;
    follow(key: string, wake: () => void): () => void;
    wait(keys: readonly string[], type: Type, wake: () => void): () => void;
    add(key: string, member: string | null, item: KvItem | null, type?: Change['type']): void;
    hold(): void;
    release(counts: boolean): void;
    replaced(): void;
}

declare class Claim {
    #private;
    readonly client: KeyspaceClient;
    readonly terms: Terms;
    readonly holder: string;
    constructor(client: KeyspaceClient, terms: Terms);
    ask(call: CallOptions): Promise<Permit | number>;
    renew(call: CallOptions): Promise<number | null>;
    release(): Promise<void>;
}

interface Cleared {
    readonly type: 'clear';
    readonly at: number;
}

interface CloseOptions {
    readonly timeoutMs?: number;
}

interface Collection {
    readonly type: Type;
    readonly revision: number;
    readonly at: KvInteger | null;
    readonly entries: string | Tree;
    readonly order: Tree | null;
    readonly size: number;
    readonly bytes: number;
    readonly nextExpiry: KvInteger | null;
}

declare class Collections {
    #private;
    constructor(client: KeyspaceClient);
    map<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedMap<V>;
    cell<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedCell<V>;
    once<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedOnce<V>;
    set<T = string>(name: Name, options?: ValueOptions<T>): ReplicatedSet<T>;
    vec<V = unknown>(name: Name, options?: ValueOptions<V>): ReplicatedVec<V>;
    priorityQueue<V = unknown>(name: Name, options?: QueueOptions<V>): ReplicatedPriorityQueue<V>;
    queue<V = unknown>(name: Name, options?: WorkQueueOptions<V>): WorkQueue<V>;
    transaction(work: TransactionWork, options?: TransactionOptions): Promise<Transacted>;
    lock(name: Name, options?: LockOptions): Lock;
    elect(name: Name, lead: Lead, options?: ElectOptions): Promise<void>;
    reaches(at: number, options?: CallOptions): Promise<void>;
    close(options?: CloseOptions): Promise<void>;
}

type Condition = KvCondition;

interface Content extends Entries {
    readonly order: Entries;
    readonly nextExpiry: KvInteger | null;
}

interface Database {
    readonly time: number;
    readonly index: number;
    read(key: string, type: Type, look: (found: Content | null) => KvResult): KvResult;
    change(key: string, type: Type, work: (draft: Draft) => KvResult): KvResult;
    text(key: string, look: (found: KvItem | undefined) => KvResult): KvResult;
    put(key: string, value: string, at: KvInteger | null): void;
    remove(key: string): boolean;
    expire(key: string, at: KvInteger | null): void;
    rename(from: string, to: string): KvResult | null;
    copy(from: string, to: string): KvResult | null;
    typeOf(key: string): Type | 'string' | null;
    readonly system: Database;
    mayAnswer(values: number, bytes: number): boolean;
    mayLook(entries: number): boolean;
}

interface DeadJob<V> {
    readonly id: string;
    readonly value: V | undefined;
    readonly attempts: number;
    readonly reason: string;
    readonly diedAt: Date;
}

declare class DeadJobs<V> {
    #private;
    constructor(at: StoredKey, values: Values<V>);
    size(options?: ReadOptions): Promise<number>;
    values(options?: ReadOptions): AsyncIterableIterator<DeadJob<V>>;
    [Symbol.asyncIterator](): AsyncIterableIterator<DeadJob<V>>;
    putBack(ids: string | readonly string[], options?: CallOptions): Promise<Changed>;
    remove(ids: string | readonly string[], options?: CallOptions): Promise<Changed>;
}

interface Deadline {
    readonly at: KvInteger;
    readonly key: string;
}

type DeadlineSet = OrderedTree<Deadline, undefined>;

interface Draft extends Content {
    set(member: string, item: KvItem): boolean;
    delete(member: string): boolean;
    refill(all: Iterable<Entry>): void;
}

interface ElectOptions extends Omit<LockOptions, 'permits'> {
    readonly signal?: AbortSignal;
}

interface Entries {
    readonly size: number;
    get(member: string): KvItem | undefined;
    at(rank: number): Entry | undefined;
    rank(member: string): number;
    walk(rank?: number, backwards?: boolean): IterableIterator<Entry>;
}

interface EntriesOptions extends ReadOptions {
    readonly order?: 'up' | 'down';
}

type Entry = readonly [member: string, item: KvItem];

interface EntryOptions extends CallOptions {
    readonly ttlMs?: number;
    readonly if?: 'absent' | 'present';
}

declare class Era {
}

interface ExchangeOptions extends CallOptions {
    readonly priority?: number;
}

interface Exchanged<V> {
    readonly at: number;
    readonly exchanged: boolean;
    readonly current: V | undefined;
}

interface ExpiringValue {
    readonly value: string;
    readonly at: KvInteger;
}

interface Field<T> {
    bytes(value: T): number;
    write(writer: Latin1Writer, value: T): void;
    read(reader: Latin1Reader): T;
}

type Fields = Readonly<Record<string, Field<unknown>>>;

type FirstCommand = {
    readonly op: 'set';
    readonly key: string;
    readonly value: string;
    readonly when: KvSetIf;
    readonly expiry: KvInteger | 'keep' | 'never';
    readonly get: boolean;
}
 | {
    readonly op: 'mset';
    readonly items: readonly (readonly [key: string, value: string])[];
}
 | {
    readonly op: 'del';
    readonly keys: readonly string[];
}
 | {
    readonly op: 'incrby';
    readonly key: string;
    readonly delta: KvInteger;
}
 | {
    readonly op: 'append';
    readonly key: string;
    readonly value: string;
}
 | {
    readonly op: 'expire';
    readonly key: string;
    readonly in: KvInteger;
    readonly when: KvExpireIf;
}
 | {
    readonly op: 'persist';
    readonly key: string;
} | {
    readonly op: 'flushall';
}
 | {
    readonly op: 'getdel';
    readonly key: string;
}
 | {
    readonly op: 'expireat';
    readonly key: string;
    readonly at: KvInteger;
    readonly when: KvExpireIf;
};

type FirstQuery = {
    readonly op: 'get';
    readonly key: string;
} | {
    readonly op: 'mget';
    readonly keys: readonly string[];
} | {
    readonly op: 'strlen';
    readonly key: string;
}
 | {
    readonly op: 'exists';
    readonly keys: readonly string[];
} | {
    readonly op: 'dbsize';
}
 | {
    readonly op: 'expiry';
    readonly key: string;
}
 | {
    readonly op: 'scan';
    readonly after: string | null;
    readonly count: number;
};

declare class Held implements AsyncDisposable {
    #private;
    readonly token: number;
    readonly signal: AbortSignal;
    readonly held: KvCondition;
    constructor(claim: Claim, { token, until }: Permit, leaving: AbortSignal, caller: AbortSignal | undefined);
    check(): void;
    release(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}

interface Holder {
    readonly token: number;
    readonly note: string;
}

type InTransaction<C> = {
    readonly [Name in Exclude<keyof C, Unfit>]: Name extends Write ? C[Name] extends (...given: infer Given) => unknown ? (...given: Given) => void : never : C[Name];
};

declare class ItemReader {
    #private;
    constructor(blocks: Iterator<readonly [key: string, block: Block], undefined>, skipped: number);
    get at(): number;
    read(most: number, found: SnapshotItem[]): void;
}

declare class Job<V> {
    #private;
    readonly id: string;
    readonly attempt: number;
    readonly held: Condition;
    constructor(at: StoredKey, terms: JobTerms, job: KvJob, began: number, decode: () => V);
    get value(): V;
    get signal(): AbortSignal;
    get ended(): boolean;
    get lost(): boolean;
    done(options?: CallOptions): Promise<void>;
    retry(delayMs?: number, options?: RetryOptions): Promise<void>;
    extend(options?: CallOptions): Promise<void>;
    giveBack(): Promise<void>;
    get ending(): KvPlainCommand;
    endedElsewhere(): void;
}

interface JobTerms {
    readonly leaseMs: number;
    readonly attempts: number;
}

interface KeyspaceClient {
    execute(command: KvCommand, options?: CallOptions): Promise<Placed>;
    query(query: KvQuery, consistency: ReadConsistency, options?: CallOptions): Promise<Placed>;
    peek(query: KvQuery): KvResult;
    conditionOn(key: string, member?: string): KvCondition;
    holds(condition: KvCondition): boolean;
    readonly changes: Changes;
    readonly systemChanges: Changes;
    readonly clock: Clock;
    readonly random: Random;
    readonly ended: AbortSignal;
    readonly logger: Logger;
    time(): number | null;
    applied(): number;
    reaches(at: number, options?: CallOptions): Promise<unknown>;
}

declare class KvCapture {
    readonly items: OrderedMap;
    readonly time: number;
    readonly collections: Shelf;
    readonly system: Shelf;
    constructor(items: OrderedMap, time: number, collections?: Shelf, system?: Shelf);
    release(): void;
    entries(): IterableIterator<[string, string]>;
    holds(item: KvItem): boolean;
    keys(): IterableIterator<string>;
    collection(key: string): {
        readonly type: Type;
        readonly content: Content;
    } | null;
    collectionItems(): IterableIterator<SnapshotItem>;
}

type KvCommand = KvPlainCommand | KvTransaction;

type KvCondition = StringCondition
 | {
    readonly key: string;
    readonly revision: number;
    readonly size: number;
}
 | {
    readonly key: string;
    readonly member: string;
    readonly held: string | null;
}
 | {
    readonly key: string;
    readonly member: string;
    readonly token: number;
};

interface KvContext {
    readonly time: number;
    readonly at?: {
        readonly index: number;
    };
}

type KvExpireIf = 'always' | 'nx' | 'xx' | 'gt' | 'lt' | 'xx-gt' | 'xx-lt';

type KvInteger = number | bigint;

type KvItem = string | ExpiringValue;

interface KvJob {
    readonly id: string;
    readonly token: number;
    readonly attempt: number;
    readonly value: string;
}

declare class KvMachine implements SnapshotStateMachine<KvCommand, KvQuery, KvResult> {
    #private;
    readonly descriptor: Readonly<{
        readonly name: '@smalti/node-cluster';
        readonly version: '0.1.0';
        readonly contract: 'state-machine';
        readonly contractVersion: 1;
    }>;
    readonly signature = "smalti/kv/2";
    readonly version = 3;
    readonly commands: Codec<KvCommand>;
    readonly queries: Codec<KvQuery>;
    readonly results: Codec<KvResult>;
    readonly freshResults = true;
    get time(): number;
    get size(): number;
    get memory(): number;
    get expiring(): number;
    get changes(): Changes;
    get systemChanges(): Changes;
    apply(command: KvCommand, context: KvContext): KvResult;
    tick({ time, at }: KvContext): void;
    nextDeadline(): number | null;
    query(query: KvQuery): KvResult;
    conditionOn(key: string, member?: string): KvCondition;
    holds(condition: KvCondition): boolean;
    prepareScan(most: number): boolean;
    scan(from: number, count: number): ScanPage;
    allowHeap(bytes: number): void;
    capture(): KvCapture;
    createSnapshot(): Snapshot;
    emptySnapshot(version: number): Snapshot;
    installSnapshot(snapshot: Snapshot): void;
}

type KvPlainCommand = FirstCommand | NewCommand;

type KvQuery = FirstQuery | NewQuery;

type KvResult = {
    readonly kind: 'ok';
} | {
    readonly kind: 'value';
    readonly value: string | null;
} | {
    readonly kind: 'values';
    readonly values: readonly (string | null)[];
} | {
    readonly kind: 'integer';
    readonly value: KvInteger;
}
 | {
    readonly kind: 'expiry';
    readonly at: KvInteger | null;
    readonly time: number;
}
 | {
    readonly kind: 'results';
    readonly results: readonly KvResult[];
}
 | {
    readonly kind: 'page';
    readonly keys: readonly string[];
    readonly next: string | null;
}
 | {
    readonly kind: 'error';
    readonly message: string;
}
 | {
    readonly kind: 'float';
    readonly value: number;
}
 | {
    readonly kind: 'scored';
    readonly key: string | null;
    readonly members: readonly (KvScored | null)[];
}
 | {
    readonly kind: 'jobs';
    readonly jobs: readonly KvJob[];
};

interface KvScored {
    readonly member: string;
    readonly score: number;
    readonly value: string | null;
}

type KvSetIf = 'always' | 'nx' | 'xx';

type KvStep = KvPlainCommand | Exclude<KvQuery, {
    readonly op: 'scan';
}>;

interface KvTransaction {
    readonly op: 'transaction';
    readonly conditions: readonly KvCondition[];
    readonly steps: readonly KvStep[];
    readonly whole?: true;
}

interface Lagged<State> {
    readonly type: 'lagged';
    readonly at: number;
    readonly state: State;
}

declare class Latin1Reader {
    #private;
    constructor(bytes: Uint8Array);
    get remaining(): number;
    u8(): number;
    varint(): number;
    i64(): bigint;
    f64(): number;
    raw(length: number): string;
    field(): string;
    part(length?: number): Uint8Array;
    get next(): number;
    within<T>(length: number, read: (reader: this) => T): T;
    rest(): string;
    end(): void;
}

declare class Latin1Writer {
    #private;
    constructor(length: number);
    u8(value: number): this;
    varint(value: number): this;
    i64(value: bigint): this;
    f64(value: number): this;
    raw(text: string): this;
    field(text: string): this;
    part(bytes: Uint8Array): this;
    finish(): Uint8Array;
}

type Lead = (held: Held) => void | Promise<void>;

declare class Lines {
    #private;
    has(key: string): boolean;
    join(key: string): PlaceInLine;
}

declare class Lock {
    #private;
    constructor(client: KeyspaceClient, terms: Terms, lines: Lines, underWay: UnderWay);
    acquire(options?: CallOptions): Promise<Held>;
    tryAcquire(options?: CallOptions): Promise<Held | undefined>;
    run<T>(work: (held: Held) => T | Promise<T>, options?: CallOptions): Promise<T>;
    holders(options?: ReadOptions): Promise<Holder[]>;
}

interface LockOptions {
    readonly ttlMs?: number;
    readonly permits?: number;
    readonly note?: string;
}

declare const MAX_HASH: number;

type MapChange<V> = MapEntryChange<V> | Cleared | Lagged<ReadonlyMap<string, V>>;

type MapEntryChange<V> = {
    readonly type: 'set';
    readonly at: number;
    readonly key: string;
    readonly value: V;
} | {
    readonly type: 'delete';
    readonly at: number;
    readonly key: string;
};

type MapOf<Value> = OrderedTree<string, Value>;

declare class MemberScan {
    #private;
    readonly revision: number;
    usedAt: number;
    constructor(machine: KvMachine, key: string, type: Type, revision: number);
    grow(most: number): boolean;
    page(from: number, count: number, maxBytes: number): ScanPage;
}

declare class MemberScans {
    #private;
    constructor(machine: KvMachine);
    open(key: string, type: Type, begins: boolean): MemberScan;
    close(key: string): void;
}

type Name = string | Uint8Array;

type NewCommand = Sent<(typeof commands)[number]>;

type NewQuery = Sent<(typeof queries)[number]>;

interface Open {
    readonly min: boolean;
    readonly max: boolean;
}

declare class OpenCollection implements Draft {
    #private;
    changed: (readonly [string, KvItem | null])[] | null;
    readonly type: Type;
    constructor(type: Type, found: Collection | null, time: number, era: object);
    get written(): boolean;
    get size(): number;
    get order(): Entries;
    get nextExpiry(): KvInteger | null;
    get(member: string): KvItem | undefined;
    at(rank: number): Entry | undefined;
    rank(member: string): number;
    walk(rank?: number, backwards?: boolean): IterableIterator<Entry>;
    set(member: string, item: KvItem): boolean;
    delete(member: string): boolean;
    refill(all: Iterable<Entry>): void;
    removeDue(most: number): number;
    close(revision: number, at: KvInteger | null): Collection | null;
}

interface Operation<Op extends string, F extends Fields> {
    readonly op: Op;
    readonly number: number;
    readonly grows?: true;
    readonly step?: false;
    readonly fields: F;
    run(database: Database, operation: ValuesOf<F>): KvResult;
}

interface Order<K> {
    upTo(keys: readonly K[], size: number, key: K): number;
    isBefore(a: K, b: K): boolean;
    same(a: K, b: K): boolean;
}

type OrderedMap = PackedMap;

declare class OrderedTree<K, V> {
    #private;
    constructor(order: Order<K>, era?: Era);
    get size(): number;
    get root(): TreeNode<K, unknown>;
    get height(): number;
    get changes(): number;
    of(era: Era): OrderedTree<K, V>;
    clone(): OrderedTree<K, V>;
    get(key: K): V | undefined;
    set(key: K, value: V): V | undefined;
    append(key: K, value: V): boolean;
    delete(key: K): V | undefined;
    at(index: number): [key: K, value: V] | undefined;
    rankOf(key: K): number;
    minKey(): K | undefined;
    entries(from?: K, backwards?: boolean): IterableIterator<[key: K, value: V]>;
    keys(from?: K): IterableIterator<K>;
    seek(key: K | undefined, back: boolean, past: boolean): Place<K, V>;
}

declare class PackedMap {
    #private;
    constructor(blocks?: OrderedTree<string, Block>);
    get size(): number;
    get memory(): number;
    clone(): PackedMap;
    release(): void;
    get(key: string): KvItem | undefined;
    expiry(key: string): KvInteger | null | undefined;
    set(key: string, item: KvItem, spareHeap?: number): KvInteger | null | undefined;
    delete(key: string): KvInteger | null | undefined;
    append({ key, value }: SnapshotItem): boolean;
    entries(from?: string): IterableIterator<[key: string, item: KvItem]>;
    keys(from?: string): IterableIterator<string>;
    reader(skipped?: number): ItemReader;
}

interface Permit {
    readonly token: number;
    readonly until: number;
}

interface Place<K, V> {
    readonly leaf: TreeNode<K, V>;
    readonly at: number;
    readonly edge: K | undefined;
}

interface PlaceInLine {
    readonly first: Promise<void>;
    readonly leave: () => void;
}

interface Placed {
    readonly result: KvResult;
    readonly at: Cursor;
}

interface PutOptions extends CallOptions {
    readonly delayMs?: number;
}

type QueueChange<V> = QueueEntryChange<V> | Cleared | Lagged<readonly QueueEntry<V>[]>;

interface QueueEntry<V> {
    readonly key: string;
    readonly priority: number;
    readonly value: V;
}

type QueueEntryChange<V> = {
    readonly type: 'set';
    readonly at: number;
    readonly entry: QueueEntry<V>;
} | {
    readonly type: 'delete';
    readonly at: number;
    readonly key: string;
};

interface QueueOptions<V> extends ValueOptions<V> {
    readonly capacity?: number;
}

type Range =
{
    readonly by: 'rank';
    readonly from: KvInteger;
    readonly to: KvInteger;
} | {
    readonly by: 'score';
    readonly min: number;
    readonly max: number;
    readonly open: Open;
}
 | {
    readonly by: 'lex';
    readonly min: string | null;
    readonly max: string | null;
    readonly open: Open;
};

type ReadConsistency = 'strong' | 'weak' | {
    readonly maxAgeMs: number;
};

interface ReadOptions extends CallOptions {
    readonly consistency?: ReadConsistency;
}

declare class ReplicatedCell<V> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>);
    set(value: V, options?: CellOptions): Promise<Changed>;
    clear(options?: CallOptions): Promise<Changed>;
    compareExchange(expected: V | undefined, next: V | undefined, options?: CallOptions): Promise<Exchanged<V>>;
    see(options?: ReadOptions): Promise<Seen<V>>;
    unchanged(options?: ReadOptions): Promise<Condition>;
    watch(options?: WatchOptions): AsyncIterableIterator<CellChange<V>>;
    get(options?: ReadOptions): Promise<V | undefined>;
    peek(): V | undefined;
}

declare class ReplicatedMap<V> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>);
    set(key: Name, value: V, options?: EntryOptions): Promise<Changed>;
    extend(entries: Iterable<readonly [Name, V]>, options?: EntryOptions): Promise<Changed>;
    delete(keys: Name | readonly Name[], options?: CallOptions): Promise<Changed>;
    clear(options?: CallOptions): Promise<Changed>;
    compareExchange(key: Name, expected: V | undefined, next: V | undefined, options?: CallOptions): Promise<Exchanged<V>>;
    see(key: Name, options?: ReadOptions): Promise<Seen<V>>;
    unchanged(options?: ReadOptions): Promise<Condition>;
    get(key: Name, options?: ReadOptions): Promise<V | undefined>;
    peek(key: Name): V | undefined;
    has(key: Name, options?: ReadOptions): Promise<boolean>;
    size(options?: ReadOptions): Promise<number>;
    entries(options?: ReadOptions): AsyncIterableIterator<[string, V]>;
    [Symbol.asyncIterator](): AsyncIterableIterator<[string, V]>;
    watch(options?: WatchOptions): AsyncIterableIterator<MapChange<V>>;
}

declare class ReplicatedOnce<V> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>);
    set(value: V, options?: CallOptions): Promise<Exchanged<V>>;
    get(options?: ReadOptions): Promise<V | undefined>;
    peek(): V | undefined;
    wait(options?: CallOptions): Promise<V>;
}

declare class ReplicatedPriorityQueue<V> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: QueueOptions<V>);
    set(key: Name, priority: number, value: V, options?: CallOptions): Promise<Changed>;
    extend(entries: Iterable<{
        readonly key: Name;
        readonly priority: number;
        readonly value: V;
    }>, options?: CallOptions): Promise<Changed>;
    updatePriority(key: Name, priority: number, options?: CallOptions): Promise<Changed>;
    updateValue(key: Name, value: V, options?: CallOptions): Promise<Changed>;
    compareExchange(key: Name, expected: V | undefined, next: V | undefined, options?: ExchangeOptions): Promise<Exchanged<V>>;
    delete(keys: Name | readonly Name[], options?: CallOptions): Promise<Changed>;
    deleteRange(min: number, max: number, options?: CallOptions): Promise<Changed>;
    clear(options?: CallOptions): Promise<Changed>;
    popMin(options?: CallOptions): Promise<Taken<QueueEntry<V>>>;
    popMax(options?: CallOptions): Promise<Taken<QueueEntry<V>>>;
    min(options?: ReadOptions): Promise<QueueEntry<V> | undefined>;
    max(options?: ReadOptions): Promise<QueueEntry<V> | undefined>;
    get(key: Name, options?: ReadOptions): Promise<QueueEntry<V> | undefined>;
    see(key: Name, options?: ReadOptions): Promise<Seen<QueueEntry<V>>>;
    size(options?: ReadOptions): Promise<number>;
    entries(options?: EntriesOptions): AsyncIterableIterator<QueueEntry<V>>;
    [Symbol.asyncIterator](): AsyncIterableIterator<QueueEntry<V>>;
    unchanged(options?: ReadOptions): Promise<Condition>;
    watch(options?: WatchOptions): AsyncIterableIterator<QueueChange<V>>;
}

declare class ReplicatedSet<T = string> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<T>);
    add(values: T | readonly T[], options?: CallOptions): Promise<Changed>;
    delete(values: T | readonly T[], options?: CallOptions): Promise<Changed>;
    clear(options?: CallOptions): Promise<Changed>;
    has(value: T, options?: ReadOptions): Promise<boolean>;
    peek(value: T): boolean;
    size(options?: ReadOptions): Promise<number>;
    isSubsetOf(other: Name, options?: ReadOptions): Promise<boolean>;
    values(options?: ReadOptions): AsyncIterableIterator<T>;
    [Symbol.asyncIterator](): AsyncIterableIterator<T>;
    unchanged(options?: ReadOptions): Promise<Condition>;
    watch(options?: WatchOptions): AsyncIterableIterator<SetChange<T>>;
}

declare class ReplicatedVec<V> {
    #private;
    constructor(client: KeyspaceClient, name: Name, options?: ValueOptions<V>);
    push(value: V, options?: CallOptions): Promise<Changed>;
    extend(values: Iterable<V>, options?: CallOptions): Promise<Changed>;
    pushFront(value: V, options?: CallOptions): Promise<Changed>;
    pop(options?: CallOptions): Promise<Taken<V>>;
    popFront(options?: CallOptions): Promise<Taken<V>>;
    insert(index: number, values: Iterable<V>, options?: CallOptions): Promise<Changed>;
    remove(index: number, options?: CallOptions): Promise<Taken<V>>;
    set(index: number, value: V, options?: CallOptions): Promise<Changed>;
    swap(a: number, b: number, options?: CallOptions): Promise<Changed>;
    truncate(length: number, options?: CallOptions): Promise<Changed>;
    clear(options?: CallOptions): Promise<Changed>;
    get(index: number, options?: ReadOptions): Promise<V | undefined>;
    peek(index: number): V | undefined;
    indexOf(value: V, options?: ReadOptions): Promise<number>;
    size(options?: ReadOptions): Promise<number>;
    values(options?: ReadOptions): AsyncIterableIterator<V>;
    [Symbol.asyncIterator](): AsyncIterableIterator<V>;
    unchanged(options?: ReadOptions): Promise<Condition>;
    watch(options?: WatchOptions): AsyncIterableIterator<VecChange<V>>;
}

interface RetryOptions extends CallOptions {
    readonly reason?: string;
}

interface ScanPage {
    readonly keys: readonly string[];
    readonly next: number | null;
}

interface Schema<V> {
    readonly '~standard': {
        readonly version: 1;
        readonly vendor: string;
        readonly validate: (value: unknown) => SchemaResult<V> | Promise<SchemaResult<V>>;
        readonly types?: {
            readonly input: unknown;
            readonly output: V;
        } | undefined;
    };
}

type SchemaResult<V> = {
    readonly value: V;
    readonly issues?: undefined;
} | {
    readonly issues: readonly {
        readonly message: string;
        readonly path?: readonly (PropertyKey | {
            readonly key: PropertyKey;
        })[] | undefined;
    }[];
};

interface Seen<V> {
    readonly at: number;
    readonly value: V | undefined;
    readonly unchanged: Condition;
}

type Sent<Row> = Row extends Operation<infer Op, infer F> ? {
    readonly op: Op;
} & ValuesOf<F> : never;

type SetChange<T> = SetValueChange<T> | Cleared | Lagged<ReadonlySet<T>>;

interface SetValueChange<T> {
    readonly type: 'add' | 'delete';
    readonly at: number;
    readonly value: T;
}

declare class Shelf {
    #private;
    constructor(records?: MapOf<Collection>, expiring?: DeadlineSet, memory?: number, length?: number);
    get size(): number;
    get memory(): number;
    get length(): number;
    get firstExpiring(): ReturnType<DeadlineSet['minKey']>;
    get(key: string): Collection | undefined;
    keys(from?: string): IterableIterator<string>;
    from(key?: string): IterableIterator<[string, Collection]>;
    open(type: Type, found: Collection | null, time: number): OpenCollection;
    set(key: string, collection: Collection | null): void;
    share(): void;
    clone(): Shelf;
}

declare class StoredKey {
    #private;
    readonly client: KeyspaceClient;
    readonly key: string;
    readonly where: string;
    constructor(client: KeyspaceClient, what: string, name: Name);
    member(key: Name): string;
    members(keys: Name | readonly Name[]): string[];
    callOf<Options extends CallOptions>(options: Options, known: OptionNames<Options>): CallOptions;
    whole(option: string, value: number, least?: number): number;
    expiryIn({ ttlMs }: {
        readonly ttlMs?: number;
    }): number | 'never';
    execute(command: KvCommand, options: CallOptions): Promise<Placed>;
    transact(conditions: readonly Condition[], steps: readonly KvStep[], options: CallOptions): Promise<{
        readonly at: number;
    } | null>;
    change(command: KvPlainCommand, options: CallOptions, and?: readonly KvStep[]): Promise<Changed>;
    query(query: KvQuery, options: ReadOptions): Promise<Placed>;
    peek(query: KvQuery): KvResult;
    peekIfThere(query: KvQuery): KvResult | undefined;
    unchanged(options: ReadOptions): Promise<Condition>;
    clear(options: CallOptions): Promise<Changed>;
    nothing(options: CallOptions): Promise<Changed>;
}

interface StringCondition {
    readonly key: string;
    readonly held: KvItem | null;
}

interface Taken<V> {
    readonly at: number;
    readonly value: V | undefined;
}

interface Terms {
    readonly name: string;
    readonly where: string;
    readonly ttlMs: number;
    readonly permits: number;
    readonly note: string;
}

interface Transacted {
    readonly at: number;
    readonly applied: boolean;
}

interface Transaction {
    on<C extends object>(collection: C): InTransaction<C>;
    done(job: Job<unknown>): void;
}

interface TransactionOptions extends CallOptions {
    readonly if?: readonly Condition[];
}

type TransactionWork = (tx: Transaction) => unknown;

declare class Tree implements Entries {
    #private;
    constructor(era: object, items?: OrderedTree<string, KvItem>);
    static from(all: Iterable<Entry>, era: object): Tree;
    of(era: object): Tree;
    get size(): number;
    get(member: string): KvItem | undefined;
    set(member: string, item: KvItem): void;
    delete(member: string): void;
    at(rank: number): Entry | undefined;
    rank(member: string): number;
    walk(rank?: number, backwards?: boolean): IterableIterator<Entry>;
}

declare class TreeNode<K, T> {
    #private;
    readonly era: Era;
    count: number;
    size: number;
    keys: K[];
    items: T[];
    constructor(era: Era, count?: number, size?: number, keys?: K[], items?: T[]);
    copy(era: Era): TreeNode<K, T>;
    insert(at: number, key: K, item: T): void;
    remove(at: number): void;
    cut(from: number): TreeNode<K, T>;
    join(next: TreeNode<K, T>, low: K): void;
}

type Type = 'hash' | 'list' | 'set' | 'zset';

declare const UNFIT: readonly ['compareExchange', 'dead', 'take', 'wait', 'watch', 'work'];

declare class UnderWay {
    #private;
    get leaving(): AbortSignal;
    add<T>(work: Promise<T>): Promise<T>;
    leave(clock: Clock, mostMs: number): Promise<void>;
}

type Unfit = (typeof UNFIT)[number];

type ValueOf<F> = F extends Field<infer T> ? T : never;

interface ValueOptions<V> {
    readonly codec?: Codec<V>;
    readonly schema?: Schema<V>;
}

declare class Values<V> {
    #private;
    readonly codec: Codec<V>;
    constructor(where: string, { codec, schema }?: ValueOptions<V>);
    toStored(value: V): string | Promise<string>;
    allToStored(values: Iterable<V>): string[] | Promise<string[]>;
    encoded(value: V): string;
    fromStored(stored: string): V;
}

type ValuesOf<F extends Fields> = {
    readonly [Name in keyof F]: ValueOf<F[Name]>;
};

type VecChange<V> = VecSomeChange | Cleared | Lagged<readonly V[]>;

interface VecSomeChange {
    readonly type: 'changed';
    readonly at: number;
}

declare const WRITES: readonly ['add', 'clear', 'delete', 'deleteRange', 'extend', 'insert', 'pop', 'popFront', 'popMax', 'popMin', 'push', 'pushFront', 'put', 'putAll', 'remove', 'set', 'swap', 'truncate', 'updatePriority', 'updateValue'];

interface WatchOptions extends Pick<CallOptions, 'signal'> {
    readonly from?: number;
}

type Work<V> = (job: Job<V>) => unknown;

interface WorkOptions {
    readonly signal?: AbortSignal;
    readonly concurrency?: number;
    readonly retryMs?: (attempt: number) => number;
}

declare class WorkQueue<V> {
    #private;
    readonly dead: DeadJobs<V>;
    constructor(client: KeyspaceClient, name: Name, options: WorkQueueOptions<V> | undefined, underWay: UnderWay);
    put(value: V, options?: PutOptions): Promise<Changed>;
    putAll(values: Iterable<V>, options?: PutOptions): Promise<Changed>;
    work(work: Work<V>, options?: WorkOptions): Promise<void>;
    take(options?: CallOptions): Promise<Job<V> | undefined>;
    size(options?: ReadOptions): Promise<number>;
}

interface WorkQueueOptions<V> extends ValueOptions<V> {
    readonly leaseMs?: number;
    readonly attempts?: number;
}

type Write = (typeof WRITES)[number];

declare const commands: readonly [Operation<"incrbyfloat", {
    key: Field<string>;
    delta: Field<string>;
}>, Operation<"setrange", {
    key: Field<string>;
    offset: Field<number>;
    value: Field<string>;
}>, Operation<"rename", {
    key: Field<string>;
    to: Field<string>;
    when: Field<"always" | "nx">;
}>, Operation<"getex", {
    key: Field<string>;
    expiry: Field<"keep" | "never" | KvInteger>;
    at: Field<KvInteger | null>;
}>, Operation<"msetnx", {
    items: Field<readonly (readonly [string, string])[]>;
}>, Operation<"setat", {
    key: Field<string>;
    value: Field<string>;
    when: Field<"always" | "nx" | "xx">;
    at: Field<KvInteger>;
    get: Field<"no" | "yes">;
}>, Operation<"copy", {
    key: Field<string>;
    to: Field<string>;
    when: Field<"always" | "nx">;
}>, Operation<"hset", {
    key: Field<string>;
    when: Field<"always" | "nx" | "xx">;
    expiry: Field<"keep" | "never" | KvInteger>;
    items: Field<readonly (readonly [string, string])[]>;
}>, Operation<"hdel", {
    key: Field<string>;
    fields: Field<readonly string[]>;
}>, Operation<"hincrby", {
    key: Field<string>;
    field: Field<string>;
    delta: Field<KvInteger>;
}>, Operation<"hincrbyfloat", {
    key: Field<string>;
    field: Field<string>;
    delta: Field<string>;
}>, Operation<"push", {
    key: Field<string>;
    side: Field<"left" | "right">;
    when: Field<"always" | "xx">;
    values: Field<readonly string[]>;
}>, Operation<"pop", {
    keys: Field<readonly string[]>;
    side: Field<"left" | "right">;
    count: Field<number | null>;
}>, Operation<"lset", {
    key: Field<string>;
    index: Field<KvInteger>;
    value: Field<string>;
}>, Operation<"linsert", {
    key: Field<string>;
    where: Field<"after" | "before">;
    pivot: Field<string>;
    value: Field<string>;
}>, Operation<"lrem", {
    key: Field<string>;
    count: Field<KvInteger>;
    value: Field<string>;
}>, Operation<"ltrim", {
    key: Field<string>;
    from: Field<KvInteger>;
    to: Field<KvInteger>;
}>, Operation<"lmove", {
    key: Field<string>;
    to: Field<string>;
    from: Field<"left" | "right">;
    side: Field<"left" | "right">;
}>, Operation<"splice", {
    key: Field<string>;
    index: Field<KvInteger>;
    remove: Field<number>;
    values: Field<readonly string[]>;
}>, Operation<"lswap", {
    key: Field<string>;
    a: Field<KvInteger>;
    b: Field<KvInteger>;
}>, Operation<"sadd", {
    key: Field<string>;
    members: Field<readonly string[]>;
}>, Operation<"srem", {
    key: Field<string>;
    members: Field<readonly string[]>;
}>, Operation<"spop", {
    key: Field<string>;
    seed: Field<number>;
    count: Field<number | null>;
}>, Operation<"smove", {
    key: Field<string>;
    to: Field<string>;
    member: Field<string>;
}>, Operation<"sstore", {
    to: Field<string>;
    how: Field<"diff" | "inter" | "union">;
    keys: Field<readonly string[]>;
}>, Operation<"zadd", {
    key: Field<string>;
    when: Field<Readonly<Record<"gt" | "lt" | "nx" | "xx", boolean>>>;
    options: Field<Readonly<Record<"changed" | "keep", boolean>>>;
    items: Field<readonly (readonly [number, string, string | null])[]>;
}>, Operation<"zincrby", {
    key: Field<string>;
    when: Field<Readonly<Record<"gt" | "lt" | "nx" | "xx", boolean>>>;
    delta: Field<number>;
    member: Field<string>;
}>, Operation<"zrem", {
    key: Field<string>;
    members: Field<readonly string[]>;
}>, Operation<"zremrange", {
    key: Field<string>;
    range: Field<Range>;
}>, Operation<"zpop", {
    keys: Field<readonly string[]>;
    side: Field<"max" | "min">;
    count: Field<number>;
}>, Operation<"zstore", {
    how: Field<"diff" | "inter" | "union">;
    keys: Field<readonly string[]>;
    weights: Field<readonly number[]>;
    aggregate: Field<"max" | "min" | "sum">;
    to: Field<string>;
}>, Operation<"zstorerange", {
    to: Field<string>;
    key: Field<string>;
    range: Field<Range>;
    direction: Field<"down" | "up">;
    offset: Field<number>;
    count: Field<number | null>;
}>, Operation<"acquire", {
    name: Field<string>;
    holder: Field<string>;
    ttl: Field<KvInteger>;
    permits: Field<number>;
    note: Field<string>;
    when: Field<"always" | "held">;
}>, Operation<"release", {
    name: Field<string>;
    holder: Field<string>;
}>, Operation<"put", {
    name: Field<string>;
    delay: Field<number>;
    payloads: Field<readonly string[]>;
}>, Operation<"take", {
    name: Field<string>;
    lease: Field<number>;
    attempts: Field<number>;
    count: Field<number>;
}>, Operation<"settle", {
    name: Field<string>;
    id: Field<string>;
    token: Field<number>;
    how: Field<"again" | "back" | "dead" | "done" | "keep">;
    delay: Field<number>;
    reason: Field<string>;
}>, Operation<"deadjobs", {
    name: Field<string>;
    ids: Field<readonly string[]>;
    how: Field<"remove" | "revive">;
}>];

declare function conditionBytes(condition: KvCondition): number;

declare function expiryOf(item: KvItem): KvInteger | null;

declare const kvCommands: Codec<KvCommand>;

declare const kvQueries: Codec<KvQuery>;

declare const kvResults: Codec<KvResult>;

declare function needsMemory(command: KvCommand): boolean;

declare function needsVersion(command: KvCommand): number;

declare function operation<const Op extends string, F extends Fields>(row: Operation<Op, F>): Operation<Op, F>;

declare function parseInteger(text: string): KvInteger | null;

declare const queries: readonly [Operation<"type", {
    key: Field<string>;
}>, Operation<"getrange", {
    key: Field<string>;
    from: Field<KvInteger>;
    to: Field<KvInteger>;
}>, Operation<"size", {
    key: Field<string>;
    type: Field<Type>;
}>, Operation<"members", {
    key: Field<string>;
    type: Field<Type>;
    after: Field<string | null>;
    count: Field<number>;
}>, Operation<"hget", {
    key: Field<string>;
    fields: Field<readonly string[]>;
}>, Operation<"hall", {
    key: Field<string>;
    what: Field<"both" | "fields" | "values">;
}>, Operation<"hrandom", {
    key: Field<string>;
    seed: Field<number>;
    count: Field<KvInteger>;
}>, Operation<"lrange", {
    key: Field<string>;
    from: Field<KvInteger>;
    to: Field<KvInteger>;
}>, Operation<"lfind", {
    key: Field<string>;
    value: Field<string>;
    rank: Field<KvInteger>;
    count: Field<number>;
    most: Field<number>;
}>, Operation<"scombine", {
    how: Field<"diff" | "inter" | "union">;
    keys: Field<readonly string[]>;
    limit: Field<number>;
}>, Operation<"shas", {
    key: Field<string>;
    members: Field<readonly string[]>;
}>, Operation<"srandom", {
    key: Field<string>;
    seed: Field<number>;
    count: Field<KvInteger | null>;
}>, Operation<"zget", {
    key: Field<string>;
    members: Field<readonly string[]>;
}>, Operation<"zrange", {
    key: Field<string>;
    range: Field<Range>;
    direction: Field<"down" | "up">;
    offset: Field<number>;
    count: Field<number | null>;
}>, Operation<"zcount", {
    key: Field<string>;
    range: Field<Range>;
}>, Operation<"zrank", {
    key: Field<string>;
    member: Field<string>;
    direction: Field<"down" | "up">;
}>, Operation<"zcombine", {
    how: Field<"diff" | "inter" | "union">;
    keys: Field<readonly string[]>;
    weights: Field<readonly number[]>;
    aggregate: Field<"max" | "min" | "sum">;
    limit: Field<number>;
}>, Operation<"zrandom", {
    key: Field<string>;
    seed: Field<number>;
    count: Field<KvInteger>;
}>, Operation<"holders", {
    name: Field<string>;
}>, Operation<"jobs", {
    name: Field<string>;
    after: Field<string | null>;
    dead: Field<number>;
}>];

declare function textOf(item: KvItem): string;
