import protobuf, { type Field, type Type } from "protobufjs";
import { Code } from "../../grpc/call.ts";
import { EtcdError } from "../errors.ts";
import { encode } from "../proto/schema.ts";
import { checkJsonFields } from "../request-size.ts";

const BASE64 = /^[\w+/\r\n-]*(?:={1,2}\r?\n?)?$/;
const INTEGER = /^-?\d{1,20}$/;

/** Encodes a request of the JSON gateway as protobuf. Throws an `EtcdError` if it is malformed. */
export function fromJson(type: Type, text: string): Buffer {
  checkJsonFields(type, text);
  try {
    return Buffer.from(encode(type, toMessage(type, JSON.parse(text, keepLargeIntegers))));
  } catch (error) {
    throw new EtcdError(Code.invalidArgument, `The request is malformed: ${(error as Error).message}.`);
  }
}

/** A response as etcd's gateway writes it: 64-bit integers as strings, bytes as base64, and no zero values. */
export function toJson(type: Type, bytes: Uint8Array): string {
  return JSON.stringify(type.toObject(type.decode(bytes), { longs: String, enums: String, bytes: String }));
}

/** Clients send lease ids as JSON numbers, which JavaScript would round. */
function keepLargeIntegers(_key: string, value: unknown, context?: { readonly source?: string }): unknown {
  return typeof value === "number" && !Number.isSafeInteger(value) ? context?.source : value;
}

/**
 * Checks types strictly. protobufjs would coerce any value to a number or bytes, so a typo could delete the wrong keys.
 */
function toMessage(type: Type, json: unknown): object {
  if (typeof json !== "object" || json === null || Array.isArray(json))
    throw new Error(`${type.name} is not an object`);
  const given = json as Record<string, unknown>;
  const message: Record<string, unknown> = {};
  for (const field of type.fieldsArray) {
    const value = given[field.name] ?? given[protobuf.util.camelCase(field.name)] ?? null;
    if (value === null) continue;
    if (field.repeated !== Array.isArray(value)) throw invalid(field);
    message[field.name] = Array.isArray(value) ? value.map((each) => toValue(field, each)) : toValue(field, value);
  }
  return message;
}

function toValue(field: Field, value: unknown): unknown {
  const { resolvedType, type } = field;
  if (resolvedType instanceof protobuf.Type) return toMessage(resolvedType, value);
  if (resolvedType instanceof protobuf.Enum) {
    const number = typeof value === "string" ? resolvedType.values[value] : value;
    if (Number.isInteger(number)) return number;
  } else if (type === "bytes") {
    if (typeof value === "string" && BASE64.test(value)) return Buffer.from(value, "base64");
  } else if (field.long) {
    if (typeof value !== "object" && fits(String(value), type)) return String(value);
  } else if (typeof value === (type === "bool" ? "boolean" : "string")) return value;
  throw invalid(field);
}

function fits(text: string, type: string): boolean {
  return INTEGER.test(text) && (type === "uint64" ? BigInt.asUintN : BigInt.asIntN)(64, BigInt(text)) === BigInt(text);
}

function invalid({ name, type, repeated }: Field): Error {
  return new Error(`${name} must be ${repeated ? "a list of " : ""}${type === "bytes" ? "base64" : type}`);
}

/** Splits a text stream into consecutive JSON objects. */
export class JsonSplitter {
  /** The beginning of the next object. It was scanned already. */
  #begun = "";
  #unscanned = "";
  #depth = 0;
  #inString = false;
  #escaped = false;

  /** The number of characters that were pushed and not yet taken. */
  get length(): number {
    return this.#begun.length + this.#unscanned.length;
  }

  push(text: string): void {
    this.#unscanned += text;
  }

  /** Takes the next complete object, if there is one. It can still be malformed. */
  next(): string | null {
    const text = this.#unscanned;
    for (let at = 0; at < text.length; at++) {
      if (!this.#endsObject(text[at])) continue;
      const object = this.#begun + text.slice(0, at + 1);
      this.#begun = "";
      this.#unscanned = text.slice(at + 1);
      return object;
    }
    this.#begun += text;
    this.#unscanned = "";
    return null;
  }

  /** Takes everything that is left. */
  rest(): string {
    const rest = this.#begun + this.#unscanned;
    this.#begun = this.#unscanned = "";
    return rest;
  }

  #endsObject(character: string | undefined): boolean {
    if (this.#escaped) this.#escaped = false;
    else if (character === '"') this.#inString = !this.#inString;
    else if (this.#inString) this.#escaped = character === "\\";
    else if (character === "{") this.#depth += 1;
    else if (character === "}") return --this.#depth <= 0;
    return false;
  }
}
