import type { StoreCallback } from '@smalti/core';

/** Wraps a callback-style store call in a promise. */
export function awaitCallback<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}
