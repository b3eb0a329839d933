import { randomBytes } from "node:crypto";

/** The id of a new cluster: 128 random bits. */
export function drawClusterId(): string {
  return randomBytes(16).toString("hex");
}
