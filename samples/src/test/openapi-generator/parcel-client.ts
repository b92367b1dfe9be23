// Calls the next release of Parcels through the client that was generated from the first.
import assert from "node:assert/strict";
import test from "node:test";
import { Configuration, ParcelApi, ProblemFromJSON, ResponseError } from "./index";

const api = new ParcelApi(new Configuration({ basePath: process.env.API_URL }));
const parcelScanInput = { stage: "SENT", place: { atType: "Locker", number: 7 } } as const;

test("a problem is read, also one of a later type", async () => {
  const rejected = await api.parcelLocate({ id: "new" }).catch((thrown: unknown) => thrown);

  assert.ok(rejected instanceof ResponseError);
  assert.equal(ProblemFromJSON(await rejected.response.json()).status, 409);
  assert.equal(ProblemFromJSON(JSON.parse(process.env.LATER_PROBLEM!)).type, "urn:muster:problem:later");
});

test("a retry with the time of the first attempt runs once", async () => {
  const call = { id: "retried", parcelScanInput, idempotencyKey: "key", idempotencyFirstTried: new Date().toISOString() };

  await api.parcelScan(call);

  assert.equal((await api.parcelScan(call)).scans, 1);
});

test("a reply may have later fields, constants and subtypes", async () => {
  const status = await api.parcelScan({ id: "scanned", parcelScanInput });

  assert.equal(status.carrier, "post");
  assert.deepEqual(status.history, ["SENT", "LOST"]);
  assert.deepEqual(status.route.map((place) => place["@type"]), ["Locker", "Door", "Depot", "Neighbor"]);
  assert.equal((await api.parcelLocate({ id: "scanned" }))["@type"], "Neighbor");
});
