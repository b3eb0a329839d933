export interface Release {
  readonly version: string;
  /** A release is its commit, whether or not a clone has a tag for it. */
  readonly commit: string;
  /** The `fixturesDigest` of the version. */
  readonly fixtures: string;
}

/** The released versions, oldest first, without pre-releases. Users have their data, so a row never changes. */
export const RELEASES: readonly Release[] = [
  {
    version: "0.1.0",
    commit: "3b3c4f1931e4d35bdc50180219269bc44057c42e",
    fixtures: "ab2e198af9bc79f52b4e1b7049eaf432c00233a57acfb83910cb9879e21ca627",
  },
  {
    version: "0.2.0",
    commit: "173fcc45bd4c17e91d617abd42d36c8a75bd42bc",
    fixtures: "dd601b7630084d6893bd4edef113d168b4badb340eadb32963ac3ac6755fb772",
  },
];
