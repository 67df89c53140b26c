/**
 * Returns a Standard Schema that accepts every value unchanged. A ticket holder can pass input only to a
 * handler with a schema, so tests of other subjects use this one.
 */
export function anyInput<Input>() {
  const validate = (value: unknown) => ({ value: value as Input });
  return {
    '~standard': { version: 1, vendor: 'tests', validate } as {
      readonly version: 1;
      readonly vendor: string;
      readonly validate: typeof validate;
      readonly types?: { readonly input: Input; readonly output: Input };
    },
  };
}
