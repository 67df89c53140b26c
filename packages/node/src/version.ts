/** The version of this package. It is a constant because a bundle has no package.json to read; a test keeps the two equal. */
export const VERSION: string = '0.1.0';
