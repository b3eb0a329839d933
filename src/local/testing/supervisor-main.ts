// The process that `Supervisor` starts. It cleans up when its IPC channel closes, however the test's process has ended.
import { toErrorBody } from "../../base/errors/error-body.ts";
import { Members } from "./members.ts";
import type { Reply, Request } from "./messages.ts";

const members = new Members();
for (const event of ["disconnect", "SIGTERM", "SIGINT", "SIGHUP"]) process.on(event, () => end(0));
process.on("uncaughtException", (error) => {
  console.error(error);
  end(1);
});
if (process.connected) process.on("message", async (request: Request) => process.send?.(await run(request), () => {}));
else end(0);

async function run({ id, action, names }: Request): Promise<Reply> {
  try {
    return { id, result: await Reflect.apply(members[action], members, names) };
  } catch (error) {
    return { id, error: toErrorBody(error) };
  }
}

function end(exitCode: number): void {
  void members.destroy().finally(() => process.exit(exitCode));
}
