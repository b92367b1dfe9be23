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
 * Answers what {@link Survey} asks of this member. A question is a JSON object as bytes; its answer has {@code rows} and how many were {@code omitted}, or a
 * {@code problem}, also for a question of a later release.
 */
final class AdminActor extends AbstractActor {
    static final String NAME = "muster-admin";

    /** What fits a frame of Artery with room to spare. */
    static final int MOST_BYTES = 200_000;

    private final Function<JsonNode, List<? extends Record>> answers;

    private AdminActor(Function<JsonNode, List<? extends Record>> answers) {
        this.answers = answers;
    }

    /** Answers run the application's checks of readiness, so they keep off the threads of entities. */
    static Props props(Function<JsonNode, List<? extends Record>> answers) {
        return Props.create(AdminActor.class, () -> new AdminActor(answers))
                .withDispatcher(Dispatchers.DefaultBlockingDispatcherId());
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(byte[].class, question -> getSender().tell(AdminJson.bytes(answer(question)), getSelf()))
                .build();
    }

    private ObjectNode answer(byte[] question) {
        try {
            return fitted(answers.apply(AdminJson.read(question)));
        } catch (Refusal refusal) {
            return AdminJson.object().put("problem", refusal.getMessage());
        } catch (RuntimeException failure) {
            return AdminJson.object().put("problem", "failed: " + failure);
        }
    }

    /** The first rows, as far as they fit. */
    static ObjectNode fitted(List<? extends Record> all) {
        ObjectNode answer = AdminJson.object();
        ArrayNode rows = answer.putArray("rows");
        int bytes = 0;
        for (Record each : all) {
            ObjectNode row = AdminJson.tree(each);
            bytes += AdminJson.bytes(row).length + 1;
            if (bytes > MOST_BYTES) {
                break;
            }
            rows.add(row);
        }
        return answer.put("omitted", all.size() - rows.size());
    }
}
