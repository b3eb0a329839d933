import { createSocket } from "node:dgram";
import dns from "node:dns/promises";
import { once } from "node:events";
import { onTestFinished } from "vitest";

const HEADER_BYTES = 12;

function words(...numbers: number[]): Buffer {
  return Buffer.from(numbers.flatMap((number) => [number >> 8, number & 0xff]));
}

function encodeName(name: string): Buffer {
  return Buffer.from(`${name}.`.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]));
}

/** The name of the question, type SRV, class IN and no TTL. Then priority, weight, port and host (RFC 2782). */
function srvRecord(url: string): Buffer {
  const data = Buffer.concat([words(0, 0, Number(new URL(url).port)), encodeName("localhost")]);
  return Buffer.concat([words(0xc000 + HEADER_BYTES, 33, 1, 0, 0, data.length), data]);
}

/** Becomes the name server of this process. `service` leads to the ports of `urls` on localhost, in changing order. */
export async function serveSrv(service: string, urls: readonly string[]): Promise<void> {
  const records = urls.map(srvRecord);
  const socket = createSocket("udp4", (query, from) => {
    const question = query.subarray(HEADER_BYTES, query.indexOf(0, HEADER_BYTES) + 5);
    records.reverse();
    const answers = question.subarray(0, -4).equals(encodeName(service)) ? records : [];
    const header = words(query.readUInt16BE(), 0x8180, 1, answers.length, 0, 0);
    socket.send([header, question, ...answers], from.port, from.address);
  });
  await once(socket.bind(0, "127.0.0.1"), "listening");
  const before = dns.getServers();
  dns.setServers([`127.0.0.1:${socket.address().port}`]);
  onTestFinished(() => {
    dns.setServers(before);
    socket.close();
  });
}
