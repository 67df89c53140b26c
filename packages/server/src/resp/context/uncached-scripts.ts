import type { KvCommand, KvResult } from '@smalti/keyspace';
import type { KvStep } from '@smalti/keyspace/internal';

/** Beyond either limit, the oldest scripts are dropped. */
const MAX_UNCACHED_SCRIPTS = 500;
const MAX_UNCACHED_BYTES = 8 * 1024 * 1024;
/**
 * Matches the errors of a script that does not compile. Any other error comes from a valid script, which a
 * group without free memory runs but does not cache.
 */
const COMPILE_ERROR_PATTERN = /^-ERR (?:Error compiling script|[\w ]+ shebang)/;

/**
 * Keeps the scripts that this node has received with `EVAL`, until the replicated cache has them. A script
 * enters that cache only with its effects, so a refused or stopped command leaves it out. But ioredis sends a
 * source once, and uses `EVALSHA` from then on.
 */
export class UncachedScripts {
  readonly #isCached: (sha: string) => boolean;
  readonly #sources = new Map<string, Buffer>();
  #bytes = 0;

  constructor(isCached: (sha: string) => boolean) {
    this.#isCached = isCached;
  }

  has(sha: string): boolean {
    return this.#sources.has(sha);
  }

  add(sha: string, source: string): void {
    if (this.has(sha) || source.length > MAX_UNCACHED_BYTES || this.#isCached(sha)) return;
    // The source is copied, because a substring keeps its whole request in memory.
    this.#sources.set(sha, Buffer.from(source, 'latin1'));
    this.#bytes += source.length;
    for (const oldest of this.#sources.keys()) {
      if (this.#sources.size <= MAX_UNCACHED_SCRIPTS && this.#bytes <= MAX_UNCACHED_BYTES) break;
      this.#delete(oldest);
    }
  }

  /**
   * Records the scripts and flushes of a command that is about to be sent. Returns a copy with the sources
   * that the leader may lack, or the command itself if it needs none.
   */
  beforeSend(command: KvCommand): KvCommand {
    if (command.op !== 'transaction') return this.#withSource(command);
    // The first run caches a script for the later steps, which can be thousands.
    const supplied = new Set<string>();
    const steps = command.steps.map((step) => this.#withSource(step, supplied));
    return steps.every((step, at) => step === command.steps[at]) ? command : { ...command, steps };
  }

  /** Drops the scripts of an applied command that are cached now, or that do not compile. */
  afterApply(command: KvCommand, result: KvResult): void {
    if (this.#sources.size === 0) return;
    const steps = command.op === 'transaction' ? command.steps : [command];
    for (const [at, step] of steps.entries()) {
      if (step.op !== 'eval' || !this.has(step.sha)) continue;
      const own = result.kind === 'results' ? result.results[at] : result;
      const isInvalid = own?.kind === 'values' && COMPILE_ERROR_PATTERN.test(own.values[0] ?? '');
      if (isInvalid || this.#isCached(step.sha)) this.#delete(step.sha);
    }
  }

  #withSource<Step extends KvStep>(step: Step, supplied?: Set<string>): Step {
    if (step.op === 'scriptflush') for (const sha of this.#sources.keys()) this.#delete(sha);
    if (step.op !== 'eval' || step.mode === 'load') return step;
    const { sha, source } = step;
    const kept = source !== null || supplied?.has(sha) ? undefined : this.#sources.get(sha);
    supplied?.add(sha);
    if (source !== null) this.add(sha, source);
    return kept === undefined ? step : { ...step, source: kept.toString('latin1') };
  }

  #delete(sha: string): void {
    this.#bytes -= this.#sources.get(sha)?.length ?? 0;
    this.#sources.delete(sha);
  }
}
