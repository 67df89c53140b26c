export { readDocuments } from './docs.ts';
export { publishedPackages } from './manifests.ts';
export {
  type Manifest,
  type Package,
  packageOf,
  type Repository,
  readRepository,
  repositoryRoot,
  TSC,
} from './repository.ts';
export { type TouchedTest, touchedTests } from './touched-tests.ts';
export { correctVersions } from './versions.ts';
