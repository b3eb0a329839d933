import type { SeededRandom } from "../../src/simulation/scenario/seeded-random.ts";
import { drawRequest, type Request } from "./grammar.ts";

/** The cost of one request, for each byte of it. */
export type Cost = Readonly<Record<"microseconds" | "answer bytes" | "state bytes", number>>;

interface Champion {
  readonly request: Request;
  readonly perByte: number;
}

/**
 * Looks for the requests with the highest cost per byte, by changing the worst ones that it knows. Like MAP-Elites, it
 * keeps a champion for each protocol, kind and measure, so that one expensive request does not hide all others.
 */
export class Search {
  readonly #protocols: readonly Request["protocol"][];
  readonly #champions = new Map<keyof Cost, Map<string, Champion>>();

  constructor(protocols: readonly Request["protocol"][]) {
    this.#protocols = protocols;
  }

  next(random: SeededRandom): Request {
    const explores = this.#champions.size === 0 || random.chance(0.5);
    return drawRequest(random, this.#protocols, explores ? undefined : this.pickWorst(random));
  }

  record(request: Request, cost: Cost): void {
    const niche = `${request.protocol} ${request.kind} ${request.nesting === null}`;
    for (const [measure, perByte] of Object.entries(cost) as [keyof Cost, number][]) {
      const champions = this.#champions.get(measure) ?? new Map<string, Champion>();
      if (perByte > (champions.get(niche)?.perByte ?? 0))
        this.#champions.set(measure, champions.set(niche, { request, perByte }));
    }
  }

  /** A champion by any measure. Those with a higher cost are far more likely. */
  pickWorst(random: SeededRandom): Request {
    const ranked = this.#ranked(random.pick([...this.#champions.keys()]));
    return (ranked[Math.floor(random.next() ** 3 * ranked.length)] as Champion).request;
  }

  /** One line for each measure. */
  describe(): string[] {
    return [...this.#champions.keys()].map((measure) => {
      const { request, perByte } = this.#ranked(measure)[0] as Champion;
      return `${Math.round(perByte)} ${measure} per byte: ${request.kind} through ${request.protocol}`;
    });
  }

  #ranked(measure: keyof Cost): Champion[] {
    return [...(this.#champions.get(measure)?.values() ?? [])].sort((a, b) => b.perByte - a.perByte);
  }
}
