import { expect, onTestFinished, test, vi } from "vitest";
import { PeerUrls } from "../../../src/server/process/peer-urls.ts";
import { LEADER } from "../../member/lone-member.ts";

const peer = { id: LEADER, name: "n2", address: "n2:7000" };

test("a peer that is down has its URL, even if no client asked while it was up", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let isUp = false;
  let answers = 0;
  const askStatus = async () => {
    if (!isUp) return null;
    answers += 1;
    return { id: peer.id, etcd: "http://n2:2379" };
  };
  const urls = new PeerUrls({ peers: () => [peer], askStatus });
  for (isUp of [false, true, false]) await vi.advanceTimersByTimeAsync(10_000);
  expect([await urls.get(peer.id), answers]).toEqual(["http://n2:2379", 1]);
  urls.close();
});

test("a distant peer delays a client by a second at most, and its late answer counts", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const status = { id: peer.id, etcd: "http://n2:2379" };
  const askStatus = () => new Promise<typeof status>((resolve) => setTimeout(resolve, 1_200, status));
  const urls = new PeerUrls({ peers: () => [peer], askStatus });
  const answers: (string | null)[] = [];
  for (let asked = 0; asked < 2; asked++) {
    void urls.get(peer.id).then((url) => answers.push(url));
    await vi.advanceTimersByTimeAsync(1_000);
    expect(answers).toHaveLength(asked + 1);
  }
  expect(answers).toEqual([null, "http://n2:2379"]);
  urls.close();
});
