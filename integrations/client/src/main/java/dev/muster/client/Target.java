package dev.muster.client;

import dev.muster.entityapi.client.RequestJson;
import dev.muster.entityapi.json.InvalidJsonException;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.UnserializableMessage;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One kind of request to one entity. */
record Target(RequestJson json, String id) {
    private static final HexFormat HEX = HexFormat.of().withUpperCase();
    private static final List<String> WORKFLOW_READS = List.of("Workflow.GetStatus", "Workflow.AwaitEnd");

    String path() {
        // Proxies remove the segments "." and "..".
        String idSegment = id.equals(".") || id.equals("..") ? id.replace(".", "%2E") : escape(id);
        return "/entities/" + escape(json.typeName()) + "/" + idSegment + "/" + escape(json.name());
    }

    String entityName() {
        return json.typeName() + " [" + id + "]";
    }

    String requestName() {
        return json.typeName() + "." + json.name();
    }

    /** Returns whether the request is known to change nothing. For an application's queries, only a node can tell. */
    boolean readsWorkflow() {
        return json.bodyShape() instanceof ValueShape.Struct record && WORKFLOW_READS.contains(record.name());
    }

    /** Returns whether the request runs a workflow, whose reply has no content unless the API exposes the result. */
    boolean runsWorkflow() {
        return json.isWorkflowRun();
    }

    /** Returns the outcome of a request that has run, but whose reply cannot be read. */
    RequestOutcome outcomeOfUnreadReply() {
        return readsWorkflow() ? RequestOutcome.NOT_APPLIED : RequestOutcome.APPLIED;
    }

    EntityException undecodableReply(String detail, Throwable cause) {
        EntityException failure = EntityException.of(
                FailureReason.UNSERIALIZABLE,
                outcomeOfUnreadReply(),
                this + " has run, but its reply cannot be decoded" + detail);
        failure.initCause(cause);
        return failure;
    }

    /** Throws {@link UnserializableMessage} if the reply is not a value of the request's reply type. */
    @Nullable
    Object readReply(byte[] reply) {
        try {
            return json.readReply(reply);
        } catch (InvalidJsonException invalid) {
            throw undecodableReply(": " + invalid.getMessage(), invalid);
        }
    }

    /** Percent-encodes everything but the unreserved characters of RFC 3986. */
    static String escape(String text) {
        StringBuilder escaped = new StringBuilder();
        for (byte next : text.getBytes(StandardCharsets.UTF_8)) {
            if (next > 0 && (Character.isLetterOrDigit(next) || "-._~".indexOf(next) >= 0)) {
                escaped.append((char) next);
            } else {
                escaped.append('%').append(HEX.toHexDigits(next));
            }
        }
        return escaped.toString();
    }

    @Override
    public String toString() {
        return json.name() + " to " + entityName();
    }
}
