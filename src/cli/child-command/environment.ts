/** Overrides of `process.env` for the child commands that synod runs. `undefined` removes a variable. */
const differences: Record<string, string | undefined> = {};

/** Sets a variable of this process, or removes it. The commands that synod runs still get the original. */
export function changeOwnVariable(name: string, value: string | undefined): void {
  if (!(name in differences)) differences[name] = process.env[name];
  if (value === undefined) delete process.env[name];
  else process.env[name] = value;
}

/** Sets a variable for all commands that synod runs from now on. */
export function addVariable(name: string, value: string): void {
  differences[name] = value;
}

/** The environment that synod was given, and the added variables. */
export function commandEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, ...differences };
}
