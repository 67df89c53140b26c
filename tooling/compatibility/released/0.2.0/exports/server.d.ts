import {
  AutopilotOptions,
  CheckpointOptions,
  Group,
  GroupEvent,
  GroupHandle,
  GroupMeter,
  GroupStatus,
  Limits,
  MemoryUse,
  Timing,
} from '@smalti/raft';
import {
  Clock,
  Cursor,
  GroupId,
  Hasher,
  Logger,
  Meter,
  PartName,
  Preference,
  Scheduler,
  SmaltiError,
  SnapshotStore,
} from '@smalti/core';
import {
  KvCapture as PortableCapture,
  KvCommand,
  KvMachine,
  KvMachine as PortableMachine,
  KvQuery,
  KvResult,
} from '@smalti/collections';
import {
  NodeScheduler,
} from '@smalti/platform-node';
export {
  KvCapture,
  KvMachine,
  KvNode,
  adaptMeter,
  adaptTracer,
  openMember,
  openServers,
  type HeldGroup,
  type KvGroup,
  type KvHandle,
  type KvService,
  type KvTracer,
  type Member,
  type MemberOptions,
  type MemberSettings,
  type NodeEvents,
  type NodeSettings,
  type OpenServers,
  type OpenTelemetryAttributes,
  type OpenTelemetryMeter,
  type OpenTelemetrySpan,
  type OpenTelemetryTracer,
  type ServerLimits,
  type ServerOptions,
  type TlsOptions,
};

interface AuditEntry {
    readonly time: number;
    readonly node: string;
    readonly order: 'members' | 'transfer' | 'skip' | 'restore' | 'recover';
    readonly detail: string;
    readonly by: string;
    readonly outcome: string;
}

declare class AuditLog {
    #private;
    private constructor();
    static open(directory: string, node: string, parts: AuditParts): Promise<AuditLog>;
    get entries(): readonly AuditEntry[];
    record(order: Pick<AuditEntry, 'order' | 'detail' | 'by' | 'outcome'>): AuditEntry;
    close(): Promise<void>;
}

interface AuditParts {
    readonly clock: Pick<Clock, 'wallNow' | 'setTimer'>;
    readonly logger: Logger;
}

type CheckpointSettings = Omit<CheckpointOptions, 'store' | 'format'>;

declare class ClusterOverview implements KvOverview {
    #private;
    constructor(service: KvService, now?: () => number);
    serve(group: KvGroup): void;
    heard(event: GroupEvent): void;
    ordered(entry: AuditEntry): void;
    look(): Promise<string> | null;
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

interface Heap {
    readonly used: number;
    readonly lasting: number;
    readonly limit: number;
    readonly machine: number;
    collected(look: () => void): () => void;
    collect(): void;
}

interface HeldGroup {
    readonly group: KvGroup;
    readonly machine: KvMachine;
}

interface HistogramMetric extends Described {
    readonly kind: 'histogram';
    readonly bounds: readonly number[];
    read(from: Sources): Distribution;
}

interface InstrumentOptions {
    readonly description?: string;
    readonly unit?: string;
    readonly advice?: {
        explicitBucketBoundaries?: number[];
    };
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

type KvHandle = GroupHandle<KvCommand, KvQuery, KvResult>;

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

declare class KvNode implements KvService {
    #private;
    node: KvService['node'];
    readonly machine: KvMachine;
    group: KvGroup | null;
    readonly scheduler: NodeScheduler;
    checkpoints: KvService['checkpoints'];
    memory: NodeMemory | null;
    readonly overview: ClusterOverview;
    readonly times: CommandTimes;
    readonly metrics: NodeMetrics;
    rehearsal: KvRehearsal | null;
    tracer: KvTracer | null;
    audit: AuditLog | null;
    failed: Promise<SmaltiError>;
    removed: Promise<SmaltiError>;
    private constructor();
    get online(): boolean;
    get exposed(): string | null;
    get tls(): NonNullable<KvService['tls']> | null;
    get traffic(): KvTraffic | null;
    get awaitedPeers(): string | null;
    get waitsFor(): string;
    static start(settings: MemberSettings, keys: readonly Uint8Array[], logger: Logger, events: NodeEvents, signal?: AbortSignal): Promise<KvNode>;
    opened(): Promise<void>;
    close(): Promise<void>;
    get hasLiveFiles(): boolean;
    readFilesAgain(): Promise<void>;
    reportTo({ meter, tracer }: Telemetry): void;
    cutOff(isCutOff: boolean): void;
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

declare const LOG_LEVELS: readonly ["debug", "info", "warn", "error", "silent"];

type Labels = Readonly<Record<string, string>>;

type LogLevel = (typeof LOG_LEVELS)[number];

interface LoggedServers extends ServerOptions {
    readonly logger?: Logger;
}

interface Measured {
    readonly metric: Metric;
    readonly samples: readonly Sample[];
    readonly distribution: Distribution | null;
}

interface MeasuredNode extends Pick<KvService, 'online' | 'memory' | 'times' | 'traffic' | 'tls'> {
    readonly node: Pick<KvService['node'], 'id' | 'version'>;
    readonly group: Pick<KvGroup, 'status'> | null;
    readonly machine?: {
        readonly size: number;
    };
}

type Member = KvNode & {
    readonly group: KvGroup;
};

interface MemberOptions extends ServerOptions {
    readonly data: string;
    readonly listen: string;
    readonly advertise?: string;
    readonly peers?: readonly string[];
    readonly key: string | Uint8Array | undefined;
    readonly join?: readonly string[];
    readonly id?: string;
    readonly preference?: Preference;
    readonly maxMemoryBytes?: number;
    readonly logger?: Logger;
    readonly meter?: OpenTelemetryMeter;
    readonly tracer?: OpenTelemetryTracer;
    readonly signal?: AbortSignal;
}

interface MemberSettings extends MembershipSettings {
    readonly id: string;
    readonly network: string;
    readonly cluster: string | null;
    readonly group: GroupId | null;
    readonly listen: string;
    readonly advertise: string | null;
    readonly resp: string | null;
    readonly http: string | null;
    readonly data: string;
    readonly keyFile: string;
    readonly adminToken: string | null;
    readonly passwords?: readonly string[];
    readonly passwordFile?: string | null;
    readonly protectedMode?: boolean;
    readonly tls?: TlsFiles | null;
    readonly timing: Partial<Timing>;
    readonly limits: Partial<Limits>;
    readonly servers: Partial<ServerLimits>;
    readonly maxMemoryBytes?: number | null;
    readonly checkpoints: CheckpointSettings;
    readonly sync: SyncChoice;
    readonly logLevel?: LogLevel;
}

interface MembershipSettings {
    readonly peers: Readonly<Record<string, string>>;
    readonly bootstrap: boolean;
    readonly join: readonly string[];
    readonly preference: Preference;
    readonly policy: 'autopilot' | 'none';
    readonly autopilot: AutopilotOptions;
}

type Metric = NumberMetric | HistogramMetric;

type Misfortune = 'kill' | 'pause' | 'cut-off' | 'heal';

interface NodeEvents {
    online(node: KvNode, online: boolean): void;
    reading?(done: number, all: number): void;
}

declare class NodeMemory implements KvMemory {
    #private;
    constructor(parts: NodeMemoryParts);
    serve(group: KvGroup): void;
    get use(): MemoryUse;
    get full(): readonly string[];
    close(): void;
}

interface NodeMemoryParts {
    readonly heap: Heap;
    readonly state: Pick<KvMachine, 'memory' | 'allowHeap'>;
    readonly clock: Pick<Clock, 'now' | 'setTimer'>;
    readonly logger: Logger;
    readonly limit: number | null;
}

declare class NodeMetrics implements KvMetrics {
    #private;
    constructor(service: MeasuredNode, now?: () => number);
    get node(): string;
    get meter(): Meter;
    heard(event: GroupEvent): void;
    read(metrics?: readonly Metric[]): readonly Measured[];
    text(): Promise<string>;
}

interface NodeSettings extends MemberSettings {
    readonly resp: string;
    readonly http: string;
    readonly logLevel: LogLevel;
}

interface NumberMetric extends Described {
    readonly kind: 'counter' | 'gauge';
    read(from: Sources): Reading;
}

type Observable = object;

interface Observations {
    observe(instrument: Observable, value: number, attributes?: OpenTelemetryAttributes): void;
}

interface OpenServers {
    readonly redis: string | null;
    readonly http: string | null;
    close(): Promise<void>;
}

type OpenTelemetryAttributes = Readonly<Record<string, string | number>>;

interface OpenTelemetryMeter {
    createHistogram(name: string, options?: InstrumentOptions): {
        record(value: number, attributes?: OpenTelemetryAttributes): void;
    };
    createObservableCounter(name: string, options?: InstrumentOptions): Observable;
    createObservableGauge(name: string, options?: InstrumentOptions): Observable;
    addBatchObservableCallback(callback: (result: Observations) => void, observables: Observable[]): void;
    removeBatchObservableCallback(callback: (result: Observations) => void, observables: Observable[]): void;
}

interface OpenTelemetrySpan {
    setAttribute(name: string, value: string | number): unknown;
    setStatus(status: {
        code: number;
    }): unknown;
    end(): void;
}

interface OpenTelemetryTracer {
    startSpan(name: string, options?: {
        kind?: number;
        attributes?: Record<string, string | number>;
    }, context?: object): OpenTelemetrySpan;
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

interface ServerLimits {
    readonly maxRespConnections: number;
    readonly maxOutstanding: number;
    readonly maxOutstandingBytes: number;
    readonly maxHttpConnections: number;
    readonly maxClientBytes?: number;
}

interface ServerOptions {
    readonly redis?: string;
    readonly http?: string;
    readonly password?: string | readonly string[] | undefined;
    readonly passwordFile?: string;
    readonly adminToken?: string | undefined;
    readonly tls?: TlsOptions;
}

interface Sources {
    readonly service: MeasuredNode;
    readonly status: GroupStatus | null;
    readonly told: Recorder;
    readonly now: number;
}

type SyncChoice = 'auto' | 'replay' | 'snapshot';

interface Telemetry {
    readonly meter?: OpenTelemetryMeter | null | undefined;
    readonly tracer?: OpenTelemetryTracer | null | undefined;
}

interface TlsFiles {
    readonly certFile: string;
    readonly keyFile: string;
    readonly optional: boolean;
}

interface TlsOptions {
    readonly certFile: string;
    readonly keyFile: string;
    readonly optional?: boolean;
}

type Unit = 's' | 'By' | '' | `{${string}}`;

type Work<Answer> = () => Promise<Answer>;

declare function adaptMeter(meter: OpenTelemetryMeter): GroupMeter;

declare function adaptTracer(tracer: OpenTelemetryTracer, node: string): Pick<KvTracer, 'ofProgram'>;

declare function openMember(options: MemberOptions): Promise<Member>;

declare function openServers(held: HeldGroup, given: LoggedServers): Promise<OpenServers>;
