import {
  Clock,
  Cursor,
  Hasher,
  Meter,
  PartName,
  Scheduler,
  SnapshotStore,
} from '@smalti/core';
import {
  Group,
  GroupStatus,
  MemoryUse,
} from '@smalti/raft';
import {
  KvCapture as PortableCapture,
  KvCommand,
  KvMachine as PortableMachine,
  KvQuery,
  KvResult,
} from '@smalti/collections';
export {
  HTTP_ERROR_CATALOGUE,
  HTTP_ROUTES,
  commandWords,
  metricWords,
  redisCommandWords,
  type CommandWords,
  type HttpErrorWords,
  type HttpRoute,
  type MetricWords,
  type RedisCommandWords,
};

interface AuditEntry {
    readonly time: number;
    readonly node: string;
    readonly order: 'members' | 'transfer' | 'skip' | 'restore' | 'recover';
    readonly detail: string;
    readonly by: string;
    readonly outcome: string;
}

interface CommandReport {
    readonly looked: number;
    readonly halfMs: number;
    readonly mostMs: number;
}

declare class CommandTimes {
    #private;
    constructor(now?: () => number);
    took(ms: number, times: number): void;
    report(): CommandReport | null;
}

interface CommandWords {
    readonly name: string;
    readonly usage: string;
    readonly summary: string;
    readonly flags: readonly {
        readonly flag: string;
        readonly text: string;
    }[];
}

interface Described {
    readonly name: string;
    readonly unit: Unit;
    readonly help: string;
    readonly labels?: Readonly<Record<string, string>>;
    readonly isOfGroup: boolean;
}

declare class Distribution {
    readonly bounds: readonly number[];
    readonly counts: number[];
    readonly sums: number[];
    constructor(bounds: readonly number[]);
    get count(): number;
    get sum(): number;
    add(value: number, times?: number): void;
}

declare const HTTP_ERROR_CATALOGUE: Readonly<Record<HttpErrorCode, HttpErrorWords>>;

declare const HTTP_ROUTES: readonly HttpRoute[];

interface HistogramMetric extends Described {
    readonly kind: 'histogram';
    readonly bounds: readonly number[];
    read(from: Sources): Distribution;
}

type HttpErrorCode = 'KEY_NOT_FOUND' | 'WRONG_TYPE' | 'BAD_KEY' | 'BAD_REQUEST' | 'BODY_TOO_LARGE' | 'NOT_FOUND' | 'METHOD_NOT_ALLOWED' | 'NOT_READY' | 'UNAUTHORIZED' | 'FOREIGN_PAGE' | 'TLS_REQUIRED' | 'PROTECTED_MODE' | 'ADMIN_DISABLED' | 'NO_CHECKPOINT' | 'OUT_OF_MEMORY' | 'INTERNAL';

interface HttpErrorWords {
    readonly meaning: string;
    readonly advice: string;
}

interface HttpRoute {
    readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
    readonly path: string;
    readonly needs: 'nothing' | 'password' | 'token';
    readonly answer: string;
}

interface KvAudit {
    readonly entries: readonly AuditEntry[];
}

declare class KvCapture extends PortableCapture {
    eachKey(look: (key: string) => boolean): Promise<void>;
    digest(signal?: AbortSignal): Promise<string>;
}

interface KvCheckpoints {
    readonly store: SnapshotStore;
    readonly clock: Clock;
    readonly hasher: Hasher;
    readonly leases: readonly KvLease[];
    take(options: {
        readonly timeoutMs: number;
    }): Promise<void>;
}

type KvGroup = Group<KvCommand, KvQuery, KvResult>;

interface KvLease {
    readonly root: PartName | null;
    readonly leftMs: number;
}

declare class KvMachine extends PortableMachine {
    capture(): KvCapture;
}

interface KvMemory {
    readonly use: MemoryUse;
    readonly full: readonly string[];
}

interface KvMetrics {
    readonly meter: Meter;
    text(): Promise<string>;
}

interface KvOverview {
    look(): Promise<string> | null;
}

interface KvRehearsal {
    readonly view: RehearsalView | null;
    strike(node: string, misfortune: Misfortune): void;
    write(isWanted: boolean): void;
}

interface KvService {
    readonly node: {
        readonly id: string;
        readonly version: string;
        readonly listen: string;
        readonly resp: string;
        readonly http: string;
    };
    readonly machine: KvMachine;
    readonly group: KvGroup | null;
    readonly scheduler?: Scheduler;
    opened(): Promise<void>;
    readonly checkpoints: KvCheckpoints | null;
    readonly online: boolean;
    readonly awaitedPeers: string | null;
    readonly exposed?: string | null;
    readonly memory?: KvMemory | null;
    readonly tls?: {
        readonly until: Date;
        readonly optional: boolean;
    } | null;
    readonly overview?: KvOverview | null;
    readonly times?: CommandTimes | null;
    readonly metrics?: KvMetrics | null;
    readonly traffic?: KvTraffic | null;
    readonly audit?: KvAudit | null;
    readonly tracer?: KvTracer | null;
    readonly rehearsal?: KvRehearsal | null;
}

interface KvTracer {
    ofProgram<Answer extends {
        readonly at: Cursor;
    }>(operation: string, work: Work<Answer>): Promise<Answer>;
    ofRequest<Answer extends {
        readonly at: Cursor;
    }>(operation: string, header: string | undefined, work: Work<Answer>): Promise<Answer>;
}

interface KvTraffic {
    readonly redis: ServerCounts | null;
    readonly http: ServerCounts | null;
}

type Labels = Readonly<Record<string, string>>;

interface MeasuredNode extends Pick<KvService, 'online' | 'memory' | 'times' | 'traffic' | 'tls'> {
    readonly node: Pick<KvService['node'], 'id' | 'version'>;
    readonly group: Pick<KvGroup, 'status'> | null;
    readonly machine?: {
        readonly size: number;
    };
}

type Metric = NumberMetric | HistogramMetric;

interface MetricWords {
    readonly name: string;
    readonly kind: Metric['kind'];
    readonly text: string;
}

type Misfortune = 'kill' | 'pause' | 'cut-off' | 'heal';

interface NumberMetric extends Described {
    readonly kind: 'counter' | 'gauge';
    read(from: Sources): Reading;
}

type Reading = number | null | readonly Sample[];

declare class Recorder implements Meter {
    #private;
    constructor(bounds: ReadonlyMap<string, readonly number[]>, heard?: ((name: string, value: number, times: number) => void) | null);
    count(name: string, by?: number, labels?: Labels): void;
    gauge(name: string, value: number): void;
    observe(name: string, value: number): void;
    observeMany(name: string, value: number, times: number): void;
    samples(name: string): readonly Sample[];
    total(name: string): number;
    level(name: string): number | null;
    distribution(name: string): Distribution;
}

interface RedisCommandWords {
    readonly name: string;
    readonly group: string;
    readonly summary: string;
    readonly differs: string | null;
    readonly since: number;
    readonly inTransactions: boolean;
}

interface RehearsalView {
    readonly nodes: readonly RehearsedNode[];
    readonly writes: boolean;
}

interface RehearsedNode {
    readonly id: string;
    readonly http: string;
    readonly state: 'runs' | 'paused' | 'cut-off' | 'ended';
}

interface Sample {
    readonly value: number;
    readonly labels?: Readonly<Record<string, string>>;
}

interface ServerCounts {
    readonly connections: number;
    readonly accepted: number;
    readonly refused: number;
    readonly requests: number;
}

interface Sources {
    readonly service: MeasuredNode;
    readonly status: GroupStatus | null;
    readonly told: Recorder;
    readonly now: number;
}

type Unit = 's' | 'By' | '' | `{${string}}`;

type Work<Answer> = () => Promise<Answer>;

declare function commandWords(): readonly CommandWords[];

declare function metricWords(): Readonly<Record<string, readonly MetricWords[]>>;

declare function redisCommandWords(): readonly RedisCommandWords[];
