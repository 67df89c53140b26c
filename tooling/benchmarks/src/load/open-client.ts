import type { Client, ClientTask, OnFailure } from './client.ts';
import { EtcdClient } from './etcd-client.ts';
import { RespLoadClient } from './resp-load-client.ts';

/** Opens a connection with the endpoint's protocol. */
export function openClient(task: ClientTask, failed: OnFailure): Promise<Client> {
  return task.endpoint.protocol === 'resp'
    ? RespLoadClient.open(task, failed)
    : EtcdClient.open(task, failed);
}
