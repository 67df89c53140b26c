/** The maximum length of a collection's key, which every checkpoint item of the collection repeats. */
export const MAX_COLLECTION_KEY_BYTES = 1024;

/**
 * The maximum length of a value that is built incrementally. At twice this size, a string would run into
 * JavaScript's limits.
 */
export const MAX_VALUE_BYTES = 64 * 1024 * 1024;

/** Databases are numbered from 0 to 15, as in Redis by default. */
export const DATABASE_COUNT = 16;
