import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePorts } from '@smalti/config/free-port';
import { NODE_OPTIONS } from '../node-options.ts';
import { makeScratch, removeScratch } from '../scratch.ts';
import { until, Worker } from '../systems/child.ts';
import type { Operations } from './application.ts';
import { buildHungDiskLibrary } from './disturbances.ts';
import type { MemberPlacement } from './member.ts';

type ResultOf<Name extends keyof Operations> = Awaited<ReturnType<Operations[Name]>>;

/** A process that runs `application.ts`. */
export class Application extends Worker {
  readonly #hangTrigger: string;

  constructor(placement: MemberPlacement, hungDiskLibrary: string | null) {
    const trigger = `${placement.directory}.hang`;
    super(process.execPath, [join(import.meta.dirname, 'application.ts'), JSON.stringify(placement)], {
      NODE_OPTIONS,
      ...(hungDiskLibrary !== null && { LD_PRELOAD: hungDiskLibrary, HUNG_DISK_TRIGGER: trigger }),
    });
    this.#hangTrigger = trigger;
  }

  call<Name extends keyof Operations>(
    name: Name,
    ...args: Parameters<Operations[Name]>
  ): Promise<ResultOf<Name>> {
    this.send({ name, args });
    return this.next();
  }

  /** Resolves when the first disk call hangs. The group must have been started with `canHangDisks`. */
  async hangDisk(): Promise<void> {
    writeFileSync(this.#hangTrigger, '');
    await until('a disk call hangs', async () => !existsSync(this.#hangTrigger));
  }
}

export interface GroupSettings extends Pick<MemberPlacement, 'root' | 'isInWorker'> {
  readonly canHangDisks?: boolean;
}

interface Roles {
  readonly leader: Application;
  /** Null if the group has no leader. */
  readonly leaderId: string | null;
  readonly followers: readonly [Application, Application];
  readonly term: number;
}

/** Three applications, whose members form a group. */
export class ApplicationGroup implements AsyncDisposable {
  readonly #directory = makeScratch();
  readonly #applications: readonly Application[];

  private constructor(ports: readonly number[], { canHangDisks, ...settings }: GroupSettings) {
    const library = canHangDisks ? buildHungDiskLibrary(this.#directory) : null;
    this.#applications = ports.map(
      (_, index) =>
        new Application(
          { ...settings, index, ports, directory: join(this.#directory, String(index)) },
          library,
        ),
    );
  }

  /** Starts the processes. A call waits until its member has opened. */
  static async start(settings: GroupSettings): Promise<ApplicationGroup> {
    return new ApplicationGroup(await freePorts(3), settings);
  }

  callAll<Name extends keyof Operations>(
    name: Name,
    ...args: Parameters<Operations[Name]>
  ): Promise<ResultOf<Name>[]> {
    return Promise.all(this.#applications.map((each) => each.call(name, ...args)));
  }

  /**
   * Returns the roles in the latest term. If no member leads in it, the first one stands in for the leader.
   */
  async readRoles(): Promise<Roles> {
    const all = await this.callAll('readLeadership');
    const term = Math.max(...all.map((each) => each.term));
    const found = all.findIndex((each) => each.leads && each.term === term);
    const index = Math.max(0, found);
    return {
      leader: this.#applications[index] as Application,
      leaderId: all[found]?.leader ?? null,
      followers: this.#applications.toSpliced(index, 1) as [Application, Application],
      term,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#applications.map((each) => each.kill()));
    removeScratch(this.#directory);
  }
}
