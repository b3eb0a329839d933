import { defineConfig } from "vitest/config";

// For `npm run check paxos`. The main configuration would build all of synod again after each edit of paxos.ts.
export default defineConfig({
  test: { include: ["test/paxos-made-simple/paxos.test.ts"], testTimeout: 0, reporters: ["default"] },
});
