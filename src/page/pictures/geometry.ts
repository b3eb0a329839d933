import type { Cut } from "./scene.ts";

/** The center of the ring is (0, 0). */
export interface Point {
  readonly x: number;
  readonly y: number;
}

export const CENTER: Point = { x: 0, y: 0 };
export const PLATE_RADIUS = 116;
const SEAT_RADIUS = 134;

/** Member 1 sits at the top, and the others follow clockwise. A fraction gives a point between two members. */
export function seatAt(member: number, members: number, radius: number = SEAT_RADIUS): Point {
  const angle = ((member - 1) / members) * 2 * Math.PI;
  return { x: Math.round(radius * Math.sin(angle)), y: Math.round(-radius * Math.cos(angle)) };
}

/** The point at this distance from `from`, on the way to `to`. */
export function toward(from: Point, to: Point, distance: number): Point {
  const share = distance / (Math.hypot(to.x - from.x, to.y - from.y) || 1);
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

export function translate({ x, y }: Point): string {
  return `translate(${x} ${y})`;
}

export function through(...points: readonly Point[]): string {
  return `M${points.map(({ x, y }) => `${x} ${y}`).join("L")}`;
}

/**
 * A partition is drawn as cracks in the plate, the disc between the members. Returns the members after which a crack
 * runs. Empty if cracks cannot show these cuts: for example, a one-way cut, or a side whose members are not neighbors.
 */
export function cracksOf(cuts: readonly Cut[], members: number): number[] {
  const all = Array.from({ length: members }, (_, index) => index + 1);
  const isCut = (a: number, b: number): boolean => cuts.some(([from, to]) => from === a && to === b);
  const cracks = all.filter((member) => isCut(member, (member % members) + 1));
  const pieceOf = (member: number): number => cracks.filter((crack) => crack < member).length % cracks.length;
  return all.every((a) => all.every((b) => isCut(a, b) === (pieceOf(a) !== pieceOf(b)))) ? cracks : [];
}
