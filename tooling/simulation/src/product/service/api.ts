import type { ServiceMember } from 'smalti';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Service } from './definition.ts';

type Types = NonNullable<Service['types']>;
/** A client has the same calls as a member, but takes no `caller`, and lacks `scheduled` and `group`. */
export type ServiceApi = ServiceMember<Types['commands'], Types['queries']>;

export function apiOf({ smalti }: App): ServiceApi {
  return smalti as unknown as ServiceApi;
}

/** Returns false for a member or a client of the machine from `defineMachine`. */
export function hasServiceApi({ smalti }: App): boolean {
  return 'live' in smalti;
}

/** Returns the caller that handlers must see for a process, and the options with which a member names it. */
export function identityOf({ shape }: Cluster, app: App) {
  const { isMember, id, host } = app;
  if (isMember && !hasServiceApi(app)) return { caller: null, options: {} };
  if (isMember) return { caller: id, options: { caller: id } };
  return { caller: shape.credential === 'ticket' ? JSON.stringify(['', host.name]) : null, options: {} };
}

/** Checks the caller in a result of the query `select`. Only a personal result of the service has one. */
export function checkCaller(cluster: Cluster, app: App, caller: string | null | undefined): void {
  if (caller !== undefined && caller !== identityOf(cluster, app).caller)
    cluster.world.fail('callers-are-verified', `${app.id} has received a result for ${caller}`);
}
