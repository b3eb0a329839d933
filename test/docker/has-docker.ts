import { spawnSync } from "node:child_process";

export const HAS_DOCKER = spawnSync("docker", ["info"]).status === 0;
