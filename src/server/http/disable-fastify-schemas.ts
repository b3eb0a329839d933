function refuse(): never {
  throw new Error("A route has a schema for Fastify. Routes check their input themselves.");
}

/** Every Fastify needs this option. Its own schema compilers are large, so the bundle leaves them out. */
export const NO_SCHEMAS = {
  schemaController: { compilersFactory: { buildValidator: refuse, buildSerializer: refuse } },
};
