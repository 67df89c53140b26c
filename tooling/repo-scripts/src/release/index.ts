export { FreshMachine, withPath } from '../machine.ts';
export { LocalRegistry } from './local-registry.ts';
export { OLDEST_CORE } from './oldest-core.ts';
export { packFolders, publishTo, readPackageName } from './pack.ts';
export { installIn } from './package-managers.ts';
export { publicManifest, stagePackages } from './stage.ts';
export { tryPlugins } from './try-plugins.ts';
