import { pathToFileURL } from "node:url";
import { badRequest } from "../base/input/checks.ts";
import { adapt } from "../replica/adapter.ts";
import { checkMachine, type Machine } from "../replica/machine.ts";

/** Imports a user's module, which must export exactly one machine. */
export async function loadMachine(file: string): Promise<ReturnType<typeof adapt>> {
  const exported: Record<string, Machine> = await import(pathToFileURL(file).href).catch((error: unknown) => {
    throw badRequest(`--machine: ${file} cannot be imported. ${String(error)}`);
  });
  const [machine, other] = new Set(Object.values(exported).filter((value) => "initial" in Object(value)));
  if (!machine || other) throw badRequest(`--machine: ${file} must export exactly one machine.`);
  checkMachine(machine, "machine");
  return adapt(machine);
}
