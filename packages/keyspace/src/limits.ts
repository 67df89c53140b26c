/** Of the key of a collection: every item of a checkpoint repeats it. */
export const MAX_COLLECTION_KEY_BYTES = 1024;

/** Of a value that is made little by little: at twice that size a string would end what JavaScript can hold. */
export const MAX_VALUE_BYTES = 64 * 1024 * 1024;
