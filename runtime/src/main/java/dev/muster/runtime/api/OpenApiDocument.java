package dev.muster.runtime.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.runtime.http.IdempotencyHeaders;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Generates the OpenAPI 3.1 document of an API. The same declarations always give the same bytes. */
final class OpenApiDocument {
    static final String PATH = "/openapi.json";

    private static final String JSON = "application/json";
    private static final Set<ProblemType> KEY_PROBLEMS = EnumSet.of(ProblemType.KEY_EXPIRED, ProblemType.KEY_REUSED);

    /** A watch has no body, and reports the failures of the entity in its stream. */
    private static final Set<ProblemType> POST_PROBLEMS = EnumSet.of(
            ProblemType.BODY_TOO_LARGE,
            ProblemType.UNSUPPORTED_MEDIA_TYPE,
            ProblemType.REJECTED,
            ProblemType.WRITE_FAILED,
            ProblemType.TIMEOUT);

    private final ObjectNode components = JsonNodeFactory.instance.objectNode();
    private final OpenApiSchemas schemas = new OpenApiSchemas();
    private final OpenApiNames operationIds = new OpenApiNames();
    private final ObjectNode problemSchema = schemas.define("Problem", describeProblem());

    private final Map<String, Integer> rejectionStatuses;

    private OpenApiDocument(Map<String, Integer> rejectionStatuses) {
        this.rejectionStatuses = rejectionStatuses;
    }

    /** Returns the document as JSON in UTF-8. */
    static byte[] generate(ApiDefinition definition) {
        return new OpenApiDocument(definition.rejectionStatuses())
                .describe(definition)
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }

    private ObjectNode describe(ApiDefinition definition) {
        ObjectNode document = JsonNodeFactory.instance.objectNode().put("openapi", "3.1.0");
        document.putObject("info")
                .put("title", definition.info().title())
                .put("version", definition.info().version());
        // This is resolved against the document's own URL, so it is correct under any prefix and behind any proxy.
        document.putArray("servers").addObject().put("url", ".");
        ArrayNode security = document.putArray("security");
        if (definition.access().authenticator() != null) {
            security.addObject().putArray("bearer");
            components
                    .putObject("securitySchemes")
                    .putObject("bearer")
                    .put("type", "http")
                    .put("scheme", "bearer");
        }
        ObjectNode paths = document.putObject("paths");
        for (Operation operation : definition.operations()) {
            RequestJson json = operation.json();
            String path = "/entities/" + escape(json.typeName()) + "/{id}/" + escape(json.name());
            paths.putObject(path).set("post", describePost(operation, definition.requiresKey(operation)));
            if (operation.isWatchable()) {
                paths.putObject(path + "/watch").set("get", describeWatch(json));
            }
        }
        components.putObject("schemas").setAll(schemas.components());
        return document.set("components", components);
    }

    private static String escape(String segment) {
        return URLEncoder.encode(segment, StandardCharsets.UTF_8).replace("%40", "@");
    }

    private ObjectNode describePost(Operation operation, boolean requiresKey) {
        RequestJson json = operation.json();
        ObjectNode post = startOperation(json, "", "Sends " + json.name() + " to one " + json.typeName());
        Set<ProblemType> impossible = EnumSet.copyOf(KEY_PROBLEMS);
        if (operation.acceptsIdempotencyKey()) {
            impossible.clear();

            addParameter(
                            post,
                            (requiresKey ? "Required-" : "") + IdempotencyHeaders.KEY,
                            "header",
                            OpenApiScalars.ofType("string").put("minLength", 1),
                            "Makes a retry return the stored reply instead of running again. At most "
                                    + IdempotencyHeaders.MAX_KEY_CHARS
                                    + " characters; percent-encode % and all but printable ASCII.")
                    .put("name", IdempotencyHeaders.KEY)
                    .put("required", requiresKey);
            // Given the format date-time, typescript-fetch sends the result of Date.toString, which is not RFC 3339.
            addHeader(
                    post,
                    IdempotencyHeaders.FIRST_TRIED,
                    OpenApiScalars.ofType("string"),
                    "The time of the first attempt with this key, such as 2030-01-31T09:30:00Z, so that a retry is refused if the key may have expired.");
        }
        addHeader(
                post,
                RequestParser.TIMEOUT_HEADER,
                OpenApiScalars.ofType("integer").put("minimum", 1),
                "How many milliseconds to wait for the reply. Larger values than " + RequestParser.MAX_TIMEOUT_MILLIS
                        + " are reduced to that.");
        addHeader(post, "traceparent", OpenApiScalars.ofType("string"), "The caller's span (W3C Trace Context).");
        addHeader(post, "tracestate", OpenApiScalars.ofType("string"), "Vendor data (W3C Trace Context).");

        ObjectNode body = post.putObject("requestBody").put("required", !acceptsEmptyObject(json.bodyShape()));
        addContent(body, JSON, schemas.ofInput(json.bodyShape()));

        ObjectNode responses = post.putObject("responses");
        if (json.replyShape() == ValueShape.Scalar.VOID) {
            responses.putObject("204").put("description", "The entity handled the request.");
        } else {
            addContent(
                    responses.putObject("200").put("description", "The entity's reply."),
                    JSON,
                    schemas.ofOutput(json.replyShape()));
        }
        addProblems(responses, impossible);
        return post;
    }

    /**
     * The query is declared as a string. Given a parameter with JSON content, common generators send its fields as
     * separate parameters.
     */
    private ObjectNode describeWatch(RequestJson json) {
        ObjectNode get = startOperation(json, "watch ", "Watches " + json.name() + " of one " + json.typeName());
        ObjectNode query = OpenApiScalars.ofType("string").put("contentMediaType", JSON);
        query.set("contentSchema", schemas.ofInput(json.bodyShape()));
        get.withArrayProperty("parameters")
                .addObject()
                .put("name", RequestParser.WATCH_PARAMETER)
                .put("in", "query")
                .put("required", !acceptsEmptyObject(json.bodyShape()))
                .put("description", "The query as JSON.")
                .set("schema", query);

        ObjectNode responses = get.putObject("responses");
        ObjectNode stream = responses
                .putObject("200")
                .put(
                        "description",
                        "Server-sent events. The data of an unnamed event is the reply to " + json.name()
                                + " as JSON: first the current one, and then changes. If the watch fails, the last event is named `failed` and contains a Problem.");
        addContent(stream, "text/event-stream", OpenApiScalars.ofType("string"));
        Set<ProblemType> impossible = EnumSet.copyOf(POST_PROBLEMS);
        impossible.addAll(KEY_PROBLEMS);
        addProblems(responses, impossible);
        return get;
    }

    private ObjectNode startOperation(RequestJson json, String verb, String summary) {
        String id =
                operationIds.allocate(verb + json.typeName() + " " + json.name().replace("@", " v"));
        ObjectNode operation = JsonNodeFactory.instance
                .objectNode()
                .put("operationId", Character.toLowerCase(id.charAt(0)) + id.substring(1))
                .put("summary", summary);
        operation.putArray("tags").add(json.typeName());
        if (json.isLegacy()) {
            operation.put("deprecated", true);
        }
        addParameter(operation, "id", "path", OpenApiScalars.ofType("string").put("minLength", 1), "The entity's id.")
                .put("required", true);
        return operation;
    }

    /** A missing body or query is read as an empty object. */
    private static boolean acceptsEmptyObject(ValueShape shape) {
        if (shape instanceof ValueShape.OrNull nullable) {
            return acceptsEmptyObject(nullable.value());
        }
        return shape instanceof ValueShape.Dictionary
                || (shape instanceof ValueShape.Struct struct
                        && struct.properties().values().stream().noneMatch(ValueShape.Property::isRequired));
    }

    private void addHeader(ObjectNode operation, String name, ObjectNode schema, String description) {
        addParameter(operation, name, "header", schema, description).put("required", false);
    }

    /** Returns the parameter's definition, which all operations share. */
    private ObjectNode addParameter(
            ObjectNode operation, String name, String location, ObjectNode schema, String description) {
        operation.withArrayProperty("parameters").addObject().put("$ref", "#/components/parameters/" + name);
        return components
                .withObjectProperty("parameters")
                .putObject(name)
                .put("name", name)
                .put("in", location)
                .put("description", description)
                .set("schema", schema);
    }

    private static void addContent(ObjectNode target, String mediaType, ObjectNode schema) {
        target.putObject("content").putObject(mediaType).set("schema", schema);
    }

    private void addProblems(ObjectNode responses, Set<ProblemType> impossible) {
        ObjectNode shared = components.withObjectProperty("responses");
        Set<Integer> statuses = new TreeSet<>();
        for (ProblemType type : ProblemType.values()) {
            if (type != ProblemType.METHOD_NOT_ALLOWED && !impossible.contains(type)) {
                statuses.add(type.status());
            }
        }
        if (!impossible.contains(ProblemType.REJECTED)) {
            statuses.addAll(rejectionStatuses.values());
        }
        for (int status : statuses) {
            String name = "Problem" + status;
            responses.putObject(Integer.toString(status)).put("$ref", "#/components/responses/" + name);
            if (!shared.has(name)) {
                shared.set(name, describeResponse(status));
            }
        }
    }

    private String describeRejectionCodes(int status) {
        String codes = rejectionStatuses.entrySet().stream()
                .filter(mapping -> mapping.getValue() == status)
                .map(mapping -> "`" + mapping.getKey() + "`")
                .collect(Collectors.joining(" or "));
        return codes.isEmpty()
                ? ""
                : " " + ProblemType.REJECTED.title() + " with the code " + codes + " (`" + ProblemType.REJECTED.uri()
                        + "`).";
    }

    private ObjectNode describeResponse(int status) {
        List<ProblemType> types = Arrays.stream(ProblemType.values())
                .filter(type -> type.status() == status)
                .toList();
        String description = types.stream()
                .map(type -> type.title() + " (`" + type.uri() + "`, outcome `" + type.outcome()
                        + (type.canFollowDeferredReply() ? "` or `unknown`)." : "`)."))
                .collect(Collectors.joining(" "));
        ObjectNode response =
                JsonNodeFactory.instance.objectNode().put("description", description + describeRejectionCodes(status));
        if (types.contains(ProblemType.OVERLOADED) || types.contains(ProblemType.UNAVAILABLE)) {
            response.putObject("headers")
                    .putObject("Retry-After")
                    .put("description", "How many seconds to wait before a retry.")
                    .set("schema", OpenApiScalars.ofType("integer"));
        }
        addContent(response, "application/problem+json", problemSchema);
        return response;
    }

    private static ObjectNode describeProblem() {
        List<ProblemType> types = List.of(ProblemType.values());
        ObjectNode schema = OpenApiScalars.ofType("object").put("description", "An RFC 9457 problem document.");
        ObjectNode properties = schema.putObject("properties");
        properties.set(
                "type",
                OpenApiScalars.ofExtensibleConstants(
                        types.stream().map(ProblemType::uri).toList()));
        properties.set("title", OpenApiScalars.ofType("string"));
        properties.set("status", OpenApiScalars.ofType("integer"));
        properties.set("detail", OpenApiScalars.ofType("string"));
        properties.set(
                "outcome",
                OpenApiScalars.ofConstants(Stream.concat(
                                        types.stream().map(ProblemType::outcome), Stream.of(FailureProblem.APPLIED))
                                .distinct()
                                .toList())
                        .put(
                                "description",
                                "If this is `unknown`, the request may have taken effect, so retry it only with the same Idempotency-Key. For a query it is `not-applied` if the Accept header lists application/problem+json. It is `applied` only for the Run of a workflow that has been undone."));
        properties.fieldNames().forEachRemaining(schema.putArray("required")::add);
        properties.set(
                "code",
                OpenApiScalars.ofType("string").put("description", "The code of a rejection, if the entity gave one."));
        properties.set("field", OpenApiScalars.ofType("string").put("description", "The path of the invalid field."));
        return schema.put("additionalProperties", true);
    }
}
