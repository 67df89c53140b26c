export { type Example, extractExamples, readComments, readDocuments, runExample } from './docs.ts';
export { anchorsOf } from './links.ts';
export { publishedPackages } from './manifests.ts';
export {
  type Manifest,
  type Package,
  type Repository,
  readRepository,
  repositoryRoot,
  TSC,
} from './repository.ts';
export { correctVersions } from './versions.ts';
