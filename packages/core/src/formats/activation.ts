/**
 * The first activation. Every supported peer implements it, so a leader logs it before its first command.
 * Only stored entries and checkpoints can precede it.
 */
export const BASE_ACTIVATION = 6;
/**
 * The newest activation whose rules this release implements. No rule may compare with it, because it rises:
 * each rule has its own constant.
 */
export const NEWEST_ACTIVATION = 7;
