type Part<T> = T extends string | number | Error | readonly unknown[] | ((...args: never[]) => unknown)
  ? T
  : { readonly [Key in keyof T]?: Part<T[Key]> };

/** Stands in for a context or a component. Each access calls `current`, so the fake follows the test's variables. */
export function fake<T extends object>(current: () => Part<NoInfer<T>>): T {
  return new Proxy({} as T, { get: (_, key) => Reflect.get(current(), key) });
}
