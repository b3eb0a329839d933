import { ConnectionError, ErrorCode, type Frame, MAX_FRAME_BYTES, MAX_WINDOW, Setting } from "./frames.ts";
import { MAX_HEADER_BYTES } from "./hpack.ts";

/** The limit for open streams on one connection. Clients queue further calls. */
export const MAX_STREAMS = 16_384;

export function encodeSetting(id: number, value: number): Buffer {
  const bytes = Buffer.alloc(6);
  bytes.writeUInt16BE(id);
  bytes.writeUInt32BE(value, 2);
  return bytes;
}

export function serverSettings(maxStreams: number): Buffer {
  return Buffer.concat([
    encodeSetting(Setting.maxConcurrentStreams, maxStreams),
    encodeSetting(Setting.maxHeaderListSize, MAX_HEADER_BYTES),
  ]);
}

/** The settings of a client that matter to us. */
export interface ClientSettings {
  initialWindow?: number;
  headerTableSize?: number;
}

/** Throws a `ConnectionError` if a value is out of range. */
export function readSettings({ bytes, start, end }: Frame): ClientSettings {
  const settings: ClientSettings = {};
  for (let at = start; at < end; at += 6) {
    const id = bytes.readUInt16BE(at);
    const value = bytes.readUInt32BE(at + 2);
    if (id === Setting.initialWindowSize) {
      if (value > MAX_WINDOW) throw new ConnectionError(ErrorCode.flowControl, "The initial window is too large.");
      settings.initialWindow = value;
    } else if (id === Setting.headerTableSize) settings.headerTableSize = value;
    else if (
      (id === Setting.enablePush && value > 1) ||
      (id === Setting.maxFrameSize && (value < MAX_FRAME_BYTES || value >= 2 ** 24))
    )
      throw new ConnectionError(ErrorCode.protocol, `Setting ${id} is out of range.`);
  }
  return settings;
}
