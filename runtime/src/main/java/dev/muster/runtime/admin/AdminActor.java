package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.function.Function;
import org.apache.pekko.actor.AbstractActor;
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

    private final Function<JsonNode, List<? extends Record>> queryHandler;

    private AdminActor(Function<JsonNode, List<? extends Record>> queryHandler) {
        this.queryHandler = queryHandler;
    }

    /**
     * The actor uses the blocking dispatcher, because a status query runs the application's readiness checks, which
     * must not occupy entity threads.
     */
    static Props props(Function<JsonNode, List<? extends Record>> queryHandler) {
        return Props.create(AdminActor.class, () -> new AdminActor(queryHandler))
                .withDispatcher(Dispatchers.DefaultBlockingDispatcherId());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(byte[].class, query -> getSender().tell(AdminJson.toBytes(handleQuery(query)), getSelf()))
                .build();
    }

    private ObjectNode handleQuery(byte[] query) {
        try {
            return buildReply(queryHandler.apply(AdminJson.parse(query)));
        } catch (AdminRequestException rejection) {
            return AdminJson.newObject().put("problem", rejection.getMessage());
        } catch (RuntimeException failure) {
            return AdminJson.newObject().put("problem", "failed: " + failure);
        }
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
