/** A condition in CEL that the API server checks, and what it answers if the condition does not hold. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
}

/** The parts of an OpenAPI schema that limit or default a value. */
interface Options<T> {
  readonly default?: T;
  readonly format?: "int32" | "int64" | "date-time";
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly pattern?: string;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly nullable?: true;
  readonly rules?: readonly Rule[];
  /** The field that identifies an item of a list. Server-side apply merges such a list item by item. */
  readonly key?: string;
  readonly [extension: `x-kubernetes-${string}`]: unknown;
}

/** Describes values of the type `T`. It is plain data, which `tools/k8s/crd` turns into the CRD and its reference page. */
export interface Schema<T = unknown> extends Options<unknown> {
  readonly type?: "string" | "integer" | "boolean" | "array" | "object";
  readonly description?: string;
  readonly enum?: readonly string[];
  readonly anyOf?: readonly Schema[];
  readonly properties?: Fields;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly required?: true;
  readonly kubernetes?: string;
  /** Carries the type `T` for `Infer`. Never set at run time. */
  readonly value?: T;
}

export type Infer<S extends Schema> = Required<S>["value"];
export type Fields = Readonly<Record<string, Schema>>;
type ObjectOf<F extends Fields> = { readonly [K in keyof F]?: Infer<F[K]> } & {
  readonly [K in keyof F as F[K] extends { required: true } ? K : never]: Infer<F[K]>;
};

function scalar<T>(base: Schema<T>): (description?: string, options?: Options<T>) => Schema<T> {
  return (description = "", options) => ({ description, ...base, ...options });
}

export const string = scalar<string>({ type: "string" });
export const boolean = scalar<boolean>({ type: "boolean" });
export const int32 = scalar<number>({ type: "integer", format: "int32" });
export const int64 = scalar<number>({ type: "integer", format: "int64" });

export function oneOf<const T extends string>(
  description: string,
  values: T[],
  options?: Options<NoInfer<T>>,
): Schema<T> {
  return { description, type: "string", enum: values, ...options };
}

export function list<T>(description: string, items: Schema<T>, options?: Options<never>): Schema<readonly T[]> {
  return { description, type: "array", ...options, items };
}

export function map<T>(description: string, values: Schema<T>, options?: Options<never>): Schema<Record<string, T>> {
  return { description, type: "object", ...options, additionalProperties: values };
}

export function object<F extends Fields>(
  description: string,
  fields: F,
  options?: Options<object>,
): Schema<ObjectOf<F>> {
  return { description, type: "object", ...options, properties: fields };
}

/** A type of Kubernetes that the controller passes on. `tools/k8s/crd/kubernetes-types.ts` finds its fields. */
export function kubernetes<T>(name: string, description = ""): Schema<T> {
  return { description, type: "object", kubernetes: name };
}

/** A field that every stored resource has. Users must set it, unless it has a default. */
export function required<T>(schema: Schema<T>): Schema<T> & { readonly required: true } {
  return { ...schema, required: true };
}
