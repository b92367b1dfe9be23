// Checks Muster's OpenAPI documents with independent validators. OpenApiToolsTest runs this against the ticket shop
// (API_URL) and against an entity that echoes a value of every supported type (ECHO_URL).
import assert from "node:assert/strict";
import test from "node:test";
import { Validator } from "@seriousme/openapi-schema-validator";
import Ajv from "ajv/dist/2020.js";
import addFormats from "ajv-formats";

const download = async (url) => (await fetch(`${url}/openapi.json`)).json();

for (const variable of ["API_URL", "ECHO_URL"]) {
  test(`the document at ${variable} matches the official OpenAPI 3.1 schema`, async () => {
    const validator = new Validator();

    assert.deepEqual(await validator.validate(await download(process.env[variable])), { valid: true });
    assert.equal(validator.version, "3.1");
    validator.resolveRefs();
  });
}

const document = await download(process.env.ECHO_URL);
const ajv = addFormats(new Ajv({ keywords: ["components"] }));
// Ajv does not implement the mapping of a discriminator, and oneOf gives the same result.
ajv.removeKeyword("discriminator").addKeyword("discriminator");
const compile = (schema) => ajv.compile({ ...schema, components: document.components });
const echo = document.paths["/entities/Echo/{id}/Send"].post;
const isRequest = compile(echo.requestBody.content["application/json"].schema);
const isReply = compile(echo.responses[200].content["application/json"].schema);
const isProblem = compile(document.components.responses.Problem400.content["application/problem+json"].schema);

async function post(request, body) {
  const response = await fetch(`${process.env.ECHO_URL}/entities/Echo/one/${request}`, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  return { status: response.status, body: await response.json() };
}

const uuid = "123e4567-e89b-12d3-a456-426614174000";
const leaf = { "@type": "Leaf", weight: 1 };
const samples = [
  ...[null, true, 0, -1, 1.5, 127, 128, -128, -129, 32767, 32768, 2 ** 31 - 1, 2 ** 31, 2 ** 60, 1e19, 1e39],
  ...["", "x", "😀", "NaN", "12", "-1.25", "1.2.3", "AAEC", uuid, "RED", "red"],
  ...["9223372036854775807", "9223372036854775808", "-9223372036854775808", "-9223372036854775809"],
  ...["2030-01-31T09:30:00Z", "2030-01-31T09:30:00.5+01:00", "2030-01-31T09:30:00+01:00[Europe/Paris]"],
  ...["2030-01-31", "2030-13-31", "2030-01-31T09:30:00", "09:30", "25:30", "09:30:00+01:00", "2030-01", "--01-31"],
  ...["PT0.5S", "PT-1H-30M", "P", "P2D", "P1Y2M3D", "+01:00", "Europe/Paris", "EUR", "en-US"],
  ...[[], [1, "2"], ["RED", "RED"], [null]],
  ...[{}, { RED: 1 }, { RED: null }, { 7: 1 }, { "07": 1 }, { 2147483648: 1 }, { [uuid]: 1 }, { "2030-01-31": 1 }],
  ...[leaf, { weight: 1 }, { ...leaf, extra: 1 }, { "@type": "Leaf" }, { "@type": "Other" }],
  ...[{ "@type": "Color", value: "RED" }, { "@type": "Color", value: "PINK" }, { "@type": "Color" }],
  ...[{ "@type": "Branch", children: [leaf, { "@type": "Branch", children: [] }] }, { "@type": "Branch", children: [{}] }],
  ...[{ content: 1 }, { content: "x" }, { content: null }, { größe: 1 }],
];

// Their schemas admit some strings that only the JDK can refuse.
const checkedByJdk = new Set(["zoneId", "uri", "currency", "locale"]);

/** The server also reads Base64 without padding and a record's own name, which the schema does not advertise. */
function isUnusualSpelling(field, sample) {
  return (
    (field === "bytes" && typeof sample === "string" && sample.length % 4 !== 0) || (field === "leaf" && sample === leaf)
  );
}

for (const field of Object.keys(document.components.schemas.EchoValuesInput.properties)) {
  test(`Ajv and the server agree on ${field}, and Ajv accepts the responses`, async () => {
    const disagreements = [];
    let accepted = 0;
    for (const sample of samples) {
      const request = { values: { [field]: sample } };
      const { status, body } = await post("Send", request);
      const isResponse = status === 200 ? isReply : isProblem;
      assert.ok(status === 200 || status === 400, JSON.stringify(body));
      assert.ok(isResponse(body), `${JSON.stringify(body)}: ${ajv.errorsText(isResponse.errors)}`);
      accepted += status === 200 && sample !== null ? 1 : 0;
      const isExcused =
        status === 200 ? isUnusualSpelling(field, sample) : typeof sample === "string" && checkedByJdk.has(field);
      if (isRequest(request) !== (status === 200) && !isExcused) {
        disagreements.push(`${status} for ${JSON.stringify(sample).slice(0, 80)}`);
      }
    }

    assert.deepEqual(disagreements, []);
    assert.ok(accepted > 0, "no sample is a valid value");
  });
}

const dates = (size) => Array.from({ length: size }, (_, day) => new Date(day * 864e5).toISOString().slice(0, 10));
const limits = [
  ["a set", 10_000, (size) => ({ dates: dates(size) })],
  ["a map", 10_000, (size) => ({ byDate: Object.fromEntries(dates(size).map((date) => [date, 1])) })],
  ["a map key", 1000, (size) => ({ byText: { ["x".repeat(size)]: 1 } })],
];

for (const [subject, limit, create] of limits) {
  test(`Ajv and the server agree on the size limit of ${subject}`, async () => {
    const [largest, tooLarge] = [limit, limit + 1].map((size) => ({ values: create(size) }));

    assert.deepEqual([isRequest(largest), (await post("Send", largest)).status], [true, 200]);
    assert.deepEqual([isRequest(tooLarge), (await post("Send", tooLarge)).status], [false, 400]);
  });
}

test("Ajv accepts a reply that is not a finite number", async () => {
  const { schema } = document.paths["/entities/Echo/{id}/Invert"].post.responses[200].content["application/json"];

  const { body } = await post("Invert", { number: 0 });

  assert.equal(body, "Infinity");
  assert.ok(compile(schema)(body));
});
