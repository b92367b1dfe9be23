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
 * Answers what {@link MemberQueryClient} asks of this member. A question is a JSON object as bytes; its answer has {@code rows} and how many were {@code omitted}, or a
 * {@code problem}, also for a question of a later release.
 */
final class AdminActor extends AbstractActor {
    static final String NAME = "muster-admin";

    /** What fits a frame of Artery with room to spare. */
    static final int MAX_REPLY_BYTES = 200_000;

    private final Function<JsonNode, List<? extends Record>> queryHandler;

    private AdminActor(Function<JsonNode, List<? extends Record>> queryHandler) {
        this.queryHandler = queryHandler;
    }

    /** Answers run the application's checks of readiness, so they keep off the threads of entities. */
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

    /** The first rows, as far as they fit. */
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
