// Calls every operation of a running ticket shop. `npm test` generates shop.d.ts from the shop at API_URL.
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import test from "node:test";
import createClient from "openapi-fetch";
import type { components, paths } from "./shop.js";

const baseUrl = process.env.API_URL;
const shop = createClient<paths>({ baseUrl });

const succeeded = new Set<string>();
shop.use({
  onResponse({ schemaPath, response }) {
    if (response.ok) succeeded.add(schemaPath);
  },
});

const newEntity = () => ({ path: { id: randomUUID() } });

/** Yields the data of each unnamed server-sent event. A browser can use EventSource instead. */
async function* readEvents<T>(stream: ReadableStream<BufferSource> | null | undefined): AsyncGenerator<T> {
  assert.ok(stream);
  let pending = "";
  for await (const text of stream.pipeThrough(new TextDecoderStream())) {
    const events = (pending + text).split("\n\n");
    pending = events.pop() ?? "";
    for (const event of events) {
      if (/^event: ?failed$/m.test(event)) throw new Error(event);
      const data = /^data: ?(.+)$/m.exec(event)?.[1];
      if (data) yield JSON.parse(data);
    }
  }
}

async function readUntil<T>(events: AsyncGenerator<T>, isExpected: (value: T) => boolean): Promise<T> {
  for await (const value of events) {
    if (isExpected(value)) return value;
  }
  throw new Error("The stream ended");
}

test("a large amount keeps all its digits", async () => {
  const params = newEntity();

  const small = await shop.POST("/entities/Customer/{id}/Deposit", { params, body: { cents: 2 } });
  await shop.POST("/entities/Customer/{id}/Deposit", { params, body: { cents: "9007199254740993" } });
  const large = await shop.POST("/entities/Customer/{id}/Show", { params });

  assert.equal(small.data?.cents, 2);
  assert.equal(large.data?.cents, "9007199254740995");
});

test("a retry with an idempotency key deposits once", async () => {
  const params = { ...newEntity(), header: { "Idempotency-Key": randomUUID() } };

  await shop.POST("/entities/Customer/{id}/Deposit", { params, body: { cents: 500 } });
  const retry = await shop.POST("/entities/Customer/{id}/Deposit", { params, body: { cents: 500 } });

  assert.deepEqual(retry.data, { cents: 500, tickets: [] });
});

test("a listing is null until it is announced", async () => {
  const { data } = await shop.POST("/entities/Listing/{id}/Show", { params: newEntity() });

  assert.equal(data, null);
});

test("an omitted field comes back as null, and a time in UTC", async () => {
  const params = newEntity();
  const venue = { "@type": "Hall", name: "Blue Note", capacity: 200 } as const;

  await shop.POST("/entities/Listing/{id}/Announce", {
    params,
    body: { details: { title: "Jazz", startsAt: "2030-01-31T20:00:00+01:00", venue } },
  });
  const { data } = await shop.POST("/entities/Listing/{id}/Show", { params });

  assert.deepEqual(data, { title: "Jazz", startsAt: "2030-01-31T19:00:00Z", length: null, venue });
});

test("the discriminator narrows a sealed type", async () => {
  const params = newEntity();
  const startsAt = new Date("2030-01-31T20:00:00.250Z");
  const venue = { "@type": "Online", url: "https://example.com/live" } as const;

  await shop.POST("/entities/Listing/{id}/Announce", {
    params,
    body: { details: { title: "Jazz", startsAt: startsAt.toISOString(), length: "PT1H30M", venue } },
  });
  const { data } = await shop.POST("/entities/Listing/{id}/Show", { params });

  assert.ok(data);
  assert.equal(data.venue["@type"] === "Online" ? data.venue.url : data.venue.name, venue.url);
  assert.deepEqual([new Date(data.startsAt), data.length], [startsAt, "PT1H30M"]);
});

test("the compiler and the server both refuse a field of another subtype", async () => {
  const { error } = await shop.POST("/entities/Listing/{id}/Announce", {
    params: newEntity(),
    // @ts-expect-error An online venue has a URL, not a name.
    body: { details: { title: "Jazz", startsAt: "2030-01-31T20:00:00Z", venue: { "@type": "Online", name: "x" } } },
  });

  assert.deepEqual([error?.status, error?.outcome, error?.field], [400, "not-applied", "details.venue.name"]);
});

test("a rejection is a problem document", async () => {
  const { error } = await shop.POST("/entities/Order/{id}/CheckOut", { params: newEntity() });

  assert.equal(error?.type, "urn:muster:problem:rejected");
});

test("an order can be watched from its start to its end", { timeout: 60_000 }, async () => {
  const [customer, concert, order] = [newEntity(), newEntity(), newEntity()];
  await shop.POST("/entities/Customer/{id}/Deposit", { params: customer, body: { cents: 10_000 } });
  const seatWatch = await shop.GET("/entities/Concert/{id}/Taken/watch", {
    params: { ...concert, query: { request: JSON.stringify({}) } },
    parseAs: "stream",
  });
  const seats = readEvents<Record<string, string>>(seatWatch.data);
  assert.deepEqual((await seats.next()).value, {});

  const plan = { customer: customer.path.id, concert: concert.path.id, seats: ["A1", "A2"], cents: 5000 };
  await shop.POST("/entities/Order/{id}/Start", { params: order, body: plan });
  const statusWatch = await shop.GET("/entities/Order/{id}/GetStatus/watch", { params: order, parseAs: "stream" });
  const statuses = readEvents<components["schemas"]["WorkflowStatus"]>(statusWatch.data);
  await readUntil(statuses, (status) => status.phase === "WAITING");
  const waiting = await shop.POST("/entities/Order/{id}/GetStatus", { params: order });
  const checkOut = await shop.POST("/entities/Order/{id}/CheckOut", { params: order });
  const end = await shop.POST("/entities/Order/{id}/AwaitEnd", {
    params: { ...order, header: { "Muster-Timeout-Ms": 30_000 } },
  });
  const joined = await shop.POST("/entities/Order/{id}/Run", { params: order, body: plan });
  const taken = await shop.POST("/entities/Concert/{id}/Taken", { params: concert });

  assert.equal(joined.response.status, 204);
  assert.equal(waiting.data?.step, "check out");
  assert.equal(checkOut.response.status, 204);
  assert.equal(end.data?.phase, "DONE");
  assert.deepEqual(taken.data, { A1: order.path.id, A2: order.path.id });
  assert.deepEqual(await readUntil(seats, (value) => "A1" in value), taken.data);
});

test("the tests above have called every operation", async () => {
  const document = await (await fetch(`${baseUrl}/openapi.json`)).json();

  assert.deepEqual([...succeeded].sort(), Object.keys(document.paths).sort());
});
