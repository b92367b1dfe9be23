package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.bridge.OverdueMessages;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorSystem;

/**
 * Implements the admin routes that list, retry and discard overdue outbox messages and reminders, and a member's
 * replies to their queries. A repair is sent to all members, and only the one that lists the item acts on it. Calls
 * block.
 */
public final class MessageEndpoints {
    static final String LIST_QUERY = "overdue";
    static final String RETRY_QUERY = "retry-overdue";
    static final String DISCARD_QUERY = "discard-overdue";

    private static final int MAX_AGE_SECONDS = 999_999_999;

    private final MemberQueryClient queryClient;
    private final ShardCoverage coverage;
    private final List<EntityType<?>> types;

    record RepairResponse(String member, String result) {}

    MessageEndpoints(NodeServices node) {
        this.queryClient = new MemberQueryClient(node.system());
        this.coverage = new ShardCoverage(node);
        this.types = node.types();
    }

    QueryResult queryOverdue(WebRequest request) {
        int defaultSeconds = (int) OverdueMessages.DEFAULT_MIN_AGE.toSeconds();
        ObjectNode query = AdminJson.newObject()
                .put("ask", LIST_QUERY)
                .put("seconds", QueryParameters.intOrDefault(request, "seconds", defaultSeconds, MAX_AGE_SECONDS));
        if (request.query("type").isPresent()) {
            query.put("type", QueryParameters.requireEntityType(request, types).name());
        }
        return coverage.queryAll(query, type -> true)
                .withGapsAsMissing()
                .sorted(Comparator.comparing(
                        row -> Instant.parse(row.path("since").asText())));
    }

    /** Returns the messages of a consumer that checks are refusing, from the members that reply. */
    public static List<OverdueMessages.Row> queryRefused(ActorSystem<?> system, String consumerKey) {
        ObjectNode query = AdminJson.newObject().put("ask", LIST_QUERY).put("refusedOf", consumerKey);
        return new MemberQueryClient(system)
                .queryAll(query).rows().stream()
                        .map(row -> AdminJson.toRecord(row, OverdueMessages.Row.class))
                        .toList();
    }

    /** Discards a listed message, and returns whether a member has confirmed it. */
    public static boolean tryDiscard(ActorSystem<?> system, OverdueMessages.Row message) {
        ObjectNode query = AdminJson.newObject()
                .put("ask", DISCARD_QUERY)
                .put("type", message.type())
                .put("id", message.id())
                .put("key", message.key());
        return new MemberQueryClient(system)
                .queryAll(query).rows().stream()
                        .anyMatch(row -> row.path("done").asBoolean());
    }

    RepairResponse retry(WebRequest request) {
        return repair(request, AdminJson.newObject().put("ask", RETRY_QUERY));
    }

    RepairResponse discard(WebRequest request) {
        boolean isForced = request.query("force").orElse("").equals("true");
        return repair(request, AdminJson.newObject().put("ask", DISCARD_QUERY).put("force", isForced));
    }

    private RepairResponse repair(WebRequest request, ObjectNode query) {
        String type = QueryParameters.requireString(request, "type");
        String id = QueryParameters.requireString(request, "id");
        String key = QueryParameters.requireString(request, "key");
        QueryResult replies =
                queryClient.queryAll(query.put("type", type).put("id", id).put("key", key));
        // A member that has lost its lease may still list the item, and refuses the command.
        JsonNode reply = replies.rows().stream()
                .min(Comparator.comparing(row -> row.path("refused").asBoolean()))
                .orElseThrow(() -> notFound(type + " [" + id + "]", key, replies.missing()));
        String message = reply.path("message").asText();
        if (!reply.path("done").asBoolean()) {
            throw new AdminRequestException(reply.path("refused").asBoolean() ? 409 : 503, message);
        }
        return new RepairResponse(reply.path("member").asText(), message);
    }

    private static AdminRequestException notFound(String entity, String key, List<MissingMember> missing) {
        String item = "overdue message or reminder [" + key + "]";
        if (missing.isEmpty()) {
            return new AdminRequestException(
                    404, entity + " has no " + item + "; it may have been resolved, or its shard may have just moved");
        }
        return new AdminRequestException(
                503,
                "no member confirmed the command for the " + item + " of " + entity + ": "
                        + missing.stream()
                                .map(member -> member.member() + " " + member.reason())
                                .collect(Collectors.joining("; "))
                        + ". It is safe to repeat the command");
    }

    /** Returns this member's rows for {@link #LIST_QUERY}. */
    static List<OverdueMessages.Row> listLocal(ActorSystem<?> system, JsonNode query) {
        return OverdueMessages.of(system)
                .list(Duration.ofSeconds(query.path("seconds").asLong()))
                .stream()
                .filter(row -> !query.has("type")
                        || row.type().equals(query.path("type").asText()))
                .filter(row -> !query.has("refusedOf")
                        || row.isRefusedMessageOf(query.path("refusedOf").asText()))
                .toList();
    }

    /** Carries out a retry or a discard. Returns no row if this member does not have the item. */
    static List<OverdueMessages.RepairResult> repairLocal(ActorSystem<?> system, JsonNode query) {
        OverdueMessages overdue = OverdueMessages.of(system);
        String typeName = query.path("type").asText();
        String id = query.path("id").asText();
        String key = query.path("key").asText();
        if (query.path("ask").asText().equals(RETRY_QUERY)) {
            return overdue.retry(typeName, id, key).stream().toList();
        }
        return overdue.discard(typeName, id, key, query.path("force").asBoolean()).stream()
                .toList();
    }
}
