package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.persistence.reading.StoreReader;
import dev.muster.persistence.store.Erasures.Unfinished;
import dev.muster.runtime.admin.MemberQueryClient.MissingMember;
import dev.muster.runtime.admin.MemberQueryClient.QueryResult;
import dev.muster.runtime.store.NodeStore;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.bridge.ConsumedTypes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;

/** Implements the admin routes that list unfinished erasures and force waiting ones. Calls block. */
final class ErasureEndpoints {
    static final String LIST_QUERY = "waiting-erasures";
    static final String FORCE_QUERY = "force-erasures";

    private static final Logger LOG = OneLineLogger.of(ErasureEndpoints.class);
    private static final int MAX_ROWS = 1000;

    private final ActorSystem<?> system;

    record ErasureRow(String type, String id, String since, String reason) {
        static ErasureRow of(Unfinished erasure) {
            String persistenceId = erasure.persistenceId();
            int typeEnd = persistenceId.indexOf('|');
            return new ErasureRow(
                    persistenceId.substring(0, Math.max(typeEnd, 0)),
                    persistenceId.substring(typeEnd + 1),
                    erasure.startedAt().toString(),
                    "the store is removing its data");
        }
    }

    record ErasureList(List<ErasureRow> rows, boolean more, List<MissingMember> missing) {}

    record ForcedCount(int forced) {}

    record ForceResult(int forced, List<MissingMember> missing) {}

    ErasureEndpoints(ActorSystem<?> system) {
        this.system = system;
    }

    ErasureList listUnfinished() {
        List<ErasureRow> rows =
                new ArrayList<>(readFromStore().stream().map(ErasureRow::of).toList());
        QueryResult waiting =
                new MemberQueryClient(system).queryAll(AdminJson.newObject().put("ask", LIST_QUERY));
        waiting.rows()
                .forEach(row -> rows.add(new ErasureRow(
                        row.path("type").asText(),
                        row.path("id").asText(),
                        row.path("since").asText(),
                        row.path("reason").asText())));
        return new ErasureList(
                rows.stream()
                        .sorted(Comparator.comparing(row -> Instant.parse(row.since())))
                        .limit(MAX_ROWS)
                        .toList(),
                rows.size() > MAX_ROWS || waiting.omitted() > 0,
                waiting.missing());
    }

    ForceResult force(WebRequest request) {
        ObjectNode query = AdminJson.newObject()
                .put("ask", FORCE_QUERY)
                .put("type", QueryParameters.requireString(request, "type"));
        if (request.query("id").isPresent() || !request.query("all").orElse("").equals("true")) {
            query.put("id", QueryParameters.requireString(request, "id"));
        }
        QueryResult replies = new MemberQueryClient(system).queryAll(query);
        int forced = replies.rows().stream()
                .mapToInt(row -> row.path("forced").asInt())
                .sum();
        if (forced == 0 && replies.missing().isEmpty()) {
            throw new AdminRequestException(409, "no such erasure is waiting for a consumer");
        }
        return new ForceResult(forced, replies.missing());
    }

    /** Returns this member's rows for {@link #LIST_QUERY}. */
    static List<ErasureRow> listLocal(ActorSystem<?> system, List<EntityType<?>> types) {
        return types.stream()
                .flatMap(type -> ConsumedTypes.deletionHoldOf(system, type.name()).listWaiting().stream()
                        .map(erasure -> new ErasureRow(
                                type.name(),
                                erasure.entityId(),
                                erasure.since().toString(),
                                erasure.isForced()
                                        ? "it was forced, and its next check deletes the events"
                                        : erasure.reason())))
                .toList();
    }

    /** Carries out {@link #FORCE_QUERY} on this member. */
    static ForcedCount forceLocal(ActorSystem<?> system, String typeName, JsonNode query) {
        int forced = ConsumedTypes.deletionHoldOf(system, typeName)
                .force(id -> !query.has("id") || id.equals(query.path("id").asText()));
        if (forced > 0) {
            LOG.warn(
                    "An operator forced {} erasures of [{}]; consumers will miss their unread events",
                    forced,
                    typeName);
        }
        return new ForcedCount(forced);
    }

    private List<Unfinished> readFromStore() {
        try {
            return NodeStore.open(system)
                    .erasures()
                    .listUnfinished(MAX_ROWS + 1)
                    .get(StoreReader.TIME_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new AdminRequestException(503, "interrupted while reading the store");
        } catch (TimeoutException timeout) {
            throw new AdminRequestException(
                    503, "timed out after " + StoreReader.TIME_LIMIT.toSeconds() + " s reading the store");
        } catch (ExecutionException | IllegalStateException failed) {
            throw new AdminRequestException(
                    503,
                    "failed to read the store: "
                            + Objects.requireNonNullElse(failed.getCause(), failed)
                                    .getMessage());
        }
    }
}
