package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.Props;
import org.apache.pekko.dispatch.Dispatchers;

/**
 * Replies to the admin queries that a {@link MemberQueryClient} sends to this member.
 *
 * <p>A query is a JSON object, sent as bytes. The reply contains either {@code rows} and the number of {@code omitted}
 * rows, or a {@code problem}. An unknown query from a later release also gets a {@code problem}.
 */
final class AdminActor extends AbstractActor {
    static final String NAME = "muster-admin";

    /** Leaves room to spare in an Artery frame. */
    static final int MAX_REPLY_BYTES = 200_000;

    private final Function<JsonNode, CompletionStage<List<? extends Record>>> queryHandler;

    private AdminActor(Function<JsonNode, CompletionStage<List<? extends Record>>> queryHandler) {
        this.queryHandler = queryHandler;
    }

    /**
     * The actor uses the blocking dispatcher, because a status query runs the application's readiness checks, which
     * must not occupy entity threads.
     */
    static Props props(Function<JsonNode, CompletionStage<List<? extends Record>>> queryHandler) {
        return Props.create(AdminActor.class, () -> new AdminActor(queryHandler))
                .withDispatcher(Dispatchers.DefaultBlockingDispatcherId());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder().match(byte[].class, this::onQuery).build();
    }

    /** A query that waits for the store does not delay the others. */
    private void onQuery(byte[] query) {
        ActorRef sender = getSender();
        ActorRef self = getSelf();
        CompletableFuture<?> unused = CompletableFuture.completedFuture(query)
                .thenCompose(bytes -> queryHandler.apply(AdminJson.parse(bytes)))
                .thenApply(AdminActor::buildReply)
                .exceptionally(AdminActor::buildProblemReply)
                .thenAccept(reply -> sender.tell(AdminJson.toBytes(reply), self));
    }

    private static ObjectNode buildProblemReply(Throwable wrapped) {
        Throwable failure = Objects.requireNonNullElse(wrapped.getCause(), wrapped);
        return AdminJson.newObject()
                .put("problem", failure instanceof AdminRequestException ? failure.getMessage() : "failed: " + failure);
    }

    /**
     * Builds a reply from as many leading rows as fit into {@link #MAX_REPLY_BYTES}, and counts the rest as omitted.
     */
    static ObjectNode buildReply(List<? extends Record> allRows) {
        ObjectNode reply = AdminJson.newObject();
        ArrayNode rows = reply.putArray("rows");
        int bytes = 0;
        for (Record rowRecord : allRows) {
            ObjectNode row = AdminJson.toTree(rowRecord);
            bytes += AdminJson.toBytes(row).length + 1;
            if (bytes > MAX_REPLY_BYTES) {
                break;
            }
            rows.add(row);
        }
        return reply.put("omitted", allRows.size() - rows.size());
    }
}
