export {
  type CheckpointStoreContext,
  isHub,
  type LogStoreContext,
  type PluginFactory,
  type Plugins,
  type StoreContext,
  type TransportContext,
  type TransportHub,
} from './kinds.ts';
export { closeRefused, NodePlugins, type PluginStatus } from './node-plugins.ts';
