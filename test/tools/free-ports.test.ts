import { expect, it } from "vitest";
import { freePorts } from "../harness/free-ports.ts";

// Among 600 random ports, some repeat in all but one run of 3,000.
it.runIf(process.platform === "linux")("no two tests get the same port, even before they listen on it", async () => {
  const ports: number[] = [];
  for (let test = 0; test < 600; test++) ports.push(...(await freePorts(1)));
  expect(new Set(ports).size).toBe(600);
});
