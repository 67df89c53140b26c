import type { Client, ClientTask, Failed } from './client.ts';
import { EtcdClient } from './etcd-client.ts';
import { RespClient } from './resp-client.ts';

/** Opens a connection with the endpoint's protocol. */
export function openClient(task: ClientTask, failed: Failed): Promise<Client> {
  return task.endpoint.protocol === 'resp' ? RespClient.open(task, failed) : EtcdClient.open(task, failed);
}
