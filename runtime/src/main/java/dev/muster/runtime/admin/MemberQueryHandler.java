package dev.muster.runtime.admin;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionHistory;
import dev.muster.membership.marker.GuardedBy;
import dev.muster.runtime.feature.NodeHooks;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.health.Readiness;
import dev.muster.runtime.overload.OverloadCounts;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.Workflow;
import dev.muster.sharding.bridge.OverdueMessages;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Produces this member's rows for an admin query from any member. The query names, their arguments and the component
 * names of the row records are part of the wire format.
 */
final class MemberQueryHandler {

    private final NodeServices node;
    private final Sharding sharding;
    private final NodeHooks hooks;
    private final Runnable closeNode;
    private final List<EntityType<?>> types;
    private final String version;

    /** The most recent downing decisions, newest first. */
    @GuardedBy("decisions")
    private final Deque<TimedDecisionRow> decisions = new ArrayDeque<>();

    record StatusRow(
            String version,
            String status,
            boolean ready,
            List<Readiness.Fault> failing,
            long upSeconds,
            long leaseMillis,
            int shards,
            long entities,
            long stuckWorkflows,

            int overdueMessages,
            OverloadCounts overload,
            @JsonAnyGetter Map<String, Integer> problems) {}

    record HotEntityRow(String type, String id, double perSecond, double uncertainty) {}

    record StuckWorkflowRow(String type, String id, String step, String since, String reason) {}

    record TimedDecisionRow(String at, String ground, List<String> victims, String strategy, String sentence) {}

    MemberQueryHandler(NodeServices node, NodeHooks hooks, Runnable closeNode, String version) {
        this.node = node;
        this.sharding = node.sharding();
        this.hooks = hooks;
        this.closeNode = closeNode;
        this.types = node.hostedTypes();
        this.version = version;
    }

    /** Records a downing decision with the current time, because a decision has no timestamp of its own. */
    void recordDecision(Decision decision) {
        AdminViews.DecisionRow row = AdminViews.toDecisionRow(decision);
        String now = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
        synchronized (decisions) {
            decisions.addFirst(new TimedDecisionRow(now, row.ground(), row.victims(), row.strategy(), row.sentence()));
            if (decisions.size() > DecisionHistory.CAPACITY) {
                decisions.removeLast();
            }
        }
    }

    /** Returns the rows for a query. The most important rows come first, because the reply may be truncated. */
    CompletionStage<List<? extends Record>> handle(JsonNode query) {
        if (!query.path("uid").asText().equals(AdminViews.formatUid(node.self().node()))) {
            throw new AdminRequestException(409, "has stopped, and another process runs at its address");
        }
        if (ShardCoverage.isRequestedBy(query)) {
            return ShardCoverage.reply(node, () -> handleSynchronously(query));
        }
        var ofFeature = hooks.memberQueries().get(query.path("ask").asText());
        return ofFeature == null
                ? CompletableFuture.completedFuture(handleSynchronously(query))
                : ofFeature.apply(query);
    }

    private List<? extends Record> handleSynchronously(JsonNode query) {
        List<EntityType<?>> selectedTypes = types.stream()
                .filter(type -> !query.has("type")
                        || type.name().equals(query.path("type").asText()))
                .toList();
        return switch (query.path("ask").asText()) {
            case "status" -> List.of(buildStatusRow());
            case "types" ->
                selectedTypes.stream()
                        .map(type -> AdminViews.typeTotals(sharding, type))
                        .toList();
            case "shards" -> listShards(selectedTypes, query);
            case "hot" -> listHotEntities(selectedTypes, query.path("limit").asInt());
            case "stuck" -> listStuckWorkflows(selectedTypes);

            case MessageEndpoints.LIST_QUERY -> MessageEndpoints.listLocal(node.system(), query);
            case MessageEndpoints.RETRY_QUERY, MessageEndpoints.DISCARD_QUERY ->
                MessageEndpoints.repairLocal(node.system(), query);
            case SubscriptionRows.QUERY -> SubscriptionRows.listLocal(node.system());

            case ErasureEndpoints.LIST_QUERY -> ErasureEndpoints.listLocal(node.system(), selectedTypes);
            case ErasureEndpoints.FORCE_QUERY ->
                selectedTypes.stream()
                        .map(type -> ErasureEndpoints.forceLocal(node.system(), type.name(), query))
                        .toList();
            case "decisions" -> listDecisions();
            case "log" ->
                List.of(LogLevels.setLevel(
                        query.path("logger").asText(), query.path("level").asText()));
            case "drain" -> List.of(NodeDrain.of(node.system()).start(node, closeNode));
            default ->
                throw new AdminRequestException(409, "runs a release of Muster that does not support this command");
        };
    }

    private StatusRow buildStatusRow() {
        Map<String, Integer> problems = new TreeMap<>();
        hooks.memberProblems().forEach((name, count) -> problems.put(name, count.getAsInt()));
        List<Readiness.Fault> failing = node.readiness().faults();
        return new StatusRow(
                version,
                AdminViews.lowerCaseName(node.self().status()),
                failing.isEmpty(),
                failing,
                node.system().uptime(),
                node.lease().left().toMillis(),
                sharding.localShards().values().stream()
                        .mapToInt(Integer::intValue)
                        .sum(),
                types.stream()
                        .filter(AdminViews::isApplicationType)
                        .mapToInt(type -> AdminViews.typeTotals(sharding, type).entities())
                        .sum(),
                listStuckWorkflows(types).size(),
                OverdueMessages.of(node.system())
                        .list(OverdueMessages.DEFAULT_MIN_AGE)
                        .size(),
                OverloadCounts.read(node.system()),
                problems);
    }

    private List<AdminViews.ShardRow> listShards(List<EntityType<?>> selectedTypes, JsonNode query) {
        return selectedTypes.stream()
                .flatMap(type -> AdminViews.hostedShardRows(sharding, type).stream())
                .filter(row -> row.shard() == query.path("shard").asInt(row.shard()))
                .toList();
    }

    private List<HotEntityRow> listHotEntities(List<EntityType<?>> selectedTypes, int limit) {
        return selectedTypes.stream()
                .flatMap(type -> sharding.hot(type.type()).stream()
                        .map(hot -> new HotEntityRow(type.name(), hot.id(), hot.perSecond(), hot.uncertainty())))
                .sorted(Comparator.comparingDouble(HotEntityRow::perSecond).reversed())
                .limit(limit)
                .toList();
    }

    @SuppressWarnings("unchecked") // the class was checked to be a workflow, and its type arguments do not matter
    private List<StuckWorkflowRow> listStuckWorkflows(List<EntityType<?>> selectedTypes) {
        List<StuckWorkflowRow> rows = new ArrayList<>();
        for (EntityType<?> type : selectedTypes) {
            Class<?> entity = type.type();
            if (Workflow.class.isAssignableFrom(entity)) {
                sharding.stuck((Class<? extends Workflow<?, ?>>) entity)
                        .forEach((id, status) -> rows.add(new StuckWorkflowRow(
                                type.name(),
                                id,
                                status.step(),
                                status.since().toString(),
                                AdminJson.abbreviateReason(status.detail()))));
            }
        }
        return rows;
    }

    private List<TimedDecisionRow> listDecisions() {
        synchronized (decisions) {
            return List.copyOf(decisions);
        }
    }
}
