import { readFileSync } from 'node:fs';
import { isatty } from 'node:tty';
import { type StartSettings, showCommand } from '@smalti/node/internal';
import type { ImportedFile } from '../local-cluster/import-reports.ts';
import type { Layout, NodeLayout } from '../local-cluster/layout.ts';
import { Bar } from '../terminal/bar.ts';
import { ExitCode, type Output } from '../terminal/output.ts';
import { ChildNode } from './child-node.ts';
import { FaultInjector } from './fault-injector.ts';
import { nodeCommand } from './node-command.ts';
import { formatNodeOutput } from './node-output.ts';

/** How long the nodes may take to stop. This is longer than their own shutdown timeout. */
const STOP_GRACE_MS = 10_000;
/**
 * Signals within this interval count as one. A single Ctrl-C can arrive twice: from the terminal, and
 * forwarded by a package manager.
 */
const SIGNAL_DEBOUNCE_MS = 500;
/** How often the nodes that are not online yet are listed. */
const WAITING_REPORT_INTERVAL_MS = 10_000;
/** The usual cause under `--watch` is an edit of the service's name. */
const FOREIGN_DATA_ADVICE =
  '. If you have edited the name, undo that. Otherwise press Ctrl-C and start with --fresh, which deletes the data';

/** The settings of a cluster, without the application's code. */
export interface ClusterSettings extends Omit<StartSettings, 'machine'> {
  /** The name of the custom machine, if there is one. Its nodes open no Redis port. */
  readonly machineName?: string | undefined;
  /** Set under `--watch`. The nodes then report their imports, and their output is printed. */
  readonly onImport?: (file: ImportedFile) => void;
}

/** Supervises the nodes of `smalti start`, and prints their status. */
export class Supervisor {
  readonly #layout: Layout;
  readonly #settings: ClusterSettings;
  readonly #program: readonly string[];
  #cluster: string | null;
  readonly #onBootstrap: (cluster: string) => void;
  readonly #output: Output;
  readonly #nodes: ChildNode[] = [];
  readonly #announcedNodes = new Set<ChildNode>();
  readonly #bar: Bar | null;
  #isReady = false;
  #isStopping = false;
  #stoppedAt = 0;
  #resolveExitCode: (code: number) => void = () => {};
  readonly #faults = new FaultInjector({
    nodes: () => this.#nodes.filter((node) => !node.removed),
    startAgain: (node) => this.#launch(node.place),
    print: (line) => this.#print(line),
  });

  /**
   * @param cluster the nodes' cluster id, if it is known.
   * @param onBootstrap called once when the id becomes known.
   */
  constructor(
    layout: Layout,
    settings: ClusterSettings,
    program: readonly string[],
    output: Output,
    cluster: string | null,
    onBootstrap: (cluster: string) => void,
  ) {
    this.#cluster = cluster;
    this.#onBootstrap = onBootstrap;
    this.#layout = layout;
    this.#settings = settings;
    this.#program = program;
    this.#output = output;
    this.#bar = output.statusLine ? new Bar(output.statusLine) : null;
  }

  /** Runs until it is asked to stop, or no node is left. Returns the exit code. */
  async run(): Promise<number> {
    const ended = new Promise<number>((resolve) => {
      this.#resolveExitCode = resolve;
    });
    for (const place of this.#layout.nodes) this.#launch(place);
    const waitingTimer = setInterval(() => this.#printWaitingNodes(), WAITING_REPORT_INTERVAL_MS);
    const code = await ended;
    clearInterval(waitingTimer);
    return code;
  }

  /**
   * Stops every node, and kills it after `graceMs`. A later call kills the nodes that are still shutting
   * down.
   */
  stop(graceMs = STOP_GRACE_MS): void {
    if (this.#isStopping) {
      if (performance.now() - this.#stoppedAt < SIGNAL_DEBOUNCE_MS) return;
      for (const node of this.#nodes) node.kill('SIGKILL');
      return;
    }
    this.#isStopping = true;
    this.#stoppedAt = performance.now();
    this.#showStage();
    this.#print('stopping');
    for (const node of this.#nodes) node.stop();
    const late = setTimeout(() => {
      for (const node of this.#nodes) node.kill('SIGKILL');
    }, graceMs);
    void Promise.all(this.#nodes.map((node) => node.ended)).then(() => {
      clearTimeout(late);
      this.#resolveExitCode(ExitCode.done);
    });
  }

  /** Launches a node, replacing any earlier process of the same node. */
  #launch(place: NodeLayout): void {
    const { onImport } = this.#settings;
    const node = new ChildNode(place, this.#commandFor(place), {
      changed: () => this.#onNodeChange(),
      advanced: () => this.#showStage(),
      requested: (request) => {
        if (!this.#isStopping) this.#faults.handle(request);
      },
      watch: onImport && { imported: onImport, printed: (line) => this.#printNodeOutput(place, line) },
    });
    const before = this.#nodes.findIndex((each) => each.place === place);
    this.#nodes.splice(before < 0 ? this.#nodes.length : before, 1, node);
    void node.ended.then((reason) => {
      this.#showStage();
      this.#onNodeExit(node, reason);
      this.#faults.broadcastState();
    });
  }

  get #aliveNodes(): readonly ChildNode[] {
    return this.#nodes.filter((node) => node.alive);
  }

  #onNodeChange(): void {
    this.#checkNodes();
    this.#faults.broadcastState();
  }

  /** Updates the status line with the progress of the node that is furthest from being online. */
  #showStage(): void {
    const busy = this.#nodes.flatMap(({ place, stage }) => (stage === null ? [] : [{ id: place.id, stage }]));
    const [last] = busy.toSorted((a, b) => a.stage.done / a.stage.all - b.stage.done / b.stage.all);
    const isShown = last !== undefined && !this.#isStopping;
    this.#bar?.show(isShown ? { ...last.stage, what: `${last.id}  ${last.stage.what}` } : null);
  }

  #commandFor(place: NodeLayout): string[] {
    return nodeCommand(this.#program, this.#layout, place, this.#settings, this.#cluster);
  }

  #checkNodes(): void {
    if (this.#isStopping) return;
    const clusterId = this.#nodes.find((node) => node.cluster !== null)?.cluster ?? null;
    if (this.#cluster === null && clusterId !== null) {
      this.#cluster = clusterId;
      this.#onBootstrap(clusterId);
    }
    for (const node of this.#nodes) {
      if (!node.online || this.#announcedNodes.has(node)) continue;
      this.#announcedNodes.add(node);
      const { id, resp, http } = node.place;
      const redis = this.#settings.machineName === undefined ? `  redis ${resp}` : '';
      this.#print(`${id}  online${redis}  http ${http}  pid ${node.pid}`);
    }
    const living = this.#aliveNodes;
    if (this.#isReady || living.length === 0 || living.some((node) => !node.online)) return;
    this.#isReady = true;
    this.#print(this.#dashboardLine());
    this.#print(this.#readyLine());
  }

  /**
   * On a terminal, the URL includes the token. The dashboard removes the token from the URL as soon as it has
   * read it.
   */
  #dashboardLine(): string {
    const { tokenFile } = this.#layout;
    const { tls } = this.#settings;
    const page = `${tls && !tls.optional ? 'https' : 'http'}://${this.#aliveNodes[0]?.place.http}/`;
    if (!isatty(1)) return `page  ${page}  the admin token is in ${tokenFile}`;
    return `page  ${page}#token=${readFileSync(tokenFile, 'utf8').trim()}  open the dashboard in a browser, and try killing a node`;
  }

  #readyLine(): string {
    const places = this.#aliveNodes.map(({ place }) => place);
    const list = (which: 'resp' | 'http'): string => places.map((place) => place[which]).join(' ');
    const { machineName } = this.#settings;
    if (machineName !== undefined) return `ready  machine ${machineName}  http ${list('http')}`;
    const first = places[0]?.resp ?? '';
    const port = first.slice(first.lastIndexOf(':') + 1);
    const { passwordFile, tls } = this.#settings;
    const login = typeof passwordFile === 'string' ? ' --askpass' : '';
    const secure = tls && !tls.optional ? ' --tls' : '';
    return `ready  redis ${list('resp')}  http ${list('http')}  try: redis-cli -p ${port}${secure}${login} set greeting hello`;
  }

  #onNodeExit(node: ChildNode, reason: string): void {
    if (this.#isStopping) return;
    const { id } = node.place;
    const command = this.#commandFor(node.place);
    const living = this.#aliveNodes;
    if (node.removed && living.length > 0) {
      const back = `stop the cluster, move ${node.place.data} aside, start the cluster again, and run smalti add ${id}`;
      this.#print(`${id} was removed from the group and has exited; to add it again: ${back}`);
      this.#checkNodes();
      return;
    }
    const isWatched = this.#settings.onImport !== undefined;
    const advice = isWatched && /\bSTORAGE_FOREIGN\b/.test(reason) ? FOREIGN_DATA_ADVICE : '';
    this.#printError(`${id} (pid ${node.pid ?? 'none'}) exited: ${reason}${advice}`);
    if (living.length === 0) {
      this.#printError('no node is left');
      this.#resolveExitCode(ExitCode.failed);
      return;
    }
    // Only the first node bootstraps, so the others would wait forever.
    if (this.#cluster === null && node.place === this.#layout.nodes[0]) {
      this.#fail();
      return;
    }
    const members = this.#nodes.filter((each) => !each.removed);
    const majority = Math.floor(members.length / 2) + 1;
    const rest =
      living.length >= majority
        ? 'the other nodes keep running'
        : `only ${living.length} of ${members.length} are left`;
    const restart = isWatched
      ? 'the next edit restarts all'
      : `to restart ${id} on its own: ${showCommand(command)}`;
    this.#printError(`${rest}; ${restart}`);
    if (!this.#isReady && living.length < majority) {
      this.#printError(`${majority} nodes are needed to start`);
      this.#fail();
      return;
    }
    this.#checkNodes();
  }

  /** Stops the remaining nodes, because they cannot form the group. */
  #fail(): void {
    const end = this.#resolveExitCode;
    this.#resolveExitCode = () => end(ExitCode.failed);
    this.stop();
  }

  #printWaitingNodes(): void {
    if (this.#isReady || this.#isStopping) return;
    for (const node of this.#nodes) {
      if (node.alive && !node.online) this.#print(`${node.place.id}  waiting  ${whyWaiting(node)}`);
    }
  }

  #printNodeOutput({ id }: NodeLayout, line: string): void {
    const text = formatNodeOutput(id, line, this.#isStopping);
    if (text !== null) this.#output.out(text);
  }

  #print(line: string): void {
    this.#output.out(`${line}\n`);
  }

  #printError(line: string): void {
    this.#output.error(`smalti: ${line}\n`);
  }
}

function whyWaiting({ stage, waitsFor }: ChildNode): string {
  return stage === null ? waitsFor : `${stage.what}: ${Math.floor((100 * stage.done) / stage.all)} %`;
}
