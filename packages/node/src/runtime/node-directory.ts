import type { Logger } from '@smalti/core';
import { ignoreInGit } from '@smalti/platform-node/internal';
import type { JoinOptions, Platform } from '@smalti/raft';
import { refuseAbandoned } from '../data-directory/abandoned-marker.ts';
import { buildOutputWarning, refuseBuildOutput } from '../data-directory/build-output.ts';
import { checkDirectory, exists } from '../data-directory/create.ts';
import { DiskMeter } from '../data-directory/disk-meter.ts';
import { LastStartRecord } from '../data-directory/last-start.ts';
import { isOwnName, showsNodeDirectory } from '../data-directory/layout.ts';
import { listDirectory } from '../data-directory/lock.ts';
import { storeId } from '../data-directory/owner.ts';
import { markRemoved, renewIfRemoved } from '../data-directory/removed-marker.ts';
import { openRestoreMarker } from '../data-directory/restore-marker.ts';
import { refuseRunningRestore, refuseUnfinished } from '../data-directory/restore-target.ts';
import type { StartWatch } from '../data-directory/start-watch.ts';
import { isKeyspace } from '../machine/node-machine.ts';
import type { NodePlugins } from '../plugins/node-plugins.ts';
import type { NodeService } from '../service/node-service.ts';
import { usesDiscovery } from '../settings/node-settings.ts';
import { settingName } from '../settings/schema.ts';
import type { AllSettings } from '../settings/settings.ts';
import { refuseJoiningItself, refuseUnreachable } from './address-checks.ts';
import type { Shutdown } from './shutdown.ts';

type OwningNode = Pick<NodeService, 'group' | 'machine'> & { readonly plugins: NodePlugins };
type ClaimedJoinOptions = Pick<
  JoinOptions<unknown, unknown, unknown>,
  'leadAloneAtOnce' | 'leasesAreOrphaned' | 'restored'
>;

/**
 * Checks, claims and measures the data directory of a running node. Each step adds its cleanup to `closers`.
 */
export class NodeDirectory {
  lastStart: LastStartRecord | null = null;
  diskMeter: DiskMeter | null = null;
  readonly #node: OwningNode;
  readonly #settings: AllSettings;
  readonly #closers: Shutdown['closers'];
  #wasEmpty = false;

  constructor(node: OwningNode, settings: AllSettings, closers: Shutdown['closers']) {
    this.#node = node;
    this.#settings = settings;
    this.#closers = closers;
  }

  /**
   * Refuses a start that cannot succeed, before any port is opened. Returns the cluster that the node must
   * belong to, or null.
   */
  async check(logger: Logger, watch: StartWatch): Promise<string | null> {
    const settings = this.#settings;
    const dataName = settingName(settings, 'data');
    await watch.during(checkDirectory(settings.data, dataName));
    const names = (await watch.during(exists(settings.data)))
      ? await watch.during(listDirectory(settings.data, dataName))
      : [];
    this.#wasEmpty = names.length === 0;
    if (!settings.ephemeral && !names.some(showsNodeDirectory))
      await watch.during(refuseBuildOutput(settings.data, dataName));
    await watch.during(refuseRunningRestore(settings.data));
    await watch.during(refuseUnfinished(settings.data, dataName));
    await watch.during(refuseAbandoned(settings.data, dataName));
    const pinned = settings.ephemeral
      ? await watch.during(renewIfRemoved(settings.data, settings.allowUnlockedDirectory))
      : null;
    await refuseUnreachable(settings, logger);
    await refuseJoiningItself(settings, logger);
    return settings.cluster ?? pinned;
  }

  /**
   * Runs once the directory is locked against other processes. Returns the join options that follow from how
   * it was last used.
   */
  async claim({ clock, logger }: Platform): Promise<ClaimedJoinOptions> {
    const { data, id, listen, resp, http, peers, join, discover, ephemeral } = this.#settings;
    const dataName = settingName(this.#settings, 'data');
    await refuseUnfinished(data, dataName);
    await refuseAbandoned(data, dataName);
    if (listen === '') await storeId(data, id);
    const { machine, plugins } = this.#node;
    const hasPort = listen !== '' || resp !== null || http !== null;
    const lastStart = new LastStartRecord(data, clock, hasPort || !isKeyspace(machine) ? null : machine);
    this.lastStart = lastStart;
    this.#closers.push(() => lastStart.close());
    const { isOriginal, wasPrivate } = await lastStart.renew(
      join.length === 0 &&
        !usesDiscovery({ discover, plugins: plugins.given }) &&
        Object.keys(peers).every((peer) => peer === id),
    );
    const restored = await openRestoreMarker(data, logger);
    if (restored !== null) this.#closers.push(() => restored.close());
    // A store plugin may share its directory with the user's own files, which git must still see.
    if (this.#wasEmpty || (await listDirectory(data, dataName)).every(isOwnName)) await ignoreInGit(data);
    const warning = ephemeral ? null : await buildOutputWarning(data, dataName);
    if (warning !== null) logger.warn(warning);
    return {
      // No peer can reach a node without a peer port, so waiting for peers would protect nothing.
      leadAloneAtOnce: isOriginal || listen === '',
      leasesAreOrphaned: wasPrivate && !hasPort,
      ...(restored === null ? {} : { restored }),
    };
  }

  watchDisk({ clock }: Platform): void {
    const meter = new DiskMeter(this.#settings.data, clock);
    this.diskMeter = meter;
    this.#closers.push(async () => meter.close());
    void meter.start();
  }

  /**
   * Closes the group of an ephemeral node, which leaves it, and marks the directory if the node has been
   * removed. The next start then moves the data aside. The directory must still be locked, because another
   * process may be waiting for it.
   */
  async closeAndMarkIfRemoved(): Promise<void> {
    const { group } = this.#node;
    const { data } = this.#settings;
    try {
      await group?.close();
    } finally {
      const status = group?.status();
      if (data !== '' && status?.removed && status.cluster !== null) await markRemoved(data, status.cluster);
    }
  }
}
