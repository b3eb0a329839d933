/** Every test that draws at random starts from this number. `npm run test:all` sets a fresh one. */
export const SEED = Number(process.env["SYNOD_SEED"] ?? 1);
