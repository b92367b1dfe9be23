package dev.muster.entityapi.client;

import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.JsonDirection;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.json.InvalidJsonException;
import dev.muster.entityapi.json.JsonCodec;
import dev.muster.entityapi.protocol.RequestTypes;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.entityapi.spi.WorkflowStart;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Workflow;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One version of a request as the HTTP API carries it: its names in the path, and the JSON form of its body and its
 * reply, as described at {@link JsonCodec}. The body of a workflow's {@code Start} or {@code Run} is the plan. Thread safe.
 */
public final class RequestJson {
    private static final Class<?> WORKFLOW_START = startWorkflow("").getClass();
    private static final Class<?> WORKFLOW_RUN = runWorkflow("").getClass();
    private static final byte[] EMPTY_OBJECT = {'{', '}'};

    private final String typeName;
    private final String name;
    private final Class<?> requestClass;
    private final JsonCodec body;
    private final JsonCodec reply;
    private final TypeCodec handledCodec;

    /** Converts a legacy version to the version that has the handler; null if this is that version. */
    private final @Nullable UnaryOperator<Object> upcast;

    private RequestJson(
            Class<?> entityClass, Class<?> version, Class<?> handled, @Nullable UnaryOperator<Object> upcast) {
        String wireName = WireNames.versionedNameOf(version);
        this.typeName = WireNames.nameOf(entityClass);
        this.name = version.getEnclosingClass() == Workflow.class ? version.getSimpleName() : wireName;
        this.requestClass = version;
        this.body = new JsonCodec(
                WorkflowStart.class.isAssignableFrom(version)
                        ? planCodecOf(entityClass)
                        : RequestTypes.requestCodecOf(entityClass, version));
        this.reply = new JsonCodec(RequestTypes.replyCodecOf(entityClass, handled));
        this.handledCodec = RequestTypes.requestCodecOf(entityClass, handled);
        this.upcast = upcast;
    }

    private RequestJson(RequestJson original, JsonCodec reply) {
        this.typeName = original.typeName;
        this.name = original.name;
        this.requestClass = original.requestClass;
        this.body = original.body;
        this.reply = reply;
        this.handledCodec = original.handledCodec;
        this.upcast = original.upcast;
    }

    /** Returns this request with a reply that has no content. */
    public RequestJson withoutReply() {
        return new RequestJson(this, new JsonCodec(TypeCodec.of(Void.class)));
    }

    public Class<?> requestClass() {
        return requestClass;
    }

    /**
     * Describes a request without creating an entity. This uses reflection, so keep the result.
     *
     * @throws IllegalArgumentException if the request or its reply cannot be serialized
     */
    public static RequestJson of(Class<?> entityClass, Class<?> request) {
        return new RequestJson(entityClass, request, request, null);
    }

    /** Describes a request and each legacy version that is upcast to it; empty if the request has no handler. */
    public static List<RequestJson> ofAllVersions(TypeProtocol protocol, Class<?> entityClass, Class<?> request) {
        return protocol.requestVersions(request).stream()
                .map(version -> new RequestJson(
                        entityClass, version, request, version == request ? null : upcastOf(protocol, version)))
                .toList();
    }

    private static TypeCodec planCodecOf(Class<?> workflowClass) {
        return TypeCodec.of(PlanTypes.of(workflowClass), "the plan of " + WireNames.displayName(workflowClass));
    }

    private static UnaryOperator<Object> upcastOf(TypeProtocol protocol, Class<?> legacy) {
        TypeCodec codec = TypeCodec.of(legacy);
        return value ->
                protocol.decodeRequest(new EncodedValue(WireNames.versionedNameOf(legacy), codec.encode(value)));
    }

    /** Returns the class of the requests that {@link Workflow#start} creates. */
    public static Class<?> workflowStartClass() {
        return WORKFLOW_START;
    }

    /** Returns the class of the requests that {@link Workflow#run} creates. */
    public static Class<?> workflowRunClass() {
        return WORKFLOW_RUN;
    }

    public boolean isWorkflowRun() {
        return requestClass == WORKFLOW_RUN;
    }

    /** Returns the entity type's segment of the path. */
    public String typeName() {
        return typeName;
    }

    /** Returns the request's segment of the path, such as {@code Add}, {@code Add@2} or {@code Start}. */
    public String name() {
        return name;
    }

    /** Returns whether this is a legacy version, which is upcast when it is read. */
    public boolean isLegacy() {
        return upcast != null;
    }

    public ValueShape bodyShape() {
        return body.shape(JsonDirection.REQUEST);
    }

    /** Throws {@link IllegalArgumentException} if a mapper of Jackson 2 or 3 may mask a part of the reply. */
    public void requireNoSerializersIn(Object mapper) {
        reply.requireNoSerializersIn(mapper);
    }

    public ValueShape replyShape() {
        return reply.shape(JsonDirection.REPLY);
    }

    /**
     * Validates and decodes a body, which is the same as <code>{}</code> if it is empty.
     *
     * @throws InvalidJsonException if the body is invalid, or a constructor or an upcast refuses it
     */
    public Request<?, ?> readRequest(byte[] json) {
        Object value = body.readStrictly(json.length == 0 ? EMPTY_OBJECT : json);
        if (requestClass == WORKFLOW_START) {
            return startWorkflow(value);
        } else if (requestClass == WORKFLOW_RUN) {
            return runWorkflow(value);
        }
        try {
            return (Request<?, ?>) (upcast == null ? value : upcast.apply(value));
        } catch (UnserializableMessage refused) {
            throw body.invalidValue(refused);
        }
    }

    /**
     * Encodes the body of a request. Empty optional components are omitted, so that a release without them accepts it.
     *
     * @throws UnserializableMessage if the request cannot be encoded
     */
    public byte[] writeRequest(Request<?, ?> request) {
        return body.write(bodyOf(request), JsonDirection.REQUEST);
    }

    /**
     * Returns whether a request that {@link #readRequest} has returned can be sent between nodes in this many bytes.
     */
    public boolean fitsIn(Request<?, ?> request, int maxBytes) {
        try {
            return handledCodec.encode(request).size() <= maxBytes;
        } catch (UnserializableMessage beyondEveryLimit) {
            return false;
        }
    }

    /** Encodes a body that {@link #readRequest} has accepted, without upcasting it. This must be a legacy version. */
    public EncodedValue encodeLegacy(byte[] json) {
        Object value = body.readStrictly(json.length == 0 ? EMPTY_OBJECT : json);
        return new EncodedValue(name, TypeCodec.of(requestClass).encode(value));
    }

    /** Returns the plan if the request starts a workflow, and otherwise the request itself. */
    public static Object bodyOf(Request<?, ?> request) {
        return request instanceof WorkflowStart<?> start ? start.plan() : request;
    }

    /** Encodes a reply as one line of UTF-8. Throws {@link UnserializableMessage} if it cannot be encoded. */
    public byte[] writeReply(@Nullable Object value) {
        return reply.write(value, JsonDirection.REPLY);
    }

    /** Decodes a reply, which may come from another release. Throws {@link InvalidJsonException} if it is invalid. */
    public @Nullable Object readReply(byte[] json) {
        return reply.readLeniently(json);
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // The plan was decoded as the plan type of the workflow.
    private static Request<?, ?> startWorkflow(Object plan) {
        return Workflow.<Workflow, Object>start(plan);
    }

    @SuppressWarnings({"unchecked", "rawtypes"}) // The plan was decoded as the plan type of the workflow.
    private static Request<?, ?> runWorkflow(Object plan) {
        return Workflow.<Workflow, Object>run(plan);
    }
}
