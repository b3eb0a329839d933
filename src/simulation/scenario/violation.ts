/** The cluster did something that Paxos rules out. */
export class Violation extends Error {
  override name = "Violation";
}
