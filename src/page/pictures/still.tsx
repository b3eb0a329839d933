import type { ComponentChildren, FunctionComponent, VNode } from "preact";
import { colorOf } from "./colors.ts";
import { Diagram, ROW, yOf } from "./diagram.tsx";
import { laneRows } from "./frame-scene.ts";
import { rowsOf } from "./lanes.ts";
import { record } from "../runner/recording.ts";

/** A still picture of some steps of a script. */
export interface Still {
  readonly title: string;
  /** The frames that it shows. */
  readonly steps: readonly number[];
}

const HEAD = 40;
const LANE = 110;
const TEXT_WIDTH = 500;
/** The number of characters that fit beside the lanes. */
const LINE_LENGTH = 68;
const LINE_HEIGHT = 16;
/** The most lines of explanation beside one step. More would overlap the next row of the diagram. */
const MAX_LINES = 2;

/** Draws a still picture as an SVG file: the page's lanes, with an explanation beside each step. */
export function stillOf(script: string, { title, steps }: Still, css: string): string {
  const { frames, failure } = record(script);
  if (failure !== null) throw failure;
  const rows = rowsOf(frames, steps);
  const members = rows[0]?.frame.members.length ?? 0;
  const lanes = members * LANE;
  const [width, height] = [lanes + TEXT_WIDTH, HEAD + (rows.length + 0.5) * ROW];
  const drawing = (
    <svg xmlns="http://www.w3.org/2000/svg" viewBox={`0 0 ${width} ${height}`} width={width} height={height} role="img">
      <title>{title}</title>
      <style>STYLE</style>
      <rect class="ground" width={width} height={height} rx={8} />
      {Array.from({ length: members }, (_, index) => (
        <Head key={index} member={index + 1} />
      ))}
      <svg y={HEAD}>
        <Diagram rows={laneRows(rows, ({ why }) => why)} members={members} width={lanes} />
        {rows.map(({ index, frame }, row) => (
          <Sentence key={index} text={frame.why} x={lanes} y={yOf(row)} />
        ))}
      </svg>
    </svg>
  );
  return withColors(`${markupText(drawing).replace("STYLE", () => css)}\n`);
}

function Head({ member }: { member: number }) {
  const x = (member - 0.5) * LANE;
  return (
    <g style={{ color: colorOf(member) }}>
      <rect class="head" x={x - 17} y={10} width={34} height={28} rx={6} />
      <text class="number" x={x} y={30} text-anchor="middle">
        {member}
      </text>
    </g>
  );
}

function Sentence({ text, x, y }: { text: string; x: number; y: number }) {
  const lines = linesOf(text);
  const top = y + 5 - ((lines.length - 1) * LINE_HEIGHT) / 2;
  return (
    <text class="why">
      {lines.map((line, index) => (
        <tspan key={index} x={x} y={top + index * LINE_HEIGHT}>
          {line}
        </tspan>
      ))}
    </text>
  );
}

/** Wraps text into lines, which SVG does not do by itself. */
function linesOf(text: string): string[] {
  // Balance the line lengths, so that the last line is not a single word.
  const count = Math.ceil(text.length / LINE_LENGTH);
  const limit = Math.min(LINE_LENGTH, text.length / count + 8);
  const lines = [""];
  for (const word of text.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`.trimStart();
    if (longer.length > limit) lines.push(word);
    else lines[lines.length - 1] = longer;
  }
  if (lines.length > MAX_LINES) throw new RangeError(`this does not fit into a picture: ${text}`);
  return lines;
}

/** Not every image viewer supports `light-dark()`, so colors become variables with two values. */
function withColors(svg: string): string {
  const pairs = new Map<string, string>();
  const text = svg.replaceAll(/light-dark\((#\w+), (#\w+)\)/g, (pair) => {
    if (!pairs.has(pair)) pairs.set(pair, `--c${pairs.size}`);
    return `var(${pairs.get(pair)})`;
  });
  const valuesOf = (pattern: string): string =>
    [...pairs].map(([pair, name]) => `${name}:${pair.replace(/.*\((#\w+), (#\w+)\)/, pattern)}`).join(";");
  const colors = `:root{${valuesOf("$1")}}@media(prefers-color-scheme:dark){:root{${valuesOf("$2")}}}`;
  return text.replace("<style>", () => `<style>${colors}`);
}

/** Renders stateless components to a string, so that a drawing can be saved as a file. */
export function markupText(node: ComponentChildren): string {
  if (node === null || node === undefined || typeof node === "boolean") return "";
  if (Array.isArray(node)) return node.map(markupText).join("");
  if (typeof node !== "object") return escaped(String(node));
  const { type, props } = node as VNode<Record<string, unknown>>;
  if (typeof type === "function") return markupText((type as FunctionComponent<object>)(props));
  const attributes = Object.entries(props)
    .filter(([name, value]) => name !== "children" && value !== undefined)
    .map(([name, value]) => ` ${name}="${escaped(name === "style" ? styleText(value as object) : String(value))}"`);
  const content = markupText(props["children"] as ComponentChildren);
  return `<${type}${attributes.join("")}${content === "" ? "/" : `>${content}</${type}`}>`;
}

function styleText(style: object): string {
  return Object.entries(style)
    .map(([name, value]) => `${name}:${value}`)
    .join(";");
}

function escaped(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll('"', "&quot;");
}
