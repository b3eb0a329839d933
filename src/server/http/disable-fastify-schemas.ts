function refuse(): never {
  throw new Error("A route has a schema for Fastify. Routes check their input themselves.");
}

/** Pass this to every Fastify instance. It replaces Fastify's schema compilers, which are too large for our bundle. */
export const NO_SCHEMAS = {
  schemaController: { compilersFactory: { buildValidator: refuse, buildSerializer: refuse } },
};
