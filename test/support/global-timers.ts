const callGlobal = (name: PropertyKey, ...args: unknown[]): unknown => Reflect.get(globalThis, name)(...args);

/** The system clock ignores fake timers. With this mock of `node:timers`, it follows them. */
export default new Proxy({}, { get: (_, name) => callGlobal.bind(null, name) });
