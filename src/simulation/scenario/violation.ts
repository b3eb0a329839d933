/** The cluster did something that Paxos rules out. */
export class Violation extends Error {
  override name = "Violation";
}

/** Wraps a checker so that violations go to `report` instead of being thrown. The run goes on, and shows their harm. */
export function reporting<Checks extends object>(checker: Checks, report: (violation: Violation) => void): Checks {
  return new Proxy(checker, {
    get(target, name) {
      const property: unknown = Reflect.get(target, name);
      if (typeof property !== "function") return property;
      return (...values: unknown[]): unknown => {
        try {
          return property.apply(target, values);
        } catch (error) {
          if (!(error instanceof Violation)) throw error;
          return report(error);
        }
      };
    },
  });
}
