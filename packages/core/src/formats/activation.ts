/** The newest activation whose rules this release implements. */
export const NEWEST_ACTIVATION = 6;
