import {
  ByteReader,
  ByteWriter,
  type ClusterId,
  type Configuration,
  DecodeError,
  type GroupId,
  toClusterId,
  toGroupId,
} from '@smalti/core';
import { readConfiguration, writeConfiguration } from '@smalti/core/internal';

/**
 * The payload of entry 1 (term 1), which bootstraps a cluster. One node writes it once, and every other
 * member copies it before taking part in the protocol. The first election is in term 2.
 */
export interface Genesis {
  readonly cluster: ClusterId;
  readonly group: GroupId;
  readonly configuration: Configuration;
  /** The initial state machine version: the oldest version that the bootstrapping node supports. */
  readonly machineVersion: number;
  /**
   * The activation with which the cluster begins. It is absent in clusters that are older than the first
   * activation.
   */
  readonly activation?: number;
}

/** The payload of entry 1. */
export function encodeGenesis(genesis: Genesis): Uint8Array {
  const writer = new ByteWriter(512);
  writer.text(genesis.cluster).text(genesis.group);
  writeConfiguration(writer, genesis.configuration);
  writer.varint(genesis.machineVersion);
  if (genesis.activation) writer.varint(genesis.activation);
  return writer.finish();
}

/** @throws DecodeError if the bytes are not a genesis. */
export function decodeGenesis(bytes: Uint8Array): Genesis {
  const reader = new ByteReader(bytes);
  let cluster: ClusterId;
  let group: GroupId;
  try {
    cluster = toClusterId(reader.text(32));
    group = toGroupId(reader.text(64));
  } catch (error) {
    if (error instanceof DecodeError) throw error;
    throw new DecodeError(`invalid genesis entry: ${(error as Error).message}`, 0);
  }
  const configuration = readConfiguration(reader);
  const machineVersion = reader.varint();
  const activation = reader.offset < bytes.length ? reader.varint() : 0;
  reader.end();
  if (machineVersion < 1) throw new DecodeError('invalid state machine version 0', 0);
  return { cluster, group, configuration, machineVersion, ...(activation > 0 && { activation }) };
}
