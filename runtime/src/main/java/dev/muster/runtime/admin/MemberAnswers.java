package dev.muster.runtime.admin;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.membership.NodeLease;
import dev.muster.membership.downing.Decision;
import dev.muster.membership.downing.DecisionLog;
import dev.muster.membership.wire.Unicode;
import dev.muster.runtime.Node;
import dev.muster.runtime.coordination.OpenClaim;
import dev.muster.runtime.health.Readiness;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.Sharding;
import dev.muster.sharding.Workflow;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;

/** What this member says of itself when any member asks. The names of questions, their arguments and the components of rows are part of the wire. */
final class MemberAnswers {
    /** So many characters of why a workflow is stuck are told, so that many fit an answer. */
    private static final int LONGEST_REASON = 500;

    private final Node node;
    private final Sharding sharding;
    private final NodeLease lease;
    private final List<EntityType<?>> types;
    private final String version;

    /** Guarded by itself. */
    private final Deque<Decided> decisions = new ArrayDeque<>();

    record Status(
            String version,
            String status,
            boolean ready,
            List<Readiness.Fault> failing,
            long upSeconds,
            long leaseMillis,
            int shards,
            long entities) {}

    record Hot(String type, String id, double perSecond, double uncertainty) {}

    record Stuck(String type, String id, String step, String since, String reason) {}

    record Decided(String at, String ground, List<String> victims, String strategy, String sentence) {}

    MemberAnswers(Node node, Sharding sharding, NodeLease lease, List<EntityType<?>> types, String version) {
        this.node = node;
        this.sharding = sharding;
        this.lease = lease;
        this.types = types;
        this.version = version;
    }

    /** Keeps a decision with the time that it lacks. */
    void decided(Decision decision) {
        Views.DecisionRow row = Views.decision(decision);
        String now = Instant.now().truncatedTo(ChronoUnit.MILLIS).toString();
        synchronized (decisions) {
            decisions.addFirst(new Decided(now, row.ground(), row.victims(), row.strategy(), row.sentence()));
            if (decisions.size() > DecisionLog.MOST) {
                decisions.removeLast();
            }
        }
    }

    /** The rows for a question, those that matter most first. */
    List<? extends Record> answer(JsonNode question) {
        if (!question.path("uid").asText().equals(Views.uidOf(node.self().node()))) {
            throw new Refusal(409, "has ended, and another process runs at its address");
        }
        List<EntityType<?>> chosen = types.stream()
                .filter(type -> !question.has("type")
                        || type.name().equals(question.path("type").asText()))
                .toList();
        return switch (question.path("ask").asText()) {
            case "status" -> List.of(status());
            case "types" ->
                chosen.stream().map(type -> Views.sums(sharding, type)).toList();
            case "shards" -> shards(chosen, question);
            case "hot" -> hot(chosen, question.path("limit").asInt());
            case "stuck" -> stuck(chosen);
            case "locks" -> locks();
            case "decisions" -> decisions();
            case "log" ->
                List.of(LogLevels.set(
                        question.path("logger").asText(), question.path("level").asText()));
            case "drain" -> List.of(Drain.of(node.system()).begin(node));
            default -> throw new Refusal(409, "runs a release of Muster that does not know this command");
        };
    }

    private Status status() {
        List<Readiness.Fault> failing = node.readiness().faults();
        return new Status(
                version,
                Views.word(node.self().status()),
                failing.isEmpty(),
                failing,
                node.system().uptime(),
                lease.left().toMillis(),
                sharding.localShards().values().stream()
                        .mapToInt(Integer::intValue)
                        .sum(),
                sharding.counters().entities());
    }

    private List<Views.ShardRow> shards(List<EntityType<?>> chosen, JsonNode question) {
        return chosen.stream()
                .flatMap(type -> Views.shards(sharding, type).stream())
                .filter(row -> row.shard() == question.path("shard").asInt(row.shard()))
                .toList();
    }

    private List<Hot> hot(List<EntityType<?>> chosen, int limit) {
        return chosen.stream()
                .flatMap(type -> sharding.hot(type.type()).stream()
                        .map(hot -> new Hot(type.name(), hot.id(), hot.perSecond(), hot.uncertainty())))
                .sorted(Comparator.comparingDouble(Hot::perSecond).reversed())
                .limit(limit)
                .toList();
    }

    @SuppressWarnings("unchecked") // the class is one of workflows, whatever their plan
    private List<Stuck> stuck(List<EntityType<?>> chosen) {
        List<Stuck> rows = new ArrayList<>();
        for (EntityType<?> type : chosen) {
            Class<?> entity = type.type();
            if (Workflow.class.isAssignableFrom(entity)) {
                sharding.stuck((Class<? extends Workflow<?, ?>>) entity)
                        .forEach((id, status) -> rows.add(new Stuck(
                                type.name(), id, status.step(), status.since().toString(), cut(status.reason()))));
            }
        }
        return rows;
    }

    private static String cut(String reason) {
        return Unicode.abbreviate(reason, LONGEST_REASON);
    }

    private List<OpenClaim> locks() {
        try {
            return OpenClaim.of(node.locks()).stream()
                    .sorted(Comparator.comparing((OpenClaim claim) -> claim.token() == null)
                            .thenComparing(OpenClaim::name))
                    .toList();
        } catch (IllegalStateException withoutCoordination) {
            return List.of();
        }
    }

    private List<Decided> decisions() {
        synchronized (decisions) {
            return List.copyOf(decisions);
        }
    }
}
